//! A manifest as it was sent, with everything that came with it.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use inquisitor_manifest::spec::Calibration;
use inquisitor_manifest::{Parsed, parse_bytes};
use inquisitor_values::{Digest, InquiryId};

use super::files::SentFiles;
use super::inputs::Inputs;

/// The file name of the manifest in diagnostics.
const FILE: &str = "manifest";

/// The watch that a draft is an edit of.
#[derive(Clone)]
pub enum Edited {
    /// The running watch that has the manifest's id, if there is one.
    Running,
    /// This inquiry, which the principal may read.
    Inquiry(InquiryId),
}

/// A manifest that is not validated yet.
#[derive(Clone)]
pub struct Draft {
    /// The name of the file that declares the manifest. `None` if a client sent the manifest and waits for the answer.
    pub declared: Option<String>,
    /// The text of the manifest. It is not necessarily valid UTF-8.
    pub text: Bytes,
    /// The data files that came with it.
    pub files: SentFiles,
    /// The values of its inputs.
    pub inputs: Inputs,
    /// The watch from which it keeps what it does not name.
    pub edits: Option<Edited>,
    /// The calibrations that an earlier inquiry of this manifest read from certificates, by path. They stand in
    /// for those files, which the host does not keep.
    pub certificates: BTreeMap<String, Calibration>,
    /// The components that an instrument gets if it names no version, in place of the newest.
    pub preferred: BTreeSet<Digest>,
    /// The layouts that an earlier inquiry of this manifest has copied, by name. They stand in for the saved ones.
    pub layouts: BTreeMap<String, serde_json::Value>,
}

impl Draft {
    /// Creates a draft that has only a text.
    pub fn new(text: Bytes) -> Self {
        Self {
            declared: None,
            text,
            files: SentFiles::default(),
            inputs: Inputs::default(),
            edits: None,
            certificates: BTreeMap::new(),
            preferred: BTreeSet::new(),
            layouts: BTreeMap::new(),
        }
    }

    pub(super) fn parse(&self) -> Parsed {
        parse_bytes(self.declared.as_deref().unwrap_or(FILE), &self.text)
    }
}
