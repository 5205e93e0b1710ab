//! The parts of the tests that this machine cannot run, and why.

use std::path::Path;
use std::process::Command;
use std::sync::{Mutex, PoisonError};

use anyhow::ensure;

use crate::peers::{self, Program};
use crate::process::succeeds;

/// Tests that skip themselves if a program is missing.
const NEED_A_PROGRAM: [(&str, &Program); 12] = [
    ("plugins in a registry", &peers::REGISTRY),
    ("plugins in TypeScript", &peers::NPM),
    ("metrics checked by promtool", &peers::PROMTOOL),
    ("metrics scraped by Prometheus", &peers::PROMETHEUS),
    ("MySQL sources", &peers::MARIADB),
    ("PostgreSQL sources", &peers::POSTGRESQL),
    ("MQTT with a real broker", &peers::MOSQUITTO),
    ("NATS sources", &peers::NATS),
    ("SNMP with a real agent", &peers::SNMPD),
    ("members killed at system calls", &peers::STRACE),
    ("tutorials that use curl", &peers::CURL),
    ("the tutorial for hosts", &peers::OPENSSL),
];

/// Collects the parts that a run leaves out.
pub(crate) struct LeftOut {
    /// Whether it is an error to leave a part out.
    is_error: bool,
    lines: Mutex<Vec<String>>,
}

impl LeftOut {
    pub(crate) fn new(is_error: bool) -> Self {
        Self { is_error, lines: Mutex::default() }
    }

    /// Whether a part can run. If there is an `obstacle`, the part is noted for the summary.
    ///
    /// # Errors
    /// If there is an obstacle and no part may be left out.
    pub(crate) fn can_run(&self, part: &str, obstacle: Option<String>) -> anyhow::Result<bool> {
        let Some(obstacle) = obstacle else { return Ok(true) };
        ensure!(!self.is_error, "cannot run \"{part}\": {obstacle}");
        self.lines.lock().unwrap_or_else(PoisonError::into_inner).push(format!("{part}: {obstacle}"));
        Ok(false)
    }

    /// Note the Rust tests that will skip themselves. Returns whether all of them can run.
    pub(crate) fn can_run_all_tests(&self) -> anyhow::Result<bool> {
        let mut all = true;
        for (part, program) in NEED_A_PROGRAM {
            all &= self.can_run(part, program.obstacle())?;
        }
        all &= self.can_run("cut networks, in tests and among the cluster's faults", no_namespaces())?;
        all &= self.can_run("full and resized volumes", no_root())?;
        Ok(all)
    }

    /// Install the packages for the Rust tests of the slow tier. Returns whether all of these tests can run.
    pub(crate) fn can_run_slow_tests(&self, repository: &Path) -> anyhow::Result<bool> {
        let mut all = true;
        for (part, packages, obstacle) in [
            ("the generated TypeScript client", "typescript", peers::NPM.obstacle()),
            ("the JavaScript tutorial", "javascript", peers::NPM.obstacle().or_else(old_node)),
        ] {
            if self.can_run(part, obstacle)? {
                peers::node_packages(repository, packages)?;
            } else {
                all = false;
            }
        }
        // No package has that binary, so its absence is never an error.
        if std::env::var_os("INQUISITOR_TEST_OLD_BINARY").is_none() {
            let line = "alarms during an upgrade: it needs INQUISITOR_TEST_OLD_BINARY".to_owned();
            self.lines.lock().unwrap_or_else(PoisonError::into_inner).push(line);
        }
        Ok(all)
    }

    pub(crate) fn summary(&self) -> String {
        let lines = self.lines.lock().unwrap_or_else(PoisonError::into_inner);
        if lines.is_empty() {
            return "No part was left out for lack of a program or a permission.".to_owned();
        }
        format!(
            "Left out on this machine:\n  {}\nOn Debian, `.ci/install --all` installs the missing programs; it needs root.",
            lines.join("\n  ")
        )
    }
}

pub(crate) fn no_root() -> Option<String> {
    let is_root = Command::new("id").arg("-u").output().is_ok_and(|id| id.stdout.trim_ascii() == b"0");
    (!is_root).then(|| "it needs root".to_owned())
}

/// The packages that jco depends on do not run on older versions of Node.js.
fn old_node() -> Option<String> {
    let script = "const [major, minor] = process.versions.node.split('.').map(Number); \
                  process.exit(major > 20 || (major == 20 && minor >= 19) ? 0 : 1)";
    (!succeeds(Command::new("node").args(["-e", script])))
        .then(|| "it needs Node.js 20.19 or later".to_owned())
}

fn no_namespaces() -> Option<String> {
    peers::IPROUTE.obstacle().or_else(|| peers::NFTABLES.obstacle()).or_else(|| {
        let mut trial = Command::new("unshare");
        if no_root().is_some() {
            trial.args(["--user", "--map-root-user"]);
        }
        let script =
            "PATH=$PATH:/usr/sbin:/sbin; ip link add trial type bridge && nft add table bridge trial";
        trial.args(["--net", "--mount", "--pid", "--fork", "--mount-proc", "sh", "-c", script]);
        (!succeeds(&mut trial)).then(|| "this user may not create network namespaces".to_owned())
    })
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
        assert!(left_out.summary().starts_with("Left out on this machine:\n  volumes: it needs root\n"));
    }

    #[test]
    fn a_complete_run_fails_at_an_obstacle() {
        let error = LeftOut::new(true).can_run("volumes", Some("it needs root".into())).unwrap_err();
        assert_eq!(error.to_string(), "cannot run \"volumes\": it needs root");
    }
}
