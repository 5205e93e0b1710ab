//! Notices of verdicts: a signed POST to the addresses that the manifest names.
//!
//! A notice is sent after the verdict is committed, and retried for an hour until the receiver accepts it. The next driver of
//! a continuous inquiry sends the last verdict again under the same id. A host that shuts down makes its last attempts at
//! once, and waits for them. Notices are not stored, so a crash loses those under way.

use std::error::Error;
use std::time::Duration;

use bytes::Bytes;
use http::StatusCode;
use inquisitor_findings::finding::Verdict;
use inquisitor_journal::{Failure, Inquiry};
use inquisitor_manifest::spec::Notice;
use inquisitor_net::{Egress, Grants};
use inquisitor_resources::shares::{Share, Shares};
use inquisitor_resources::threads::Threads;
use inquisitor_sources::Host;
use parking_lot::Mutex;
use serde_json::json;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use crate::webhook;

/// Timeout of each part of an attempt.
pub(crate) const NOTICE_TIMEOUT: Duration = Duration::from_secs(15);
const WAITS: [Duration; 6] = [
    Duration::from_secs(2),
    Duration::from_secs(10),
    Duration::from_secs(60),
    Duration::from_secs(300),
    Duration::from_secs(900),
    Duration::from_secs(2400),
];
/// The waits once the host shuts down. They are few, so that a receiver that is gone does not hold up every restart for long.
const LAST_WAITS: [Duration; 3] = [Duration::from_secs(1), Duration::from_secs(2), Duration::from_secs(4)];
/// Most notices under way of all tenants together, and how many each tenant may always have.
const MAX_NOTICES: usize = 1000;
const MIN_NOTICES: usize = 50;

/// Sends the notices of all inquiries.
pub(crate) struct Notifier {
    egress: Egress,
    threads: Threads,
    slots: Shares,
    under_way: TaskTracker,
    /// Cancelled when the host shuts down.
    stopping: CancellationToken,
}

/// The notices of one inquiry.
pub(crate) struct Notices<'a> {
    notifier: &'a Notifier,
    inquiry: &'a Inquiry,
    /// The last verdict for which notices were sent.
    last: Mutex<Option<Verdict>>,
}

/// A verdict to tell.
pub(crate) struct News {
    pub(crate) verdict: Verdict,
    /// When it was drawn, nanoseconds since the Unix epoch.
    pub(crate) at: i64,
    /// Whether the inquiry has ended with it.
    pub(crate) is_last: bool,
}

impl Notifier {
    pub(crate) fn new(host: &Host) -> Self {
        let slots = Shares::with_least(MAX_NOTICES.min(host.descriptors.whole() / 4), MIN_NOTICES);
        Self {
            egress: host.egress.clone(),
            threads: host.threads.clone(),
            slots,
            under_way: TaskTracker::new(),
            stopping: CancellationToken::new(),
        }
    }

    /// Begins the shutdown: notices that wait for a retry are sent now.
    pub(crate) fn hurry(&self) {
        self.stopping.cancel();
    }

    /// Waits until every notice is accepted or given up, at most for `patience`.
    pub(crate) async fn finish(&self, patience: Duration) {
        self.under_way.close();
        if tokio::time::timeout(patience, self.under_way.wait()).await.is_err() {
            let notices = self.under_way.len();
            tracing::warn!(notices, "notices of verdicts were not taken before the host stopped");
        }
    }

    pub(crate) fn of<'a>(&'a self, inquiry: &'a Inquiry) -> Notices<'a> {
        Notices { notifier: self, inquiry, last: Mutex::default() }
    }
}

