//! Extracts the current values from the finding of a running inquiry.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use inquisitor_conductor::Summary;
use inquisitor_decision::numbers::Numbers;
use inquisitor_journal::present_values::{SeriesValue, ShownValue, WatchValues};
use inquisitor_model::contact::ContactWords;
use inquisitor_model::finding::{
    Finding, InstrumentSummary, Remark, RequirementFinding, Spot, State, SubjectFinding,
};
use inquisitor_model::format;
use inquisitor_model::reading::is_overload;
use inquisitor_model::subject::Instruments as _;
use inquisitor_model::units::Converter;
use inquisitor_report::reading_in_words;
use inquisitor_report::wording::{Scale, answer};
use inquisitor_values::{SubjectName, TimeSpan, Timestamp};

use super::STUCK_AFTER;

/// The maximum number of readings in [`Gauge::course`].
pub(super) const POINTS: usize = 60;

/// The current value of one quantity, from one instrument or combined from several instruments.
#[derive(Debug, Clone)]
pub struct Gauge {
    /// The inquiry that measures it.
    pub inquiry: Arc<Summary>,
    /// The id of the instrument, one of its channels, `consensus`, or the name of a derived quantity.
    pub subject: SubjectName,
    /// The subject without its channel.
    pub instrument: String,
    /// The name by which people know the subject.
    pub name: String,
    /// The ids of the instruments that give the value, if the subject is a consensus or a derived quantity.
    pub inputs: Vec<String>,
    /// The name of the quantity.
    pub quantity: String,
    /// The id of the requirement that gives the limits.
    pub requirement: Option<String>,
    /// Whether its alarms are paused.
    pub is_paused: bool,
    /// Whether its value rests on readings that were made up.
    pub is_simulated: bool,
    /// The current state. `None` if a value is present but has no limits to be compared with.
    pub state: Option<State>,
    /// Whether the finding is too old to say anything about the present.
    pub(super) is_outdated: bool,
    /// Remarks that a reader needs in order to understand the state.
    pub notes: Vec<String>,
    /// The last value and its unit, formatted for display.
    pub value: Option<(String, String)>,
    /// The last value as a number, for sorting.
    pub number: Option<f64>,
    /// The time of the last value.
    pub read: Option<Timestamp>,
    /// The limits as text, such as `2 to 8 °C`.
    pub limits: Option<String>,
    /// The UCUM code of `min`, `max` and `course`.
    unit: String,
    /// The lower limit.
    pub min: Option<f64>,
    /// The upper limit.
    pub max: Option<f64>,
    /// The longest interval between two readings that does not count as a gap.
    pub max_gap: Option<TimeSpan>,
    /// Whether each value holds until the next one.
    pub holds: bool,
    /// The latest values, oldest first.
    pub course: Vec<Spot>,
}

/// The present values of the channels, by instrument. A finding has only one last reading of each instrument and quantity.
pub(super) type Channels = HashMap<String, Vec<SeriesValue>>;

pub(super) fn channels(values: &WatchValues) -> Channels {
    let mut all = Channels::new();
    for instrument in &values.instruments {
        for series in instrument.series.iter().filter(|series| series.subject != instrument.id.as_str()) {
            all.entry(instrument.id.to_string()).or_default().push(series.clone());
        }
    }
    all
}

