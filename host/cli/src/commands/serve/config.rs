//! Combines options, environment and the configuration file into the host's configuration. Pure, apart from reading key files.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;

use anyhow::bail;
use inquisitor_access::provider::ProviderConfig;
use inquisitor_app::config::{ServerConfig, TlsFiles};
use inquisitor_policy::Retention;

use crate::args::serve::Serve;
use crate::args::{Global, LogFormat};
use crate::quantity::{Period, Size};
use crate::role::HostRole;
use crate::secret::Secret;
use crate::settings::{self, Settings, web_address};

/// Default port of the HTTP API.
const PORT: u16 = 8000;
/// Default port for Raft connections from other members.
pub(super) const RAFT_PORT: u16 = 4321;

/// Defaults that come from the machine.
pub(super) struct Surroundings {
    pub(super) machine: String,
    /// Default folder for the host's state.
    pub(super) data_dir: Option<PathBuf>,
}

impl Surroundings {
    pub(super) fn of_this_process() -> Self {
        let machine = inquisitor_os::machine_name();
        Self { machine, data_dir: settings::default_data_dir().ok() }
    }
}

/// Returns the host's effective configuration. The order of precedence is options, environment, configuration
/// file, defaults. Every field that has a default is set.
///
/// # Errors
/// Fails if options contradict each other.
pub(super) fn effective(
    global: &Global,
    args: &Serve,
    settings: &Settings,
    surroundings: &Surroundings,
) -> anyhow::Result<Settings> {
    fn either<T: Clone>(given: &Option<T>, kept: &Option<T>) -> Option<T> {
        given.clone().or_else(|| kept.clone())
    }
    fn all<T: Clone>(given: &[T], kept: &[T]) -> Vec<T> {
        if given.is_empty() { kept.to_vec() } else { given.to_vec() }
    }
    let usual = ServerConfig::new(SocketAddr::from((Ipv4Addr::LOCALHOST, PORT)));
    let bounds = &args.bounds;

    let (api_key, api_key_file) = secret_or_file(
        "api-key",
        (&args.api_key, &args.api_key_file),
        (&settings.api_key, &settings.api_key_file),
    )?;
    let (cluster_secret, cluster_secret_file) = secret_or_file(
        "cluster-secret",
        (&args.cluster_secret, &args.cluster_secret_file),
        (&settings.cluster_secret, &settings.cluster_secret_file),
    )?;
    let (worker_secret, worker_secret_file) = secret_or_file(
        "worker-secret",
        (&args.worker_secret, &args.worker_secret_file),
        (&settings.worker_secret, &settings.worker_secret_file),
    )?;
    let (ledger_key, ledger_key_file) = secret_or_file(
        "ledger-key",
        (&args.ledger_key, &args.ledger_key_file),
        (&settings.ledger_key, &settings.ledger_key_file),
    )?;
    let (secrets_key, secrets_key_file) = secret_or_file(
        "secrets-key",
        (&args.secrets_key, &args.secrets_key_file),
        (&settings.secrets_key, &settings.secrets_key_file),
    )?;
    let role = either(&args.role, &settings.role);
    let is_worker = role == Some(HostRole::Worker);
    let raft_peers = either(&args.raft_peers, &settings.raft_peers);
    let raft_listen = either(&args.raft_listen, &settings.raft_listen).or_else(|| {
        (raft_peers.is_some() && !is_worker).then_some((Ipv4Addr::UNSPECIFIED, RAFT_PORT).into())
    });
    // A worker always counts as protected by a key, because the members that it forwards to require one.
    let has_key = api_key.is_some() || api_key_file.is_some() || is_worker;
    let pod_name = either(&args.pod_name, &settings.pod_name);
    let http_tls_cert = either(&args.http_tls_cert, &settings.http_tls_cert);
    let http_tls_key = either(&args.http_tls_key, &settings.http_tls_key);
    if http_tls_cert.is_some() != http_tls_key.is_some() {
        bail!(
            "HTTPS takes a certificate and its key: name both --http-tls-cert and --http-tls-key, or neither"
        );
    }
    // Without TLS, keys and passwords would cross the network as plain text.
    let allow_plain_http = either(&args.allow_plain_http, &settings.allow_plain_http);
    let serves_network = has_key && (http_tls_cert.is_some() || allow_plain_http == Some(true));
    let ip = if serves_network { Ipv4Addr::UNSPECIFIED } else { Ipv4Addr::LOCALHOST };
    let data_dir = either(&args.data_dir, &settings.data_dir).or_else(|| surroundings.data_dir.clone());
    if data_dir.is_none() && !is_worker {
        bail!("there is no folder for data; name one with --data-dir");
    }
    Ok(Settings {
        log_level: either(&global.log_level, &settings.log_level).or_else(|| Some("info".to_owned())),
        log_format: global.log_format.map(log_format).or_else(|| settings.log_format.clone()),
        otlp_endpoint: either(&global.otlp_endpoint, &settings.otlp_endpoint),
        role,
        data_dir,
        artifact_dir: either(&args.artifact_dir, &settings.artifact_dir),
        plugin_dir: all(&args.sources.plugin_dir, &settings.plugin_dir),
        layout_dir: None,
        cache_dir: either(&args.sources.cache_dir, &settings.cache_dir)
            .or_else(|| Some(settings::default_cache_dir())),
        secret_dir: either(&args.secret_dir, &settings.secret_dir),
        allow_secret: all(&args.allow_secret, &settings.allow_secret),
        allow_read: all(&args.allow_read, &settings.allow_read),
        allow_write: all(&args.allow_write, &settings.allow_write),
        allow_network: all(&args.allow_network, &settings.allow_network),
        serial_port: all(&args.serial_port, &settings.serial_port),
        own_name: all(&args.own_name, &settings.own_name),
        allow_origin: all(&args.allow_origin, &settings.allow_origin),
        timestamp_url: either(&args.stamping.timestamp_url, &settings.timestamp_url),
        external_url: either(&args.external_url, &settings.external_url),
        manifest_dir: either(&args.manifest_dir, &settings.manifest_dir),
        substrate_dir: either(&args.substrate_dir, &settings.substrate_dir),
        join: either(&args.join, &settings.join),
        max_backlog_size: either(&args.max_backlog_size, &settings.max_backlog_size),
        https_proxy: either(&args.https_proxy, &settings.https_proxy),
        ssl_cert_file: either(&args.ssl_cert_file, &settings.ssl_cert_file),
        raft_node_id: either(&args.raft_node_id, &settings.raft_node_id)
            .or_else(|| pod_name.clone())
            .or_else(|| Some(surroundings.machine.clone())),
        raft_peers,
        raft_listen,
        raft_election_timeout: either(&args.raft_election_timeout, &settings.raft_election_timeout),
        cluster_secret,
        cluster_secret_file,
        previous_cluster_secret: either(&args.previous_cluster_secret, &settings.previous_cluster_secret),
        previous_worker_secret: either(&args.previous_worker_secret, &settings.previous_worker_secret),
        previous_api_key: either(&args.previous_api_key, &settings.previous_api_key),
        raft_rejoin: either(&args.raft_rejoin, &settings.raft_rejoin),
        strict_readiness: either(&args.strict_readiness, &settings.strict_readiness),
        hold_data_format: either(&args.hold_data_format, &settings.hold_data_format),
        worker_secret,
        worker_secret_file,
        ledger_key,
        ledger_key_file,
        secrets_key,
        secrets_key_file,
        oidc_issuer: either(&args.oidc_issuer, &settings.oidc_issuer),
        oidc_client_id: either(&args.oidc_client_id, &settings.oidc_client_id),
        oidc_client_secret: either(&args.oidc_client_secret, &settings.oidc_client_secret),
        oidc_roles: either(&args.oidc_roles, &settings.oidc_roles),
        oidc_roles_claim: either(&args.oidc_roles_claim, &settings.oidc_roles_claim),
        raft_tls_ca: either(&args.raft_tls_ca, &settings.raft_tls_ca),
        raft_tls_cert: either(&args.raft_tls_cert, &settings.raft_tls_cert),
        raft_tls_key: either(&args.raft_tls_key, &settings.raft_tls_key),
        pod_name,
        pod_namespace: either(&args.pod_namespace, &settings.pod_namespace),
        http_listen: either(&args.http_listen, &settings.http_listen).or(Some((ip, PORT).into())),
        allow_plain_http,
        api_key,
        api_key_file,
        http_tls_cert,
        http_tls_key,
        address_file: either(&args.address_file, &settings.address_file),
        max_memory: either(&bounds.max_memory, &settings.max_memory),
        max_describe_memory: either(&bounds.max_describe_memory, &settings.max_describe_memory),
        max_plugin_size: either(&bounds.max_plugin_size, &settings.max_plugin_size)
            .or(Some(Size(usual.max_plugin_bytes))),
        max_body_size: either(&bounds.max_body_size, &settings.max_body_size)
            .or(Some(Size(usual.max_body_bytes))),
        max_connections: either(&bounds.max_connections, &settings.max_connections)
            .or(Some(usual.max_connections)),
        max_requests: either(&bounds.max_requests, &settings.max_requests).or(Some(usual.max_requests)),
        max_event_streams: either(&bounds.max_event_streams, &settings.max_event_streams)
            .or(Some(usual.max_event_streams)),
        max_running: either(&bounds.max_running, &settings.max_running).or(Some(usual.max_running)),
        max_steps: either(&bounds.max_steps, &settings.max_steps),
        keep_inquiries: either(&bounds.keep_inquiries, &settings.keep_inquiries),
        keep_readings: either(&bounds.keep_readings, &settings.keep_readings),
        keep_newest: either(&bounds.keep_newest, &settings.keep_newest),
        header_timeout: either(&bounds.header_timeout, &settings.header_timeout)
            .or(Some(Period(usual.header_timeout))),
        body_timeout: either(&bounds.body_timeout, &settings.body_timeout)
            .or(Some(Period(usual.body_timeout))),
        shutdown_timeout: either(&bounds.shutdown_timeout, &settings.shutdown_timeout)
            .or(Some(Period(usual.shutdown_timeout))),
        context: None,
        contexts: Default::default(),
    })
}

