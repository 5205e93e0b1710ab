//! Moves a watch to this host's builds of the built-in plugins.
//!
//! The move is a trial like that of any rollout. It has no replay, because a mended plugin is meant to give other results. It
//! keeps the watch's bounds and asks no policy or quota, because the watch gets nothing that it did not have.

use std::collections::{BTreeSet, HashMap};
use std::time::Duration;

use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::{Action, Principal};
use inquisitor_engine::Submission;
use inquisitor_journal::lineage::Succession;
use inquisitor_journal::saved::Saved;
use inquisitor_journal::{Command, Inquiry};
use inquisitor_manifest::plan::{Action as StepAction, Plan, PlannedInstrument};
use inquisitor_notices::{NewBuild, OutdatedWatch};
use inquisitor_policy::Role;
use inquisitor_report::changes::release_order;
use inquisitor_values::{Digest, InquiryId, TimeSpan, Timestamp};

use super::earlier_defaults::recompile_keeping_pace;
use super::recompile::{Components, submission};
use crate::admission::succession::takeover;
use crate::saved::{Trial, Upgrade};
use crate::state::App;

/// A device may be away by chance during a trial, so the host tries a build this often.
const MAX_TRIALS: u32 = 3;
const BETWEEN_TRIALS: TimeSpan = TimeSpan::HOUR;

/// Tells which builds of a watch are older than the host's own.
pub(crate) struct OwnBuilds {
    /// If this process has found data in an older format, the time of its start. An older release has accepted every inquiry
    /// from before that time.
    pub(crate) upgraded_at: Option<Timestamp>,
    /// The digest of each of the host's plugins that a watch has used, by name.
    pub(crate) digests: HashMap<String, Digest>,
}

impl OwnBuilds {
    /// Returns the builds that should replace those of the inquiry. `outdated` is the record of its earlier moves.
    pub(crate) fn newer_than(
        &mut self,
        app: &App,
        inquiry: &Inquiry,
        outdated: Option<&OutdatedWatch>,
    ) -> BTreeSet<NewBuild> {
        let catalogue = &app.plugins.catalogue;
        let visible = catalogue.visible_to(&inquiry.bounds.tenant);
        let mut builds = BTreeSet::new();
        for PlannedInstrument { plugin, digest, .. } in inquiry.plan.instruments.values() {
            // An upload or a file with the name of a built-in plugin is somebody's choice.
            if visible.installed().any(|installed| installed.info.digest == *digest) {
                continue;
            }
            if !self.digests.contains_key(plugin) {
                self.digests.extend(catalogue.shipped_digest(plugin).map(|own| (plugin.clone(), own)));
            }
            let Some(own) = self.digests.get(plugin) else { continue };
            let is_from_older_release = self.upgraded_at.is_some_and(|at| inquiry.submitted < at)
                || outdated.is_some_and(|watch| watch.builds.iter().any(|build| build.old == *digest));
            if is_older(digest, own, is_from_older_release) {
                builds.insert(NewBuild { plugin: plugin.clone(), old: digest.clone(), new: own.clone() });
            }
        }
        builds
    }
}

/// A watch only ever moves forward, so members of different releases cannot take it back and forth.
fn is_older(build: &Digest, own: &Digest, is_from_older_release: bool) -> bool {
    match (release_order(build), release_order(own)) {
        // The host's plugin is the operator's own file.
        (_, None) => false,
        (Some(build), Some(own)) => build < own,
        // The list lacks the builds of the first releases, and those of all later ones.
        (None, Some(_)) => is_from_older_release,
    }
}

/// Returns whether the failed trials of a watch forbid another one with these builds, for now or for good.
pub(crate) fn is_held_back(
    outdated: &Saved<OutdatedWatch>,
    builds: &BTreeSet<NewBuild>,
    now: Timestamp,
) -> bool {
    match outdated.value.failed_trials_of(builds) {
        0 => false,
        MAX_TRIALS.. => true,
        _ => now.since(outdated.at) < BETWEEN_TRIALS,
    }
}

