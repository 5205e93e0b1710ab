//! Checks whether the declared instruments could ever supply the readings that the requirements need.

use super::compiler::Compiler;
use super::instruments::Resolved;
use crate::catalogue::PluginInfo;
use crate::diagnostic::{Code, quote};
use crate::plan::ANY_QUANTITY;
use crate::spec::{
    Axiom, Falsification, Instrument, MAX_HISTORY, Manifest, Method, Requirement, SETTLING_ROUNDS, Subject,
    WrittenExecution,
};
use crate::tree::At;

/// Returns whether a requirement may judge readings of this instrument, directly or through a derived quantity.
pub(super) fn may_cover(
    manifest: &Manifest,
    requirement: &Requirement,
    instrument: &Instrument,
    plugin: &PluginInfo,
) -> bool {
    let may_give = declares(plugin, &requirement.quantity)
        || declares(plugin, ANY_QUANTITY)
        || manifest.derived.iter().any(|derived| derived.quantity == requirement.quantity);
    may_give && (requirement.instruments.is_empty() || requirement.instruments.contains(&instrument.id))
}

impl<'a> Compiler<'a> {
    /// Checks the manifest's requirements and derived quantities against what its instruments can measure.
    pub(super) fn questions(&mut self, resolved: &Resolved) {
        self.limits_as_axioms();
        self.settling();
        // If an instrument is unresolved, we cannot know what it would have measured.
        if resolved.is_empty() || resolved.iter().any(Option::is_none) {
            return;
        }
        let plugins: Vec<&PluginInfo> = resolved.iter().flatten().map(AsRef::as_ref).collect();
        self.names_of_variables(&plugins);
        self.derived_quantities(&plugins);
        let manifest = self.manifest;
        let listed = self.field(&[Manifest::REQUIREMENTS]);
        // The parsed manifest omits invalid requirements. If any were omitted, the indexes differ from the
        // text, and a requirement cannot be located.
        if listed.map_or(0, |list| list.items().len()) != manifest.requirements.len() {
            return;
        }
        for (index, requirement) in manifest.requirements.iter().enumerate() {
            let at = listed.and_then(|list| list.item(index));
            self.requirement(at, &format!("requirements[{index}]"), requirement, &plugins);
        }
        self.unwatched(&plugins);
    }

    /// Warns about a continuous instrument that no requirement covers, if the manifest has any requirements.
    fn unwatched(&mut self, plugins: &[&PluginInfo]) {
        let manifest = self.manifest;
        for (index, (instrument, plugin)) in manifest.instruments.iter().zip(plugins).enumerate() {
            let covers = |requirement: &Requirement| may_cover(manifest, requirement, instrument, plugin);
            if instrument.probe_interval.is_some()
                && !manifest.requirements.is_empty()
                && !manifest.requirements.iter().any(covers)
            {
                let at = self.field(&[Manifest::INSTRUMENTS]).and_then(|list| list.item(index));
                let message = format!(
                    "no requirement covers {}, so it has no limits and raises no alarm",
                    quote(&instrument.id)
                );
                let help =
                    "add it to the `instruments` of a requirement, or write a requirement for it".to_owned();
                self.complain(
                    at,
                    &format!("instruments[{index}]"),
                    Code::UnwatchedInstrument,
                    message,
                    Some(help),
                );
            }
        }
    }

