//! The judge of a watch. It decides the present state of each subject, and which alarms open and close.
//!
//! The judge is incremental. [`Summary::advance`] takes the rounds that are new since its last call, updates the
//! state of each subject, and returns the alarm transitions. It follows four rules:
//!
//! - **Bad news counts from any new reading,** whatever its date.
//! - **Good news needs a fresh reading.**
//! - **The last reading stands until the next.** A delay runs out without a further reading.
//! - **Delays and silences are measured in elapsed time.** A step of the host's clock changes none of them.
//!
//! The verdict is not decided here. It uses the readings' own dates.
//!
//! | module | job |
//! |---|---|
//! | `judge` | the summary, and one step of the judge |
//! | `timeline` | the watch's own time, which ignores the steps of the host's clock |
//! | `rounds` | the judge's input, and how far it has judged that |
//! | `window` | which rounds the judge reads, in the watch's time |
//! | `subject`, `news` | what the judge remembers of one subject, and its new values |
//! | `excursions`, `overload`, `totals`, `kinetic`, `silence`, `disagreement` | the kinds of alarms |
//! | `failures` | the alarms for what only a finding shows |
//! | `excursion` | one excursion, and when its delay runs out |
//! | `context`, `limit` | one requirement in one step, and one of its limits |
//! | `pauses` | moves pauses back with the host's clock |
//! | `topic` | turns the decisions on one alarm topic into transitions |
//! | `unwatched` | closes the alarms whose subject or limit is gone |
//! | `status` | the states, as a finding shows them |
//! | `note` | the cause of an alarm and what was done, as a person states them |

mod context;
mod disagreement;
mod excursion;
mod excursions;
mod failures;
mod judge;
mod kinetic;
mod limit;
mod news;
mod note;
mod overload;
mod pauses;
mod rounds;
mod severity;
mod silence;
mod status;
mod subject;
mod timeline;
mod topic;
mod totals;
mod unwatched;
mod window;

pub use self::context::Viewpoint;
pub use self::failures::Failures;
pub use self::judge::{Conditions, Outcome, Summary};
pub use self::note::AlarmNote;
pub use self::rounds::{Round, RoundsByStep};
pub use self::status::Status;
pub use self::window::{COMPARED_DELIVERIES, is_each_reading_final};
