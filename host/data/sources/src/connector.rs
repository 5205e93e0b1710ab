//! The trait that every source implements, and the registry of the implementations.

use std::fs::File;

use async_trait::async_trait;
use inquisitor_manifest::ParameterProblem;
use inquisitor_manifest::spec::{Parameters, Substrate};
use inquisitor_model::loss::Loss;
use inquisitor_values::{Failure, InquiryId};

use crate::context::{Context, Leaving};
use crate::data::Data;
use crate::failure::ReadError;

/// A reader for one kind of source. The host has one instance of each connector, and the instance may keep
/// state between the rounds of an inquiry. Only connectors with such state need to implement `acknowledge`,
/// `behind`, `leave` and `forget`.
#[async_trait]
pub(crate) trait Connector: Send + Sync {
    /// Which sources of a manifest this connector reads.
    fn kind() -> Kind
    where
        Self: Sized;

    /// Checks a source's parameters when its manifest is validated. This opens nothing.
    fn check(source: &Substrate) -> Result<(), Vec<ParameterProblem>>
    where
        Self: Sized;

    /// Gets the data for one attempt. For a source with a URL, the caller enforces the timeout. The caller
    /// also redacts the secrets of `context` from failures and from the causes of losses.
    async fn read(&self, context: &mut Context<'_>) -> Result<Output, ReadError>;

    /// Whether [`Connector::read`] is known to write rows to the disk. If so, the caller first waits for a
    /// disk slot. A source that asks a server takes the slot itself, once the answer is large.
    fn needs_disk(&self, _source: &Substrate) -> bool {
        false
    }

    /// Frees the rows that were buffered for a step's round. It is called once the round is recorded and
    /// needs no retry.
    fn acknowledge(&self, _inquiry: &InquiryId, _step: usize) {}

    /// Returns the positions of the inquiry's steps that still have buffered rows, because a round failed to
    /// read those rows.
    fn behind(&self, _inquiry: &InquiryId) -> Vec<usize> {
        Vec::new()
    }

    /// Notifies the connector that this host will run only one more round of each of the inquiry's steps.
    fn leave(&self, _inquiry: &InquiryId, _leaving: Leaving) {}

    /// Transfers a step's subscription to a step of the inquiry's successor. Each step is identified by its
    /// inquiry and its position.
    fn pass_on(&self, _from: (&InquiryId, usize), _to: (&InquiryId, usize)) {}

    /// Ends the subscriptions that an ended inquiry still has. Returns the sessions that stay at their brokers.
    async fn end(&self, _inquiry: &InquiryId) -> Vec<LeftSession> {
        Vec::new()
    }

    /// Deletes a session that [`Connector::end`] has returned, at the source's broker.
    async fn delete_session(&self, _context: &mut Context<'_>, _client_id: &str) -> Result<(), Failure> {
        Ok(())
    }

    /// Drops all state that the connector keeps for an inquiry.
    fn forget(&self, _inquiry: &InquiryId) {}
}

/// A persistent session that no step needs any more, and that its broker may still have.
pub struct LeftSession {
    /// The position of a step that has the login.
    pub step: usize,
    /// The `host:port` of the broker.
    pub broker: String,
    /// The name under which the broker keeps the session.
    pub client_id: String,
}

/// The result of [`Connector::read`].
pub(crate) enum Output {
    /// A temporary file that the caller parses.
    Spooled {
        file: File,
        /// The name by which error messages refer to these rows, such as `the database's answer`.
        name: &'static str,
        /// How to parse the file.
        parameters: Parameters,
        /// The data that are missing from the file. An empty list means that the source read everything.
        losses: Vec<Loss>,
    },
    /// Data that are ready to be read.
    Parsed(Data),
}

/// Identifies the sources that a connector reads: the `type` in the manifest and, if several connectors share
/// that type, the `url` schemes.
#[derive(Clone, Copy)]
pub(crate) enum Kind {
    File,
    Synthetic,
    Push,
    Api,
    Database(&'static [&'static str]),
    Stream(&'static [&'static str]),
}

impl Kind {
    pub(crate) fn matches(self, source: &Substrate) -> bool {
        match (self, source) {
            (Self::File, Substrate::File { .. } | Substrate::Files { .. } | Substrate::Brought { .. })
            | (Self::Synthetic, Substrate::Synthetic { .. })
            | (Self::Push, Substrate::Push { .. })
            | (Self::Api, Substrate::Api { .. }) => true,
            _ => self.schemes(source).contains(&scheme(source)),
        }
    }

    /// Returns the URL schemes of this kind, or an empty list if `source` has a different `type`.
    fn schemes(self, source: &Substrate) -> &'static [&'static str] {
        match (self, source) {
            (Self::Database(schemes), Substrate::Database { .. })
            | (Self::Stream(schemes), Substrate::Stream { .. }) => schemes,
            _ => &[],
        }
    }
}

/// Returns the scheme of a source's URL, or an empty string if the source has no URL.
pub(crate) fn scheme(source: &Substrate) -> &str {
    source.url().and_then(|url| url.split_once("://")).map_or("", |(scheme, _)| scheme)
}

/// An entry of the registry. A source adds itself with `inventory::submit!(Registration::of::<Postgres>())`.
pub(crate) struct Registration {
    pub(crate) kind: fn() -> Kind,
    pub(crate) new: fn() -> Box<dyn Connector>,
    check: fn(&Substrate) -> Result<(), Vec<ParameterProblem>>,
}

inventory::collect!(Registration);

impl Registration {
    pub(crate) const fn of<C: Connector + Default + 'static>() -> Self {
        Self { kind: C::kind, new: || Box::new(C::default()), check: C::check }
    }

    pub(crate) fn all() -> impl Iterator<Item = &'static Self> {
        inventory::iter::<Self>.into_iter()
    }
}

/// Returns the problems in a source's declaration in the manifest. Does not open the source.
pub fn check_parameters(source: &Substrate) -> Vec<ParameterProblem> {
    match Registration::all().find(|registered| (registered.kind)().matches(source)) {
        Some(registered) => (registered.check)(source).err().unwrap_or_default(),
        None => vec![ParameterProblem { pointer: "/url".to_owned(), message: unknown_scheme(source) }],
    }
}

/// The message for a source that no connector reads.
pub(crate) fn unknown_scheme(source: &Substrate) -> String {
    let schemes = Registration::all().flat_map(|registered| (registered.kind)().schemes(source));
    let mut known: Vec<String> = schemes.map(|scheme| format!("`{scheme}://`")).collect();
    known.sort();
    format!("this host cannot read `{}://` with this `type`; it reads {}", scheme(source), known.join(", "))
}
