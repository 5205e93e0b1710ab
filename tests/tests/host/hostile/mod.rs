//! Attacks on a running host that is shared by two tenants. `acme` attacks; `pharma` must not notice anything.
//!
//! All attacks go to the same host, one after the other. Each has a name that says what must not happen. It ends with
//! an inquiry of `pharma`, which must reach its usual finding within its usual time.

mod data;
mod files;
mod host;
mod keys;
mod manifests;
mod mix;
mod network;
mod peers;
mod plugins;
mod requests;
mod secrets;
mod sharing;
mod streams;
mod uploads;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Mutex, PoisonError};
use std::time::Instant;

use self::host::Host;

/// The attacker.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum By {
    /// The author of a plugin.
    Author,
    /// A submitter with a key of one tenant.
    Submitter,
    /// Anybody who reaches the host but has no key.
    Stranger,
    /// Anybody who reaches the port for members but is not a member.
    Peer,
}

/// The attacker, what must not happen, and the attempt.
type Attack = (By, &'static str, fn(&Host));

const LISTS: [&[Attack]; 12] = [
    data::ATTACKS,
    files::ATTACKS,
    keys::ATTACKS,
    manifests::ATTACKS,
    network::ATTACKS,
    peers::ATTACKS,
    plugins::ATTACKS,
    requests::ATTACKS,
    secrets::ATTACKS,
    sharing::ATTACKS,
    streams::ATTACKS,
    uploads::ATTACKS,
];

/// The host's `--max-memory` when attacks come one by one, in MiB.
const MEMORY_MIB: u64 = 1024;

/// Both tests measure how long the neighbour waits, so they must not run at the same time.
static ALONE: Mutex<()> = Mutex::new(());

#[test]
#[ignore = "slow: measures response times for 20 seconds"]
fn all_attacks_at_once_leave_the_neighbour_its_time() {
    let _alone = ALONE.lock().unwrap_or_else(PoisonError::into_inner);
    let seconds = std::env::var("HOSTILE_SECONDS").ok().and_then(|text| text.parse().ok());
    println!("{}", mix::attack(seconds.unwrap_or(20)));
}

#[test]
#[ignore = "slow: waits for the limits that stop the attacks"]
fn no_attack_reaches_another_tenant_or_the_host() {
    let _alone = ALONE.lock().unwrap_or_else(PoisonError::into_inner);
    let host = Host::start(MEMORY_MIB);
    let wanted = std::env::var("ATTACK").unwrap_or_default();
    let attacks: Vec<&Attack> =
        LISTS.into_iter().flatten().filter(|(_, name, _)| name.contains(&wanted)).collect();
    let mut failed = Vec::new();
    for (by, name, attack) in &attacks {
        let began = Instant::now();
        let held = catch_unwind(AssertUnwindSafe(|| {
            attack(&host);
            host.neighbour_is_well();
            host.is_unharmed();
        }));
        let (outcome, by) =
            (if held.is_ok() { "held  " } else { "FAILED" }, format!("{by:?}").to_lowercase());
        println!("{outcome} {by:<9} {name} ({:.1?})", began.elapsed());
        if held.is_err() {
            failed.push(*name);
        }
    }
    for by in [By::Author, By::Submitter, By::Stranger, By::Peer] {
        println!("{by:?}: {}", attacks.iter().filter(|(attacker, ..)| *attacker == by).count());
    }
    println!("the host took {:.0} of {MEMORY_MIB} MiB at most", host.most_memory_mib());
    assert!(failed.is_empty(), "{} of {} attacks got through: {failed:#?}", failed.len(), attacks.len());
}