/// Chooses between a secret and its file, which are two ways to give the same setting. Options and
/// environment take precedence over the configuration file.
fn secret_or_file(
    name: &str,
    given: (&Option<Secret>, &Option<PathBuf>),
    kept: (&Option<Secret>, &Option<PathBuf>),
) -> anyhow::Result<(Option<Secret>, Option<PathBuf>)> {
    match if matches!(given, (None, None)) { kept } else { given } {
        (Some(_), Some(_)) => bail!("the configuration has both {name} and {name}-file; leave one out"),
        (secret, file) => Ok((secret.clone(), file.clone())),
    }
}

fn log_format(format: LogFormat) -> String {
    match format {
        LogFormat::Json => "json".to_owned(),
        LogFormat::Text => "text".to_owned(),
    }
}

/// The configuration of the HTTP server.
///
/// # Errors
/// If the key cannot be read, or is not a valid key.
pub(super) fn server(effective: &Settings) -> anyhow::Result<ServerConfig> {
    let api_key = Secret::given_or_read(effective.api_key.as_ref(), effective.api_key_file.as_deref())?;
    let api_key = api_key.as_ref().map(checked_key).transpose()?;
    let previous_api_key = effective.previous_api_key.as_ref().map(checked_key).transpose()?;
    if api_key.is_none() && previous_api_key.is_some() {
        bail!("PREVIOUS_API_KEY is set without API_KEY; set the new key too");
    }
    let provider = provider(effective)?;
    if provider.is_some() && api_key.is_none() && effective.role != Some(HostRole::Worker) {
        bail!(
            "OIDC_ISSUER is set without API_KEY, and a host without API_KEY asks nobody to sign in; set it too"
        );
    }
    let usual = ServerConfig::new(effective.http_listen.unwrap_or((Ipv4Addr::LOCALHOST, PORT).into()));
    let tls = effective
        .http_tls_cert
        .clone()
        .zip(effective.http_tls_key.clone())
        .map(|(certificate, key)| TlsFiles { certificate, key });
    Ok(ServerConfig {
        tls,
        api_key,
        previous_api_key,
        provider,
        is_ready_without_peers: !effective.strict_readiness.unwrap_or(effective.pod_name.is_none()),
        manifest_dir: effective.manifest_dir.clone(),
        artifact_dir: effective.artifact_dir.clone(),
        substrate_dir: effective.substrate_dir.clone(),
        own_names: effective.own_name.clone(),
        timestamp_url: effective
            .timestamp_url
            .as_ref()
            .map(|url| web_address("--timestamp-url", url.expose()))
            .transpose()?,
        external_url: effective
            .external_url
            .as_deref()
            .map(|url| web_address("--external-url", url))
            .transpose()?,
        origins: effective.allow_origin.clone(),
        max_plugin_bytes: effective.max_plugin_size.map_or(usual.max_plugin_bytes, |size| size.0),
        max_body_bytes: effective.max_body_size.map_or(usual.max_body_bytes, |size| size.0),
        max_connections: effective.max_connections.unwrap_or(usual.max_connections),
        max_requests: effective.max_requests.unwrap_or(usual.max_requests),
        max_event_streams: effective.max_event_streams.unwrap_or(usual.max_event_streams),
        max_running: effective.max_running.unwrap_or(usual.max_running),
        header_timeout: effective.header_timeout.map_or(usual.header_timeout, |period| period.0),
        body_timeout: effective.body_timeout.map_or(usual.body_timeout, |period| period.0),
        shutdown_timeout: effective.shutdown_timeout.map_or(usual.shutdown_timeout, |period| period.0),
        retention: Retention {
            inquiries: effective.keep_inquiries.map(|period| period.0.into()),
            readings: effective.keep_readings.map(|period| period.0.into()),
            keep: effective.keep_newest.map(|keep| keep as u64),
        },
        ..usual
    })
}

