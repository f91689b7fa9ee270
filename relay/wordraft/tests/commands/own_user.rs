//! A relay on loopback lets its own system user in without a secret, and other users only with a link.

use crate::open::User;
use serde_json::Value;
use testkit::{Cluster, Http};

impl User {
    fn cluster(&self) -> Cluster {
        Cluster::new(Http::new(&format!("http://{}/api/v1/rooms/lobby", self.address)))
    }

    /// Returns what a command prints, and fails unless it succeeds.
    async fn printed(&self, arguments: &[&str]) -> String {
        let output = self.output(arguments).await;
        assert!(output.status.success(), "{arguments:?}: {output:?}");
        String::from_utf8(output.stdout).unwrap().trim().to_owned()
    }
}

#[tokio::test]
async fn an_invitation_limits_its_holder_and_lasts_until_the_secret_changes() {
    let user = User::new();
    let mut relay = user.start(&["open", "--no-browser", "1901 Ash.txt"], "Ctrl-C").await;
    let to_read = user.printed(&["link", "--read"]).await;
    relay.stop().await;

    let mut relay = user.start(&["open", "--no-browser"], "Ctrl-C").await;
    let read = ["documents", "get", "1901 Ash.txt", "--relay", &to_read];
    assert_eq!(user.printed(&read).await, "1901 Ash.txt");
    assert_eq!(user.run(&["kv", "put", "colour", "red", "--relay", &to_read]).await.0, Some(4));
    relay.stop().await;

    let _relay = user.start(&["relay", "--listen", &user.address, "--new-secret"], "open").await;
    assert_eq!(user.run(&read).await.0, Some(4));
    user.cluster().put("colour", "red").await;
}

#[tokio::test]
async fn the_relays_of_one_user_link_without_a_secret() {
    let [first, second] = [User::new(), User::new()];
    let _first = first.start(&["relay", "--listen", &first.address, "--nodes", "1"], "open").await;
    first.cluster().put("colour", "red").await;

    let _second =
        second.start(&["relay", "--listen", &second.address, "--join", &first.address], "open").await;
    assert_eq!(second.cluster().get("colour").await, "red");
    let is_linked = |view: &Value| {
        view["relays"].as_array().into_iter().flatten().any(|relay| relay["state"] == "linked")
    };
    let view = second.cluster().see("a link to the first relay", is_linked).await;
    assert!(!view["problems"].to_string().contains("other_secret"), "{view}");
}

#[tokio::test]
#[cfg(target_os = "linux")]
async fn commands_find_the_secret_where_the_system_cannot_tell_who_is_connected() {
    let user = User::new();
    let mut command = user.command(&["open", "--no-browser", "1901 Ash.txt"]);
    command.env("WSL_DISTRO_NAME", "Debian");
    let mut relay = testkit::Process::start("open", command);
    let link = relay.logged("a link", |line| line.starts_with("http://").then(|| line.to_owned())).await;

    assert_eq!(user.cluster().room().get("documents").await.unwrap().status, 401);
    assert!(user.printed(&["documents", "ls"]).await.contains("Ash"));
    assert!(User::new().printed(&["documents", "ls", "--relay", &link]).await.contains("Ash"));
}

#[tokio::test]
#[cfg(target_os = "linux")]
#[ignore = "needs root: cargo xtask test operations"]
async fn another_user_needs_a_link_and_gets_a_relay_of_their_own() {
    let first = User::new();
    let _first = first.start(&["open", "--no-browser", "1901 Ash.txt"], "Ctrl-C").await;
    let second = first.neighbour();

    assert_eq!(second.run(&["documents", "ls"]).await.0, Some(4));
    assert_eq!(second.run(&["node", "--data", "node"]).await.0, Some(4));
    let to_read = first.printed(&["link", "--read"]).await;
    assert!(second.printed(&["documents", "ls", "--relay", &to_read]).await.contains("Ash"));

    let joining = format!("127.0.0.1:{}", testkit::reserve_port());
    let arguments = ["relay", "--listen", &joining, "--join", &first.address];
    drop(second.start(&arguments, "different secrets").await);

    let _second = second.start(&["open", "--no-browser", "1902 Birch.txt"], "Ctrl-C").await;
    for (user, own, other) in [(&first, "Ash", "Birch"), (&second, "Birch", "Ash")] {
        let listed = user.printed(&["documents", "ls"]).await;
        assert!(listed.contains(own) && !listed.contains(other), "{listed}");
    }
}
