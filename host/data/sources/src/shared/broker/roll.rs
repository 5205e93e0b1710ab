//! The durable list of the subscribers that share a persistent session.
//!
//! A broker sends the messages that it has kept as soon as the session is resumed. So a new leader must know which subscribers
//! to wait for before it connects, and which filters nobody needs any more.

use std::sync::Arc;

use futures::future::try_join_all;
use inquisitor_attempts::{AttemptStore, SessionMember};
use inquisitor_values::{Failure, TenantName};

use crate::failure::unavailable;

/// The entries of one tenant, each under the name of its subscriber.
#[derive(Clone)]
pub(super) struct Roll {
    pub(super) store: Arc<dyn AttemptStore>,
    pub(super) tenant: TenantName,
}

impl Roll {
    pub(super) fn entry(&self, name: &str) -> Result<Option<SessionMember>, Failure> {
        self.store.session_member(&self.tenant, name).map_err(unavailable)
    }

    pub(super) fn of_session(&self, client_id: &str) -> Result<Vec<(String, SessionMember)>, Failure> {
        let mut all = self.store.session_members(&self.tenant).map_err(unavailable)?;
        all.retain(|(_, member)| member.client_id == client_id);
        Ok(all)
    }

    pub(super) async fn save(&self, name: &str, member: &SessionMember) -> Result<(), Failure> {
        self.store.save_session_member(&self.tenant, name, Some(member)).await.map_err(unavailable)
    }

    /// Notes that the subscribers of these names no longer get the messages of a session.
    pub(super) async fn mark_as_left(&self, client_id: &str, names: &[String]) -> Result<(), Failure> {
        self.change(client_id, names, |member| Some(SessionMember { has_left: true, ..member })).await
    }

    /// Removes the entries of these names, once the broker no longer has their filters.
    pub(super) async fn discard(&self, client_id: &str, names: &[String]) -> Result<(), Failure> {
        self.change(client_id, names, |_| None).await
    }

    /// Leaves an entry alone if its subscriber has moved to another session.
    async fn change(
        &self,
        client_id: &str,
        names: &[String],
        change: fn(SessionMember) -> Option<SessionMember>,
    ) -> Result<(), Failure> {
        let mut saves = Vec::new();
        for name in names {
            if let Some(member) = self.entry(name)?.filter(|member| member.client_id == client_id) {
                let changed = change(member);
                saves.push(async move {
                    self.store.save_session_member(&self.tenant, name, changed.as_ref()).await
                });
            }
        }
        try_join_all(saves).await.map(drop).map_err(unavailable)
    }
}
