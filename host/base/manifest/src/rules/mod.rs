//! Checks how values fit together: names are unique, references resolve, and ranges are not empty.

mod access;
mod belief;
mod certificates;
mod databases;
mod execution;
mod labels;
mod monitoring;
mod procedure;
mod requirements;
mod site;
mod sweeps;

use std::collections::{BTreeMap, BTreeSet, HashMap};

use crate::declare::Declared;
use crate::diagnostic::{Code, Diagnostic, Diagnostics, nearest, quote};
use crate::path::{Key, Path};
use crate::pattern;
use crate::spec::{
    Analysis, Arbitration, Axiom, Calibration, CalibrationPoint, Engine, Falsification, Instrument,
    MAX_INSTRUMENTS, Manifest, Method, Phase, Protocol, Reporting, StatisticalTest, Step, Substrate,
    WrittenArbitration, WrittenSubstrate,
};
use crate::text_rule::suggest;
use crate::tree::At;

/// The maximum combined number of artifacts and visualizations of an inquiry.
pub const MAX_REPORTS: usize = 64;
/// The maximum number of destinations. It is limited because all reports are sent to all destinations at
/// once.
const MAX_DESTINATIONS: usize = 16;

/// Checks the body of a manifest.
pub(crate) struct Rules<'a> {
    pub(crate) manifest: &'a Manifest,
    pub(crate) diagnostics: &'a mut Diagnostics,
}

impl<'m> Rules<'m> {
    pub(crate) fn check(&mut self, body: At<'_>, path: &Path<'_>) {
        self.instruments(body, path);
        self.protocol(body, path);
        self.procedure(body, path);
        if let Some(axioms) = body.at(&[Manifest::FALSIFICATION, Falsification::AXIOMS]) {
            let path = path.field(Manifest::FALSIFICATION);
            let path = path.field(Falsification::AXIOMS);
            for (index, axiom) in axioms.items().enumerate() {
                self.range(axiom, Axiom::MIN, Axiom::MAX, &path.index(index));
            }
        }
        if let Some(at) = body.get(Manifest::ARBITRATION) {
            self.arbitration(at, &path.field(Manifest::ARBITRATION));
        }
        self.pushed(body, path);
        self.database_options(body, path);
        self.execution(body, path);
        self.site(body, path);
        self.reports(body, path);
        self.destinations(body, path);
        self.capabilities(body, Manifest::CAPABILITIES, path);
        self.labels(body, path);
        for (index, instrument) in body.items_of(Manifest::INSTRUMENTS).enumerate() {
            let path = path.field(Manifest::INSTRUMENTS);
            self.capabilities(instrument, Instrument::CAPABILITIES, &path.index(index));
            self.labels(instrument, &path.index(index));
        }
        self.requirements(body, path);
        self.monitoring(body, path);
        self.calibrations(body, path);
        self.calibration_certificates(body, path);
        if let Some(at) = body.get(Manifest::BELIEF) {
            self.belief(at, &path.field(Manifest::BELIEF));
        }
        if let Some(tests) = body.at(&[Manifest::ANALYSIS, Analysis::STATISTICAL]) {
            let path = path.field(Manifest::ANALYSIS);
            let path = path.field(Analysis::STATISTICAL);
            for (index, test) in tests.items().enumerate() {
                self.groups(test, StatisticalTest::GROUPS, &path.index(index));
            }
        }
    }

    fn push(&mut self, at: At<'_>, code: Code, path: &Path<'_>, message: String, help: Option<String>) {
        self.diagnostics.push(Diagnostic::new(at.source(), code, at.span(), path, message).maybe_help(help));
    }

    fn duplicate(&mut self, at: At<'_>, first: At<'_>, path: &Path<'_>, what: &str, name: &str) {
        let found = Diagnostic::new(
            at.source(),
            Code::DuplicateName,
            at.span(),
            path,
            format!("the {what} {} is given twice", quote(name)),
        );
        self.diagnostics.push(found.help(format!("give each {what} once")).related(
            at.source(),
            first.span(),
            "first given here",
        ));
    }

