//! Whether rows come from a finished file, a growing file or a live source.

/// Where rows come from. Times in a finished file are accepted as written. Times from the other origins are
/// compared with the current time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Origin {
    /// A file that is complete.
    Finished,
    /// A file that is still being appended to.
    Growing,
    /// Like [`Self::Growing`], but the writer has finished with the last line, even if that has no line ending.
    Rested,
    /// Pushed rows, an API, a database or a broker.
    Live,
}
