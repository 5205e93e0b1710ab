//! `cargo xtask test install`: installs the host in each way that users do, and uses it outside the checkout.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, ensure};

use super::left_out::LeftOut;
use super::{deployment, junit, python};
use crate::dist::{self, Platform, Release};
use crate::files::{copy, read};
use crate::parts::part;
use crate::plugins::target_dir;
use crate::process::{cargo, output, run};
use crate::profile::Profile;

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

pub(super) fn run_install(repository: &Path, profile: Profile, left_out: &LeftOut) -> anyhow::Result<()> {
    // This comes first, so that the binary left in the target folder is that of the working tree.
    if left_out.can_run("install from a git URL", no_history(repository))? {
        part("install from a git URL", || from_git(repository, profile))?;
    }
    from_checkout_and_packages(repository, profile, left_out)
}

pub(super) fn from_checkout_and_packages(
    repository: &Path,
    profile: Profile,
    left_out: &LeftOut,
) -> anyhow::Result<()> {
    part("install from the checkout", || from_checkout(repository, profile))?;
    let release = dist::build(repository, profile, &Platform::new(repository, None)?)?;
    part("install from the archive", || from_archive(&release.archive))?;
    part("install the wheels", || from_wheels(repository, &release))?;
    if left_out.can_run("install the Debian package", deployment::no_debian())? {
        let package = release.package.context("no Debian package was built")?;
        part("install the Debian package", || deployment::package(repository, &package))?;
    }
    Ok(())
}

pub(super) fn no_history(repository: &Path) -> Option<String> {
    if repository.join(".git").exists() {
        return None;
    }
    Some(format!("{} is not a git repository", repository.display()))
}

/// Installs the last commit, and so fails if the build needs a file that was not committed.
pub(super) fn from_git(repository: &Path, profile: Profile) -> anyhow::Result<()> {
    let user = User::new()?;
    let url = format!("file://{}", repository.display());
    let mut install = cargo(repository);
    install.args(["install", "--locked", "--git", &url, "inquisitor", "--profile", profile.name()]);
    // In a temporary target folder, cargo would build all dependencies once more.
    install.arg("--target-dir").arg(target_dir(repository));
    run(install.arg("--root").arg(user.path("prefix")))?;
    user.runs_an_example()?;
    user.checks_a_file()
}

fn from_checkout(repository: &Path, profile: Profile) -> anyhow::Result<()> {
    let user = User::new()?;
    let mut install = cargo(repository);
    install.args(["install", "--locked", "--path", "host/cli", "--profile", profile.name(), "--root"]);
    run(install.arg(user.path("prefix")))?;

    user.runs_an_example()?;
    let command = "inquisitor plugin install python";
    user.expects("! inquisitor validate script.yaml", command)?;
    user.expects(command, "installed python")?;
    user.runs_a_script()?;
    user.checks_a_file()
}

fn from_archive(archive: &Path) -> anyhow::Result<()> {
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

/// The test is written in Python, because the release workflow also runs it on Windows and macOS.
fn from_wheels(repository: &Path, release: &Release) -> anyhow::Result<()> {
    let cli_wheel = release.cli_wheel.as_ref().context("no wheel with the binary was built")?;
    // The folder of the release may also hold wheels of other platforms and versions.
    let wheels = tempfile::tempdir().context("cannot make a temporary folder")?;
    for wheel in [cli_wheel, &release.sdk_wheel] {
        copy(wheel, &wheels.path().join(wheel.file_name().unwrap_or_default()))?;
    }
    junit::run_pytest(
        python::program(repository, "pytest")?
            .args(["-q", "-p", "no:cacheprovider", "sdk/python-cli/tests/test_wheels.py", "-m", "slow"])
            .env("INQUISITOR_TEST_WHEELS", wheels.path()),
    )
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
