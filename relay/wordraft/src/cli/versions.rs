//! Restores an earlier version of a text, and reports which versions count.

use super::client::Client;
use super::failure::Failure;
use super::output::{Output, printable};
use api::{DocumentView, OtherVersions};
use base::ids::DocumentId;
use questions::report::counted;

pub async fn restore(client: &Client, id: DocumentId, output: &mut Output) -> Result<(), Failure> {
    let text: DocumentView = client.get(&format!("documents/{id}")).await?;
    if text.replaced_by.is_none() {
        let message = format!("{id} is the current version of {}", text.name);
        return Err(Failure::conflict(message).hint("`wordraft documents ls` shows the earlier versions"));
    }

    let others = client.make_current(vec![&text]).await?;
    report(&others);
    if output.is_json() {
        return output.json(&others);
    }
    output.line(format_args!("Restored {}", printable(&text.name)))
}

pub fn report(OtherVersions { replaced, kept, replaced_rows, kept_rows }: &OtherVersions) {
    if *replaced_rows > 0 {
        let rows = counted(*replaced_rows as u64, "row");
        print_message!(
            "Replaced {rows}. `wordraft documents ls --rows` shows their ids, and `wordraft documents restore ID` undoes it for one."
        );
    }
    match &replaced[..] {
        [] => {}
        [id] => print_message!("Replaced 1 text. To undo that, run: wordraft documents restore {id}"),
        several => print_message!(
            "Replaced {}. `wordraft documents ls` shows their ids, and `wordraft documents restore ID` undoes it for one.",
            counted(several.len() as u64, "text")
        ),
    }
    if kept.len() + kept_rows > 0 {
        print_message!(
            "Still counted: {} of the same name, from another file, author or day. `wordraft documents ls` shows them.",
            counted((kept.len() + kept_rows) as u64, "text")
        );
    }
}
