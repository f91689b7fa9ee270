//! Word fields that display part of their instructions instead of a stored result.

/// Longer instructions are cut off. Those with visible text fit on one line.
const INSTRUCTIONS_BYTES: usize = 4096;

/// The instructions of the field being read.
#[derive(Default)]
pub struct Instructions(String);

impl Instructions {
    pub fn push(&mut self, text: &str) {
        if self.0.len() < INSTRUCTIONS_BYTES {
            self.0.push_str(text);
        }
    }

    /// Clears the instructions and returns the text that they display, which is usually empty.
    pub fn take_visible(&mut self) -> String {
        visible(&std::mem::take(&mut self.0)).unwrap_or_default().replace(char::is_control, " ")
    }
}

fn visible(instructions: &str) -> Option<&str> {
    let (name, arguments) = instructions.trim().split_once(' ')?;
    match name.to_ascii_uppercase().as_str() {
        // Furigana are `\o\ad(\s\up 9(reading),word)`. The separator depends on the locale.
        "EQ" => {
            let (_, overlaid) = arguments.split_once(r"\o")?.1.split_once(r"(\s\")?;
            let (_, word) = overlaid.split_once("),").or_else(|| overlaid.split_once(");"))?;
            word.strip_suffix(')').filter(|word| !word.contains('\\'))
        }
        // The label follows the name of a macro or bookmark.
        "MACROBUTTON" | "GOTOBUTTON" => Some(arguments.trim_start().split_once(' ')?.1),
        _ => None,
    }
}
