//! `wordraft relays`.

use super::Global;
use super::client;
use super::failure::{Failure, Kind};
use super::output::{Output, printable};
use super::text_table::{self, left, or_dash, right};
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
    #[command(visible_alias = "rm", alias = "delete")]
    Remove {
        /// Id or address
        // Not `relay`, which is the id of the option --relay.
        #[arg(value_name = "RELAY")]
        which: String,
        /// Remove it although half of the relays or more are away. Use this only if they are lost for good
        #[arg(long)]
        force: bool,
    },
}

pub async fn run(global: &Global, arguments: Arguments, output: &mut Output) -> Result<(), Failure> {
    let client = client::of(&global.relay)?;
    let ClusterView { relays, .. } = client.get("cluster").await?;
    let (which, force) = match arguments.command {
        Command::Ls if output.is_json() => return output.json(&serde_json::json!({"relays": relays})),
        Command::Ls => return write(&relays, output),
        Command::Remove { which, force } => (which, force),
    };
    let RelayView { relay, .. } = relays.iter().find(|relay| is_called(relay, &which)).ok_or_else(|| {
        Failure::new(Kind::NotFound, format!("there is no relay \"{}\"", printable(&which)))
            .hint("`wordraft relays ls` lists their ids and addresses")
    })?;
    client.delete(&format!("cluster/relays/{relay}?force={force}")).await?;
    if relays.len() <= 3 {
        print_message!("wordraft: warning: fewer than three relays are left, so new rooms need all of them");
    }
    output.json_if_wanted(serde_json::json!({"removed": relay}))
}

/// Whether this is the relay's id, or its address with or without the scheme.
pub fn is_called(relay: &RelayView, name: &str) -> bool {
    let is_at = |address: &String| address == name || address.ends_with(&format!("://{name}"));
    relay.relay.to_string() == name || relay.address.as_ref().is_some_and(is_at)
}

pub fn write(relays: &[RelayView], output: &mut Output) -> Result<(), Failure> {
    let rows = relays.iter().map(|RelayView { relay, address, state, away_seconds, members, .. }| {
        let state = match state {
            RelayStateView::Here => "here".to_owned(),
            RelayStateView::Linked => "linked".to_owned(),
            RelayStateView::OtherCluster => "has another cluster".to_owned(),
            RelayStateView::Away => format!("away for {} s", away_seconds.unwrap_or_default()),
        };
        let address = or_dash(address.as_ref());
        [left("relay", relay), left("address", address), left("state", state), right("members", members)]
    });
    text_table::write(rows, "This server is a node: ask a relay.", output)
}
