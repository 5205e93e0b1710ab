//! The data sources of an inquiry, and the webhooks that are notified of its verdict.

use inquisitor_values::Digest;
use serde::{Deserialize, Serialize};

use super::{MAX_FILES, Parameters};
use crate::declare::{Declared, Others, TextRule, ValueKind, Words, list_of, one_or_many, shorthand};

/// The parameter of a `file` source that names its layout. In a plan, it holds the whole layout.
pub const LAYOUT: &str = "layout";

/// Where the data come from.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Declared)]
#[tagged(what = "source type", about = "The type of source.")]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Substrate {
    /// A generator of synthetic data, which uses a seed.
    #[object(name = "synthetic-source")]
    Synthetic {
        /// Name of the generator.
        #[field(value = TextRule::Name)]
        generator: String,
        /// Parameters of the generator.
        #[field(default)]
        parameters: Parameters,
    },
    /// A file of the host.
    #[object(from = FileSource)]
    File {
        /// Path as written; relative paths are relative to the manifest's folder.
        path: String,
        /// How to parse the file: its format, delimiter, header and column types.
        parameters: Parameters,
    },
    /// Rows from an HTTP API. The host requests them again for each step.
    #[object(name = "api-source")]
    Api {
        /// Address of the first page.
        #[field(value = TextRule::Url)]
        url: String,
        /// The request's `headers`, the location of the `rows` and of the `next` page's address in a
        /// response, and the column types.
        #[field(default)]
        parameters: Parameters,
    },
    /// Rows from a query to a PostgreSQL, MySQL or MariaDB server. The host runs the query again for each
    /// step.
    #[object(name = "database-source")]
    Database {
        /// The server's address and the database's name, such as `postgres://db.example.com/plant` or
        /// `mysql://db.example.com/plant`.
        #[field(value = TextRule::Database)]
        url: String,
        /// The `query` and the `values` of its placeholders, `user`, `password`, `tls` and the column types.
        #[field(placeholder)]
        parameters: Parameters,
    },
    /// Messages from an MQTT or NATS broker, or from a WebSocket. The host listens again for each step.
    #[object(name = "stream-source")]
    Stream {
        /// The broker's address, such as `mqtts://broker.example.com`, a `tls://` address for NATS, or a
        /// `wss://` address for a WebSocket. `mqtt://`, `nats://` and `ws://` are unencrypted.
        #[field(value = TextRule::Broker)]
        url: String,
        /// The `topics`, how long to listen (`window` and `rows`), `user`, `password` and the column types.
        #[field(placeholder)]
        parameters: Parameters,
    },
    /// Rows that are sent to the inquiry while it runs.
    #[object(name = "push-source")]
    Push {
        /// The `types` and `units` of the columns. By default, the columns are those that the instruments
        /// name.
        #[field(default)]
        parameters: Parameters,
    },
    /// The content of a file that came with the submission. In the plan it replaces the file that the manifest names.
    #[object(skip)]
    Brought {
        /// Path as written in the manifest.
        path: String,
        /// SHA-256 of the content, lower-case hex.
        sha256: String,
        /// The blob that holds the content.
        blob: Digest,
        /// How to parse the file: its format, delimiter, header and column types.
        parameters: Parameters,
    },
    /// Several files that are read one after another, as one sequence of rows.
    #[object(skip)]
    Files {
        /// The files, in the manifest's order.
        files: Vec<NamedFile>,
        /// How to parse each file: its format, delimiter, header and column types.
        parameters: Parameters,
    },
}

/// A file of the host.
#[derive(Declared)]
pub(crate) struct FileSource {
    /// The path, absolute or relative to the manifest's folder. A list of files is read as one sequence of
    /// rows, and a pattern such as `logger-*.csv` creates one instrument for each file.
    #[field(value = paths())]
    path: Vec<NamedFile>,
    /// How to parse the file: its format, delimiter, header and column types.
    #[field(default)]
    parameters: Parameters,
}

impl From<FileSource> for Substrate {
    fn from(FileSource { path, parameters }: FileSource) -> Self {
        Self::of_files(path, parameters)
    }
}

/// The value kind for a single path or a non-empty list of paths.
fn paths() -> impl ValueKind<Value = Vec<NamedFile>> {
    one_or_many(TextRule::Location.map(NamedFile::of_host), MAX_FILES)
        .and_then(|files| if files.is_empty() { None } else { Some(files) })
}

