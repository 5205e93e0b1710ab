//! The data of a chart over time, for a page that draws the chart itself.

use std::ops::RangeInclusive;

use inquisitor_decision::numbers::Numbers;
use inquisitor_model::finding::{Decision, Finding, NoEstimate};
use inquisitor_model::format;
use inquisitor_values::Timestamp;
use serde::Serialize;

use super::data::Selection;
use super::limits::Limits;
use super::reduced::{Reading, Reduced};
use super::{MAX_POINTS, draw_quantity, draw_requirement};
use crate::drawing::Ink;
use crate::key_figures;
use crate::sensors::groups::{self, Group};
use crate::times::Times;

/// The maximum number of points in all lines together. This bounds the size of the data.
const ALL_POINTS: usize = 4 * MAX_POINTS;
/// The number of significant digits to which values are rounded.
const DIGITS: u8 = 10;

/// A pair of an x coordinate and a value. The x coordinate is a time in milliseconds since the Unix epoch, or
/// a row number. A point without a value marks a gap in the line.
type Point = (f64, Option<f64>);

/// One quantity over time.
#[derive(Debug, Clone, Serialize)]
pub struct Plot {
    /// The unit, formatted for display.
    pub unit: String,
    /// Whether the readings have times. If not, they are numbered.
    pub has_times: bool,
    /// One line for each instrument, and one for their consensus.
    pub lines: Vec<Line>,
    /// The period of the requirements. The chart covers all of it, so that missing readings at its end are
    /// visible.
    pub period: Option<(f64, f64)>,
    /// Whether the older readings of the period have been dropped. The chart then begins with the first
    /// reading that is still stored.
    pub is_recent: bool,
    /// The limits, each with its label.
    pub levels: Vec<(f64, String)>,
    /// The lower and upper end of each range of values that are too close to a limit to decide.
    pub guard_bands: Vec<(f64, f64)>,
    /// The excursions that the finding lists. Each has its start, its end, and whether it is permitted.
    pub excursions: Vec<(f64, f64, bool)>,
    /// The gaps in the readings that the finding lists, each with its start and its end.
    pub gaps: Vec<(f64, f64)>,
    /// The intervals in which alarms were paused.
    pub paused: Vec<(f64, f64)>,
    /// The number of readings that the lines represent.
    pub readings: usize,
    /// Whether the lines are downsampled to the least and the greatest reading of each short interval.
    pub is_reduced: bool,
    /// The number of instruments that have no line, because there are too many.
    pub left_out: usize,
}

/// The record of an instrument, of a consensus or of a derived quantity.
#[derive(Debug, Clone, Serialize)]
pub struct Line {
    /// The name of the instrument, consensus or derived quantity.
    pub name: String,
    /// The index of the line's colour. `None` for the consensus, and for a line that needs no attention.
    pub color: Option<usize>,
    /// Whether each value holds until the next one, so that the line has steps.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub holds: bool,
    /// The readings that no axiom excluded.
    pub points: Vec<Point>,
    /// The readings that an axiom excluded.
    pub excluded: Vec<Point>,
}

impl Plot {
    /// Returns the quantities that can be plotted. Quantities that have a requirement come first.
    pub fn quantities(finding: &Finding) -> Vec<&str> {
        let required = finding.requirements.iter().map(|asked| asked.quantity.as_str());
        let mut all: Vec<&str> = Vec::new();
        let estimated = finding.estimates.iter().map(|estimate| estimate.quantity.as_str());
        let apart =
            finding.undetermined.iter().filter(|one| one.reason_detail == Some(NoEstimate::JudgedApart));
        for quantity in required.chain(estimated).chain(apart.map(|one| one.quantity.as_str())) {
            if !all.contains(&quantity) {
                all.push(quantity);
            }
        }
        all
    }

    /// The plot of the readings within `period`.
    pub fn of(
        quantity: &str,
        period: RangeInclusive<Timestamp>,
        finding: &Finding,
        numbers: &Numbers<'_>,
    ) -> Self {
        let mut selection =
            Selection::of_quantity(Some(quantity), None, finding, numbers).numbered_if_simultaneous();
        selection.period = period;
        Self::of_selection(&selection)
    }

    /// Like [`Self::of`], for the sensors that have the same limits as `requirement`. Returns `None` if the finding has no
    /// such requirement.
    pub fn of_group(
        requirement: &str,
        period: RangeInclusive<Timestamp>,
        finding: &Finding,
        numbers: &Numbers<'_>,
    ) -> Option<Self> {
        let group = group_of(requirement, finding, numbers)?;
        let mut selection = Selection::of_requirement(&group.requirements, finding, numbers);
        selection.period = period;
        Some(Self::of_selection(&selection))
    }

    /// Like [`Self::svg`], for the sensors that have the same limits as `requirement`.
    pub fn svg_of_group(
        requirement: &str,
        finding: &Finding,
        numbers: &Numbers<'_>,
        times: &Times,
    ) -> Option<String> {
        let group = group_of(requirement, finding, numbers)?;
        let (title, drawing) = draw_requirement(&group.requirements, finding, numbers, times, false);
        Some(drawing.svg(&title))
    }

