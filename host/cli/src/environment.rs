//! Hides a host's secrets from other processes, which could read them from its environment or its command
//! line.
//!
//! The system keeps a process's initial environment in `/proc/PID/environ`. Anyone who may read the process's
//! files can read it, and the command line is visible to everybody. Changes that the process makes later do
//! not help. So a host that received secrets in either way executes its program again, with the same process
//! id but without the secrets. The secrets are passed through a pipe on standard input, which is empty once
//! it has been read. Windows cannot do that, so the secrets stay where they are.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io::{ErrorKind, Read as _};
use std::process::Command;

use anyhow::Context as _;
use inquisitor_os::process;

use crate::args::serve::{OwnSecret, Serve};
use crate::secret::Secret;
use crate::settings::Settings;

/// The environment variable that tells the re-executed program to read its secrets from standard input.
const TAKEN: &str = "INQUISITOR_SECRETS_TAKEN";

/// The variable with a client's API key. The host does not use this key, but the shell that starts the host
/// may have it set.
const CLIENT_KEY: &str = "INQUISITOR_KEY";
/// The variables with headers for the trace collector, which usually contain keys. The first one is specific
/// to traces and takes precedence.
pub(crate) const TRACES_HEADERS: [&str; 2] =
    ["OTEL_EXPORTER_OTLP_TRACES_HEADERS", "OTEL_EXPORTER_OTLP_HEADERS"];

/// Options that hold a secret or name a file with one.
const OPTIONS: [&str; 14] = [
    "--api-key",
    "--api-key-file",
    "--previous-api-key",
    "--cluster-secret",
    "--cluster-secret-file",
    "--previous-cluster-secret",
    "--worker-secret",
    "--worker-secret-file",
    "--previous-worker-secret",
    "--ledger-key",
    "--ledger-key-file",
    "--secrets-key",
    "--secrets-key-file",
    "--oidc-client-secret",
];
/// The file name that means standard input.
const INPUT: &str = "-";

/// Moves the host's keys and its allowed secrets from the command line and the environment into `args`. If
/// any are found, this function does not return. Instead, the program restarts with the secrets removed from
/// its command line and environment.
///
/// # Errors
/// Fails if the program cannot be restarted, or if its standard input cannot be read.
pub(crate) fn hide_secrets(args: &mut Serve, settings: &Settings) -> anyhow::Result<()> {
    if std::env::var_os(TAKEN).is_some() {
        return take(args);
    }
    if args.print_config || !process::CAN_BE_REPLACED {
        return Ok(());
    }
    let allowed: Vec<String> = args.allow_secret.iter().chain(&settings.allow_secret).cloned().collect();
    let own = args.own_secrets();
    let names = own.iter().map(|secret| secret.name).chain([CLIENT_KEY]).chain(TRACES_HEADERS);
    let names = names.map(|name| -> &str { name }).chain(allowed.iter().map(String::as_str));
    let mut found: BTreeMap<&str, String> =
        names.filter_map(|name| Some((name, std::env::var(name).ok()?))).collect();
    // An option takes precedence over the environment.
    for OwnSecret { name, value, file } in own {
        if let Some(secret) = value {
            found.insert(name, secret.expose().to_owned());
        } else if let Some(file) = file.filter(|file| file.as_os_str() == INPUT) {
            found.insert(name, Secret::read(file)?.expose().to_owned());
        }
    }
    if found.is_empty() {
        return Ok(());
    }
    start_again(&found).context("the host's secrets cannot be hidden from plugins")
}

/// Returns the command-line options without those that hold a secret. Options that name standard input as a
/// key file are removed too, because that input has already been read.
fn without_secrets(mut options: impl Iterator<Item = OsString>) -> Vec<OsString> {
    let mut kept = Vec::new();
    while let Some(option) = options.next() {
        let text = option.to_string_lossy();
        let (name, value) = text.split_once('=').map_or((&*text, None), |(name, value)| (name, Some(value)));
        if !OPTIONS.contains(&name) {
            kept.push(option);
            continue;
        }
        let is_file = name.ends_with("-file");
        match value {
            Some(value) if is_file && value != INPUT => kept.push(option),
            Some(_) => {}
            None => match options.next() {
                Some(value) if is_file && value != INPUT => kept.extend([option, value]),
                _ => {}
            },
        }
    }
    kept
}

/// Executes this program again, with the secrets on standard input. Returns only if that fails.
fn start_again(secrets: &BTreeMap<&str, String>) -> anyhow::Result<()> {
    let mut command = Command::new(std::env::current_exe()?);
    for name in secrets.keys() {
        // Remove the `_FILE` variable too. If it is also set, it named standard input, which has already
        // been read.
        command.env_remove(name).env_remove(format!("{name}_FILE"));
    }
    command.args(without_secrets(std::env::args_os().skip(1))).env(TAKEN, "1");
    let Err(error) = process::replace(&mut command, &serde_json::to_vec(secrets)?);
    if error.kind() == ErrorKind::WouldBlock {
        anyhow::bail!("they are too long; put them into files and name the folder with --secret-dir");
    }
    Err(error.into())
}

fn take(args: &mut Serve) -> anyhow::Result<()> {
    let mut text = Vec::new();
    std::io::stdin().lock().read_to_end(&mut text).context("reading the secrets of the environment")?;
    args.taken = serde_json::from_slice(&text)
        .with_context(|| format!("standard input has no secrets; {TAKEN} is not to be set by hand"))?;
    args.taken.remove(CLIENT_KEY);
    let taken = args.taken.clone();
    for OwnSecret { name, value, .. } in args.own_secrets() {
        // An empty variable counts as not set, as with clap.
        *value = value.take().or(taken.get(name).filter(|secret| !secret.expose().is_empty()).cloned());
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_secret_is_left_among_the_options() {
        let kept = |options: &str| {
            let kept = without_secrets(options.split(' ').map(OsString::from));
            kept.join(std::ffi::OsStr::new(" ")).into_string().unwrap()
        };
        assert_eq!(kept("serve --api-key k --data-dir d --cluster-secret=s"), "serve --data-dir d");
        assert_eq!(kept("serve --api-key-file - --cluster-secret-file=-"), "serve");
        let files = "serve --api-key-file /k --cluster-secret-file=/s --max-running 3";
        assert_eq!(kept(files), files);
    }
}
