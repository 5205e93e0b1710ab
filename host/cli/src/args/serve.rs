//! `inquisitor serve`.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use clap::{Args, ValueHint};
use inquisitor_app::origin::Origin;
use inquisitor_manifest::spec::SerialPort;

use super::plugin_sources::PluginSources;
use crate::quantity::{Network, Period, Size};
use crate::role::HostRole;
use crate::secret::Secret;

/// Run a host, which serves the pages, the API and metrics, and runs declared manifests.
///
/// Settings can also be environment variables or keys of the configuration file
/// (`http-listen = "0.0.0.0:8000"`). An option overrides the variable, and the variable overrides the file.
/// An empty variable counts as not set.
///
/// SIGTERM and SIGINT stop the host once the work in progress is done. A second signal stops it at once.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  inquisitor serve --demo                            # open the address that it prints
  inquisitor serve                                   # on this machine alone, without keys
  API_KEY=$(openssl rand -hex 32) inquisitor serve   # for whoever has a key
  inquisitor serve --data-dir /var/lib/inquisitor --manifest-dir /etc/inquisitor/manifests
  inquisitor serve --role worker                     # with RAFT_PEERS and WORKER_SECRET
  inquisitor serve --print-config                    # what it would start with")]
pub(crate) struct Serve {
    /// Start a single host in a temporary folder, with live examples. One example raises an alarm. The
    /// settings for data and manifest folders and for a cluster are ignored.
    #[arg(long)]
    pub(crate) demo: bool,

    /// The role of this host in its cluster. [default: member]
    #[arg(long, value_name = "ROLE", env = "HOST_ROLE")]
    pub(crate) role: Option<HostRole>,

    /// Where the state is kept: the log, the ledger, plugins and readings. [default: inquisitor in the user's folder for data]
    #[arg(long, value_name = "DIR", env = "DATA_DIR", value_hint = ValueHint::DirPath)]
    pub(crate) data_dir: Option<PathBuf>,

    /// Folder of declared manifests. The host runs each manifest in it, and ends the inquiry when its file is
    /// removed.
    #[arg(long, value_name = "DIR", env = "MANIFEST_DIR", value_hint = ValueHint::DirPath)]
    pub(crate) manifest_dir: Option<PathBuf>,

    /// Folder for the reports that manifests write to files, with a subfolder for each tenant.
    #[arg(long, value_name = "DIR", env = "ARTIFACT_DIR", value_hint = ValueHint::DirPath)]
    pub(crate) artifact_dir: Option<PathBuf>,

    /// Folder that file substrates of submitted inquiries are read from.
    #[arg(long, value_name = "DIR", env = "SUBSTRATE_DIR", value_hint = ValueHint::DirPath)]
    pub(crate) substrate_dir: Option<PathBuf>,

    #[command(flatten)]
    pub(crate) sources: PluginSources,

