//! The inquiries that the tests of this crate render. Their findings are computed by the real engine.
#![allow(dead_code, clippy::unwrap_used, clippy::cast_precision_loss)]

pub(crate) mod bench;

use std::collections::BTreeMap;
use std::sync::LazyLock;
use std::sync::atomic::AtomicBool;

use inquisitor_decision::numbers::Numbers;
use inquisitor_decision::revisions::Edits;
use inquisitor_decision::{Carryover, Clock, conclude, conclude_running};
use inquisitor_manifest::plan::{Action, Plan, PlannedInstrument, PlannedStep};
use inquisitor_manifest::spec::{
    Allowance, Analysis, Arbitration, Artifact, ArtifactFormat, ArtifactKind, Axiom, Belief, Calibration,
    CalibrationPoint, Capabilities, ChartKind, DEFAULT_RISK, DEFAULT_TRANSITION_TIME, DecisionRule, Derived,
    Execution, Falsification, KineticBound, Limits, Method, Parameters, Reporting, Requirement, StateRange,
    StatisticalTest, Subject, Substrate, TestKind, Visualization,
};
use inquisitor_model::files::{FileRead, Logger, Zone};
use inquisitor_model::finding::Finding;
use inquisitor_model::reading::{Observation, Observed, Reading, Series, StepFailure, Value};
use inquisitor_report::{ReportInput, SOFTWARE, StepOutcome, StepStatus, render, word};
use inquisitor_values::{Digest, InquiryId, TimeSpan, Timestamp};

pub(crate) const MINUTE: TimeSpan = TimeSpan::MINUTE;
pub(crate) const DAY: TimeSpan = TimeSpan::DAY;
/// 2026-01-01T00:00:00Z.
pub(crate) const START: Timestamp = Timestamp::from_secs(1_767_225_600);
pub(crate) static INQUIRY: LazyLock<InquiryId> =
    LazyLock::new(|| InquiryId::new("019b76da-a800-7000-8000-000000000001"));
pub(crate) const ROOT: &str = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08";

/// A test case with all the inputs of a report.
pub(crate) struct Case {
    pub(crate) plan: Plan,
    pub(crate) finding: Finding,
    pub(crate) steps: Vec<StepOutcome>,
    pub(crate) observed: Vec<Observed>,
}

impl Case {
    /// Computes the finding from the observations, as the engine does. Steps without an observation count as
    /// failed.
    fn new(plan: Plan, observed: Vec<Observed>) -> Self {
        const MESSAGE: &str = "memory limit: 65536 bytes allowed, 131072 needed";
        let mut failures = Vec::new();
        let steps = plan.steps.iter().map(|step| {
            let instrument = step.action.instrument().unwrap().to_owned();
            let readings = observed.iter().find(|one| one.step == step.name).map(|one| one.observation.len());
            if readings.is_none() {
                failures.push(StepFailure {
                    instrument: instrument.as_str().into(),
                    step: step.name.clone(),
                    message: MESSAGE.into(),
                });
            }
            StepOutcome {
                step: step.name.clone(),
                phase: step.phase.clone(),
                instrument: Some(instrument),
                attempts: 1,
                outcome: if readings.is_some() {
                    StepStatus::Completed
                } else {
                    StepStatus::Failed("memory-limit".into())
                },
                message: readings.is_none().then(|| MESSAGE.into()),
                readings: readings.unwrap_or(0),
                files: Vec::new(),
                is_cleanup: false,
            }
        });
        let steps = steps.collect();
        let finding = word(conclude(&plan, &observed, &failures));
        Self { plan, finding, steps, observed }
    }

    /// Returns the readings in the form that charts are drawn from.
    pub(crate) fn numbers(&self) -> Numbers<'_> {
        static NEVER: AtomicBool = AtomicBool::new(false);
        Numbers::new(&self.plan, &self.observed, &NEVER)
    }

    pub(crate) fn bytes(&self, kind: ArtifactKind, format: ArtifactFormat, parameters: &str) -> Vec<u8> {
        let artifact = Artifact { kind, format, parameters: serde_json::from_str(parameters).unwrap() };
        render(&artifact, &self.input(), &self.numbers()).unwrap()
    }

    /// Renders a report with the software version replaced by a placeholder, so that a release does not
    /// change the snapshots.
    pub(crate) fn text(&self, kind: ArtifactKind, format: ArtifactFormat) -> String {
        String::from_utf8(self.bytes(kind, format, "{}")).unwrap().replace(SOFTWARE, "Inquisitor VERSION")
    }

    pub(crate) fn input(&self) -> ReportInput<'_> {
        ReportInput {
            inquiry: &INQUIRY,
            plan: &self.plan,
            edits: const { &Edits::NONE },
            finding: &self.finding,
            submitted: START + 4 * DAY,
            checkpoint: Some((14, ROOT)),
            signer: Some("inquisitor+5d6bdb7c+AepKbGPinFIKvvVQexMuxfmVR3auvr57kkIe6mkURtIs"),
            steps: &self.steps,
            log: None,
        }
    }
}

