//! The rules for the notices of alarms.
//!
//! `due` says which notices a recipient still needs, from the records that `deliveries` reads. `chatter` holds back the
//! notices of a value that keeps crossing its limit. `item` words one alarm. `edit` finds the edit that has ended it,
//! and `silence` finds the cause of a silence. `group` words the alarms of an outage, and `coverage` extends its
//! message and its acknowledgement to later alarms.

mod chatter;
pub(super) mod coverage;
pub(super) mod deliveries;
mod due;
mod edit;
mod group;
mod item;
mod membership;
pub(crate) mod peer;
mod silence;

pub(super) use self::chatter::Chatter;
pub(super) use self::due::Situation;
pub use self::edit::{Edit, ending_edit};
pub(super) use self::group::Group;
pub(super) use self::item::Item;
pub(super) use self::membership::Memberships;
pub(super) use self::silence::with_causes;
