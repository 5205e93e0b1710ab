//! Tests in which a worker and a leader communicate over a real connection.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use async_trait::async_trait;
use futures::future::BoxFuture;
use inquisitor_journal::execution::{
    Assignment, Declined, Executor, Executors, Lost, Offer, OnMessage, Scope, Worker,
};
use inquisitor_journal::{Answer, AttemptStore, StepResult, Token};
use inquisitor_peer::{
    Call, Class, ClientOptions, Credentials, Endpoint, ErrorKind, Handler, LocalMember, PeerIdentity, Peers,
    Protocol, Refusal, Request, Response, ServerOptions, Tunnel, WorkerHandler,
};
use inquisitor_testing::{MemoryJournal, plan};
use inquisitor_values::{Digest, InquiryId, TenantName, Timestamp};
use tokio::sync::{oneshot, watch};
use tokio_util::sync::CancellationToken;

use crate::MemberReport;
use crate::member::{Member, WorkerService};
use crate::worker::{LeaderStore, Members, take_steps};

const SECRET: &[u8] = b"the secret of the workers";

#[derive(Default)]
struct Pool(watch::Sender<Vec<(String, Arc<dyn Executor>)>>);

impl Executors for Pool {
    fn offer(&self, name: &str, executor: Arc<dyn Executor>, _: Offer) {
        self.0.send_modify(|all| {
            all.retain(|(other, _)| other != name);
            all.push((name.to_owned(), executor));
        });
    }
    fn set_serial_ports(&self, _: &str, _: Vec<String>) {}
    fn withdraw(&self, name: &str) {
        self.retain(&|other| other != name);
    }
    fn retain(&self, keeps: &dyn Fn(&str) -> bool) {
        self.0.send_modify(|all| all.retain(|(name, _)| keeps(name)));
    }
}

#[derive(Default)]
struct Leader {
    journal: MemoryJournal,
    pool: Arc<Pool>,
    is_over_quota: AtomicBool,
}

impl Member for Leader {
    fn store(&self) -> &dyn AttemptStore {
        &self.journal
    }
    fn pool(&self) -> Arc<dyn Executors> {
        self.pool.clone()
    }
    fn report(&self) -> MemberReport {
        MemberReport { is_ready: true, leads_in: Some(1), ..MemberReport::default() }
    }
    fn is_full(&self) -> bool {
        false
    }
    fn exceeded_limit(&self, tenant: &TenantName, _: u64) -> Option<String> {
        self.is_over_quota.load(Ordering::SeqCst).then(|| format!("{tenant} is full"))
    }
    fn takes_tunnels(&self) -> bool {
        false
    }
    fn serve_tunnel(&self, _: Tunnel) {}
}

/// A stand-in for a member's Raft port. It serves workers, and gives an empty response to every request from
/// another member.
struct RaftPort(Arc<WorkerService>);

impl Handler for RaftPort {
    fn max_body_bytes(&self, _: &str) -> Option<u64> {
        Some(0)
    }
    async fn handle(&self, _: &PeerIdentity, _: Request) -> Response {
        Response::ok(Vec::new())
    }
    fn workers(&self) -> Option<Arc<dyn WorkerHandler>> {
        Some(self.0.clone())
    }
}

type Work = Box<dyn FnOnce(Arc<LeaderStore>) -> BoxFuture<'static, Answer> + Send>;

/// An executor that runs the work that the test has set for its next attempt.
#[derive(Default)]
struct Scripted {
    store: Arc<LeaderStore>,
    next: parking_lot::Mutex<Option<Work>>,
}

#[async_trait]
impl Executor for Scripted {
    async fn run(&self, _: &Assignment, _: OnMessage) -> Result<Answer, Lost> {
        let work = self.next.lock().take().unwrap();
        Ok(work(self.store.clone()).await)
    }
}

impl Worker for Scripted {
    fn offer(&self) -> Result<Offer, Declined> {
        Ok(Offer { slots: 1, busy: 0 })
    }
}

struct Setup {
    leader: Arc<Leader>,
    address: inquisitor_peer::Address,
    worker: Arc<Scripted>,
    executor: Arc<dyn Executor>,
    stop: CancellationToken,
}

