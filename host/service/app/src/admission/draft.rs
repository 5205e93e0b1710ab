//! A manifest as it was sent, with everything that came with it.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use inquisitor_access::error::{AppError, Result};
use inquisitor_manifest::spec::Calibration;
use inquisitor_manifest::{Parsed, inline_targets, parse_bytes};
use inquisitor_os::text::decode;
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

    /// Writes the files of targets that came with the manifest into its text.
    pub(super) fn with_targets(mut self) -> Result<Self> {
        let Ok(text) = std::str::from_utf8(&self.text) else { return Ok(self) };
        let mut used = Vec::new();
        let read = |path: &str| {
            used.push(path.to_owned());
            let content = self
                .files
                .0
                .get(path)
                .ok_or("it did not come with the manifest; send it as a part `file` of a form")?;
            decode(content.to_vec()).map_err(|error| error.to_string())
        };
        if let Some(inlined) = inline_targets(text, read).map_err(AppError::invalid)? {
            self.text = inlined.into();
        }
        self.files.0.retain(|path, _| !used.contains(path));
        Ok(self)
    }

    pub(super) fn parse(&self) -> Parsed {
        parse_bytes(self.declared.as_deref().unwrap_or(FILE), &self.text)
    }
}
