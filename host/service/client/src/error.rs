//! The client's errors and their messages for users: a host did not answer, or it answered with an error.

use std::error::Error;
use std::fmt::Write as _;
use std::time::Duration;

use inquisitor_api_types::problem::Problem;
use inquisitor_api_types::violation::{Remedy, Violation};
use inquisitor_report::printable;
use rustls::CertificateError;
use serde_json::Value;

/// The maximum number of entries of [`Problem::errors`] that text output shows. `--output json` prints all of
/// them.
const MAX_SHOWN: usize = 50;

/// Why a host did not answer, or answered with an error.
#[derive(Debug, thiserror::Error)]
pub enum ClientError {
    /// The host reports an error.
    #[error("{}", shown(.0))]
    Problem(Box<Problem>),
    /// A server answered, but it is not an Inquisitor host.
    #[error(
        "{url} answered {status} and not as a host of inquiries does{}; is the address right?",
        text_of(body)
    )]
    NotAHost {
        /// The URL of the request.
        url: String,
        /// The HTTP status.
        status: u16,
        /// The beginning of the response body.
        body: String,
    },
    /// A proxy in front of the host answered instead of it.
    #[error("a proxy at {server} answered {status}: {refusal}")]
    Proxy {
        /// The address of the host.
        server: String,
        /// The HTTP status.
        status: u16,
        /// What the status means.
        refusal: ProxyRefusal,
    },
    /// No connection was made.
    #[error("cannot reach {server}: {}; {}", printable(reason), cause.hint())]
    Unreachable {
        /// The address of the host.
        server: String,
        /// What happened.
        reason: String,
        /// The kind of failure, which decides the advice.
        cause: ConnectFailure,
    },
    /// The connection broke before the response was complete.
    #[error("the connection to {server} broke: {}", printable(reason))]
    Broken {
        /// The address of the host.
        server: String,
        /// What happened.
        reason: String,
    },
    /// The host did not answer in time.
    #[error("{server} gave no answer within {}; --timeout takes a longer one", inquisitor_manifest::show_duration((*.after).into()))]
    TimedOut {
        /// The address of the host.
        server: String,
        /// The time limit.
        after: Duration,
    },
    /// A name that would change the request's path if it were put into the URL.
    #[error("`{0}` cannot be a name or an id")]
    BadName(String),
    /// This version of the client cannot interpret the response.
    #[error("the answer of {url} is not what this version of the command understands: {}", printable(reason))]
    NotUnderstood {
        /// The URL of the request.
        url: String,
        /// Which part is not understood.
        reason: String,
    },
}

impl ClientError {
    /// Converts the error of a request that failed without a response.
    pub(crate) fn of_transport(server: &str, error: &reqwest::Error) -> Self {
        let reason = root_cause(error);
        if !error.is_connect() {
            let hint = if reason.contains("invalid HTTP version") {
                "; where it speaks TLS, its address begins with https://"
            } else {
                ""
            };
            return Self::Broken { server: server.to_owned(), reason: reason + hint };
        }
        Self::Unreachable { server: server.to_owned(), reason, cause: ConnectFailure::of(error) }
    }
}

/// Returns the message of the innermost error. The outer errors only say that a request failed.
fn root_cause(error: &reqwest::Error) -> String {
    let mut inner: &dyn Error = error;
    while let Some(source) = inner.source() {
        inner = source;
    }
    inner.to_string()
}

/// Why a proxy gave no answer of the host.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum ProxyRefusal {
    /// Status 413.
    #[error(
        "the request is too large for it; raise `client_max_body_size` in nginx, or the annotation \
         `nginx.ingress.kubernetes.io/proxy-body-size` of an Ingress"
    )]
    TooLarge,
    /// Status 502 or 503.
    #[error("it reaches no host that can answer; is the host running, and is it ready?")]
    NoHost,
    /// Status 504.
    #[error(
        "it stopped waiting for the host, which may still do the work; raise `proxy_read_timeout` in nginx, or the \
         annotation `nginx.ingress.kubernetes.io/proxy-read-timeout` of an Ingress"
    )]
    TimedOut,
}

