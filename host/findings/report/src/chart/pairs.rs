//! Draws a scatter plot of one quantity against another. `decision` pairs the readings of points, steps and
//! rows. Two time series are paired here, where one instrument read both at the same time.

use std::collections::{BTreeSet, HashMap};

use inquisitor_decision::numbers::Number;
use inquisitor_decision::{PairedSeries, Pairs};
use inquisitor_model::finding::Finding;
use inquisitor_model::format::counted;
use inquisitor_values::Timestamp;

use super::axis::{Axis, padded, range};
use super::data::Selection;
use super::frame::{Frame, Key, nothing, with_unit};
use crate::drawing::{Drawing, Ink};

/// Diameter of a dot.
const DOT: f64 = 4.5;

/// Draws readings that `decision` has paired. `instruments` selects among the instruments. A series that
/// belongs to no single instrument is always drawn.
pub(super) fn draw_paired(
    title: &str,
    (x_name, y_name): (&str, &str),
    pairs: &Pairs,
    instruments: Option<&[String]>,
    finding: &Finding,
) -> Drawing {
    let is_wanted = |series: &&PairedSeries| {
        let is_instrument = finding.instruments.iter().any(|one| one.instrument == series.name);
        !is_instrument || instruments.is_none_or(|wanted| wanted.contains(&series.name))
    };
    let series: Vec<&PairedSeries> = pairs.series.iter().filter(is_wanted).collect();
    let clouds: Vec<(Ink, &[(f64, f64)])> = series
        .iter()
        .enumerate()
        .map(|(position, one)| (Ink::of_series(position), one.values.as_slice()))
        .collect();
    let labels = (with_unit(x_name, &pairs.x_unit), with_unit(y_name, &pairs.y_unit));
    let Some(mut frame) = scatter(title, &labels, &clouds) else {
        return nothing(title, &format!("no reading of {y_name} can be paired with one of {x_name}"));
    };
    for (position, one) in series.iter().enumerate().take(Ink::SERIES) {
        frame.explain(Key::Dot(Ink::of_series(position), 6.0), one.name.as_str());
    }
    if series.len() > Ink::SERIES {
        frame.explain(Key::Dot(Ink::Quiet, 6.0), counted(series.len() - Ink::SERIES, "other instrument"));
    }
    frame.finish()
}

/// Draws the readings that one instrument took of both quantities at the same time.
pub(super) fn draw_by_time(title: &str, of_x: &Selection<'_, '_>, of_y: &Selection<'_, '_>) -> Drawing {
    let is_usable = |one: &Number<'_>| !one.is_excluded && one.value.is_finite();
    let xs: HashMap<(&str, Timestamp), f64> =
        of_x.readings().filter(is_usable).map(|one| ((one.subject, one.time), one.value)).collect();
    let mut pairs: HashMap<&str, Vec<(f64, f64)>> = HashMap::new();
    for y in of_y.readings().filter(is_usable) {
        if let Some(x) = xs.get(&(y.subject, y.time)).or(xs.get(&(y.instrument, y.time))) {
            pairs.entry(y.subject).or_default().push((*x, y.value));
        }
    }
    let mut records = of_y.records();
    records.series.retain(|series| pairs.contains_key(series.name));
    let clouds: Vec<(Ink, &[(f64, f64)])> =
        records.series.iter().map(|series| (series.ink, pairs[series.name].as_slice())).collect();
    let labels = (with_unit(&of_x.quantity, &of_x.unit), with_unit(&of_y.quantity, &of_y.unit));
    let Some(mut frame) = scatter(title, &labels, &clouds) else {
        let why = format!("no instrument read {} and {} at the same moment", of_x.quantity, of_y.quantity);
        return nothing(title, &why);
    };
    frame.explain_records(&records, &of_y.unit, |ink| Key::Dot(ink, 6.0));
    frame.finish()
}

/// Draws the axes and the dots, with the first cloud on top. Returns `None` if there is no pair.
fn scatter(
    title: &str,
    (x_label, y_label): &(String, String),
    clouds: &[(Ink, &[(f64, f64)])],
) -> Option<Frame> {
    let all = || clouds.iter().flat_map(|(_, pairs)| *pairs);
    let (low, high) = padded(range(all().map(|pair| pair.0))?);
    let mut frame = Frame::new(title, y_label, padded(range(all().map(|pair| pair.1))?), 0.0);
    let x = Axis::new(low, high, frame.left, frame.right);
    let y = frame.y;
    for (ink, pairs) in clouds.iter().rev() {
        // Skip a dot that another dot of the same cloud would cover.
        let mut cells = BTreeSet::new();
        let dots = pairs.iter().map(|pair| (x.at(pair.0), y.at(pair.1)));
        let visible = dots.filter(|at| cells.insert([at.0, at.1].map(|at| (2.0 * at / DOT) as i64)));
        frame.drawing.dots(visible, DOT, *ink);
    }
    frame.x_axis(&x.numbers(), x_label);
    Some(frame)
}
