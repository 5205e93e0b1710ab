//! A procedure, which is a manifest that an operator can start.

use bytes::Bytes;
use inquisitor_manifest::spec::{Input, Manifest};
use inquisitor_values::{InquiryId, TenantName, WatchId};

/// The input that identifies a unit if the manifest has it.
const SERIAL: &str = "serial";

/// The origin of a procedure's text.
#[derive(Debug)]
pub enum Source {
    /// A file in the directory of declared manifests.
    Declared {
        /// The name of the file.
        file: String,
    },
    /// The latest inquiry of the manifest.
    Earlier(InquiryId),
}

/// A manifest that an operator can start.
#[derive(Debug)]
pub struct Procedure {
    /// The tenant that owns its inquiries.
    pub tenant: TenantName,
    /// The manifest's id.
    pub manifest_id: String,
    /// The manifest's name.
    pub name: String,
    /// The inputs, in the manifest's order.
    pub inputs: Vec<(String, Input)>,
    /// The origin of its text.
    pub source: Source,
    pub(crate) text: Bytes,
}

impl Procedure {
    pub(crate) fn new(tenant: &TenantName, manifest: &Manifest, text: Bytes, source: Source) -> Self {
        Self {
            tenant: tenant.clone(),
            manifest_id: manifest.id.clone(),
            name: manifest.name.clone(),
            inputs: manifest.inputs.clone(),
            source,
            text,
        }
    }

    /// Returns the name of the input that identifies a unit: `serial`, or else the first input without a
    /// default.
    pub fn unit_input(&self) -> Option<&str> {
        let serial = self.inputs.iter().find(|(name, _)| name == SERIAL);
        let first_required = self.inputs.iter().find(|(_, input)| input.default.is_none());
        serial.or(first_required).map(|(name, _)| name.as_str())
    }

    /// Returns the identity of the watch that each run of the procedure belongs to.
    pub fn watch(&self) -> WatchId {
        WatchId::new(&self.tenant, &self.manifest_id)
    }
}
