//! Plans and observations for tests.
#![allow(dead_code, unreachable_pub)]

pub mod bench;
pub mod manual;

use std::collections::BTreeMap;

use inquisitor_decision::Draft;
use inquisitor_manifest::plan::{Action, Plan, PlannedInstrument, PlannedStep};
use inquisitor_manifest::spec::{
    Allowance, Analysis, Arbitration, Axiom, Belief, Capabilities, Center, DEFAULT_RISK,
    DEFAULT_TRANSITION_TIME, DecisionRule, Execution, Falsification, KineticBound, Limits, Parameters,
    Reporting, Requirement, StateRange, Subject, Substrate,
};
use inquisitor_model::finding::{Finding, SubjectReason};
use inquisitor_model::reading::{Observation, Observed, Reading, Series, Value};
use inquisitor_values::{Digest, TimeSpan, Timestamp};

pub const SECOND: TimeSpan = TimeSpan::SECOND;
/// 2026-01-01T00:00:00Z.
pub const START: Timestamp = Timestamp::from_secs(1_767_225_600);

/// A plan that observes each instrument once, in this order, in a step named `observe-ID`.
pub fn plan(instruments: &[&str]) -> Plan {
    let planned = PlannedInstrument {
        source: None,
        plugin: "thermal".to_owned(),
        version: "1.0.0".to_owned(),
        digest: Digest::from_hex("0".repeat(64)),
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
    Plan {
        names: Default::default(),
        labels: Default::default(),
        instrument_labels: Default::default(),
        counters: Default::default(),
        lacking_parameters: Default::default(),
        manifest_id: "test".to_owned(),
        name: "Test".to_owned(),
        manifest_digest: "0".repeat(64),
        tenant: None,
        author: None,
        site: None,
        kind: None,
        tags: Vec::new(),
        instruments: instruments.iter().map(|id| ((*id).into(), planned.clone())).collect(),
        steps: instruments
            .iter()
            .map(|id| PlannedStep {
                name: format!("observe-{id}"),
                phase: "execution".to_owned(),
                action: Action::Observe {
                    instrument: (*id).into(),
                    parameters: Parameters::new(),
                    counts: true,
                },
                after: Vec::new(),
                needs: Vec::new(),
                break_on_failure: false,
                at_most_once: false,
                ..PlannedStep::default()
            })
            .collect(),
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

/// Like [`plan`], but each instrument reads its own column from a file.
pub fn over_a_file(ids: &[&str]) -> Plan {
    let mut plan = plan(ids);
    plan.substrate = Some(Substrate::File { path: "rows.csv".to_owned(), parameters: Parameters::new() });
    for (id, instrument) in plan.instruments.iter_mut() {
        instrument.parameters.insert("value".to_owned(), id.as_str().into());
    }
    plan
}

/// An observation of an instrument, dated at the time of its last reading.
pub fn observed(instrument: &str, observation: Observation) -> Observed {
    let times = observation.series.iter().flat_map(|series| series.times.iter().copied());
    Observed {
        instrument: instrument.into(),
        step: format!("observe-{instrument}"),
        time: times.max().unwrap_or(START),
        observation,
    }
}

pub fn reading(quantity: &str, value: Value, unit: &str) -> Reading {
    Reading {
        quantity: quantity.to_owned(),
        value,
        unit: unit.to_owned(),
        uncertainty: None,
        confidence: 1.0,
        time: None,
        attributes: BTreeMap::new(),
    }
}

/// Readings of a temperature, one a minute, each with this uncertainty. NaN means that none is stated.
pub fn temperatures(values: &[f64], uncertainty: f64) -> Series {
    Series {
        quantity: "temperature".to_owned(),
        unit: "Cel".to_owned(),
        times: (0..).take(values.len()).map(|i| START + i * 60 * SECOND).collect(),
        values: values.to_vec(),
        uncertainties: if uncertainty.is_nan() { Vec::new() } else { vec![uncertainty] },
        confidence: 1.0,
        attributes: BTreeMap::new(),
    }
}

pub fn of_series(instrument: &str, series: Series) -> Observed {
    observed(instrument, Observation { readings: Vec::new(), series: vec![series] })
}

pub fn of_readings(instrument: &str, readings: Vec<Reading>) -> Observed {
    observed(instrument, Observation { readings, series: Vec::new() })
}

pub fn bounds(quantity: &str, unit: &str, min: f64, max: f64) -> Axiom {
    Axiom::Bounds {
        quantity: quantity.to_owned(),
        unit: Some(unit.to_owned()),
        min: Some(min),
        max: Some(max),
    }
}

pub fn rate(quantity: &str, max_rate: f64, per: TimeSpan) -> Axiom {
    Axiom::Rate { quantity: quantity.to_owned(), unit: None, max_rate, per }
}

pub fn agreement(quantity: &str, agree_within: f64) -> Axiom {
    Axiom::Agreement { quantity: quantity.to_owned(), unit: None, agree_within, of: Center::Median }
}

pub fn expression(text: &str) -> Axiom {
    Axiom::Expression { expression: text.to_owned() }
}

/// A requirement of 2 to 8 °C. It allows excursions up to 15 °C for a day, provided that the mean kinetic
/// temperature stays within its limit.
pub fn storage(of: Subject) -> Requirement {
    Requirement {
        targets: Default::default(),
        id: format!("{of:?}"),
        quantity: "temperature".to_owned(),
        unit: Some("Cel".to_owned()),
        min: Some(2.0),
        max: Some(8.0),
        within: None,
        max_mkt: None,
        of: Some(of),
        instruments: Vec::new(),
        from: None,
        until: None,
        has_offset: false,
        period: Default::default(),
        max_gap: None,
        allow: vec![Allowance {
            up_to: Some(15.0),
            down_to: None,
            per_excursion: None,
            in_total: None,
            longest: Some(24 * 3600 * SECOND),
            kinetic: Some(KineticBound { max: 8.0, window: 24 * 3600 * SECOND }),
        }],
        decision: DecisionRule::GuardBand { risk: DEFAULT_RISK },
        warning: None,
        alarm: None,
        max_loss: None,
    }
}

/// A requirement of 2 to 8 °C for the consensus of all instruments. It allows no excursions.
pub fn strict_consensus() -> Requirement {
    Requirement { allow: Vec::new(), ..storage(Subject::Consensus) }
}

pub fn cold_chain() -> Belief {
    let to = |state: &str, p: f64| BTreeMap::from([(state.to_owned(), p)]);
    Belief {
        states: vec!["compliant".to_owned(), "excursion".to_owned()],
        quantity: "temperature".to_owned(),
        ranges: BTreeMap::from([(
            "compliant".to_owned(),
            StateRange { min: Some(2.0), max: Some(8.0), unit: Some("Cel".to_owned()) },
        )]),
        transition: BTreeMap::from([
            ("compliant".to_owned(), to("excursion", 0.01)),
            ("excursion".to_owned(), to("compliant", 0.05)),
        ]),
        decide_at: 0.95,
        max_loss: None,
        per: DEFAULT_TRANSITION_TIME,
    }
}

/// Returns pseudo-random numbers from 0 to 1 (SplitMix64). The same seed gives the same numbers.
pub fn noise(seed: u64) -> impl Iterator<Item = f64> {
    let mut state = seed;
    std::iter::repeat_with(move || {
        state = state.wrapping_add(0x9E37_79B9_7F4A_7C15);
        let mut z = state;
        z = (z ^ (z >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        #[allow(clippy::cast_precision_loss)]
        let unit = (z ^ (z >> 31)) as f64 / u64::MAX as f64;
        unit
    })
}

/// Standard normal numbers (Box and Muller 1958, Ann. Math. Stat. 29, 610).
pub fn normal(seed: u64) -> impl Iterator<Item = f64> {
    let mut uniform = noise(seed);
    std::iter::from_fn(move || {
        let radius = uniform.next()?;
        let angle = uniform.next()?;
        Some(
            (-2.0 * libm::log(radius.max(f64::MIN_POSITIVE))).sqrt()
                * libm::cos(std::f64::consts::TAU * angle),
        )
    })
}

pub const MINUTE: TimeSpan = TimeSpan::MINUTE;

/// A logger with an accuracy of ± 0.5 K that reads every `interval` minutes. NaN is a missing reading.
pub fn logger(id: &str, interval: u64, values: &[f64]) -> Observed {
    let read = (0..).zip(values).filter(|(_, value)| !value.is_nan());
    let (times, values) = read.map(|(i, value)| (START + i * interval * MINUTE, *value)).unzip();
    of_series(id, Series { times, values, ..temperatures(&[], 0.5 / 3.0_f64.sqrt()) })
}

/// A requirement of 2 to 8 °C for each instrument. It allows no excursions.
pub fn fridge() -> Requirement {
    Requirement { id: "storage".to_owned(), allow: Vec::new(), ..storage(Subject::EachInstrument) }
}

/// The finding about loggers in a file. `change` adjusts the plan, whose requirement is [`fridge`].
pub fn checked(observed: &[Observed], change: impl FnOnce(&mut Plan)) -> Draft {
    let ids: Vec<&str> = observed.iter().map(|one| one.instrument.as_str()).collect();
    let mut plan = over_a_file(&ids);
    plan.requirements = vec![fridge()];
    change(&mut plan);
    inquisitor_decision::conclude(&plan, observed, &[])
}

/// The reasons of the first subject of the first requirement.
pub fn subject_reasons(finding: &Finding) -> &[SubjectReason] {
    &finding.requirements[0].subjects[0].reasons_details
}

/// All reasons of a finding and of its subjects, for the message of an assertion.
pub fn why(finding: &Finding) -> String {
    let subjects = finding.requirements.iter().flat_map(|asked| &asked.subjects);
    format!("{:?} {:?}", finding.reasons_details, Vec::from_iter(subjects.map(|one| &one.reasons_details)))
}

/// Returns `length` values of 5 °C, overwritten by `runs`. Each run is a start position, a length and a
/// value.
pub fn record(length: usize, runs: &[(usize, usize, f64)]) -> Vec<f64> {
    let mut values = vec![5.0; length];
    for (first, length, value) in runs {
        values[*first..first + length].fill(*value);
    }
    values
}

/// Returns `time` shifted by `seconds`, which may be negative.
pub fn shifted_by(time: Timestamp, seconds: i64) -> Timestamp {
    let shift = seconds.unsigned_abs() * SECOND;
    if seconds < 0 { time - shift } else { time + shift }
}
