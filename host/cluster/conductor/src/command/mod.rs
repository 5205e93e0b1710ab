//! Commands, which are proposed and stored in the log.
//!
//! `change` defines all commands, and `additions` the newer fields of a submission.
//! `facts` has the data that members need to apply them. `parts` and `key`
//! have the types that commands share with the rows of the state. `check` refuses commands that cannot be
//! applied, `logged` encodes commands for the log, and `entry` builds their ledger entries. `block` encodes the rounds of
//! watches, and `round_entry` builds their entries.

pub(crate) mod additions;
pub(crate) mod change;
pub(crate) mod check;
pub(crate) mod entry;
pub(crate) mod facts;
pub(crate) mod key;
pub(crate) mod logged;
pub(crate) mod parts;
pub(crate) mod round_entry;
pub(crate) mod traces;
