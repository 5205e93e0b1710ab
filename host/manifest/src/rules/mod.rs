//! Checks how values fit together: names are unique, references lead somewhere, ranges are not empty.

mod belief;
mod monitoring;
mod requirements;

use std::collections::{BTreeMap, BTreeSet, HashMap};

use crate::diagnostic::{Code, Diagnostic, Diagnostics, nearest, quote};
use crate::pattern;
use crate::spec::header_fault;
use crate::spec::{Instrument, MAX_INSTRUMENTS, Manifest, Method, Substrate};
use crate::text_rule::suggest;
use crate::tree::{At, Path};

/// Artifacts and visualizations of an inquiry, together.
pub const MAX_REPORTS: usize = 64;
/// All reports go to all destinations at once.
const MAX_DESTINATIONS: usize = 16;

/// Judges a body.
pub(crate) struct Rules<'a> {
    pub(crate) manifest: &'a Manifest,
    pub(crate) diagnostics: &'a mut Diagnostics,
}

impl<'m> Rules<'m> {
    pub(crate) fn check(&mut self, body: At<'_>, path: &Path<'_>) {
        self.instruments(body, path);
        self.protocol(body, path);
        if let Some(axioms) = body.at(&["falsification", "axioms"]) {
            let path = path.key("falsification");
            let path = path.key("axioms");
            for (index, axiom) in axioms.items().enumerate() {
                self.range(axiom, &path.index(index));
            }
        }
        if let Some(at) = body.get("arbitration") {
            self.arbitration(at, &path.key("arbitration"));
        }
        self.pushed(body, path);
        if let Some(history) = body.at(&["execution", "history"]) {
            let path = path.key("execution");
            self.history(history, &path.key("history"));
        }
        self.reports(body, path);
        self.destinations(body, path);
        self.added_headers(body, path);
        self.trusted(body, path);
        for (index, instrument) in body.get("instruments").into_iter().flat_map(At::items).enumerate() {
            let path = path.key("instruments");
            let path = path.index(index);
            self.added_headers(instrument, &path);
            self.trusted(instrument, &path);
        }
        self.requirements(body, path);
        self.monitoring(body, path);
        self.calibrations(body, path);
        if let Some(at) = body.get("belief") {
            self.belief(at, &path.key("belief"));
        }
        if let Some(tests) = body.at(&["analysis", "statistical"]) {
            let path = path.key("analysis");
            let path = path.key("statistical");
            for (index, test) in tests.items().enumerate() {
                self.groups(test, "groups", &path.index(index));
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
        let Some(list) = body.get("instruments") else { return };
        let path = path.key("instruments");
        let mut seen: HashMap<&str, At<'_>> = HashMap::new();
        for (index, instrument) in list.items().enumerate() {
            let Some(id_at) = instrument.get("id") else { continue };
            let Some(id) = id_at.text() else { continue };
            if id == "consensus" {
                self.push(
                    id_at,
                    Code::Conflict,
                    &path.index(index).key("id"),
                    "no instrument can be called `consensus`: findings call so what all instruments say together".to_owned(),
                    Some("name it after the device or its place".to_owned()),
                );
            }
            match seen.get(id) {
                Some(first) => {
                    self.duplicate(id_at, *first, &path.index(index).key("id"), "instrument id", id);
                }
                None => {
                    seen.insert(id, id_at);
                }
            }
        }
    }

    /// Whether every declared instrument has a name. Otherwise an unknown reference probably means the nameless one,
    /// and is no second mistake.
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
        let Some(phases) = body.at(&["protocol", "phases"]) else { return };
        let path = path.key("protocol");
        let path = path.key("phases");
        let mut names: BTreeMap<&str, At<'_>> = BTreeMap::new();
        for (index, phase) in phases.items().enumerate() {
            let path = path.index(index);
            for (index, step) in phase.get("steps").into_iter().flat_map(At::items).enumerate() {
                let Some((at, name)) = step.get("name").and_then(|at| Some((at, at.text()?))) else {
                    continue;
                };
                let steps = path.key("steps");
                let path = steps.index(index);
                match names.get(name) {
                    Some(first) => self.duplicate(at, *first, &path.key("name"), "step name", name),
                    None => {
                        names.insert(name, at);
                    }
                }
            }
        }
        for (index, phase) in phases.items().enumerate() {
            let path = path.index(index);
            let path = path.key("steps");
            for (index, step) in phase.get("steps").into_iter().flat_map(At::items).enumerate() {
                let path = path.index(index);
                if let Some(instrument) = step.get("instrument") {
                    self.reference(instrument, &path.key("instrument"));
                }
                self.dependencies(step, &path, &names);
            }
        }
    }

    fn dependencies(&mut self, step: At<'_>, path: &Path<'_>, names: &BTreeMap<&str, At<'_>>) {
        let Some(list) = step.get("depends_on") else { return };
        let path = path.key("depends_on");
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

    /// If an object has `min` and `max`, `min` must not be above `max`.
    fn range(&mut self, at: At<'_>, path: &Path<'_>) {
        let (Some(min_at), Some(max_at)) = (at.get("min"), at.get("max")) else { return };
        let (Some(min), Some(max)) = (min_at.number(), max_at.number()) else { return };
        if min > max {
            let found = Diagnostic::new(
                at.source(),
                Code::Conflict,
                max_at.span(),
                path.key("max"),
                format!("max {max} is below min {min}; nothing lies between them"),
            );
            self.diagnostics.push(found.related(at.source(), min_at.span(), "min is here"));
        }
    }

    fn arbitration(&mut self, at: At<'_>, path: &Path<'_>) {
        let arbitration = &self.manifest.arbitration;
        if let (Some(engine), Some(method)) = (at.get("engine"), at.get("method"))
            && engine.text() == Some("hermeneutic")
            && arbitration.method != Method::default()
        {
            let message = "`engine` stands for the default method, but `method` names another, which is used"
                .to_owned();
            let help = format!("leave `engine` out beside `method: {}`", method.text().unwrap_or_default());
            self.push(engine, Code::IgnoredField, &path.key("engine"), message, Some(help));
        }
        let Some(faulty_at) = at.get("max_faulty") else { return };
        let needed = arbitration.method.instruments_needed(arbitration.max_faulty);
        let declared = self.manifest.instruments.len() as u64;
        // A pattern stands for any number of instruments.
        let is_pattern =
            |source: &Substrate| matches!(source, Substrate::File { path, .. } if pattern::is_pattern(path));
        if declared < needed && declared > 0 && !self.manifest.sources().any(is_pattern) {
            let method = at.get("method").and_then(At::text).unwrap_or("mandel_paule");
            let message = format!(
                "{method} with max_faulty {} needs at least {needed} instruments; {declared} declared",
                arbitration.max_faulty
            );
            let help = "declare more instruments, or lower max_faulty".to_owned();
            self.push(faulty_at, Code::TooFewInstruments, &path.key("max_faulty"), message, Some(help));
        }
    }

    /// Pushed data arrive during the inquiry, so only instruments that are observed again and again can read them.
    /// Rows are sent to the inquiry as a whole, so all its sources of this type must be the same.
    fn pushed(&mut self, body: At<'_>, path: &Path<'_>) {
        let manifest = self.manifest;
        let (substrate, instruments) = (path.key("substrate"), path.key("instruments"));
        let mut first = None;
        let mut check = |source: Option<&'m Substrate>, owner: Option<At<'_>>, path: &Path<'_>| {
            let Some(source @ Substrate::Push { .. }) = source else { return };
            let Some(at) = owner.and_then(|owner| owner.at(&["source", "type"])) else { return };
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
                &path.key("source").key("type"),
                message.to_owned(),
                Some(help.to_owned()),
            );
        };
        check(manifest.substrate.as_ref(), body.get("substrate"), &substrate);
        let declared = body.get("instruments").into_iter().flat_map(At::items);
        for (index, (instrument, at)) in
            manifest.instruments.iter().zip(declared).take(MAX_INSTRUMENTS).enumerate()
        {
            check(instrument.source.as_ref(), Some(at), &instruments.index(index));
        }
    }

