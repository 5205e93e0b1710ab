//! Checks a manifest that names a site.

use super::Rules;
use crate::diagnostic::Code;
use crate::path::Path;
use crate::spec::Manifest;
use crate::tree::At;

impl Rules<'_> {
    pub(super) fn site(&mut self, body: At<'_>, path: &Path<'_>) {
        let Some(at) = body.get(Manifest::SITE) else { return };
        let manifest = self.manifest;
        let (message, help) = if manifest.instruments.iter().any(|one| one.probe_interval.is_none()) {
            (
                "a site runs only instruments that are read again and again",
                "give each instrument a probeInterval",
            )
        } else if !manifest.inputs.is_empty() {
            ("a site runs no manifest with inputs", "write the values into the manifest")
        } else {
            return;
        };
        self.push(at, Code::Conflict, &path.field(Manifest::SITE), message.to_owned(), Some(help.to_owned()));
    }
}
