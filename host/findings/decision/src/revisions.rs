//! Combines the revisions of a manifest into one plan, for a record during which the manifest was edited. An
//! edit affects only the parts that it changes, and only from the time of the edit.
//!
//! A requirement that was changed is split into two parts, each covering its own time. An instrument whose
//! calibration or interval changed is split in the same way. The second part starts with the allowance time
//! that the first part has already used. Everything else continues across the edit.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use inquisitor_manifest::plan::{Action, Plan, PlannedInstrument};
use inquisitor_manifest::spec::{Arbitration, Axiom, Calibration, Derived, Requirement, Subject, Substrate};
use inquisitor_model::subject::{Instruments as _, PRIME};
use inquisitor_values::{InstrumentId, SubjectName, TimeSpan, Timestamp};

/// For each requirement and instrument, the time during which the requirement applied to the instrument.
pub type Stints = BTreeMap<String, BTreeMap<String, Range<Timestamp>>>;

/// An earlier version of an instrument or a requirement.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Revision {
    /// The version under which the readings of an earlier system are judged.
    Imported,
    /// The version that the edit with this number has replaced. The numbers count from 1.
    BeforeEdit(usize),
}

impl Revision {
    /// Returns the name of this version of `id`. `is_declared` tells the ids of all revisions, which keep their names.
    pub fn name(self, id: &str, is_declared: impl Fn(&str) -> bool) -> String {
        let mut name = match self {
            Self::Imported => format!("{id} (imported)"),
            Self::BeforeEdit(number) => format!("{id} (before edit {number})"),
        };
        while is_declared(&name) {
            name.push(PRIME);
        }
        name
    }
}

/// Returns the name that a subject has after an edit. A new instrument may have taken the name of a channel.
pub fn name_after_edit(before: &Plan, after: &Plan, name: &str) -> SubjectName {
    let subject = before.subject(name);
    subject.channel.map_or_else(|| name.into(), |channel| after.channel_name(subject.instrument, channel))
}

/// A plan that an edit replaced.
#[derive(Debug, Clone, PartialEq)]
pub struct Replaced {
    /// The plan.
    pub plan: Plan,
    /// The time of the edit.
    pub until: Timestamp,
}

/// The information about a manifest's revisions that the combined plan does not hold. Empty if there was no
/// edit.
#[derive(Debug, Clone)]
pub struct Edits {
    /// The earlier plans, oldest first.
    pub replaced: Vec<Replaced>,
    /// The time in which each requirement applied to each instrument.
    pub stints: Stints,
}

impl Edits {
    /// The value for a plan that was never edited.
    pub const NONE: Self = Self { replaced: Vec::new(), stints: Stints::new() };
}

/// All revisions of a manifest, merged into one plan.
#[derive(Debug, Clone)]
pub struct Combined {
    /// The newest plan, with the instruments and requirements of the earlier ones.
    pub plan: Plan,
    /// The instrument ids under which earlier readings of edited instruments are judged, oldest first. An
    /// entry `(id, until, other)` means that the readings of `id` before the time `until` belong to the
    /// instrument `other`.
    pub renamed: Vec<(String, Timestamp, String)>,
    /// The edits between the revisions.
    pub edits: Edits,
    /// For each requirement, the earlier plan whose axioms, arbitration and formulas apply to it. There is an
    /// entry only if these differ from the newest plan's.
    pub(crate) rules: BTreeMap<String, Plan>,
}

/// The settings that the decision on a requirement depends on. They do not include the calibration of an
/// instrument that is judged on its own.
#[derive(PartialEq)]
pub(crate) struct Terms<'p> {
    asked: Requirement,
    axioms: Vec<&'p Axiom>,
    /// The arbitration and the formulas, if the judged value is a consensus or a derived quantity.
    combination: Option<(&'p Arbitration, &'p [Derived])>,
    members: Vec<(&'p InstrumentId, Setup<'p>)>,
}

/// The settings of an instrument that the decision rule depends on: its calibrations and its probe interval.
type Setup<'p> = (&'p [Calibration], Option<TimeSpan>);

fn setup(instrument: &PlannedInstrument) -> Setup<'_> {
    (&instrument.calibrations, instrument.probe_interval)
}