/// Returns the settings of the OpenID provider, or `None` if none of them is set.
fn provider(effective: &Settings) -> anyhow::Result<Option<ProviderConfig>> {
    let Settings { oidc_issuer, oidc_client_id, oidc_client_secret, oidc_roles, oidc_roles_claim, .. } =
        effective;
    let (issuer, client_id, roles) = match (oidc_issuer, oidc_client_id, oidc_roles) {
        (None, None, None) if oidc_client_secret.is_none() && oidc_roles_claim.is_none() => return Ok(None),
        (Some(issuer), Some(client_id), Some(roles)) => (issuer, client_id, roles),
        _ => bail!("single sign-on needs all of OIDC_ISSUER, OIDC_CLIENT_ID and OIDC_ROLES"),
    };
    let url = web_address("--oidc-issuer", issuer)?;
    if crate::connection::is_exposed(&url) {
        bail!(
            "OIDC_ISSUER must begin with https://, because anybody on the way could otherwise sign in as anybody"
        );
    }
    Ok(Some(ProviderConfig {
        issuer: issuer.clone(),
        client_id: client_id.clone(),
        client_secret: oidc_client_secret.as_ref().map(|secret| secret.expose().trim().to_owned()),
        roles: roles.parse().map_err(|why| anyhow::anyhow!("OIDC_ROLES: {why}"))?,
        roles_claim: oidc_roles_claim.clone(),
    }))
}

