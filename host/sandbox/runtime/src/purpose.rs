//! Tells a plugin that a call is a round, a procedure's step or a cleanup. Contract 1.0 has no field for that, so
//! the host adds a reserved parameter.

use inquisitor_manifest::plan::{Plan, PlannedStep};
use inquisitor_manifest::spec::Parameters;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::description::Description;
use crate::tape::{Optional, Tape};

/// The part that a call has in its inquiry.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Purpose {
    /// The step runs once.
    #[default]
    Once,
    /// The step is repeated for as long as its watch runs.
    Round,
    /// The step belongs to a procedure, and is not its cleanup.
    Procedure,
    /// The step leaves a device in a safe state.
    Cleanup,
}

impl Purpose {
    /// Returns the purpose of the calls of a step.
    pub fn of(plan: &Plan, step: &PlannedStep) -> Self {
        if step.is_cleanup {
            Self::Cleanup
        } else if plan.probe_interval(step).is_some() {
            Self::Round
        } else if plan.is_procedure() {
            Self::Procedure
        } else {
            Self::Once
        }
    }

    /// Adds the reserved parameter to those of the session or the step, if the plugin's schema asks for it. Other
    /// plugins may refuse a parameter that they do not know.
    pub(crate) fn mark(
        self,
        plugin: &Description,
        session: &mut Parameters,
        step: &mut Parameters,
        tape: &Tape,
    ) {
        match self {
            Self::Cleanup if has_keyword(&plugin.parameters_schema, "x-inquisitor-cleanup") => {
                session.insert("inquisitor:cleanup".to_owned(), true.into());
            }
            Self::Round if has_keyword(&plugin.step_parameters_schema, "x-inquisitor-round") => {
                // A host of an earlier release may have run this round, without the mark.
                if tape.optional(Optional::Purpose, ()).is_some() {
                    step.insert("inquisitor:round".to_owned(), true.into());
                }
            }
            Self::Procedure if plugin.knows_procedures() => {
                if tape.optional(Optional::Purpose, ()).is_some() {
                    session.insert("inquisitor:procedure".to_owned(), true.into());
                }
            }
            Self::Once | Self::Round | Self::Procedure | Self::Cleanup => {}
        }
    }
}

impl Description {
    /// Returns whether the plugin asks to be told that its session serves a procedure.
    pub fn knows_procedures(&self) -> bool {
        has_keyword(&self.parameters_schema, "x-inquisitor-procedure")
    }

    /// Returns whether one session may serve many rounds, although it holds no connection.
    pub fn stays_open(&self) -> bool {
        has_keyword(&self.parameters_schema, "x-inquisitor-stays-open")
    }
}

fn has_keyword(schema: &Parameters, keyword: &str) -> bool {
    schema.get(keyword) == Some(&Value::Bool(true))
}
