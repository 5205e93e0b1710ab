//! Expands the manifest's steps and plain phases into the steps of the plan.

use std::collections::{HashMap, HashSet};

use serde_json::Value;

use super::compiler::{Compiler, MAX_EDGES, MAX_PARAMETERS_MIB};
use super::order::{Cycle, Disorder, Rank, Unit, arrange};
use super::work::Work;
use crate::diagnostic::{Code, quote};
use crate::path::Key;
use crate::placeholder;
use crate::plan::{Action, PlannedStep, memory_of};
use crate::spec::{ANSWER, Expectation, MAX_STEPS, Manifest, Phase, Protocol, ProtocolKind, Step};
use crate::tree::At;

/// A step of the manifest or a phase given as a plain name.
#[derive(Clone, Copy)]
struct Source<'a> {
    phase: &'a Phase,
    phase_index: usize,
    /// The step with its position in the phase.
    step: Option<(usize, &'a Step)>,
    work: Work,
    /// The index of the point among the points of all phases, if the phase has `for_each`.
    point: Option<usize>,
}

impl Source<'_> {
    fn name(&self) -> &str {
        self.step.map_or(&self.phase.name, |(_, step)| &step.name)
    }

    fn path(&self) -> String {
        let phase = format!("protocol.phases[{}]", self.phase_index);
        match self.step {
            Some((index, _)) => format!("{phase}.steps[{index}]"),
            None => phase,
        }
    }

    /// Returns whether the step prepares the later steps of its point.
    fn prepares(&self) -> bool {
        // A question with limits is a test, like a measurement.
        let is_request = self.work == Work::Ask && self.step.is_some_and(|(_, step)| step.expect.is_empty());
        is_request
            || self.work == Work::Observe { counts: false }
            || self.step.is_some_and(|(_, step)| step.stable.is_some())
    }

    /// The instrument that the step names, if any.
    fn instrument(&self) -> Option<&str> {
        self.step.and_then(|(_, step)| step.instrument.as_deref())
    }
}

/// Returns a planned step that has the options of `step`, but no name, action or order yet.
fn step_template(step: &Step, work: Work, is_repeatable: bool) -> PlannedStep {
    // Destructure every field, so that a new field cannot be forgotten here. The ignored fields determine the
    // planned step's name, action and order.
    let Step {
        break_on_failure: _,
        repeatable: _,
        wait,
        stable,
        name: _,
        kind: _,
        instrument: _,
        parameters: _,
        depends_on: _,
        ask: _,
        answer: _,
        expect,
    } = step;
    let is_cleanup = work == Work::Cleanup;
    let mut expect = expect.clone();
    if step.answer.is_some() && expect.iter().all(|(quantity, _)| quantity != ANSWER) {
        // A check without limits gives the answer its row in the results.
        expect.push((ANSWER.to_owned(), Expectation::default()));
    }
    PlannedStep {
        break_on_failure: step.stops_on_failure() && !is_cleanup,
        at_most_once: !is_repeatable && work.calls_instruments() && !is_cleanup,
        wait: *wait,
        stable: stable.clone(),
        is_cleanup,
        follows_cleanup: work == Work::AskAfterCleanup,
        answer: step.asked_value(),
        expect,
        ..PlannedStep::default()
    }
}

