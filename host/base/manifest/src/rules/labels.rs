//! Checks the names and the values of labels.

use inquisitor_values::labels::{LabelError, Labels, SITE_LABEL};

use super::Rules;
use crate::diagnostic::{Code, Diagnostic, quote};
use crate::path::Path;
use crate::spec::Manifest;
use crate::tree::At;

impl Rules<'_> {
    /// Checks the labels of the body or of an instrument.
    pub(super) fn labels(&mut self, owner: At<'_>, path: &Path<'_>) {
        let path = path.field(Manifest::LABELS);
        for label in owner.get(Manifest::LABELS).into_iter().flat_map(At::entries) {
            let name = label.key_text();
            // The checker has reported a list or an object.
            let Some(value) = label.written() else { continue };
            // The name is the same for all targets of an entry, and the value may come from a cell.
            let (span, wrong) = match Labels::check(name, value) {
                Err(error @ LabelError::InvalidValue) => (label.span(), error.to_string()),
                Err(error) => (label.key_span(), error.to_string()),
                Ok(()) if name == SITE_LABEL && self.manifest.site.is_some() => {
                    (label.key_span(), "is already set by the field `site`".to_owned())
                }
                Ok(()) => continue,
            };
            let message = format!("the label {} {wrong}", quote(name));
            self.diagnostics.push(Diagnostic::new(
                label.source(),
                Code::InvalidValue,
                span,
                path.key(name),
                message,
            ));
        }
    }
}
