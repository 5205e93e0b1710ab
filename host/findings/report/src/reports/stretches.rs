//! The sections that explain a requirement's decision: excursions, the use of allowances, gaps, and the
//! reasons for each instrument.

use inquisitor_model::finding::{RequirementFinding, SubjectFinding};
use inquisitor_model::format;
use inquisitor_values::{TimeSpan, Timestamp};

use super::Report;
use crate::document::Block;
use crate::key_figures::has_times;
use crate::points::is_judged_by_point;
use crate::text;
use crate::verdict::worst_first;
use crate::wording::{self, Scale};

/// The maximum number of a requirement's excursions, gaps or reasons that are listed. The others are only
/// counted.
const MAX_ROWS: usize = 500;

/// A row of the table of excursions or gaps.
struct Stretch<'a> {
    from: Timestamp,
    until: Timestamp,
    subject: &'a str,
    /// The formatted extreme value of an excursion. Empty for a gap.
    extreme: String,
    /// The importance of the row. If there are too many rows, the rows with the lowest weight are omitted.
    weight: f64,
}

impl Report<'_, '_> {
    pub(super) fn explanations(&mut self) {
        for asked in worst_first(self.finding) {
            let scale = Scale::of(asked);
            self.reasons(asked, &scale);
            if is_judged_by_point(self.finding, asked) {
                continue;
            }
            self.excursions(asked, &scale);
            self.allowances(asked, &scale);
            self.gaps(asked);
        }
    }

    fn reasons(&mut self, asked: &RequirementFinding, scale: &Scale) {
        let mut subjects: Vec<&SubjectFinding> = asked.subjects.iter().collect();
        subjects.sort_by_key(|subject| std::cmp::Reverse(subject.decision));
        let mut reasons = Vec::new();
        for subject in &subjects {
            for reason in wording::subject::reasons(subject, scale, self.reader()) {
                reasons.push(match subjects.len() {
                    1 => text::sentence(&reason),
                    _ => format!("{}: {reason}.", subject.subject),
                });
            }
        }
        let more = reasons.len().saturating_sub(MAX_ROWS);
        reasons.truncate(MAX_ROWS);
        if !reasons.is_empty() {
            self.heading(&self.titled("Findings", asked));
            self.blocks.push(Block::List(reasons));
            self.note(
                (more > 0).then(|| format!("{} not listed", format::counted_as(more, "more is", "more are"))),
            );
        }
    }

    fn excursions(&mut self, asked: &RequirementFinding, scale: &Scale) {
        let depth = |value: f64| {
            asked.max.map_or(f64::MIN, |max| value - max).max(asked.min.map_or(f64::MIN, |min| min - value))
        };
        let all = asked.subjects.iter().flat_map(|subject| {
            subject.excursions.iter().map(|one| Stretch {
                from: one.from,
                until: one.until,
                subject: &subject.subject,
                extreme: scale.value(one.extreme),
                weight: depth(one.extreme),
            })
        });
        let total = asked.subjects.iter().map(|subject| subject.excursion_count).sum();
        self.stretches(asked, ("Excursions", "milder"), all.collect(), total);
    }

    fn gaps(&mut self, asked: &RequirementFinding) {
        let all = asked.subjects.iter().flat_map(|subject| {
            subject.gaps.iter().map(|one| Stretch {
                from: one.from,
                until: one.until,
                subject: &subject.subject,
                extreme: String::new(),
                weight: one.from.abs_diff(one.until).as_nanos_f64(),
            })
        });
        let total = asked.subjects.iter().map(|subject| subject.gap_count).sum();
        self.stretches(asked, ("Gaps", "shorter"), all.collect(), total);
    }

    /// Adds a table of intervals under a heading, in time order. If there are too many intervals, the least
    /// important ones are counted but not listed. `lesser` is the adjective that describes those intervals in
    /// the report.
    fn stretches(
        &mut self,
        asked: &RequirementFinding,
        (title, lesser): (&str, &str),
        mut all: Vec<Stretch<'_>>,
        total: usize,
    ) {
        if all.is_empty() || !has_times(asked) {
            return;
        }
        all.sort_by(|a, b| b.weight.total_cmp(&a.weight));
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
            let subject = if asked.subjects.len() > 1 { one.subject } else { "" };
            vec![subject.to_owned(), from, until, length, one.extreme.clone()]
        };
        let header =
            [("Instrument", false), ("From", false), ("Until", false), ("Duration", true), ("Extreme", true)];
        self.section(&self.titled(title, asked), &header, all.iter().zip(ends).map(row).collect());
        let more = total.saturating_sub(all.len());
        self.note((more > 0).then(|| {
            format!("{more} {lesser} {} not listed", if more == 1 { "one is" } else { "ones are" })
        }));
    }

    /// Adds a table that shows how much of each allowance (the time permitted beyond a limit) was used.
    /// Subjects that used no allowance are omitted.
    fn allowances(&mut self, asked: &RequirementFinding, scale: &Scale) {
        let against = |(least, most): (TimeSpan, TimeSpan), permitted: Option<TimeSpan>| {
            let Some(permitted) = permitted else { return String::new() };
            let [least, most] = [least, most].map(|used| format::elapsed_beside(used, permitted));
            let used = if least == most { least } else { format!("{least} to {most}") };
            format!("{used} of {}", format::elapsed_in_full(permitted))
        };
        let mut rows = Vec::new();
        let mut has_ranges = false;
        for subject in &asked.subjects {
            let name = if asked.subjects.len() > 1 { subject.subject.as_str() } else { "" };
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
        self.section(&self.titled("Use of allowances", asked), &header, rows);
        let ranges = "of two durations, the first is measured at the limit moved outwards by the guard band, and the second inwards";
        self.note(has_ranges.then(|| ranges.to_owned()));
    }
}
