//! A finding whose human-readable text has not been written yet.

use std::ops::Deref;

use inquisitor_model::finding::{Finding, Reason, Remark};

/// A finding that has all its figures and details, but whose text fields are still empty. A draft cannot be
/// stored or sent. `inquisitor_report::word` writes the text and so turns the draft into a [`Finding`].
#[derive(Debug, Clone, PartialEq)]
pub struct Draft(pub(crate) Finding);

impl Draft {
    /// Inserts `remarks` before the finding's existing remarks.
    pub fn prepend_remarks(&mut self, remarks: Vec<Remark>) {
        for reason in &mut self.0.reasons_details {
            if let Reason::Remark { position } = reason {
                *position += remarks.len();
            }
        }
        self.0.remarks_details.splice(0..0, remarks);
    }

    /// Returns the finding, so that the judge of a watch can add the present states.
    pub fn finding_mut(&mut self) -> &mut Finding {
        &mut self.0
    }

    /// Completes the finding with a function that writes its sentences.
    pub fn finish(mut self, write_sentences: impl FnOnce(&mut Finding)) -> Finding {
        write_sentences(&mut self.0);
        self.0
    }
}

impl Deref for Draft {
    type Target = Finding;

    fn deref(&self) -> &Finding {
        &self.0
    }
}
