//! The configuration file: defaults for options that are set neither on the command line nor in the environment.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail};
use inquisitor_app::origin::Origin;
use inquisitor_manifest::spec::SerialPort;
use inquisitor_os::{private, user};
use serde::{Deserialize, Serialize};

use crate::print;
use crate::quantity::{Network, Period, Size};
use crate::role::HostRole;
use crate::secret::Secret;

/// The content of the configuration file. Every key except `contexts` has a command-line option of the same
/// name, usually on `serve`. The option takes precedence over the file.
#[derive(Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub(crate) struct Settings {
    pub(crate) log_level: Option<String>,
    /// `--log-format`: `json` or `text`.
    pub(crate) log_format: Option<String>,
    pub(crate) otlp_endpoint: Option<String>,
    pub(crate) role: Option<HostRole>,
    pub(crate) data_dir: Option<PathBuf>,
    pub(crate) artifact_dir: Option<PathBuf>,
    pub(crate) plugin_dir: Vec<PathBuf>,
    pub(crate) cache_dir: Option<PathBuf>,
    pub(crate) layout_dir: Option<PathBuf>,
    pub(crate) secret_dir: Option<PathBuf>,
    pub(crate) allow_secret: Vec<String>,
    pub(crate) allow_read: Vec<PathBuf>,
    pub(crate) allow_write: Vec<PathBuf>,
    pub(crate) allow_network: Vec<Network>,
    pub(crate) serial_port: Vec<SerialPort>,
    pub(crate) own_name: Vec<String>,
    pub(crate) allow_origin: Vec<Origin>,
    pub(crate) external_url: Option<String>,
    /// The URL of the time-stamping authority. It is a secret because it may contain a login.
    pub(crate) timestamp_url: Option<Secret>,
    pub(crate) manifest_dir: Option<PathBuf>,
    pub(crate) substrate_dir: Option<PathBuf>,
    pub(crate) join: Option<Secret>,
    pub(crate) max_backlog_size: Option<Size>,
    pub(crate) https_proxy: Option<Secret>,
    pub(crate) ssl_cert_file: Option<PathBuf>,
    pub(crate) raft_node_id: Option<String>,
    pub(crate) raft_peers: Option<String>,
    pub(crate) raft_listen: Option<SocketAddr>,
    pub(crate) raft_election_timeout: Option<Period>,
    pub(crate) cluster_secret: Option<Secret>,
    pub(crate) cluster_secret_file: Option<PathBuf>,
    pub(crate) previous_cluster_secret: Option<Secret>,
    pub(crate) worker_secret: Option<Secret>,
    pub(crate) worker_secret_file: Option<PathBuf>,
    pub(crate) previous_worker_secret: Option<Secret>,
    pub(crate) raft_rejoin: Option<bool>,
    pub(crate) strict_readiness: Option<bool>,
    pub(crate) hold_data_format: Option<bool>,
    pub(crate) ledger_key: Option<Secret>,
    pub(crate) ledger_key_file: Option<PathBuf>,
    pub(crate) secrets_key: Option<Secret>,
    pub(crate) secrets_key_file: Option<PathBuf>,
    pub(crate) oidc_issuer: Option<String>,
    pub(crate) oidc_client_id: Option<String>,
    pub(crate) oidc_client_secret: Option<Secret>,
    pub(crate) oidc_roles: Option<String>,
    pub(crate) oidc_roles_claim: Option<String>,
    pub(crate) raft_tls_ca: Option<PathBuf>,
    pub(crate) raft_tls_cert: Option<PathBuf>,
    pub(crate) raft_tls_key: Option<PathBuf>,
    pub(crate) pod_name: Option<String>,
    pub(crate) pod_namespace: Option<String>,
    pub(crate) http_listen: Option<SocketAddr>,
    pub(crate) allow_plain_http: Option<bool>,
    pub(crate) api_key: Option<Secret>,
    pub(crate) api_key_file: Option<PathBuf>,
    pub(crate) previous_api_key: Option<Secret>,
    pub(crate) http_tls_cert: Option<PathBuf>,
    pub(crate) http_tls_key: Option<PathBuf>,
    pub(crate) address_file: Option<PathBuf>,
    pub(crate) max_memory: Option<Size>,
    pub(crate) max_describe_memory: Option<Size>,
    pub(crate) max_plugin_size: Option<Size>,
    pub(crate) max_body_size: Option<Size>,
    pub(crate) max_connections: Option<usize>,
    pub(crate) max_requests: Option<usize>,
    pub(crate) max_event_streams: Option<usize>,
    pub(crate) max_running: Option<usize>,
    pub(crate) max_steps: Option<u32>,
    pub(crate) keep_inquiries: Option<Period>,
    pub(crate) keep_readings: Option<Period>,
    pub(crate) keep_newest: Option<usize>,
    pub(crate) header_timeout: Option<Period>,
    pub(crate) body_timeout: Option<Period>,
    pub(crate) shutdown_timeout: Option<Period>,
    /// The name of the entry of `contexts` that commands use, as with `--context`.
    pub(crate) context: Option<String>,
    /// The saved contexts, by name. Each context is a server with its key.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) contexts: BTreeMap<String, Context>,
}

/// A server and its key.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub(crate) struct Context {
    pub(crate) server: Option<String>,
    pub(crate) key: Option<Secret>,
    pub(crate) key_file: Option<PathBuf>,
    pub(crate) ca_file: Option<PathBuf>,
}

