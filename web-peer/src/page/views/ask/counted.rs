//! Shows which words each line of a trend adds up. A wrong form or a misspelt word would go unnoticed in the sum.

use crate::page::browser::format::count;
use crate::page::state::request::use_options;
use crate::page::state::word_uses::use_uses;
use crate::page::widgets::markup::warning;
use questions::Answered;
use questions::trend::TrendTable;
use yew::prelude::*;

/// A word or pattern, with its hits once they are known.
type Member = (String, Option<u64>);

/// The name and the members of each row. It is empty if they cannot be written out, as for the forms of a phrase.
pub struct Counted(Vec<(String, Vec<Member>)>);

#[hook]
pub fn use_counted(found: Option<&Answered<TrendTable>>, texts: &str) -> Counted {
    let options = use_options(texts);
    let groups = found.and_then(|found| found.forms.as_ref());
    let members = |word: &str| match groups.and_then(|groups| groups.get(&word.to_lowercase())) {
        Some(forms) => Some(forms.iter().map(|form| (form.word.clone(), Some(form.count))).collect()),
        None if word.contains(['(', '[', '\\']) || groups.is_some() && word.contains([' ', '-', '’']) => {
            None
        }
        None => Some(vec![(word.to_owned(), None)]),
    };
    let rows = found.iter().flat_map(|found| &found.answer.rows).map(|row| {
        let mut all =
            row.pattern.split('|').map(str::trim).map(members).collect::<Option<Vec<_>>>()?.concat();
        let mut seen = std::collections::BTreeSet::new();
        all.retain(|(word, _)| seen.insert(word.clone()));
        Some((row.word.clone(), all))
    });
    let mut counted = Counted(rows.collect::<Option<_>>().unwrap_or_default());

    let unknown = counted.sums().flatten().filter(|(_, hits)| hits.is_none());
    let uses = use_uses(unknown.map(|(word, _)| word.clone()).collect(), &options);
    for (word, hits) in counted.0.iter_mut().flat_map(|(_, members)| members) {
        *hits = hits.or(uses.iter().find(|(other, _)| other == word).map(|(_, hits)| *hits));
    }
    counted
}

impl Counted {
    fn sums(&self) -> impl Iterator<Item = &[Member]> {
        self.0.iter().map(|(_, members)| &members[..]).filter(|members| members.len() > 1)
    }

    pub fn sentence(&self) -> String {
        let named =
            |(word, hits): &Member| format!("{word}{}", if *hits == Some(0) { " (no hits)" } else { "" });
        let sums: Vec<_> =
            self.sums().map(|members| members.iter().map(named).collect::<Vec<_>>().join(", ")).collect();
        if sums.is_empty() { String::new() } else { format!("Counted together: {}.", sums.join("; ")) }
    }

    pub fn warnings(&self) -> Html {
        let missing = self.sums().flatten().filter(|(_, hits)| *hits == Some(0));
        missing
            .map(|(word, _)| {
                warning(&format!("“{word}” does not occur. Is it spelt differently in these texts?"))
            })
            .collect()
    }

    /// The whole search, with each form written out but this one.
    fn without(&self, dropped: &Member) -> String {
        let rows = self.0.iter().map(|(name, members)| {
            let pattern = members
                .iter()
                .filter(|it| !std::ptr::eq(*it, dropped))
                .map(|(word, _)| &**word)
                .collect::<Vec<_>>()
                .join("|");
            if *name == pattern || name.contains('|') {
                pattern
            } else {
                format!("{} = {pattern}", name.replace('?', ""))
            }
        });
        rows.collect::<Vec<_>>().join(", ")
    }

    pub fn ticks(&self, on_words: &Callback<String>) -> Option<Html> {
        let tick = |member @ (word, hits): &Member| {
            let rest = self.without(member);
            html! {
                <label key={&**word} class="pair">
                    <input type="checkbox" checked=true onchange={on_words.reform(move |_| rest.clone())} /><bdi>{ word }</bdi>{ hits.map(|hits| format!(" {}", count(hits))) }
                </label>
            }
        };
        let row = |members: &[Member]| html! { <div class="choices"><span class="quiet">{ "Counted together:" }</span>{ for members.iter().map(tick) }</div> };
        self.sums().next().map(|_| html! { <div id="counted">{ for self.sums().map(row) }</div> })
    }
}
