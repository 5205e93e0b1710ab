//! Draws a chart of degrees of equivalence, as in the reports of key comparisons in metrology. It shows each
//! instrument's difference from the consensus above or below a line at zero, with the expanded uncertainty of
//! that difference.

use inquisitor_model::finding::Contribution;
use inquisitor_model::format::counted;

use super::axis::{padded, range};
use super::data::Selection;
use super::frame::{Frame, Key, LABEL, nothing, with_unit};
use crate::drawing::{Anchor, Drawing, Ink, Pen};
use crate::text;
use crate::wording::difference_unit;
use crate::wording::figures::EQUIVALENCE;

/// The maximum number of instruments in one chart. The reports list all of them.
const MAX_INSTRUMENTS: usize = 40;
/// The maximum width of a name that is written at a slant.
const MAX_NAME: f64 = 70.0;
const BAR: Pen = Pen::new(Ink::Text, 1.1);

pub(super) fn draw(title: &str, selection: &Selection<'_, '_>, wanted: Option<&[String]>) -> Drawing {
    let Some(estimate) = selection.estimate else {
        return nothing(title, &format!("there is no estimate of {} to compare with", selection.quantity));
    };
    let is_wanted = |one: &&Contribution| wanted.is_none_or(|wanted| wanted.contains(&one.instrument));
    let mut all: Vec<&Contribution> = estimate.contributions.iter().filter(is_wanted).collect();
    if all.len() > MAX_INSTRUMENTS {
        // Sort the instruments that disagree to the front, so that they are drawn even if the list is cut
        // off.
        all.sort_by_key(|one| one.agrees);
    }
    let shown = &all[..all.len().min(MAX_INSTRUMENTS)];
    let ends = |one: &Contribution| {
        [-1.0, 1.0].map(|sign| one.difference + sign * one.difference_uncertainty.unwrap_or(0.0))
    };
    let Some(values) = range(shown.iter().flat_map(|one| ends(one)).chain([0.0])).filter(|_| all.len() > 1)
    else {
        return nothing(title, &format!("fewer than two instruments measured {}", selection.quantity));
    };
    let y_name = with_unit("difference", difference_unit(&estimate.unit));
    let mut frame = Frame::new(title, &y_name, padded(values), 0.0);
    frame.x_axis(&[], "");
    let Frame { left, right, bottom, y, .. } = frame;
    let slot = (right - left) / shown.len() as f64;
    let is_slanted = shown.iter().any(|one| LABEL.width(&one.instrument) > slot - 4.0);
    let drawing = &mut frame.drawing;
    drawing.height = bottom + if is_slanted { 76.0 } else { 30.0 };
    drawing.line((left, y.at(0.0)), (right, y.at(0.0)), BAR);
    for (position, one) in shown.iter().enumerate() {
        let at = (left + slot * (position as f64 + 0.5), y.at(one.difference));
        if one.difference_uncertainty.is_some() {
            let [low, high] = ends(one).map(|end| y.at(end));
            let cap = |end: f64| vec![(at.0 - 4.0, end), (at.0 + 4.0, end)];
            drawing.lines(vec![vec![(at.0, low), (at.0, high)], cap(low), cap(high)], BAR);
        }
        drawing.dots([at], 8.0, if one.agrees { Ink::Series(0) } else { Ink::Bad });
        if let Some(score) = one.score.filter(|_| !one.agrees) {
            drawing.text(
                (at.0 + 8.0, at.1 + 4.0),
                Anchor::Start,
                LABEL.with_ink(Ink::Bad),
                &format!("{score:.1}"),
            );
        }
        match is_slanted {
            true => drawing.turned_text(
                (at.0 + 3.0, bottom + 10.0),
                Anchor::End,
                60.0,
                LABEL,
                &LABEL.fitted(&one.instrument, MAX_NAME),
            ),
            false => drawing.text((at.0, bottom + 17.0), Anchor::Middle, LABEL, &one.instrument),
        }
    }
    frame.explain(Key::Line(BAR), format!("consensus ({}): {}", estimate.method, text::estimated(estimate)));
    frame.explain(Key::Dot(Ink::Series(0), 8.0), "agrees with the consensus");
    if shown.iter().any(|one| !one.agrees) {
        frame.explain(Key::Dot(Ink::Bad, 8.0), "differs from it by more than U(d); the number is E_n");
    }
    frame.explain(Key::None, format!("bars: {EQUIVALENCE}"));
    if all.len() > shown.len() {
        let more = counted(all.len() - shown.len(), "more instrument");
        frame.explain(Key::None, format!("{more} not drawn"));
    }
    frame.finish()
}
