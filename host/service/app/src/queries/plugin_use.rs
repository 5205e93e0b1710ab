//! Reports which inquiries use each plugin, and the results of the plugin's latest calls.

use std::collections::BTreeMap;
use std::sync::Arc;

use inquisitor_access::error::Result;
use inquisitor_access::gate::{Action, Principal};
use inquisitor_api_types::plugins::Plugin;
use inquisitor_api_types::rollouts::Outdated;
use inquisitor_conductor::{Summary, SummaryStage};
use inquisitor_manifest::plan::{Action as StepAction, Plan};
use inquisitor_values::{TenantName, TimeSpan};
use semver::Version;

use super::plan::from_plan;
use super::{inquiries, watches};
use crate::state::App;

/// The number of most recent inquiries that are examined, in addition to the running inquiries.
pub const LATEST: usize = 100;
/// The maximum number of calls that are examined for one plugin. [`CALLS_OF_A_STEP`] is the maximum for one
/// step.
const MAX_CALLS: usize = 200;
const CALLS_OF_A_STEP: usize = 20;
/// The statistics are cached for this many times as long as they took to compute.
const FRESH_SHARE: u32 = 20;

/// Usage statistics for one version of a plugin.
#[derive(Default)]
pub struct PluginUse {
    /// The inquiries that use the plugin, newest first.
    inquiries: Vec<Arc<Summary>>,
    /// How many of its latest calls had each outcome.
    pub outcomes: BTreeMap<&'static str, usize>,
    /// The durations of the plugin's latest calls, in ascending order.
    durations: Vec<TimeSpan>,
}

impl PluginUse {
    /// Returns the inquiries that use the plugin. The list is empty if the principal may not read inquiries.
    pub fn inquiries(&self, principal: &Principal) -> &[Arc<Summary>] {
        if principal.may(Action::InquiryRead) { &self.inquiries } else { &[] }
    }

    /// The number of running inquiries that use the plugin.
    pub fn running(&self) -> usize {
        self.inquiries.iter().filter(|inquiry| inquiry.stage == SummaryStage::Running).count()
    }

    /// Returns the percentage of the latest calls that failed, rounded up. Returns `None` if none has failed.
    pub fn failed_percent(&self) -> Option<usize> {
        let count = |outcome| self.outcomes.get(outcome).copied().unwrap_or(0);
        let calls = self.outcomes.values().sum::<usize>() - count("skipped") - count("cancelled");
        let failed = calls - count("completed");
        if failed > 0 { Some((100 * failed).div_ceil(calls)) } else { None }
    }

    /// Returns the given percentile of the call durations.
    pub fn percentile(&self, percent: usize) -> Option<TimeSpan> {
        self.durations.get((self.durations.len() * percent).div_ceil(100).checked_sub(1)?).copied()
    }
}

/// Returns usage statistics for the plugins that the inquiries of the principal's tenant use, keyed by plugin
/// digest.
pub async fn all(app: &App, principal: &Principal) -> Result<Arc<BTreeMap<String, PluginUse>>> {
    app.gate.require(principal, Action::PluginRead).await?;
    app.caches.recent.get_or_make(&principal.view(), FRESH_SHARE, read(app, principal)).await
}

async fn read(app: &App, principal: &Principal) -> Result<BTreeMap<String, PluginUse>> {
    let filter = principal.filter();
    let latest = app.conductor.inquiries(&filter, None, LATEST).await?.items;
    let running = inquiries::running(app, filter).await?.0.into_iter().filter(|one| !one.queued);
    let looked_at: BTreeMap<u64, Summary> = running.chain(latest).map(|one| (one.sequence, one)).collect();
    let mut uses: BTreeMap<String, PluginUse> = BTreeMap::new();
    for inquiry in looked_at.into_values().rev().map(Arc::new) {
        for (digest, steps) in from_plan(app, &inquiry.id, steps_by_plugin).await?.unwrap_or_default() {
            let used = uses.entry(digest).or_default();
            used.inquiries.push(inquiry.clone());
            for step in steps {
                if used.outcomes.values().sum::<usize>() >= MAX_CALLS {
                    break;
                }
                for attempt in
                    app.conductor.attempts(&inquiry.id, step, 0..=u32::MAX, CALLS_OF_A_STEP, true).await?
                {
                    *used.outcomes.entry(inquiries::outcome(&attempt.record)).or_default() += 1;
                    used.durations
                        .extend(Some(attempt.record.usage.wall).filter(|wall| *wall > TimeSpan::ZERO));
                }
            }
        }
    }
    uses.values_mut().for_each(|used| used.durations.sort_unstable());
    Ok(uses)
}

/// Returns the positions of the observation steps, grouped by the digest of their plugin.
fn steps_by_plugin(Plan { instruments, steps, .. }: Plan) -> BTreeMap<String, Vec<usize>> {
    let mut by_plugin: BTreeMap<String, Vec<usize>> = BTreeMap::new();
    for (position, step) in steps.iter().enumerate() {
        if let StepAction::Observe { instrument, .. } = &step.action
            && let Some(instrument) = instruments.get(instrument)
        {
            by_plugin.entry(instrument.digest.to_string()).or_default().push(position);
        }
    }
    by_plugin
}

/// Returns whether the first version is older than the second.
pub fn is_older(version: &str, other: &str) -> bool {
    Version::parse(version).ok() < Version::parse(other).ok()
}

/// A running watch that uses some version of a plugin.
pub(crate) struct User {
    pub(crate) tenant: TenantName,
    /// `None` if all of its instruments have the component that was asked about.
    pub(crate) outdated: Option<Outdated>,
}

/// Returns the watches that use any version of the plugin and could use this one. The list is empty for a key that
/// may not read inquiries.
pub(crate) async fn users(app: &App, principal: &Principal, plugin: &Plugin) -> Result<Vec<User>> {
    let mut found = Vec::new();
    if !principal.may(Action::InquiryRead) {
        return Ok(found);
    }
    let owner = plugin.tenant.as_deref().map(TenantName::from);
    let mut running = watches::running(app, principal.sees().or(owner.as_ref())).await?;
    running.retain(|watch| principal.has_watch(&watch.manifest_id));
    for Summary { id, name, tenant, .. } in running {
        let instruments = from_plan(app, &id, |plan| plan.instruments).await?.unwrap_or_default();
        let mut used = instruments.values().filter(|one| one.plugin == plugin.name).peekable();
        if used.peek().is_none() {
            continue;
        }
        let other = used.find(|instrument| instrument.digest != plugin.digest.as_str());
        let outdated = other.map(|one| Outdated {
            inquiry: id.to_string(),
            name,
            version: one.version.clone(),
            ..Outdated::default()
        });
        found.push(User { tenant, outdated });
    }
    Ok(found)
}

/// Returns the watches that a rollout of this version would move.
pub async fn on_other_versions(app: &App, principal: &Principal, plugin: &Plugin) -> Result<Vec<Outdated>> {
    Ok(users(app, principal, plugin).await?.into_iter().filter_map(|user| user.outdated).collect())
}
