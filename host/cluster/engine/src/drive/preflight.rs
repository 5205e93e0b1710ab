//! The checks that a manifest asks for before its first step.

use std::sync::Arc;

use inquisitor_executor::{Attempt, LocalExecutor};
use inquisitor_journal::events::Silent;
use inquisitor_journal::{Inquiry, StepResult};
use inquisitor_manifest::plan::{Action, PlannedStep};
use inquisitor_manifest::spec::PreflightCheck;
use inquisitor_values::Failure;
use tokio_util::sync::CancellationToken;

/// Runs the preflight checks in the manifest's order. If a check fails, returns its message as the error.
pub(super) async fn preflight(
    executor: &LocalExecutor,
    inquiry: &Inquiry,
    cancel: &CancellationToken,
) -> Result<(), String> {
    // A site checks its instruments itself.
    if inquiry.plan.site.is_some() {
        return Ok(());
    }
    for check in &inquiry.plan.preflight {
        match check {
            PreflightCheck::InstrumentAvailability => instruments_open(executor, inquiry, cancel).await?,
            PreflightCheck::SubstrateAccessibility => sources_open(executor, inquiry).await?,
            PreflightCheck::RateLimitCapacity => has_capacity(executor, inquiry)?,
        }
    }
    Ok(())
}

/// Checks that every instrument opens and calibrates, in the same kind of sandbox that its steps use.
async fn instruments_open(
    executor: &LocalExecutor,
    inquiry: &Inquiry,
    cancel: &CancellationToken,
) -> Result<(), String> {
    for id in inquiry.plan.instruments.keys() {
        let step = PlannedStep {
            name: "preflight".to_owned(),
            phase: "preflight".to_owned(),
            action: Action::SelfTest { instrument: id.clone() },
            after: Vec::new(),
            needs: Vec::new(),
            break_on_failure: false,
            at_most_once: false,
            ..PlannedStep::default()
        };
        // The serial port may be on another host, or another host may schedule access to the device. In those
        // cases the check is skipped, and the instrument's own steps show whether it opens.
        let granted = inquiry.plan.capabilities_of_step(&step);
        if granted.serial.iter().any(|name| executor.serial_ports().get(name).is_none())
            || (!granted.exclusive.is_empty() && executor.offered_slots() == 0)
        {
            continue;
        }
        let attempt = Attempt {
            inquiry,
            step: &step,
            number: 1,
            round: 0,
            crashes: 0,
            state: None,
            is_counted: false,
            cancel: cancel.clone(),
            observer: Arc::new(Silent),
            on_waiting: None,
        };
        let answer = executor.run(&attempt).await.map_err(|error| error.to_string())?;
        if let StepResult::Failed(failure) = answer.result {
            return Err(format!("instrument_availability: `{id}` {failure}"));
        }
    }
    Ok(())
}

async fn sources_open(executor: &LocalExecutor, inquiry: &Inquiry) -> Result<(), String> {
    for source in inquiry.plan.sources() {
        executor.check_source(inquiry, source).await.map_err(|failure| match failure {
            Failure::WallLimit { .. } => "substrate_accessibility: it takes too long to open".to_owned(),
            failure => format!("substrate_accessibility: {failure}"),
        })?;
    }
    Ok(())
}

fn has_capacity(executor: &LocalExecutor, inquiry: &Inquiry) -> Result<(), String> {
    let tenant = &inquiry.bounds.tenant;
    for (id, instrument) in &inquiry.plan.instruments {
        if executor.open_breaker(inquiry, id).is_some() {
            return Err(format!(
                "rate_limit_capacity: the plugin {} of `{id}` failed too often in a row and is left alone for now",
                instrument.plugin
            ));
        }
    }
    if !executor.call_slots().has_room(Some(tenant), 1) {
        return Err(format!(
            "rate_limit_capacity: all places for calls of instruments that this tenant may have of {} are taken",
            executor.call_slots().whole()
        ));
    }
    Ok(())
}
