//! Checks before the first step, as the manifest asks for them.

use std::sync::Arc;
use std::time::Instant;

use inquisitor_journal::events::Silent;
use inquisitor_journal::{Failure, Inquiry, StepResult};
use inquisitor_manifest::plan::{Action, PlannedStep};
use inquisitor_manifest::spec::{PreflightCheck, Substrate};
use tokio_util::sync::CancellationToken;

use crate::Engine;
use crate::attempt::Attempt;
use crate::breaker::Use;
use crate::data::Wanted;

impl Engine {
    /// Run the checks in the manifest's order.
    ///
    /// # Errors
    /// The first check that does not pass, and why, in a sentence.
    pub(crate) async fn preflight(
        &self,
        inquiry: &Inquiry,
        cancel: &CancellationToken,
    ) -> Result<(), String> {
        for check in &inquiry.plan.preflight {
            match check {
                PreflightCheck::InstrumentAvailability => self.instruments_open(inquiry, cancel).await?,
                PreflightCheck::SubstrateAccessibility => {
                    for source in inquiry.plan.sources() {
                        self.source_opens(inquiry, source).await?;
                    }
                }
                PreflightCheck::RateLimitCapacity => self.has_capacity(inquiry)?,
            }
        }
        Ok(())
    }

    /// Check that every instrument opens and calibrates, in a sandbox like that of its steps.
    async fn instruments_open(&self, inquiry: &Inquiry, cancel: &CancellationToken) -> Result<(), String> {
        for id in inquiry.plan.instruments.keys() {
            let step = PlannedStep {
                name: "preflight".to_owned(),
                phase: "preflight".to_owned(),
                action: Action::SelfTest { instrument: id.clone() },
                after: Vec::new(),
                needs: Vec::new(),
                break_on_failure: false,
            };
            let attempt = Attempt {
                inquiry,
                step: &step,
                number: 1,
                round: 0,
                deaths: 0,
                state: None,
                cancel: cancel.clone(),
                observer: Arc::new(Silent),
            };
            let record = self.attempt(attempt).await.map_err(|error| error.to_string())?;
            if let StepResult::Failed(failure) = record.result {
                return Err(format!("instrument_availability: `{id}` {failure}"));
            }
        }
        Ok(())
    }

    async fn source_opens(&self, inquiry: &Inquiry, source: &Substrate) -> Result<(), String> {
        let failed = |failure: Failure| format!("substrate_accessibility: {failure}");
        let patience = self.limits(inquiry).wall;
        let fetched = self
            .fetch(inquiry, Some(source), ("preflight", 0), Wanted::Access, patience)
            .await
            .map_err(failed)?;
        let mut resolver = self.resolver(inquiry);
        let opened = self.open_data(inquiry, source, ("", 0), &mut resolver, fetched);
        let opened = tokio::time::timeout(patience, opened).await;
        let too_long = |_| "substrate_accessibility: it takes too long to open".to_owned();
        opened.map_err(too_long)?.map(|_| ()).map_err(failed)
    }

    fn has_capacity(&self, inquiry: &Inquiry) -> Result<(), String> {
        let tenant = &inquiry.bounds.tenant;
        for (id, instrument) in &inquiry.plan.instruments {
            let of = Use::new(tenant, instrument);
            if self.breakers.open_for(&of, Instant::now()).is_some() {
                return Err(format!(
                    "rate_limit_capacity: the plugin {} of `{id}` failed too often in a row and is left alone for now",
                    instrument.plugin
                ));
            }
        }
        if !self.calls.has_room(Some(tenant), 1) {
            return Err(format!(
                "rate_limit_capacity: all places for calls of instruments that this tenant may have of {} are taken",
                self.max_calls()
            ));
        }
        Ok(())
    }
}
