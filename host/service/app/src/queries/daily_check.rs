//! The minimum and the maximum of each sensor of a watch since a person last checked them.

use std::collections::BTreeMap;

use inquisitor_access::error::Result;
use inquisitor_access::gate::Principal;
use inquisitor_journal::sign_off::Meaning;
use inquisitor_ledger::rfc3339;
use inquisitor_model::finding::{Decision, RequirementFinding, SubjectFinding};
use inquisitor_model::format;
use inquisitor_report::csv::cell;
use inquisitor_report::wording::{Scale, answer};
use inquisitor_values::{InquiryId, TimeSpan, Timestamp};

use super::search::natural_order;
use super::{board, periods, sign_offs};
use crate::state::App;

/// How long after the page was opened its check can be recorded.
pub(crate) const OPEN_FOR: TimeSpan = TimeSpan::from_secs(15 * 60);
/// The longest time that a check looks back. It covers a long holiday, and bounds the work.
const LONGEST: TimeSpan = TimeSpan::from_days(14);

/// What a person sees at a daily check.
pub struct DailyCheck {
    /// The range of time in words.
    pub range: String,
    /// The sensors that do not conform or are undecided, and then the others.
    pub rows: Vec<Row>,
}

/// One sensor at a daily check.
pub struct Row {
    /// The sensor's name.
    pub name: String,
    /// Its limits in words.
    pub limits: String,
    /// Its lowest reading with the unit, or an empty text if it had no reading.
    pub minimum: String,
    /// Its highest reading, like `minimum`.
    pub maximum: String,
    /// Whether it has kept its limits all the time.
    pub decision: Decision,
}

/// Returns the extremes from the last check until the given time. The first check covers one day.
pub async fn until(app: &App, principal: &Principal, id: &InquiryId, until: Timestamp) -> Result<DailyCheck> {
    let last =
        sign_offs::list(app, principal, id).await?.into_iter().rfind(|one| one.meaning == Meaning::Checked);
    // The readings between opening the page and pressing its button belong to the next check, so checks overlap.
    let from = last.as_ref().map_or(until - TimeSpan::DAY, |last| last.signature.at.min(until) - OPEN_FOR);
    let range = format!("{}..{}", rfc3339(from.max(until - LONGEST)), rfc3339(until));
    let details = periods::details(app, principal, id, &range).await?;
    // A sensor whose settings were edited in this time has a part for each setting.
    let mut parts: BTreeMap<_, Vec<Part<'_>>> = BTreeMap::new();
    let mut scales = BTreeMap::new();
    for asked in &details.finding.requirements {
        scales.insert(&asked.id, Scale::of(asked));
        for subject in &asked.subjects {
            parts.entry((&subject.subject, &asked.quantity, &asked.unit)).or_default().push((asked, subject));
        }
    }
    let name_of = board::names(app, id).await?;
    let mut rows = Vec::new();
    for ((subject, ..), parts) in parts {
        rows.push(row(name_of(subject), &parts, &scales[&parts[0].0.id]));
    }
    rows.sort_by_cached_key(|row| (row.decision == Decision::Conforms, natural_order(&row.name)));
    Ok(DailyCheck { range: details.period.name, rows })
}

type Part<'a> = (&'a RequirementFinding, &'a SubjectFinding);

/// `parts` must not be empty.
fn row(name: String, parts: &[Part<'_>], scale: &Scale) -> Row {
    let shown = |value: Option<f64>| {
        value.map(|value| format::with_unit(&scale.number(value), scale.unit())).unwrap_or_default()
    };
    let mut limits = Vec::from_iter(parts.iter().map(|(asked, _)| answer::limits(asked)));
    limits.dedup();
    let subjects = || parts.iter().map(|(_, subject)| subject);
    Row {
        name,
        limits: limits.join("; "),
        minimum: shown(subjects().filter_map(|one| Some(one.least.as_ref()?.value)).reduce(f64::min)),
        maximum: shown(subjects().filter_map(|one| Some(one.greatest.as_ref()?.value)).reduce(f64::max)),
        decision: subjects().map(|one| one.decision).max().unwrap_or_default(),
    }
}

impl DailyCheck {
    /// Returns the file that a recorded check keeps.
    pub(crate) fn csv(&self) -> String {
        let mut text = "range,sensor,limits,minimum,maximum,decision\n".to_owned();
        for Row { name, limits, minimum, maximum, decision } in &self.rows {
            text +=
                &[self.range.as_str(), name, limits, minimum, maximum, decision.name()].map(cell).join(",");
            text.push('\n');
        }
        text
    }
}