    /// Become a site of another host, with the text that `inquisitor site add` has printed there. The data directory
    /// remembers that, so later starts need no option.
    #[arg(
        long,
        value_name = "TEXT",
        env = "JOIN",
        hide_env_values = true,
        conflicts_with = "demo",
        help_heading = "Site"
    )]
    pub(crate) join: Option<Secret>,

    /// The most that a site's log for its centre may take. [default: 256MiB]
    #[arg(long, value_name = "SIZE", env = "MAX_BACKLOG_SIZE", help_heading = "Site")]
    pub(crate) max_backlog_size: Option<Size>,

    /// The proxy for the host's own HTTPS requests, such as `http://proxy.example.com:3128`. [default: HTTPS_PROXY]
    #[arg(long, value_name = "URL", help_heading = "Site")]
    pub(crate) https_proxy: Option<Secret>,

    /// A PEM file with further certificate authorities to trust, such as that of a proxy. [default: SSL_CERT_FILE]
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath, help_heading = "Site")]
    pub(crate) ssl_cert_file: Option<PathBuf>,

    /// Name of this host in the cluster, in logs and in leases. [default: POD_NAME, else the machine's name]
    #[arg(long, value_name = "NAME", env = "RAFT_NODE_ID")]
    pub(crate) raft_node_id: Option<String>,

    /// All members of the cluster, including this one, separated by commas. Each is `name=host:port`, or
    /// `host:port` if the first DNS label is the member's name. [default: a single host]
    #[arg(long, value_name = "LIST", env = "RAFT_PEERS", help_heading = "Cluster")]
    pub(crate) raft_peers: Option<String>,

    /// Address on which to listen for the other members. [default: 0.0.0.0:4321]
    #[arg(long, value_name = "ADDRESS", env = "RAFT_LISTEN", help_heading = "Cluster")]
    pub(crate) raft_listen: Option<SocketAddr>,

    /// How long members wait for a silent leader before they elect a new one. Use the same value on all
    /// members, and raise it for slow networks or machines. [default: 500ms]
    #[arg(long, value_name = "DURATION", env = "RAFT_ELECTION_TIMEOUT", help_heading = "Cluster")]
    pub(crate) raft_election_timeout: Option<Period>,

    /// The secret with which members authenticate each other. It must be the same on all members, and have at
    /// least 16 characters. Prefer `--cluster-secret-file` or the variable.
    #[arg(
        long,
        value_name = "SECRET",
        env = "CLUSTER_SECRET",
        hide_env_values = true,
        conflicts_with = "cluster_secret_file",
        help_heading = "Cluster"
    )]
    pub(crate) cluster_secret: Option<Secret>,

    /// File with the cluster secret; `-` reads standard input.
    #[arg(long, value_name = "FILE", env = "CLUSTER_SECRET_FILE", value_hint = ValueHint::FilePath, help_heading = "Cluster")]
    pub(crate) cluster_secret_file: Option<PathBuf>,

    /// The previous cluster secret. The host still accepts it, so that you can change the secret with one
    /// rolling restart.
    #[arg(
        long,
        value_name = "SECRET",
        env = "PREVIOUS_CLUSTER_SECRET",
        hide_env_values = true,
        help_heading = "Cluster"
    )]
    pub(crate) previous_cluster_secret: Option<Secret>,

    /// The secret with which workers authenticate. It must be the same on workers and members, and have at
    /// least 16 characters. Without it, a member accepts no workers.
    #[arg(
        long,
        value_name = "SECRET",
        env = "WORKER_SECRET",
        hide_env_values = true,
        conflicts_with = "worker_secret_file",
        help_heading = "Cluster"
    )]
    pub(crate) worker_secret: Option<Secret>,

    /// File with the worker secret; `-` reads standard input.
    #[arg(long, value_name = "FILE", env = "WORKER_SECRET_FILE", value_hint = ValueHint::FilePath, help_heading = "Cluster")]
    pub(crate) worker_secret_file: Option<PathBuf>,

    /// The previous worker secret, which the host still accepts.
    #[arg(
        long,
        value_name = "SECRET",
        env = "PREVIOUS_WORKER_SECRET",
        hide_env_values = true,
        help_heading = "Cluster"
    )]
    pub(crate) previous_worker_secret: Option<Secret>,

    /// The key that signs the ledger, the same on all members: 32 bytes in Base64. To rotate it, give the new key, a comma, and the
    /// old one. [default: a key that the host makes in its data directory]
    #[arg(
        long,
        value_name = "KEY",
        env = "LEDGER_KEY",
        hide_env_values = true,
        conflicts_with = "ledger_key_file",
        help_heading = "Cluster"
    )]
    pub(crate) ledger_key: Option<Secret>,

    /// File with the key that signs the ledger; `-` reads standard input.
    #[arg(long, value_name = "FILE", env = "LEDGER_KEY_FILE", value_hint = ValueHint::FilePath, help_heading = "Cluster")]
    pub(crate) ledger_key_file: Option<PathBuf>,

    /// If true, a member that starts with the data of a removed member clears its log and state, and joins again. [default: false]
    #[arg(long, value_name = "BOOL", env = "RAFT_REJOIN", num_args = 0..=1, default_missing_value = "true", help_heading = "Cluster")]
    pub(crate) raft_rejoin: Option<bool>,

    /// If false, a member without a leader reports itself as ready while too few of its peers' names resolve
    /// to form a majority. [default: false with POD_NAME, else true]
    #[arg(long, value_name = "BOOL", env = "STRICT_READINESS", num_args = 0..=1, default_missing_value = "true", help_heading = "Cluster")]
    pub(crate) strict_readiness: Option<bool>,

    /// If true, the host refuses to start on data of an older format, so that a rollback stays possible. [default: false]
    #[arg(long, value_name = "BOOL", env = "HOLD_DATA_FORMAT", num_args = 0..=1, default_missing_value = "true", help_heading = "Cluster")]
    pub(crate) hold_data_format: Option<bool>,

    /// The certificate authorities (PEM) that sign the members' certificates. Use this instead of a cluster
    /// secret.
    #[arg(long, value_name = "FILE", env = "RAFT_TLS_CA", value_hint = ValueHint::FilePath, help_heading = "Cluster")]
    pub(crate) raft_tls_ca: Option<PathBuf>,

    /// This member's certificate (PEM). One of its DNS names must be the member's name.
    #[arg(long, value_name = "FILE", env = "RAFT_TLS_CERT", value_hint = ValueHint::FilePath, help_heading = "Cluster")]
    pub(crate) raft_tls_cert: Option<PathBuf>,

    /// Private key of this member's certificate, PEM.
    #[arg(long, value_name = "FILE", env = "RAFT_TLS_KEY", value_hint = ValueHint::FilePath, help_heading = "Cluster")]
    pub(crate) raft_tls_key: Option<PathBuf>,

    /// Name of the pod that this host runs in.
    #[arg(long, value_name = "NAME", env = "POD_NAME", hide_short_help = true)]
    pub(crate) pod_name: Option<String>,

    /// Namespace of the pod that this host runs in. It is added to every log line.
    #[arg(long, value_name = "NAME", env = "POD_NAMESPACE", hide_short_help = true)]
    pub(crate) pod_namespace: Option<String>,

    /// Address on which to listen for HTTP; port 0 picks a free port. [default: 0.0.0.0:8000 with an API key and
    /// TLS, else 127.0.0.1:8000]
    #[arg(long, value_name = "ADDRESS", env = "HTTP_LISTEN", help_heading = "HTTP")]
    pub(crate) http_listen: Option<SocketAddr>,

    /// If true, a host with an API key listens on 0.0.0.0:8000 by default even without TLS. [default: false]
    #[arg(long, value_name = "BOOL", env = "ALLOW_PLAIN_HTTP", num_args = 0..=1, default_missing_value = "true", help_heading = "HTTP")]
    pub(crate) allow_plain_http: Option<bool>,

    /// The first administrator's key. Without it, the host requires no authentication and listens only on
    /// loopback. This option is visible in the process list until the host has started, so prefer
    /// `--api-key-file` or the variable.
    #[arg(
        long,
        value_name = "KEY",
        env = "API_KEY",
        hide_env_values = true,
        conflicts_with = "api_key_file",
        help_heading = "HTTP"
    )]
    pub(crate) api_key: Option<Secret>,

    /// File with the first administrator's key; `-` reads standard input.
    #[arg(long, value_name = "FILE", env = "API_KEY_FILE", value_hint = ValueHint::FilePath, help_heading = "HTTP")]
    pub(crate) api_key_file: Option<PathBuf>,

    /// The previous API key. The host still accepts it, so that clients have time to switch.
    #[arg(long, value_name = "KEY", env = "PREVIOUS_API_KEY", hide_env_values = true, help_heading = "HTTP")]
    pub(crate) previous_api_key: Option<Secret>,

    /// The OpenID provider through which people sign in, such as `https://login.example.com`. Register
    /// EXTERNAL_URL/sign-in/callback there. The API accepts its bearer tokens too.
    #[arg(long, value_name = "URL", env = "OIDC_ISSUER", value_hint = ValueHint::Url, help_heading = "Sign-in")]
    pub(crate) oidc_issuer: Option<String>,

    /// The id of this host at the provider, which is also the audience of bearer tokens.
    #[arg(long, value_name = "ID", env = "OIDC_CLIENT_ID", help_heading = "Sign-in")]
    pub(crate) oidc_client_id: Option<String>,

    /// The secret of this host at the provider, unless it is a public client.
    #[arg(
        long,
        value_name = "SECRET",
        env = "OIDC_CLIENT_SECRET",
        hide_env_values = true,
        help_heading = "Sign-in"
    )]
    pub(crate) oidc_client_secret: Option<Secret>,

    /// The role of each group, verified address or `@domain`, such as `it=admin,quality=operator@lab-a,north=responder@lab-a/north`. The first entry
    /// that fits a person decides, and other people get no role.
    #[arg(long, value_name = "LIST", env = "OIDC_ROLES", help_heading = "Sign-in")]
    pub(crate) oidc_roles: Option<String>,

    /// The claim that lists a person's groups, such as `realm_access.roles`. The default is `groups`, or else `roles`.
    #[arg(long, value_name = "CLAIM", env = "OIDC_ROLES_CLAIM", help_heading = "Sign-in")]
    pub(crate) oidc_roles_claim: Option<String>,

    /// Certificate chain for HTTPS, PEM; read again when it changes.
    #[arg(long, value_name = "FILE", env = "HTTP_TLS_CERT", value_hint = ValueHint::FilePath, help_heading = "HTTP")]
    pub(crate) http_tls_cert: Option<PathBuf>,

    /// Private key for HTTPS, PEM.
    #[arg(long, value_name = "FILE", env = "HTTP_TLS_KEY", value_hint = ValueHint::FilePath, help_heading = "HTTP")]
    pub(crate) http_tls_key: Option<PathBuf>,

    /// Write the host's address, such as `http://127.0.0.1:41873`, to this file as soon as the host listens.
    #[arg(long, value_name = "FILE", env = "ADDRESS_FILE", value_hint = ValueHint::FilePath, help_heading = "HTTP")]
    pub(crate) address_file: Option<PathBuf>,

    /// A secret that manifests may refer to as `${NAME}`, if their tenant's policy allows it. Repeatable, or separated by
    /// commas.
    #[arg(long, value_name = "NAME", env = "ALLOW_SECRETS", value_delimiter = ',')]
    pub(crate) allow_secret: Vec<String>,

    /// Folder with a file for each secret. A secret without a file is read from the environment.
    #[arg(long, value_name = "DIR", env = "INQUISITOR_SECRET_DIR", value_hint = ValueHint::DirPath)]
    pub(crate) secret_dir: Option<PathBuf>,

    /// The key that encrypts saved passwords and tokens, the same on all members: 32 bytes in Base64. To rotate it,
    /// give the new key, a comma, and the old one. [default: the host makes one, in `secrets.key` in the data directory]
    #[arg(
        long,
        value_name = "KEY",
        env = "SECRETS_KEY",
        hide_env_values = true,
        conflicts_with = "secrets_key_file"
    )]
    pub(crate) secrets_key: Option<Secret>,

    /// File with the key that encrypts saved passwords and tokens; `-` reads standard input.
    #[arg(long, value_name = "FILE", env = "SECRETS_KEY_FILE", value_hint = ValueHint::FilePath)]
    pub(crate) secrets_key_file: Option<PathBuf>,

    /// A folder on this machine that policies may let instruments read, including its contents. Policies
    /// cannot grant any other folder. Repeatable, or separated by commas.
    #[arg(long, value_name = "DIR", env = "ALLOW_READ", value_delimiter = ',', value_hint = ValueHint::DirPath)]
    pub(crate) allow_read: Vec<PathBuf>,

    /// Like --allow-read, but policies may also let instruments write to the folder.
    #[arg(long, value_name = "DIR", env = "ALLOW_WRITE", value_delimiter = ',', value_hint = ValueHint::DirPath)]
    pub(crate) allow_write: Vec<PathBuf>,

    /// A network that instruments may reach, such as `10.20.0.0/16` or a single address. Policies cannot
    /// grant any other network. Repeatable, or separated by commas. [default: all, but a policy must name
    /// this host, its cluster and link-local addresses by their IP address]
    #[arg(long, value_name = "NETWORK", env = "ALLOW_NETWORK", value_delimiter = ',')]
    pub(crate) allow_network: Vec<Network>,

    /// A serial port that policies may grant, such as `balance=/dev/ttyUSB0,9600,8N1`. Append `,rtscts` or
    /// `,xonxoff` for flow control. Repeatable, or separated by semicolons.
    #[arg(long, value_name = "NAME=DEVICE", env = "SERIAL_PORTS", value_delimiter = ';')]
    pub(crate) serial_port: Vec<SerialPort>,

    /// A DNS name of this host or its cluster, such as that of a load balancer. Instruments may connect to
    /// its IP addresses only if a policy names the address. Repeatable, or separated by commas.
    #[arg(long, value_name = "HOST", env = "OWN_NAMES", value_delimiter = ',')]
    pub(crate) own_name: Vec<String>,

    /// The origin of a web page that may call this host from a browser, such as
    /// `https://dashboard.example.com`. Repeatable, or separated by commas.
    #[arg(long, value_name = "ORIGIN", env = "ALLOW_ORIGIN", value_delimiter = ',')]
    pub(crate) allow_origin: Vec<Origin>,

    /// The address at which people reach this host, such as `https://inquisitor.example.com`. Notices of
    /// alarms link to it.
    #[arg(long, value_name = "URL", env = "EXTERNAL_URL", value_hint = ValueHint::Url)]
    pub(crate) external_url: Option<String>,

    #[command(flatten)]
    pub(crate) stamping: super::proof::Stamping,

    /// Secrets that were in the environment when the host was started. See [`crate::environment`].
    #[arg(skip)]
    pub(crate) taken: BTreeMap<String, Secret>,

    /// Print the effective settings as a configuration file, with secrets redacted, and exit.
    #[arg(long)]
    pub(crate) print_config: bool,

    #[command(flatten)]
    pub(crate) bounds: ServeBounds,
}

