//! Data that the host has itself: a file that came with a submission, rows that are pushed while the inquiry runs.
//!
//! Files are stored as blobs, with the tenant's name before the content, so that the same file of two tenants is two blobs. So
//! nobody can tell from the time of an upload whether another tenant has the file, or read it by the digest of its content.

use std::fs::File;
use std::io::{self, Seek as _, Write as _};

use inquisitor_journal::{Failure, Inquiry};
use inquisitor_manifest::spec::Substrate;

use super::unavailable;
use crate::Engine;

/// The blob for a file of this tenant.
pub fn of_tenant(tenant: &str, content: &[u8]) -> Vec<u8> {
    [tenant.as_bytes(), &[0], content].concat()
}

impl Engine {
    /// The data that the journal has, for the current round of the step of this name; `None` if they are elsewhere.
    pub(super) async fn kept(
        &self,
        substrate: &Substrate,
        inquiry: &Inquiry,
        step: &str,
    ) -> Result<Option<File>, Failure> {
        let (parts, start) = match substrate {
            Substrate::Brought { blob, .. } => {
                (self.journal.blob(blob).await.map(|file| vec![file]), inquiry.bounds.tenant.len() + 1)
            }
            Substrate::Push { .. } => {
                let position = inquiry.plan.steps.iter().position(|planned| planned.name == step);
                match position {
                    Some(position) => (self.journal.pushed(&inquiry.id, position).await, 0),
                    None => (Ok(Vec::new()), 0),
                }
            }
            Substrate::Api { .. }
            | Substrate::Database { .. }
            | Substrate::Stream { .. }
            | Substrate::File { .. }
            | Substrate::Files { .. }
            | Substrate::Synthetic { .. } => return Ok(None),
        };
        let parts = parts.map_err(unavailable)?;
        let file = self.spawn_blocking(move || unnamed(&parts, start)).await;
        file.map_err(unavailable)?.map(Some).map_err(unavailable)
    }
}

/// A temporary file with these parts, each from byte `start` on. It is deleted when it is closed.
fn unnamed(parts: &[Vec<u8>], start: usize) -> io::Result<File> {
    let mut file = tempfile::tempfile()?;
    for part in parts {
        file.write_all(part.get(start..).unwrap_or_default())?;
    }
    file.rewind()?;
    Ok(file)
}
