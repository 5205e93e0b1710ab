//! Types that both commands and state rows use.

use bytes::Bytes;
use inquisitor_ledger::Hash;
use inquisitor_policy::Origin;
use serde::{Deserialize, Serialize};

use crate::error::{ConductorError, Result};

/// A SHA-256 digest as raw bytes, the form in which rows store it.
pub(crate) type RawDigest = [u8; 32];

/// Parses a digest in a command.
pub(crate) fn digest(text: &str) -> Result<RawDigest> {
    let hash: Hash = text.parse().map_err(|error| ConductorError::Command(format!("a digest: {error}")))?;
    Ok(hash.0)
}

/// Which steps of a continuous inquiry have more than one round, and how many rounds are kept.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RepeatedSteps {
    /// The number of rounds that are kept, at least 1.
    pub(crate) history: u32,
    /// A bit set with one bit for each step, which is set if the step repeats. Step 0 is the lowest bit of
    /// the first byte. Trailing zero bytes are omitted.
    observing: Bytes,
}

impl RepeatedSteps {
    /// Creates the set from the indexes of the repeated steps.
    pub(crate) fn new(history: u32, steps: impl IntoIterator<Item = usize>) -> Self {
        let mut observing = Vec::new();
        for step in steps {
            if observing.len() <= step / 8 {
                observing.resize(step / 8 + 1, 0);
            }
            observing[step / 8] |= 1 << (step % 8);
        }
        Self { history: history.max(1), observing: observing.into() }
    }

    pub(crate) fn count(&self) -> u32 {
        self.observing.iter().map(|byte| byte.count_ones()).sum()
    }

    /// Whether the step has more than one round.
    pub(crate) fn has(&self, step: u32) -> bool {
        self.observing.get(step as usize / 8).is_some_and(|byte| byte & (1 << (step % 8)) != 0)
    }
}

/// The stored form of [`Origin`]. A separate type is needed because postcard cannot encode [`Origin`] itself.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum OriginRow {
    Local,
    Key(String),
    Declared(String),
}

impl OriginRow {
    /// Formats the origin for the ledger, as `local`, `key:ID` or `declared:FILE`.
    pub(crate) fn text(&self) -> String {
        match self {
            Self::Local => "local".to_owned(),
            Self::Key(key) => format!("key:{key}"),
            Self::Declared(file) => format!("declared:{file}"),
        }
    }
}

impl From<Origin> for OriginRow {
    fn from(origin: Origin) -> Self {
        match origin {
            Origin::Local => Self::Local,
            Origin::Key { key } => Self::Key(key),
            Origin::Declared { file } => Self::Declared(file),
        }
    }
}

impl From<OriginRow> for Origin {
    fn from(row: OriginRow) -> Self {
        match row {
            OriginRow::Local => Self::Local,
            OriginRow::Key(key) => Self::Key { key },
            OriginRow::Declared(file) => Self::Declared { file },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_steps_with_rounds_are_those_that_were_named() {
        let rounds = RepeatedSteps::new(0, [1, 8, 17]);
        let found: Vec<u32> = (0..64).filter(|step| rounds.has(*step)).collect();
        assert_eq!((rounds.history, found, rounds.count()), (1, vec![1, 8, 17], 3));
        assert!(!RepeatedSteps::new(3, []).has(0));
    }
}
