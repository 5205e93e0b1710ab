//! The error type of this crate. It names the peer and its address, the kind of failure, and whether the
//! request may be sent again.

use std::time::Duration;

use uuid::Uuid;

use crate::name::MemberName;
use crate::protocol::Protocol;

/// The name of the stage that makes the TCP connection, as it appears in [`ErrorKind::ConnectTimeout`].
pub(crate) const CONNECTING: &str = "connecting";

/// An error in communicating with another member.
///
/// The error is cheap to clone, because several requests may be waiting for the same connection when it
/// fails.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub struct PeerError {
    /// The affected peer, such as `peer b at b.example:4321`. Empty if the error concerns no peer.
    target: Box<str>,
    kind: Box<ErrorKind>,
}

impl std::fmt::Display for PeerError {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.target.as_ref() {
            "" => write!(formatter, "{}", self.kind),
            target => write!(formatter, "{target}: {}", self.kind),
        }
    }
}

/// Kinds of failure.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ErrorKind {
    /// The secret or the certificate files cannot be used.
    #[error("{0}")]
    Credentials(String),
    /// A name, address, path or message is not well formed.
    #[error("{0}")]
    Invalid(String),
    /// The peer's host name does not resolve to any address.
    #[error("its name does not resolve: {0}")]
    Unresolved(String),
    /// No connection to the address could be made.
    #[error("cannot connect: {0}")]
    Unreachable(String),
    /// Connecting took too long.
    #[error("no connection within {after:?}: it got no further than {stage}")]
    ConnectTimeout {
        /// The timeout.
        after: Duration,
        /// The stage that timed out.
        stage: &'static str,
    },
    /// The TLS handshake failed, because the peer does not use TLS or a certificate is invalid.
    #[error("TLS failed: {0}")]
    Tls(String),
    /// The other side closed the connection without a response, as it does to unauthenticated peers.
    #[error(
        "it closed the connection without an answer: it does not accept this host's certificate or secret (CLUSTER_SECRET, \
         or WORKER_SECRET on a worker), is overloaded by others, or is no member of a cluster"
    )]
    Refused,
    /// The member has no secret for workers.
    #[error(
        "it accepts no workers; set WORKER_SECRET on the members, which must be of a release that has workers"
    )]
    NoWorkers,
    /// The other side does not know the secret, or there is a man in the middle.
    #[error(
        "it could not prove that it knows the cluster's secret on this very connection; somebody may be intercepting it"
    )]
    Unproven,
    /// The certificate does not belong to the member that presents it.
    #[error(
        "its certificate is not valid for the name `{name}`; issue one with that DNS name among its SANs"
    )]
    CertificateName {
        /// The name that the peer claimed.
        name: MemberName,
    },
    /// The peer reports that this member's certificate is not valid for this member's name.
    #[error(
        "it found that this member's certificate is not valid for its name `{name}`; issue one with that DNS name among its SANs"
    )]
    OwnCertificateName {
        /// This member's name.
        name: MemberName,
    },
    /// The two members have no protocol version in common.
    #[error("it speaks protocol {theirs}, this member speaks {ours}; upgrade the older one")]
    Version {
        /// The versions that this member supports.
        ours: Protocol,
        /// The versions that the peer supports.
        theirs: Protocol,
    },
    /// The peer belongs to another cluster.
    #[error(
        "it belongs to another cluster, {theirs}, and this member to {ours}; check its address and its data directory"
    )]
    OtherCluster {
        /// This member's cluster.
        ours: Uuid,
        /// The peer's cluster.
        theirs: Uuid,
    },
    /// A different member runs at the address.
    #[error("member `{found}` answers there, not `{expected}`")]
    OtherMember {
        /// The member that was expected.
        expected: MemberName,
        /// The member that answered.
        found: MemberName,
    },
    /// The peer has reached its limit of connections.
    #[error("it has too many connections")]
    TooManyConnections,
    /// No answer within the request's deadline.
    #[error("no answer within {after:?}{}", if *.sent { "" } else { "; the request was not sent" })]
    Deadline {
        /// The request's time limit.
        after: Duration,
        /// Whether the peer may have seen the request.
        sent: bool,
    },
    /// The connection or the stream broke.
    #[error("the connection was lost: {reason}")]
    Lost {
        /// The description of the failure.
        reason: String,
        /// Whether the peer may have seen the request.
        processed: bool,
    },
    /// No data of a body arrived for this long.
    #[error("a body stopped coming for {0:?}")]
    Stalled(Duration),
    /// A body exceeds its size limit.
    #[error("a body is larger than the {limit} bytes that it may have")]
    TooLarge {
        /// The bound, in bytes.
        limit: u64,
    },
    /// The peer refused the request.
    #[error("it refused the request as {refusal}: {message}")]
    Remote {
        /// The kind of refusal.
        refusal: Refusal,
        /// The peer's error message, of at most [`crate::MAX_MESSAGE_BYTES`] bytes.
        message: String,
    },
}

