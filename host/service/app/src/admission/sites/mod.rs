//! The centre's side of its links. A site calls these modules, with a [`Link`] as the proof of its key.

mod catching_up;
mod computers;
mod deliveries;
pub(super) mod devices;
mod link;
pub(crate) mod pauses;
mod reports;
mod status;

pub(super) use self::catching_up::require_caught_up;
pub use self::deliveries::deliver;
pub use self::link::{Link, join};
pub use self::reports::{plugin, report};
pub use self::status::refuse_version;
