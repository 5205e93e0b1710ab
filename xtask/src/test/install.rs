//! `cargo xtask test install`: installs the host in both ways that users do, and uses it outside the checkout.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, ensure};

use crate::dist::{self, Profile};
use crate::files::{entries, read};
use crate::plugins::target_dir;
use crate::process::{cargo, output, part, run};

/// Name of the repository that is installed from. Cargo names its own copies after it.
const CLONE: &str = "inquisitor-install-test";

const READINGS: &str = "\
time,temperature
2026-03-02T08:00:00Z,4.6
2026-03-02T08:10:00Z,5.1
2026-03-02T08:20:00Z,5.4
2026-03-02T08:30:00Z,4.9
";

const SCRIPT: &str = r#"version: "1.0"
id: script
name: A script
metadata: { author: Tests }
protocol: { type: parallel, phases: [execution] }
instruments:
  - type: python
    id: meter
    parameters:
      script: |
        def observe(step):
            yield "voltage", 2 * 2.625, "V", 0.01
"#;

pub(super) fn run_install(repository: &Path, profile: Profile) -> anyhow::Result<()> {
    part("install from a git URL", || from_git(repository, profile))?;
    part("install from the archive", || from_archive(repository, profile))
}

/// Installs the last commit: changes that are not committed are not tested.
fn from_git(repository: &Path, profile: Profile) -> anyhow::Result<()> {
    let user = User::new()?;
    let clone = user.path(CLONE);
    run(Command::new("git").args(["clone", "--quiet", "--bare"]).arg(repository).arg(&clone))?;
    let mut install = cargo(user.0.path());
    install.args(["install", "--locked", "--git", &format!("file://{}", clone.display()), "inquisitor"]);
    install.args(["--profile", profile.name(), "--root"]).arg(user.path("prefix"));
    let installed = run(install.arg("--target-dir").arg(target_dir(repository)));
    remove_cargos_copies()?;
    installed?;

    user.runs_an_example()?;
    let command = "inquisitor plugin install python";
    user.expects("! inquisitor validate script.yaml", command)?;
    user.expects(command, "installed python")?;
    user.runs_a_script()?;
    user.checks_a_file()
}

fn from_archive(repository: &Path, profile: Profile) -> anyhow::Result<()> {
    let archive = dist::build(repository, profile)?;
    let user = User::new()?;
    let prefix = user.path("prefix");
    std::fs::create_dir(&prefix)?;
    run(Command::new("tar").arg("-xzf").arg(archive).args(["--strip-components=1", "-C"]).arg(&prefix))?;
    let completions = dist::COMPLETIONS.map(|(_, file)| file);
    for file in ["share/man/man1/inquisitor.1", "share/doc/inquisitor/LICENSE"].into_iter().chain(completions)
    {
        ensure!(!read(&prefix.join(file))?.is_empty(), "{file} is empty");
    }
    user.runs_an_example()?;
    user.runs_a_script()?;
    user.checks_a_file()
}

/// Cargo keeps a copy of every repository that it installs from.
fn remove_cargos_copies() -> anyhow::Result<()> {
    let home = std::env::var_os("CARGO_HOME").map(PathBuf::from);
    let home =
        home.or_else(|| Some(std::env::home_dir()?.join(".cargo"))).context("cargo has no home folder")?;
    for folder in ["git/db", "git/checkouts"] {
        for copy in entries(&home.join(folder))? {
            if copy.file_name().is_some_and(|name| name.to_string_lossy().starts_with(CLONE)) {
                std::fs::remove_dir_all(&copy)
                    .with_context(|| format!("cannot remove {}", copy.display()))?;
            }
        }
    }
    Ok(())
}

/// A user's folder outside the checkout. The installation is in its subfolder `prefix`.
struct User(tempfile::TempDir);

impl User {
    fn new() -> anyhow::Result<Self> {
        let user = Self(tempfile::tempdir().context("cannot make a temporary folder")?);
        for (name, text) in [("logger.csv", READINGS), ("script.yaml", SCRIPT), ("config.toml", "")] {
            std::fs::write(user.path(name), text)?;
        }
        Ok(user)
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    /// Run a shell command, which must succeed and print `expected`.
    fn expects(&self, command: &str, expected: &str) -> anyhow::Result<()> {
        println!("$ {command}");
        let mut shell = Command::new("sh");
        shell.args(["-ec", &format!("PATH=\"$PWD/prefix/bin:$PATH\"; {command}")]).current_dir(self.0.path());
        for name in [
            "INQUISITOR_PLUGIN_DIR",
            "INQUISITOR_OUTPUT",
            "INQUISITOR_SERVER",
            "INQUISITOR_CONTEXT",
            "DATA_DIR",
            "ARTIFACT_DIR",
        ] {
            shell.env_remove(name);
        }
        shell
            .env("INQUISITOR_CONFIG", self.path("config.toml"))
            .env("INQUISITOR_CACHE_DIR", self.path("cache"));
        let said = output(&mut shell)?;
        ensure!(said.contains(expected), "`{command}` did not print `{expected}`:\n{said}");
        Ok(())
    }

    fn runs_an_example(&self) -> anyhow::Result<()> {
        self.expects("inquisitor example cold-chain; cd cold-chain; inquisitor run inquiry.yaml", "VERIFIED")
    }

    fn runs_a_script(&self) -> anyhow::Result<()> {
        self.expects("inquisitor run script.yaml", "5.25")
    }

    fn checks_a_file(&self) -> anyhow::Result<()> {
        self.expects(
            "inquisitor check logger.csv --min 2 --max 8 --unit °C --accuracy 0.5 --report x.html",
            "VERIFIED",
        )?;
        self.expects("cat x.html", "</html>")
    }
}
