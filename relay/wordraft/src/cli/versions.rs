//! Replaces the earlier versions of texts, and restores them.

use super::client::Client;
use super::failure::Failure;
use super::output::{Output, printable};
use api::{AddedDocument, DocumentView, OtherVersions};
use base::ids::DocumentId;
use questions::report::counted;

pub async fn replace(client: &Client, added: &[AddedDocument]) -> Result<(), api::Error> {
    report(&client.make_current(added.iter().map(|added| &added.document).collect()).await?);
    Ok(())
}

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

fn report(OtherVersions { replaced, kept }: &OtherVersions) {
    if let [first, others @ ..] = &replaced[..] {
        let id = if others.is_empty() { first.to_string() } else { "ID".to_owned() };
        print_message!(
            "Replaced {}. To undo that, run: wordraft documents restore {id}",
            counted(replaced.len() as u64, "text")
        );
    }
    if !kept.is_empty() {
        print_message!(
            "Still counted: {} that could not be replaced. `wordraft documents ls` shows whether they are outdated.",
            counted(kept.len() as u64, "text")
        );
    }
}
