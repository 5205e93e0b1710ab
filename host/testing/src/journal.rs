//! A journal in memory, with the same rules for leases and records as a conductor.

use crate::series::Series;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Mutex, MutexGuard};

use async_trait::async_trait;
use inquisitor_journal::log::{Reader, TracedCall};
use inquisitor_journal::{
    Applied, AttemptStore, Checkpoint, Command, Inquiry, Interim, Journal, JournalError, Refusal,
    RoundCounts, Status, StepState, Token,
};
use inquisitor_manifest::plan::Plan;
use inquisitor_policy::{Bounds, Origin};
use inquisitor_values::{DataFormat, Digest, InquiryId, Timestamp};

/// The submission time of inquiries in tests.
pub const EPOCH: Timestamp = Timestamp::from_secs(1_800_000_000);

#[derive(Default)]
pub struct MemoryJournal {
    inquiries: Mutex<BTreeMap<InquiryId, Inquiry>>,
    blobs: Mutex<BTreeMap<Digest, Vec<u8>>>,
    pub(crate) series: Mutex<BTreeMap<InquiryId, Series>>,
    /// A log of the applied commands. Each entry has the command's name, step and round.
    pub log: Mutex<Vec<String>>,
    /// How many of the next proposals fail with "no leader".
    pub unavailable: AtomicUsize,
    /// If set, proposals that record this round are applied but never get a reply.
    pub unanswered_round: Mutex<Option<u32>>,
    /// Whether every blob counts as damaged.
    pub are_blobs_damaged: AtomicBool,
}

impl MemoryJournal {
    fn inquiries(&self) -> MutexGuard<'_, BTreeMap<InquiryId, Inquiry>> {
        self.inquiries.lock().unwrap()
    }

    pub fn submit(&self, id: &str, tenant: &str, plan: Plan) {
        self.submit_within(id, Bounds { tenant: tenant.into(), ..Bounds::of_host() }, plan);
    }

    pub fn submit_within(&self, id: &str, bounds: Bounds, plan: Plan) {
        let inquiry = Inquiry {
            id: InquiryId::new(id),
            plan,
            manifest: Digest::default(),
            base_dir: None,
            bounds,
            origin: Origin::Key { key: "k".to_owned() },
            submitted: EPOCH,
            cancel_requested: None,
            status: Status::Running,
            interim: None,
            subscriptions: BTreeMap::new(),
            steps: BTreeMap::new(),
        };
        self.inquiries().insert(InquiryId::new(id), inquiry);
    }

    pub fn get(&self, id: &str) -> Inquiry {
        self.inquiries()[id].clone()
    }

    pub fn count(&self, what: &str) -> usize {
        self.log.lock().unwrap().iter().filter(|line| line.starts_with(what)).count()
    }

    fn apply(&self, command: Command) -> Result<Applied, Refusal> {
        match command {
            Command::Append { inquiry, block, calls } => {
                for call in calls {
                    self.apply_call(inquiry.clone(), call)?;
                }
                self.log.lock().unwrap().push(format!("block {inquiry}"));
                if let Some(block) = block {
                    let mut all = self.series.lock().unwrap();
                    let series = all.entry(inquiry).or_default();
                    series.blocks.push(block);
                    series.readers.entry(Reader::Archiver).or_default();
                }
                Ok(Applied::Done)
            }
            Command::Advance { inquiry, reader, checkpoint, with } => {
                if let Some(with) = with {
                    self.apply(*with)?;
                }
                self.series.lock().unwrap().entry(inquiry).or_default().readers.insert(reader, checkpoint);
                Ok(Applied::Done)
            }
            Command::KeepRounds { inquiry, rounds, .. } => {
                self.log.lock().unwrap().push(format!("keep {inquiry} {rounds:?}"));
                Ok(Applied::Done)
            }
            Command::Lineage { inquiry, change, at } => {
                self.series.lock().unwrap().entry(inquiry).or_default().apply(change, at);
                Ok(Applied::Done)
            }
            command => self.apply_to_inquiry(command),
        }
    }

    fn apply_call(&self, inquiry: InquiryId, call: TracedCall) -> Result<Applied, Refusal> {
        let TracedCall { step, round, token, executor, is_final, answer, .. } = call;
        let leased = self.inquiries().get(&inquiry).and_then(|one| Some(one.steps.get(&step)?.token));
        if leased != Some(token) {
            let attempt = token.attempt;
            let at = answer.trace.started;
            self.apply_to_inquiry(Command::Lease {
                inquiry: inquiry.clone(),
                step,
                round,
                attempt,
                executor,
                at,
            })?;
        }
        self.apply_to_inquiry(Command::Record {
            inquiry,
            step,
            round,
            token,
            record: Box::new(answer.into()),
            is_final,
        })
    }

    fn apply_to_inquiry(&self, command: Command) -> Result<Applied, Refusal> {
        let (id, line) = match &command {
            Command::Lease { inquiry, step, round, .. } => {
                (inquiry, format!("lease {inquiry} {step} {round}"))
            }
            Command::Record { inquiry, step, round, .. } => {
                (inquiry, format!("record {inquiry} {step} {round}"))
            }
            Command::Update { inquiry, .. } => (inquiry, format!("update {inquiry}")),
            Command::CloseRounds { inquiry, .. } => (inquiry, format!("close {inquiry}")),
            Command::Cancel { inquiry, .. } => (inquiry, format!("cancel {inquiry}")),
            Command::Conclude { inquiry, .. } => (inquiry, format!("conclude {inquiry}")),
            Command::Abort { inquiry, .. } => (inquiry, format!("abort {inquiry}")),
            other => panic!("the engine does not propose {other:?} here"),
        };
        let mut inquiries = self.inquiries();
        let inquiry = inquiries.get_mut(id).ok_or_else(|| Refusal::NoSuchInquiry { inquiry: id.clone() })?;
        if inquiry.status != Status::Running {
            return Err(Refusal::Ended);
        }
        let keep = inquiry.plan.execution.history as usize;
        let applied = match command {
            Command::Lease { step, round, attempt, executor, .. } => {
                let token = Token { term: 1, attempt };
                let state = inquiry.steps.entry(step).or_insert_with(|| StepState {
                    token: Token { term: 1, attempt: 0 },
                    executor: String::new(),
                    leased: None,
                    round: 0,
                    missed: 0,
                    earlier: Vec::new(),
                    record: None,
                    history: Vec::new(),
                    counted: RoundCounts::default(),
                });
                let last = state.token.attempt;
                if attempt != last + 1 {
                    return Err(Refusal::AttemptOutOfOrder { asked: attempt, last });
                }
                if round < state.round || (round > state.round && state.record.is_none()) {
                    return Err(Refusal::RoundOutOfOrder { asked: round, last: state.round });
                }
                if round == state.round && state.record.is_some() {
                    return Err(Refusal::StepDone);
                }
                if round > state.round {
                    state.missed += u64::from(round - state.round - 1);
                    if let Some(record) = state.record.take() {
                        state.history.push((state.round, record));
                        let excess = state.history.len().saturating_sub(keep);
                        state.history.drain(..excess);
                    }
                    state.earlier.clear();
                    state.round = round;
                }
                (state.token, state.executor) = (token, executor);
                Applied::Leased(token)
            }
            Command::Record { step, token, record, is_final, .. } => {
                let state = inquiry.steps.get_mut(&step).ok_or(Refusal::LeaseLost)?;
                if state.token != token || state.record.is_some() {
                    return Err(Refusal::LeaseLost);
                }
                if is_final {
                    state.record = Some(*record);
                } else {
                    state.earlier.push(*record);
                }
                Applied::Done
            }
            Command::Update { finding, at, .. } => {
                inquiry.interim = Some(Interim { finding: *finding, at });
                Applied::Done
            }
            Command::CloseRounds { .. } => Applied::Done,
            Command::Cancel { at, .. } => {
                inquiry.cancel_requested = Some(at);
                Applied::Done
            }
            Command::Conclude { finding, artifacts, at, .. } => {
                let is_recorded = |step: &usize| {
                    inquiry
                        .steps
                        .get(step)
                        .is_some_and(|state| state.record.is_some() || !state.history.is_empty())
                };
                if let Some(step) = (0..inquiry.plan.steps.len()).find(|step| !is_recorded(step)) {
                    return Err(Refusal::StepsMissing { step });
                }
                inquiry.status = Status::Concluded { finding, artifacts, at };
                Applied::Done
            }
            Command::Abort { reason, at, .. } => {
                inquiry.status = Status::Aborted { reason, at };
                Applied::Done
            }
            _ => unreachable!("refused above"),
        };
        self.log.lock().unwrap().push(line);
        Ok(applied)
    }
}