/// Reads the configuration file `asked`. If no file is named, reads the user's default file if that exists.
///
/// # Errors
/// Fails if the named file cannot be read, or if the file is not valid.
pub(crate) fn load(asked: Option<&Path>) -> anyhow::Result<Settings> {
    let path = match asked {
        Some(path) => path.to_owned(),
        None => match user_file() {
            Some(path) if path.is_file() => path,
            _ => return Ok(Settings::default()),
        },
    };
    let text = inquisitor_os::text::read(&path)
        .with_context(|| format!("cannot read the configuration {}", path.display()))?;
    let settings =
        parse(&text).with_context(|| format!("the configuration {} is not valid", path.display()))?;
    if settings.holds_a_key() && private::is_open_to_others(&path).unwrap_or(false) {
        print::note(&format!(
            "warning: {} holds a key and others can read it; `{}` keeps it to yourself",
            path.display(),
            private::command_to_close(&path)
        ));
    }
    Ok(settings)
}

/// Parses the settings. An error gives the line number but does not quote the line, because the line may hold
/// a key.
fn parse(text: &str) -> anyhow::Result<Settings> {
    toml::from_str(text).map_err(|error| {
        let before = error.span().and_then(|span| text.get(..span.start)).unwrap_or_default();
        let line = before.matches('\n').count() + 1;
        anyhow::anyhow!("line {line}: {}", error.message())
    })
}

impl Settings {
    fn holds_a_key(&self) -> bool {
        self.api_key.is_some()
            || self.ledger_key.is_some()
            || self.secrets_key.is_some()
            || self.oidc_client_secret.is_some()
            || self.contexts.values().any(|context| context.key.is_some())
    }

    /// Returns the saved context called `name`.
    ///
    /// # Errors
    /// If there is no such context.
    pub(crate) fn context(&self, name: &str) -> anyhow::Result<&Context> {
        let Some(context) = self.contexts.get(name) else {
            if self.contexts.is_empty() {
                bail!("there is no context `{name}`; `inquisitor context set {name} --server URL` makes it");
            }
            let known: Vec<&str> = self.contexts.keys().map(String::as_str).collect();
            bail!("there is no context `{name}`; there are {}", known.join(", "));
        };
        Ok(context)
    }
}

/// Returns the path of the configuration file, which is `asked` or else the user's default file.
///
/// # Errors
/// Fails if no file is named and the user has no home folder.
pub(crate) fn file(asked: Option<&Path>) -> anyhow::Result<PathBuf> {
    asked
        .map(Path::to_owned)
        .or_else(user_file)
        .context("there is no folder for the configuration; name a file with --config")
}

fn user_file() -> Option<PathBuf> {
    Some(user_folder()?.join("config.toml"))
}

/// This program's folder in the user's configuration folder.
pub(crate) fn user_folder() -> Option<PathBuf> {
    Some(user::folders()?.config)
}

/// Returns the default folder for compiled code. If the user has no home folder, this folder is in the
/// temporary directory.
pub(crate) fn default_cache_dir() -> PathBuf {
    user::folders().map_or_else(|| std::env::temp_dir().join("inquisitor"), |folders| folders.cache)
}

/// The folder in which commands leave notes for later commands of the same user.
pub(crate) fn state_dir() -> PathBuf {
    user::folders().map_or_else(default_cache_dir, |folders| folders.state)
}

/// Default folder for the state of a host.
///
/// # Errors
/// If the user has no home folder.
pub(crate) fn default_data_dir() -> anyhow::Result<PathBuf> {
    let folders = user::folders().context("there is no folder for data; name one with --data-dir")?;
    Ok(folders.data)
}

/// Parses the value of an option as an HTTP or HTTPS URL.
pub(crate) fn web_address(option: &str, text: &str) -> anyhow::Result<reqwest::Url> {
    let url = reqwest::Url::parse(text).ok().filter(|url| ["http", "https"].contains(&url.scheme()));
    url.with_context(|| {
        format!("{option} is not an HTTP or HTTPS URL; write it as `https://host.example.com`")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mistake_is_told_by_its_line_and_no_line_is_shown() {
        let error = parse("log-level = 'info'\n[contexts.prod]\nkey = hunter22\n").unwrap_err().to_string();
        assert!(error.starts_with("line 3: ") && !error.contains("hunter22"), "{error}");
    }

    #[test]
    fn a_context_that_is_not_there_names_those_that_are() {
        let settings = parse("[contexts.lab]\nserver = 'http://lab:8000'").unwrap();
        let error = settings.context("prod").unwrap_err().to_string();
        assert_eq!(error, "there is no context `prod`; there are lab");
        assert_eq!(settings.context("lab").unwrap().server.as_deref(), Some("http://lab:8000"));
    }

    #[test]
    fn an_unknown_key_is_refused_by_name() {
        let error = toml::from_str::<Settings>("data_dir = '/x'").unwrap_err().to_string();
        assert!(error.contains("data_dir") && error.contains("data-dir"), "{error}");
    }

    #[test]
    fn a_file_that_was_asked_for_must_exist() {
        let error = load(Some(Path::new("no-such-config.toml"))).unwrap_err().to_string();
        assert!(error.contains("no-such-config.toml"), "{error}");
    }
}