impl Notices<'_> {
    /// Send notices of a verdict to all receivers that want it, if it has changed or the inquiry has ended. Returns at once, with
    /// the tasks that send them.
    pub(crate) fn send(&self, news: &News) -> JoinSet<()> {
        let (inquiry, mut sent) = (self.inquiry, JoinSet::new());
        let before = self.last.lock().replace(news.verdict);
        if before == Some(news.verdict) && !news.is_last {
            return sent;
        }
        let verdict = json!(news.verdict);
        let is_wanted = |wanted: &String| verdict == wanted.as_str();
        for notice in &inquiry.plan.notify {
            if !notice.verdicts.is_empty() && !notice.verdicts.iter().any(is_wanted) {
                continue;
            }
            match self.prepare(notice, news, before) {
                Ok(notice) => {
                    let Notifier { threads, under_way, stopping, .. } = self.notifier;
                    let delivery = under_way.track_future(notice.deliver(stopping.clone()));
                    sent.spawn_on(delivery, &threads.handle());
                }
                Err(why) => {
                    tracing::warn!(
                        inquiry = inquiry.id,
                        why = why.to_string(),
                        "a notice of the verdict cannot be sent"
                    );
                }
            }
        }
        sent
    }

    fn prepare(
        &self,
        notice: &Notice,
        news: &News,
        before: Option<Verdict>,
    ) -> Result<Prepared, Box<dyn Error>> {
        let (inquiry, Notifier { egress, slots, .. }) = (self.inquiry, self.notifier);
        let slot = slots.take(Some(&inquiry.bounds.tenant), 1, "notices under way")?;
        let mut secrets = egress.resolver(&inquiry.bounds);
        let url = secrets.text(&notice.url)?;
        let key = notice.secret.as_deref().map(|secret| secrets.text(secret)).transpose()?;
        let body = json!({
            "type": if news.is_last { "inquiry.ended" } else { "inquiry.verdict" },
            "timestamp": inquisitor_ledger::rfc3339(news.at),
            "data": {
                "inquiry": inquiry.id,
                "manifest": inquiry.plan.manifest_id,
                "name": inquiry.plan.name,
                "tenant": inquiry.bounds.tenant,
                "verdict": news.verdict,
                "before": before,
            },
        });
        Ok(Prepared {
            // Dots separate the parts of the signed text.
            id: format!("{}_{}", inquiry.id.replace('.', "_"), news.at),
            inquiry: inquiry.id.clone(),
            shown: notice.url.clone(),
            url,
            key,
            body: body.to_string().into(),
            grants: egress.grants(inquiry, notice.authority().unwrap_or_default())?,
            egress: egress.clone(),
            _slot: slot,
        })
    }
}

struct Prepared {
    id: String,
    inquiry: String,
    /// As in the manifest, without secrets.
    shown: String,
    url: String,
    key: Option<String>,
    body: Bytes,
    grants: Grants,
    egress: Egress,
    _slot: Share,
}

impl Prepared {
    async fn deliver(self, stopping: CancellationToken) {
        let (mut waits, mut last_waits) = (WAITS.iter(), LAST_WAITS.iter());
        loop {
            let why = match self.send().await {
                Ok(status) if status.is_success() => return,
                // The receiver wants no more notices.
                Ok(StatusCode::GONE) => return,
                Ok(status) => {
                    Failure::Unavailable { message: format!("it answered {status}"), retry_after: None }
                }
                Err(why) => why,
            };
            let (inquiry, to) = (&self.inquiry, &self.shown);
            let is_stopping = stopping.is_cancelled();
            let wait = if is_stopping { last_waits.next() } else { waits.next() };
            let wait = wait.filter(|_| why.is_transient());
            let why = why.to_string();
            let Some(wait) = wait else {
                tracing::warn!(inquiry, to, why, "a notice of the verdict was not taken; giving it up");
                return;
            };
            tracing::info!(
                inquiry,
                to,
                why,
                wait_s = wait.as_secs(),
                "a notice of the verdict was not taken"
            );
            tokio::select! {
                () = tokio::time::sleep(*wait) => {}
                () = stopping.cancelled(), if !is_stopping => {}
            }
        }
    }

    async fn send(&self) -> Result<StatusCode, Failure> {
        let request = webhook::request(&self.url, self.key.as_deref(), &self.id, self.body.clone())?;
        let answer = self.egress.send(self.grants.clone(), request, NOTICE_TIMEOUT).await?;
        Ok(answer.head.status())
    }
}
