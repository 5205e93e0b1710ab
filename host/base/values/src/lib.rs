//! Small types that all crates of the host share.
//!
//! This crate does no I/O and depends on no other crate of the host. Most of its types are stored or sent to other members, so
//! their serialized form belongs to a [`DataFormat`].
//!
//! Start with [`Timestamp`] and [`TimeSpan`].

mod appended_field;
mod data_format;
mod denial;
mod digest;
mod failure;
mod inquiry_id;
mod instrument_id;
pub mod json;
mod label_selector;
pub mod labels;
pub mod parallel;
pub mod serial_port;
mod setting;
mod shared;
mod subject_name;
mod tenant_name;
pub mod text;
mod text_id;
mod time_span;
mod timestamp;
mod watch_id;

pub use self::appended_field::{AppendedField, default_at_end};
pub use self::data_format::DataFormat;
pub use self::denial::Denial;
pub use self::digest::{Digest, MAX_BLOB_BYTES};
pub use self::failure::Failure;
pub use self::inquiry_id::InquiryId;
pub use self::instrument_id::InstrumentId;
pub use self::label_selector::{LabelSelector, SelectorError};
pub use self::labels::Labels;
pub use self::setting::{Parameter, Setting};
pub use self::shared::{SharedMap, SharedVec};
pub use self::subject_name::SubjectName;
pub use self::tenant_name::TenantName;
pub use self::time_span::{TimeSpan, show_duration};
pub use self::timestamp::Timestamp;
pub use self::watch_id::WatchId;
