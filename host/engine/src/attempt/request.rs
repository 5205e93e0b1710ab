//! What one call of an instrument may use: parameters with their secrets, limits, grants, data.

use std::sync::Arc;
use std::time::Duration;

use inquisitor_journal::events::{Event, Observer};
use inquisitor_journal::text::bounded;
use inquisitor_journal::{Failure, Inquiry, LogLine};
use inquisitor_manifest::plan::PlannedInstrument;
use inquisitor_manifest::spec::{self, Parameters};
use inquisitor_runtime::network::named;
use inquisitor_runtime::request::{Facts, Grants, Limits, Listener, Nondeterminism, SessionRequest};
use inquisitor_runtime::strike::Secrets;

use super::{Attempt, Call, attempt_timeout};
use crate::Engine;
use crate::data::{Fetched, OpenData};
use crate::secrets::Resolver;
use crate::seed::seed;

/// A call that can be made.
pub(super) struct Prepared {
    pub(super) request: SessionRequest,
    pub(super) step_parameters: Option<Parameters>,
    /// Secrets that the parameters hold, to be struck out of what comes back.
    pub(super) secrets: Secrets,
    pub(super) data: Option<OpenData>,
}

impl Prepared {
    /// When the data were written, if they are a file.
    pub(super) fn data_written(&self) -> Option<i64> {
        self.data.as_ref()?.written
    }
}

impl Engine {
    /// Everything that the session may use, secrets resolved.
    pub(super) async fn prepare(
        &self,
        attempt: &Attempt<'_>,
        instrument: &PlannedInstrument,
        call: Call<'_>,
        fetched: Option<Fetched>,
    ) -> Result<Prepared, Failure> {
        let plan = &attempt.inquiry.plan;
        let mut resolver = self.resolver(attempt.inquiry);
        let invalid = |pointer: &str| {
            let pointer = pointer.to_owned();
            move |message| Failure::InvalidParameters { pointer, message }
        };
        let parameters = resolver.parameters(&instrument.parameters).map_err(invalid("/parameters"))?;
        let step_parameters = call.parameters.map(|parameters| resolver.parameters(parameters)).transpose();
        let step_parameters = step_parameters.map_err(invalid("/parameters"))?;
        let data = match plan.source_of(instrument) {
            None => None,
            Some(source) => {
                let turn = (attempt.step.name.as_str(), attempt.round);
                Some(self.open_data(attempt.inquiry, source, turn, &mut resolver, fetched).await?)
            }
        };
        let capabilities = plan.capabilities.and(&instrument.capabilities);
        let headers = capabilities.headers.iter().map(|added| resolver.headers(added));
        let headers = headers.collect::<Result<Vec<_>, _>>().map_err(invalid("/capabilities/http"))?;
        let mut trust = |named: &[spec::Trust]| {
            named.iter().map(|trust| resolver.trust(trust)).collect::<Result<Vec<_>, _>>()
        };
        let tls = trust(&capabilities.tls).map_err(invalid("/capabilities/tcp"))?;
        let trust = trust(&capabilities.trust).map_err(invalid("/capabilities/http"))?;
        let secrets = resolver.used();
        let files = self
            .granted_folders(&attempt.inquiry.origin, plan)
            .map_err(|refusal| refusal.into_failure("capabilities.files"))?;
        let seed = seed(&plan.manifest_digest, call.instrument, &attempt.step.name, attempt.round);
        Ok(Prepared {
            request: SessionRequest {
                parameters,
                facts: Facts {
                    inquiry: attempt.inquiry.id.clone(),
                    step: attempt.step.name.clone(),
                    instrument: call.instrument.to_owned(),
                    attempt: attempt.number,
                    started: call.started,
                },
                limits: self.limits_for(attempt.inquiry, data.as_ref().map_or(0, |data| data.bytes)),
                grants: Grants {
                    named: match &attempt.inquiry.bounds.addresses {
                        Some(addresses) => addresses.clone(),
                        None => named(capabilities.http.iter().chain(&capabilities.tcp)),
                    },
                    http: capabilities.http,
                    headers,
                    trust,
                    tcp: capabilities.tcp,
                    tls,
                    networks: self.config.networks.clone(),
                    files,
                },
                substrate: data.as_ref().map(|data| data.source.clone()),
                state: attempt.state.clone(),
                nondeterminism: Nondeterminism::Seeded(seed),
                cancel: attempt.cancel.clone(),
                listener: Some(Arc::new(Forward {
                    observer: attempt.observer.clone(),
                    inquiry: attempt.inquiry.id.clone(),
                    step: attempt.step.name.clone(),
                    secrets: secrets.clone(),
                })),
            },
            step_parameters,
            secrets,
            data,
        })
    }

