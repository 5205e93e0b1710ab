//! The typed contents of a manifest. The native form and the Kubernetes form are both parsed into these
//! types.
//!
//! These types hold only validated values, and [`crate::parse`] creates them. They also declare the format:
//! the checker, the JSON Schema and the code that reads a manifest all come from `#[derive(Declared)]`.
//!
//! # Add a field
//!
//! 1. Add it to its struct. The first paragraph of its doc comment is what editors and messages show to authors.
//!
//!    ```text
//!    /// How long to wait before the step begins.
//!    #[field(value = duration())]
//!    #[serde(default, skip_serializing_if = "Option::is_none")]
//!    pub wait: Option<TimeSpan>,
//!    ```
//!
//!    `value` names a kind of value from `declare/`, with its constraints. A `bool`, an `f64` and a type that
//!    derives `Declared` need no `value`. A field is required unless it is an `Option` or has a `default`. The
//!    `serde` line keeps the stored plan unchanged for manifests that do not use the field.
//!    `host/base/manifest-derive/src/lib.rs` lists all settings.
//! 2. Use it. `compile/` carries the fields of the body, of instruments and of steps into the plan; the other
//!    sections are copied into the plan unchanged. A check against other fields belongs in `rules/`, which
//!    finds the field's position in the text by its constant, here `Step::WAIT`. A default that depends on
//!    other fields belongs in `defaults.rs`.
//! 3. Describe it in `docs/reference/manifest.md`.
//!
//! A few sections, such as `execution`, have one structure in the manifest and another in the stored plan.
//! Such a section is declared by a private struct beside the public one, such as `WrittenExecution`. Declare
//! the field there. The crate does not compile until the conversion to the public struct uses the new field.

#![deny(dead_code, unused_variables, reason = "a field that is declared and never read would be ignored")]

mod access;
mod arbitration;
mod axioms;
mod belief;
mod duty;
mod execution;
mod expectation;
mod grants;
mod inputs;
mod instruments;
mod labels;
mod manifest;
mod monitoring;
mod protocol;
mod receivers;
mod reports;
mod requirements;
mod serial;
mod sources;
mod sweep;
mod targets;
mod term;
mod time_zone;

use serde_json::{Map, Value};

pub use self::access::*;
pub use self::arbitration::*;
pub use self::axioms::*;
pub use self::belief::*;
pub use self::duty::*;
pub use self::execution::*;
pub use self::expectation::*;
pub(crate) use self::grants::*;
pub use self::inputs::*;
pub use self::instruments::*;
pub use self::manifest::*;
pub use self::monitoring::*;
pub use self::protocol::*;
pub use self::receivers::*;
pub use self::reports::*;
pub use self::requirements::*;
pub use self::serial::*;
pub use self::sources::*;
pub use self::sweep::*;
pub use self::targets::*;
pub use self::term::*;
pub use self::time_zone::*;

/// The maximum number of steps in a plan. A step that runs on every instrument counts once for each.
pub const MAX_STEPS: usize = 20_000;

/// The maximum number of instruments in a manifest.
pub const MAX_INSTRUMENTS: usize = 1000;

/// The maximum number of files in one source, and of files sent with one submission.
pub const MAX_FILES: usize = 1000;

/// The maximum length of a list in which each entry causes work for the host. For example, each axiom is
/// checked for every reading, and charts and reports are rendered in every artifact.
pub(crate) const MAX_DECLARATIONS: usize = 1000;

/// The parameters of an instrument, a step or a data source. They form a JSON object whose schema is defined
/// by the code that uses them.
pub type Parameters = Map<String, Value>;