/// Returns a gauge for each subject of each requirement, followed by a gauge for each other numeric value
/// that an instrument reports. `open` has the requirement and the subject of each open alarm.
pub(super) fn of(
    inquiry: &Arc<Summary>,
    finding: &Finding,
    channels: &Channels,
    open: &BTreeSet<(String, SubjectName)>,
    drawn: Timestamp,
    now: Timestamp,
) -> Vec<Gauge> {
    let instruments = finding.instruments.iter().map(|one| (one.instrument.as_str(), one)).collect();
    let mut gauges = Vec::new();
    for asked in &finding.requirements {
        let requirement = Requirement::new(asked);
        for subject in &asked.subjects {
            let mut gauge = watched(inquiry, finding, &instruments, &requirement, subject);
            // A value may be within its limits, but not yet far enough to close its alarm.
            if gauge.state == Some(State::Ok) && open.contains(&(asked.id.clone(), subject.subject.clone())) {
                gauge.state = Some(State::Warning);
                gauge.notes.push("Its alarm is still open".to_owned());
            }
            gauges.push(gauge.unless_outdated(drawn, now));
        }
    }
    let records = finding.requirements.iter().flat_map(|asked| &asked.records);
    let watched: HashSet<(&str, &String)> =
        records.map(|record| (finding.instrument_of(&record.subject), &record.quantity)).collect();
    let covered: HashSet<&str> = watched.iter().map(|(instrument, _)| *instrument).collect();
    let silent: HashSet<&String> = finding.silent.iter().map(|silence| &silence.instrument).collect();
    for instrument in &finding.instruments {
        let is_silent = silent.contains(&instrument.instrument);
        let is_unwatched =
            !finding.requirements.is_empty() && !covered.contains(instrument.instrument.as_str());
        let others = instrument
            .latest
            .iter()
            .filter(|latest| !watched.contains(&(instrument.instrument.as_str(), &latest.quantity)));
        let unjudged =
            |subject: &str, quantity: &str, unit: &str, spot: Option<Spot>, is_silent: bool| Gauge {
                inquiry: inquiry.clone(),
                subject: subject.into(),
                instrument: instrument.instrument.clone(),
                name: subject.to_owned(),
                inputs: Vec::new(),
                quantity: quantity.to_owned(),
                requirement: None,
                state: if is_silent { Some(State::NoData) } else { None },
                notes: if is_unwatched { vec!["No requirement covers it".to_owned()] } else { Vec::new() },
                is_outdated: false,
                is_simulated: false,
                is_paused: false,
                value: spot.map(|spot| (reading_in_words(finding, quantity, spot.value), format::unit(unit))),
                number: spot.map(|spot| spot.value),
                read: spot.map(|spot| spot.time),
                limits: None,
                unit: unit.to_owned(),
                min: None,
                max: None,
                max_gap: None,
                holds: false,
                course: Vec::new(),
            };
        for latest in others {
            let own = channels.get(&instrument.instrument).into_iter().flatten();
            let own = Vec::from_iter(own.filter(|series| series.quantity == latest.quantity));
            if own.is_empty() {
                gauges.push(unjudged(
                    &instrument.instrument,
                    &latest.quantity,
                    &latest.unit,
                    latest.usable,
                    is_silent,
                ));
            }
            for series in own {
                let spot = match series.value {
                    Some(ShownValue::Gauge(value) | ShownValue::Counter(value)) => {
                        Some(Spot { time: series.date, value })
                    }
                    Some(ShownValue::Text(_)) | None => None,
                };
                gauges.push(unjudged(
                    &series.subject,
                    &series.quantity,
                    &series.unit,
                    spot,
                    !series.is_fresh,
                ));
            }
        }
    }
    let simulated: HashSet<&String> = finding.simulated_instruments().iter().collect();
    for gauge in &mut gauges {
        let has_simulated_input = gauge.inputs.iter().any(|input| simulated.contains(input));
        gauge.is_simulated = has_simulated_input || simulated.contains(&gauge.instrument);
    }
    gauges
}

/// What the gauges of one requirement share. It is computed once, because a requirement can have many subjects.
struct Requirement<'a> {
    asked: &'a RequirementFinding,
    scale: Scale,
    limits: String,
    /// The position of each instrument's first record.
    positions: HashMap<&'a str, usize>,
}

impl<'a> Requirement<'a> {
    fn new(asked: &'a RequirementFinding) -> Self {
        let mut positions = HashMap::new();
        for (position, record) in asked.records.iter().enumerate() {
            positions.entry(record.subject.as_str()).or_insert(position);
        }
        let limits = match (ContactWords::of_unit(&asked.unit), asked.min, asked.max) {
            (Some(words), None, Some(0.0..1.0)) => format!("should be {}", words.zero),
            _ => answer::limits(asked),
        };
        Self { asked, scale: Scale::of(asked), limits, positions }
    }
}