/// Returns the key without surrounding whitespace, which files and deployments often add. Fails if the key
/// cannot be sent in an HTTP header.
fn checked_key(key: &Secret) -> anyhow::Result<String> {
    let text = key.expose().trim();
    if text.is_empty() || !text.bytes().all(|byte| byte.is_ascii_graphic()) {
        bail!(
            "the API key must be of letters, digits and signs of ASCII without spaces, as `openssl rand -hex 32` prints"
        );
    }
    Ok(text.to_owned())
}

#[cfg(test)]
mod tests {
    use clap::Parser as _;

    use super::*;
    use crate::args::{Cli, Command};

    /// Parses a `serve` command line. Tests use only options, because parallel tests share one environment.
    fn serve(options: &[&str]) -> (Global, Serve) {
        let command = ["inquisitor", "serve"].iter().chain(options);
        let Cli { global, command, .. } = Cli::try_parse_from(command).unwrap();
        match command {
            Command::Serve(serve) => (global, *serve),
            other => panic!("{other:?}"),
        }
    }

    fn of(options: &[&str], file: &str) -> anyhow::Result<Settings> {
        let surroundings =
            Surroundings { machine: "machine".to_owned(), data_dir: Some("/home/me/data".into()) };
        let (global, serve) = serve(options);
        effective(&global, &serve, &toml::from_str(file).unwrap(), &surroundings)
    }