    fn instruments(&mut self, body: At<'_>, path: &Path<'_>) {
        let Some(list) = body.get(Manifest::INSTRUMENTS) else { return };
        let path = path.field(Manifest::INSTRUMENTS);
        let mut seen: HashMap<&str, At<'_>> = HashMap::new();
        for (index, instrument) in list.items().enumerate() {
            let Some(id_at) = instrument.get(Instrument::ID) else { continue };
            let Some(id) = id_at.text() else { continue };
            if id == "consensus" {
                self.push(
                    id_at,
                    Code::Conflict,
                    &path.index(index).field(Instrument::ID),
                    "no instrument can be called `consensus`: findings call so what all instruments say together".to_owned(),
                    Some("name it after the device or its place".to_owned()),
                );
            }
            match seen.get(id) {
                Some(first) => {
                    self.duplicate(
                        id_at,
                        *first,
                        &path.index(index).field(Instrument::ID),
                        "instrument id",
                        id,
                    );
                }
                None => {
                    seen.insert(id, id_at);
                }
            }
        }
    }

    /// Returns whether every declared instrument has an id. If an instrument lacks its id, a reference to an
    /// unknown id is probably meant for that instrument, so it is not reported as a second mistake.
    fn instruments_are_named(&self) -> bool {
        self.manifest.instruments.iter().all(|instrument| !instrument.id.is_empty())
    }

    fn reference(&mut self, at: At<'_>, path: &Path<'_>) {
        let Some(id) = at.text() else { return };
        let declared = || self.manifest.instruments.iter().map(|instrument| instrument.id.as_str());
        if declared().any(|declared| declared == id) || !self.instruments_are_named() {
            return;
        }
        let help = match self.manifest.instruments.is_empty() {
            true => "declare it under `instruments`".to_owned(),
            false => suggest(id, declared()),
        };
        self.push(
            at,
            Code::UnknownInstrument,
            path,
            format!("no instrument has the id {}", quote(id)),
            Some(help),
        );
    }

    fn protocol(&mut self, body: At<'_>, path: &Path<'_>) {
        let Some(phases) = body.at(&[Manifest::PROTOCOL, Protocol::PHASES]) else { return };
        let path = path.field(Manifest::PROTOCOL);
        let path = path.field(Protocol::PHASES);
        let mut names: BTreeMap<&str, At<'_>> = BTreeMap::new();
        for (index, phase) in phases.items().enumerate() {
            let path = path.index(index);
            for (index, step) in phase.items_of(Phase::STEPS).enumerate() {
                let Some((at, name)) = step.get(Step::NAME).and_then(|at| Some((at, at.text()?))) else {
                    continue;
                };
                let steps = path.field(Phase::STEPS);
                let path = steps.index(index);
                match names.get(name) {
                    Some(first) => self.duplicate(at, *first, &path.field(Step::NAME), "step name", name),
                    None => {
                        names.insert(name, at);
                    }
                }
            }
        }
        for (index, phase) in phases.items().enumerate() {
            let path = path.index(index);
            let path = path.field(Phase::STEPS);
            for (index, step) in phase.items_of(Phase::STEPS).enumerate() {
                let path = path.index(index);
                if let Some(instrument) = step.get(Step::INSTRUMENT) {
                    self.reference(instrument, &path.field(Step::INSTRUMENT));
                }
                self.dependencies(step, &path, &names);
            }
        }
    }

    fn dependencies(&mut self, step: At<'_>, path: &Path<'_>, names: &BTreeMap<&str, At<'_>>) {
        let Some(list) = step.get(Step::DEPENDS_ON) else { return };
        let path = path.field(Step::DEPENDS_ON);
        for (index, at) in list.items().enumerate() {
            let Some(name) = at.text() else { continue };
            if names.contains_key(name) {
                continue;
            }
            let help = (!self.diagnostics.are_many()).then(|| {
                nearest(name, names.keys().copied()).map_or_else(
                    || "write the name of a step of this manifest".to_owned(),
                    |near| format!("did you mean {}?", quote(near)),
                )
            });
            let message = format!("no step has the name {}", quote(name));
            self.push(at, Code::UnknownDependency, &path.index(index), message, help);
        }
    }