/// The value kind for a data source. A path or a list of paths is shorthand for a source of type `file`.
pub(super) fn source() -> impl ValueKind<Value = Substrate> {
    shorthand(paths().map(|files| Substrate::of_files(files, Parameters::new())))
}

/// Where the data come from.
#[derive(Declared)]
#[object(name = "substrate")]
pub(crate) struct WrittenSubstrate {
    /// The source.
    #[field(value = source())]
    source: Substrate,
}

impl WrittenSubstrate {
    pub(super) fn into_source(self) -> Substrate {
        let Self { source } = self;
        source
    }
}

/// The name of a marker parameter. The compiler sets it on a `stream` source that it creates for an
/// instrument. Such a source has no other parameters. A manifest cannot set the marker.
pub(crate) const OF_INSTRUMENT: &str = "of_instrument";

/// One file of a source.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NamedFile {
    /// Path as written in the manifest.
    pub path: String,
    /// The file's content, if the file was sent with the submission. `None` means that the file is on the
    /// host.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sent: Option<SentContent>,
}

/// The content of a file that came with a submission.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SentContent {
    /// SHA-256 of the content, lower-case hex.
    pub sha256: String,
    /// The blob that holds the content.
    pub blob: Digest,
}

impl NamedFile {
    /// Creates a reference to a file on the host's file system.
    pub fn of_host(path: String) -> Self {
        Self { path, sent: None }
    }

    /// A source that reads only this file.
    pub fn source(self, parameters: Parameters) -> Substrate {
        match self.sent {
            None => Substrate::File { path: self.path, parameters },
            Some(SentContent { sha256, blob }) => {
                Substrate::Brought { path: self.path, sha256, blob, parameters }
            }
        }
    }
}

impl Substrate {
    /// Returns a source that reads these files one after another, as one sequence of rows.
    pub fn of_files(mut files: Vec<NamedFile>, parameters: Parameters) -> Self {
        match files.len() {
            1 => files.remove(0).source(parameters),
            _ => Self::Files { files, parameters },
        }
    }

    /// Returns the files that the source reads. The list is empty if the source is not file-based.
    pub fn files(&self) -> Vec<NamedFile> {
        match self {
            Self::File { path, .. } => vec![NamedFile::of_host(path.clone())],
            Self::Brought { path, sha256, blob, .. } => {
                let sent = SentContent { sha256: sha256.clone(), blob: blob.clone() };
                vec![NamedFile { path: path.clone(), sent: Some(sent) }]
            }
            Self::Files { files, .. } => files.clone(),
            _ => Vec::new(),
        }
    }

    /// Returns the blobs of the source's files that were sent with the submission.
    pub fn blobs(&self) -> Vec<&Digest> {
        match self {
            Self::Brought { blob, .. } => vec![blob],
            Self::Files { files, .. } => {
                files.iter().filter_map(|file| Some(&file.sent.as_ref()?.blob)).collect()
            }
            _ => Vec::new(),
        }
    }

    /// Whether the source reads a file on the host. Such a file may change between two rounds.
    pub fn reads_host_files(&self) -> bool {
        match self {
            Self::Files { files, .. } => files.iter().any(|file| file.sent.is_none()),
            other => matches!(other, Self::File { .. }),
        }
    }

    /// Returns whether each round reads all rows again. The rows may have changed in between.
    pub fn is_read_again(&self) -> bool {
        self.reads_host_files() || matches!(self, Self::Api { .. } | Self::Database { .. })
    }

    /// Whether the source delivers each row only once, so that the row cannot be read again.
    pub fn is_read_once(&self) -> bool {
        matches!(self, Self::Push { .. } | Self::Stream { .. })
    }

    /// Whether the source is a stream that takes its topics and credentials from the parameters of its
    /// instrument.
    pub fn is_of_instrument(&self) -> bool {
        matches!(self, Self::Stream { parameters, .. } if parameters.contains_key(OF_INSTRUMENT))
    }

    /// Returns the value of the parameter [`LAYOUT`].
    pub fn layout(&self) -> Option<&serde_json::Value> {
        self.parameters().get(LAYOUT)
    }

    /// Returns the source's parameters.
    pub fn parameters(&self) -> &Parameters {
        let (Self::Synthetic { parameters, .. }
        | Self::File { parameters, .. }
        | Self::Api { parameters, .. }
        | Self::Database { parameters, .. }
        | Self::Stream { parameters, .. }
        | Self::Push { parameters }
        | Self::Brought { parameters, .. }
        | Self::Files { parameters, .. }) = self;
        parameters
    }