#[async_trait]
impl AttemptStore for MemoryJournal {
    fn format(&self) -> DataFormat {
        DataFormat::NEWEST
    }

    async fn inquiry(&self, id: &InquiryId) -> Result<Option<Inquiry>, JournalError> {
        Ok(self.inquiries().get(id).cloned())
    }

    async fn put_blob(&self, bytes: Vec<u8>) -> Result<Digest, JournalError> {
        let digest = inquisitor_manifest::digest(&bytes);
        self.blobs.lock().unwrap().insert(Digest::from_hex(digest.clone()), bytes);
        Ok(Digest::from_hex(digest))
    }

    async fn blob(&self, digest: &Digest) -> Result<Vec<u8>, JournalError> {
        if self.are_blobs_damaged.load(Ordering::SeqCst) {
            return Err(JournalError::Damaged { digest: digest.to_owned() });
        }
        self.blobs.lock().unwrap().get(digest).cloned().ok_or_else(|| JournalError::Blob {
            digest: digest.to_owned(),
            message: "is not there".to_owned(),
        })
    }
}

#[async_trait]
impl Journal for MemoryJournal {
    async fn propose(&self, command: Command) -> Result<Applied, JournalError> {
        let down =
            self.unavailable.try_update(Ordering::SeqCst, Ordering::SeqCst, |left| left.checked_sub(1));
        if down.is_ok() {
            return Err(JournalError::Unavailable("no leader".to_owned()));
        }
        let unanswered = *self.unanswered_round.lock().unwrap();
        let is_unanswered = match &command {
            Command::Append { calls, .. } => calls.iter().any(|one| Some(one.round) == unanswered),
            _ => false,
        };
        let applied = self.apply(command).unwrap_or_else(Applied::Refused);
        if is_unanswered { std::future::pending().await } else { Ok(applied) }
    }

    async fn unfinished(&self) -> Result<Vec<InquiryId>, JournalError> {
        let inquiries = self.inquiries();
        let running = inquiries.values().filter(|inquiry| inquiry.status == Status::Running);
        Ok(running.map(|inquiry| inquiry.id.clone()).collect())
    }

    async fn checkpoint(&self) -> Result<Checkpoint, JournalError> {
        Ok(Checkpoint { size: 0, root: String::new() })
    }
}
