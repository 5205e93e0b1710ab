//! The computers that have served a site, and what a centre has of their logs.
//!
//! Each start of a site's host begins a *run*, with a random id. The runs of one log form a chain. A copy of the data
//! directory continues that chain with a run of its own, which shows that two computers have one key.

use std::ops::Range;

use inquisitor_values::{Digest, TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use super::SiteProblem;
use crate::log::{Position, Positions};
use crate::saved::{Savable, SavedKind};

/// The number of runs that both ends compare.
pub const MAX_RUNS: usize = 64;

/// The time from one start of a site's host to the next.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Run {
    /// A random number.
    pub id: u64,
    /// The end of the log at that start.
    pub from: Position,
}

/// The computers of a site. They are saved under the site's name.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Computers {
    /// Oldest first. The last one serves the site, and the others may only hand in their backlog.
    pub all: Vec<Computer>,
    /// A computer that has used the last one's key, with another log.
    pub twin: Option<Twin>,
}

/// A computer that has reported with one key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Computer {
    /// The digest of its key, unless that was revoked.
    pub key: Option<Digest>,
    /// A random number that names its log.
    pub log: u64,
    /// Its latest runs, oldest first.
    pub runs: Vec<Run>,
    /// When it has served the site. Its rounds from other times belong to no sensor of the site.
    pub serves: Range<Timestamp>,
    /// Its log is a copy of the former computer's up to this position. Those rounds count whatever their time.
    pub inherited: Position,
}

/// A computer that was refused, because its log does not continue the one that this host copies.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Twin {
    /// The id of its run.
    pub run: u64,
    /// When it was first refused.
    pub since: Timestamp,
    /// When it was last refused, to the nearest minute.
    pub seen: Timestamp,
}

impl Computers {
    /// Notes that a new computer has joined. The former one had this `key`. If it has never reported, its log gets this name.
    pub fn end_service(&mut self, key: Option<&Digest>, log: u64, now: Timestamp) {
        if key.is_some() && self.all.iter().all(|one| one.key.as_ref() != key) {
            self.all.push(Computer::new(key.cloned(), log));
        }
        for computer in &mut self.all {
            computer.serves.end = computer.serves.end.min(now);
        }
    }

    /// Returns the problem of a site for which a twin was refused within the last hour.
    pub fn problem(&self, site: &str, now: Timestamp) -> Option<SiteProblem> {
        self.twin.filter(|twin| now.since(twin.seen) < TimeSpan::HOUR)?;
        let message = format!(
            "a second computer uses its key, as a copy of its disk or a restored one does. That computer is refused, and keeps its \
             readings. If it is the right one, get a new line for it with `inquisitor site add {site}`; otherwise, switch it off"
        );
        Some(SiteProblem { watch: String::new(), message })
    }
}

impl Computer {
    /// Returns the first computer of a site.
    pub fn new(key: Option<Digest>, log: u64) -> Self {
        Self { key, log, runs: Vec::new(), serves: Timestamp::MIN..Timestamp::MAX, inherited: Position(0) }
    }

    /// Returns the position at which a log with these `runs` departs from this computer's, or `None` if it continues it. This
    /// computer's log is known up to `end`.
    pub fn fork(&self, runs: &[Run], end: Position) -> Option<Position> {
        let common = |(own, run): (usize, &Run)| Some((own, runs.iter().position(|other| other == run)?));
        let Some((own, other)) = self.runs.iter().enumerate().rev().find_map(common) else {
            // The host may have started more often than the lists are long.
            return if runs.first().is_some_and(|first| first.from >= end) {
                None
            } else {
                Some(Position(0))
            };
        };
        match (self.runs.get(own + 1), runs.get(other + 1)) {
            (None, None) => None,
            (None, Some(next)) if next.from >= end => None,
            (own, other) => own.into_iter().chain(other).map(|next| next.from).min(),
        }
    }

    /// Adds the runs that continue this computer's.
    pub fn continue_with(&mut self, runs: &[Run]) {
        let known = runs.iter().rposition(|run| self.runs.contains(run));
        self.runs.extend(&runs[known.map_or(0, |last| last + 1)..]);
        self.runs.drain(..self.runs.len().saturating_sub(MAX_RUNS));
    }
}

/// The positions of one computer's log that a watch has.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Copied(pub Positions);

impl Copied {
    /// The most gaps that a copy may have.
    pub const MAX_GAPS: usize = 500;

    /// Returns the name under which the value is saved.
    pub fn name(log: u64, watch: &str) -> String {
        format!("{log:016x} {}", Digest::of(watch))
    }

    /// Returns the name of the same watch in another log.
    pub fn renamed(name: &str, log: u64) -> String {
        format!("{log:016x} {}", name.rsplit(' ').next().unwrap_or_default())
    }

    /// Returns whether a name is that of a watch in this log.
    pub fn is_of_log(name: &str, log: u64) -> bool {
        name.starts_with(&format!("{log:016x} "))
    }
}

impl Savable for Computers {
    const KIND: SavedKind = SavedKind::Computers;
}

impl Savable for Copied {
    const KIND: SavedKind = SavedKind::Copied;
}

#[cfg(test)]
mod tests {
    use super::*;

    fn runs(all: &[(u64, u64)]) -> Vec<Run> {
        all.iter().map(|(id, from)| Run { id: *id, from: Position(*from) }).collect()
    }

    #[test]
    fn only_a_run_that_begins_where_the_known_log_ends_continues_it() {
        let computer = Computer { runs: runs(&[(1, 0), (2, 100)]), ..Computer::new(None, 1) };
        for (reported, fork, story) in [
            (&[(2, 100)][..], None, "the same run"),
            (&[(1, 0), (2, 100), (3, 150), (4, 150)], None, "two restarts"),
            (&[(9, 900)], None, "more restarts than the list holds"),
            (&[(1, 0), (2, 100), (3, 120)], Some(120), "a copy of the running computer"),
            (&[(1, 0), (3, 100)], Some(100), "a copy from before its restart"),
            (&[(1, 0)], Some(100), "the original, after a copy has reported in its place"),
            (&[(7, 0)], Some(0), "an empty data directory"),
        ] {
            assert_eq!(computer.fork(&runs(reported), Position(150)), fork.map(Position), "{story}");
        }
    }
}
