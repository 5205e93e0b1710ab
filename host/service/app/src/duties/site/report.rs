//! Sends a site's reports, and acts on the centre's instructions.

use std::sync::Arc;
use std::time::Duration;

use inquisitor_access::error::{AppError, Result};
use inquisitor_conductor::Summary;
use inquisitor_journal::Command;
use inquisitor_journal::saved::SavedSecret;
use inquisitor_journal::sites::{MAX_RUNS, PeerAlarms, SiteProblem};
use inquisitor_policy::default_tenant_name;
use inquisitor_site::protocol::{Instructions, Report, fingerprint};
use inquisitor_site::{Connection, LinkError};
use inquisitor_values::{Digest, Timestamp};
use tokio::time::Instant;

use super::devices::Devices;
use super::shared::{Shared, note_failure};
use super::watches::{self, Watches};
use super::{receivers, troubles};
use crate::admission::sites::pauses;
use crate::queries::sites::alarms;
use crate::queries::watches::is_watching;
use crate::state::App;

const REPORT_EVERY: Duration = Duration::from_secs(5);

pub(super) async fn follow(app: &Arc<App>, connection: &Connection, shared: &Shared, watches: &Watches) -> ! {
    let mut reporter = Reporter {
        app,
        shared,
        watches,
        devices: Devices::default(),
        told: None,
        known: None,
        known_receivers: None,
        receiver_problems: Vec::new(),
        is_known: false,
        is_brief: false,
    };
    loop {
        let knew_time = shared.log.lock().await.correction().is_some();
        match Box::pin(reporter.report(connection)).await {
            Err(failure) => reporter.note_unanswered(failure).await,
            Ok(()) if knew_time => shared.answered.notify_one(),
            // That report had no alarms. The centre must get them first, or it would tell their receivers again.
            Ok(()) => continue,
        }
        let _ = tokio::time::timeout(REPORT_EVERY, reporter.devices.answered()).await;
    }
}

/// Lets the site send its notices at once.
async fn mark_unreachable(app: &App) -> Result<()> {
    let tenant = default_tenant_name();
    if let Some(centre) = app.conductor.saved::<PeerAlarms>(tenant, PeerAlarms::OF_CENTRE)?
        && !centre.is_unreachable
    {
        let marked = PeerAlarms { is_unreachable: true, ..centre };
        app.gate.propose(Command::save(tenant, PeerAlarms::OF_CENTRE, &marked)).await?;
    }
    Ok(())
}

struct Reporter<'a> {
    app: &'a Arc<App>,
    shared: &'a Shared,
    watches: &'a Watches,
    devices: Devices,
    /// The fingerprint of the site's alarms that the centre has.
    told: Option<Digest>,
    /// The fingerprint of the centre's alarms that the site has.
    known: Option<Digest>,
    /// The fingerprint of the centre's receivers, if the site has saved them all.
    known_receivers: Option<Digest>,
    /// Why it has not.
    receiver_problems: Vec<SiteProblem>,
    /// Whether the centre has taken the last report, so that it knows this run.
    is_known: bool,
    /// Whether the next report leaves out what is large, because something on the way has refused the last one.
    is_brief: bool,
}

