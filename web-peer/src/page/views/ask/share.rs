//! *Copy link*: the weakest link that shows the result. A manager saves what a view-only link could not ask for.

use super::about::use_selection;
use super::saved::{Answer, SavingLink};
use super::{TABLES, has_length};
use crate::page::browser::address;
use crate::page::state::analysis::use_analysis;
use crate::page::state::mentioning::use_mentioning;
use crate::page::state::model::Model;
use crate::page::state::question::{BY_PART, Question};
use crate::page::state::room;
use crate::page::state::rows::Selected;
use crate::page::state::sharing::{promise, use_addresses, use_passes};
use crate::page::widgets::copyable::CopyButton;
use node::sight::{Sight, stands_alone};
use node::wire::invitation::Permission;
use words::Mode;
use yew::prelude::*;

/// A school term.
const DAYS: &str = "180";

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    pub question: Question,
    pub mode: Mode,
    pub settings: Vec<String>,
    /// Set if this page can save the answer.
    pub answer: Option<Answer>,
}

#[component]
pub fn Share(Props { model, question, mode, settings, answer }: &Props) -> Html {
    let addresses = use_addresses(model);
    let passes = use_passes(model, DAYS);
    let analysis = use_analysis();
    let selection = use_selection(model, question.texts().unwrap_or_default(), "");
    let mentioning = use_mentioning();
    let query = Some(question.query(*mode, settings)).filter(|query| query.len() <= api::PATH_BYTES_MAX);
    let (Some(address), Some(passes), Some(query)) = (addresses.first(), passes, query) else {
        return Html::default();
    };
    // Those who manage a class decide who else sees its work.
    let is_pupil = model.kept_as.is_some() && address::permission() == Permission::Contribute;
    // Such a link is no member, and cannot list the saved answers.
    if is_pupil || matches!(question, Question::Saved { .. }) {
        return Html::default();
    }
    let is_of_room =
        mode.is_words() && model.cluster.as_ref().is_some_and(|view| view.word_rules == mode.current());
    let has_phrases = query.split('&').any(|setting| setting.starts_with("length="));
    let reveals = !(is_of_room || matches!(mode.current(), Mode::Words | Mode::Unicode))
        || analysis.regex
        || analysis.lemmas.is_some()
        || has_phrases && has_length(question)
        || !mentioning.of(question).is_empty()
        || reveals_texts(model, question, selection.len())
        || selection.ids.as_ref().is_some_and(|texts| looks_into_pools(model, question, texts));
    let is_private = selection.ids.as_ref().is_some_and(|texts| has_private_texts(model, texts));
    let answer = answer.clone().filter(|_| reveals || is_private);

    let pass = passes.at_most(if reveals && answer.is_none() { Permission::Read } else { Permission::View });
    let mut remark = promise(pass.as_ref());
    if is_private {
        remark.push_str(" It shows no hand-in before you reveal it, no earlier version, and no file that was only counted.");
    }
    if pass.is_some()
        && !reveals
        && model.kept_as.is_none()
        && matches!(question, Question::WordList { .. } | Question::Comparison { .. })
    {
        remark.push_str(" After you add texts, open this result once to renew it.");
    }
    if room::is_in_browsers(model) {
        remark.push_str(" It works only while a browser with these texts has this room open.");
    }
    if address.is_of_this_machine() {
        remark.push_str(" It works only on this computer.");
    }

    if let Some(answer) = answer {
        return html! { <SavingLink {answer} address={address.clone()} {pass} {remark} /> };
    }
    html! {
        <div class="share">
            <CopyButton text={address.link_to(&query, pass.as_ref())} what="link to this result" label="Copy link" />
            <small>{ remark }</small>
        </div>
    }
}

/// Whether a view-only link would get another answer, because it sees some of these texts only together with others.
fn looks_into_pools(model: &Model, question: &Question, texts: &Selected) -> bool {
    let is_pooled =
        |id| model.documents.get(id).is_some_and(|it| !stands_alone(it, model.identities.0.get(id)));
    let is_of_all_words =
        matches!(question, Question::WordList { by, texts } if by.is_empty() && texts.is_empty());
    let is_live = is_of_all_words || matches!(question, Question::Shared { .. });
    !is_live && (!texts.tables.is_empty() || texts.singles.iter().any(is_pooled))
}

fn has_private_texts(model: &Model, texts: &Selected) -> bool {
    let ids = texts.singles.iter().chain(texts.tables.iter().map(|table| &table.id));
    let mut texts = ids.filter_map(|id| model.documents.get(id));
    texts.any(|text| !Sight::Reader.has(text, model.identities.0.get(&text.id)))
}

/// Whether the relay refuses this answer to a view-only link.
fn reveals_texts(model: &Model, question: &Question, selected: usize) -> bool {
    match question {
        Question::Word { .. } | Question::Read { .. } | Question::Rows { .. } => true,
        Question::Saved { .. } => true,
        Question::WordList { .. } | Question::Variety { .. } | Question::Shared { .. } => false,
        Question::Trend { words, by, .. } => selected == 1 || by == BY_PART || may_have_phrases(words),
        Question::Keywords { by, .. } => selected == 1 || by == BY_PART,
        Question::Table { index, values, .. } => {
            TABLES[*index].quotes_texts
                || values.iter().any(|value| value == BY_PART)
                || values.first().is_some_and(|words| may_have_phrases(words))
        }
        Question::Comparison { b, .. } => b.parse().is_ok_and(|id| model.word_lists.contains_key(&id)),
    }
}

/// The page lacks the word rules, so it judges by the letters. From Thai on, many scripts have no spaces between words.
fn may_have_phrases(rows: &str) -> bool {
    let is_of_word = |letter: char| letter.is_alphanumeric() && letter < '\u{E00}' || "*?'’".contains(letter);
    let rows = questions::list_patterns([rows].into_iter(), false).into_iter();
    let patterns = rows.map(|row| questions::named_row(row).map_or(row, |(_, pattern)| pattern));
    patterns.flat_map(|pattern| pattern.split('|')).any(|word| !word.trim().chars().all(is_of_word))
}
