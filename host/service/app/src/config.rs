//! Settings of a host.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use inquisitor_access::provider::ProviderConfig;
use inquisitor_peer::Credentials;
use inquisitor_policy::Retention;
use inquisitor_site::Membership;

use crate::origin::Origin;

/// Settings of a host. The command line reads each from a flag of `inquisitor serve`, an environment variable or the
/// configuration file.
#[derive(Debug, Clone)]
pub struct ServerConfig {
    /// Where HTTP is served.
    pub http_listen: SocketAddr,
    /// The certificate and key for TLS, or `None` for plain HTTP.
    pub tls: Option<TlsFiles>,
    /// The bootstrap admin key. If it is not set, the host listens on loopback only and requires no
    /// authentication.
    pub api_key: Option<String>,
    /// The previous value of `api_key`. The host still accepts it, so that clients have time to switch to the
    /// new key.
    pub previous_api_key: Option<String>,
    /// The OpenID provider through which people sign in, if any.
    pub provider: Option<ProviderConfig>,
    /// The credentials with which workers must authenticate. Without them, this member accepts no workers.
    pub worker_credentials: Option<Credentials>,
    /// Whether a member without a leader reports itself as ready while too few of its peers exist. Kubernetes
    /// may wait for this member to be ready before it creates the peers.
    pub is_ready_without_peers: bool,
    /// Whether the data directory lies on a container's own file system.
    pub is_data_ephemeral: bool,
    /// The settings of the link to its centre, if this host is a site.
    pub site: Option<SiteConfig>,
    /// The directory of declared manifests.
    pub manifest_dir: Option<PathBuf>,
    /// The folder for reports that manifests write to files, with a subfolder for each tenant.
    pub artifact_dir: Option<PathBuf>,
    /// The folder that file substrates of submitted inquiries are read from.
    pub substrate_dir: Option<PathBuf>,
    /// Additional host names of this host or its cluster. Instruments may not connect to the addresses of
    /// these names.
    pub own_names: Vec<String>,
    /// The registry references of plugins that the leader pulls and installs for all tenants, unless they are
    /// already installed.
    pub pulled_plugins: Vec<inquisitor_registry::Reference>,
    /// The address at which people reach this host or its cluster. Notices of alarms link to it.
    pub external_url: Option<url::Url>,
    /// The RFC 3161 timestamp authority that timestamps the checkpoint of each bundle.
    pub timestamp_url: Option<url::Url>,
    /// Origins whose pages may call this host from a browser.
    pub origins: Vec<Origin>,
    /// The maximum size of an uploaded component, in bytes.
    pub max_plugin_bytes: u64,
    /// The maximum size of any other request body, in bytes.
    pub max_body_bytes: u64,
    /// The maximum number of open connections. Beyond this limit, only health and readiness probes are
    /// answered.
    pub max_connections: usize,
    /// The maximum number of concurrent requests of all tenants together. Further requests get 429.
    pub max_requests: usize,
    /// The maximum number of open event streams of all tenants together. Further streams get 429.
    pub max_event_streams: usize,
    /// The timeout for receiving the headers of a request, and for the gap between two parts of a body. After
    /// the first request on a connection, headers may take up to twice as long. A connection may be idle for
    /// 75 seconds between requests.
    pub header_timeout: Duration,
    /// How long a client may take to send a whole body. Uploads of plugins have no such limit.
    pub body_timeout: Duration,
    /// How long a stopping host waits for requests and steps that are under way.
    pub shutdown_timeout: Duration,
    /// How many inquiries may run at the same time, not counting continuous ones.
    pub max_running: usize,
    /// How long ended inquiries of any tenant are kept.
    pub retention: Retention,
}

/// The settings of a host that is a site.
#[derive(Debug, Clone)]
pub struct SiteConfig {
    /// The site's centre, name and key.
    pub membership: Membership,
    /// The most bytes that the site's log may take.
    pub max_backlog_bytes: u64,
}

/// The PEM files of a certificate chain and its private key. The host reloads them when they change.
#[derive(Debug, Clone)]
pub struct TlsFiles {
    /// The certificate chain.
    pub certificate: PathBuf,
    /// The private key.
    pub key: PathBuf,
}

impl ServerConfig {
    /// The default settings for a host that listens on this address.
    pub fn new(http_listen: SocketAddr) -> Self {
        Self {
            http_listen,
            tls: None,
            api_key: None,
            previous_api_key: None,
            provider: None,
            worker_credentials: None,
            is_ready_without_peers: false,
            is_data_ephemeral: false,
            site: None,
            manifest_dir: None,
            artifact_dir: None,
            substrate_dir: None,
            own_names: Vec::new(),
            pulled_plugins: Vec::new(),
            external_url: None,
            timestamp_url: None,
            origins: Vec::new(),
            max_plugin_bytes: 64 << 20,
            max_body_bytes: 8 << 20,
            max_connections: 4096,
            max_requests: 1024,
            max_event_streams: 2048,
            header_timeout: Duration::from_secs(10),
            body_timeout: Duration::from_secs(30),
            shutdown_timeout: Duration::from_secs(25),
            max_running: 64,
            retention: Retention::default(),
        }
    }

    /// Returns warnings about settings that work, but that an operator should change.
    pub fn warnings(&self) -> Vec<String> {
        let ephemeral = "the data directory lies on the container's own file system, and is lost with the container; mount a volume \
                         at DATA_DIR";
        if self.is_data_ephemeral { vec![ephemeral.to_owned()] } else { Vec::new() }
    }

    /// Returns the path under which people reach the host, without a slash at its end. It is empty for the root.
    pub fn path_prefix(&self) -> &str {
        self.external_url.as_ref().map_or("", |url| url.path().trim_end_matches('/'))
    }

    /// Returns the URL of `path` on this host, for use in a link. Without `external_url`, the link works only
    /// on the host's own machine.
    pub fn link(&self, path: &str) -> String {
        let scheme = if self.tls.is_some() { "https" } else { "http" };
        match &self.external_url {
            Some(url) => format!("{}{path}", url.as_str().trim_end_matches('/')),
            None if self.http_listen.ip().is_unspecified() => {
                format!("{scheme}://localhost:{}{path}", self.http_listen.port())
            }
            None => format!("{scheme}://{}{path}", self.http_listen),
        }
    }

    /// The folder that file substrates are read from: `substrate_dir`, or else `manifest_dir`.
    pub fn base_dir(&self) -> Option<&std::path::Path> {
        self.substrate_dir.as_deref().or(self.manifest_dir.as_deref())
    }
}
