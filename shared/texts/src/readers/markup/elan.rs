//! ELAN's annotations as records. The tiers of speech are the column `text`; each tier that depends on one is another column.

use super::parser::{Node, Parser};
use crate::input::Refusal;
use crate::records::Records;

pub const TEXT: &str = "text";

pub fn read(parser: &mut Parser<'_>, records: &mut Records<'_>) -> Result<(), Refusal> {
    let (mut speaker, mut number) = (String::new(), 0);
    while let Some(node) = parser.next()? {
        let Node::Start(element) = node else { continue };
        if element.name == "tier" {
            let own = |name| {
                element
                    .attribute(name)
                    .filter(|value| (1..=crate::records::NAME_BYTES_MAX).contains(&value.len()))
            };
            let tier = own("TIER_ID").unwrap_or_default();
            speaker = own("PARTICIPANT").unwrap_or_else(|| tier.clone());
            records.columns(
                &[if own("PARENT_REF").is_some() { &tier } else { TEXT }, "speaker"],
                std::slice::from_ref(&tier),
            );
        } else if element.name == "annotation_value" {
            number += 1;
            records.record(number, &[&parser.content()?, &speaker])?;
        }
    }
    Ok(())
}
