//! `inquisitor raft keep`: shrinks a cluster, one safe change at a time.

use std::time::{Duration, Instant};

use anyhow::bail;
use inquisitor_api_types::raft::{Member, Raft, Transfer};
use inquisitor_client::{Client, ClientError};
use inquisitor_report::printable;
use itertools::Itertools as _;
use reqwest::Method;

use crate::print;
use crate::quantity::Period;

/// The pause between two polls of the cluster's status.
const PAUSE: Duration = Duration::from_millis(500);

/// The next action that is needed to shrink the cluster to the members that the user wants to keep.
#[derive(Debug, PartialEq, Eq)]
enum Next<'a> {
    Done,
    /// Transfer the leadership to this member. The member that this command talks to must be the leader,
    /// because only the leader knows which members respond.
    Transfer(&'a str),
    Remove(&'a str),
    /// Wait and poll again. The text describes the obstacle, which may still go away.
    Wait(String),
    Refuse(String),
}

pub(super) async fn run(
    client: &Client,
    names: &[String],
    is_confirmed: bool,
    wait: Duration,
) -> anyhow::Result<()> {
    let begun = Instant::now();
    loop {
        let raft: Raft = client.get(&["raft", "status"], &[]).await?.typed()?;
        let obstacle = match next(&raft, names) {
            Next::Done => {
                let members = raft.members.iter().map(|member| &member.name).join(", ");
                print::note(&format!("the members are now {}", printable(&members)));
                return Ok(());
            }
            Next::Refuse(why) => bail!("{}", printable(&why)),
            _ if !is_confirmed => {
                let leaving = leaving(&raft, names).map(|member| &member.name).join(", ");
                bail!("this would remove {}; add --yes to do so", printable(&leaving));
            }
            Next::Wait(why) => Some(why),
            Next::Transfer(name) => {
                let transfer = Transfer { to: Some(name.to_owned()) };
                obstacle(client.send(Method::POST, &["v1", "raft", "transfer-leader"], &transfer).await)?
            }
            Next::Remove(name) => {
                let request = client.request(Method::DELETE, &["v1", "raft", "members", name], &[])?;
                let removed = client.answer(&request).await.map_err(anyhow::Error::from);
                obstacle(
                    removed.inspect(|_| print::note(&format!("{} is no member any more", printable(name)))),
                )?
            }
        };
        if begun.elapsed() >= wait {
            let why = obstacle.unwrap_or_else(|| "run the command again".to_owned());
            bail!("the cluster was not shrunk within {}: {}", Period(wait), printable(&why));
        }
        tokio::time::sleep(PAUSE).await;
    }
}

/// Classifies the outcome of a change. Returns `Ok(None)` if the change succeeded, and `Ok(Some(reason))` if
/// it failed but a retry may help. Any other error is returned unchanged.
fn obstacle<T>(outcome: anyhow::Result<T>) -> anyhow::Result<Option<String>> {
    let Err(error) = outcome else { return Ok(None) };
    match error.downcast_ref() {
        Some(ClientError::Problem(problem)) if [404, 409, 503].contains(&problem.status) => {
            Ok(Some(problem.detail.clone()))
        }
        _ => Err(error),
    }
}

fn leaving<'a>(raft: &'a Raft, names: &[String]) -> impl Iterator<Item = &'a Member> {
    raft.members.iter().filter(move |member| !names.contains(&member.name))
}

fn next<'a>(raft: &'a Raft, names: &'a [String]) -> Next<'a> {
    // Remove unresponsive members first, so that the responsive ones remain a majority.
    let Some(first) = leaving(raft, names).min_by_key(|member| member.problem.is_none()) else {
        return match raft.members.is_empty() {
            true => Next::Wait(format!("{} knows no members yet", raft.name)),
            false => Next::Done,
        };
    };
    if let Some(unknown) = names.iter().find(|name| raft.members.iter().all(|member| member.name != **name)) {
        let members = raft.members.iter().map(|member| &member.name).join(", ");
        return Next::Refuse(format!("{unknown} is to stay, but is no member; the members are {members}"));
    }
    if !raft.has_leader {
        return Next::Wait("there is no leader".to_owned());
    }
    match (raft.role == "leader", names.contains(&raft.name)) {
        (false, false) => {
            return Next::Refuse(format!("{} is to be removed; ask a member that stays", raft.name));
        }
        (false, true) => return Next::Transfer(&raft.name),
        (true, _) => {}
    }
    for member in raft.members.iter().filter(|member| names.contains(&member.name)) {
        match &member.problem {
            Some(problem) => {
                return Next::Wait(format!("{} is to stay, but does not answer: {problem}", member.name));
            }
            None if !member.voter || member.matched_index.is_none() => {
                return Next::Wait(format!("{} is to stay, but has not caught up", member.name));
            }
            None => {}
        }
    }
    match names.first().filter(|_| !names.contains(&raft.name)) {
        // If the client talks to a worker, the worker forwards the next request to the new leader.
        Some(successor) => Next::Transfer(successor),
        None => Next::Remove(&first.name),
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::{member, raft};
    use super::*;

    fn five() -> Raft {
        raft(
            ["a", "b", "c", "d", "e"]
                .map(|name| Member { matched_index: Some(1), ..member(name, "", true) })
                .into(),
        )
    }

    fn names(text: &str) -> Vec<String> {
        text.split(' ').map(str::to_owned).collect()
    }

    #[test]
    fn members_that_do_not_answer_are_removed_first() {
        let mut raft = five();
        let three = names("a b c");
        assert_eq!(next(&raft, &three), Next::Remove("d"));
        raft.members[4].problem = Some("silent".into());
        assert_eq!(next(&raft, &three), Next::Remove("e"));
        raft.members.truncate(3);
        assert_eq!(next(&raft, &three), Next::Done);
        assert_eq!(next(&raft, &names("a b c d e")), Next::Done);
    }

    #[test]
    fn nobody_is_removed_while_a_member_that_stays_is_away_or_misspelt() {
        let mut raft = five();
        assert!(matches!(next(&raft, &names("a b x")), Next::Refuse(why) if why.starts_with("x is to stay")));
        raft.members[1].problem = Some("silent".into());
        assert_eq!(
            next(&raft, &names("a b c")),
            Next::Wait("b is to stay, but does not answer: silent".into())
        );
    }

    #[test]
    fn leadership_moves_to_a_member_that_stays() {
        assert_eq!(next(&five(), &names("c d e")), Next::Transfer("c"));
        let follower = Raft { role: "follower".into(), ..five() };
        assert_eq!(next(&follower, &names("a b c")), Next::Transfer("a"));
        assert!(matches!(next(&follower, &names("c d e")), Next::Refuse(_)));
    }
}