fn endpoint(name: &str, credentials: Credentials) -> Endpoint {
    let member = LocalMember::new(name.parse().unwrap(), 1, uuid::Uuid::new_v4(), Protocol::new(1, 1));
    Endpoint { member: Arc::new(member), credentials }
}

fn start_worker(address: &inquisitor_peer::Address) -> (Arc<Scripted>, CancellationToken) {
    let credentials = Credentials::of_workers(SECRET, None).unwrap();
    let members =
        Members::new("w".parse().unwrap(), credentials, vec![("a".parse().unwrap(), address.clone())]);
    let worker = Arc::<Scripted>::default();
    let stop = CancellationToken::new();
    let started = (worker.clone(), stop.clone());
    tokio::spawn(async move {
        tokio::join!(members.follow(), take_steps(&members, &worker.store, worker.clone(), &stop))
    });
    started
}

impl Setup {
    async fn new() -> Self {
        let leader = Arc::<Leader>::default();
        let service =
            Arc::new(WorkerService::new(Credentials::of_workers(SECRET, None).unwrap(), leader.clone()));
        let listener = inquisitor_peer::listen("127.0.0.1:0".parse().unwrap()).unwrap();
        let address = listener.local_addr().unwrap().into();
        tokio::spawn(async move {
            let endpoint = endpoint("a", Credentials::from_secret(b"the secret of the members").unwrap());
            let port = Arc::new(RaftPort(service.clone()));
            let serving = inquisitor_peer::serve(
                listener,
                &endpoint,
                port,
                ServerOptions::default(),
                std::future::pending(),
            );
            tokio::join!(service.lead(), serving)
        });
        let (worker, stop) = start_worker(&address);
        let executor = leader.pool.0.subscribe().wait_for(|all| !all.is_empty()).await.unwrap()[0].1.clone();
        Self { leader, address, worker, executor, stop }
    }

    /// Leases step 0 of the inquiry `mine` and has the worker run `work`. The attempt may read `blobs`.
    async fn lease<F: Future<Output = Answer> + Send + 'static>(
        &self,
        blobs: Vec<Digest>,
        work: impl FnOnce(Arc<LeaderStore>) -> F + Send + 'static,
    ) -> Result<Answer, Lost> {
        *self.worker.next.lock() = Some(Box::new(|store| Box::pin(work(store))));
        let assignment = Assignment {
            inquiry: "mine".into(),
            step: 0,
            round: 0,
            token: Token { term: 1, attempt: 1 },
            crashes: 0,
            state: None,
            trace: None,
            predecessor: None,
            readings: Vec::new(),
            scope: Scope { tenant: "acme".into(), blobs },
        };
        self.executor.run(&assignment, Arc::new(|_| {})).await
    }
}

fn with_state(state: Option<Digest>) -> Answer {
    let state = state.map(inquisitor_journal::KeptState::Blob);
    let mut answer = Answer::without_call(
        StepResult::Inline(Default::default()),
        Timestamp::from_nanos(1),
        Timestamp::from_nanos(2),
    );
    answer.trace.state = state;
    answer
}

#[tokio::test]
async fn a_worker_reads_the_inputs_of_its_lease_and_nothing_else() {
    let setup = Setup::new().await;
    let journal = &setup.leader.journal;
    ["mine", "other"].into_iter().for_each(|id| journal.submit(id, "acme", plan("", "")));
    let own = journal.put_blob(b"own".into()).await.unwrap();
    let foreign = journal.put_blob(b"foreign".into()).await.unwrap();
    let input = own.clone();
    let work = async move |store: Arc<LeaderStore>| {
        assert_eq!(store.inquiry(&InquiryId::new("mine")).await.unwrap().unwrap().id, "mine");
        assert_eq!(store.blob(&input).await.unwrap(), b"own");
        assert!(store.pushed(&InquiryId::new("mine"), 0).await.is_ok());
        let refusals = [
            store.inquiry(&InquiryId::new("other")).await.unwrap_err(),
            store.blob(&foreign).await.unwrap_err(),
            store.pushed(&InquiryId::new("mine"), 1).await.unwrap_err(),
        ];
        assert!(refusals.iter().all(|error| error.to_string().contains("holds no lease")), "{refusals:?}");
        with_state(Some(store.put_blob(b"state".into()).await.unwrap()))
    };
    let record = setup.lease(vec![own.clone()], work).await.unwrap();
    assert_eq!(journal.blob(record.trace.state.unwrap().blob().unwrap()).await.unwrap(), b"state");

    let afterwards = &setup.worker.store;
    assert!(
        afterwards.inquiry(&InquiryId::new("mine")).await.is_err() && afterwards.blob(&own).await.is_err()
    );
    assert!(afterwards.put_blob(b"late".into()).await.is_err());
}