    fn history(&mut self, at: At<'_>, path: &Path<'_>) {
        if self.manifest.instruments.iter().any(|instrument| instrument.probe_interval.is_some()) {
            return;
        }
        let message =
            "`history` has no effect: no instrument has a probeInterval, so every step is observed once"
                .to_owned();
        let help = "leave it out, or give an instrument a probeInterval".to_owned();
        self.push(at, Code::IgnoredField, path, message, Some(help));
    }

    /// `trust` must hold the certificate itself, not the name of its file.
    fn trusted(&mut self, granted: At<'_>, path: &Path<'_>) {
        let path = path.key("capabilities");
        for protocol in ["http", "tcp"] {
            let Some(list) = granted.at(&["capabilities", protocol]) else { continue };
            let path = path.key(protocol);
            for (index, grant) in list.items().enumerate() {
                let (trust, identity) = (grant.get("trust"), grant.get("identity"));
                let path = path.index(index);
                if let Some(trust) = trust
                    && !trust.text().is_some_and(|text| text.contains("-----BEGIN CERTIFICATE-----"))
                {
                    let help =
                        "paste what the file holds, from `-----BEGIN CERTIFICATE-----` on, below `trust: |`"
                            .to_owned();
                    let message = "`trust` holds no certificate (PEM)".to_owned();
                    self.push(trust, Code::InvalidValue, &path.key("trust"), message, Some(help));
                }
                if let Some(tls) = grant.get("tls").filter(|tls| tls.boolean() == Some(false))
                    && trust.or(identity).is_some()
                {
                    let message = "certificates are for TLS, and `tls: false` goes without".to_owned();
                    let help = "leave one of them out".to_owned();
                    self.push(tls, Code::Conflict, &path.key("tls"), message, Some(help));
                }
            }
        }
    }