    /// Returns the URL of the server that provides the data, as written in the manifest. Returns `None` if
    /// the data are on the host.
    pub fn url(&self) -> Option<&str> {
        match self {
            Self::Api { url, .. } | Self::Database { url, .. } | Self::Stream { url, .. } => Some(url),
            _ => None,
        }
    }

    /// Returns the `host:port` of the server that provides the data, or `None` if the source has no such
    /// address.
    pub fn authority(&self) -> Option<String> {
        match self {
            Self::Api { url, .. } => authority(url, HTTP),
            Self::Database { url, .. } => server(url, DATABASES),
            Self::Stream { url, .. } => server(url, BROKERS),
            _ => None,
        }
    }

    /// Whether the host reaches the data over HTTP.
    pub fn is_of_http(&self) -> bool {
        matches!(self, Self::Api { .. })
    }
}

/// A webhook that is notified when the verdict changes. The host sends a POST request in the Standard
/// Webhooks format, which is signed if `secret` is set.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Declared)]
pub struct Notice {
    /// The address to post to.
    #[field(value = TextRule::Url)]
    pub url: String,
    /// The key that signs the requests, such as `${HOOK_KEY}`.
    #[field(value = TextRule::Key)]
    pub secret: Option<String>,
    /// The verdicts that trigger a notice. By default, every change of the verdict does.
    #[field(value = list_of(VERDICTS, 0..=VERDICTS.known.len()), default)]
    pub verdicts: Vec<String>,
}

const VERDICTS: Words = Words {
    what: "verdict",
    known: &["VERIFIED", "FALSIFIED", "INCONCLUSIVE", "MEASURED"],
    others: Others::Refused,
};

impl Notice {
    /// Returns the `host:port` that the host connects to in order to send the notice.
    pub fn authority(&self) -> Option<String> {
        authority(&self.url, HTTP)
    }
}

/// Region of an object store if the manifest does not name one.
pub const DEFAULT_REGION: &str = "us-east-1";

/// A list of URL schemes, each with its default port.
pub(crate) type Schemes = &'static [(&'static str, u16)];
pub(crate) const HTTP: Schemes = &[("https", 443), ("http", 80)];
/// The scheme of Amazon S3 buckets. An `s3://` URL does not contain a port.
pub(crate) const AMAZON: Schemes = &[("s3", 443)];
pub(crate) const DATABASES: Schemes =
    &[("postgres", 5432), ("postgresql", 5432), ("mysql", 3306), ("mariadb", 3306)];
/// The schemes of MQTT, NATS and WebSockets. NATS uses `tls` for encrypted addresses.
pub(crate) const BROKERS: Schemes = &[
    ("mqtts", 8883),
    ("mqtt", 1883),
    ("nats", 4222),
    ("tls", 4222),
    ("wss", 443),
    ("ws", 80),
    ("mqtt+wss", 443),
    ("mqtt+ws", 80),
];

/// Returns the `host:port` of a URL, or `None` if the URL's scheme is not in `schemes`.
pub(crate) fn authority(url: &str, schemes: Schemes) -> Option<String> {
    let (scheme, rest) = url.split_once("://")?;
    let (_, port) = schemes.iter().find(|(known, _)| *known == scheme)?;
    host_and_port(rest, Some(*port))
}

/// Like [`authority`], but also accepts any other scheme if the URL has an explicit port. The host, not this
/// crate, decides which schemes are supported.
pub(crate) fn server(url: &str, schemes: Schemes) -> Option<String> {
    authority(url, schemes).or_else(|| host_and_port(url.split_once("://")?.1, None))
}

/// Parses the `host:port` at the start of `rest`, which is a URL without its scheme.
fn host_and_port(rest: &str, default_port: Option<u16>) -> Option<String> {
    let authority = rest.split(['/', '?', '#']).next()?;
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b".-_:[]".contains(&byte);
    if authority.is_empty() || !authority.bytes().all(is_plain) {
        return None;
    }
    // An IPv6 address is enclosed in brackets and contains colons itself.
    match authority.rsplit(']').next()?.split_once(':') {
        None => Some(format!("{authority}:{}", default_port?)),
        Some((_, port)) => port.parse::<u16>().is_ok().then(|| authority.to_owned()),
    }
}
