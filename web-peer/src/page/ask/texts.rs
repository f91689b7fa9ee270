//! The texts that a question is about, as the relay chooses them: copies count once.

use super::super::answer::{Answer, parameters, use_answer};
use base::ids::DocumentId;
use serde::Deserialize;
use std::collections::BTreeSet;
use yew::prelude::*;

#[derive(Deserialize)]
pub struct Texts {
    documents: Vec<Text>,
}

#[derive(Deserialize)]
struct Text {
    id: DocumentId,
}

impl Texts {
    pub fn ids(&self) -> BTreeSet<DocumentId> {
        self.documents.iter().map(|text| text.id).collect()
    }
}

/// `which`: as in a question.
#[hook]
pub fn use_texts(which: &str) -> Option<Answer<Texts>> {
    use_answer(format!("documents?{}", parameters(&[("copies", "false"), ("documents", which)])))
}