/// One of a host's own secrets.
pub(crate) struct OwnSecret<'a> {
    /// The name of the secret's environment variable.
    pub(crate) name: &'static str,
    pub(crate) value: &'a mut Option<Secret>,
    /// The file to read the secret from, if the user named a file instead of giving the value.
    pub(crate) file: Option<&'a Path>,
}

impl Serve {
    /// The host's own secrets, whether they are set or not.
    pub(crate) fn own_secrets(&mut self) -> [OwnSecret<'_>; 9] {
        let secret = |name, value, file| OwnSecret { name, value, file };
        [
            secret("API_KEY", &mut self.api_key, self.api_key_file.as_deref()),
            secret("CLUSTER_SECRET", &mut self.cluster_secret, self.cluster_secret_file.as_deref()),
            secret("WORKER_SECRET", &mut self.worker_secret, self.worker_secret_file.as_deref()),
            secret("LEDGER_KEY", &mut self.ledger_key, self.ledger_key_file.as_deref()),
            secret("SECRETS_KEY", &mut self.secrets_key, self.secrets_key_file.as_deref()),
            secret("OIDC_CLIENT_SECRET", &mut self.oidc_client_secret, None),
            secret("PREVIOUS_API_KEY", &mut self.previous_api_key, None),
            secret("PREVIOUS_CLUSTER_SECRET", &mut self.previous_cluster_secret, None),
            secret("PREVIOUS_WORKER_SECRET", &mut self.previous_worker_secret, None),
        ]
    }
}

