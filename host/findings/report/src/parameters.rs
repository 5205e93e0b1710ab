//! Parses and validates the parameters of artifacts and charts.

use inquisitor_manifest::ParameterProblem;
use inquisitor_manifest::spec::Parameters;
use jiff::tz::TimeZone;
use serde_json::Value;

use crate::Audience;

#[derive(Debug, Default)]
pub(crate) struct ArtifactOptions {
    /// The report's title, which replaces the manifest's name.
    pub(crate) title: Option<String>,
    /// The time zone in which to show times. It overrides the time zone of the input files.
    pub(crate) time_zone: Option<TimeZone>,
    /// The audience for which the advice is worded.
    pub(crate) audience: Audience,
    /// Whether every sensor gets a chart, however many there are.
    pub(crate) has_all_charts: bool,
    /// Facts about what was checked, each as a label and a text.
    pub(crate) facts: Vec<(&'static str, String)>,
}

/// The parameters that are printed on the first page of a report, each with its label.
const FACTS: [(&str, &str); 8] = [
    ("shipment", "Shipment"),
    ("room", "Room"),
    ("product", "Product"),
    ("note", "Note"),
    ("limits", "Source of the limits"),
    ("layout", "Layout of the files"),
    ("not_read", "Not read"),
    ("assumed", "Assumed, without effect on the result"),
];

pub(crate) fn artifact(parameters: &Parameters) -> Result<ArtifactOptions, Vec<ParameterProblem>> {
    let mut reader = Reader::new(
        parameters,
        &[&["title", "time_zone", "advice", "charts"][..], &FACTS.map(|(name, _)| name)].concat(),
    );
    let audience = match reader.text("advice").as_deref() {
        None | Some("manifest") => Audience::Manifest,
        Some("options") => Audience::Flags,
        Some("form") => Audience::Form,
        Some(_) => {
            reader.problem("advice", "must be manifest, options or form");
            Audience::Manifest
        }
    };
    let charts = reader.text("charts");
    if charts.as_ref().is_some_and(|charts| charts != "all") {
        reader.problem("charts", "must be all, or be left out");
    }
    let facts = FACTS.iter().filter_map(|(parameter, name)| Some((*name, reader.text(parameter)?))).collect();
    let time_zone = reader.text("time_zone").map(|name| inquisitor_manifest::spec::time_zone_named(&name));
    if matches!(time_zone, Some(None)) {
        reader.problem("time_zone", "must be a zone such as Europe/Berlin, or an offset such as +02:00");
    }
    let options = ArtifactOptions {
        title: reader.text("title"),
        time_zone: time_zone.flatten(),
        audience,
        has_all_charts: charts.is_some(),
        facts,
    };
    reader.finish(options)
}

/// Reads parameters and collects all problems.
pub(crate) struct Reader<'a> {
    parameters: &'a Parameters,
    problems: Vec<ParameterProblem>,
}

impl<'a> Reader<'a> {
    pub(crate) fn new(parameters: &'a Parameters, known: &[&str]) -> Self {
        let mut reader = Self { parameters, problems: Vec::new() };
        for name in parameters.keys().filter(|name| !known.contains(&name.as_str())) {
            reader.problem(name, format!("unknown parameter {name:?}; there are {}", known.join(", ")));
        }
        reader
    }

    pub(crate) fn problem(&mut self, name: &str, message: impl Into<String>) {
        let pointer = format!("/{}", name.replace('~', "~0").replace('/', "~1"));
        self.problems.push(ParameterProblem { pointer, message: message.into() });
    }

    /// Returns a parameter's value. A null counts as not given.
    fn value(&self, name: &str) -> Option<&'a Value> {
        self.parameters.get(name).filter(|value| !value.is_null())
    }

    pub(crate) fn text(&mut self, name: &str) -> Option<String> {
        match self.value(name)? {
            Value::String(text) if !text.trim().is_empty() => Some(text.clone()),
            _ => {
                self.problem(name, "must be text that is not empty");
                None
            }
        }
    }

    pub(crate) fn whole(&mut self, name: &str, least: usize, most: usize) -> Option<usize> {
        let number = self.value(name)?.as_u64().and_then(|number| usize::try_from(number).ok());
        let number = number.filter(|number| (least..=most).contains(number));
        if number.is_none() {
            self.problem(name, format!("must be a whole number of {least} to {most}"));
        }
        number
    }

    pub(crate) fn texts(&mut self, name: &str) -> Option<Vec<String>> {
        let texts = self.value(name)?.as_array().and_then(|items| {
            items.iter().map(|item| item.as_str().map(str::to_owned)).collect::<Option<Vec<_>>>()
        });
        if texts.is_none() {
            self.problem(name, "must be a list of texts");
        }
        texts
    }

    pub(crate) fn finish<T>(self, value: T) -> Result<T, Vec<ParameterProblem>> {
        if self.problems.is_empty() { Ok(value) } else { Err(self.problems) }
    }
}
