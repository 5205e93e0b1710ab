//! `cargo xtask dist`: builds the release archive, the wheels and the Debian package.

mod archive;
mod debian;
mod glibc;
mod platform;
mod tools;
mod wheel_tag;
mod wheels;

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Context as _;
use inquisitor_component_build::write_if_changed;
use sha2::{Digest, Sha256};

pub(crate) use self::platform::Platform;
use crate::files::{copy, read};
use crate::plugins;
use crate::process::{output, run};
use crate::profile::{self, Profile};

/// The shells, and where each looks for completions below an installation prefix.
pub(crate) const COMPLETIONS: [(&str, &str); 3] = [
    ("bash", "share/bash-completion/completions/inquisitor"),
    ("zsh", "share/zsh/site-functions/_inquisitor"),
    ("fish", "share/fish/vendor_completions.d/inquisitor.fish"),
];

#[derive(clap::Args)]
#[group(skip)]
pub(crate) struct Arguments {
    #[command(flatten)]
    build: profile::Arguments,
    /// The platform to build for: aarch64-unknown-linux-gnu or x86_64-pc-windows-gnu. [default: this machine's]
    #[arg(long)]
    target: Option<String>,
}

/// The files of a release for one platform. Each has its checksum beside it.
pub(crate) struct Release {
    /// Holds one folder, which is laid out as an installation prefix such as `/usr/local`.
    pub(crate) archive: PathBuf,
    /// The wheel of the Python SDK, which is the same for all platforms.
    pub(crate) sdk_wheel: PathBuf,
    /// The wheel with the binary, unless the platform has no known tag.
    pub(crate) cli_wheel: Option<PathBuf>,
    /// The Debian package, unless the machine lacks `dpkg-deb` or Debian lacks the platform.
    pub(crate) package: Option<PathBuf>,
}

pub(crate) fn run_dist(repository: &Path, arguments: &Arguments) -> anyhow::Result<()> {
    let platform = Platform::new(repository, arguments.target.as_deref())?;
    let release = build(repository, arguments.build.profile, &platform)?;
    println!("{}", release.archive.display());
    println!("{}", release.sdk_wheel.display());
    match release.cli_wheel {
        Some(wheel) => println!("{}", wheel.display()),
        None => eprintln!("There is no wheel with the binary for {}.", platform.tuple()),
    }
    match release.package {
        Some(package) => println!("{}", package.display()),
        None => eprintln!("There is no Debian package. It needs `dpkg-deb`, and Linux on x86-64 or arm64."),
    }
    Ok(())
}

/// Build a release in the folder `dist` of the target folder.
pub(crate) fn build(repository: &Path, profile: Profile, platform: &Platform) -> anyhow::Result<Release> {
    let target = plugins::target_dir(repository);
    let dist = target.join("dist");
    std::fs::create_dir_all(&dist)?;
    let staging = tempfile::tempdir_in(&target).context("cannot make a temporary folder")?;
    let name = format!("inquisitor-{}-{}", env!("CARGO_PKG_VERSION"), platform.tuple());
    let prefix = staging.path().join(&name);
    install(repository, profile, platform, &prefix)?;

    let archive = archive::build(repository, platform, &prefix, &dist)?;
    write_checksum(&archive)?;
    let sdk_wheel = wheels::sdk(repository, &dist)?;
    write_checksum(&sdk_wheel)?;

    let mut cli_wheel = None;
    if let Some(tag) = wheel_tag::of(platform) {
        let file = wheels::cli(repository, platform, &tag, &prefix, &dist)?;
        write_checksum(&file)?;
        cli_wheel = Some(file);
    }

    let mut package = None;
    if let Some(architecture) = debian::architecture(platform) {
        let file = dist.join(format!("inquisitor_{}_{architecture}.deb", env!("CARGO_PKG_VERSION")));
        debian::build(repository, &prefix, architecture, &file)?;
        write_checksum(&file)?;
        package = Some(file);
    }
    Ok(Release { archive, sdk_wheel, cli_wheel, package })
}

/// Build everything that an installation has, and put it below `prefix`.
fn install(repository: &Path, profile: Profile, platform: &Platform, prefix: &Path) -> anyhow::Result<()> {
    plugins::check_and_copy(repository)?;
    let python = plugins::build_python(repository)?;
    let built = platform.build(repository, profile)?;

    std::fs::create_dir_all(prefix.join("bin"))?;
    std::fs::copy(&built, prefix.join("bin").join(platform.binary_name()))
        .with_context(|| format!("cannot copy {}", built.display()))?;
    copy(&python, &prefix.join(wheels::PYTHON_PLUGIN))?;
    copy(&repository.join("LICENSE"), &prefix.join("share/doc/inquisitor/LICENSE"))?;
    // The rest is for `man`, the shells of Unix, and an installation that belongs to root.
    if platform.is_windows() {
        return Ok(());
    }

    run(platform.command(&built).arg("man").arg(prefix.join("share/man/man1")))?;
    for (shell, file) in COMPLETIONS {
        let script = output(platform.command(&built).args(["completions", shell]))?;
        write_if_changed(&prefix.join(file), script.as_bytes())?;
    }

    // Compiling the Python interpreter takes 1 GiB, which a small computer does not have.
    let mut components = crate::committed::built_in(repository)?;
    components.push(python);
    run(platform
        .command(&built)
        .args(["plugin", "compile", "--out"])
        .arg(prefix.join("lib/inquisitor/compiled"))
        .args(components))?;
    // The host trusts compiled code only if root alone can write to it, whatever the builder's umask was.
    run(Command::new("chmod").args(["-R", "u=rwX,go=rX"]).arg(prefix))
}

fn write_checksum(file: &Path) -> anyhow::Result<()> {
    let name = file.file_name().unwrap_or_default().display();
    let line = format!("{}  {name}\n", hex::encode(Sha256::digest(read(file)?)));
    write_if_changed(&file.with_added_extension("sha256"), line.as_bytes())?;
    Ok(())
}
