//! Asks the user for the encoding of files if it is a guess, or does not fit their bytes.

use crate::page::browser::format::plural;
use crate::page::state::controller::Controller;
use crate::page::state::model::{Action, EncodingQuestion};
use crate::page::widgets::markup::value_of;
use yew::prelude::*;

/// Encodings still in use, by region.
const ENCODINGS: &[(&str, &str)] = &[
    ("windows-1252", "Western Europe (Windows-1252)"),
    ("macintosh", "Western Europe (old Mac)"),
    ("windows-1250", "Central Europe (Windows-1250)"),
    ("iso-8859-2", "Central Europe (ISO 8859-2)"),
    ("windows-1251", "Cyrillic (Windows-1251)"),
    ("koi8-u", "Cyrillic (KOI8)"),
    ("x-mac-cyrillic", "Cyrillic (old Mac)"),
    ("ibm866", "Cyrillic (DOS 866)"),
    ("windows-1253", "Greek (Windows-1253)"),
    ("windows-1254", "Turkish (Windows-1254)"),
    ("windows-1255", "Hebrew (Windows-1255)"),
    ("windows-1256", "Arabic (Windows-1256)"),
    ("windows-1257", "Baltic (Windows-1257)"),
    ("windows-1258", "Vietnamese (Windows-1258)"),
    ("windows-874", "Thai (Windows-874)"),
    ("gb18030", "Chinese, simplified (GB 18030)"),
    ("big5", "Chinese, traditional (Big5)"),
    ("shift_jis", "Japanese (Shift JIS)"),
    ("euc-jp", "Japanese (EUC)"),
    ("iso-2022-jp", "Japanese (ISO-2022-JP)"),
    ("euc-kr", "Korean (EUC)"),
    ("utf-8", "Unicode (UTF-8)"),
    ("utf-16le", "Unicode (UTF-16)"),
    ("utf-16be", "Unicode (UTF-16, big-endian)"),
];

pub fn encoding_question(controller: &Controller, question: &EncodingQuestion) -> Html {
    let key = question.key;
    let choose = {
        let controller = controller.clone();
        let question = question.clone();
        move |event: Event| controller.read_as(question.clone(), &value_of(&event))
    };
    let files = match &question.files[..] {
        [(only, _)] if question.encoding.is_some() => format!("1 file ({})", only.name),
        _ => plural(question.files.len() as u64, "file", "files"),
    };
    let shown = question.shown.join(", ");
    let id = format!("encoding-{key}");
    html! {
        <div {key} class="question" role="status">
            <p>
                if let Some(encoding) = &question.encoding {
                    { format!("{files} read as {}, which may be wrong. Are these words right? ", name_of(encoding)) }
                    <strong translate="no">{ shown }</strong>
                } else {
                    { format!("{files} not counted, because the encoding is unknown: {shown}") }
                }
            </p>
            <label for={id.clone()}>{ if question.encoding.is_some() { "If not, it is" } else { "It is" } }</label>
            <select {id} onchange={choose}>
                <option value="" selected=true disabled=true>{ "choose" }</option>
                { for ENCODINGS.iter().map(|(label, name)| html! { <option value={*label}>{ *name }</option> }) }
            </select>
            <button onclick={controller.on_click(move |it| it.dispatch(Action::Answered(key)))}>
                { if question.encoding.is_some() { "They are right" } else { "Close" } }
            </button>
        </div>
    }
}

fn name_of(encoding: &str) -> &str {
    let known = ENCODINGS.iter().find(|(label, _)| label.eq_ignore_ascii_case(encoding));
    known.map_or(encoding, |(_, name)| name)
}
