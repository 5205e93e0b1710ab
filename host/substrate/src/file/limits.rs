//! The limits and buffer sizes for reading a text file.

/// Rows from which the types of columns are inferred.
pub const SAMPLE_ROWS: usize = 1000;
/// Bytes of a line, or of a record with line ends in quotes. Each is held in memory, and longer ones are no table.
pub const MAX_LINE_BYTES: usize = 1 << 20;
/// Columns of a file. Each batch holds all that are selected.
pub const MAX_COLUMNS: usize = 1024;
/// Lines that `skip_rows` may skip: a preamble, not a position in the data.
pub const MAX_SKIPPED_ROWS: u64 = 1_000_000;
/// Bytes read from the operating system at a time; larger brings no speed.
pub(super) const BUFFER_BYTES: usize = 64 << 10;