impl ProxyRefusal {
    pub(crate) fn of(status: u16) -> Option<Self> {
        match status {
            413 => Some(Self::TooLarge),
            502 | 503 => Some(Self::NoHost),
            504 => Some(Self::TimedOut),
            _ => None,
        }
    }
}

/// Why no connection was made.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ConnectFailure {
    /// The host presented a CA certificate as its own certificate.
    AuthorityCertificate,
    /// The host's certificate is not trusted for another reason.
    UntrustedCertificate,
    /// The server's reply to the handshake is not TLS.
    NoTls,
    /// Any other failure, such as a refused connection.
    Other,
}

impl ConnectFailure {
    fn of(error: &(dyn Error + 'static)) -> Self {
        match tls_error(error) {
            // rustls wraps this error of its verifier in a type that we cannot name, so match its debug text.
            Some(rustls::Error::InvalidCertificate(CertificateError::Other(other)))
                if format!("{other:?}").contains("CaUsedAsEndEntity") =>
            {
                Self::AuthorityCertificate
            }
            Some(rustls::Error::InvalidCertificate(_) | rustls::Error::NoCertificatesPresented) => {
                Self::UntrustedCertificate
            }
            Some(rustls::Error::InvalidMessage(_)) => Self::NoTls,
            _ => Self::Other,
        }
    }

    /// Returns whether the host's certificate was rejected. Retrying cannot fix that failure.
    pub(crate) fn is_of_certificate(self) -> bool {
        matches!(self, Self::AuthorityCertificate | Self::UntrustedCertificate)
    }

    /// Returns advice for the user on what to try next.
    fn hint(self) -> &'static str {
        match self {
            Self::AuthorityCertificate => {
                "its certificate is marked as an authority's: the host needs one with CA:FALSE"
            }
            Self::UntrustedCertificate => "--ca-file names the authority that signed its certificate",
            Self::NoTls => "it does not speak TLS there: should the address begin with http://?",
            Self::Other => {
                "is the host running, and is the address right? --server and INQUISITOR_SERVER name another"
            }
        }
    }
}

