//! Sends a site's reports and deliveries, and acts on the centre's instructions.

use std::sync::Arc;
use std::time::{Duration, Instant};

use inquisitor_access::error::{AppError, Result};
use inquisitor_conductor::Summary;
use inquisitor_journal::Command;
use inquisitor_journal::saved::SavedSecret;
use inquisitor_journal::sites::PeerAlarms;
use inquisitor_policy::default_tenant_name;
use inquisitor_site::protocol::{Instructions, Report, fingerprint};
use inquisitor_site::{Backlog, Connection, LinkError, Outbox, Sealer, StoreError};
use inquisitor_values::{Digest, Timestamp};
use tokio::sync::watch;

use super::devices::Devices;
use super::outbox::SharedOutbox;
use super::watches::{self, Watches};
use crate::admission::sites::pauses;
use crate::queries::sites::alarms;
use crate::queries::watches::is_watching;
use crate::state::App;

const REPORT_EVERY: Duration = Duration::from_secs(5);
/// The pause after the centre has refused a delivery, as it does while a quota is full. The link may be metered.
const AFTER_REFUSAL: Duration = Duration::from_secs(60);

/// What the centre's last answer says about deliveries.
#[derive(Clone, Copy, Default)]
struct Invited {
    last_delivery: u64,
    takes_backlog: bool,
}

/// How a report has ended.
enum Reported {
    Failed,
    /// The site did not know the centre's time yet. It must report again before it delivers, because the centre would tell
    /// the receivers of its alarms again.
    WithoutAlarms,
    Whole(Invited),
}

pub(super) async fn follow(
    app: &Arc<App>,
    connection: &Connection,
    outbox: &SharedOutbox,
    watches: &Watches,
) -> Result<!, StoreError> {
    let (answered, invited) = watch::channel(Invited::default());
    let mut reporter = Reporter { app, watches, devices: Devices::default(), told: None, known: None };
    let reports = async {
        loop {
            match reporter.report(connection, outbox).await? {
                Reported::Failed => {}
                Reported::WithoutAlarms => continue,
                Reported::Whole(invited) => drop(answered.send_replace(invited)),
            }
            let _ = tokio::time::timeout(REPORT_EVERY, reporter.devices.answered()).await;
        }
    };
    tokio::select! {
        failed = reports => failed,
        failed = deliver(app, connection, outbox, invited) => failed,
    }
}

/// Delivers all that the outbox has after each answered report. After an outage, the centre therefore knows whom the site
/// has told before it gets the readings.
async fn deliver(
    app: &Arc<App>,
    connection: &Connection,
    outbox: &SharedOutbox,
    mut invited: watch::Receiver<Invited>,
) -> Result<!, StoreError> {
    loop {
        // The sender lives as long as this future.
        let _ = invited.changed().await;
        let Invited { last_delivery, takes_backlog } = *invited.borrow_and_update();
        loop {
            let shared = app.clone();
            let site = connection.site().to_owned();
            let next = move |outbox: &mut Outbox| {
                let sealer = Sealer { site: &site, signer: &shared.conductor.signer() };
                outbox.next_delivery(last_delivery, takes_backlog, sealer)
            };
            let Some(delivery) = outbox.with(next).await? else { break };
            let sent = connection.deliver(delivery).await;
            note(
                &mut app.uplink.state.write().delivery_failure,
                sent.as_ref().err().map(ToString::to_string),
            );
            if matches!(sent, Err(LinkError::Refused(_))) {
                tokio::time::sleep(AFTER_REFUSAL).await;
            }
            // New rounds wait for the next report, unless they can go with the backlog.
            if sent.is_err() || !outbox.with(Outbox::accepted).await? || !takes_backlog {
                break;
            }
        }
    }
}

/// Shows a failure on the site's page.
pub(super) fn note_failure(app: &App, failure: String) {
    note(&mut app.uplink.state.write().failure, Some(failure));
}

/// Logs a failure only if it is new, because an outage may last for weeks.
fn note(known: &mut Option<String>, failure: Option<String>) {
    if failure.is_some() && failure != *known {
        tracing::warn!(failure, "this site cannot forward its readings now");
    }
    *known = failure;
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
    watches: &'a Watches,
    devices: Devices,
    /// The fingerprint of the site's alarms that the centre has.
    told: Option<Digest>,
    /// The fingerprint of the centre's alarms that the site has.
    known: Option<Digest>,
}

impl Reporter<'_> {
    async fn report(
        &mut self,
        connection: &Connection,
        outbox: &SharedOutbox,
    ) -> Result<Reported, StoreError> {
        let (backlog, correction) = outbox.with(|outbox| Ok((outbox.backlog(), outbox.correction()))).await?;
        let exchange = async {
            let report = self.compose(backlog, correction).await.map_err(|error| error.to_string())?;
            let sent = Instant::now();
            let instructions = connection.report(&report).await.map_err(|error| error.to_string())?;
            Ok((report, instructions, sent))
        };
        let (report, instructions, sent) = match exchange.await {
            Ok(exchanged) => exchanged,
            Err(failure) => {
                note_failure(self.app, failure);
                // The next answer brings the centre's alarms again, and so removes the mark.
                self.known = None;
                if let Err(error) = mark_unreachable(self.app).await {
                    tracing::warn!(
                        problem = error.detail(),
                        "the site cannot note that its centre does not answer"
                    );
                }
                return Ok(Reported::Failed);
            }
        };
        let Instructions { time, last_delivery, takes_backlog, .. } = instructions;
        let measure = move |outbox: &mut Outbox| {
            outbox.measure(time, sent.elapsed().into());
            Ok(outbox.correction().unwrap_or(0))
        };
        let measured = outbox.with(measure).await?;
        self.told = report.alarms.as_ref().map(fingerprint).or(self.told.take());
        self.devices.note_sent();
        if let Err(error) = self.obey(instructions, measured).await {
            note_failure(self.app, error.to_string());
        } else {
            let mut state = self.app.uplink.state.write();
            state.contact = Some(Timestamp::now());
            state.failure = None;
        }
        Ok(match correction {
            Some(_) => Reported::Whole(Invited { last_delivery, takes_backlog }),
            None => Reported::WithoutAlarms,
        })
    }

    async fn compose(&mut self, backlog: Backlog, correction: Option<i64>) -> Result<Report> {
        let app = self.app;
        let mut alarms = None;
        let mut pauses = None;
        if let Some(correction) = correction {
            // A site that has not read its journal yet knows of no time up to which it is complete.
            let complete_until = backlog.complete_until.unwrap_or_else(Timestamp::now);
            let own_time = complete_until.shifted(correction.saturating_neg());
            pauses = Some(pauses::recent(app, &running_watches(app).await?, own_time, correction).await?);
            let own = alarms::recent(app, &app.conductor.declared().await?).await?.shifted(correction);
            alarms = if self.told == Some(fingerprint(&own)) { None } else { Some(own) };
        }
        Ok(Report {
            version: env!("CARGO_PKG_VERSION").to_owned(),
            complete_until: backlog.complete_until,
            backlog_readings: backlog.readings,
            backlog_bytes: backlog.bytes,
            revisions: self.watches.revisions(),
            problems: self.watches.problems(app),
            receivers: watches::receivers(app)?,
            alarms,
            pauses,
            known_alarms: self.known.clone(),
            answers: self.devices.answers(app).await?,
            time: Timestamp::now(),
        })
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
