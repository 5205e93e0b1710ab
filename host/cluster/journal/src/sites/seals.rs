//! The signatures that sites have made of their readings.

use inquisitor_values::{Digest, TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use crate::log::Position;
use crate::saved::{Savable, SavedKind};

/// The seals of one watch in one day of UTC. A seal is a site's signature of its readings in a window of time.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Seals(pub Vec<SiteSeals>);

/// The seals that one computer has made.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SiteSeals {
    /// The name of the site.
    pub site: String,
    /// The verifier key of the site's ledger.
    pub key: String,
    /// The start of each window, with the signature line of a signed note.
    pub signatures: Vec<(Timestamp, String)>,
}

impl Seals {
    /// Returns the name under which the seals of the day of `time` are saved.
    pub fn name(watch: &str, time: Timestamp) -> String {
        format!("{} {}", Digest::of(watch), time.round_down(TimeSpan::DAY).as_secs())
    }

    /// Adds a seal. Late readings give a window further seals. Its first one stays, because a period may have closed
    /// with it.
    pub fn add(&mut self, site: &str, key: &str, from: Timestamp, signature: String) {
        let known = self.0.iter().position(|one| one.site == site && one.key == key);
        let position = known.unwrap_or_else(|| {
            self.0.push(SiteSeals { site: site.to_owned(), key: key.to_owned(), signatures: Vec::new() });
            self.0.len() - 1
        });
        let signatures = &mut self.0[position].signatures;
        let new = (from, signature);
        if signatures.contains(&new) {
            return;
        }
        match signatures.iter_mut().filter(|(window, _)| *window == from).nth(1) {
            Some(second) => *second = new,
            None => signatures.push(new),
        }
    }
}

impl Savable for Seals {
    const KIND: SavedKind = SavedKind::Seals;
}

/// How far a centre has the seals of one watch in one log. It is saved under the [name](super::Copied::name) of both.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct SealMark {
    /// The seals cover only readings before this position.
    pub position: Position,
    /// They cover only readings that are dated before this time, which is the start of a window.
    pub before: Timestamp,
}

impl Savable for SealMark {
    const KIND: SavedKind = SavedKind::SealMark;
}
