//! `inquisitor raft`: the cluster of a host.

mod keep;

use std::process::ExitCode;
use std::time::{Duration, Instant};

use inquisitor_api_types::raft::{FormatSwitch, Raft, Transfer};
use inquisitor_client::Client;
use reqwest::Method;

use crate::args::Global;
use crate::args::raft::{Address, RaftArgs, RaftCommand};
use crate::args::remote::Remote;
use crate::connection::connect;
use crate::print;
use crate::quantity::Period;
use crate::settings::Settings;
use crate::table::{Table, fields};

/// The pause between two polls of a joining member's status.
const POLL: Duration = Duration::from_millis(500);

pub(crate) async fn run(
    global: &Global,
    settings: &Settings,
    remote: &Remote,
    args: &RaftArgs,
) -> anyhow::Result<ExitCode> {
    let mut remote = remote.clone();
    if let RaftCommand::TransferLeader { wait, .. } = &args.command {
        // The host may be about to stop, so limit timeouts and retries to the wait that the user specified.
        remote.timeout = *wait;
        remote.retry_for = *wait;
    }
    if let RaftCommand::Keep { wait, .. } = &args.command {
        // A removal can be slow, because the remaining members first fetch the blobs that they lack.
        remote.timeout = *wait;
    }
    let client = connect(&remote, settings)?;
    match &args.command {
        RaftCommand::Status => {
            let answer = client.get(&["raft", "status"], &[]).await?;
            print::result(global.output, &answer.value, || Ok(of_member(&answer.typed()?)))?;
        }
        RaftCommand::Members => {
            let answer = client.get(&["raft", "status"], &[]).await?;
            print::result(global.output, &answer.value["members"], || Ok(members(&answer.typed()?)))?;
        }
        RaftCommand::TransferLeader { to, .. } => {
            let answer = client
                .send(Method::POST, &["v1", "raft", "transfer-leader"], &Transfer { to: to.clone() })
                .await?;
            print::result(global.output, &answer.value, || Ok(led_by(&answer.typed()?)))?;
        }
        RaftCommand::Add { member, wait } => return add(global, &client, member, wait.0).await,
        RaftCommand::Remove { name } => {
            let request = client.request(Method::DELETE, &["v1", "raft", "members", name], &[])?;
            client.answer(&request).await?;
            print::note(&format!("{name} is no member any more"));
        }
        RaftCommand::Keep { names, yes, wait } => keep::run(&client, names, *yes, wait.0).await?,
        RaftCommand::Snapshot => {
            let request = client.request(Method::POST, &["v1", "raft", "snapshot"], &[])?.safe_to_repeat();
            client.answer(&request).await?;
            print::note("a snapshot is being made");
        }
        RaftCommand::SwitchFormat => {
            let request =
                client.request(Method::POST, &["v1", "raft", "switch-format"], &[])?.safe_to_repeat();
            let answer = client.answer(&request).await?;
            print::result(global.output, &answer.value, || {
                let raft: Raft = answer.typed()?;
                Ok(format!("the cluster has data format {}\n", raft.data_format))
            })?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// The progress of a member that is joining.
#[derive(Debug, Clone, PartialEq, Eq)]
enum JoinState {
    /// The member is a voter, at the expected address.
    In,
    /// The member is still joining. The text describes its progress.
    Joining(String),
    /// The member can never join. The text gives the reason.
    Never(String),
}

fn join_state(raft: &Raft, wanted: &Address) -> JoinState {
    let alone = raft.members.len() <= 1 && raft.members.iter().all(|member| member.address.is_empty());
    if alone {
        return JoinState::Never(format!(
            "{} is alone and listens to nobody; start it with RAFT_PEERS first, itself among them",
            raft.name
        ));
    }
    // Several members can have this name, because a member that lost its disk may still be listed.
    let mut named = raft.members.iter().filter(|member| member.name == wanted.name).peekable();
    if named.peek().is_none() {
        return JoinState::Joining("it has not asked to be taken in yet".to_owned());
    }
    let mut how = String::new();
    for member in named {
        how = match (member.voter, member.address == wanted.address, member.lag) {
            (true, true, _) if member.problem.is_none() => return JoinState::In,
            (true, true, _) => member.problem.clone().unwrap_or_default(),
            (true, false, _) => format!("a member of this name is at {}", member.address),
            (false, _, Some(lag)) => format!("it is a learner, and lacks {lag} entries of the log or blobs"),
            (false, _, None) => "it is a learner, and catches up".to_owned(),
        };
    }
    JoinState::Joining(how)
}

/// Returns the value for `RAFT_PEERS`: all members, including the joining one.
fn peers(raft: &Raft, wanted: &Address) -> String {
    let others =
        raft.members.iter().filter(|member| member.name != wanted.name && !member.address.is_empty());
    let mut all: Vec<String> = others.map(|member| format!("{}={}", member.name, member.address)).collect();
    all.push(format!("{}={}", wanted.name, wanted.address));
    all.dedup();
    all.join(",")
}

async fn add(global: &Global, client: &Client, wanted: &Address, wait: Duration) -> anyhow::Result<ExitCode> {
    let begun = Instant::now();
    let mut told = None;
    loop {
        let answer = client.get(&["raft", "status"], &[]).await?;
        let raft: Raft = answer.typed()?;
        let how = match join_state(&raft, wanted) {
            JoinState::In => {
                let member = raft.members.iter().find(|member| member.name == wanted.name && member.voter);
                print::result(global.output, &member, || {
                    Ok(format!("{} is a voter at {}", wanted.name, wanted.address))
                })?;
                return Ok(ExitCode::SUCCESS);
            }
            JoinState::Never(why) => anyhow::bail!("nobody can join: {why}"),
            JoinState::Joining(how) => how,
        };
        if told.is_none() {
            print::note(&format!(
                "start {} with an empty data directory, the cluster's secret, and\n  RAFT_NODE_ID={}\n  RAFT_PEERS={}",
                wanted.name,
                wanted.name,
                peers(&raft, wanted)
            ));
        }
        if told.as_ref() != Some(&how) {
            print::note(&inquisitor_report::printable(&how));
            told = Some(how.clone());
        }
        if begun.elapsed() >= wait {
            anyhow::bail!("{} is no voter at {} after {}: {how}", wanted.name, wanted.address, Period(wait));
        }
        tokio::time::sleep(POLL.min(wait)).await;
    }
}

/// Name of the leader; `None` if it is not among the known members.
pub(super) fn leader(raft: &Raft) -> Option<&str> {
    raft.members.iter().find(|member| member.leader).map(|member| member.name.as_str())
}

fn led_by(raft: &Raft) -> String {
    format!("{} leads, term {}\n", leader(raft).unwrap_or("nobody"), raft.term)
}

fn members(raft: &Raft) -> String {
    let number = |number: Option<u64>| number.map(|number| number.to_string()).unwrap_or_default();
    let mut table = Table::new(&[
        "NAME",
        "ROLE",
        "ADDRESS",
        "LAG",
        "HEARD MS AGO",
        "READS FORMAT",
        "CLOCK MS AHEAD",
        "PROBLEM",
    ])
    .right(3)
    .right(4)
    .right(5)
    .right(6);
    for member in &raft.members {
        let role = match (member.leader, member.voter) {
            (true, _) => "leader",
            (false, true) => "voter",
            (false, false) => "learner",
        };
        let lag = number(member.lag);
        let heard = number(member.last_contact_ms);
        let problem = member.problem.as_deref().unwrap_or_default();
        let format = number(member.newest_format.map(u64::from));
        let clock = member.clock_offset_ms.map(|offset| offset.to_string()).unwrap_or_default();
        table.row([&member.name, role, &member.address, &lag, &heard, &format, &clock, problem]);
    }
    table.text("no members are known yet")
}

fn of_member(raft: &Raft) -> String {
    let index = |index: Option<u64>| index.map(|index| index.to_string()).unwrap_or_default();
    fields(&[
        ("member", raft.name.clone()),
        ("node id", raft.node_id.clone()),
        ("cluster", raft.cluster.clone()),
        ("role", raft.role.clone()),
        ("term", raft.term.to_string()),
        ("leader", leader(raft).unwrap_or("nobody").to_owned()),
        ("last log", index(raft.last_log_index)),
        ("applied", index(raft.applied_index)),
        ("snapshot", index(raft.snapshot_index)),
        ("purged", index(raft.purged_index)),
        ("members", raft.members.len().to_string()),
        ("state hash", raft.state_hash.clone()),
        ("data format", format!("{} (this member reads up to {})", raft.data_format, raft.newest_format)),
        ("next format", raft.format_switch.as_ref().map(next_format).unwrap_or_default()),
    ])
}

/// Says what the switch of the data format waits for.
fn next_format(switch: &FormatSwitch) -> String {
    format!("{}, but not yet: {}", switch.format, switch.obstacles.join("; "))
}

#[cfg(test)]
mod tests {
    use inquisitor_api_types::raft::Member;

    use super::*;

    pub(super) fn member(name: &str, address: &str, voter: bool) -> Member {
        Member {
            name: name.into(),
            node_id: "1".into(),
            address: address.into(),
            voter,
            leader: false,
            matched_index: None,
            lag: Some(7),
            last_contact_ms: None,
            problem: None,
            newest_format: None,
            clock_offset_ms: None,
        }
    }

    pub(super) fn raft(members: Vec<Member>) -> Raft {
        Raft {
            name: "a".into(),
            node_id: "1".into(),
            cluster: "c".into(),
            role: "leader".into(),
            term: 1,
            leader: None,
            has_leader: true,
            last_contact_ms: None,
            last_log_index: None,
            applied_index: None,
            snapshot_index: None,
            purged_index: None,
            state_hash: String::new(),
            data_format: 2,
            newest_format: 3,
            format_switch: None,
            members,
            obstacles: Vec::new(),
        }
    }

    #[test]
    fn a_member_is_in_once_it_is_a_voter_at_its_address() {
        let wanted: Address = "d=d.test:4321".parse().unwrap();
        let stands = |one: Option<Member>| {
            let a = member("a", "a.test:4321", true);
            join_state(&raft(std::iter::once(a).chain(one).collect()), &wanted)
        };
        let joining = |join_state: &JoinState, how: &str| {
            assert!(matches!(join_state, JoinState::Joining(said) if said.contains(how)), "{join_state:?}");
        };
        joining(&stands(None), "not asked");
        joining(&stands(Some(member("d", "d.test:4321", false))), "lacks 7 entries");
        joining(&stands(Some(member("d", "e.test:4321", true))), "is at e.test:4321");
        assert_eq!(stands(Some(member("d", "d.test:4321", true))), JoinState::In);
        let alone = join_state(&raft(vec![member("a", "", true)]), &wanted);
        assert!(matches!(&alone, JoinState::Never(why) if why.contains("is alone")), "{alone:?}");
    }

    #[test]
    fn the_status_says_what_the_switch_of_the_format_waits_for() {
        let switch = FormatSwitch { format: 13, obstacles: vec!["upgrade `c`".to_owned()] };
        assert_eq!(next_format(&switch), "13, but not yet: upgrade `c`");
        assert!(!of_member(&raft(Vec::new())).contains("next format"));
    }

    #[test]
    fn the_list_to_start_with_names_all_and_each_once() {
        let wanted: Address = "b=b.test:1".parse().unwrap();
        let raft = raft(vec![member("a", "a.test:1", true), member("b", "old.test:1", true)]);
        assert_eq!(peers(&raft, &wanted), "a=a.test:1,b=b.test:1");
        assert!("b=b.test:1,c=c.test:1".parse::<Address>().is_err());
    }
}
