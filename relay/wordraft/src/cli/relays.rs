//! `wordraft relays`.

use super::Global;
use super::client::Client;
use super::failure::{Failure, Kind};
use super::output::{Output, printable};
use super::text_table::{Align, TextTable};
use server::api::{ClusterView, RelayStateView, RelayView};

/// List the cluster's relays, or remove one
#[derive(Debug, clap::Args)]
pub struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, clap::Subcommand)]
enum Command {
    /// List relays
    Ls,
    /// Remove a relay that will not return
    Remove {
        /// Id or address
        // Not `relay`, which is the id of the option --relay.
        #[arg(value_name = "RELAY")]
        which: String,
    },
}

pub async fn run(global: &Global, arguments: Arguments, output: &mut Output) -> Result<(), Failure> {
    let client = Client::new(global.relay.clone())?;
    let ClusterView { relays, .. } = client.get("cluster").await?;
    let Command::Remove { which } = arguments.command else {
        return if output.is_json() {
            output.json(&serde_json::json!({"relays": relays}))
        } else {
            write(&relays, output)
        };
    };
    let is_at = |address: &String| *address == which || address.ends_with(&format!("://{which}"));
    let found =
        relays.iter().find(|it| it.relay.to_string() == which || it.address.as_ref().is_some_and(is_at));
    let RelayView { relay, .. } = found.ok_or_else(|| {
        Failure::new(Kind::NotFound, format!("there is no relay \"{}\"", printable(&which)))
            .hint("`wordraft relays ls` lists their ids and addresses")
    })?;
    client.delete(&format!("cluster/relays/{relay}")).await?;
    if output.is_json() { output.json(&serde_json::json!({"removed": relay})) } else { Ok(()) }
}

pub fn write(relays: &[RelayView], output: &mut Output) -> Result<(), Failure> {
    let columns =
        [("relay", Align::Left), ("address", Align::Left), ("state", Align::Left), ("members", Align::Right)];
    let mut table = TextTable::new(columns);
    for RelayView { relay, address, state, away_seconds, members, .. } in relays {
        let state = match state {
            RelayStateView::Here => "here".to_owned(),
            RelayStateView::Linked => "linked".to_owned(),
            RelayStateView::OtherCluster => "has another cluster".to_owned(),
            RelayStateView::Away => format!("away for {} s", away_seconds.unwrap_or_default()),
        };
        table.row([
            relay.to_string(),
            address.clone().unwrap_or_else(|| "-".to_owned()),
            state,
            members.to_string(),
        ]);
    }
    table.write("This server is a node: ask a relay.", output)
}
