//! Words the conditions of an `InquiryManifest`. They speak only of the resource's present generation.

use inquisitor_api_types::inquiries::InquiryStatus;
use inquisitor_declared::FileState;
use inquisitor_model::finding::Verdict;

use super::kubernetes::Resource;
use super::status::{Condition, Inquiry, READY, Status};

const VERIFIED: &str = "Verified";

/// How far the present generation of a resource has come.
pub(super) struct Progress<'a> {
    /// The digest of its manifest, or its mistakes.
    pub(super) digest: Result<&'a str, &'a str>,
    /// Why its latest submission has failed.
    pub(super) refusal: Option<&'a str>,
    /// A running inquiry that has the resource's name, but was not submitted for it.
    pub(super) namesake: Option<&'a str>,
    pub(super) state: &'a FileState,
    /// The resource's latest inquiry, which may belong to an earlier generation.
    pub(super) latest: Option<&'a Inquiry>,
}

impl Progress<'_> {
    fn current(&self) -> Option<&Inquiry> {
        self.latest.filter(|inquiry| self.digest == Ok(&inquiry.manifest_digest))
    }

    /// The generation's inquiry, if it has ended for good. A watch that somebody has stopped has a verdict too, but
    /// it is started again.
    fn ended(&self) -> Option<&Inquiry> {
        self.current().filter(|_| matches!(self.state, FileState::Ended(_)))
    }

    pub(super) fn verdict(&self) -> Option<Verdict> {
        self.ended()?.verdict
    }

    /// Whether the generation runs, or has run to its end.
    pub(super) fn ready(&self) -> Condition {
        let failed = |reason, message: &str| Condition::new(READY, Some(false), reason, message);
        let is_running = |inquiry: &&Inquiry| inquiry.status == InquiryStatus::Running;
        if let Err(mistakes) = self.digest {
            let consequence = match self.latest.filter(is_running) {
                Some(Inquiry { id, .. }) => format!("Inquiry {id} of an earlier generation goes on"),
                None => "No inquiry runs".to_owned(),
            };
            return failed("Invalid", &format!("{mistakes}. {consequence}."));
        }
        if let FileState::Duplicate { of } = self.state {
            return failed("Duplicate", &format!("metadata.name: {of} has the same name in the same tenant"));
        }
        if let Some(Inquiry { id, .. }) = self.current().filter(is_running) {
            return Condition::new(READY, Some(true), "Running", &format!("inquiry {id} is running"));
        }
        match (self.refusal, self.namesake) {
            (Some(_), Some(id)) => {
                let message = format!(
                    "metadata.name: inquiry {id} has this name and belongs to no resource here; rename the resource, or run \
                     `inquisitor inquiry cancel {id}`"
                );
                return failed("Duplicate", &message);
            }
            (Some(refusal), None) => return failed("Refused", refusal),
            (None, _) => {}
        }
        match self.current() {
            Some(Inquiry { id, status: InquiryStatus::Aborted, .. }) => failed(
                "Aborted",
                &format!("inquiry {id} has ended without a finding; `inquisitor inquiry show {id}` says why"),
            ),
            Some(Inquiry { id, .. }) if self.ended().is_some() => Condition::new(
                READY,
                Some(true),
                "Concluded",
                &format!("inquiry {id} has ended with a finding"),
            ),
            _ => Condition::new(READY, None, "Pending", "the manifest will be submitted"),
        }
    }

    pub(super) fn verified(&self) -> Condition {
        match self.ended() {
            Some(Inquiry { verdict: Some(verdict), .. }) => judged(*verdict),
            Some(_) => {
                Condition::new(VERIFIED, Some(false), "Aborted", "the inquiry has ended without a verdict")
            }
            None => no_verdict(),
        }
    }
}

/// Returns the status of a resource while the host cannot be read. Only a verdict of the present generation still holds.
pub(super) fn unknown(resource: &Resource, why: &str) -> Status {
    let before = &resource.status;
    let verdict = before.verdict.filter(|_| before.observed_generation == Some(resource.metadata.generation));
    let ready = Condition::new(READY, None, "HostUnavailable", why);
    Status {
        conditions: vec![ready, verdict.map_or_else(no_verdict, judged)],
        inquiry: before.inquiry.clone().map(|inquiry| Inquiry { state: None, ..inquiry }),
        verdict,
        ..Status::default()
    }
}

fn judged(verdict: Verdict) -> Condition {
    Condition::new(
        VERIFIED,
        Some(verdict == Verdict::Verified),
        "Judged",
        &format!("the verdict is {verdict}"),
    )
}

fn no_verdict() -> Condition {
    Condition::new(VERIFIED, None, "NoVerdict", "this generation has no verdict yet")
}