    /// Checks that the field `min_key` is not greater than the field `max_key`, if the object has both.
    fn range(&mut self, at: At<'_>, min_key: Key, max_key: Key, path: &Path<'_>) {
        let (Some(min_at), Some(max_at)) = (at.get(min_key), at.get(max_key)) else { return };
        let (Some(min), Some(max)) = (min_at.number(), max_at.number()) else { return };
        if min > max {
            let found = Diagnostic::new(
                at.source(),
                Code::Conflict,
                max_at.span(),
                path.field(max_key),
                format!("max {max} is below min {min}; nothing lies between them"),
            );
            self.diagnostics.push(found.related(at.source(), min_at.span(), "min is here"));
        }
    }

    fn arbitration(&mut self, at: At<'_>, path: &Path<'_>) {
        let arbitration = &self.manifest.arbitration;
        if let (Some(engine), Some(method)) =
            (at.get(WrittenArbitration::ENGINE), at.get(Arbitration::METHOD))
            && Engine::read(engine).is_some()
            && arbitration.method != Method::default()
        {
            let message = "`engine` stands for the default method, but `method` names another, which is used"
                .to_owned();
            let help = format!("leave `engine` out beside `method: {}`", method.text().unwrap_or_default());
            self.push(
                engine,
                Code::IgnoredField,
                &path.field(WrittenArbitration::ENGINE),
                message,
                Some(help),
            );
        }
        let Some(faulty_at) = at.get(Arbitration::MAX_FAULTY) else { return };
        let needed = arbitration.method.instruments_needed(arbitration.max_faulty);
        let declared = self.manifest.instruments.len() as u64;
        // A file pattern may expand to any number of instruments, so the number is checked only if no source
        // has a pattern.
        let is_pattern =
            |source: &Substrate| matches!(source, Substrate::File { path, .. } if pattern::is_pattern(path));
        if declared < needed && declared > 0 && !self.manifest.sources().any(is_pattern) {
            let method = at.get(Arbitration::METHOD).and_then(At::text).unwrap_or("mandel_paule");
            let message = format!(
                "{method} with max_faulty {} needs at least {needed} instruments; {declared} declared",
                arbitration.max_faulty
            );
            let help = "declare more instruments, or lower max_faulty".to_owned();
            self.push(
                faulty_at,
                Code::TooFewInstruments,
                &path.field(Arbitration::MAX_FAULTY),
                message,
                Some(help),
            );
        }
    }

