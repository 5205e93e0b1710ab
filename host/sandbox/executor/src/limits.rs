//! Combines the limits of the host, the tenant and the manifest into the limits of one call.

use std::time::Duration;

use inquisitor_attempts::Inquiry;
use inquisitor_manifest::spec;
use inquisitor_runtime::request::Limits;
use inquisitor_values::{Failure, TimeSpan};

/// The default timeout of an attempt, as a multiple of the time limit of one call. An attempt needs longer
/// than one call, because it also opens and calibrates the instrument.
const ATTEMPT_CALLS: u32 = 3;

/// The host's own limits.
pub(crate) struct HostLimits {
    pub(crate) call: Limits,
    /// The most memory that one call can get.
    pub(crate) memory_mib: usize,
}

impl HostLimits {
    /// Returns the limits of a call that reads files with a total size of `file_bytes`.
    pub(crate) fn of_call(&self, inquiry: &Inquiry, file_bytes: u64) -> Limits {
        let host = self.call.clone().with_time_for(file_bytes);
        let limits = capped(&host, &inquiry.bounds.limits, &inquiry.plan.limits, declared_timeout(inquiry));
        let spare = ((self.memory_mib as u64) << 20).saturating_sub(limits.memory);
        limits.with_result_of(file_bytes, spare)
    }
}

/// The timeout of an attempt whose calls have these limits.
pub(crate) fn attempt_timeout(inquiry: &Inquiry, limits: &Limits) -> Duration {
    declared_timeout(inquiry).unwrap_or_else(|| limits.wall.saturating_mul(ATTEMPT_CALLS))
}

/// The limits that the manifest sets itself.
pub(crate) fn declared(inquiry: &Inquiry) -> spec::Limits {
    let asked = &inquiry.plan.limits;
    spec::Limits { wall: declared_timeout(inquiry).map(TimeSpan::from).or(asked.wall), ..asked.clone() }
}

fn declared_timeout(inquiry: &Inquiry) -> Option<Duration> {
    inquiry.plan.execution.attempt_timeout.map(Duration::from_secs)
}

pub(crate) fn timed_out(timeout: Duration) -> Failure {
    Failure::WallLimit { limit_ms: u64::try_from(timeout.as_millis()).unwrap_or(u64::MAX) }
}

/// The upper bound on the time limit of a call, even if the manifest asks for more. It is this long because
/// some devices measure for minutes.
pub(crate) const LONGEST_CALL: Duration = Duration::from_secs(600);

/// Returns the host's limits, lowered to the limits of the tenant and the manifest. Only the time limit may
/// exceed the host's, and only if the manifest asks for more time.
fn capped(
    host: &Limits,
    tenant: &spec::Limits,
    manifest: &spec::Limits,
    attempt: Option<Duration>,
) -> Limits {
    let least = |of: fn(&spec::Limits) -> Option<u64>| [of(tenant), of(manifest)].into_iter().flatten().min();
    let asked = manifest.wall.map(Duration::from).or(attempt);
    let most = [tenant.wall.map(Duration::from), attempt, Some(LONGEST_CALL)];
    Limits {
        fuel: least(|limits| limits.fuel).into_iter().chain(host.fuel).min(),
        wall: most.into_iter().flatten().fold(asked.unwrap_or(host.wall), Duration::min),
        ..host.clone().within(least(|limits| limits.memory).unwrap_or(u64::MAX))
    }
}

#[cfg(test)]
mod tests {
    use inquisitor_values::TimeSpan;

    use super::*;

    #[test]
    fn a_large_file_gets_more_room_and_time_within_the_limits_that_were_set() {
        const MIB: u64 = 1 << 20;
        let of = |file_bytes, tenant: &spec::Limits, spare| {
            let host = Limits::default().with_time_for(file_bytes);
            let limits =
                capped(&host, tenant, &spec::Limits::default(), None).with_result_of(file_bytes, spare);
            (limits.readings, limits.result_bytes / MIB, limits.memory / MIB, limits.wall.as_secs())
        };
        let any = spec::Limits::default();
        assert_eq!(of(MIB, &any, u64::MAX), (1_000_000, 64, 256, 30));
        assert_eq!(of(400 * MIB, &any, u64::MAX), (15_000_000, 256, 256, 130));
        assert_eq!(of(u64::MAX, &any, u64::MAX), (15_000_000, 256, 256, 600));
        assert_eq!(of(400 * MIB, &any, 0), (15_000_000, 64, 256, 130), "a small host has nothing to spare");
        let tenant = spec::Limits { memory: Some(16 * MIB), fuel: None, wall: Some(TimeSpan::from_secs(5)) };
        assert_eq!(of(400 * MIB, &tenant, u64::MAX), (15_000_000, 16, 16, 5));
    }

    #[test]
    fn no_limit_is_above_the_hosts_or_the_tenants() {
        let host = Limits { memory: 100, fuel: None, wall: Duration::from_secs(10), ..Limits::default() };
        let asked = |memory, fuel, seconds: Option<u64>| {
            let wall = seconds.map(TimeSpan::from_secs);
            spec::Limits { memory, fuel, wall }
        };
        let nothing = asked(None, None, None);
        let tenant = asked(Some(50), Some(9), Some(20));
        let manifest = asked(Some(500), Some(7), Some(3));
        let capped_by = |tenant: &spec::Limits, manifest: &spec::Limits, attempt: Option<u64>| {
            let limits = capped(&host, tenant, manifest, attempt.map(Duration::from_secs));
            (limits.memory, limits.fuel, limits.wall.as_secs())
        };
        assert_eq!(capped_by(&nothing, &nothing, None), (100, None, 10));
        assert_eq!(capped_by(&nothing, &manifest, None), (100, Some(7), 3));
        assert_eq!(capped_by(&tenant, &manifest, None), (50, Some(7), 3));
        assert_eq!(capped_by(&tenant, &nothing, None), (50, Some(9), 10));
        assert_eq!(capped_by(&tenant, &manifest, Some(1)), (50, Some(7), 1));
        let patient = asked(None, None, Some(90));
        assert_eq!(capped_by(&nothing, &patient, None).2, 90, "a slow device has the time that it takes");
        assert_eq!(capped_by(&tenant, &patient, None).2, 20);
        assert_eq!(capped_by(&nothing, &asked(None, None, Some(1_000_000)), None).2, 600);
        assert_eq!(capped_by(&nothing, &nothing, Some(60)).2, 60);
    }
}
