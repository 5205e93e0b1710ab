//! Whether rows come from a finished file, a growing file or a live source.

/// Where rows come from. Only the times in a finished file are taken as written. Times from the other origins
/// are compared with the clock.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Origin {
    /// A file that is complete.
    Finished,
    /// A file that is still being appended to.
    Growing,
    /// Pushed rows, an API, a database or a broker.
    Live,
}