    #[test]
    fn other_machines_are_served_only_with_a_key_and_with_tls_or_on_request() {
        let tls = ["--http-tls-cert", "/cert", "--http-tls-key", "/key"];
        let address = |options: &[&str], file| of(options, file).unwrap().http_listen.unwrap().to_string();
        for options in [&[][..], &tls, &["--allow-plain-http"]] {
            assert_eq!(address(options, ""), "127.0.0.1:8000");
        }
        for file in ["api-key = 'k'", "api-key-file = '/k'", "role = 'worker'"] {
            assert_eq!(address(&[], file), "127.0.0.1:8000");
            assert_eq!(address(&tls, file), "0.0.0.0:8000");
            assert_eq!(address(&["--allow-plain-http"], file), "0.0.0.0:8000");
        }
        let asked = of(&["--http-listen", "[::1]:0"], "http-listen = '1.2.3.4:5'").unwrap();
        assert_eq!(asked.http_listen, Some("[::1]:0".parse().unwrap()));
    }

    #[test]
    fn an_option_goes_before_the_file_and_that_before_what_is_usual() {
        let file = "data-dir = '/of-file'\nmax-requests = 7\nshutdown-timeout = '3s'\nplugin-dir = ['/p']";
        let settings = of(&["--data-dir", "/of-option", "--max-plugin-size", "1MiB"], file).unwrap();
        assert_eq!(settings.data_dir, Some("/of-option".into()));
        let server = server(&settings).unwrap();
        assert_eq!(
            (server.max_requests, server.max_plugin_bytes, server.max_connections),
            (7, 1 << 20, 4096)
        );
        assert_eq!(server.shutdown_timeout.as_secs(), 3);
        assert_eq!(settings.plugin_dir, [PathBuf::from("/p")]);
    }

    #[test]
    fn a_member_is_called_as_it_is_told_else_as_its_pod_else_as_its_machine() {
        let name = |options: &[&str]| of(options, "").unwrap().raft_node_id.unwrap();
        assert_eq!(name(&["--raft-node-id", "a", "--pod-name", "pod-0"]), "a");
        assert_eq!(name(&["--pod-name", "pod-0"]), "pod-0");
        assert_eq!(name(&[]), "machine");
    }

    #[test]
    fn a_certificate_without_a_key_is_refused() {
        let error = of(&["--http-tls-cert", "/cert"], "").unwrap_err().to_string();
        assert!(error.contains("--http-tls-key"), "{error}");
    }

    #[test]
    fn the_key_of_an_option_replaces_the_file_of_the_configuration() {
        let settings = of(&["--api-key", "of-option"], "api-key-file = '/k'").unwrap();
        assert_eq!(server(&settings).unwrap().api_key.as_deref(), Some("of-option"));
        let spaced = of(&[], "api-key = 'two words'").unwrap();
        assert!(!format!("{:#}", server(&spaced).unwrap_err()).contains("two words"));
    }

    #[test]
    fn the_printed_configuration_is_one_and_holds_no_secret() {
        let text = toml::to_string(&of(&["--api-key", "hunter22"], "").unwrap()).unwrap();
        assert!(!text.contains("hunter22"), "{text}");
        toml::from_str::<Settings>(&text).unwrap();
    }
}