    fn of_selection(selection: &Selection<'_, '_>) -> Self {
        let mut records = selection.records();
        let has_times = selection.has_times();
        let points = ALL_POINTS / records.series.len().max(ALL_POINTS / MAX_POINTS);
        for series in &mut records.series {
            series.usable.shorten(points);
            series.excluded.shorten(points / 4);
        }
        let x = |time: Timestamp| if has_times { milliseconds(time) } else { time.as_nanos() as f64 };
        let lines = records.series.iter().map(|series| Line {
            name: series.name.to_owned(),
            color: if let Ink::Series(number) = series.ink { Some(number) } else { None },
            holds: selection.holds(series),
            points: line(selection.parts(series), x),
            excluded: line([series.excluded.kept.as_slice()].into_iter(), x),
        });
        let timed = selection
            .requirements
            .iter()
            .filter(|asked| has_times && key_figures::has_times(asked) && asked.until != Timestamp::EPOCH);
        let periods = timed.map(|asked| (milliseconds(asked.from), milliseconds(asked.until)));
        let mut plot = Self {
            unit: format::unit(&selection.unit),
            has_times,
            lines: lines.chain(consensus(selection)).collect(),
            period: periods.reduce(|a, b| (a.0.min(b.0), a.1.max(b.1))),
            is_recent: selection.shown_since().is_some(),
            levels: Vec::new(),
            guard_bands: Vec::new(),
            excursions: Vec::new(),
            gaps: Vec::new(),
            paused: Vec::new(),
            readings: records.series.iter().map(|series| series.usable.count + series.excluded.count).sum(),
            is_reduced: records.series.iter().any(|series| series.usable.is_reduced()),
            left_out: records.left_out,
        };
        selection.requirements.iter().for_each(|asked| plot.add(&Limits::of(asked, selection), selection));
        plot
    }

    /// Returns the plot as an SVG document, drawn the same way as in reports.
    pub fn svg(quantity: &str, finding: &Finding, numbers: &Numbers<'_>, times: &Times) -> String {
        let (title, drawing) = draw_quantity(quantity, finding, numbers, times);
        drawing.svg(&title)
    }

    fn add(&mut self, limits: &Limits<'_>, selection: &Selection<'_, '_>) {
        let asked = limits.asked;
        for level in limits.levels() {
            let level = (level.value, level.label);
            // An edit of one limit leaves the other in both versions of the requirement.
            if !self.levels.contains(&level) {
                self.levels.push(level);
            }
        }
        let convert = selection.converter(&asked.unit);
        if let Some(band) = asked.subjects.iter().filter_map(|subject| subject.guard_band).reduce(f64::max) {
            let around = |limit: f64| (convert(limit - band), convert(limit + band));
            for ends in [asked.min, asked.max].into_iter().flatten().map(around) {
                if band > 0.0 && !self.guard_bands.contains(&ends) {
                    self.guard_bands.push(ends);
                }
            }
        }
        let is_drawn = |name: &str| self.has_times && self.lines.iter().any(|line| line.name == name);
        for subject in asked
            .subjects
            .iter()
            .filter(|one| asked.subjects.len() == 1 && self.has_times || is_drawn(&one.subject))
        {
            self.paused.extend(
                subject.paused.iter().map(|pause| (milliseconds(pause.from), milliseconds(pause.until))),
            );
            let is_permitted = subject.decision == Decision::Conforms;
            let excursions = subject.excursions.iter();
            self.excursions.extend(
                excursions.map(|one| (milliseconds(one.from), milliseconds(one.until), is_permitted)),
            );
            self.gaps
                .extend(subject.gaps.iter().map(|gap| (milliseconds(gap.from), milliseconds(gap.until))));
        }
    }
}

fn group_of<'f>(requirement: &str, finding: &'f Finding, numbers: &Numbers<'_>) -> Option<Group<'f>> {
    let mut all = groups::by_limits(finding, numbers.earlier()).into_iter();
    all.find(|group| group.requirements.iter().any(|asked| asked.id == requirement))
}

/// Returns the estimate over time as a line, if several instruments measure the same thing.
fn consensus(selection: &Selection<'_, '_>) -> Option<Line> {
    let estimate =
        selection.common_estimate().filter(|one| one.contributions.len() > 1 && selection.has_times())?;
    let convert = selection.converter(&estimate.unit);
    let moments = estimate.course.iter().filter(|moment| selection.period.contains(&moment.time));
    let course: Reduced =
        moments.map(|moment| Reading { time: moment.time, value: convert(moment.value) }).collect();
    let points = line(course.parts(None), milliseconds);
    (points.len() > 1).then(|| Line {
        name: "consensus".to_owned(),
        color: None,
        holds: false,
        points,
        excluded: Vec::new(),
    })
}

fn line<'a>(parts: impl Iterator<Item = &'a [Reading]>, x: impl Fn(Timestamp) -> f64) -> Vec<Point> {
    let mut points: Vec<Point> = Vec::new();
    for part in parts {
        if let Some((before, after)) = points.last().zip(part.first()) {
            points.push((before.0.midpoint(x(after.time)), None));
        }
        let rounded = |value: f64| format::significant(value, DIGITS).parse().unwrap_or(value);
        points.extend(part.iter().map(|reading| (x(reading.time), Some(rounded(reading.value)))));
    }
    points
}

/// Converts a timestamp to milliseconds since the Unix epoch, with three decimal places.
fn milliseconds(time: Timestamp) -> f64 {
    (time.as_nanos() / 1000) as f64 / 1000.0
}