/// A plan that observes each instrument once.
fn plan(name: &str, instruments: &[&str]) -> Plan {
    let planned = PlannedInstrument {
        source: None,
        plugin: "thermal".into(),
        version: "1.2.0".into(),
        digest: Digest::from_hex("4aa586517a9be8b4737b0dba20955de9097dc8148cb4cf84e9a2fd497775d2d5"),
        parameters: Parameters::new(),
        only_reads_rows: false,
        named_device: None,
        signer: None,
        script_line: None,
        probe_interval: None,
        calibrations: Vec::new(),
        quantities: Vec::new(),
        capabilities: Default::default(),
    };
    let step = |id: &&str| PlannedStep {
        name: format!("observe-{id}"),
        phase: "execution".into(),
        action: Action::Observe { instrument: (*id).into(), parameters: Parameters::new(), counts: true },
        after: Vec::new(),
        needs: Vec::new(),
        break_on_failure: false,
        at_most_once: false,
        ..PlannedStep::default()
    };
    Plan {
        names: Default::default(),
        labels: Default::default(),
        instrument_labels: Default::default(),
        counters: Default::default(),
        lacking_parameters: Default::default(),
        manifest_id: "shipment".into(),
        name: name.into(),
        manifest_digest: "cd".repeat(32),
        tenant: None,
        author: None,
        site: None,
        kind: None,
        tags: Vec::new(),
        instruments: instruments.iter().map(|id| ((*id).into(), planned.clone())).collect(),
        steps: instruments.iter().map(step).collect(),
        substrate: None,
        execution: Execution::default(),
        preflight: Vec::new(),
        falsification: Falsification::default(),
        arbitration: Arbitration::default(),
        earlier: Default::default(),
        edition: Default::default(),
        requirements: Vec::new(),
        derived: Vec::new(),
        belief: None,
        analysis: Analysis::default(),
        reporting: Reporting::default(),
        limits: Limits::default(),
        notify: Vec::new(),
        monitoring: None,
        capabilities: Capabilities::default(),
        inputs: Vec::new(),
        points: Vec::new(),
    }
}

pub(crate) fn visualization(kind: ChartKind, parameters: &str) -> Visualization {
    Visualization { kind, parameters: serde_json::from_str(parameters).unwrap() }
}

pub(crate) fn reading(quantity: &str, value: Value, unit: &str, uncertainty: Option<f64>) -> Reading {
    Reading {
        quantity: quantity.into(),
        value,
        unit: unit.into(),
        uncertainty,
        confidence: 1.0,
        time: None,
        attributes: BTreeMap::new(),
    }
}

/// Returns an instrument's observation, timed at its last reading.
fn observed(instrument: &str, readings: Vec<Reading>, series: Vec<Series>) -> Observed {
    let times = series.iter().flat_map(|series| series.times.iter().copied());
    Observed {
        instrument: instrument.into(),
        step: format!("observe-{instrument}"),
        time: times.max().unwrap_or(START),
        observation: Observation { readings, series },
    }
}

/// A case with a single text reading from the instrument `echo_probe`, so there is no number to estimate.
pub(crate) fn hello_world() -> Case {
    let message = reading("message", Value::Text("Hello, World!".into()), "1", None);
    Case::new(
        plan("Hello World Inquiry", &["echo_probe"]),
        vec![observed("echo_probe", vec![message], Vec::new())],
    )
}

const LOGGERS: [&str; 4] = ["logger-a", "logger-b", "logger-c", "logger-d"];

/// Returns three days of shipment temperatures around 5 °C, with one reading every half hour.
fn temperatures(logger: usize) -> Vec<f64> {
    let scatter = |row: usize| 0.2 * ((row * 7 % 12) as f64 / 12.0 - 0.5);
    (0..=144)
        .map(|row| {
            5.0 + 0.2 * logger as f64 + 0.9 * (row as f64 / 48.0 * std::f64::consts::TAU).sin() + scatter(row)
        })
        .map(|value| (100.0 * value).round() / 100.0)
        .collect()
}

