//! The few numbers of a finding that the metrics show. They are small enough to stay in memory for every watch.

use std::collections::BTreeMap;

use inquisitor_model::finding::{Decision, Finding, Verdict};
use inquisitor_model::subject::Instruments as _;
use inquisitor_values::{SubjectName, TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

/// The figures of one finding.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Figures {
    /// When the finding was computed.
    pub at: Timestamp,
    /// Its verdict.
    pub verdict: Verdict,
    /// The measured quantities, and then the derived ones.
    pub estimates: Vec<EstimateFigures>,
    /// By the id of the requirement.
    pub requirements: BTreeMap<String, RequirementFigures>,
    /// By the id of the instrument.
    pub instruments: BTreeMap<String, InstrumentFigures>,
    /// The unit in which the finding has each quantity.
    pub units: BTreeMap<String, String>,
}

/// The estimate of one quantity.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct EstimateFigures {
    /// The name of the quantity.
    pub quantity: String,
    /// The UCUM code of all values.
    pub unit: String,
    /// The estimate over the record.
    pub value: f64,
    /// Its standard uncertainty.
    pub standard_uncertainty: Option<f64>,
    /// Its expanded uncertainty.
    pub expanded_uncertainty: Option<f64>,
    /// What the instruments say together at the last moment. `None` for a derived quantity.
    pub latest: Option<f64>,
}

/// The answer to one requirement.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct RequirementFigures {
    /// The name of the quantity.
    pub quantity: String,
    /// The UCUM code of all values.
    pub unit: String,
    /// The decision so far.
    pub decision: Decision,
    /// The lower limit.
    pub min: Option<f64>,
    /// The upper limit.
    pub max: Option<f64>,
    /// The guard band and the last value of each subject.
    pub subjects: BTreeMap<SubjectName, (f64, Option<f64>)>,
}

/// What a finding says about one instrument.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct InstrumentFigures {
    /// Whether its readings are made up.
    pub is_simulated: bool,
    /// For each quantity that there is something to compare with, whether the instrument agrees.
    pub agrees: Vec<(String, bool)>,
    /// The shortest `max_gap` of each quantity that a requirement judges.
    pub max_gaps: Vec<(String, TimeSpan)>,
    /// If axioms have excluded all of its last readings, the date of the last usable one, or else the epoch.
    pub excluded_after: Option<Timestamp>,
}

impl Figures {
    /// Takes the figures from a finding that was computed at the time `at`.
    pub fn of(finding: &Finding, at: Timestamp) -> Self {
        let latest = finding.instruments.iter().flat_map(|summary| &summary.latest);
        Self {
            at,
            verdict: finding.verdict,
            estimates: estimates(finding),
            requirements: requirements(finding),
            instruments: instruments(finding),
            units: latest.map(|reading| (reading.quantity.clone(), reading.unit.clone())).collect(),
        }
    }

    /// Estimates the memory that the figures take.
    pub fn bytes(&self) -> usize {
        const ENTRY: usize = 256;
        let subjects: usize =
            self.requirements.values().map(|requirement| 1 + requirement.subjects.len()).sum();
        ENTRY * (1 + self.estimates.len() + self.instruments.len() + self.units.len() + subjects)
    }
}

impl RequirementFigures {
    /// Returns the distance from a subject's value to the nearest limit, minus the guard band.
    pub fn margin(&self, subject: &str, value: f64) -> Option<f64> {
        let (guard_band, _) = self.subjects.get(subject)?;
        let above = self.min.map(|min| value - min);
        let below = self.max.map(|max| max - value);
        Some(above.into_iter().chain(below).reduce(f64::min)? - guard_band)
    }
}

impl InstrumentFigures {
    /// Returns the `max_gap` of a quantity, if a requirement judges it.
    pub fn max_gap_of(&self, quantity: &str) -> Option<TimeSpan> {
        self.max_gaps.iter().find(|(own, _)| own == quantity).map(|(_, max_gap)| *max_gap)
    }

