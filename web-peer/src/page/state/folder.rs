//! Shortens the names of texts by the folder, or the table, that all of them share. A TEI document is shown by its title.

use super::fields::AllFields;
use node::state_machine::Document;
use std::collections::BTreeMap;
use std::rc::Rc;
use yew::prelude::*;

/// The field that has the title of a TEI document.
pub const TITLE: &str = "title";

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Folder {
    /// A folder with its final slash, the `survey.csv, ` before the numbers of rows, or nothing.
    shared: AttrValue,
    /// By the names of their texts.
    titles: Rc<BTreeMap<String, String>>,
}

impl Folder {
    pub fn of<'a>(texts: impl Iterator<Item = &'a Rc<Document>> + Clone) -> Folder {
        if let Some(table) =
            texts.clone().next().filter(|only| only.is_table() && texts.clone().nth(1).is_none())
        {
            return Folder { shared: format!("{}, ", table.name).into(), ..Folder::default() };
        }

        let first = texts.clone().next().map_or("", |text| &text.name);
        let table = first.rfind(", row ").map(|at| &first[..at + ", ".len()]);
        let mut folders = table.into_iter().chain(first.rmatch_indices('/').map(|(at, _)| &first[..=at]));
        let has_all = |folder: &&str| {
            texts.clone().all(|text| text.name.len() > folder.len() && text.name.starts_with(folder))
        };
        Folder { shared: folders.find(has_all).unwrap_or_default().to_owned().into(), ..Folder::default() }
    }

    /// Lets the title of a TEI document stand for its name, unless another has the same.
    pub fn with_titles<'a>(
        self,
        texts: impl Iterator<Item = &'a Rc<Document>>,
        fields: &AllFields,
    ) -> Folder {
        let mut names = BTreeMap::<&str, Option<&str>>::new();
        for text in texts.filter(|text| text.name.ends_with(".xml") || text.name.ends_with(".tei")) {
            if let Some(title) = fields.get(&text.id).and_then(|fields| fields.get(TITLE)) {
                names.entry(title).or_insert(Some(&text.name)).take_if(|name| *name != text.name);
            }
        }

        let mut titles = BTreeMap::new();
        for (title, name) in names {
            name.and_then(|name| titles.insert(name.to_owned(), title.to_owned()));
        }
        Folder { titles: Rc::new(titles), ..self }
    }

    pub fn has_title(&self, name: &str) -> bool {
        self.titles.contains_key(name)
    }

    pub fn name(&self) -> Option<&str> {
        self.shared.strip_suffix('/').or(self.shared.strip_suffix(", "))
    }

    /// Puts titles in the place of the names in a sentence.
    pub fn retitle(&self, mut sentence: String) -> String {
        for (name, title) in self.titles.iter() {
            sentence = sentence.replace(&format!(" {name}"), &format!(" {title}"));
        }
        sentence
    }

    pub fn shorten(&self, name: &str) -> String {
        let short = name.strip_prefix(self.shared.as_str()).unwrap_or(name);
        self.titles.get(name).map_or(short, String::as_str).to_owned()
    }
}

/// The folder of all stored texts.
#[hook]
pub fn use_folder() -> Folder {
    use_context().unwrap_or_default()
}