/// Makes the questions wait for the cleanup that are written after it, and after all calls of instruments.
fn postpone_last_questions(sources: &mut [Source<'_>]) {
    if !sources.iter().any(|source| source.work == Work::Cleanup) {
        return;
    }
    let end_of_calls =
        sources.iter().rposition(|source| source.work.calls_instruments()).map_or(0, |last| last + 1);
    let others = sources
        .iter()
        .enumerate()
        .filter(|(index, source)| *index < end_of_calls || source.work != Work::Ask);
    let awaited: HashSet<&String> =
        others.filter_map(|(_, source)| source.step).flat_map(|(_, step)| &step.depends_on).collect();
    for source in sources[end_of_calls..].iter_mut().rev().filter(|source| source.work == Work::Ask) {
        if source.step.is_some_and(|(_, step)| awaited.contains(&step.name)) {
            break;
        }
        source.work = Work::AskAfterCleanup;
    }
}

impl<'a> Compiler<'a> {
    /// The steps of the plan; `None` if they cannot be put in order, or if the manifest has errors.
    pub(super) fn steps(&mut self) -> Option<Vec<PlannedStep>> {
        let mut sources = self.sources();
        postpone_last_questions(&mut sources);
        for source in &sources {
            self.note_ignored(source);
        }
        self.note_late(&sources);
        self.note_conditional_cleanups(&sources);
        if !self.check_size(&sources) {
            return None;
        }
        let sources = self.at_points(&sources);
        let units = self.units_to_order(&sources);
        let arranged = match arrange(&units, self.manifest.protocol.kind) {
            Ok(arranged) => arranged,
            Err(disorder) => {
                self.disorder(&sources, disorder);
                return None;
            }
        };
        // A manifest with errors gets no plan, so skip building the steps, of which there may be many.
        if self.diagnostics.has_errors() || self.parsed.diagnostics.has_errors() {
            return None;
        }
        let mut steps = Vec::new();
        let mut after = arranged.after.into_iter();
        let mut needs = arranged.needs.into_iter();
        let mut owners = Vec::new();
        // For each step of the manifest, the position at which its expansion first began.
        let mut first_positions = HashMap::new();
        for &unit in &arranged.units {
            let source = &sources[unit];
            let template = match source.step {
                Some((_, step)) => step_template(step, source.work, self.is_repeatable(step)),
                None => PlannedStep::default(),
            };
            let place = (source.phase_index, source.step.map(|(index, _)| index));
            let first = *first_positions.entry(place).or_insert(steps.len());
            let sends = source.step.map(|(_, step)| self.sent_readings(step)).unwrap_or_default();
            let is_repeated = first < steps.len();
            for (part, (name, action)) in self.expand(source).into_iter().enumerate() {
                owners.push(unit);
                let mut needs = needs.next().unwrap_or_default();
                if template.is_cleanup {
                    // The host's own work protects nothing, and is not done before a cleanup if the inquiry ends early.
                    needs.retain(|needed| sources[owners[*needed]].work.is_on_bench());
                }
                steps.push(PlannedStep {
                    name,
                    phase: source.phase.name.clone(),
                    action,
                    after: after.next().unwrap_or_default(),
                    needs,
                    point: source.point,
                    sends: sends.clone(),
                    repeats: if is_repeated { Some(first + part) } else { None },
                    ..template.clone()
                });
            }
        }
        self.unique(&sources, &steps, &owners).then_some(steps)
    }

    /// Repeats the steps of each phase with `for_each`, once for each of its points.
    fn at_points(&self, sources: &[Source<'a>]) -> Vec<Source<'a>> {
        let mut repeated = Vec::new();
        for phase in sources.chunk_by(|one, other| one.phase_index == other.phase_index) {
            let points = self.points_of_phase(phase[0].phase_index);
            if points.is_empty() {
                repeated.extend_from_slice(phase);
            }
            for point in points {
                repeated.extend(phase.iter().map(|source| Source { point: Some(point), ..*source }));
            }
        }
        repeated
    }

    /// Returns whether the manifest runs once, and has inputs, points, checks, a question or a cleanup.
    ///
    /// [`Plan::is_procedure`](crate::plan::Plan::is_procedure) cannot be used here, because the plan does not exist yet.
    /// That function also counts a step with `commands`. This one must not, because such a manifest may have been
    /// written for an earlier release, and its steps must keep their dependencies.
    pub(super) fn is_one_time_procedure(&self) -> bool {
        let mut steps = self.manifest.protocol.phases.iter().flat_map(|phase| phase.steps.iter().flatten());
        self.manifest.instruments.iter().all(|instrument| instrument.probe_interval.is_none())
            && (!self.manifest.inputs.is_empty()
                || !self.points.is_empty()
                || steps.any(|step| {
                    matches!(Work::of_step(step), Work::Ask | Work::Cleanup)
                        || !step.expect.is_empty()
                        || !self.sent_readings(step).is_empty()
                }))
    }

    /// Returns the unit of each source, with the sources that it depends on.
    fn units_to_order(&self, sources: &[Source<'a>]) -> Vec<Unit> {
        let mut named: HashMap<&str, Vec<usize>> = HashMap::new();
        for (index, source) in sources.iter().enumerate().filter(|(_, source)| source.step.is_some()) {
            named.entry(source.name()).or_default().push(index);
        }
        let mut units = Vec::new();
        let mut last_preparation: Option<usize> = None;
        let mut last_outside_points: Option<usize> = None;
        let is_ordered_procedure =
            self.manifest.protocol.kind == ProtocolKind::Sequential && self.is_one_time_procedure();
        for (index, source) in sources.iter().enumerate() {
            let is_same_point =
                |other: &usize| source.point.is_some() && sources[*other].point == source.point;
            let mut after = Vec::new();
            for name in source.step.iter().flat_map(|(_, step)| self.needed_steps(step)) {
                // Within a sweep, a name means the step of the same point. Elsewhere it means all its repetitions.
                let candidates = named.get(name.as_str()).map_or(&[][..], Vec::as_slice);
                match candidates.iter().copied().find(is_same_point) {
                    Some(own) => after.push(own),
                    None => after.extend(candidates),
                }
            }
            // If a point could not be prepared, its readings would belong to another setpoint, so they are skipped.
            after.extend(last_preparation.filter(is_same_point));
            // A preparation outside the points, such as a current limit, protects all steps after it.
            if is_ordered_procedure && source.work.rank() == Rank::Observe {
                after.extend(last_outside_points);
            }
            if source.prepares() && source.point.is_some() {
                last_preparation = Some(index);
            } else if source.prepares() {
                last_outside_points = Some(index);
            }
            units.push(Unit {
                rank: source.work.rank(),
                phase: source.phase_index,
                parts: self.parts(source),
                after,
            });
        }
        units
    }

    /// Returns the number of plan steps that `source` expands to at one point.
    fn parts(&self, source: &Source<'_>) -> usize {
        match (source.work.calls_instruments(), source.instrument()) {
            (true, None) => self.members.iter().map(Vec::len).sum(),
            (true, Some(id)) => self.members_of(id).len(),
            (false, _) => 1,
        }
    }

    fn sources(&mut self) -> Vec<Source<'a>> {
        let mut sources = Vec::new();
        for (phase_index, phase) in self.manifest.protocol.phases.iter().enumerate() {
            match &phase.steps {
                Some(steps) => sources.extend(steps.iter().enumerate().map(|(index, step)| Source {
                    phase,
                    phase_index,
                    step: Some((index, step)),
                    work: Work::of_step(step),
                    point: None,
                })),
                None => {
                    let (work, known) = Work::of_phase(&phase.name);
                    if !known && !phase.name.is_empty() {
                        self.unknown_phase(phase_index, &phase.name);
                    }
                    sources.push(Source { phase, phase_index, step: None, work, point: None });
                }
            }
        }
        sources
    }

    fn unknown_phase(&mut self, index: usize, name: &str) {
        let message = format!("the phase {} has no steps and no meaning of its own", quote(name));
        let known = ["initialization", "execution", "analysis", "reporting", "cleanup"];
        let help = format!("{}, or give it steps", crate::text_rule::suggest(name, known));
        let at = self.field(&[Manifest::PROTOCOL, Protocol::PHASES]).and_then(|phases| phases.item(index));
        self.complain(at, &format!("protocol.phases[{index}]"), Code::UnknownPhase, message, Some(help));
    }

    /// Returns the node of a step or a plain phase in the manifest.
    fn at(&self, source: &Source<'_>) -> Option<At<'a>> {
        let phase = self.field(&[Manifest::PROTOCOL, Protocol::PHASES])?.item(source.phase_index)?;
        match source.step {
            Some((index, _)) => phase.get(Phase::STEPS)?.item(index),
            None => Some(phase),
        }
    }

    /// Warn of fields that have no effect on this kind of step.
    fn note_ignored(&mut self, source: &Source<'a>) {
        let Some((_, step)) = source.step else { return };
        let what = match source.work {
            Work::Observe { .. } => return,
            Work::Cleanup => return self.note_ignored_in_cleanup(source, step),
            Work::Close if step.instrument.is_some() || !step.parameters.is_empty() => {
                let message =
                    "this cleanup step sends nothing, because it lacks `instrument` or `parameters`"
                        .to_owned();
                let help =
                    r#"give it both, such as `instrument: supply, parameters: { commands: ["OUTP OFF"] }`"#;
                // Earlier releases ignored both fields, so a manifest that means no device only gets a warning.
                let means_device = step.parameters.contains_key("commands") || self.is_one_time_procedure();
                let code = if means_device { Code::Conflict } else { Code::IgnoredField };
                let at = self.at(source);
                return self.complain(at, &source.path(), code, message, Some(help.to_owned()));
            }
            Work::Ask | Work::AskAfterCleanup => "a question",
            Work::SelfTest => "a calibration",
            Work::Analyze => "an analysis of the host",
            Work::Report => "a reporting step",
            Work::Close => "a cleanup step",
        };
        if !step.parameters.is_empty() {
            self.ignored(source, Step::PARAMETERS, &format!("{what} takes no parameters"));
        }
        if step.instrument.is_some() && source.work != Work::SelfTest {
            self.ignored(
                source,
                Step::INSTRUMENT,
                &format!("{what} is the host's work and asks no instrument"),
            );
        }
        if step.break_on_failure && !source.work.is_on_bench() {
            self.ignored(
                source,
                Step::BREAK_ON_FAILURE,
                &format!("{what} calls no instrument, so it never fails"),
            );
        }
        if step.repeatable == Some(false) && source.work != Work::SelfTest {
            self.ignored(
                source,
                Step::REPEATABLE,
                &format!("{what} is the host's work and calls no instrument"),
            );
        }
    }

    fn note_ignored_in_cleanup(&mut self, source: &Source<'a>, step: &Step) {
        if step.parameters.get("commands").and_then(Value::as_array).is_some_and(Vec::is_empty) {
            let message = "this cleanup step sends nothing, because `commands` is empty".to_owned();
            let help = r#"list the commands that make the device safe, such as `["OUTP OFF"]`"#.to_owned();
            self.complain(self.at(source), &source.path(), Code::Conflict, message, Some(help));
        }
        if step.repeatable == Some(false) {
            self.ignored(source, Step::REPEATABLE, "a cleanup is repeated until it is known to have run");
        }
        if step.break_on_failure {
            self.ignored(
                source,
                Step::BREAK_ON_FAILURE,
                "a failed cleanup holds back only the cleanup steps that name it in `depends_on`",
            );
        }
    }

    /// Warns about a cleanup that depends on a step of the test, because any early end then holds it back.
    fn note_conditional_cleanups(&mut self, sources: &[Source<'a>]) {
        let of_test =
            sources.iter().filter(|source| source.work.is_on_bench() && source.work != Work::Cleanup);
        let of_test: HashSet<&str> = of_test.map(Source::name).collect();
        for source in sources.iter().filter(|source| source.work == Work::Cleanup) {
            let mut needed = source.step.iter().flat_map(|(_, step)| &step.depends_on);
            let Some(needed) = needed.find(|name| of_test.contains(name.as_str())) else { continue };
            let message = format!("this cleanup is not sent if {} fails or is never reached", quote(needed));
            let help = "if it must always be sent, leave `depends_on` out; a cleanup runs last in any case";
            let at = self.at(source).and_then(|step| step.get(Step::DEPENDS_ON));
            let path = format!("{}.{}", source.path(), Step::DEPENDS_ON);
            self.complain(at, &path, Code::ConditionalCleanup, message, Some(help.to_owned()));
        }
    }

    fn ignored(&mut self, source: &Source<'a>, field: Key, why: &str) {
        let at = self.at(source).and_then(|step| step.get(field));
        let path = format!("{}.{field}", source.path());
        let message = format!("{} has no effect: {why}", quote(field.name()));
        self.complain(at, &path, Code::IgnoredField, message, Some("leave it out".to_owned()));
    }

    /// Warns about analysis, reporting and cleanup steps that are listed before steps that they must wait
    /// for.
    fn note_late(&mut self, sources: &[Source<'a>]) {
        let kind = self.manifest.protocol.kind;
        if !matches!(kind, ProtocolKind::Sequential | ProtocolKind::Hybrid) {
            return;
        }
        // Walk backwards, and compare each step's rank with the lowest rank among the steps that the protocol
        // runs after it.
        let mut lowest_after = Rank::Close;
        let mut lowest_in_phase = Rank::Close;
        let mut phase = usize::MAX;
        for source in sources.iter().rev() {
            if kind == ProtocolKind::Sequential || source.phase_index != phase {
                lowest_after = lowest_after.min(lowest_in_phase);
                lowest_in_phase = Rank::Close;
                phase = source.phase_index;
            }
            if source.work == Work::AskAfterCleanup {
                continue;
            }
            let rank = source.work.rank();
            if rank > lowest_after {
                let message = format!(
                    "{} runs later than it stands: after every step that it works on",
                    quote(source.name())
                );
                let help = "put it behind the steps that observe; analysis, reporting and cleanup come last, in this order";
                let at = self.at(source);
                self.complain(at, &source.path(), Code::LateStep, message, Some(help.to_owned()));
            }
            lowest_in_phase = lowest_in_phase.min(rank);
        }
    }

    fn disorder(&mut self, sources: &[Source<'a>], disorder: Disorder) {
        match disorder {
            Disorder::TooManyEdges(edges) => {
                let message = format!(
                    "the steps of the plan would have {edges} dependencies; at most {MAX_EDGES} are accepted"
                );
                let help = "between two phases of many parallel steps put one with a single step, or use fewer steps in a phase";
                let at = self.field(&[Manifest::PROTOCOL, Protocol::PHASES]);
                self.complain(at, "protocol.phases", Code::PlanTooLarge, message, Some(help.to_owned()));
            }
            Disorder::Cycles(cycles) => {
                for cycle in cycles {
                    self.cycle(sources, &cycle);
                }
            }
        }
    }

    fn cycle(&mut self, sources: &[Source<'a>], cycle: &Cycle) {
        /// The maximum number of names shown for a long cycle.
        const MOST: usize = 20;
        let (first, second, message, help) = match cycle {
            Cycle::Declared(members) => {
                let mut names: Vec<&str> =
                    members.iter().take(MOST).map(|&unit| sources[unit].name()).collect();
                if members.len() > MOST {
                    names.push("…");
                }
                names.push(sources[members[0]].name());
                let message = format!("steps wait for each other: {}", names.join(" → "));
                (
                    members[0],
                    members[1 % members.len()],
                    message,
                    "take one of these dependencies out".to_owned(),
                )
            }
            &Cycle::AgainstProtocol(unit, before) => {
                let name = sources[unit].name();
                let other = sources[before].name();
                let message = format!("steps wait for each other: {name} → {other} → {name}");
                let help = if sources[before].work.rank() > sources[unit].work.rank() {
                    format!(
                        "{} is the host's work on what was observed and runs after {}",
                        quote(other),
                        quote(name)
                    )
                } else {
                    let kind = match self.manifest.protocol.kind {
                        ProtocolKind::Sequential => "sequential",
                        ProtocolKind::Hybrid => "hybrid",
                        ProtocolKind::Parallel | ProtocolKind::Dag => "this",
                    };
                    format!(
                        "in a {kind} protocol {} runs after {}; put it before, or use `type: dag`",
                        quote(other),
                        quote(name)
                    )
                };
                (unit, before, message, help)
            }
        };
        let wanted = sources[second].name();
        let list = self.at(&sources[first]).and_then(|step| step.get(Step::DEPENDS_ON));
        let index = list.and_then(|list| list.items().position(|at| at.text() == Some(wanted)));
        let at = list.and_then(|list| list.item(index.unwrap_or_default()));
        let path = format!("{}.depends_on[{}]", sources[first].path(), index.unwrap_or_default());
        self.complain(at, &path, Code::DependencyCycle, message, Some(help));
    }

    /// Reports an error if the expanded steps would be too many or too large. Returns whether they fit.
    fn check_size(&mut self, sources: &[Source<'a>]) -> bool {
        let mut steps = 0_usize;
        let mut memory = 0_usize;
        for source in sources {
            let repetitions = self.points_of_phase(source.phase_index).len().max(1);
            let parts = self.parts(source).saturating_mul(repetitions);
            let parameters = source.step.and_then(|(_, step)| serde_json::to_vec(&step.parameters).ok());
            steps = steps.saturating_add(parts);
            memory = memory.saturating_add(memory_of(&parameters.unwrap_or_default()).saturating_mul(parts));
        }
        let message = match memory >> 20 {
            _ if steps > MAX_STEPS => {
                format!("the plan would have {steps} steps; at most {MAX_STEPS} are accepted")
            }
            mib if mib > MAX_PARAMETERS_MIB => {
                format!(
                    "the parameters of the steps would take {mib} MiB of memory; at most {MAX_PARAMETERS_MIB} are accepted"
                )
            }
            _ => return true,
        };
        let help = "a step without `instrument` becomes one for each instrument".to_owned();
        let phases = self.field(&[Manifest::PROTOCOL, Protocol::PHASES]);
        self.complain(phases, "protocol.phases", Code::PlanTooLarge, message, Some(help));
        false
    }

    /// Returns the name and action of each plan step that `source` expands to.
    fn expand(&self, source: &Source<'a>) -> Vec<(String, Action)> {
        let step = source.step.map(|(_, step)| step);
        let observe = |instrument: &str, counts: bool| Action::Observe {
            instrument: instrument.into(),
            parameters: self.step_parameters(step, instrument, source.point),
            counts,
        };
        let action = |instrument: &str| match source.work {
            Work::SelfTest => Action::SelfTest { instrument: instrument.into() },
            Work::Observe { counts } => observe(instrument, counts),
            Work::Cleanup => observe(instrument, false),
            Work::Ask | Work::AskAfterCleanup => {
                let question = step.and_then(|step| step.ask.as_deref()).unwrap_or_default();
                Action::Ask { question: placeholder::fill_text(question, &self.values_at(source.point)) }
            }
            Work::Analyze => Action::Analyze,
            Work::Report => Action::Report,
            Work::Close => Action::Close,
        };
        let name = &match source.point {
            Some(point) => format!("{}[{}]", source.name(), point + 1),
            None => source.name().to_owned(),
        };
        let ids = match (source.work.calls_instruments(), source.instrument()) {
            (true, None) => self.members.iter().flatten().map(|member| member.id.as_str()).collect(),
            (true, Some(id)) => self.members_of(id),
            (false, _) => return vec![(name.to_owned(), action(""))],
        };
        match ids.as_slice() {
            [only] if source.instrument().is_some() => vec![(name.to_owned(), action(only))],
            _ => ids.into_iter().map(|id| (format!("{name}/{id}"), action(id))).collect(),
        }
    }

    /// Check that step names are still unique after expansion, which appends the instrument's id.
    fn unique(&mut self, sources: &[Source<'a>], steps: &[PlannedStep], owners: &[usize]) -> bool {
        let mut seen = HashSet::with_capacity(steps.len());
        let mut unique = true;
        let mut told = HashSet::new();
        for (step, &owner) in steps.iter().zip(owners) {
            if !seen.insert(step.name.as_str()) {
                unique = false;
                if told.insert(owner) {
                    let source = &sources[owner];
                    let message = format!("the plan has two steps of the name {}", quote(&step.name));
                    let help = "a step without `instrument` and a plain phase become one step for each instrument, named `name/id`";
                    let at = self.at(source);
                    self.complain(at, &source.path(), Code::DuplicateName, message, Some(help.to_owned()));
                }
            }
        }
        unique
    }
}