/// Limits of a host.
#[derive(Debug, Clone, Default, Args)]
#[command(next_help_heading = "Limits")]
pub(crate) struct ServeBounds {
    /// Total memory that the host and everything it runs may use. [default: the container's limit, else the
    /// machine's memory]
    #[arg(long, value_name = "SIZE", env = "MAX_MEMORY")]
    pub(crate) max_memory: Option<Size>,

    /// Memory that a plugin may use while the host asks for its metadata. [default: 64MiB]
    #[arg(long, value_name = "SIZE", env = "MAX_DESCRIBE_MEMORY")]
    pub(crate) max_describe_memory: Option<Size>,

    /// Largest component that can be uploaded. [default: 64MiB]
    #[arg(long, value_name = "SIZE", env = "MAX_PLUGIN_SIZE")]
    pub(crate) max_plugin_size: Option<Size>,

    /// Largest body of a request other than a plugin upload. [default: 8MiB]
    #[arg(long, value_name = "SIZE", env = "MAX_BODY_SIZE")]
    pub(crate) max_body_size: Option<Size>,

    /// Maximum number of open connections. Beyond it, only health and readiness probes are answered.
    /// [default: 4096]
    #[arg(long, value_name = "COUNT", env = "MAX_CONNECTIONS", value_parser = positive)]
    pub(crate) max_connections: Option<usize>,

