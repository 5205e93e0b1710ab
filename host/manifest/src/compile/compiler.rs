//! The state and the limits that the stages of compiling share.

use crate::catalogue::Catalogue;
use crate::diagnostic::{Code, Diagnostic, Diagnostics};
use crate::parsed::Parsed;
use crate::path::Key;
use crate::spec::{Manifest, Substrate};
use crate::tree::At;

/// Help for a wrong unit.
pub(super) const UNITS: &str = "units are UCUM codes and case-sensitive, as `Cel`, `K`, `%`, `m/s`";

/// Dependencies between steps of a plan. Two phases of a thousand parallel steps each have a million: every step of the
/// second waits for all of the first.
pub const MAX_EDGES: usize = 1_000_000;

/// Memory that the parameters of all steps of a plan take, in MiB.
pub(super) const MAX_PARAMETERS_MIB: usize = 32;

/// What the stages of compiling share.
pub(crate) struct Compiler<'a> {
    pub(crate) parsed: &'a Parsed,
    pub(crate) manifest: &'a Manifest,
    pub(crate) catalogue: &'a dyn Catalogue,
    pub(crate) diagnostics: Diagnostics,
    /// Bytes of the expressions and formulas that were judged.
    pub(crate) judged: usize,
    /// For each declared instrument, the instruments of the plan that it stands for.
    pub(crate) members: Vec<Vec<Member>>,
    /// Bytes of memory that the members of patterns take.
    pub(crate) copied: usize,
}

/// An instrument of the plan. A declared instrument has one member, or one for each file that its pattern matches.
pub(crate) struct Member {
    pub(super) id: String,
    /// Its own source; `None` if it reads the substrate.
    pub(super) source: Option<Substrate>,
}

impl<'a> Compiler<'a> {
    /// The value of a field of the body with its path.
    pub(super) fn field(&self, keys: &[Key]) -> Option<At<'a>> {
        self.parsed.body()?.at(keys)
    }

    /// The items of a list in the body; empty if there is no such list.
    pub(super) fn items(&self, keys: &[Key]) -> impl Iterator<Item = At<'a>> + use<'a> {
        self.field(keys).into_iter().flat_map(At::items)
    }

    /// The text of a path into the body.
    pub(super) fn path(&self, rest: &str) -> String {
        self.parsed.path_of(rest)
    }

    /// Report a mistake in a field of the body, or in the body itself if the field is missing.
    pub(super) fn complain(
        &mut self,
        at: Option<At<'a>>,
        path: &str,
        code: Code,
        message: String,
        help: Option<String>,
    ) {
        let path = self.path(path);
        let span = at.or_else(|| self.parsed.body()).map(At::span).unwrap_or_default();
        self.diagnostics
            .push(Diagnostic::new(self.parsed.source(), code, span, path, message).maybe_help(help));
    }
}
