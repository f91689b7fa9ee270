//! The overview of a search: frequency, dispersion, concordance and collocates.

use super::collocates::Collocates;
use super::concordance::Concordance;
use super::dispersion::Dispersion;
use super::figures::{forms, without};
use super::grouped::Grouped;
use super::literally;
use super::tabs::entries_of;
use crate::page::browser::address;
use crate::page::browser::format::{count, rate};
use crate::page::browser::http::use_answer;
use crate::page::state::hidden_words::Hidden;
use crate::page::state::model::Model;
use crate::page::state::request::{Options, use_ask, use_options};
use crate::page::state::rows::Selected;
use crate::page::state::sentences;
use crate::page::state::top_words::{WordList, listing};
use crate::page::state::word_uses::use_frequencies;
use crate::page::widgets::markup::menu;
use measures::per_million;
use node::state_machine::{JobKind, JobState};
use questions::dispersion::{self, SpreadList};
use std::collections::BTreeSet;
use words::Mode;
use yew::prelude::*;

/// How far down a word's rank is looked for.
const RANK_MAX: u64 = 1000;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    pub phrase: String,
    /// Whether `phrase` has several searches, separated by commas.
    pub is_list: bool,
    /// The field to group by, or empty.
    pub by: String,
    pub texts: String,
    /// Says which texts, if not all.
    pub among: Html,
    pub remarks: Html,
    pub on_by: Callback<String>,
    pub on_word: Callback<String>,
}

#[component]
pub fn Word(props: &Props) -> Html {
    let Props { model, phrase: search, is_list, by, texts, among, remarks, on_by, on_word } = props;
    // The concordance has the hits of a whole list. Dispersion and collocates are those of one entry.
    let entries = if *is_list { entries_of(search) } else { Vec::new() };
    let chosen = use_state(String::new);
    let entry = entries.iter().find(|(name, _)| *name == *chosen).or(entries.first());
    let phrase = &entry.map_or_else(|| search.clone(), |(_, pattern)| (*pattern).to_owned());
    let has_several = entries.len() > 1;

    let options = use_options(texts);
    let hits_of_entries = use_hits_of_entries(has_several.then_some(search), &options);
    let options = options.with_matches();
    let answer = use_ask(Some(options.ask(&dispersion::Dispersion { phrase: phrase.clone(), by: None })));

    let found = answer.as_deref().and_then(|answer| answer.as_ref().ok());
    let spread = found.map(|found| &found.answer);
    let rank = use_rank(
        model,
        phrase,
        options.common.word_rules(),
        spread.filter(|_| found.is_some_and(|found| found.forms.is_none())),
    );

    let hint = if options.analysis.regex {
        " A regular expression must match a whole word: sea.* also finds seaside."
    } else if questions::question_mark_hint(phrase).is_none() {
        " A * stands for any letters: sea* also finds seas and seaside."
    } else {
        // The answer's warning explains it.
        ""
    };
    let figures = spread.map_or_else(|| without(answer.as_deref()), |spread| headline(spread, rank));
    html! {
        <div id="word">
            <h2 class="asked">{ "“" }<bdi>{ search.clone() }</bdi>{ "”" }{ among.clone() }</h2>
            <div class="headline">{ if has_several { hits_of_entries } else { figures.clone() } }</div>
            { found.map(forms) }
            if !has_several && spread.is_some_and(|spread| spread.hits == 0) {
                <p>{ format!("No hits in these texts.{hint}") }</p>
            } else if address::hides_texts() {
                <p class="quiet">{ sentences::NO_LINES }</p>
            } else if has_several || answer.is_none() || spread.is_some() {
                // The first lines arrive long before all hits are counted.
                <Concordance model={model.clone()} phrase={search.clone()} is_list={*is_list} texts={texts.clone()} />
            }
            { remarks.clone() }
            if let Some((name, _)) = entry.filter(|_| has_several) {
                <div id="entry">
                    { menu("entry-shown", "Figures for", entries.iter().map(|(name, _)| [*name; 2].map(String::from)).collect(), name, (move |name| chosen.set(name)).into()) }
                    <div class="headline">{ figures }</div>
                </div>
            }
            if let Some(answer) = answer.clone().filter(|_| spread.is_some_and(|spread| spread.hits > 0)) {
                <div class="charts">
                    <Dispersion model={model.clone()} phrase={phrase.clone()} answer={answer.clone()} />
                    <div>
                        if !address::hides_texts() {
                            <Collocates phrase={phrase.clone()} texts={texts.clone()} {on_word} />
                        }
                        <Grouped model={model.clone()} phrase={phrase.clone()} by={by.clone()} texts={texts.clone()} {answer} {on_by} />
                    </div>
                </div>
            }
        </div>
    }
}

/// The number of hits of each entry in a `list`.
#[hook]
fn use_hits_of_entries(list: Option<&String>, options: &Options) -> Html {
    let mut options = options.clone();
    options.analysis.names = true;
    let found = use_frequencies(list.into_iter().cloned().collect(), &options);
    let Some(Ok(found)) = found.as_deref() else { return Html::default() };

    let figures = found.answer.rows.iter().map(|row| {
        html! { <div><dt><bdi>{ &row.word }</bdi></dt><dd>{ count(row.hits.iter().sum()) }</dd></div> }
    });
    html! { <dl class="totals" id="entries">{ for figures }</dl> }
}

/// How often, in a few figures.
fn headline(spread: &SpreadList, rank: Option<[u64; 2]>) -> Html {
    let words = spread.texts.iter().map(|text| text.total).sum();
    let figure =
        |label: &'static str, value: String| html! { <div><dt>{ label }</dt><dd>{ value }</dd></div> };
    let [with, all] = spread.range;
    html! {
        <dl class="totals" id="headline">
            { figure("Times", count(spread.hits)) }
            { figure("Per million words", rate(per_million(spread.hits, words))) }
            { figure("Texts", format!("{} of {}", count(with), count(all))) }
            if let Some([rank, all]) = rank {
                { figure("Rank", format!("{} of {}", count(rank), count(all))) }
            }
        </dl>
    }
}

/// Its rank in a finished count of these texts, and the number of different entries.
#[hook]
fn use_rank(model: &Model, phrase: &str, mode: Mode, spread: Option<&SpreadList>) -> Option<[u64; 2]> {
    let words = u8::try_from(phrase.split_whitespace().count()).ok();
    let counted = words.and_then(JobKind::of_sequence).zip(spread).and_then(|(kind, spread)| {
        // A table may stand for only some of its rows.
        let ids: BTreeSet<_> = spread.texts.iter().filter_map(|text| text.document.parse().ok()).collect();
        let is_whole = Selected::of_ids(model, &Vec::from_iter(ids.clone())).len() as u64 == spread.range[1];
        let job = model.count_of(&ids, (mode, kind)).filter(|_| is_whole || !model.has_tables())?;
        let JobState::Done(result) = &job.state else { return None };
        let listing = listing(job.id, &Hidden::default()).parameter("min", Some(&spread.hits.to_string()));
        Some((result.summary.totals.unique, listing.page(Some(RANK_MAX), None).into_path()))
    });
    let (unique, path) = counted.unwrap_or_default();
    let answer = use_answer::<WordList>(path);

    let Some(Ok(WordList { words, .. })) = answer.as_deref() else { return None };
    let written = phrase.to_lowercase().replace('’', "'");
    let found = words.iter().find(|word| literally(&word.word) == written)?;
    let before = words.iter().filter(|word| word.count > found.count).count() as u64;
    Some([before + 1, unique])
}
