//! The list of needs, and how each is checked.

use std::path::PathBuf;

use crate::machine::{self, Program};

const OLD_BINARY: &str = "INQUISITOR_TEST_OLD_BINARY";
const WINDOWS_BINARY: &str = "INQUISITOR_WINDOWS_BINARY";

/// Something that a test needs besides Rust, a C compiler and Python.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Need {
    /// Prometheus's Alertmanager.
    Alertmanager,
    /// cosign and oras, which sign and copy plugins.
    Cosign,
    /// curl, which sends the requests of the tutorials.
    Curl,
    /// A server for MySQL sources.
    MariaDb,
    /// An MQTT broker.
    Mosquitto,
    /// The permission to mount a volume.
    Mounts,
    /// Private networks whose links can be cut.
    Namespaces,
    /// A NATS server.
    Nats,
    /// The reverse proxy nginx.
    Nginx,
    /// The proxy Squid.
    Squid,
    /// Node.js and npm, in a version that can build plugins.
    Node,
    /// The binary of the last release, which `INQUISITOR_TEST_OLD_BINARY` names.
    OldRelease,
    /// The command `openssl`.
    OpenSsl,
    /// An independent reader of PDF files.
    Poppler,
    /// A PostgreSQL server. Its own programs are not on the path.
    PostgreSql,
    /// Prometheus and promtool.
    Prometheus,
    /// An OCI registry.
    Registry,
    /// An SNMP agent.
    Snmpd,
    /// strace, which delays or kills a program at its system calls.
    Strace,
    /// Rust's target `wasm32-wasip2`.
    WasmTarget,
    /// The binary for Windows, which `cargo xtask test windows` builds and names in `INQUISITOR_WINDOWS_BINARY`.
    WindowsBinary,
}

impl Need {
    /// Every need.
    pub const ALL: &[Self] = &[
        Self::Alertmanager,
        Self::Cosign,
        Self::Curl,
        Self::MariaDb,
        Self::Mosquitto,
        Self::Mounts,
        Self::Namespaces,
        Self::Nats,
        Self::Nginx,
        Self::Squid,
        Self::Node,
        Self::OldRelease,
        Self::OpenSsl,
        Self::Poppler,
        Self::PostgreSql,
        Self::Prometheus,
        Self::Registry,
        Self::Snmpd,
        Self::Strace,
        Self::WasmTarget,
        Self::WindowsBinary,
    ];

    /// Why this machine does not meet the need; `None` if it does.
    pub fn obstacle(self) -> Option<String> {
        if let Some(obstacle) = self.programs().iter().find_map(Program::obstacle) {
            return Some(obstacle);
        }
        match self {
            Self::Cosign => machine::no_cosign(),
            Self::Mounts => machine::no_mounts(),
            Self::Namespaces => machine::no_namespaces(),
            Self::Node => machine::no_recent_node(),
            Self::OldRelease => machine::no_variable(OLD_BINARY),
            Self::WasmTarget => machine::no_target("wasm32-wasip2"),
            Self::WindowsBinary => machine::no_variable(WINDOWS_BINARY),
            _ => None,
        }
    }

    pub(crate) fn find_program(self) -> Option<PathBuf> {
        match self {
            Self::OldRelease => std::env::var_os(OLD_BINARY).map(PathBuf::from),
            Self::WindowsBinary => std::env::var_os(WINDOWS_BINARY).map(PathBuf::from),
            _ => self.programs().first()?.find(),
        }
    }

    /// The programs that the system must have. The main one comes first.
    fn programs(self) -> &'static [Program] {
        match self {
            Self::Alertmanager => {
                &[Program { name: "prometheus-alertmanager", package: "prometheus-alertmanager" }]
            }
            Self::Curl => &[Program { name: "curl", package: "curl" }],
            Self::MariaDb => &[Program { name: "mariadbd", package: "mariadb-server" }],
            Self::Mosquitto => &[Program { name: "mosquitto", package: "mosquitto" }],
            Self::Namespaces => {
                &[Program { name: "ip", package: "iproute2" }, Program { name: "nft", package: "nftables" }]
            }
            Self::Nats => &[Program { name: "nats-server", package: "nats-server" }],
            Self::Nginx => &[Program { name: "nginx", package: "nginx-light" }],
            Self::Squid => &[Program { name: "squid", package: "squid" }],
            Self::Node => {
                &[Program { name: "node", package: "nodejs" }, Program { name: "npm", package: "npm" }]
            }
            Self::OpenSsl => &[Program { name: "openssl", package: "openssl" }],
            Self::Poppler => &[Program { name: "pdfdetach", package: "poppler-utils" }],
            Self::PostgreSql => &[Program { name: "pg_lsclusters", package: "postgresql" }],
            Self::Prometheus => &[
                Program { name: "prometheus", package: "prometheus" },
                Program { name: "promtool", package: "prometheus" },
            ],
            Self::Registry => &[Program { name: "docker-registry", package: "docker-registry" }],
            Self::Snmpd => &[Program { name: "snmpd", package: "snmpd" }],
            Self::Strace => &[Program { name: "strace", package: "strace" }],
            Self::Cosign | Self::Mounts | Self::OldRelease | Self::WasmTarget | Self::WindowsBinary => &[],
        }
    }
}
