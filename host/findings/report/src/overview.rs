//! A finding split into parts that a web page can lay out. The strings are plain text, so the page must
//! escape them.

use inquisitor_model::finding::{Decision, Finding, RequirementFinding};
use inquisitor_model::format;

use crate::console::plain_summary;
use crate::key_figures::{self, KeyFigures};
use crate::text::{capitalized, estimated, reading_of, sentence};
use crate::times::Times;
use crate::wording::{self, Reader, Scale, answer};
use crate::{Audience, Summary, files, points, verdict};

/// The width of [`Overview::text`], in columns.
const TEXT_WIDTH: usize = 110;

/// A finding prepared for a web page. It has the same wording and figures as the terminal summary and the
/// reports.
#[derive(Debug, Clone)]
pub struct Overview {
    /// A short answer to each question, with the worst answer first. There is at least one.
    pub headlines: Vec<String>,
    /// Further answers and remarks.
    pub remarks: Vec<String>,
    /// Suggested manifest lines or options that would make an undecided requirement decidable, each with the
    /// condition under which it applies.
    pub advice: Vec<(String, String)>,
    /// The requirements, the worst answers first.
    pub requirements: Vec<RequirementOverview>,
    /// How each file was read.
    pub files: Vec<FileOverview>,
    /// The whole summary, as the terminal shows it.
    pub text: String,
}

/// The figures of a requirement.
#[derive(Debug, Clone)]
pub struct RequirementOverview {
    /// The quantity and its limits.
    pub title: String,
    /// The requirement's period, its decision rule, and how its means were computed.
    pub method: Vec<String>,
    /// The figures of each subject, with the worst decision first.
    pub subjects: Vec<SubjectOverview>,
}

impl RequirementOverview {
    /// Whether any subject has a mean kinetic temperature.
    pub fn has_kinetic_temperature(&self) -> bool {
        self.subjects.iter().any(|subject| subject.kinetic_temperature.is_some())
    }
}

/// The figures of an instrument or a consensus. Each formatted figure includes its unit.
#[derive(Debug, Clone)]
pub struct SubjectOverview {
    /// The id of the instrument, `consensus`, or the name of a derived quantity.
    pub subject: String,
    /// The decision for this subject.
    pub decision: Decision,
    /// The least and the greatest value.
    pub range: Option<String>,
    /// The mean with its expanded uncertainty.
    pub mean: Option<String>,
    /// The mean kinetic temperature.
    pub kinetic_temperature: Option<String>,
    /// The time or the number of readings beyond the limits.
    pub out_of_range: Option<String>,
    /// The time without usable readings.
    pub unseen: Option<String>,
    /// The reasons for the decision.
    pub reasons: Vec<String>,
}

/// How a file was read.
#[derive(Debug, Clone)]
pub struct FileOverview {
    /// The file's path as given in the manifest.
    pub path: String,
    /// A summary of the file's columns, units, rows, period, time zone, skipped lines, logger and column
    /// roles.
    pub summary: String,
    /// Notes on the assumptions that were made in reading the file, and on missing readings.
    pub notes: Vec<String>,
}

