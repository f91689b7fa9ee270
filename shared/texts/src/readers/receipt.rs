//! The text file that Blackboard adds to each submission. It has the essay only if that was typed into the form.

use crate::readers::html;
use crate::records::markup::without_markup;

const FIELD: &str = "Submission Field:";
const NO_TEXT: &str = "There is no student submission text data";

pub fn is_receipt(head: &str) -> bool {
    head.starts_with("Name:") && head.contains("Date Submitted:") && head.contains(FIELD)
}

pub fn has_text(receipt: &str) -> bool {
    receipt.contains(FIELD) && !receipt.contains(NO_TEXT)
}

/// `receipt` has only LF as line ends.
pub fn submitted_text(receipt: &str) -> String {
    let field = receipt.split_once(FIELD).map_or(receipt, |(_, rest)| rest);
    let text = field.rsplit_once("\nComments:").map_or(field, |(text, _)| text).trim();
    if text.starts_with(NO_TEXT) {
        return String::new();
    }
    without_markup(text, false, html::visible_text).unwrap_or_else(|| text.to_owned())
}