    fn requirement(&mut self, at: Option<At<'a>>, path: &str, asked: &Requirement, plugins: &[&PluginInfo]) {
        let quantity_at = at.and_then(|at| at.get(Requirement::QUANTITY));
        let manifest = self.manifest;
        let derived = manifest.derived.iter().find(|derived| derived.quantity == asked.quantity);
        let variable = self.variables().find(|(name, _)| *name == asked.quantity);
        let own_unit = derived.map(|derived| derived.unit.as_str()).or(variable.map(|(_, unit)| unit));
        if let Some(within) = &asked.within {
            self.within(at, path, within, asked.unit.as_deref().or(own_unit));
        }
        if let Some(own_unit) = own_unit {
            let mut ids: Vec<&str> = manifest.instruments.iter().map(|one| one.id.as_str()).collect();
            ids.retain(|id| {
                asked.instruments.is_empty() || asked.instruments.iter().any(|listed| listed == id)
            });
            self.times_at_points(at, path, &ids);
            let unit = asked.unit.as_deref().unwrap_or(own_unit);
            if let Err(reason) = self.catalogue.check_conversion(own_unit, unit) {
                let message = format!("{} has another unit: {reason}", quote(&asked.quantity));
                let unit_at = at.and_then(|at| at.get(Requirement::UNIT));
                self.complain(unit_at, &format!("{path}.unit"), Code::ImpossibleRequirement, message, None);
            }
            return;
        }
        let instruments = self.manifest.instruments.iter().zip(plugins);
        let mut measuring: Vec<(&str, &PluginInfo)> = instruments
            .filter(|(instrument, _)| {
                asked.instruments.is_empty() || asked.instruments.contains(&instrument.id)
            })
            .filter(|(_, plugin)| declares(plugin, &asked.quantity) || declares(plugin, ANY_QUANTITY))
            .map(|(instrument, plugin)| (instrument.id.as_str(), *plugin))
            .collect();
        if measuring.is_empty() {
            let message = format!(
                "no {} instrument measures {}, so the requirement could never be decided",
                if asked.instruments.is_empty() { "declared" } else { "listed" },
                quote(&asked.quantity)
            );
            self.complain(
                quantity_at,
                &format!("{path}.quantity"),
                Code::ImpossibleRequirement,
                message,
                None,
            );
            return;
        }
        if let Some(unit) = &asked.unit {
            let foreign = measuring
                .iter()
                .flat_map(|(_, plugin)| &plugin.quantities)
                .filter(|declared| declared.name == asked.quantity)
                .find_map(|declared| self.catalogue.check_conversion(&declared.unit, unit).err());
            if let Some(reason) = foreign {
                let message = format!("{} has another unit: {reason}", quote(&asked.quantity));
                let unit_at = at.and_then(|at| at.get(Requirement::UNIT));
                self.complain(unit_at, &format!("{path}.unit"), Code::ImpossibleRequirement, message, None);
            }
        }
        let members = measuring.iter().map(|(id, _)| self.members_of(id).len()).sum();
        self.times_at_points(at, path, &Vec::from_iter(measuring.iter().map(|(id, _)| *id)));
        // An instrument that is only set, such as a supply, gives no readings that could be judged.
        measuring.retain(|(id, _)| !asked.instruments.is_empty() || !self.is_only_set(id));
        if asked.of.is_none() && measuring.len() > 1 {
            let message = format!(
                "{} instruments may measure {}, and the requirement does not say of whom it must hold",
                measuring.len(),
                quote(&asked.quantity)
            );
            let help = "write `of: each_instrument` where they stand at different places, `of: consensus` where they \
                        measure the same, or list one of them under `instruments`";
            self.complain(at, path, Code::MissingField, message, Some(help.to_owned()));
        }
        self.quorum(at, path, asked, members);
        let undeclared = measuring.iter().any(|(_, plugin)| !declares(plugin, &asked.quantity));
        if asked.instruments.is_empty() && undeclared && measuring.len() > 1 {
            let message = format!(
                "parameters decide what some instruments measure, so one that is silent cannot be missed for {}",
                quote(&asked.quantity)
            );
            let ids: Vec<&str> = measuring.iter().map(|(id, _)| *id).collect();
            let help = format!("list those that measure it, as `instruments: [{}]`", ids.join(", "));
            self.complain(at, path, Code::UnlistedInstruments, message, Some(help));
        }
    }

    /// Reports a consensus requirement that has too few instruments for its method to tolerate `max_faulty`
    /// faulty ones.
    fn quorum(&mut self, at: Option<At<'a>>, path: &str, asked: &Requirement, measuring: usize) {
        let arbitration = &self.manifest.arbitration;
        let needed = arbitration.method.instruments_needed(arbitration.max_faulty);
        if asked.of != Some(Subject::Consensus) || measuring as u64 >= needed {
            return;
        }
        let message = format!(
            "a consensus with max_faulty {} needs at least {needed} instruments, and {measuring} may measure {}",
            arbitration.max_faulty,
            quote(&asked.quantity)
        );
        let help = Some("declare more instruments, or lower `arbitration.max_faulty`".to_owned());
        self.complain(at, path, Code::ImpossibleRequirement, message, help);
    }