    pub(crate) fn resolver<'a>(&'a self, inquiry: &'a Inquiry) -> Resolver<'a> {
        Resolver::new(self.config.secrets.as_ref(), &inquiry.bounds)
    }

    pub(crate) fn limits(&self, inquiry: &Inquiry) -> Limits {
        self.limits_for(inquiry, 0)
    }

    /// The limits of a call whose data are a file of this size. The call waits until the host has the memory for them.
    fn limits_for(&self, inquiry: &Inquiry, file_bytes: u64) -> Limits {
        let host = self.config.limits.clone().with_time_for(file_bytes);
        let limits = capped(&host, &inquiry.bounds.limits, &inquiry.plan.limits, attempt_timeout(inquiry));
        let spare = ((self.runtime.memory().whole() as u64) << 20).saturating_sub(limits.memory);
        limits.with_result_of(file_bytes, spare)
    }
}

/// The longest that a call may take whatever the manifest says. Some devices measure for minutes.
const LONGEST_CALL: Duration = Duration::from_secs(600);

/// The host's limits, lowered to those of the tenant and the manifest. Only the time may be higher than the host's, if the
/// manifest asks for it.
fn capped(
    host: &Limits,
    tenant: &spec::Limits,
    manifest: &spec::Limits,
    attempt: Option<Duration>,
) -> Limits {
    let least = |of: fn(&spec::Limits) -> Option<u64>| [of(tenant), of(manifest)].into_iter().flatten().min();
    let asked = manifest.wall.map(Duration::from_nanos).or(attempt);
    let most = [tenant.wall.map(Duration::from_nanos), attempt, Some(LONGEST_CALL)];
    Limits {
        fuel: least(|limits| limits.fuel).into_iter().chain(host.fuel).min(),
        wall: most.into_iter().flatten().fold(asked.unwrap_or(host.wall), Duration::min),
        ..host.clone().within(least(|limits| limits.memory).unwrap_or(u64::MAX))
    }
}

/// Passes log lines and progress of a guest on to the observer of its inquiry.
struct Forward {
    observer: Arc<dyn Observer>,
    inquiry: String,
    step: String,
    secrets: Secrets,
}

impl Forward {
    fn strike(&self, text: &str) -> String {
        let mut text = text.to_owned();
        self.secrets.strike(&mut text);
        text
    }
}

impl Listener for Forward {
    fn log(&self, line: &LogLine) {
        let line = LogLine {
            level: line.level,
            message: self.strike(&line.message),
            attributes: line
                .attributes
                .iter()
                .map(|(name, value)| (name.clone(), self.strike(value)))
                .collect(),
        };
        self.observer.event(&self.inquiry, Event::StepLog { step: self.step.clone(), line });
    }

    fn progress(&self, fraction: f64, message: &str) {
        let message = bounded(self.strike(message));
        self.observer
            .event(&self.inquiry, Event::StepProgress { step: self.step.clone(), fraction, message });
    }
}

#[cfg(test)]
mod tests {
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
        let tenant = spec::Limits { memory: Some(16 * MIB), fuel: None, wall: Some(5_000_000_000) };
        assert_eq!(of(400 * MIB, &tenant, u64::MAX), (15_000_000, 16, 16, 5));
    }

    #[test]
    fn no_limit_is_above_the_hosts_or_the_tenants() {
        let host = Limits { memory: 100, fuel: None, wall: Duration::from_secs(10), ..Limits::default() };
        let asked = |memory, fuel, seconds: Option<u64>| {
            let wall = seconds.map(|seconds| seconds * 1_000_000_000);
            spec::Limits { memory, fuel, wall }
        };
        let (nothing, tenant) = (asked(None, None, None), asked(Some(50), Some(9), Some(20)));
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
