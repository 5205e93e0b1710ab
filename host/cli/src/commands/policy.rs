//! `inquisitor policy`: explains why a host refuses an inquiry, and how to allow the inquiry.

use std::process::ExitCode;

use inquisitor_api_types::inquiries::ValidationReport;
use inquisitor_client::{ClientError, explained};
use serde_json::json;

use crate::args::Global;
use crate::args::policy::PolicyCommand;
use crate::args::remote::Remote;
use crate::commands::submit;
use crate::connection::connect;
use crate::settings::Settings;
use crate::{exit, input, print};

pub(crate) async fn run(
    global: &Global,
    settings: &Settings,
    remote: &Remote,
    command: &PolicyCommand,
) -> anyhow::Result<ExitCode> {
    let PolicyCommand::Explain { manifest } = command;
    let manifest = input::manifest(manifest)?;
    let client = connect(remote, settings)?;
    let request =
        submit::request(&client, &manifest, &["v1", "inquiries"], &[("dry_run", "true".to_owned())])?;
    let (violations, remedies) = match client.answer(&request).await {
        Ok(answer) => {
            let report: ValidationReport = answer.typed()?;
            (report.violations, report.remedies)
        }
        // The key is not allowed to submit at all.
        Err(ClientError::Problem(problem)) if problem.status == 403 => {
            let errors = problem.errors.iter().cloned();
            (errors.filter_map(|error| serde_json::from_value(error).ok()).collect(), problem.remedies.into())
        }
        Err(error) => return submit::refused(global, &manifest, error),
    };
    let is_allowed = violations.is_empty();
    let document = json!({ "allowed": is_allowed, "violations": violations, "remedies": remedies });
    print::result(global.output, &document, || {
        Ok(if is_allowed {
            format!("{}: allowed", manifest.name)
        } else {
            format!("{}: not allowed{}", manifest.name, explained(&violations, &remedies))
        })
    })?;
    Ok(if is_allowed { ExitCode::SUCCESS } else { ExitCode::from(exit::ERROR) })
}