impl<'p> Terms<'p> {
    pub(crate) fn of(plan: &'p Plan, asked: &'p Requirement) -> Self {
        let is_derived = plan.derived.iter().any(|derived| derived.quantity == asked.quantity);
        let is_joint = asked.of == Some(Subject::Consensus) || (is_derived && asked.of.is_none());
        let applies =
            |axiom: &&Axiom| is_derived || axiom.quantity().is_none_or(|quantity| quantity == asked.quantity);
        Self {
            asked: Requirement {
                instruments: Vec::new(),
                of: None,
                alarm: None,
                warning: None,
                ..asked.clone()
            },
            axioms: plan.falsification.axioms.iter().filter(applies).collect(),
            combination: (is_joint || is_derived).then_some((&plan.arbitration, &plan.derived)),
            members: covered(plan, asked).filter(|_| is_joint).map(|(id, one)| (id, setup(one))).collect(),
        }
    }
}

fn covered<'p>(
    plan: &'p Plan,
    asked: &'p Requirement,
) -> impl Iterator<Item = (&'p InstrumentId, &'p PlannedInstrument)> {
    plan.instruments.iter().filter(|(id, _)| {
        asked.instruments.is_empty() || asked.instruments.iter().any(|listed| listed == *id)
    })
}

/// Whether an instrument has the same calibration and interval in two plans.
pub(crate) fn is_calibrated_alike(before: &Plan, after: &Plan, id: &str) -> bool {
    before.instruments.get(id).map(setup) == after.instruments.get(id).map(setup)
}

/// Whether an instrument reads the same values, in the same units, in two plans.
pub fn reads_alike(before: &Plan, after: &Plan, id: &str) -> bool {
    let (Some(old), Some(new)) = (before.instruments.get(id), after.instruments.get(id)) else {
        return false;
    };
    let [old_units, new_units] = [(before, old), (after, new)]
        .map(|(plan, instrument)| plan.source_of(instrument)?.parameters().get("units"));
    old.plugin == new.plugin && old.selects_alike(new) && old_units == new_units && before.site == after.site
}

/// Returns whether an instrument reads the very same rows in two plans, so that what it has delivered is still known.
pub fn reads_same_rows(before: &Plan, after: &Plan, id: &str) -> bool {
    reads_alike(before, after, id) && before.source_of_id(id) == after.source_of_id(id)
}

/// Returns whether an instrument has the same source after an edit, and so the same sensors. Instruments share the columns of
/// their pushes and streams, and one that is added or removed for another instrument changes nothing.
pub fn keeps_source(before: &Plan, after: &Plan, id: &str) -> bool {
    let [before, after] = [before, after].map(|plan| {
        let mut source = plan.source_of_id(id)?.clone();
        if let Substrate::Push { parameters } | Substrate::Stream { parameters, .. } = &mut source {
            parameters.remove("types");
        }
        Some(source)
    });
    before == after
}

/// Whether two instruments read the same value of the same pushed or published messages.
pub fn reads_same_probe(one: (&Plan, &str), other: (&Plan, &str)) -> bool {
    let [one, other] = [one, other].map(|(plan, id)| {
        let instrument = plan.instruments.get(id)?;
        let parameters = &instrument.parameters;
        let source = plan.source_of(instrument).filter(|source| source.is_read_once())?;
        let topics = source.parameters().get("topics");
        Some((source.authority(), topics, parameters.get("where"), parameters.get("value")?))
    });
    one.is_some() && one == other
}

/// Returns the instrument with which `id` has swapped probes in an edit, if both read messages.
pub fn swapped_with<'p>(before: &'p Plan, after: &Plan, id: &str) -> Option<&'p InstrumentId> {
    let gets_probe_of = |new: &str, old: &str| reads_same_probe((after, new), (before, old));
    let reads_messages = after.source_of(after.instruments.get(id)?)?.is_read_once();
    if !reads_messages || !before.instruments.contains_key(id) || gets_probe_of(id, id) {
        return None;
    }
    before
        .instruments
        .keys()
        .find(|other| gets_probe_of(id, other.as_str()) && gets_probe_of(other.as_str(), id))
}

/// Like [`swapped_with`], but also returns the step that read the probe before the swap.
pub fn earlier_reader<'p>(before: &'p Plan, after: &Plan, id: &str) -> Option<(&'p InstrumentId, &'p str)> {
    let other = swapped_with(before, after, id)?;
    let mut polled = before.steps.iter().filter(|step| before.probe_interval(step).is_some());
    let step = polled.find(|step| step.action.instrument() == Some(other.as_str()))?;
    Some((other, &step.name))
}