/// Moves the watch.
///
/// # Errors
/// [`AppError::Loading`] while a driver is being compiled.
pub(crate) async fn move_on(app: &App, before: &Inquiry, upgrade: Upgrade) -> Result<InquiryId> {
    check_unattended(&before.plan)?;
    let is_needed = |name: &str| upgrade.builds.iter().any(|build| build.plugin == name);
    app.plugins.load_on_demand(is_needed, Duration::ZERO).await?;
    let mut wanted = Components::new();
    for (id, instrument) in &before.plan.instruments {
        if let Some(build) = upgrade.builds.iter().find(|build| build.old == instrument.digest) {
            wanted.insert(id.clone(), build.new.clone());
        }
    }
    let (manifest, plan) = recompile_keeping_pace(app, before, &wanted).await?;
    wanted.retain(|id, digest| plan.instruments.get(id).is_some_and(|planned| planned.digest == *digest));
    let Some(digest) = wanted.into_values().next() else {
        return Err(AppError::conflict(
            "its manifest names the older build; remove what follows the `@` in `type`",
        ));
    };

    let tenant = &before.bounds.tenant;
    let request = format!("upgrade-{}", uuid::Uuid::now_v7());
    let host = Principal::new("host", Role::Operator, &request)
        .because("The host was upgraded, and has newer builds of its plugins.")?;
    let permit = app.gate.permit(&host, Action::InquirySubmit, &plan.manifest_id, Some(tenant)).await?;
    let succession = Succession::Continuation(takeover(app, before, &plan).await?);
    // A site runs its own builds and moves by itself, so its rounds say nothing about the builds of its centre.
    if plan.site.is_none() {
        let trial = Trial { digest, withdraws: false, upgrade: Some(upgrade) };
        app.gate.propose(Command::save(tenant, &before.id, &trial)).await?;
    }
    let access = Some(permit.into_access());
    let submission = Submission { manifest, access, ..submission(app, before, plan, succession).await? };
    Ok(app.execution.engine.submit(submission).await?.inquiry)
}

/// A move ends one inquiry and begins another. For some plans that is more than a change of plugins, so a person must ask for it.
pub(in crate::admission) fn check_unattended(plan: &Plan) -> Result<()> {
    if plan.execution.timeout.is_some() {
        return Err(AppError::conflict("a move would start its `timeout` again"));
    }
    for step in &plan.steps {
        let has_effect = match &step.action {
            StepAction::Observe { parameters, .. } => step.is_cleanup || !parameters.is_empty(),
            StepAction::Ask { .. } => true,
            _ => false,
        };
        if has_effect && plan.probe_interval(step).is_none() {
            return Err(AppError::conflict(format!("a move would run its step `{}`", step.name)));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Two released builds of `echo`.
    const EARLY: &str = "04cb18ff01c0bc6cc661aa7a4553ecc2e4f4ebb66655f570959f2b6b2f9ed545";
    const LATE: &str = "bac0d0978d7ccf97346a5e9f452e49a4f83e1b0a1800c4309288a233db066fc3";

    #[test]
    fn a_member_moves_no_watch_away_from_a_build_that_may_be_newer_than_its_own() {
        let [early, late] = [EARLY, LATE].map(Digest::from_hex);
        let unlisted = Digest::of("a build of another release");
        assert!(is_older(&early, &late, false));
        assert!(!is_older(&early, &unlisted, true));
        assert!(is_older(&unlisted, &late, true));
        assert!(!is_older(&late, &early, true));
        assert!(!is_older(&late, &late, true));
        assert!(!is_older(&unlisted, &late, false));
    }

    #[test]
    fn the_host_cuts_no_timed_watch_short_and_runs_no_cleanup() {
        let watch = inquisitor_testing::plan(", probeInterval: 1s", "");
        assert!(check_unattended(&watch).is_ok());
        let mut timed = watch.clone();
        timed.execution.timeout = Some(3600);
        assert!(check_unattended(&timed).is_err());
        let mut with_cleanup = watch;
        for step in &mut with_cleanup.steps {
            step.is_cleanup = true;
        }
        assert!(check_unattended(&with_cleanup).is_err());
    }

    #[test]
    fn a_build_that_went_back_gets_three_trials_an_hour_apart() {
        let builds_with = |new: &str| {
            let old = Digest::from_hex(EARLY);
            BTreeSet::from([NewBuild { plugin: "echo".to_owned(), old, new: Digest::of(new) }])
        };
        for (failed_trials, minutes, build, expected) in [
            (0, 0, "same", false),
            (1, 59, "same", true),
            (2, 61, "same", false),
            (3, 1_000_000, "same", true),
            (3, 0, "of the next release", false),
        ] {
            let value = OutdatedWatch {
                watch: "fridge".to_owned(),
                builds: builds_with("same"),
                failed_trials,
                problem: String::new(),
            };
            let outdated =
                Saved { tenant: "default".into(), name: String::new(), at: Timestamp::EPOCH, value };
            let now = Timestamp::EPOCH + TimeSpan::MINUTE * minutes;
            assert_eq!(
                is_held_back(&outdated, &builds_with(build), now),
                expected,
                "{failed_trials}, {minutes}"
            );
        }
    }
}
