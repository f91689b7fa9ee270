//! Shows things after a delay.

use gloo_timers::callback::Timeout;
use yew::html::ChildrenProps;
use yew::prelude::*;

/// Renders its children in a later task. Yew renders a whole tree at once, which blocks input on a phone if the tree is large.
#[component]
pub fn Later(props: &ChildrenProps) -> Html {
    let is_due = use_lasting(true, 0);
    if is_due { props.children.clone() } else { Html::default() }
}

/// Whether a condition has held for this long.
#[hook]
pub fn use_lasting(is_so: bool, milliseconds: u32) -> bool {
    let lasts = use_state_eq(|| false);
    use_effect_with(is_so, {
        let lasts = lasts.clone();
        move |is_so| {
            let timer = is_so.then(|| {
                let lasts = lasts.clone();
                Timeout::new(milliseconds, move || lasts.set(true))
            });
            move || {
                drop(timer);
                lasts.set(false);
            }
        }
    });
    is_so && *lasts
}