impl Combined {
    /// Merges the newest plan with the earlier plans in `replaced`, which are ordered oldest first.
    pub fn of(newest: &Plan, replaced: &[Replaced]) -> Self {
        Self::merge(newest, replaced, Revision::BeforeEdit)
    }

    /// Like [`Self::of`], for a record that begins with imported readings of these instruments. The watch itself began
    /// at `began`.
    ///
    /// The import counts as a revision before the first. That revision has no calibrations, accuracies or probe
    /// intervals, because another system took the readings.
    pub fn with_import(
        newest: &Plan,
        replaced: &[Replaced],
        instruments: &BTreeSet<&str>,
        began: Timestamp,
    ) -> Self {
        let mut plan = replaced.first().map_or(newest, |first| &first.plan).clone();
        // An instrument that was added later takes its definition from the newest plan.
        for id in instruments {
            if let Some(added) = newest.instruments.get(*id).filter(|_| !plan.instruments.contains_key(*id)) {
                plan.instruments.insert((*id).into(), added.clone());
                plan.steps
                    .extend(newest.steps.iter().filter(|step| step.action.instrument() == Some(id)).cloned());
                let own = |asked: &&Requirement| asked.instruments == [*id];
                plan.requirements.extend(newest.requirements.iter().filter(own).cloned());
            }
        }
        // An instrument without an import stays, so that the missing readings are seen.
        for instrument in plan.instruments.values_mut() {
            instrument.calibrations.clear();
            instrument.parameters.remove("accuracy");
            instrument.probe_interval = None;
        }
        let mut all = vec![Replaced { plan, until: began }];
        all.extend_from_slice(replaced);
        Self::merge(
            newest,
            &all,
            |edit| {
                if edit == 1 { Revision::Imported } else { Revision::BeforeEdit(edit - 1) }
            },
        )
    }

    /// `revision` says which version was in force before an edit, whose number counts from 1.
    fn merge(newest: &Plan, replaced: &[Replaced], revision: impl Fn(usize) -> Revision) -> Self {
        let edits = Edits { replaced: replaced.to_vec(), stints: Stints::new() };
        let mut all = Self { plan: newest.clone(), renamed: Vec::new(), edits, rules: BTreeMap::new() };
        if replaced.is_empty() {
            return all;
        }
        all.plan.requirements.clear();
        // Go from the newest plan to the oldest, so that the newest version of an instrument or requirement
        // keeps the id without a suffix.
        let (mut names, mut positions) = (BTreeMap::<&str, String>::new(), BTreeMap::<&str, usize>::new());
        let plan_at = |at: usize| replaced.get(at).map_or(newest, |one| &one.plan);
        let plans = || (0..=replaced.len()).map(plan_at);
        let instrument_ids: BTreeSet<&str> =
            plans().flat_map(|plan| plan.instruments.keys()).map(InstrumentId::as_str).collect();
        let requirement_ids: BTreeSet<&str> =
            plans().flat_map(|plan| &plan.requirements).map(|asked| asked.id.as_str()).collect();
        for at in (0..=replaced.len()).rev() {
            let plan = plan_at(at);
            let next = plan_at(at + 1);
            let end = |at: usize| replaced.get(at).map_or(Timestamp::MAX, |one| one.until);
            let time = at.checked_sub(1).map_or(Timestamp::MIN, end)..end(at);
            for id in plan
                .instruments
                .keys()
                .filter(|id| at == replaced.len() || !is_calibrated_alike(plan, next, id))
            {
                let mut name = id.to_string();
                if names.contains_key(id.as_str()) {
                    name = revision(at + 1).name(id, |name| instrument_ids.contains(name));
                    all.plan.earlier.instruments.insert(name.clone(), id.to_string());
                }
                if at < replaced.len() {
                    all.add_instrument(plan, id, &name, time.end);
                }
                names.insert(id, name);
            }
            for asked in &plan.requirements {
                let goes_on = next
                    .requirements
                    .iter()
                    .any(|own| own.id == asked.id && Terms::of(next, own) == Terms::of(plan, asked));
                let known = positions.get(asked.id.as_str()).copied();
                let position = known.filter(|_| goes_on).unwrap_or_else(|| {
                    let mut name = asked.id.clone();
                    if known.is_some() {
                        name = revision(at + 1).name(&asked.id, |name| requirement_ids.contains(name));
                        all.plan.earlier.requirements.insert(name.clone(), asked.id.clone());
                    }
                    all.add_requirement(plan, asked, name, time.end)
                });
                positions.insert(&asked.id, position);
                all.cover(position, asked, covered(plan, asked).map(|(id, _)| &names[id.as_str()]), &time);
            }
        }
        all.renamed.reverse();
        all
    }