    /// Warns about a limit that is written as an axiom. An axiom only excludes impossible readings. It does
    /// not check whether a quantity stayed within limits.
    fn limits_as_axioms(&mut self) {
        let manifest = self.manifest;
        let axioms = self.field(&[Manifest::FALSIFICATION, Falsification::AXIOMS]);
        if axioms.map_or(0, |list| list.items().len()) != manifest.falsification.axioms.len() {
            return;
        }
        for (index, axiom) in manifest.falsification.axioms.iter().enumerate() {
            let Axiom::Bounds { quantity, unit, min, max } = axiom else { continue };
            let is_asked = manifest.requirements.iter().any(|asked| asked.quantity == *quantity)
                || manifest.belief.as_ref().is_some_and(|belief| belief.quantity == *quantity);
            let says_only_the_sign = *min == Some(0.0) && max.is_none();
            if is_asked || says_only_the_sign {
                continue;
            }
            let message = format!(
                "this excludes readings of {} beyond the bounds; it does not ask whether they stayed within them",
                quote(quantity)
            );
            let mut bounds = unit.as_ref().map(|unit| format!(", unit: {unit}")).unwrap_or_default();
            for (name, bound) in [("min", min), ("max", max)] {
                bounds += &bound.map(|bound| format!(", {name}: {bound}")).unwrap_or_default();
            }
            if manifest.instruments.len() > 1 {
                bounds += ", of: each_instrument";
            }
            let help = format!(
                "if that is the question, write it under `requirements`: {{ id: limits, quantity: {quantity}{bounds} }}"
            );
            let at = axioms.and_then(|list| list.item(index));
            self.complain(
                at,
                &format!("falsification.axioms[{index}]"),
                Code::LimitAsAxiom,
                message,
                Some(help),
            );
        }
    }

    /// Reports a mistake if `execution.history` is so short that readings would be dropped while an axiom can
    /// still exclude them.
    fn settling(&mut self) {
        let history = self.manifest.execution.history;
        let needed = self.manifest.history_needed();
        if u64::from(history) >= needed {
            return;
        }
        let message =
            format!("a history of {history} rounds forgets readings before the axioms have judged them");
        let at = self.field(&[Manifest::EXECUTION, WrittenExecution::HISTORY]);
        let help = Some(match needed <= u64::from(MAX_HISTORY) {
            true => format!("write `history: {needed}` or more"),
            false => format!("{needed} would be needed; shorten `frozen`, or observe at a longer interval"),
        });
        self.complain(at, "execution.history", Code::HistoryTooShort, message, help);
    }
}

impl Manifest {
    /// Returns the number of rounds that a continuous inquiry must keep in its history. A reading must stay
    /// there until no axiom can exclude it any more. The result is twice the number of rounds that this
    /// takes, because half of the history may be summarized at once.
    pub(crate) fn history_needed(&self) -> u64 {
        let intervals = || self.instruments.iter().filter_map(|instrument| instrument.probe_interval);
        let (Some(shortest), Some(longest)) = (intervals().min(), intervals().max()) else { return 0 };
        if self.requirements.is_empty() && self.belief.is_none() {
            return 0;
        }
        let frozen = self.falsification.axioms.iter().filter_map(|axiom| match axiom {
            Axiom::Frozen { longest, .. } => Some(*longest),
            _ => None,
        });
        let settling = longest * u64::from(SETTLING_ROUNDS);
        // An interval of zero is reported as a mistake elsewhere but still reaches this code, so avoid
        // dividing by zero.
        let longest_wait = frozen.max().unwrap_or_default().max(settling);
        2 * longest_wait.as_nanos().div_ceil(shortest.as_nanos().max(1))
    }
}

fn declares(plugin: &PluginInfo, quantity: &str) -> bool {
    plugin.quantities.iter().any(|declared| declared.name == quantity)
}

impl Method {
    /// Returns how many instruments the method needs in order to tolerate `faulty` faulty instruments, which
    /// may report arbitrary values. A majority must be correct, or more than two thirds for Brooks-Iyengar
    /// fusion.
    pub fn instruments_needed(self, faulty: u32) -> u64 {
        let faulty = u64::from(faulty);
        if self == Self::BrooksIyengar { 3 * faulty + 1 } else { 2 * faulty + 1 }
    }
}
