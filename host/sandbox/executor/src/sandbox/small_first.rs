//! When memory is scarce, tries a call with a small memory limit first.
//!
//! Most instruments need little memory, but most manifests set no limit. If the full limit were reserved for
//! each call, a small host could run only a few calls at once. A call that needs more memory runs again with
//! its full limit. Later calls of that plugin get the full limit from the start.

use std::num::NonZeroUsize;

use inquisitor_manifest::plan::PlannedInstrument;
use inquisitor_runtime::request::{Limits, Report};
use inquisitor_values::{Failure, TenantName};
use lru::LruCache;
use parking_lot::Mutex;
use serde_json::Value;

/// The memory limit of the first try, in bytes. Instruments written in Rust use 1 to 2 MiB.
const MEMORY: u64 = 8 << 20;
/// The maximum number of plugin and tenant pairs that are remembered as needing more memory.
const MAX_KNOWN: NonZeroUsize = NonZeroUsize::new(10_000).unwrap();

/// One plugin as used by one tenant.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct PluginUse {
    tenant: TenantName,
    /// The plugin's digest. For a script, the digest of its parameters is appended.
    digest: String,
}

impl PluginUse {
    /// Each script gets its own key, because one script implies nothing about other scripts that the same plugin runs.
    pub(super) fn new(tenant: &TenantName, instrument: &PlannedInstrument) -> Self {
        let mut digest = instrument.digest.to_string();
        if instrument.script_line.is_some() {
            let parameters = Value::Object(instrument.parameters.clone()).to_string();
            digest.push_str(&inquisitor_manifest::digest(parameters.as_bytes()));
        }
        Self { tenant: tenant.clone(), digest }
    }
}

/// Remembers which plugin and tenant pairs need more than the small memory limit.
pub(super) struct SmallFirst(Mutex<LruCache<PluginUse, ()>>);

impl Default for SmallFirst {
    fn default() -> Self {
        Self(Mutex::new(LruCache::sparse(MAX_KNOWN)))
    }
}

impl SmallFirst {
    /// Returns the limits for a first run with little memory. Returns `None` if that run is likely to fail,
    /// or if the call's own memory limit is not above the small limit. `minimum` is the plugin's minimum
    /// memory in bytes.
    pub(super) fn limits(&self, of: &PluginUse, minimum: u64, limits: &Limits) -> Option<Limits> {
        let is_possible = limits.memory > MEMORY && minimum <= MEMORY / 2 && self.0.lock().get(of).is_none();
        is_possible.then(|| limits.clone().within(MEMORY))
    }

    /// Remembers that this plugin and tenant pair needs more memory, if the call's peak memory exceeded the
    /// small limit.
    pub(super) fn learn(&self, of: PluginUse, report: &Report) {
        if report.usage.peak_memory > MEMORY {
            self.0.lock().put(of, ());
        }
    }

    /// Returns whether the call hit the small limits of its first run, and so may succeed with its full
    /// limits. `has_overflowed` is true if the call's tape overflowed.
    pub(super) fn wants_more(&self, of: &PluginUse, report: &Report, has_overflowed: bool) -> bool {
        let wants = has_overflowed
            || report.outgrew_memory
            || matches!(report.result, Err(Failure::ResultLimit { .. }));
        if wants {
            self.0.lock().put(of.clone(), ());
        }
        wants
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_plugin_that_needs_more_is_remembered_for_one_tenant() {
        let small_first = SmallFirst::default();
        let of = |tenant: &str| PluginUse { tenant: tenant.into(), digest: "d".to_owned() };
        let usual = Limits::default();
        assert_eq!(small_first.limits(&of("a"), 1 << 20, &usual).unwrap().memory, MEMORY);
        assert!(
            small_first.limits(&of("a"), 40 << 20, &usual).is_none(),
            "an interpreter takes more at once"
        );
        assert!(small_first.limits(&of("a"), 0, &usual.clone().within(1 << 20)).is_none());

        let mut report = Report::failed(Failure::Failed { message: String::new() });
        assert!(!small_first.wants_more(&of("a"), &report, false));
        report.outgrew_memory = true;
        assert!(small_first.wants_more(&of("a"), &report, false));
        assert!(small_first.limits(&of("a"), 0, &usual).is_none());
        assert!(small_first.limits(&of("b"), 0, &usual).is_some());
    }
}
