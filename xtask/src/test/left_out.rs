//! The parts of the tests that this machine cannot run, and why.

use std::collections::{BTreeMap, BTreeSet};
use std::process::Command;
use std::sync::{Mutex, PoisonError};
use std::time::Instant;

use anyhow::ensure;

use super::junit;
use crate::parts;

/// Collects the parts that a run leaves out.
pub(crate) struct LeftOut {
    /// Whether it is an error to leave a part out.
    is_error: bool,
    /// The names of parts and tests, by their obstacle.
    names: Mutex<BTreeMap<String, BTreeSet<String>>>,
}

impl LeftOut {
    pub(crate) fn new(is_error: bool) -> Self {
        Self { is_error, names: Mutex::default() }
    }

    /// Whether a part can run. If there is an `obstacle`, the part is noted for the summary.
    ///
    /// # Errors
    /// If there is an obstacle and no part may be left out.
    pub(crate) fn can_run(&self, part: &str, obstacle: Option<String>) -> anyhow::Result<bool> {
        let Some(obstacle) = obstacle else { return Ok(true) };
        ensure!(!self.is_error, "cannot run \"{part}\": {obstacle}");
        self.note(part, &obstacle);
        Ok(false)
    }

    /// Note a part for the summary, even in a complete run.
    pub(crate) fn note(&self, part: &str, obstacle: &str) {
        let mut names = self.names.lock().unwrap_or_else(PoisonError::into_inner);
        names.entry(obstacle.to_owned()).or_default().insert(part.to_owned());
    }

    /// Run pytest, and note the tests that it skips. `tests/needs/left_out.py` lists them.
    pub(crate) fn run_pytest(&self, pytest: &mut Command) -> anyhow::Result<()> {
        let list = tempfile::NamedTempFile::new()?;
        let result = junit::run_pytest(pytest.env("INQUISITOR_LEFT_OUT", list.path()));
        for line in std::fs::read_to_string(list.path())?.lines() {
            let (test, obstacle): (String, String) = serde_json::from_str(line)?;
            self.can_run(&test, Some(obstacle))?;
        }
        result
    }

    /// Run a job. Print the times of its parts and the summary, even if the job fails.
    pub(crate) fn summarize(self, job: impl FnOnce(&Self) -> anyhow::Result<()>) -> anyhow::Result<()> {
        let start = Instant::now();
        let result = job(&self);
        if let Some(times) = parts::summary(start) {
            println!("\n{times}");
        }
        let is_empty = self.names.lock().unwrap_or_else(PoisonError::into_inner).is_empty();
        // After a failure, "nothing was left out" would mislead.
        if result.is_ok() || !is_empty {
            println!("\n{}", self.summary());
        }
        result
    }

    pub(crate) fn summary(&self) -> String {
        let names = self.names.lock().unwrap_or_else(PoisonError::into_inner);
        if names.is_empty() {
            return "No part was left out for lack of a program or a permission.".to_owned();
        }
        let mut text = "Left out on this machine:\n".to_owned();
        for (obstacle, names) in names.iter() {
            text.push_str(&format!("  {obstacle}:\n"));
            for name in names {
                text.push_str(&format!("    {name}\n"));
            }
        }
        if cfg!(target_os = "linux") {
            text.push_str("On Debian, `.ci/install --all` installs the missing programs; it needs root.");
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_part_with_an_obstacle_is_named_in_the_summary() {
        let left_out = LeftOut::new(false);
        assert!(left_out.can_run("format", None).unwrap());
        assert!(left_out.summary().starts_with("No part was left out"));
        assert!(!left_out.can_run("volumes", Some("it needs root".into())).unwrap());
        assert!(left_out.summary().starts_with("Left out on this machine:\n  it needs root:\n    volumes\n"));
    }

    #[test]
    fn a_complete_run_fails_at_an_obstacle() {
        let error = LeftOut::new(true).can_run("volumes", Some("it needs root".into())).unwrap_err();
        assert_eq!(error.to_string(), "cannot run \"volumes\": it needs root");
    }
}
