//! Shortens the names of texts by the folder, or the table, that all of them share.

use node::internal::is_table;
use node::state_machine::Document;
use std::rc::Rc;
use yew::prelude::*;

/// A folder with its final slash, the `survey.csv, ` before the numbers of rows, or nothing.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Folder(AttrValue);

impl Folder {
    pub fn of<'a>(texts: impl Iterator<Item = &'a Rc<Document>> + Clone) -> Folder {
        if let Some(table) =
            texts.clone().next().filter(|only| is_table(only) && texts.clone().nth(1).is_none())
        {
            return Folder(format!("{}, ", table.name).into());
        }

        let first = texts.clone().next().map_or("", |text| &text.name);
        let table = first.rfind(", row ").map(|at| &first[..at + ", ".len()]);
        let mut folders = table.into_iter().chain(first.rmatch_indices('/').map(|(at, _)| &first[..=at]));
        let has_all = |folder: &&str| {
            texts.clone().all(|text| text.name.len() > folder.len() && text.name.starts_with(folder))
        };
        Folder(folders.find(has_all).unwrap_or_default().to_owned().into())
    }

    pub fn name(&self) -> Option<&str> {
        self.0.strip_suffix('/').or(self.0.strip_suffix(", "))
    }

    pub fn shorten(&self, name: &str) -> String {
        name.strip_prefix(self.0.as_str()).unwrap_or(name).to_owned()
    }
}

/// The folder of all stored texts.
#[hook]
pub fn use_folder() -> Folder {
    use_context().unwrap_or_default()
}
