//! The state of a procedure: whether it has begun, and which question it asks its operator.

use inquisitor_manifest::plan::Action;
use inquisitor_model::reading::{Observation, Reading, Value};
use inquisitor_values::{Failure, Timestamp};

use crate::command::Command;
use crate::inquiry::{Inquiry, Status, Token};
use crate::record::{StepRecord, StepResult};

/// A question that waits for the operator's answer.
///
/// The driver leases the step and then waits. The answer is the step's record, so whoever receives the answer
/// commits it, on any member.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OpenQuestion<'a> {
    /// The name of the step.
    pub step: &'a str,
    /// What the operator is asked to do.
    pub question: &'a str,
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
    /// The name of the key or the user that answered.
    pub by: String,
}

impl Inquiry {
    /// Returns whether a step has been leased, so that a device may have been changed.
    pub fn has_begun(&self) -> bool {
        !self.steps.is_empty()
    }

    /// Returns the questions that wait for an answer, in the order of the plan.
    pub fn open_questions(&self) -> Vec<OpenQuestion<'_>> {
        let mut open = Vec::new();
        if self.status != Status::Running || self.cancel_requested.is_some() {
            return open;
        }
        for (&position, state) in self.steps.iter().filter(|(_, state)| state.record.is_none()) {
            let Some(step) = self.plan.steps.get(position) else { continue };
            if let Action::Ask { question } = &step.action {
                let since = state.leased.unwrap_or(self.submitted);
                open.push(OpenQuestion { step: &step.name, question, since, position, token: state.token });
            }
        }
        open
    }

    /// Returns the command that records the answer to one of the open questions. The journal refuses the command
    /// if somebody else has answered first.
    pub fn answer(&self, question: &OpenQuestion<'_>, answer: OperatorAnswer) -> Command {
        let OperatorAnswer { is_done, by } = answer;
        let result = if is_done {
            let confirmation = Reading {
                quantity: "confirmed_by".to_owned(),
                value: Value::Text(by),
                unit: "1".to_owned(),
                uncertainty: None,
                confidence: 1.0,
                time: None,
                attributes: [("question".to_owned(), Value::Text(question.question.to_owned()))].into(),
            };
            StepResult::Inline(Observation { readings: vec![confirmation], series: Vec::new() })
        } else {
            StepResult::Failed(Failure::Failed {
                message: format!("{by} did not confirm: {}", question.question),
            })
        };
        Command::Record {
            inquiry: self.id.clone(),
            step: question.position,
            round: 0,
            token: question.token,
            record: Box::new(StepRecord::without_call(result, question.since, Timestamp::now())),
            is_final: true,
        }
    }
}