    fn add_instrument(&mut self, plan: &Plan, id: &str, name: &str, until: Timestamp) {
        let mut instrument = PlannedInstrument {
            source: plan.source_of(&plan.instruments[id]).cloned(),
            ..plan.instruments[id].clone()
        };
        // Add an `until` parameter only to make the parameters differ. Otherwise this instrument would count
        // as a duplicate of the instrument that replaced it.
        instrument.parameters.insert("until".to_owned(), inquisitor_model::format::time(until).into());
        self.plan.instruments.insert(name.into(), instrument);
        for mut step in plan.steps.iter().filter(|step| step.action.instrument() == Some(id)).cloned() {
            if let Action::Observe { instrument, .. } = &mut step.action {
                *instrument = name.into();
                (step.after, step.needs) = Default::default();
                self.plan.steps.push(step);
            }
        }
        if name != id {
            self.renamed.push((id.to_owned(), until, name.to_owned()));
        }
    }

    /// Adds a requirement that applies only before `until`, and returns its position.
    fn add_requirement(&mut self, plan: &Plan, asked: &Requirement, id: String, until: Timestamp) -> usize {
        let [own, newest] =
            [plan, &self.plan].map(|plan| (&plan.falsification, &plan.arbitration, &plan.derived));
        if own != newest {
            self.rules.insert(id.clone(), plan.clone());
        }
        let until = Some(asked.until.unwrap_or(Timestamp::MAX).min(until - TimeSpan::NANOSECOND));
        self.plan.requirements.push(Requirement { id, until, ..asked.clone() });
        self.plan.requirements.len() - 1
    }

    /// Extends the requirement at `position` backwards to cover `time`, the range in which one revision was
    /// in force. `names` lists the instruments that the requirement applied to in that revision.
    fn cover<'n>(
        &mut self,
        position: usize,
        asked: &Requirement,
        names: impl Iterator<Item = &'n String>,
        time: &Range<Timestamp>,
    ) {
        let whole = &mut self.plan.requirements[position];
        let stints = self.edits.stints.entry(whole.id.clone()).or_default();
        names.for_each(|name| stints.entry(name.clone()).or_insert(time.clone()).start = time.start);
        let is_listed = !(whole.instruments.is_empty() || asked.instruments.is_empty());
        whole.instruments = stints.keys().filter(|_| is_listed).cloned().collect();
        whole.from = asked.from.max(Some(time.start));
    }

    /// Returns for each instrument the times of the edits that may have changed its channels, in order.
    pub(crate) fn channel_edits(&self) -> BTreeMap<String, Vec<Timestamp>> {
        let replaced = &self.edits.replaced;
        let mut all: BTreeMap<String, Vec<Timestamp>> = BTreeMap::new();
        for (position, Replaced { plan: before, until }) in replaced.iter().enumerate() {
            let after = replaced.get(position + 1).map_or(&self.plan, |next| &next.plan);
            for (id, old) in &before.instruments {
                if after.instruments.get(id).is_some_and(|new| {
                    new.digest != old.digest
                        || new.parameters != old.parameters
                        || !keeps_source(before, after, id)
                }) {
                    all.entry(id.to_string()).or_default().push(*until);
                }
            }
        }
        all
    }

    /// Returns the plans to evaluate. Together they contain each requirement once, with the axioms,
    /// arbitration and formulas that applied in its time. If there were edits, each requirement gets its own
    /// plan. The plans are in reverse order of the requirements, so that the earlier part of an edited
    /// requirement comes before the later part. A plan without a wanted requirement is left out.
    pub(crate) fn parts(&self, is_wanted: impl Fn(&Requirement) -> bool) -> impl Iterator<Item = Plan> {
        let all = self.plan.requirements.rchunks(if self.edits.stints.is_empty() { usize::MAX } else { 1 });
        all.filter(move |asked| asked.iter().any(&is_wanted)).map(|asked| {
            let rules = self.rules.get(&asked[0].id).unwrap_or(&self.plan);
            Plan {
                requirements: asked.to_vec(),
                falsification: rules.falsification.clone(),
                arbitration: rules.arbitration.clone(),
                derived: rules.derived.clone(),
                ..self.plan.clone()
            }
        })
    }
}
