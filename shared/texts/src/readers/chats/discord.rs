//! The plain text of DiscordChatExporter.

use crate::input::Refusal;
use crate::input::lines::Lines;
use crate::input::unpack::check_size;
use crate::records::Records;
use crate::records::messages::written;
use base::limits;

/// These follow what was written.
const SECTIONS: [&str; 4] = ["{Attachments}", "{Embed}", "{Reactions}", "{Stickers}"];

const RULE: &str = "====================";

/// Whether this is the plain text of DiscordChatExporter, which begins with a rule and the server's name.
pub fn is_log(head: &str) -> bool {
    let mut lines = crate::input::bytes::filled_lines(head);
    lines.next().is_some_and(|line| line.starts_with(RULE))
        && lines.next().is_some_and(|line| line.starts_with("Guild: "))
}

/// Splits `[4/3/2026 9:12 AM] Mira` into the time and the sender.
fn stamped(line: &str) -> Option<(&str, &str)> {
    let (time, sender) = line.strip_prefix('[')?.split_once("] ")?;
    let is_time =
        time.starts_with(char::is_numeric) && time.contains(':') && time.contains(' ') && time.len() < 30;
    is_time.then(|| (time, sender.trim_end().trim_end_matches(" (pinned)")))
}

pub fn read_log(lines: Lines<'_>, records: &mut Records<'_>) -> Result<(), Refusal> {
    records.columns(&["date", "sender", "message"], &["", "author", "content"].map(String::from));
    let mut cells: [String; 3] = Default::default();
    let mut number = 0;
    let mut is_in_message = false;
    let mut pass_on = |[date, sender, message]: [String; 3]| {
        number += 1;
        if message.trim().is_empty() {
            Ok(())
        } else {
            records.record(number, &[date, sender, written(&message)])
        }
    };

    lines.for_each(|line| {
        if let Some((time, sender)) = stamped(line) {
            is_in_message = true;
            return pass_on(std::mem::replace(
                &mut cells,
                [time.to_owned(), sender.to_owned(), String::new()],
            ));
        }
        is_in_message &= !line.starts_with(RULE) && !SECTIONS.contains(&line.trim_end());
        if is_in_message {
            cells[2].extend([line, "\n"]);
        }
        check_size("message", cells[2].len(), limits::TEXT_RECORD_BYTES_MAX as u64)
    })?;
    pass_on(cells)
}
