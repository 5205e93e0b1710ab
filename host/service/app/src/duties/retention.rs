//! Removes the inquiries and periods that have outlived the retention set by the host or by their tenant.
//! Only the leader does this, in batches.

pub(super) mod clock;

use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::{StreamExt as _, stream};
use inquisitor_access::error::Result;
use inquisitor_journal::lineage::LineageChange;
use inquisitor_journal::{Applied, Command, Journal as _};
use inquisitor_manifest::show_duration as duration;
use inquisitor_policy::Retention;
use inquisitor_values::{InquiryId, TenantName, TimeSpan, Timestamp};

use self::clock::{AgeClock, LeaderClock};
use crate::state::App;

/// The pause between two retention runs is the time spent searching for expired data, multiplied by this
/// factor and clamped between [`SHORTEST_PAUSE`] and [`LONGEST_PAUSE`]. The pause must stay short, because
/// expired data accumulate during it, and database files do not shrink after they have grown.
const PAUSE_FACTOR: u32 = 100;
const SHORTEST_PAUSE: Duration = Duration::from_secs(1);
const LONGEST_PAUSE: Duration = Duration::from_secs(20);
/// At most this many inquiries of one tenant are removed in one run.
const AT_ONCE: usize = 10_000;
/// How many commands are proposed at the same time.
const TOGETHER: usize = 128;

/// Removes expired data in an endless loop.
pub(crate) async fn follow(app: Arc<App>) {
    let ledger_size = *app.conductor.subscribe().borrow();
    app.conductor.until_writable_format().await;
    let mut clock = None;
    loop {
        if !*app.conductor.leads().borrow() {
            clock = None;
        } else if clock.is_none() {
            match LeaderClock::load(&app.conductor, ledger_size).await {
                Ok(loaded) => clock = Some(loaded),
                Err(error) => tracing::warn!(problem = error.detail(), "the age of data is not known yet"),
            }
        }
        let mut run = Run::default();
        if let Some(clock) = &mut clock {
            remove_expired(&app, clock.tick(&app.conductor).await, &mut run).await;
        }
        let pause = if run.is_behind { run.searched } else { run.searched * PAUSE_FACTOR };
        tokio::time::sleep(pause.clamp(SHORTEST_PAUSE, LONGEST_PAUSE)).await;
    }
}

/// The result of one retention run over all tenants.
#[derive(Default)]
struct Run {
    searched: Duration,
    /// Whether a search found a large backlog.
    is_behind: bool,
}

impl Run {
    async fn search<E>(
        &mut self,
        search: impl Future<Output = std::result::Result<Vec<InquiryId>, E>>,
    ) -> std::result::Result<Vec<InquiryId>, E> {
        let began = Instant::now();
        let found = search.await?;
        self.searched += began.elapsed();
        self.is_behind |= found.len() >= TOGETHER;
        Ok(found)
    }
}

async fn remove_expired(app: &App, clock: &AgeClock, run: &mut Run) {
    let began = Instant::now();
    if let Err(error) = remove_series(app, clock).await {
        tracing::warn!(problem = error.detail(), "old readings could not be removed");
    }
    run.searched += began.elapsed();
    let registry = app.conductor.registry();
    let tenants = registry.tenants().map(|tenant| (&tenant.name, tenant.policy.retention));
    for (tenant, own) in tenants {
        if let Err(error) = remove_of(app, tenant, own.and(app.config.retention), clock, run).await {
            tracing::warn!(
                tenant = tenant.as_str(),
                problem = error.detail(),
                "old inquiries could not be removed"
            );
        }
    }
}

/// Removes the old readings that belong to no period.
async fn remove_series(app: &App, clock: &AgeClock) -> Result<u64> {
    let registry = app.conductor.registry();
    let expired = |(inquiry, tenant, oldest): (InquiryId, TenantName, Timestamp)| {
        let retention = registry
            .tenant(&tenant)
            .map(|own| own.policy.retention)
            .unwrap_or_default()
            .and(app.config.retention);
        let period = series_lifetime(retention)?;
        let before = clock.cutoff(period);
        let change =
            LineageChange::ExpireSeries { before, rule: format!("retention: readings {}", duration(period)) };
        (oldest < before).then(|| Command::Lineage { inquiry, change, at: Timestamp::now() })
    };
    let commands = Vec::from_iter(app.conductor.oldest_series().await?.into_iter().filter_map(expired));
    propose_all(app, commands.into_iter()).await
}

