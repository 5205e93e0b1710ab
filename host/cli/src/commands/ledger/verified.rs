//! The result of verifying an export or a proof, and how it is printed.

use std::fmt;
use std::process::ExitCode;

use serde_json::{Value, json};

use crate::args::{Global, Output};
use crate::{exit, print};

/// The result for a valid export or proof.
pub(super) struct Verified {
    pub(super) text: String,
    pub(super) document: Value,
}

/// Prints the result of a verification.
pub(super) fn verdict<E: fmt::Display>(
    global: &Global,
    verified: Result<Verified, E>,
) -> anyhow::Result<ExitCode> {
    match verified {
        Ok(verified) => {
            print::result(global.output, &verified.document, || Ok(verified.text))?;
            Ok(ExitCode::SUCCESS)
        }
        Err(error) => {
            let error = error.to_string();
            if global.output == Output::Text {
                print::note(&format!("not valid: {}", inquisitor_report::printable(&error)));
            } else {
                print::document(global.output, &json!({ "valid": false, "error": error }))?;
            }
            Ok(ExitCode::from(exit::ERROR))
        }
    }
}