#[tokio::test]
async fn many_large_results_at_once_do_not_stall_each_other() {
    let work = async |store: Arc<LeaderStore>| {
        let puts = (0..8).map(|byte| store.put_blob(vec![byte; 3 << 20]));
        with_state(futures::future::try_join_all(puts).await.unwrap().pop())
    };
    assert!(Setup::new().await.lease(Vec::new(), work).await.is_ok());
}

#[tokio::test]
async fn a_record_cannot_name_a_blob_of_somebody_else() {
    let setup = Setup::new().await;
    let foreign = setup.leader.journal.put_blob(b"foreign".into()).await.unwrap();
    let lost = setup.lease(Vec::new(), async move |_| with_state(Some(foreign.clone()))).await.unwrap_err();
    assert!(lost.reason.contains("which it has not stored"), "{lost}");
}

#[tokio::test]
async fn the_secret_of_workers_opens_no_request_of_members() {
    let setup = Setup::new().await;
    let vote = async |credentials| {
        let channel =
            Peers::new(&endpoint("b", credentials), ClientOptions::default()).channel(&setup.address, None);
        channel.call(Class::Request, Call::new("/raft/vote")).await.unwrap_err().kind().clone()
    };
    let as_worker = vote(Credentials::of_workers(SECRET, None).unwrap()).await;
    assert!(matches!(as_worker, ErrorKind::Remote { refusal: Refusal::UnknownPath, .. }), "{as_worker}");
    assert_eq!(vote(Credentials::from_secret(SECRET).unwrap()).await, ErrorKind::Refused);
}

#[tokio::test]
async fn the_result_of_a_worker_counts_against_the_quota() {
    let setup = Setup::new().await;
    setup.leader.is_over_quota.store(true, Ordering::SeqCst);
    let result = setup.lease(Vec::new(), async |_| with_state(None)).await.unwrap().result;
    assert!(
        matches!(&result, StepResult::Failed(why) if why.to_string().contains("acme is full")),
        "{result:?}"
    );
}

#[tokio::test]
async fn a_worker_that_stops_finishes_its_attempt_and_begins_no_other() {
    let setup = Setup::new().await;
    let stop = setup.stop.clone();
    let mut pool = setup.leader.pool.0.subscribe();
    let work = async move |store: Arc<LeaderStore>| {
        stop.cancel();
        pool.wait_for(Vec::is_empty).await.unwrap();
        with_state(Some(store.put_blob(b"state".into()).await.unwrap()))
    };
    assert!(setup.lease(Vec::new(), work).await.is_ok());
    assert!(!setup.lease(Vec::new(), async |_| with_state(None)).await.unwrap_err().may_have_run);
}

#[tokio::test]
async fn an_attempt_ends_when_the_leader_gives_it_up() {
    let setup = Setup::new().await;
    let ((begun, has_begun), (running, has_ended)) = (oneshot::channel(), oneshot::channel::<()>());
    let work = async move |_| {
        let _running = running;
        begun.send(()).unwrap();
        std::future::pending().await
    };
    tokio::select! {
        ended = setup.lease(Vec::new(), work) => panic!("{ended:?}"),
        _ = has_begun => {}
    }
    assert!(has_ended.await.is_err());
}

#[tokio::test]
async fn two_workers_of_one_name_both_get_steps() {
    let setup = Setup::new().await;
    start_worker(&setup.address);
    let mut pool = setup.leader.pool.0.subscribe();
    let mut names: Vec<String> =
        pool.wait_for(|all| all.len() == 2).await.unwrap().iter().map(|(name, _)| name.clone()).collect();
    names.sort();
    assert_eq!(names, ["worker/w", "worker/w/2"]);
}
