//! The open connections to mail servers.
//!
//! Servers limit the connections of one account. So the e-mails that are due at the same time share one connection.

use std::collections::HashMap;
use std::sync::{Arc, Weak};

use inquisitor_manifest::spec::Receiver;
use inquisitor_net::Grants;
use lettre::transport::smtp::client::AsyncSmtpConnection;
use parking_lot::Mutex;

use super::undelivered::SendResult;

/// The connections to mail servers, by the settings of the login. One lasts as long as an e-mail waits for it.
#[derive(Default)]
pub(crate) struct MailSessions(Mutex<HashMap<String, Weak<tokio::sync::Mutex<Session>>>>);

/// `None` before the login. A failed login fails all e-mails that have waited for it.
pub(super) type Session = Option<SendResult<AsyncSmtpConnection>>;

impl MailSessions {
    pub(super) fn join(&self, receiver: &Receiver, grants: &Grants) -> Arc<tokio::sync::Mutex<Session>> {
        let settings = Receiver { to: Vec::new(), ..receiver.clone() };
        let key = serde_json::json!([settings, grants.named]).to_string();
        let mut all = self.0.lock();
        all.retain(|_, session| session.strong_count() > 0);
        let session = all.get(&key).and_then(Weak::upgrade).unwrap_or_default();
        all.insert(key, Arc::downgrade(&session));
        session
    }
}