fn shipment_plan() -> Plan {
    let mut plan = plan("Vaccine shipment 7", &LOGGERS);
    plan.tenant = Some("pharma-eu".into());
    plan.kind = Some("COMPLIANCE".into());
    plan.author = Some("Ada Okafor".into());
    plan.falsification.axioms = vec![
        Axiom::Bounds {
            quantity: "temperature".into(),
            unit: Some("Cel".into()),
            min: Some(-40.0),
            max: Some(60.0),
        },
        Axiom::Rate {
            quantity: "temperature".into(),
            unit: Some("K".into()),
            max_rate: 6.0,
            per: 10 * MINUTE,
        },
    ];
    plan.requirements = vec![Requirement {
        targets: Default::default(),
        id: "storage".into(),
        quantity: "temperature".into(),
        unit: Some("Cel".into()),
        min: Some(2.0),
        max: Some(8.0),
        within: None,
        max_mkt: None,
        of: Some(Subject::EachInstrument),
        instruments: Vec::new(),
        from: None,
        until: None,
        has_offset: false,
        period: Default::default(),
        max_gap: Some(120 * MINUTE),
        allow: Vec::new(),
        decision: DecisionRule::GuardBand { risk: DEFAULT_RISK },
        warning: None,
        alarm: None,
        max_loss: None,
    }];
    for (position, (id, planned)) in plan.instruments.iter_mut().enumerate() {
        planned.quantities = vec!["temperature".into()];
        planned.calibrations = vec![Calibration {
            quantity: Some("temperature".into()),
            file: None,
            origin: None,
            offset: None,
            unit: Some("Cel".into()),
            certificate: Some(format!("K-2025-{}", 118 + position)),
            serial: Some(format!("TL{}", 40_311 + position)),
            date: Some(START - 200 * DAY),
            // One calibration is overdue.
            due: Some(if id == "logger-d" { START - 20 * DAY } else { START + 165 * DAY }),
            points: [0.0, 10.0]
                .map(|at| CalibrationPoint {
                    at,
                    correction: 0.05,
                    expanded_uncertainty: 0.2,
                    coverage_factor: 2.0,
                })
                .to_vec(),
            drift_per_year: Some(0.1),
            resolution: None,
            shared: None,
        }];
    }
    plan.analysis.visualizations = vec![
        visualization(ChartKind::TimeSeries, "{}"),
        visualization(ChartKind::Histogram, r#"{"bins": 8}"#),
    ];
    plan
}

fn shipment_with(change: impl Fn(usize, &mut Vec<Timestamp>, &mut Vec<f64>), plan: Plan) -> Case {
    let observed = LOGGERS.iter().enumerate().map(|(logger, id)| {
        let mut values = temperatures(logger);
        let mut times = (0..).take(values.len()).map(|row| START + row * 30 * MINUTE).collect();
        change(logger, &mut times, &mut values);
        let series = in_celsius(times, values);
        observed(id, Vec::new(), vec![series])
    });
    Case::new(plan, observed.collect())
}

/// A shipment that stayed cold. One logger has a single faulty reading.
pub(crate) fn good() -> Case {
    shipment_with(
        |logger, _, values| {
            if logger == 1 {
                values[30] = 450.0;
            }
        },
        shipment_plan(),
    )
}

/// A shipment in which two locations were too warm for a while. The requirement permits only shorter
/// excursions.
pub(crate) fn violated() -> Case {
    let mut plan = shipment_plan();
    plan.requirements[0].allow = vec![Allowance {
        up_to: Some(15.0),
        down_to: None,
        per_excursion: Some(4 * 60 * MINUTE),
        in_total: None,
        longest: None,
        kinetic: Some(KineticBound { max: 8.0, window: DAY }),
    }];
    shipment_with(
        |logger, _, values| match logger {
            1 => values[60..75].iter_mut().for_each(|value| *value += 5.5),
            2 => {
                values[60..66].iter_mut().for_each(|value| *value += 4.0);
                values[100..103].iter_mut().for_each(|value| *value += 4.0);
            }
            _ => {}
        },
        plan,
    )
}

/// A shipment in which one logger was silent for half a day and another lost its readings.
pub(crate) fn undecided() -> Case {
    let mut case = shipment_with(
        |logger, times, values| {
            if logger == 2 {
                times.drain(70..95);
                values.drain(70..95);
            }
        },
        shipment_plan(),
    );
    case.observed.pop();
    Case::new(case.plan, case.observed)
}

/// Builds a case with one logger whose file is in the time zone `zone`. There is a reading every ten minutes,
/// and the limits are 2 to 8 °C. `change` edits the plan.
pub(crate) fn logger(values: &[f64], zone: Zone, change: impl Fn(&mut Plan)) -> Case {
    let mut plan = plan("Fridge", &["fridge"]);
    plan.requirements = shipment_plan().requirements;
    plan.requirements[0].max_gap = None;
    let path = "fridge.csv".to_owned();
    plan.substrate = Some(Substrate::File { path: path.clone(), parameters: Parameters::new() });
    change(&mut plan);
    let rows = (0..).zip(values).filter(|(_, value)| !value.is_nan());
    let (times, values): (Vec<Timestamp>, Vec<f64>) =
        rows.map(|(row, value)| (START + row * 10 * MINUTE, *value)).unzip();
    let file = FileRead {
        path,
        sha256: Some("ef".repeat(32)),
        columns: Vec::new(),
        rows: values.len() as u64,
        period: times.first().copied().zip(times.last().copied()),
        zone,
        skipped_lines: 0,
        assumptions: Vec::new(),
        labels: Vec::new(),
        roles: Vec::new(),
        logger: Logger::default(),
    };
    let series = in_celsius(times, values);
    let mut case = Case::new(plan, vec![observed("fridge", Vec::new(), vec![series])]);
    case.steps[0].files = vec![file];
    case
}

/// Builds a case with several loggers in one file and limits of 2 to 8 °C. Each logger takes a reading every
/// `interval` minutes, with the standard uncertainty `uncertainty`. `change` edits the requirement and the
/// series of each logger.
pub(crate) fn loggers(
    records: &[(&str, &[f64])],
    interval: u64,
    uncertainty: f64,
    change: impl Fn(&mut Requirement, &mut Series),
) -> Case {
    let mut plan = plan("Loggers", &Vec::from_iter(records.iter().map(|(id, _)| *id)));
    plan.requirements = shipment_plan().requirements;
    plan.requirements[0].max_gap = None;
    plan.substrate = Some(Substrate::File { path: "loggers.csv".to_owned(), parameters: Parameters::new() });
    for (id, instrument) in plan.instruments.iter_mut() {
        instrument.parameters.insert("value".to_owned(), id.as_str().into());
    }
    let mut all = Vec::new();
    for (id, values) in records {
        let times = (0..).take(values.len()).map(|row| START + row * interval * MINUTE).collect();
        let mut series = Series { uncertainties: vec![uncertainty], ..in_celsius(times, values.to_vec()) };
        change(&mut plan.requirements[0], &mut series);
        all.push(observed(id, Vec::new(), vec![series]));
    }
    Case::new(plan, all)
}

/// Builds a watch as the forms write it, with one requirement for each sensor. Fridges, freezers and incubators take
/// turns, and each has a day of readings in the middle of its limits. `change` edits the sensor with a number.
pub(crate) fn watch(sensors: usize, change: impl Fn(usize, &mut Requirement, &mut Series)) -> Case {
    let kinds = [("Fridge", 2.0, 8.0), ("Freezer", -90.0, -65.0), ("Incubator", 36.0, 38.0)];
    let ids = Vec::from_iter((0..sensors).map(|number| format!("{} {number}{PLACE}", kinds[number % 3].0)));
    let mut plan = plan("North", &Vec::from_iter(ids.iter().map(String::as_str)));
    let mut all = Vec::new();
    for (number, id) in ids.iter().enumerate() {
        let (_, min, max) = kinds[number % 3];
        let mut asked = shipment_plan().requirements.remove(0);
        asked.id.clone_from(id);
        asked.instruments = vec![id.as_str().into()];
        asked.of = None;
        asked.min = Some(min);
        asked.max = Some(max);
        asked.allow = vec![Allowance {
            up_to: Some(max + 7.0),
            down_to: None,
            per_excursion: Some(15 * MINUTE),
            in_total: None,
            longest: None,
            kinetic: None,
        }];
        let times = (0..=144).map(|row| START + row * 10 * MINUTE).collect();
        let values = (0..=144).map(|row| (min + max) / 2.0 + f64::from(row % 2) / 2.0).collect();
        let mut series = in_celsius(times, values);
        change(number, &mut asked, &mut series);
        plan.requirements.push(asked);
        let instrument = plan.instruments.get_mut(id.as_str()).unwrap();
        instrument.parameters.insert("value".to_owned(), id.as_str().into());
        instrument.calibrations = vec![Calibration {
            certificate: Some(format!("K-2025-{number}")),
            date: Some(START - 200 * DAY),
            due: Some(START + 165 * DAY),
            offset: Some(0.1),
            ..Calibration::default()
        }];
        all.push(observed(id, Vec::new(), vec![series]));
    }
    Case::new(plan, all)
}

/// Ends the name of each sensor of a [`watch`], and makes it too long for one line of a PDF's table.
pub(crate) const PLACE: &str = ", Transfusion Medicine, second basement";

/// The JSON of a finding as an earlier release stored it: with sentences, and without their details.
pub(crate) fn without_details(json: serde_json::Value) -> serde_json::Value {
    use serde_json::Value as Json;
    match json {
        Json::Array(items) => items.into_iter().map(without_details).collect(),
        Json::Object(mut fields) => {
            fields.retain(|name, _| !name.ends_with("_detail") && !name.ends_with("_details"));
            fields.into_iter().map(|(name, field)| (name, without_details(field))).collect()
        }
        other => other,
    }
}

/// A fridge in Berlin that was too warm for 30 minutes.
pub(crate) fn fridge() -> Case {
    logger(&[4.0, 4.5, 6.0, 10.0, 13.0, 10.0, 6.0, 5.0], Zone::Given("Europe/Berlin".into()), |_| {})
}

/// A fridge whose logger missed an hour. Its file has no zone.
pub(crate) fn interrupted() -> Case {
    let values = [&[4.0, 4.5, 5.0][..], &[f64::NAN; 5], &[5.5, 5.0, 4.5]].concat();
    logger(&values, Zone::AsWritten, |plan| plan.requirements[0].from = Some(START - DAY))
}

/// A case with a belief about the state, and no requirement.
pub(crate) fn believed() -> Case {
    let mut plan = shipment_plan();
    plan.requirements.clear();
    plan.belief = Some(Belief {
        states: vec!["compliant".into(), "excursion".into()],
        quantity: "temperature".into(),
        ranges: BTreeMap::from([(
            "compliant".into(),
            StateRange { min: Some(2.0), max: Some(8.0), unit: Some("Cel".into()) },
        )]),
        transition: BTreeMap::from([
            ("compliant".into(), BTreeMap::from([("excursion".into(), 0.01)])),
            ("excursion".into(), BTreeMap::from([("compliant".into(), 0.05)])),
        ]),
        decide_at: 0.95,
        max_loss: None,
        per: DEFAULT_TRANSITION_TIME,
    });
    shipment_with(|_, _, values| values[60..75].iter_mut().for_each(|value| *value += 5.5), plan)
}

/// Builds a case in which several voltmeters measure one source, and one voltmeter deviates from the others.
/// There is no requirement, and a current is derived.
pub(crate) fn measured() -> Case {
    let meters = [
        ("dmm-1", 10.0013, 0.0004),
        ("dmm-2", 10.0009, 0.0005),
        ("dmm-3", 10.0061, 0.0006),
        ("dmm-4", 10.0011, 0.0004),
    ];
    let mut ids: Vec<&str> = meters.iter().map(|(id, ..)| *id).collect();
    ids.extend(["bridge", "thermometer"]);
    let mut plan = plan("Current through a shunt", &ids);
    plan.derived = vec![
        Derived { quantity: "current".into(), unit: "mA".into(), expression: "voltage / resistance".into() },
        Derived { quantity: "power".into(), unit: "W".into(), expression: "voltage * charge".into() },
    ];
    plan.arbitration.method = Method::Median;
    plan.analysis.statistical = vec![StatisticalTest {
        test: TestKind::Equivalence,
        groups: Vec::new(),
        parameters: serde_json::from_str(r#"{"quantity": "voltage"}"#).unwrap(),
    }];
    plan.analysis.visualizations = vec![visualization(ChartKind::Equivalence, "{}")];
    let number = |quantity, value, unit, u| reading(quantity, Value::Number(value), unit, u);
    let mut all: Vec<Observed> = meters
        .iter()
        .map(|(id, value, u)| observed(id, vec![number("voltage", *value, "V", Some(*u))], Vec::new()))
        .collect();
    all.push(observed("bridge", vec![number("resistance", 1000.02, "Ohm", Some(0.05))], Vec::new()));
    all.push(observed("thermometer", vec![number("temperature", 23.1, "Cel", None)], Vec::new()));
    Case::new(plan, all)
}

/// A monitored room in which one of two loggers has been silent for hours.
pub(crate) fn silent() -> Case {
    const INTERVAL: TimeSpan = TimeSpan::from_mins(30);
    let mut case = shipment_with(
        |logger, times, values| {
            times.truncate(if logger == 0 { 60 } else { 48 });
            values.truncate(times.len());
        },
        shipment_plan(),
    );
    for planned in case.plan.instruments.values_mut() {
        planned.probe_interval = Some(INTERVAL);
    }
    case.plan.instruments.retain(|id, _| id.as_str() < "logger-c");
    let clock = Clock { since: START, now: START + 60 * INTERVAL, has_ended: false };
    case.observed.truncate(2);
    case.steps.truncate(2);
    case.finding = word(conclude_running(&case.plan, &case.observed, &[], clock, &Carryover::default()).0);
    case
}

/// A text with which a plugin or a manifest might try to inject markup into a report.
pub(crate) const HOSTILE: &str =
    "</title><script>alert('x')</script> | `a` **b** [c](javascript:d) \u{1b}[2J\u{202e}&amp;";

/// Returns a copy of `case` in which every string is replaced with malicious text.
pub(crate) fn hostile(case: &Case) -> Case {
    // Go through JSON to replace every text of the finding and of the plan, in any field.
    let finding: Finding =
        serde_json::from_value(poisoned(serde_json::to_value(&case.finding).unwrap())).unwrap();
    let mut plan = case.plan.clone();
    plan.name = HOSTILE.into();
    plan.tenant = Some(HOSTILE.into());
    plan.author = Some(HOSTILE.into());
    plan.falsification.axioms.push(Axiom::Expression { expression: HOSTILE.into() });
    let mut planned = plan.instruments.values().next().unwrap().clone();
    planned.plugin = HOSTILE.into();
    for calibration in &mut planned.calibrations {
        calibration.quantity = Some(HOSTILE.into());
        calibration.serial = Some(HOSTILE.into());
        calibration.certificate = Some(HOSTILE.into());
    }
    plan.instruments = [(HOSTILE.into(), planned)].into();
    for asked in &mut plan.requirements {
        asked.id = HOSTILE.into();
        asked.unit = Some(HOSTILE.into());
    }
    let poison = |step: &StepOutcome| StepOutcome {
        step: HOSTILE.into(),
        phase: HOSTILE.into(),
        instrument: Some(HOSTILE.into()),
        message: Some(HOSTILE.into()),
        outcome: StepStatus::Failed(HOSTILE.into()),
        ..step.clone()
    };
    let steps = case.steps.iter().map(poison).collect();
    let mut observed = case.observed.clone();
    for one in &mut observed {
        one.instrument = HOSTILE.into();
        one.observation.series.iter_mut().for_each(|series| series.quantity = HOSTILE.into());
        one.observation.readings.iter_mut().for_each(|reading| reading.quantity = HOSTILE.into());
    }
    Case { plan, finding, steps, observed }
}

/// Replaces every text except the names of enum variants.
fn poisoned(value: serde_json::Value) -> serde_json::Value {
    use serde_json::Value as Json;
    const WORDS: [&str; 9] = [
        "VERIFIED",
        "MEASURED",
        "INCONCLUSIVE",
        "FALSIFIED",
        "conforms",
        "undecided",
        "does not conform",
        "A",
        "B",
    ];
    const NAMES_OF_VARIANTS: [&str; 5] = ["code", "counted", "list", "side", "what"];
    match value {
        Json::String(text) if WORDS.contains(&text.as_str()) => Json::String(text),
        Json::String(_) => Json::String(HOSTILE.into()),
        Json::Array(items) => Json::Array(items.into_iter().map(poisoned).collect()),
        Json::Object(object) => {
            let field = |(name, value): (String, Json)| {
                let value = if NAMES_OF_VARIANTS.contains(&name.as_str()) { value } else { poisoned(value) };
                (name, value)
            };
            Json::Object(object.into_iter().map(field).collect())
        }
        other => other,
    }
}

/// Temperatures with a standard uncertainty of 0.1 K.
fn in_celsius(times: Vec<Timestamp>, values: Vec<f64>) -> Series {
    Series {
        quantity: "temperature".into(),
        unit: "Cel".into(),
        times,
        values,
        uncertainties: vec![0.1],
        confidence: 1.0,
        attributes: BTreeMap::new(),
    }
}
