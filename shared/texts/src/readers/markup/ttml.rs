//! Reader for TTML subtitles, in which each paragraph is a caption.

use super::parser::{Node, Parser};
use crate::input::Refusal;
use crate::readers::turns::Turns;
use base::limits;

pub fn read(parser: &mut Parser<'_>, mut turns: Turns<'_, '_>) -> Result<(), Refusal> {
    let (mut line, mut speaker, mut caption_depth) = (String::new(), None, None);
    while let Some(node) = parser.next()? {
        match node {
            Node::Start(element) => match &*element.name {
                "head" | "metadata" | "desc" | "title" | "data" => parser.skip()?,
                "span" if element.attribute("ruby").is_some_and(|part| part.starts_with("text")) => {
                    parser.skip()?
                }
                "p" => {
                    (speaker, caption_depth) = (element.attribute("agent"), Some(parser.depth));
                    turns.begin_caption(&element.attribute("begin").unwrap_or_default());
                }
                "br" => turns.line(&std::mem::take(&mut line), speaker.as_deref())?,
                _ => {}
            },
            Node::Text(_) if line.len() > limits::TEXT_RECORD_BYTES_MAX => {
                return Err(crate::input::refusal::record_too_large("caption"));
            }
            Node::Text(text) if caption_depth.is_some() => line.push_str(&text),
            Node::End if caption_depth.take_if(|depth| *depth > parser.depth).is_some() => {
                turns.line(&std::mem::take(&mut line), speaker.as_deref())?;
            }
            _ => {}
        }
    }
    turns.finish()
}