impl Reporter<'_> {
    async fn report(&mut self, connection: &Connection) -> Result<(), String> {
        let mut report = self.compose().await.map_err(|error| error.to_string())?;
        let sent = Instant::now();
        let answer = connection.report(&mut report).await;
        let was_brief = self.is_brief;
        // An outage shows as no answer or as a server's error. The first report after it must have the site's alarms.
        self.is_brief =
            !was_brief && matches!(answer, Err(LinkError::Foreign(status)) if status.is_client_error());
        let mut instructions = answer.map_err(|error| error.to_string())?;
        self.is_known = true;

        let correction = {
            let mut log = self.shared.log.lock().await;
            // A full disk must not keep the centre from hearing of it.
            let _ = log.follow().await;
            log.measure(instructions.time, sent.elapsed().into());
            log.correction().unwrap_or(0)
        };
        {
            let mut state = self.shared.state.lock();
            state.holdings = std::mem::take(&mut instructions.holdings);
            state.confirmed = Some(Instant::now());
            let holdings = state.holdings.clone();
            state.refusals.retain(|watch, _| holdings.get(watch).is_some_and(|holding| holding.takes_more));
        }
        if instructions.is_replaced {
            self.note_unanswered(
                "another computer serves the site now; this one only hands in what it had read before"
                    .to_owned(),
            )
            .await;
            return Ok(());
        }
        self.told = report.alarms.as_ref().map(fingerprint).or(self.told.take());
        if !was_brief {
            self.devices.note_sent();
        }
        if let Err(error) = self.obey(instructions, correction).await {
            note_failure(self.app, error.to_string());
        } else {
            let mut state = self.app.uplink.state.write();
            state.contact = Some(Timestamp::now());
            state.failure = None;
        }
        Ok(())
    }

    async fn note_unanswered(&mut self, failure: String) {
        note_failure(self.app, failure);
        self.is_known = false;
        // The next answer brings the centre's alarms again, and so removes the mark.
        self.known = None;
        // A centre that comes back from a backup lacks the site's alarms too.
        self.told = None;
        if let Err(error) = mark_unreachable(self.app).await {
            tracing::warn!(problem = error.detail(), "the site cannot note that its centre does not answer");
        }
    }

    async fn compose(&mut self) -> Result<Report> {
        let app = self.app;
        let log = self.shared.log.lock().await;
        let backlog = log.backlog(&self.shared.holdings());
        let correction = log.correction();
        let mut report = Report {
            runs: log.runs(if self.is_known { 1 } else { MAX_RUNS }),
            end: log.end(),
            mark: self.shared.state.lock().mark.clone(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            backlog_readings: backlog.readings,
            backlog_bytes: backlog.bytes,
            revisions: self.watches.revisions(),
            receivers: watches::receivers(app)?,
            known_alarms: self.known.clone(),
            known_receivers: self.known_receivers.clone(),
            ..Report::default()
        };
        drop(log);
        report.problems = troubles::list(app, self.shared).await;
        report.problems.extend(self.watches.problems(app));
        report.problems.extend(self.receiver_problems.clone());
        if let Some(correction) = correction {
            let of_running = backlog.unsent.iter().filter(|(watch, _)| self.watches.has(watch));
            let first_unsent = of_running.filter_map(|(_, unsent)| Some(unsent.as_ref()?.arrival.0)).min();
            let own_time =
                first_unsent.map_or_else(Timestamp::now, |time| time.shifted(correction.saturating_neg()));
            report.pauses = Some(pauses::recent(app, &running_watches(app).await?, own_time, correction)?);
            let own = alarms::recent(app, &app.conductor.declared().await?).await?.shifted(correction);
            if self.told != Some(fingerprint(&own)) && !self.is_brief {
                report.alarms = Some(own);
            }
        }
        if !self.is_brief {
            report.answers = self.devices.answers(app).await?;
        }
        report.unsent = backlog.unsent;
        report.time = Timestamp::now();
        Ok(report)
    }

    async fn obey(&mut self, instructions: Instructions, correction: i64) -> Result<()> {
        let app = self.app;
        let tenant = default_tenant_name();
        for (name, secret) in &instructions.secrets {
            // The text of a secret never changes, but a later manifest may have written it for a further server.
            let known = app.conductor.saved::<SavedSecret>(tenant, name)?;
            if known.is_none_or(|known| known != *secret && known.text == secret.text) {
                app.gate.propose(Command::save(tenant, name, secret)).await?;
            }
        }
        if let Some(given) = instructions.receivers {
            let known = fingerprint(&given);
            self.receiver_problems = receivers::keep(app, given).await?;
            self.known_receivers = if self.receiver_problems.is_empty() { Some(known) } else { None };
        }
        if let Some(assignments) = instructions.watches {
            self.watches.assign(app, assignments).await.map_err(|error| AppError::internal(&error))?;
        }
        let before = app.conductor.saved::<PeerAlarms>(tenant, PeerAlarms::OF_CENTRE)?;
        let known = instructions.alarms.as_ref().map(fingerprint);
        let mut of_centre = match instructions.alarms {
            Some(alarms) => {
                alarms::made_at(alarms.shifted(correction.saturating_neg()), PeerAlarms::OF_CENTRE)
            }
            None => before.clone().unwrap_or_default(),
        };
        of_centre.receivers = self.watches.told_by_centre();
        if before.as_ref() != Some(&of_centre) {
            app.gate.propose(Command::save(tenant, PeerAlarms::OF_CENTRE, &of_centre)).await?;
        }
        self.known = known.or(self.known.take());
        self.devices.ask(app, instructions.questions);
        let watches = running_watches(app).await?;
        pauses::follow(app, &watches, instructions.pauses, correction.saturating_neg(), PeerAlarms::OF_CENTRE)
            .await
    }
}

async fn running_watches(app: &App) -> Result<Vec<Summary>> {
    Ok(app.conductor.declared().await?.into_iter().filter(is_watching).collect())
}
