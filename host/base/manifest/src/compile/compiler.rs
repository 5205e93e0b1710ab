//! The state and the limits that the stages of compiling share.

use std::collections::{BTreeMap, BTreeSet};

use crate::catalogue::Catalogue;
use crate::diagnostic::{Code, Diagnostic, Diagnostics};
use crate::parsed::Parsed;
use crate::path::Key;
use crate::spec::{InputValue, MAX_POINTS, Manifest, Phase, Point, Protocol, Step, Substrate, points_of};
use crate::tree::At;

/// The help text for an invalid unit.
pub(super) const UNITS: &str = "units are UCUM codes and case-sensitive, as `Cel`, `K`, `%`, `m/s`";

/// The maximum number of dependencies between the steps of a plan. Two phases of a thousand parallel steps
/// each have a million, because every step of the second phase waits for all steps of the first.
pub const MAX_EDGES: usize = 1_000_000;

/// The maximum memory for the parameters of all steps of a plan, in MiB.
pub(super) const MAX_PARAMETERS_MIB: usize = 32;

/// The state that the stages of the compiler share.
pub(crate) struct Compiler<'a> {
    pub(crate) parsed: &'a Parsed,
    pub(crate) manifest: &'a Manifest,
    pub(crate) catalogue: &'a dyn Catalogue,
    pub(crate) diagnostics: Diagnostics,
    /// The inputs that have a valid value.
    pub(crate) inputs: Vec<InputValue>,
    /// The points of all phases.
    pub(crate) points: Vec<PhasePoint>,
    /// The steps by their names.
    pub(crate) named_steps: BTreeMap<&'a str, &'a Step>,
    /// The terms of each derived quantity, with those of the derived quantities that it uses in their place.
    pub(crate) terms: BTreeMap<&'a str, BTreeSet<String>>,
    /// The total bytes of the expressions and formulas checked so far.
    pub(crate) judged: usize,
    /// For each declared instrument, the instruments of the plan that it expands to.
    pub(crate) members: Vec<Vec<Member>>,
    /// The bytes of memory used by the instruments that file patterns expand to.
    pub(crate) copied: usize,
}

/// A point, with the index of its phase.
pub(crate) struct PhasePoint {
    pub(super) phase: usize,
    pub(super) point: Point,
}

impl PhasePoint {
    /// Returns the points of all phases, up to [`MAX_POINTS`].
    pub(super) fn all(manifest: &Manifest) -> Vec<Self> {
        let mut all = Vec::new();
        for (index, phase) in manifest.protocol.phases.iter().enumerate() {
            if phase.for_each.is_empty() || all.len() == MAX_POINTS {
                continue;
            }
            for point in points_of(&phase.name, &phase.for_each).into_iter().take(MAX_POINTS - all.len()) {
                all.push(Self { phase: index, point });
            }
        }
        all
    }
}

/// One instrument of the plan. An instrument that the manifest declares expands to a single `Member`, or to
/// one `Member` for each file that its file pattern matches.
pub(crate) struct Member {
    pub(super) id: String,
    /// The member's own data source, or `None` if it reads the manifest's `substrate`.
    pub(super) source: Option<Substrate>,
}

/// A step of the manifest, with its place there.
pub(super) struct WrittenStep<'a> {
    pub(super) step: &'a Step,
    /// The index of its phase.
    pub(super) phase: usize,
    pub(super) at: At<'a>,
    pub(super) path: String,
}

impl<'a> Compiler<'a> {
    pub(super) fn written_steps(&self) -> Vec<WrittenStep<'a>> {
        let mut all = Vec::new();
        let phases = self.items(&[Manifest::PROTOCOL, Protocol::PHASES]).zip(&self.manifest.protocol.phases);
        for (phase, (at, declared)) in phases.enumerate() {
            for (index, (at, step)) in
                at.items_of(Phase::STEPS).zip(declared.steps.iter().flatten()).enumerate()
            {
                all.push(WrittenStep {
                    step,
                    phase,
                    at,
                    path: format!("protocol.phases[{phase}].steps[{index}]"),
                });
            }
        }
        all
    }

    /// Returns the `name` of each instrument that has one, by id. If an instrument stands for several files, their
    /// ids follow its name.
    pub(super) fn names(&self) -> BTreeMap<String, String> {
        let mut names = BTreeMap::new();
        for (instrument, members) in self.manifest.instruments.iter().zip(&self.members) {
            let Some(name) = &instrument.name else { continue };
            for member in members {
                let shown = if members.len() == 1 { name.clone() } else { format!("{name}, {}", member.id) };
                names.insert(member.id.clone(), shown);
            }
        }
        names
    }

    /// Returns a field of each instrument that sets it, by id.
    pub(super) fn by_member<T: Clone + Default + PartialEq>(
        &self,
        field: fn(&crate::spec::Instrument) -> &T,
    ) -> BTreeMap<String, T> {
        let mut by_id = BTreeMap::new();
        for (instrument, members) in self.manifest.instruments.iter().zip(&self.members) {
            let value = field(instrument);
            if *value != T::default() {
                by_id.extend(members.iter().map(|member| (member.id.clone(), value.clone())));
            }
        }
        by_id
    }

    /// Returns the value at the path `keys` in the manifest's body.
    pub(super) fn field(&self, keys: &[Key]) -> Option<At<'a>> {
        self.parsed.body()?.at(keys)
    }

    /// The items of a list in the body; empty if there is no such list.
    pub(super) fn items(&self, keys: &[Key]) -> impl Iterator<Item = At<'a>> + use<'a> {
        self.field(keys).into_iter().flat_map(At::items)
    }

    /// Returns the full path of a field for diagnostics. `rest` is the path relative to the manifest's body.
    pub(super) fn path(&self, rest: &str) -> String {
        self.parsed.path_of(rest)
    }

    /// Reports a mistake at the node `at`. If `at` is `None` because the field is missing, the mistake is
    /// reported at the manifest's body.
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