    /// Headers that the host adds must have one line of text, and must not frame the request.
    fn added_headers(&mut self, granted: At<'_>, path: &Path<'_>) {
        let Some(list) = granted.at(&["capabilities", "http"]) else { return };
        let path = path.key("capabilities");
        let path = path.key("http");
        for (index, grant) in list.items().enumerate() {
            let path = path.index(index);
            let path = path.key("headers");
            for header in grant.get("headers").into_iter().flat_map(At::entries) {
                let name = header.key_text();
                let wrong = if let Some(wrong) = header_fault(name) {
                    wrong
                } else if header.text().is_none_or(|text| text.contains(char::is_control)) {
                    "has a value that is not one line of text"
                } else {
                    continue;
                };
                let help = "write it as `Authorization: \"Bearer ${TOKEN}\"`".to_owned();
                let message = format!("the header {} {wrong}", quote(name));
                self.push(header, Code::InvalidValue, &path.key(name), message, Some(help));
            }
        }
    }

    fn destinations(&mut self, body: At<'_>, path: &Path<'_>) {
        let Some(list) = body.at(&["reporting", "destinations"]) else { return };
        if list.items().count() > MAX_DESTINATIONS {
            let message = format!("there are more than {MAX_DESTINATIONS} destinations");
            let help = "write the reports to one place, and copy them from there".to_owned();
            self.push(
                list,
                Code::OutOfRange,
                &path.key("reporting").key("destinations"),
                message,
                Some(help),
            );
        }
    }

    /// Each artifact and each chart becomes a report. The record of an inquiry holds at most [`MAX_REPORTS`].
    fn reports(&mut self, body: At<'_>, path: &Path<'_>) {
        let lists = [["reporting", "artifacts"], ["analysis", "visualizations"]];
        let mut left = MAX_REPORTS;
        for [section, name] in lists {
            let Some(list) = body.at(&[section, name]) else { continue };
            let count = list.items().count();
            if count > left {
                let message =
                    format!("there are more than {MAX_REPORTS} artifacts and visualizations in all");
                let help = "leave some out, or ask for them in an inquiry of their own".to_owned();
                self.push(list, Code::OutOfRange, &path.key(section).key(name), message, Some(help));
                return;
            }
            left -= count;
        }
    }

    fn calibrations(&mut self, body: At<'_>, path: &Path<'_>) {
        let Some(list) = body.get("instruments") else { return };
        let path = path.key("instruments");
        for (index, instrument) in list.items().enumerate() {
            let Some(at) = instrument.get("calibration") else { continue };
            let path = path.index(index);
            let path = path.key("calibration");
            if at.is_list() {
                let mut seen = BTreeSet::new();
                for (index, one) in at.items().enumerate() {
                    let path = path.index(index);
                    if !seen.insert(one.get("quantity").and_then(At::text)) {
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
        let mut shown = BTreeSet::new();
        for (index, point) in at.get("points").into_iter().flat_map(At::items).enumerate() {
            let Some((at, value)) = point.get("at").and_then(|at| Some((at, at.number()?))) else { continue };
            if !shown.insert(value.to_bits()) {
                let path = path.key("points");
                let path = path.index(index);
                let message = format!("there is another correction at {value}");
                self.push(at, Code::DuplicateName, &path.key("at"), message, None);
            }
        }
        if let Some(drift) = at.get("drift")
            && at.get("date").is_none()
        {
            let message =
                "nobody knows how far it has drifted without the `date` of the calibration".to_owned();
            let help = Some("add `date`".to_owned());
            self.push(drift, Code::MissingField, &path.key("drift"), message, help);
        }
    }

    /// Every instrument in a list must be declared, and may be listed only once.
    fn groups(&mut self, owner: At<'_>, field: &str, path: &Path<'_>) {
        let Some(groups) = owner.get(field) else { return };
        let path = path.key(field);
        let mut seen = BTreeSet::new();
        for (index, group) in groups.items().enumerate() {
            self.reference(group, &path.index(index));
            // Its readings would count twice, and the result would look more certain than it is.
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