impl Overview {
    /// Builds the overview of a finding. `times` formats all timestamps.
    pub fn of(input: &Summary<'_>, audience: Audience, times: &Times) -> Self {
        let finding = input.finding;
        let reader = Reader::new(audience, times);
        let mut headlines: Vec<String> =
            verdict::headlines(finding, reader).into_iter().map(|(_, text)| text).collect();
        let mut remarks: Vec<String> =
            verdict::other_answers(finding, reader).iter().map(|answer| sentence(answer)).collect();
        if headlines.is_empty() {
            headlines = if remarks.is_empty() { measured(finding) } else { std::mem::take(&mut remarks) };
        }
        if headlines.is_empty() {
            headlines.extend(wording::reasons(finding, reader).first().map(|reason| sentence(reason)));
        }
        remarks.extend(wording::remarks(finding, reader).iter().map(|remark| sentence(remark)));
        let requirements = verdict::worst_first(finding);
        let advice = requirements.iter().flat_map(|asked| {
            let named = if requirements.len() > 1 && audience == Audience::Manifest {
                format!("for {}, ", asked.id)
            } else {
                String::new()
            };
            let lines = wording::advice(finding, asked, reader).into_iter();
            lines.map(move |(line, condition)| (line, format!("{named}{condition}")))
        });
        let file = |files::Account { path, summary, facts, notes, .. }| FileOverview {
            path: path.to_owned(),
            summary: facts.into_iter().fold(summary, |all, (name, text)| format!("{all}. {name}: {text}")),
            notes: notes.iter().map(|note| audience.explain(note)).collect(),
        };
        Self {
            headlines,
            remarks,
            advice: advice.collect(),
            requirements: requirements
                .iter()
                .map(|asked| requirement(finding, asked, audience, times))
                .collect(),
            files: files::accounts(input.steps, times).into_iter().map(file).collect(),
            text: plain_summary(input, audience, TEXT_WIDTH, times),
        }
    }
}

/// Formats a reading without its unit, with enough digits to tell the readings of its quantity apart.
pub fn reading_in_words(finding: &Finding, quantity: &str, value: f64) -> String {
    let estimate = finding.estimates.iter().find(|estimate| estimate.quantity == quantity);
    estimate.map_or_else(|| format::between(value, value, value), |estimate| reading_of(estimate, value))
}

/// Formats the results of an inquiry that only measures. Derived quantities come first, because the other
/// quantities are their inputs.
fn measured(finding: &Finding) -> Vec<String> {
    let derived = points::other_derived(finding).filter_map(|one| {
        let result = one.result.as_ref()?;
        Some((&one.quantity, format::plus_minus(result.value, Some(result.expanded_uncertainty), &one.unit)))
    });
    let estimates = finding.estimates.iter().map(|estimate| (&estimate.quantity, estimated(estimate)));
    derived.chain(estimates).map(|(quantity, value)| format!("{}: {value}", capitalized(quantity))).collect()
}

fn requirement(
    finding: &Finding,
    asked: &RequirementFinding,
    audience: Audience,
    times: &Times,
) -> RequirementOverview {
    let scale = Scale::of(asked);
    let with_unit = |number: String| format::with_unit(&number, scale.unit());
    let is_by_point = points::is_judged_by_point(finding, asked);
    let over_time = |figures: KeyFigures<'_>| SubjectOverview {
        subject: figures.subject.subject.to_string(),
        decision: figures.subject.decision,
        range: figures.range(),
        mean: figures.mean().map(with_unit),
        kinetic_temperature: figures.kinetic_temperature().map(with_unit),
        out_of_range: figures.out_of_range(),
        unseen: figures.unseen(),
        reasons: wording::subject::reasons(figures.subject, &scale, Reader::new(audience, times)),
    };
    let subject = |figures: KeyFigures<'_>| {
        let overview = over_time(figures);
        if !is_by_point {
            return overview;
        }
        let out_of_range = points::failing(finding, asked, &overview.subject);
        SubjectOverview { mean: None, kinetic_temperature: None, out_of_range, unseen: None, ..overview }
    };
    let id = if asked.id == asked.quantity { String::new() } else { format!(" ({})", asked.id) };
    let period = if is_by_point { None } else { key_figures::period(asked, times) };
    let method = period.into_iter().chain([answer::rule_in_words(asked)]);
    RequirementOverview {
        title: format!("{} {}{id}", capitalized(&asked.quantity), answer::limits(asked)),
        method: method.chain(key_figures::about_means(asked, times)).map(|line| sentence(&line)).collect(),
        subjects: KeyFigures::of(asked, &scale).into_iter().map(subject).collect(),
    }
}
