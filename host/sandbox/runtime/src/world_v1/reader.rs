//! The resource through which a guest reads rows.

use inquisitor_substrate::batch::Rows;

/// A reader that a guest holds. `rows` is `None` while a blocking read is using them. If the call is dropped
/// during that read, `rows` stays `None`, but the session has then ended too.
#[allow(unreachable_pub)] // The generated bindings re-export it.
pub struct Reader {
    pub(super) rows: Option<Box<dyn Rows>>,
    pub(super) may_block: bool,
    /// Whether each selected column is a label.
    pub(super) are_labels: Vec<bool>,
}