    /// Returns the shortest `max_gap` that any requirement gives the instrument.
    pub fn shortest_gap(&self) -> Option<TimeSpan> {
        self.max_gaps.iter().map(|(_, max_gap)| *max_gap).min()
    }
}

fn estimates(finding: &Finding) -> Vec<EstimateFigures> {
    let mut all = Vec::new();
    for estimate in &finding.estimates {
        all.push(EstimateFigures {
            quantity: estimate.quantity.clone(),
            unit: estimate.unit.clone(),
            value: estimate.value,
            standard_uncertainty: estimate.standard_uncertainty,
            expanded_uncertainty: estimate.expanded_uncertainty,
            latest: Some(estimate.latest.value),
        });
    }
    for derived in &finding.derived {
        let Some(result) = &derived.result else { continue };
        all.retain(|measured| (&measured.quantity, &measured.unit) != (&derived.quantity, &derived.unit));
        all.push(EstimateFigures {
            quantity: derived.quantity.clone(),
            unit: derived.unit.clone(),
            value: result.value,
            standard_uncertainty: Some(result.standard_uncertainty),
            expanded_uncertainty: Some(result.expanded_uncertainty),
            latest: None,
        });
    }
    all
}

fn requirements(finding: &Finding) -> BTreeMap<String, RequirementFigures> {
    let mut all = BTreeMap::new();
    for requirement in &finding.requirements {
        let mut subjects = BTreeMap::new();
        for subject in &requirement.subjects {
            subjects.insert(subject.subject.clone(), (subject.guard_band.unwrap_or(0.0), subject.latest));
        }
        let figures = RequirementFigures {
            quantity: requirement.quantity.clone(),
            unit: requirement.unit.clone(),
            decision: requirement.decision,
            min: requirement.min,
            max: requirement.max,
            subjects,
        };
        all.insert(requirement.id.clone(), figures);
    }
    all
}

fn instruments(finding: &Finding) -> BTreeMap<String, InstrumentFigures> {
    let mut agreements = BTreeMap::new();
    // Two meters or two rooms need not agree, unless a requirement takes them for one thing.
    let is_combined = |quantity: &str| {
        finding.requirements.iter().any(|asked| asked.quantity == quantity && asked.combination.is_some())
    };
    for estimate in finding.estimates.iter().filter(|estimate| is_combined(&estimate.quantity)) {
        for own in estimate.contributions.iter().filter(|own| own.difference_uncertainty.is_some()) {
            agreements.insert((&own.instrument, &estimate.quantity), own.agrees);
        }
    }
    let mut all = BTreeMap::new();
    for summary in &finding.instruments {
        let mut figures = InstrumentFigures::default();
        for latest in &summary.latest {
            let agrees = match latest.excluded() {
                Some(_) => Some(false),
                None => agreements.get(&(&summary.instrument, &latest.quantity)).copied(),
            };
            figures.agrees.extend(agrees.map(|agrees| (latest.quantity.clone(), agrees)));
        }
        if !summary.latest.is_empty() && summary.latest.iter().all(|latest| latest.excluded().is_some()) {
            let usable = summary.latest.iter().filter_map(|latest| latest.usable).map(|usable| usable.time);
            figures.excluded_after = Some(usable.max().unwrap_or(Timestamp::EPOCH));
        }
        all.insert(summary.instrument.clone(), figures);
    }
    for id in finding.simulated_instruments() {
        all.entry(id.clone()).or_default().is_simulated = true;
    }
    for record in finding.requirements.iter().flat_map(|requirement| &requirement.records) {
        let id = all.instrument_of(&record.subject);
        let Some((figures, max_gap)) = all.get_mut(id).zip(record.max_gap) else { continue };
        match figures.max_gaps.iter_mut().find(|(quantity, _)| *quantity == record.quantity) {
            Some((_, shortest)) => *shortest = max_gap.min(*shortest),
            None => figures.max_gaps.push((record.quantity.clone(), max_gap)),
        }
    }
    all
}
