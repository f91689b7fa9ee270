//! `wordraft trash`.

use super::client::{self, Client};
use super::failure::{Failure, Kind};
use super::output::{Output, printable};
use super::size::{counted, thousands};
use super::text_table::{self, left, right};
use super::{Global, recover, time};
use api::client::{Method, Request};
use api::{TrashChange, TrashChanged, TrashList, TrashedView};
use base::ids::DocumentId;
use base::paths::is_end;
use questions::fields::normalised;

/// List, restore and erase the texts that a project has removed
///
/// The text of a missing file waits in the trash, with its fields and versions. A text that you delete is erased at once.
#[derive(Debug, clap::Args)]
pub struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, clap::Subcommand)]
enum Command {
    /// List the trash, the latest first
    Ls,
    /// Let texts count again, with their fields and versions
    ///
    /// An earlier version of a text that still counts returns as such. `wordraft documents restore` makes it the current one.
    Restore {
        /// Ids or names
        #[arg(required = true, value_name = "TEXTS")]
        which: Vec<String>,
    },
    /// Erase these texts now. A name stands for all versions
    #[command(aliases = ["remove", "delete"])]
    Rm {
        /// Ids or names
        #[arg(required = true, value_name = "TEXTS")]
        which: Vec<String>,
    },
    /// Erase all texts in the trash now
    Empty {
        /// Do not ask for confirmation
        #[arg(long)]
        yes: bool,
    },
    /// Set after how many days texts are erased. At first that is 30
    Keep {
        /// With 0, they are erased within a minute
        #[arg(value_parser = clap::value_parser!(u16).range(..=i64::from(catalogue::TRASH_DAYS_MAX)))]
        days: u16,
    },
}

pub async fn run(global: &Global, arguments: Arguments, output: &mut Output) -> Result<(), Failure> {
    let client = client::of(&global.relay)?;
    let trash = list(&client).await?;
    let change = |change: TrashChange| Request::new(Method::PATCH, "trash").json(&change);
    let request = match arguments.command {
        Command::Ls => return write(&trash, output),
        Command::Restore { which } => {
            change(TrashChange { restore: find(&trash, &which)?, ..TrashChange::default() })
        }
        Command::Rm { which } => {
            change(TrashChange { erase: find(&trash, &which)?, ..TrashChange::default() })
        }
        Command::Empty { yes } => {
            if !yes && trash.total > 0 {
                print_message!("This erases {}, for everyone.", counted(trash.total as u64, "text"));
                recover::confirm()?;
            }
            Request::new(Method::DELETE, "trash")
        }
        Command::Keep { days } => {
            client
                .fetch::<TrashChanged>(change(TrashChange { days: Some(days), ..TrashChange::default() }))
                .await?;
            return match output.is_json() {
                true => output.json(&serde_json::json!({ "days": days })),
                false => output.line(period(days)),
            };
        }
    };

    let changed: TrashChanged = client.fetch(request).await?;
    match (output.is_json(), changed.restored.len()) {
        (true, _) => output.json(&changed),
        (false, 0) => output.line(format_args!("Erased {}", counted(changed.erased.len() as u64, "text"))),
        (false, restored) => output.line(format_args!("Restored {}", counted(restored as u64, "text"))),
    }
}

/// All pages.
async fn list(client: &Client) -> Result<TrashList, Failure> {
    let mut all: TrashList = client.get("trash").await?;
    while let Some(cursor) = all.cursor.take() {
        let mut page: TrashList = client.fetch(Request::get("trash").query(&[("cursor", cursor)])).await?;
        all.texts.append(&mut page.texts);
        all.cursor = page.cursor;
    }
    Ok(all)
}

/// A whole name comes first, and then the end of a path, unless that is ambiguous.
fn find(trash: &TrashList, which: &[String]) -> Result<Vec<DocumentId>, Failure> {
    let mut ids = Vec::new();
    for written in which {
        let name = normalised(written);
        let mut found: Vec<&TrashedView> = trash.texts.iter().collect();
        found.retain(|text| text.id.to_string() == name || is_end(&name, &normalised(&text.name)));
        if found.iter().any(|text| normalised(&text.name) == name) {
            found.retain(|text| normalised(&text.name) == name);
        }

        let Some(first) = found.first() else {
            let message = format!("the trash has no text \"{}\"", printable(written));
            return Err(
                Failure::new(Kind::NotFound, message).hint("`wordraft trash ls` lists those that it has")
            );
        };
        if found.iter().any(|text| text.name != first.name) {
            let message = format!("several texts are called \"{}\"", printable(written));
            return Err(Failure::usage(message).hint("write more of the path, or the id"));
        }
        ids.extend(found.iter().map(|text| text.id));
    }

    ids.sort_unstable();
    ids.dedup();
    Ok(ids)
}

fn period(days: u16) -> String {
    match days {
        0 => "Texts in the trash are erased within a minute.".to_owned(),
        days => format!("Texts in the trash are erased after {}.", counted(days.into(), "day")),
    }
}

fn write(trash: &TrashList, output: &mut Output) -> Result<(), Failure> {
    if output.is_json() {
        return output.json(trash);
    }

    let rows = trash.texts.iter().map(|text| {
        let version = if text.earlier_version { " (earlier version)" } else { "" };
        [
            left("id", text.id),
            right("bytes", thousands(text.bytes)),
            left("removed", time::ago(text.removed_at)),
            left("because", text.reason.as_str()),
            left("name", format!("{}{version}", printable(&text.name))),
        ]
    });
    text_table::write(rows, "The trash is empty.", output)?;
    print_message!("{}", period(trash.days));
    Ok(())
}
