//! The rules of data formats that this program reads and does not write.
//!
//! A member meets such a format in two cases: it opens the data of an old release, or it follows an old leader until all
//! members are upgraded. It must then apply each log entry as that release did, and keep its files readable for that
//! release. No new work is committed in such a format, because the cluster first [switches](crate::cluster::switch).

use inquisitor_values::DataFormat;

/// The first log entry format in which a change is refused if the API key that authorized it was revoked
/// earlier in the log.
pub(crate) const CHECKS_REVOCATION: u16 = 3;
/// The first log entry format in which the later rounds of a continuous inquiry share a ledger entry.
pub(crate) const GATHERS_ROUNDS: u16 = 6;
/// The first log entry format in which a submission records how much memory its plan needs.
pub(crate) const WEIGHS_PLANS: u16 = 7;
/// The first log entry format in which every pushed row is either read or reported as unread. From this
/// format on, pushes are refused after a cancellation, and failed rounds are recorded.
pub(crate) const TRACKS_UNREAD_ROWS: u16 = 7;

/// The first data format in which rows are compressed, and references to blobs are counted.
pub(crate) const COUNTS_REFERENCES: DataFormat = DataFormat(2);
/// The first data format in which large log entries are compressed, and the records of rounds are packed.
pub(crate) const PACKS_ROUNDS: DataFormat = DataFormat(9);
/// The first data format in which a step notes its last pruned round.
pub(crate) const NOTES_PRUNED_ROUND: DataFormat = DataFormat(9);
/// The first data format in which a backup can list missing blobs.
pub(crate) const LISTS_MISSING_BLOBS: DataFormat = DataFormat(11);
/// The first data format in which failed rounds are kept beyond the history.
pub(crate) const KEEPS_FAILED_ROUNDS: DataFormat = DataFormat(11);
/// The first data format in which a person's acknowledgement replaces one of the host.
pub(crate) const REPLACES_AUTOMATIC_ACKNOWLEDGEMENT: DataFormat = DataFormat(11);
/// The first data format in which the place of a trace has the number of its readings.
pub(crate) const COUNTS_READINGS: DataFormat = DataFormat(13);
