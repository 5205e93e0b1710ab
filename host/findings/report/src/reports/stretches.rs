//! The sections that explain a requirement's decision: excursions, the use of allowances, gaps, and the
//! reasons for each instrument.

use std::rc::Rc;

use inquisitor_model::finding::{Decision, RequirementFinding, SubjectFinding};
use inquisitor_model::format;
use inquisitor_values::{TimeSpan, Timestamp};

use super::Report;
use crate::document::Block;
use crate::key_figures::has_times;
use crate::points::is_judged_by_point;
use crate::sensors::SensorTable;
use crate::text;
use crate::verdict::worst_first;
use crate::wording::{self, Scale};

/// The maximum number of excursions, gaps or reasons that one section lists. The others are only
/// counted.
const MAX_ROWS: usize = 500;

/// A row of the table of excursions or gaps.
struct Stretch<'a> {
    from: Timestamp,
    until: Timestamp,
    subject: &'a str,
    /// The subject's decision. The rows of conforming subjects never crowd out those of an exception.
    decision: Decision,
    /// The formatted extreme value of an excursion. Empty for a gap.
    extreme: String,
    /// The importance of the row. If there are too many rows, the rows with the lowest weight are omitted.
    weight: f64,
}

/// A subject whose decision is explained.
struct Explained<'a> {
    asked: &'a RequirementFinding,
    subject: &'a SubjectFinding,
    scale: Rc<Scale>,
    /// Empty if the section has no other subject.
    name: String,
}

impl Report<'_, '_> {
    /// Adds the sections once for all `sensors`, or else for each requirement.
    pub(super) fn explanations(&mut self, sensors: Option<&SensorTable>) {
        if let Some(table) = sensors {
            let all = Vec::from_iter(table.rows().filter_map(|row| {
                let (asked, subject) = self.source_of(row)?;
                Some(Explained { asked, subject, scale: self.scale_of(asked), name: row.label() })
            }));
            self.reasons("Findings", &all);
            self.excursions("Excursions", &all);
            self.allowances("Use of allowances", &all);
            self.gaps("Gaps", &all);
            return;
        }
        for asked in worst_first(self.finding) {
            let all = Vec::from_iter(asked.subjects.iter().map(|subject| {
                let name = if asked.subjects.len() > 1 { subject.subject.to_string() } else { String::new() };
                Explained { asked, subject, scale: self.scale_of(asked), name }
            }));
            self.reasons(&self.titled("Findings", asked), &all);
            if is_judged_by_point(self.finding, asked) {
                continue;
            }
            self.excursions(&self.titled("Excursions", asked), &all);
            self.allowances(&self.titled("Use of allowances", asked), &all);
            self.gaps(&self.titled("Gaps", asked), &all);
        }
    }

