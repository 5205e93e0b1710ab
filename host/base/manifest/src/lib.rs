//! Parses an inquiry manifest from YAML, checks it, and compiles it to a plan.
//!
//! This crate is pure: it uses no files, no clock and no network. It knows plugins only through a
//! [`Catalogue`], asks the catalogue to check units and expressions, and runs nothing.
//!
//! Where to start reading: [`parse`] below, which runs the stages in order. `yaml` builds the document tree,
//! whose types are in `tree`, and `targets` repeats its entries that stand for many. The types of [`spec`] declare each field of the manifest once, with the traits
//! of `declare`. These declarations yield a `shape`, which describes the valid documents. `check` validates
//! the tree against that shape, `document` reads the tree into those types, and `rules` checks everything
//! that a shape cannot express. [`compile`] resolves instruments and orders steps. [`schema`] writes the
//! shape as JSON Schema. Every mistake is a [`Diagnostic`] with its location. Every stage continues after a
//! mistake, so that an author sees all mistakes at once.

mod as_planned;
mod catalogue;
mod certificate;
mod changes;
mod check;
mod column_parameters;
mod compile;
mod declare;
mod defaults;
mod diagnostic;
mod document;
pub mod earlier;
mod edition;
mod input;
mod login;
mod named_device;
mod parameters_schema;
mod parsed;
mod path;
pub mod pattern;
pub mod placeholder;
pub mod plan;
mod problem;
mod procedure;
mod render;
mod rules;
mod schema;
mod schema_guard;
mod script;
pub mod secret;
mod shape;
mod simulation;
mod source;
pub mod spec;
mod targets;
mod text_rule;
mod tree;
mod units;
mod visa;
pub mod written_secrets;
mod yaml;

pub use as_planned::parse_as_planned;
pub use catalogue::{
    Catalogue, ParameterOwner, PluginInfo, PluginReference, Quantity, ReferenceError, ResolveError, Selector,
    WantedCapability, resolve_among,
};
pub use certificate::{CertificateError, MAX_CERTIFICATE_MIB, MAX_CERTIFICATES};
pub use changes::{Difference, Shown, asks_the_same, changes, differences};
pub use compile::compiler::MAX_EDGES;
pub use compile::{Validated, compile, validate, validate_parsed};
pub use diagnostic::{Code, Diagnostic, Diagnostics, MAX_DIAGNOSTICS, Related, Severity};
pub use document::{API_VERSION, RESOURCE_KIND, Spelling};
pub use edition::Edition;
pub use input::{InputError, check_sendable, whole_match};
pub use named_device::{NamedDevice, connection_parameters};
pub use parameters_schema::ParametersSchema;
pub use parsed::{Location, Parsed, SecretReference, digest, parse, parse_bytes, parse_stored};
pub use problem::ParameterProblem;
pub use render::{Style, render};
pub use rules::MAX_REPORTS;
pub use schema::{openapi_schemas, schema};
pub use script::{Script, line_and_rest};
pub use source::{Position, Span};
pub use spec::{
    CertificateOrigin, MAX_INSTRUMENTS, MAX_STEPS, MIN_PROBE_INTERVAL, ReferenceStandard, header_fault,
};
pub use targets::{Template, inline_targets, table_reader};
pub use units::{duration, show_duration, show_size, size};
pub use visa::visa_advice;
pub use yaml::{MAX_DEPTH, MAX_MANIFEST_BYTES, MAX_NODES};