/// Returns how long readings outside periods are kept, or `None` if they stay.
fn series_lifetime(retention: Retention) -> Option<TimeSpan> {
    retention.readings.into_iter().chain(retention.inquiries).min()
}

async fn remove_of(
    app: &App,
    tenant: &TenantName,
    retention: Retention,
    clock: &AgeClock,
    run: &mut Run,
) -> Result<()> {
    if retention == Retention::default() {
        return Ok(());
    }
    let before = |period: TimeSpan| clock.cutoff(period);
    let keep = retention.keep.map(|keep| usize::try_from(keep).unwrap_or(usize::MAX));
    let expired =
        run.search(app.conductor.expired(tenant, keep, retention.inquiries.map(before), AT_ONCE)).await?;
    let command = |inquiry| Command::RemoveInquiry { inquiry, rule: rule(retention), at: Timestamp::now() };
    let removed = propose_all(app, expired.into_iter().map(command)).await?;
    if removed > 0 {
        tracing::info!(
            tenant = tenant.as_str(),
            removed,
            rule = rule(retention),
            "old inquiries were removed"
        );
    }
    let rules = [("inquiries", retention.inquiries, false), ("readings", retention.readings, true)];
    for (name, period, only_readings) in rules {
        let Some(period) = period else { continue };
        let before = before(period);
        let old = run.search(app.conductor.expiring_lineages(tenant, before, only_readings)).await?;
        let change = LineageChange::Expire {
            before,
            only_readings,
            rule: format!("retention: {name} {}", duration(period)),
        };
        propose_all(
            app,
            old.into_iter().map(|inquiry| Command::Lineage {
                inquiry,
                change: change.clone(),
                at: Timestamp::now(),
            }),
        )
        .await?;
    }
    let Some(period) = retention.readings else { return Ok(()) };
    let rule = format!("retention: readings {}", duration(period));
    let old = run.search(app.conductor.with_old_readings(tenant, before(period), AT_ONCE)).await?;
    let command = |inquiry| Command::RemoveReadings { inquiry, rule: rule.clone(), at: Timestamp::now() };
    let removed = propose_all(app, old.into_iter().map(command)).await?;
    if removed > 0 {
        tracing::info!(tenant = tenant.as_str(), removed, rule, "readings of old inquiries were removed");
    }
    Ok(())
}

/// Proposes the commands concurrently, so that they share commits. Returns how many of them changed
/// something. A command may change nothing if its work has already been done in the meantime.
async fn propose_all(app: &App, commands: impl Iterator<Item = Command>) -> Result<u64> {
    let mut answers = stream::iter(commands).map(|one| app.conductor.propose(one)).buffer_unordered(TOGETHER);
    let mut done = 0;
    while let Some(answer) = answers.next().await {
        done += u64::from(answer? == Applied::Done);
    }
    Ok(done)
}

/// Formats a retention setting as text for the ledger, for example `retention: inquiries 90d, keep 10000`.
fn rule(retention: Retention) -> String {
    let inquiries = retention.inquiries.map(|period| format!("inquiries {}", duration(period)));
    let keep = retention.keep.map(|keep| format!("keep {keep}"));
    let rules: Vec<String> = inquiries.into_iter().chain(keep).collect();
    format!("retention: {}", rules.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn series_stay_until_somebody_sets_an_age() {
        assert_eq!(series_lifetime(Retention { keep: Some(5), ..Retention::default() }), None);
        let ten_years = Some(TimeSpan::from_days(3650));
        assert_eq!(series_lifetime(Retention { inquiries: ten_years, ..Retention::default() }), ten_years);
    }

    #[test]
    fn the_shorter_rule_counts_and_is_named() {
        let host = Retention { inquiries: Some(TimeSpan::from_hours(1)), ..Retention::default() };
        let tenant = Retention { inquiries: Some(TimeSpan::from_mins(1)), keep: Some(5), readings: None };
        assert_eq!(rule(tenant.and(host)), "retention: inquiries 1min, keep 5");
        assert_eq!(rule(Retention::default().and(host)), "retention: inquiries 1h");
    }
}
