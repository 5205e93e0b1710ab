//! The limits and buffer sizes for reading a text file.

/// The number of rows from which the types of columns are inferred.
pub const SAMPLE_ROWS: usize = 1000;
/// The maximum size in bytes of a line, or of a record with quoted line breaks. Each is held in memory, and a
/// file with longer ones is not a table.
pub const MAX_LINE_BYTES: usize = 1 << 20;
/// The maximum number of columns in a file. Each batch holds all selected columns.
pub const MAX_COLUMNS: usize = 1024;
/// The maximum value of `skip_rows`. The option is meant for skipping a preamble, and not for seeking within
/// the data.
pub const MAX_SKIPPED_ROWS: u64 = 1_000_000;
/// The number of bytes that are read from the operating system at a time. A larger buffer is no faster.
pub(super) const BUFFER_BYTES: usize = 64 << 10;
