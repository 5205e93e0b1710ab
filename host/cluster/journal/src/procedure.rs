//! The questions that a procedure asks its operator, and the commands that record the answers.

use inquisitor_attempts::{Inquiry, Status, StepRecord, StepResult, Token};
use inquisitor_manifest::InputError;
use inquisitor_manifest::plan::Action;
use inquisitor_manifest::spec::{ANSWER, Input, InputKind};
use inquisitor_model::reading::{Observation, Reading, Value};
use inquisitor_values::{Failure, Timestamp};

use crate::command::Command;

/// A question that waits for the operator's answer.
///
/// The driver leases the step and then waits. The answer is the step's record, so whoever receives the answer
/// commits it, on any member.
#[derive(Debug, Clone, PartialEq)]
pub struct OpenQuestion<'a> {
    /// The name of the step.
    pub step: &'a str,
    /// What the operator is asked to do.
    pub question: &'a str,
    /// The value that is asked for, if a confirmation is not enough.
    pub answer: Option<&'a Input>,
    /// When the question was asked.
    pub since: Timestamp,
    position: usize,
    token: Token,
}

/// An operator's answer to a question.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OperatorAnswer {
    /// Whether the operator did what was asked. If not, the step fails and the inquiry ends.
    pub is_done: bool,
    /// The value as it was typed.
    pub value: Option<String>,
    /// The name of the key or the user that answered.
    pub by: String,
}

/// Why an answer was not recorded. The question stays open.
#[derive(Debug, Clone, PartialEq, thiserror::Error)]
#[allow(missing_docs, reason = "the messages describe the variants")]
pub enum AnswerError {
    #[error("the question needs a value, and a confirmation is not enough")]
    MissingValue,
    #[error("the question needs only a confirmation, and takes no value")]
    UnwantedValue,
    #[error("a refusal takes no value")]
    RefusalWithValue,
    #[error("the answer is neither yes nor no")]
    NeitherYesNorNo,
    #[error("the answer {0}")]
    Invalid(InputError),
}

/// Returns the questions that wait for an answer, in the order of the plan.
pub fn open_questions(inquiry: &Inquiry) -> Vec<OpenQuestion<'_>> {
    let mut open = Vec::new();
    if inquiry.status != Status::Running || inquiry.cancel_requested.is_some() {
        return open;
    }
    for (&position, state) in inquiry.steps.iter().filter(|(_, state)| state.record.is_none()) {
        let Some(step) = inquiry.plan.steps.get(position) else { continue };
        if let Action::Ask { question } = &step.action {
            let since = state.leased.unwrap_or(inquiry.submitted);
            open.push(OpenQuestion {
                step: &step.name,
                question,
                answer: step.answer.as_ref(),
                since,
                position,
                token: state.token,
            });
        }
    }
    open
}

impl Command {
    /// Returns the command that records the answer to one of the open questions. The journal refuses the command
    /// if somebody else has answered first.
    ///
    /// # Errors
    /// If the answer does not fit the question.
    pub fn answer(
        inquiry: &Inquiry,
        question: &OpenQuestion<'_>,
        answer: OperatorAnswer,
    ) -> Result<Self, AnswerError> {
        let OperatorAnswer { is_done, value, by } = answer;
        let result = if is_done {
            let mut readings = vec![question.reading("confirmed_by", Value::Text(by), None)];
            match (question.answer, value) {
                (Some(asked), Some(text)) => {
                    let value = typed_value(asked, text.trim(), sends_answer(inquiry, question))?;
                    readings.push(question.reading(ANSWER, value, asked.unit.as_deref()));
                }
                (Some(_), None) => return Err(AnswerError::MissingValue),
                (None, Some(_)) => return Err(AnswerError::UnwantedValue),
                (None, None) => {}
            }
            StepResult::Inline(Observation { readings, series: Vec::new() })
        } else if value.is_some() {
            return Err(AnswerError::RefusalWithValue);
        } else {
            StepResult::Failed(Failure::Failed {
                message: format!("{by} did not confirm: {}", question.question),
            })
        };
        Ok(Self::Record {
            inquiry: inquiry.id.clone(),
            step: question.position,
            round: 0,
            token: question.token,
            record: Box::new(StepRecord::without_call(result, question.since, Timestamp::now())),
            is_final: true,
        })
    }
}

/// Returns whether a later step writes the answer into its parameters.
fn sends_answer(inquiry: &Inquiry, question: &OpenQuestion<'_>) -> bool {
    let steps = &inquiry.plan.steps;
    let name = format!("{}.{ANSWER}", steps[question.position].written_name());
    steps.iter().flat_map(|step| step.sends.values()).any(|names| names.contains(&name))
}

impl OpenQuestion<'_> {
    fn reading(&self, quantity: &str, value: Value, unit: Option<&str>) -> Reading {
        Reading {
            quantity: quantity.to_owned(),
            value,
            unit: unit.unwrap_or("1").to_owned(),
            uncertainty: None,
            confidence: 1.0,
            time: None,
            attributes: [("question".to_owned(), Value::Text(self.question.to_owned()))].into(),
        }
    }
}

fn typed_value(asked: &Input, text: &str, is_sent: bool) -> Result<Value, AnswerError> {
    let text = match (asked.kind, text.to_ascii_lowercase().as_str()) {
        (InputKind::Boolean, "y" | "yes" | "true") => "true",
        (InputKind::Boolean, "n" | "no" | "false") => "false",
        (InputKind::Boolean, _) => return Err(AnswerError::NeitherYesNorNo),
        _ => text,
    };
    let value = asked.value(ANSWER, text, is_sent).map_err(AnswerError::Invalid)?.value;
    Ok(match (value.as_bool(), value.as_i64(), value.as_f64()) {
        (Some(is_yes), ..) => Value::Boolean(is_yes),
        (_, Some(integer), _) if asked.kind == InputKind::Integer => Value::Integer(integer),
        (.., Some(number)) => Value::Number(number),
        _ => Value::Text(text.to_owned()),
    })
}