fn watched(
    inquiry: &Arc<Summary>,
    finding: &Finding,
    instruments: &HashMap<&str, &InstrumentSummary>,
    requirement: &Requirement<'_>,
    subject: &SubjectFinding,
) -> Gauge {
    let Requirement { asked, scale, limits, positions } = requirement;
    let own = positions.get(subject.subject.as_str());
    let records = own.map_or(&asked.records[..], |&at| &asked.records[at..=at]);
    let read = records.iter().filter_map(|record| {
        let instrument = instruments.get(record.subject.as_str())?;
        Some(instrument.latest.iter().find(|latest| latest.quantity == record.quantity)?.usable?.time)
    });
    let estimate =
        finding.estimates.iter().find(|one| one.quantity == asked.quantity && subject.subject == "consensus");
    let is_paused = subject.paused.iter().any(|paused| asked.until < paused.until);
    let own = records.iter().filter_map(|record| instruments.get(finding.instrument_of(&record.subject)));
    let mut notes = Vec::new();
    if is_paused {
        notes.push("Alarms are paused".to_owned());
    }
    if let Some(ahead) = own.filter_map(|one| one.clock_ahead).max() {
        notes.push(format!("Clock is {} ahead", format::elapsed(ahead)));
    }
    if let Some(summary) = instruments.get(subject.subject.as_str())
        && let Some(latest) = summary.latest.iter().find(|latest| latest.quantity == asked.quantity)
        && let Some(value) = latest.excluded()
    {
        if is_overload(value) {
            notes.push("The value is beyond the measuring range".to_owned());
        } else {
            let value = format::with_unit(&format::plain(value), &latest.unit);
            notes.push(format!("{value} is excluded; check the probe"));
        }
    }
    for remark in &finding.remarks_details {
        if let Remark::StaleReadings { subject: stale, age } = remark
            && *stale == subject.subject
        {
            notes.push(format!("Readings are {} old; check the clock", format::elapsed(*age)));
        }
    }
    let mut inputs = Vec::new();
    if subject.subject == "consensus" || (asked.expression.is_some() && subject.subject == asked.quantity) {
        inputs.extend(records.iter().map(|record| finding.instrument_of(&record.subject).to_owned()));
    }
    let combined = estimate.map(|estimate| {
        let moments = estimate.course.iter().map(|moment| Spot { time: moment.time, value: moment.value });
        last_in(&asked.unit, &estimate.unit, moments)
    });
    Gauge {
        inquiry: inquiry.clone(),
        subject: subject.subject.clone(),
        instrument: finding.instrument_of(&subject.subject).to_owned(),
        name: subject.subject.to_string(),
        inputs,
        quantity: asked.quantity.clone(),
        requirement: Some(asked.id.clone()),
        state: subject.present.map(|present| present.state),
        notes,
        is_outdated: false,
        is_simulated: false,
        is_paused,
        value: subject.latest.map(|value| match ContactWords::of_unit(&asked.unit) {
            Some(words) => (words.word(value).to_owned(), String::new()),
            None => (scale.number(value), format::unit(scale.unit())),
        }),
        number: subject.latest,
        read: subject.latest_time.or(read.max()),
        limits: Some(limits.clone()),
        unit: asked.unit.clone(),
        min: asked.min,
        max: asked.max,
        max_gap: records.iter().filter_map(|record| record.max_gap).max(),
        holds: records.iter().any(|record| record.holds),
        course: combined.unwrap_or_else(|| last_in(&asked.unit, &asked.unit, subject.course.iter().copied())),
    }
}

impl Gauge {
    /// Marks the gauge as outdated if its finding is too old, and raises its state to at least `NoData`. A
    /// finding that the host has stopped updating must not show that all is well.
    fn unless_outdated(mut self, drawn: Timestamp, now: Timestamp) -> Self {
        self.is_outdated = self.max_gap.is_some_and(|max_gap| now - STUCK_AFTER > drawn + max_gap);
        if self.is_outdated {
            self.state = self.state.max(Some(State::NoData));
        }
        self
    }

    /// The latest readings of the gauge's instrument that no axiom excluded.
    pub(super) fn course_in(&self, numbers: &Numbers<'_>) -> Vec<Spot> {
        let Some((_, unit)) = numbers.quantities().find(|(quantity, _)| *quantity == self.quantity) else {
            return Vec::new();
        };
        let own =
            numbers.of(&self.quantity).filter(|number| self.subject == number.subject && !number.is_excluded);
        last_in(&self.unit, unit, own.map(|number| Spot { time: number.time, value: number.value }))
    }
}

/// Returns the last [`POINTS`] values of `spots`, converted from the unit `from` to `unit`.
fn last_in(unit: &str, from: &str, spots: impl Iterator<Item = Spot>) -> Vec<Spot> {
    let Ok(converter) = Converter::between(from, unit) else { return Vec::new() };
    let mut spots: Vec<Spot> = spots.collect();
    spots.sort_by_key(|spot| spot.time);

    let last = spots[spots.len().saturating_sub(POINTS)..].iter();
    last.map(|spot| Spot { value: converter.value(spot.value), ..*spot })
        .filter(|spot| spot.value.is_finite())
        .collect()
}