/// The reason why a peer refuses a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Refusal {
    /// The peer has no handler for the path.
    UnknownPath,
    /// The request is malformed or not valid.
    Invalid,
    /// The body is larger than this path accepts.
    TooLarge,
    /// The peer cannot handle the request now, and has done nothing.
    Busy,
    /// The peer tried and failed. The request may have had an effect.
    Failed,
}

impl std::fmt::Display for Refusal {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str(match self {
            Self::UnknownPath => "unknown path",
            Self::Invalid => "invalid",
            Self::TooLarge => "too large",
            Self::Busy => "busy",
            Self::Failed => "failed",
        })
    }
}

impl PeerError {
    pub(crate) fn new(kind: ErrorKind) -> Self {
        Self { target: "".into(), kind: Box::new(kind) }
    }

    pub(crate) fn at(target: &str, kind: ErrorKind) -> Self {
        Self { target: target.into(), kind: Box::new(kind) }
    }

    /// Adds the peer's name to the error, unless the error already has one.
    pub(crate) fn about(mut self, target: &str) -> Self {
        if self.target.is_empty() {
            self.target = target.into();
        }
        self
    }

    /// The kind of failure.
    pub fn kind(&self) -> &ErrorKind {
        &self.kind
    }

    /// Returns whether the peer certainly did not act on the request, so that a retry cannot apply it twice.
    ///
    /// False means that this is unknown, not that the peer acted.
    pub fn certainly_not_processed(&self) -> bool {
        match self.kind() {
            ErrorKind::Credentials(_)
            | ErrorKind::Invalid(_)
            | ErrorKind::Unresolved(_)
            | ErrorKind::Unreachable(_)
            | ErrorKind::ConnectTimeout { .. }
            | ErrorKind::Tls(_)
            | ErrorKind::Refused
            | ErrorKind::NoWorkers
            | ErrorKind::Unproven
            | ErrorKind::CertificateName { .. }
            | ErrorKind::OwnCertificateName { .. }
            | ErrorKind::Version { .. }
            | ErrorKind::OtherCluster { .. }
            | ErrorKind::OtherMember { .. }
            | ErrorKind::TooManyConnections => true,
            ErrorKind::Deadline { sent, .. } => !sent,
            ErrorKind::Lost { processed, .. } => !processed,
            ErrorKind::Remote { refusal, .. } => matches!(refusal, Refusal::UnknownPath | Refusal::Busy),
            ErrorKind::Stalled(_) | ErrorKind::TooLarge { .. } => false,
        }
    }

    /// Whether the peer's name resolved, but no TCP connection to it could be established.
    pub fn is_unreachable(&self) -> bool {
        matches!(self.kind(), ErrorKind::Unreachable(_) | ErrorKind::ConnectTimeout { stage: CONNECTING, .. })
    }

    /// Whether the error persists until an operator changes a secret, a certificate, a name or a version.
    /// Retrying soon does not help with such an error.
    pub fn needs_an_operator(&self) -> bool {
        matches!(
            self.kind(),
            ErrorKind::Credentials(_)
                | ErrorKind::Invalid(_)
                | ErrorKind::NoWorkers
                | ErrorKind::Unproven
                | ErrorKind::CertificateName { .. }
                | ErrorKind::OwnCertificateName { .. }
                | ErrorKind::Version { .. }
                | ErrorKind::OtherCluster { .. }
                | ErrorKind::OtherMember { .. }
        )
    }
}

/// The error for a secret or certificate files that cannot be used.
pub(crate) fn refused(what: String) -> PeerError {
    PeerError::new(ErrorKind::Credentials(what))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_name_the_peer_once_and_say_whether_it_may_have_acted() {
        let late = |sent| {
            PeerError::at("peer b at b:1", ErrorKind::Deadline { after: Duration::from_secs(1), sent })
        };
        assert_eq!(late(false).to_string(), "peer b at b:1: no answer within 1s; the request was not sent");
        assert_eq!(late(true).about("peer c").to_string(), "peer b at b:1: no answer within 1s");
        assert!(late(false).certainly_not_processed());
        assert!(!late(true).certainly_not_processed());
        let failed = ErrorKind::Remote { refusal: Refusal::Failed, message: "disk full".into() };
        assert!(!PeerError::new(failed).certainly_not_processed());
    }
}