    /// Maximum number of concurrent requests. Further requests get 429. [default: 1024]
    #[arg(long, value_name = "COUNT", env = "MAX_REQUESTS", value_parser = positive)]
    pub(crate) max_requests: Option<usize>,

    /// Maximum number of open event streams. Further streams get 429. [default: 2048]
    #[arg(long, value_name = "COUNT", env = "MAX_EVENT_STREAMS", value_parser = positive)]
    pub(crate) max_event_streams: Option<usize>,

    /// Maximum number of inquiries that run at once. Further inquiries wait in a queue. [default: 64]
    #[arg(long, value_name = "COUNT", env = "MAX_RUNNING", value_parser = positive)]
    pub(crate) max_running: Option<usize>,

    /// Maximum number of steps that run on this host at once, up to 192. With 0, a member leaves all steps to
    /// the other hosts. [default: 100]
    #[arg(long, value_name = "COUNT", env = "MAX_STEPS")]
    pub(crate) max_steps: Option<u32>,

    /// Ended inquiries are removed after this time; the ledger keeps its entries. [default: never]
    #[arg(long, value_name = "DURATION", env = "KEEP_INQUIRIES")]
    pub(crate) keep_inquiries: Option<Period>,

    /// Readings and logs of ended inquiries are removed after this time; findings and reports stay. [default:
    /// when the inquiry is removed]
    #[arg(long, value_name = "DURATION", env = "KEEP_READINGS")]
    pub(crate) keep_readings: Option<Period>,

    /// How many ended inquiries are kept for each tenant. The most recently ended ones are kept. [default:
    /// all]
    #[arg(long, value_name = "COUNT", env = "KEEP_NEWEST", value_parser = positive)]
    pub(crate) keep_newest: Option<usize>,

    /// How long a client may take to send the headers of a request. [default: 10s]
    #[arg(long, value_name = "DURATION", env = "HEADER_TIMEOUT")]
    pub(crate) header_timeout: Option<Period>,

    /// How long a client may take to send the body of a request, except for uploads. [default: 30s]
    #[arg(long, value_name = "DURATION", env = "BODY_TIMEOUT")]
    pub(crate) body_timeout: Option<Period>,

    /// How long a stopping host waits for requests and steps in progress. [default: 25s]
    #[arg(long, value_name = "DURATION", env = "SHUTDOWN_TIMEOUT")]
    pub(crate) shutdown_timeout: Option<Period>,
}

fn positive(text: &str) -> Result<usize, String> {
    match text.parse() {
        Ok(0) | Err(_) => Err("a whole number from 1 is meant".to_owned()),
        Ok(count) => Ok(count),
    }
}