    /// Checks the `push` sources. Pushed data arrive during the inquiry, so only repeatedly observed
    /// instruments can read them. Rows are sent to the inquiry as a whole, so all of its `push` sources must
    /// be identical.
    fn pushed(&mut self, body: At<'_>, path: &Path<'_>) {
        let manifest = self.manifest;
        let substrate = path.field(Manifest::SUBSTRATE);
        let instruments = path.field(Manifest::INSTRUMENTS);
        let mut first = None;
        let mut check = |source: Option<&'m Substrate>, owner: Option<At<'_>>, key: Key, path: &Path<'_>| {
            let Some(source @ Substrate::Push { .. }) = source else { return };
            let Some(at) = owner.and_then(|owner| owner.at(&[key, Substrate::TAG])) else { return };
            let reads = |instrument: &Instrument| {
                instrument.probe_interval.is_some() && manifest.source_of(instrument) == Some(source)
            };
            let (message, help) = if *first.get_or_insert(source) != source {
                (
                    "an inquiry has only one source of the type `push`",
                    "write the same parameters in each of them",
                )
            } else if !manifest.instruments.iter().any(reads) {
                (
                    "nobody reads what is pushed: no instrument has a probeInterval",
                    "give the instruments that read it one, as `probeInterval: 10s`",
                )
            } else {
                return;
            };
            self.push(
                at,
                Code::Conflict,
                &path.field(key).field(Substrate::TAG),
                message.to_owned(),
                Some(help.to_owned()),
            );
        };
        check(
            manifest.substrate.as_ref(),
            body.get(Manifest::SUBSTRATE),
            WrittenSubstrate::SOURCE,
            &substrate,
        );
        let declared = body.items_of(Manifest::INSTRUMENTS);
        for (index, (instrument, at)) in
            manifest.instruments.iter().zip(declared).take(MAX_INSTRUMENTS).enumerate()
        {
            check(instrument.source.as_ref(), Some(at), Instrument::SOURCE, &instruments.index(index));
        }
    }

    fn destinations(&mut self, body: At<'_>, path: &Path<'_>) {
        let Some(list) = body.at(&[Manifest::REPORTING, Reporting::DESTINATIONS]) else { return };
        if list.items().count() > MAX_DESTINATIONS {
            let message = format!("there are more than {MAX_DESTINATIONS} destinations");
            let help = "write the reports to one place, and copy them from there".to_owned();
            self.push(
                list,
                Code::OutOfRange,
                &path.field(Manifest::REPORTING).field(Reporting::DESTINATIONS),
                message,
                Some(help),
            );
        }
    }

    /// Checks the number of reports. Each artifact and each chart becomes a report, and the record of an
    /// inquiry holds at most [`MAX_REPORTS`] of them.
    fn reports(&mut self, body: At<'_>, path: &Path<'_>) {
        let lists =
            [[Manifest::REPORTING, Reporting::ARTIFACTS], [Manifest::ANALYSIS, Analysis::VISUALIZATIONS]];
        let mut left = MAX_REPORTS;
        for [section, name] in lists {
            let Some(list) = body.at(&[section, name]) else { continue };
            let count = list.items().count();
            if count > left {
                let message =
                    format!("there are more than {MAX_REPORTS} artifacts and visualizations in all");
                let help = "leave some out, or ask for them in an inquiry of their own".to_owned();
                self.push(list, Code::OutOfRange, &path.field(section).field(name), message, Some(help));
                return;
            }
            left -= count;
        }
    }

    fn calibrations(&mut self, body: At<'_>, path: &Path<'_>) {
        let Some(list) = body.get(Manifest::INSTRUMENTS) else { return };
        let path = path.field(Manifest::INSTRUMENTS);
        for (index, instrument) in list.items().enumerate() {
            let Some(at) = instrument.get(Instrument::CALIBRATIONS) else { continue };
            let path = path.index(index);
            let path = path.field(Instrument::CALIBRATIONS);
            if at.is_list() {
                let mut seen = BTreeSet::new();
                for (index, one) in at.items().enumerate() {
                    let path = path.index(index);
                    // The quantity of a file is known only after the file is read.
                    let has_file = one.get(Calibration::FILE).is_some();
                    if !has_file && !seen.insert(one.get(Calibration::QUANTITY).and_then(At::text)) {
                        let message = "there is another calibration for this quantity".to_owned();
                        let help = Some("name the `quantity` of each, and give each once".to_owned());
                        self.push(one, Code::DuplicateName, &path, message, help);
                    }
                    self.calibration(one, &path);
                }
            } else {
                self.calibration(at, &path);
            }
        }
    }

    fn calibration(&mut self, at: At<'_>, path: &Path<'_>) {
        if at.get(Calibration::FILE).is_some() {
            return self.calibration_from_file(at, path);
        }
        let mut shown = BTreeSet::new();
        for (index, point) in at.items_of(Calibration::POINTS).enumerate() {
            let Some((at, value)) = point.get(CalibrationPoint::AT).and_then(|at| Some((at, at.number()?)))
            else {
                continue;
            };
            if !shown.insert(value.to_bits()) {
                let path = path.field(Calibration::POINTS);
                let path = path.index(index);
                let message = format!("there is another correction at {value}");
                self.push(at, Code::DuplicateName, &path.field(CalibrationPoint::AT), message, None);
            }
        }
        if let Some(drift) = at.get(Calibration::DRIFT_PER_YEAR)
            && at.get(Calibration::DATE).is_none()
        {
            let message =
                "nobody knows how far it has drifted without the `date` of the calibration".to_owned();
            let help = Some("add `date`".to_owned());
            self.push(drift, Code::MissingField, &path.field(Calibration::DRIFT_PER_YEAR), message, help);
        }
    }

    /// Checks that every instrument in the list `field` is declared, and is listed only once.
    fn groups(&mut self, owner: At<'_>, field: Key, path: &Path<'_>) {
        let Some(groups) = owner.get(field) else { return };
        let path = path.field(field);
        let mut seen = BTreeSet::new();
        for (index, group) in groups.items().enumerate() {
            self.reference(group, &path.index(index));
            // A duplicate instrument's readings would count twice, and the result would look more certain
            // than it is.
            if let Some(id) = group.text()
                && !seen.insert(id)
            {
                let message = format!("the instrument {} is given twice", quote(id));
                let help = Some("give each instrument once".to_owned());
                self.push(group, Code::DuplicateName, &path.index(index), message, help);
            }
        }
    }
}
