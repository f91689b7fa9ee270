//! The lab's page: a player for scenes, simulator runs and recordings. It runs no member. Given a room, it also shows that room.
//!
//! [`model::Model`] holds the runs and the position in them. The other modules draw it, and change it with [`Ui::on`].

mod browser;
mod controls;
mod diagram;
mod export;
mod frame;
mod glossary;
mod home;
mod keys;
mod lesson;
mod model;
mod player;
mod relay;
mod room;
mod simulator;
mod table;
mod tools;

// These two are shared with the page of a room. Depending on its package would compile all of it a second time.
#[path = "../../src/page/widgets/copyable.rs"]
mod copyable;
#[path = "../../src/page/widgets/qr.rs"]
mod qr;

use browser::Layout;
use gloo_timers::callback::Timeout;
use model::Model;
use std::cell::RefCell;
use std::rc::Rc;
use wasm_bindgen::prelude::*;
use yew::html::Scope;
use yew::prelude::*;

fn main() {
    browser::follow_theme();
    yew::set_custom_panic_hook(Box::new(|panic| browser::show_failure(&panic.to_string())));
    wasm_bindgen_futures::spawn_local(async {
        relay::find_room().await;
        frame::room().and_then(|_| browser::restore_fragment());
        yew::Renderer::<App>::new().render();
    });
}

type Change = Box<dyn FnOnce(&mut Model)>;

/// Changes the model from outside an event handler.
fn send(scope: &Scope<App>, change: impl FnOnce(&mut Model) + 'static) {
    scope.send_message(Box::new(change) as Change);
}

struct App {
    model: Model,
    layout: Layout,
    /// The next step of the playback.
    timer: Option<Timeout>,
    /// The query that the room's relay is polled with.
    wanted: Rc<RefCell<Option<String>>>,
    _on_navigation: Closure<dyn Fn()>,
}

/// What the views need.
struct Ui<'a> {
    model: &'a Model,
    layout: Layout,
    scope: &'a Scope<App>,
}

impl Ui<'_> {
    /// An event handler that changes the model.
    fn on<E: 'static>(&self, change: impl Fn(&mut Model, E) + Clone + 'static) -> Callback<E> {
        self.scope.callback(move |event| -> Change {
            let change = change.clone();
            Box::new(move |model| change(model, event))
        })
    }
}

impl Component for App {
    type Message = Change;
    type Properties = ();

    fn create(context: &Context<App>) -> App {
        let scope = context.link().clone();
        let open = |model: &mut Model| *model = Model::open(&browser::fragment());
        let on_navigation = Closure::<dyn Fn()>::new(move || send(&scope, open));
        browser::window().set_onhashchange(Some(on_navigation.as_ref().unchecked_ref()));
        let mut model = Model::open(&browser::fragment());
        if let Some(micros) = browser::linked_moment() {
            model.navigate(|player| player.seek_linked(micros));
            model.task.iter_mut().for_each(|task| task.moment = Some(micros));
        }
        let wanted = Rc::new(RefCell::new(model.wanted()));
        if relay::room().is_some() {
            room::poll(context.link().clone(), wanted.clone());
        }
        App { model, layout: browser::layout(), timer: None, wanted, _on_navigation: on_navigation }
    }

    fn update(&mut self, context: &Context<App>, change: Change) -> bool {
        let position =
            |model: &Model| model.player.as_ref().map(|it| (it.current, it.step, it.now, it.delay()));
        let before = position(&self.model);
        change(&mut self.model);
        // Answers from the relay must not postpone the playback.
        if position(&self.model) != before {
            let scope = context.link().clone();
            let delay = self.model.player.as_ref().and_then(player::Player::delay);
            self.timer = delay.map(|delay| Timeout::new(delay, move || send(&scope, Model::advance)));
        }
        self.wanted.replace(self.model.wanted());
        // A link with a mistake stays in the address until it is corrected.
        self.model
            .link()
            .filter(|_| self.model.draft.is_none() || self.model.task.is_some())
            .into_iter()
            .for_each(|link| browser::set_fragment(&link));
        true
    }

    fn view(&self, context: &Context<App>) -> Html {
        let ui = Ui { model: &self.model, layout: self.layout, scope: context.link() };
        html! {
            <>
                if self.layout == Layout::Full && frame::room().is_none() {
                    <header class="top">
                        <p class="brand">{ "word" }<span>{ "raft" }</span></p>
                        <nav aria-label="Lab" class="choices">
                            <a href={browser::href("")}>{ "Lab" }</a>
                            <a href={browser::manual()} target="_blank">{ "Manual" }</a>
                        </nav>
                    </header>
                }
                if let Some(player) = &self.model.player {
                    { controls::page(&ui, player) }
                } else if self.model.is_simulator {
                    { simulator::waiting(&ui) }
                } else {
                    { home::page(&ui) }
                }
            </>
        }
    }

    fn rendered(&mut self, context: &Context<App>, _: bool) {
        browser::set_title(&self.model.title);
        frame::room().and_then(|_| browser::remember_fragment());
        self.model.task.iter().for_each(|task| task.start(context.link()));
        // An embedded lab must not take the focus from the page around it.
        if let Some(id) =
            self.model.focus.take().filter(|_| self.layout != Layout::Embed || browser::has_focus())
        {
            browser::focus(if self.layout == Layout::Show { "stage" } else { id });
        } else if std::mem::take(&mut self.model.has_acted) && browser::has_lost_focus() {
            // The button that was pressed has disappeared.
            browser::focus("stage");
        }
        if std::mem::take(&mut self.model.is_new) {
            browser::window().scroll_to_with_x_and_y(0.0, 0.0);
        }
        if self.model.is_exporting {
            browser::save_svg("export", "raft.svg");
            send(context.link(), |model| model.is_exporting = false);
        }
    }
}
