//! The engine schedules inquiries. It leases their steps, retries them, records their results, and computes
//! the findings.
//!
//! The engine stores nothing itself and knows nothing about consensus. Everything that must survive a crash
//! goes through the [`Journal`](inquisitor_journal::Journal). The process may be killed at any moment, and
//! [`Engine::drive`] then continues after the last record. Running an attempt is the job of
//! [`inquisitor_executor`].
//!
//! Each module uses only those below it:
//!
//! | module | its type | job |
//! |---|---|---|
//! | [`dispatch`] | `Dispatcher` | chooses which inquiries are driven, fairly between tenants |
//! | `engine` | [`Engine`] | puts the parts together |
//! | `submit` | `Intake` | makes a new inquiry durable |
//! | `drive` | `Driver` | takes one inquiry from its current state to its end |
//! | `continuous` | `Alarms`, `Updates` | observes in rounds, commits the alarms, and updates the finding |
//! | [`redraw`] | | draws a stored finding again |
//! | `periods` | `Keeper` | closes each period with a finding and reports, and judges ranges |
//! | `archiver` | `Archiver` | the reader of the log that stores its readings in chunks |
//! | `conclude` | `Concluder` | draws findings, delivers reports, and queues notices |
//! | `run` | `Run` | orders the steps of one inquiry, holds its devices, records each step, and appends to the log |
//! | `judge` | `Judge` | the reader of the log that decides alarms and follows losses |
//! | `verdict`, `basis` | `Checkpoint` | the finding of a watch from its series, and what it was drawn from |
//! | `series` | [`SeriesReader`] | reads any range of readings, from chunks and from the log |
//! | `log`, `records` | | the stored blocks of a log, and the rounds in the records of steps |
//! | [`placement`] | `Pool` | chooses the executor of an attempt |

mod archiver;
mod basis;
mod clock;
mod commit;
mod conclude;
mod continuous;
mod copying;
pub mod dispatch;
mod drive;
mod engine;
mod error;
mod files;
mod judge;
mod log;
mod overload;
mod periods;
pub mod placement;
pub mod plugin_state;
mod present_values;
mod recorded_rounds;
mod records;
pub mod redraw;
mod run;
mod series;
mod signals;
mod submit;
#[cfg(test)]
mod testing;
mod verdict;
mod vitals;

pub use self::conclude::outcomes;
pub use self::continuous::LONGEST_UNSTORED;
pub use self::copying::{copied_loss, copied_rounds};
pub use self::drive::Drive;
pub use self::engine::Engine;
pub use self::error::EngineError;
pub use self::files::FileProblem;
pub use self::log::RoundsInRecords;
pub use self::periods::{DrawnPeriod, PeriodWithReport, ProvableRange, Purpose, SeriesRange};
pub use self::recorded_rounds::RecordedRounds;
pub use self::records::outcome as observed_in;
pub use self::records::readings::{join_attempts, readings_in};
pub use self::run::{Holder, device_holder, next_attempt};
pub use self::series::{
    DamagedChunk, Depth, ImportedChunk, LatestReadings, Revisions, SeriesReader, imported_chunk,
    observed_for, read_chunk,
};
pub use self::submit::{Submission, Submitted};
pub use self::vitals::{Health, InstrumentHealth, STALLED_AFTER, Vitals};
