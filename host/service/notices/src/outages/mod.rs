//! Outages: the silences that have one cause, such as a gateway or the host itself.
//!
//! | module | job |
//! |---|---|
//! | `cause` | the gateway, broker or device that a sensor depends on |
//! | `part` | the sensors that were found silent together |
//! | `store` | saves and loads outages, and finds the outage of an alarm |
//! | `readings` | when the sensors of a watch gave readings |
//! | `detect` | decides which sensors share the cause of a new silence |
//! | `tracker` | follows the outages on the leader, until each sensor is back or has a silence of its own |
//! | `filled` | acknowledges the silences that late readings have filled |

mod cause;
mod detect;
mod filled;
mod part;
mod readings;
mod store;
mod tracker;

pub use self::cause::OutageCause;
pub(crate) use self::filled::FilledSilences;
pub use self::part::{Outage, OutagePart, SensorState, SilentSensor};
pub use self::store::Outages;
pub(crate) use self::tracker::{Tracker, WatchState};
