//! The controls for word forms, regular expressions, parts and the length of phrases.

use super::markup::{bare_menu, menu, value_of};
use super::popover::Popover;
use super::word_list_file;
use crate::page::browser::address;
use crate::page::browser::format::capitalised;
use crate::page::state::analysis::use_analysis;
use crate::page::state::controller::{deleting, use_controller};
use crate::page::state::languages::Languages;
use crate::page::state::model::{ModelProps, may_change};
use crate::page::state::word_lists;
use questions::parts::CHAPTERS;
use questions::{Analysis, forms};
use words::NgramLength;
use yew::prelude::*;

fn change<T>(analysis: &UseStateHandle<Analysis>, apply: fn(&mut Analysis, T)) -> Callback<T>
where
    T: 'static,
{
    let analysis = analysis.clone();
    Callback::from(move |value| {
        let mut changed = (*analysis).clone();
        apply(&mut changed, value);
        analysis.set(changed);
    })
}

#[component]
pub fn Controls(ModelProps { model }: &ModelProps) -> Html {
    let analysis = use_analysis();
    let controller = use_controller();
    let Languages(languages) = use_context().unwrap_or_default();
    let has_stemmer = |language: &String| forms::languages().any(|known| known == language);
    let group_by = change(&analysis, |it, by: Option<String>| {
        let is_language = forms::languages().any(|known| Some(known) == by.as_deref());
        (it.forms, it.lemmas) = if is_language { (by, None) } else { (None, by) };
    });
    let chosen = analysis.lemmas.clone().or(analysis.forms.clone());
    let toggled = chosen
        .is_none()
        .then(|| languages.into_iter().find(has_stemmer).unwrap_or_else(|| "english".to_owned()));
    let lists = word_lists::stored(model).filter(|_| !address::hides_texts());
    let options = lists.chain(forms::languages().map(|name| [name.to_owned(), capitalised(name)])).collect();
    let deletable =
        model.word_lists.values().filter(|list| may_change(model, list, address::permission())).filter_map(
            |list| {
                let document = list.id;
                let name = word_lists::name_of(model, &list.id.to_string())?;
                let controller = controller.clone();
                let ungroup = (chosen == Some(document.to_string())).then(|| group_by.clone());
                let onclick = move |_| {
                    ungroup.iter().for_each(|group_by| group_by.emit(None));
                    controller.send(deleting(vec![document]));
                };
                Some(html! { <button class="link" {onclick}>{ format!("Delete the list {name}") }</button> })
            },
        );

    let label = match (chosen.is_some(), analysis.regex) {
        (false, false) => "Options",
        (true, false) => "Word forms",
        (false, true) => "Regex",
        (true, true) => "Forms, regex",
    };
    html! {
        <Popover id="options" class={classes!((label != "Options").then_some("chosen"))} {label}>
            <div class="choices">
                <label class="pair">
                    <input id="forms" type="checkbox" checked={chosen.is_some()} onchange={group_by.reform(move |_| toggled.clone())} />{ "Group word forms" }
                </label>
                { chosen.as_ref().map(|chosen| menu("forms-by", "using", options, chosen, group_by.reform(Some))) }
            </div>
            if !address::only_watches() {
                { word_list_file::chooser("lemmas", "Group forms by your own list of lemmas …", controller.clone(), group_by.reform(Some)) }
                <small>{ "One lemma per line, as for AntConc: go -> goes, went, gone" }</small>
                { for deletable }
                <label class="pair">
                    <input id="regex" type="checkbox" checked={analysis.regex} onchange={change(&analysis, |it, _| it.regex ^= true)} />
                    { "Regular expressions, such as colou?r or un.*able" }
                </label>
            }
            <dl>{ for SYNTAX.map(|[example, meaning]| html! { <><dt><code>{ example }</code></dt><dd>{ meaning }</dd></> }) }</dl>
        </Popover>
    }
}

const SYNTAX: [[&str; 2]; 4] = [
    ["free*", "free, freed, freedom …"],
    ["war|battle", "either word"],
    ["war, peace", "a line for each"],
    ["war = battle|army", "a line with a name"],
];

#[derive(PartialEq, Properties)]
pub struct LengthProps {
    /// Called after a choice.
    #[prop_or_default]
    pub on_change: Callback<()>,
}

/// Chooses between words and phrases. A view-only link sees no phrases.
#[component]
pub fn Length(LengthProps { on_change }: &LengthProps) -> Html {
    let analysis = use_analysis();
    if address::hides_texts() {
        return Html::default();
    }

    let name =
        |length: u8| if length == 1 { "Single words".to_owned() } else { format!("{length}-word phrases") };
    let options = (1..=NgramLength::MAX).map(|length| [length.to_string(), name(length)]).collect();
    let set = change(&analysis, |it, length: String| it.length = length.parse().ok().filter(|it| *it > 1));
    let on_change = on_change.clone();
    let choose = move |length| {
        set.emit(length);
        on_change.emit(());
    };
    bare_menu("length", "Length of phrases", options, &analysis.length().to_string(), choose.into())
}

/// Chooses how a text is divided.
#[component]
pub fn Division() -> Html {
    const PATTERN: &str = "pattern";
    let analysis = use_analysis();
    let equal = ["5", "10", "20", "50"].map(|parts| [parts.to_owned(), format!("{parts} equal parts")]);
    let options =
        [[CHAPTERS; 2].map(String::from)]
            .into_iter()
            .chain(equal)
            .chain([[PATTERN, "my own headings"].map(String::from)]);
    let chosen =
        if analysis.headings.is_some() { PATTERN } else { analysis.parts.as_deref().unwrap_or(CHAPTERS) };
    let choose = change(&analysis, |it, parts: String| {
        it.headings = (parts == PATTERN).then(String::new);
        it.parts = parts.parse::<u32>().is_ok().then_some(parts);
    });
    html! {
        <>
            { menu("division", "Parts", options.collect(), chosen, choose) }
            if let Some(value) = analysis.headings.clone() {
                <input id="headings" {value} placeholder="^Letter|^Chapter" aria-label="A regular expression for headings" autocapitalize="off" spellcheck="false"
                    onchange={change(&analysis, |it, event: Event| it.headings = Some(value_of(&event)))} />
            }
        </>
    }
}
