//! The local identity and credentials that this member uses in every connection.

use std::sync::Arc;

use crate::credentials::Credentials;
use crate::identity::LocalMember;

/// This member's identity and credentials, which are used for both outgoing and incoming connections. Cheap
/// to clone.
#[derive(Debug, Clone)]
pub struct Endpoint {
    /// The member's identity.
    pub member: Arc<LocalMember>,
    /// The credentials that prove the identity.
    pub credentials: Credentials,
}
