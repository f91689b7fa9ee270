//! The members of one room, hosted by one process: what each costs while nothing happens.

use super::print_head;
use crate::wordraft::{peak_bytes, processor_time};
use std::time::Duration;
use testkit::TestRelay;
use testkit::cluster::members;

const IDLE: Duration = Duration::from_secs(20);

pub async fn report(sizes: &[usize]) -> anyhow::Result<()> {
    print_head(sizes, "members | idle: ms of processor time a member and second | MB a member");
    for &size in sizes {
        let mut relay = TestRelay::start(size).await;
        let is_complete = |view: &_| members(view).iter().filter(|member| member["lag"] == 0).count() == size;
        relay.cluster().see("all members", is_complete).await;
        let before = processor_time(relay.process())?;
        tokio::time::sleep(IDLE).await;
        let idle = (processor_time(relay.process())? - before).div_duration_f64(IDLE) * 1000.0 / size as f64;
        println!("| {size} | {idle:.2} | {:.1} |", peak_bytes(relay.process())? as f64 / 1e6 / size as f64);
    }
    Ok(())
}