/// Finds a TLS error in the chain of causes of `error`.
fn tls_error<'a>(mut error: &'a (dyn Error + 'static)) -> Option<&'a rustls::Error> {
    loop {
        if let Some(found) = error.downcast_ref() {
            return Some(found);
        }
        // `io::Error::source` skips the wrapped error, so use `get_ref` instead.
        error = match error.downcast_ref::<std::io::Error>() {
            Some(io_error) => io_error.get_ref()?,
            None => error.source()?,
        };
    }
}

fn text_of(body: &str) -> String {
    if body.is_empty() { String::new() } else { format!(" (`{}`)", printable(body)) }
}

/// Formats a problem: its title, its details, each mistake with its line, and the request id to look up in
/// the host's log.
fn shown(problem: &Problem) -> String {
    let mut out = format!("{} ({})", printable(&problem.title), problem.status);
    if !problem.detail.is_empty() {
        let _ = write!(out, ": {}", printable(&problem.detail));
    }
    for error in problem.errors.iter().take(MAX_SHOWN) {
        let mistake = mistake(error);
        if !out.contains(&mistake) {
            let _ = write!(out, "\n  {mistake}");
        }
    }
    if problem.errors.len() > MAX_SHOWN {
        let _ = write!(out, "\n  and {} more", problem.errors.len() - MAX_SHOWN);
    }
    out.push_str(&allowed_with(&problem.remedies));
    if let Some(seconds) = problem.retry_after {
        let _ = write!(out, "\n  worth another try after {seconds} s");
    }
    if let Some(request) = &problem.request {
        let _ = write!(out, "\n  request {}", printable(request));
    }
    out
}

/// Formats the commands that would allow the refused request, each on its own line for copying. The text
/// begins with a newline.
fn allowed_with(remedies: &[Remedy]) -> String {
    let mut out = String::new();
    for remedy in remedies {
        let _ = write!(out, "\n{}:\n  {}", remedy.by(), printable(&remedy.command));
        if let Some(chart) = &remedy.chart {
            let _ = write!(out, "\n  (values of the Helm chart: {})", printable(chart));
        }
    }
    out
}

/// Formats each violation with its cause, followed by the commands that would allow the request. The text
/// begins with a newline.
pub fn explained(violations: &[Violation], remedies: &[Remedy]) -> String {
    let mut text = String::new();
    for violation in violations {
        let _ = write!(text, "\n  by the {}: {}", violation.cause, printable(&violation.to_string()));
    }
    text + &allowed_with(remedies)
}

/// Formats one entry of a problem's `errors` as a line. The entry can be a diagnostic of a manifest, a
/// finding from checking a component, or any other value with a message.
fn mistake(error: &Value) -> String {
    let text =
        |name: &str| error.get(name).and_then(Value::as_str).filter(|text| !text.is_empty()).map(printable);
    let Some(message) = text("message") else {
        let whole = error.as_str().map_or_else(|| error.to_string(), str::to_owned);
        return printable(&whole).into_owned();
    };
    let mut out = String::new();
    if let (Some(line), Some(column)) = (error.get("line"), error.get("column")) {
        // Escape the position too, because the host may send something other than numbers.
        let place = format!("{line}:{column}: ");
        out.push_str(&printable(&place));
    }
    if let Some(severity) = text("severity") {
        out.push_str(&severity);
        if let Some(code) = text("code").or_else(|| text("name")) {
            let _ = write!(out, "[{code}]");
        }
        out.push_str(": ");
    }
    if let Some(path) = text("path") {
        let _ = write!(out, "{path}: ");
    }
    out.push_str(&message);
    if let Some(help) = text("help") {
        let _ = write!(out, "\n    help: {help}");
    }
    out
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_problem_says_what_why_where_and_under_which_id() {
        let problem: Problem = serde_json::from_value(json!({
            "type": "urn:inquisitor:problem:invalid-manifest",
            "title": "The manifest has mistakes",
            "status": 422,
            "detail": "1 error",
            "request": "01-abc",
            "errors": [
                { "severity": "error", "code": "unknown-field", "line": 3, "column": 5, "path": "manifest.protocl",
                  "message": "there is no field `protocl`", "help": "did you mean `protocol`?" },
                "something \u{1b}[31melse",
            ],
        }))
        .unwrap();
        insta::assert_snapshot!(ClientError::Problem(Box::new(problem)), @r"
        The manifest has mistakes (422): 1 error
          3:5: error[unknown-field]: manifest.protocl: there is no field `protocl`
            help: did you mean `protocol`?
          something �[31melse
          request 01-abc
        ");
    }

    #[test]
    fn what_a_host_says_is_only_text_wherever_it_is_quoted() {
        let reason = "unknown variant `\u{1b}]0;title\u{7}`, expected `ok`".to_owned();
        let url = "http://h/".to_owned();
        let server = "http://h".to_owned();
        let odd = json!({
            "type": "t", "title": "t", "status": 422, "detail": "",
            "errors": [{ "message": "odd", "line": "\u{9b}31m", "column": "\u{1b}" }],
        });
        let odd: Problem = serde_json::from_value(odd).unwrap();
        for error in [
            ClientError::NotUnderstood { url: url.clone(), reason: reason.clone() },
            ClientError::Broken { server: server.clone(), reason: reason.clone() },
            ClientError::Unreachable { server, reason: reason.clone(), cause: ConnectFailure::Other },
            ClientError::NotAHost { url, status: 200, body: reason },
            ClientError::Problem(Box::new(odd)),
        ] {
            let shown = error.to_string();
            assert!(!shown.contains(|c: char| c.is_control() && c != '\n'), "{shown:?}");
        }
    }

    #[test]
    fn a_private_authority_is_hinted_at() {
        // The connector wraps the handshake's I/O error in a second I/O error.
        let hint = |error: std::io::Error| ConnectFailure::of(&std::io::Error::other(error)).hint();
        let unknown = rustls::Error::InvalidCertificate(CertificateError::UnknownIssuer);
        assert!(hint(std::io::Error::other(unknown)).starts_with("--ca-file"));
        assert!(hint(std::io::ErrorKind::ConnectionRefused.into()).contains("INQUISITOR_SERVER"));
    }
}
