//! The judge of a watch. It decides the present state of each subject, and which alarms open and close.
//!
//! The judge is incremental. [`Summary::advance`] takes the rounds that are new since its last call, and returns the
//! next summary, the states and the alarm transitions. It follows three rules:
//!
//! - **Bad news counts from any new reading,** whatever its date.
//! - **Good news needs a fresh reading.**
//! - **Delays and silences are measured in elapsed time.** A step of the host's clock changes none of them.
//!
//! The verdict is not decided here. It uses the readings' own dates.
//!
//! | module | job |
//! |---|---|
//! | `judge` | the summary, and one step of the judge |
//! | `timeline` | the watch's own time, which ignores the steps of the host's clock |
//! | `rounds`, `rows` | the judge's input, and how far it has judged that |
//! | `window`, `known_rows` | which rounds the judge reads, and which of their rows are new |
//! | `subject`, `news` | what the judge remembers of one subject, and its new values |
//! | `excursions`, `silence`, `disagreement` | the three kinds of alarms |
//! | `pauses` | moves pauses back with the host's clock |
//! | `repeats` | leaves repeated rows out of the verdict |
//! | `topic` | turns the decisions on one alarm topic into transitions |
//! | `unwatched` | finds the alarms whose subject or limit is gone |
//! | `status` | the states, as a finding shows them |

mod disagreement;
mod excursions;
mod judge;
mod known_rows;
mod news;
mod pauses;
mod repeats;
mod rounds;
mod rows;
mod severity;
mod silence;
mod status;
mod subject;
mod timeline;
mod topic;
mod unwatched;
mod window;

pub use self::judge::{Conditions, Outcome, Summary};
pub use self::repeats::without_repeats;
pub use self::rounds::{Round, RoundsByStep};
pub use self::status::Status;