    fn reasons(&mut self, title: &str, subjects: &[Explained<'_>]) {
        let mut subjects = Vec::from_iter(subjects);
        subjects.sort_by_key(|one| std::cmp::Reverse(one.subject.decision));
        let mut reasons = Vec::new();
        for Explained { subject, scale, name, .. } in subjects {
            for reason in wording::subject::reasons(subject, scale, self.reader()) {
                reasons.push(if name.is_empty() {
                    text::sentence(&reason)
                } else {
                    format!("{name}: {reason}.")
                });
            }
        }
        let more = reasons.len().saturating_sub(MAX_ROWS);
        reasons.truncate(MAX_ROWS);
        if !reasons.is_empty() {
            self.heading(title);
            self.blocks.push(Block::List(reasons));
            self.note(
                (more > 0).then(|| format!("{} not listed", format::counted_as(more, "more is", "more are"))),
            );
        }
    }

    fn excursions(&mut self, title: &str, subjects: &[Explained<'_>]) {
        let mut all = Vec::new();
        let mut total = 0;
        for Explained { asked, subject, scale, name } in subjects.iter().filter(|one| has_times(one.asked)) {
            let depth = |value: f64| {
                asked
                    .max
                    .map_or(f64::MIN, |max| value - max)
                    .max(asked.min.map_or(f64::MIN, |min| min - value))
            };
            total += subject.excursion_count;
            all.extend(subject.excursions.iter().map(|one| Stretch {
                from: one.from,
                until: one.until,
                subject: name,
                decision: subject.decision,
                extreme: scale.value(one.extreme),
                weight: depth(one.extreme),
            }));
        }
        self.stretches((title, "milder"), all, total);
    }

    fn gaps(&mut self, title: &str, subjects: &[Explained<'_>]) {
        let mut all = Vec::new();
        let mut total = 0;
        for Explained { subject, name, .. } in subjects.iter().filter(|one| has_times(one.asked)) {
            total += subject.gap_count;
            all.extend(subject.gaps.iter().map(|one| Stretch {
                from: one.from,
                until: one.until,
                subject: name,
                decision: subject.decision,
                extreme: String::new(),
                weight: one.from.abs_diff(one.until).as_nanos_f64(),
            }));
        }
        self.stretches((title, "shorter"), all, total);
    }

    /// Adds a table of intervals under a heading, in time order. If there are too many intervals, the least
    /// important ones are counted but not listed. `lesser` is the adjective that describes those intervals in
    /// the report.
    fn stretches(&mut self, (title, lesser): (&str, &str), mut all: Vec<Stretch<'_>>, total: usize) {
        if all.is_empty() {
            return;
        }
        all.sort_by(|a, b| b.weight.total_cmp(&a.weight));
        all.sort_by_key(|one| one.decision == Decision::Conforms);
        all.truncate(MAX_ROWS);
        // Round to microseconds. A crossing that is calculated a nanosecond early would otherwise be printed
        // a whole second early.
        for one in all.iter_mut().filter(|one| one.from.abs_diff(one.until) >= TimeSpan::from_secs(1)) {
            let microsecond = TimeSpan::from_nanos(1000);
            let rounded = |time: Timestamp| (time + microsecond / 2).round_down(microsecond);
            (one.from, one.until) = (rounded(one.from), rounded(one.until));
        }
        all.sort_by_key(|one| (one.from, one.until));
        let ends = self.times.ends(&all.iter().map(|one| (one.from, one.until)).collect::<Vec<_>>());
        let row = |(one, (from, until)): (&Stretch<'_>, (String, String))| {
            let length = one.from.abs_diff(one.until);
            let length =
                if length == TimeSpan::ZERO { "one reading".to_owned() } else { format::elapsed(length) };
            vec![one.subject.to_owned(), from, until, length, one.extreme.clone()]
        };
        let header =
            [("Instrument", false), ("From", false), ("Until", false), ("Duration", true), ("Extreme", true)];
        self.section(title, &header, all.iter().zip(ends).map(row).collect());
        let more = total.saturating_sub(all.len());
        self.note((more > 0).then(|| {
            format!("{more} {lesser} {} not listed", if more == 1 { "one is" } else { "ones are" })
        }));
    }

    /// Adds a table that shows how much of each allowance (the time permitted beyond a limit) was used.
    /// Subjects that used no allowance are omitted.
    fn allowances(&mut self, title: &str, subjects: &[Explained<'_>]) {
        let against = |(least, most): (TimeSpan, TimeSpan), permitted: Option<TimeSpan>| {
            let Some(permitted) = permitted else { return String::new() };
            let [least, most] = [least, most].map(|used| format::elapsed_beside(used, permitted));
            let used = if least == most { least } else { format!("{least} to {most}") };
            format!("{used} of {}", format::elapsed_in_full(permitted))
        };
        let mut rows = Vec::new();
        let mut has_ranges = false;
        for Explained { asked, subject, scale, name } in subjects {
            for used in subject.allowances.iter().filter(|used| used.total.1 > TimeSpan::ZERO) {
                let Some(allowance) = asked.allowances.get(used.allowance) else { continue };
                let sides = [("above", allowance.above), ("below", allowance.below)];
                let sides = sides
                    .into_iter()
                    .filter_map(|(side, level)| Some(format!("{side} {}", scale.limit(level?))));
                has_ranges |= used.total.0 != used.total.1;
                rows.push(vec![
                    name.to_owned(),
                    format!("time {}", sides.collect::<Vec<_>>().join(" or ")),
                    against(used.longest, allowance.per_excursion.or(allowance.either)),
                    against(used.total, allowance.in_total.or(allowance.either)),
                    String::new(),
                ]);
            }
            if let Some(highest) = subject.mean_kinetic_temperature {
                let bounds = asked.allowances.iter().filter_map(|one| Some(one.mean_kinetic_temperature?.0));
                let highest = scale.beside(highest, bounds.reduce(f64::min).unwrap_or(highest));
                let what = "mean kinetic temperature".to_owned();
                rows.push(vec![name.to_owned(), what, String::new(), String::new(), highest]);
            }
        }
        let header = [
            ("Instrument", false),
            ("Allowance", false),
            ("Longest excursion", false),
            ("In total", false),
            ("Highest in a window", true),
        ];
        self.section(title, &header, rows);
        let ranges = "of two durations, the first is measured at the limit moved outwards by the guard band, and the second inwards";
        self.note(has_ranges.then(|| ranges.to_owned()));
    }
}
