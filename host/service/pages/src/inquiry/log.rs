//! The latest lines that the instruments of an inquiry have logged, and the failures of their attempts.

use std::collections::HashSet;

use inquisitor_access::gate::Principal;
use inquisitor_api_types::inquiries::{InquiryDetails, StepDetails, StepKind};
use inquisitor_api_types::time::Rfc3339;
use inquisitor_app::App;
use inquisitor_app::queries::inquiries;
use inquisitor_server::problem::Result;
use inquisitor_values::InquiryId;
use inquisitor_values::text::cut;

/// The maximum number of steps whose logs are merged when the reader has not chosen a step.
const MAX_STEPS: usize = 8;
const MAX_LINES: usize = 60;
/// The maximum length of a line, in bytes.
const MAX_LINE: usize = 500;

#[derive(Default)]
pub(super) struct Log {
    /// The log lines, newest first. If a line repeats, only its newest occurrence is kept.
    pub(super) lines: Vec<LogLine>,
    /// Whether there are steps whose lines are not shown.
    pub(super) lacks_steps: bool,
}

pub(super) struct LogLine {
    /// When the attempt began.
    pub(super) time: Rfc3339,
    pub(super) step: String,
    pub(super) level: String,
    pub(super) text: String,
}

impl Log {
    pub(super) async fn of(
        app: &App,
        principal: &Principal,
        details: &InquiryDetails,
        only: Option<usize>,
    ) -> Result<Self> {
        let mut steps: Vec<&StepDetails> =
            details.step_details.iter().filter(|step| step.step.instrument.is_some()).collect();
        let all = steps.len();
        steps.retain(|step| only.is_none_or(|only| only == step.step.position));
        steps.sort_by_key(|step| (step.message.is_none(), step.step.action != StepKind::Observe));
        steps.truncate(MAX_STEPS);
        let mut lines = Vec::new();
        for step in &steps {
            for attempt in inquiries::logs(
                app,
                principal,
                &InquiryId::new(&details.inquiry.id),
                step.step.position,
                None,
            )
            .await?
            .attempts
            {
                let logged =
                    attempt.lines[attempt.lines.len().saturating_sub(MAX_LINES)..].iter().map(|line| {
                        let text =
                            line.attributes.iter().fold(line.message.clone(), |text, (name, value)| {
                                format!("{text} {name}={value}")
                            });
                        (format!("{:?}", line.level).to_lowercase(), text)
                    });
                let failure = attempt.message.map(|message| (attempt.outcome, message));
                lines.extend(logged.chain(failure).map(|(level, text)| LogLine {
                    time: attempt.started,
                    step: step.step.name.clone(),
                    level,
                    text: cut(&text, MAX_LINE),
                }));
            }
        }
        lines.sort_by_key(|line| line.time);
        let mut seen = HashSet::new();
        let distinct =
            lines.into_iter().rev().filter(|line| seen.insert((line.step.clone(), line.text.clone())));
        Ok(Self { lines: distinct.take(MAX_LINES).collect(), lacks_steps: steps.len() < all })
    }
}
