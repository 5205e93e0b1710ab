//! The centre's side of its sites. People change sites through `manage`. A site itself calls the other modules, with a
//! [`Link`] as the proof of its key.

mod catching_up;
mod computers;
mod deliveries;
pub(super) mod devices;
mod link;
mod manage;
pub(crate) mod pauses;
mod reports;
mod status;

pub(super) use self::catching_up::require_caught_up;
pub use self::deliveries::deliver;
pub use self::link::{Link, join};
pub use self::manage::{give_up, invite, remove, revoke};
pub use self::reports::{plugin, report};
pub use self::status::refuse_version;
