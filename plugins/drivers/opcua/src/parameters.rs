//! The parameters: the server, the security of the connection, and the variables to read.

use std::time::Duration;

use inquisitor_sdk::{Error, Meaning};
use schemars::JsonSchema;
use serde::Deserialize;

use crate::certificate::{Fingerprint, Identity};
use crate::nodes::Node;
use crate::session::{Login, Security, Server};
use crate::values::Clock;

const DEFAULT_PORT: u16 = 4840;

/// Parameters of the instrument.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Parameters {
    /// The server's endpoint, as `url: "opc.tcp://10.0.0.5:4840"`.
    #[schemars(regex(pattern = r"^opc\.tcp://[^/@]+(/.*)?$"))]
    url: String,
    /// What to read, as `values: [{ node: "ns=2;s=Oven.Temperature", quantity: temperature }]`.
    /// `inquisitor plugin call` with `--list` shows what the device offers.
    #[schemars(length(max = 1000))]
    values: Vec<Value>,
    /// `encrypted` signs and encrypts all messages. `none` lets anybody on the network read and change them.
    #[serde(default)]
    security: Mode,
    /// The SHA-256 fingerprint of the server's certificate. If it is missing, the error shows what the server presents.
    server_fingerprint: Option<String>,
    /// The plugin's own certificate in PEM, which the server must trust.
    certificate: Option<String>,
    /// The RSA key of `certificate` in PEM.
    #[schemars(extend("writeOnly" = true))]
    private_key: Option<String>,
    /// The user. Without one, the plugin logs in anonymously.
    user: Option<String>,
    /// The user's password.
    #[schemars(extend("writeOnly" = true))]
    password: Option<String>,
    /// Which clock dates the readings: the `source` of the value, the `server`, or the `host`.
    #[serde(default)]
    pub(crate) time: Clock,
    /// Seconds that the server may take to connect, and for each answer.
    #[serde(default = "five")]
    #[schemars(range(min = 0.01, max = 3600.0))]
    timeout: f64,
}

fn five() -> f64 {
    5.0
}

/// The value of a variable.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Value {
    /// The node's id, as `node: "ns=2;i=7"` or `node: "nsu=urn:oven;s=Temperature"`.
    node: String,
    #[serde(flatten)]
    meaning: Meaning,
}

#[derive(Clone, Copy, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
enum Mode {
    #[default]
    Encrypted,
    None,
}

impl Parameters {
    pub(crate) fn values(&self) -> Result<(Vec<Node>, Vec<Meaning>), Error> {
        let mut nodes = Vec::new();
        for (index, value) in self.values.iter().enumerate() {
            value.meaning.check(&format!("/values/{index}"))?;
            nodes.push(Node::parse(&value.node, &format!("/values/{index}/node"))?);
        }
        Ok((nodes, self.values.iter().map(|value| value.meaning.clone()).collect()))
    }

    pub(crate) fn server(&self) -> Result<Server, Error> {
        let authority = self.url.trim_start_matches("opc.tcp://").split('/').next().unwrap_or_default();
        let has_port = authority.rsplit_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_ok());
        Ok(Server {
            url: self.url.clone(),
            address: if has_port { authority.to_owned() } else { format!("{authority}:{DEFAULT_PORT}") },
            timeout: Duration::try_from_secs_f64(self.timeout)
                .map_err(|error| Error::invalid("/timeout", error))?,
            security: match self.security {
                Mode::Encrypted => Some(self.encryption()?),
                Mode::None => self.check_no_secrets().map(|()| None)?,
            },
        })
    }

    fn encryption(&self) -> Result<Security, Error> {
        let (Some(certificate), Some(private_key)) = (&self.certificate, &self.private_key) else {
            let problem = "an encrypted connection needs the plugin's own `certificate` and `private_key`; \
                           for a server without security, write `security: none`";
            return Err(Error::invalid(
                if self.certificate.is_none() { "/certificate" } else { "/private_key" },
                problem,
            ));
        };
        let login = match (&self.user, &self.password) {
            (Some(user), Some(password)) => Some(Login { user: user.clone(), password: password.clone() }),
            (None, None) => None,
            (Some(_), None) => return Err(Error::invalid("/user", "needs `password` too")),
            (None, Some(_)) => return Err(Error::invalid("/password", "needs `user` too")),
        };
        Ok(Security {
            identity: Identity::parse(certificate, private_key)?,
            pin: self.server_fingerprint.as_deref().map(Fingerprint::parse).transpose()?,
            login,
        })
    }

    fn check_no_secrets(&self) -> Result<(), Error> {
        for (name, value) in [
            ("user", &self.user),
            ("password", &self.password),
            ("certificate", &self.certificate),
            ("private_key", &self.private_key),
            ("server_fingerprint", &self.server_fingerprint),
        ] {
            if value.is_some() {
                return Err(Error::invalid(
                    format!("/{name}"),
                    "needs an encrypted connection; remove `security: none`",
                ));
            }
        }
        Ok(())
    }
}
