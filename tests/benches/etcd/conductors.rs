//! Three members of the conductor alone, over real sockets. Measures consensus and its state without HTTP, without
//! reading and planning a manifest, and without blobs. The write is a submission that is already planned. All three
//! are in this process, so there is no network between client and member.

use std::collections::BTreeMap;
use std::net::TcpListener;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use inquisitor_conductor::{ClusterConfig, Conductor, ConductorConfig, Credentials};
use inquisitor_journal::{Applied, AttemptStore as _, Command, Journal as _};
use inquisitor_manifest::plan::{Action, Plan, PlannedStep};
use inquisitor_policy::{Bounds, Origin};
use inquisitor_values::{Digest, InquiryId, Timestamp};

use crate::PAYLOAD_BYTES;
use crate::load::Client;

const SECRET: &[u8] = b"the-secret-of-the-cluster-in-benchmarks";

pub(crate) struct Conductors {
    members: Vec<Arc<Conductor>>,
    /// The manifest's blob, which all submissions refer to.
    manifest: Digest,
    _folder: tempfile::TempDir,
}

/// A client that writes to one member, or reads from it.
pub(crate) struct Proposer {
    member: Arc<Conductor>,
    what: What,
    client: usize,
}

enum What {
    Submits(Digest),
    /// Linearizable reads of an inquiry.
    Reads(InquiryId),
}

impl Conductors {
    pub(crate) async fn start(below: &Path) -> Self {
        let folder = tempfile::tempdir_in(below).unwrap();
        let addresses: Vec<String> = (0..3)
            .map(|_| TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().to_string())
            .collect();
        let list: Vec<String> =
            addresses.iter().enumerate().map(|(number, address)| format!("c{number}={address}")).collect();
        let mut members = Vec::new();
        for (number, address) in addresses.iter().enumerate() {
            let credentials = Credentials::from_secret(SECRET).unwrap();
            let cluster =
                ClusterConfig::new(list.join(",").parse().unwrap(), address.parse().unwrap(), credentials);
            let config = ConductorConfig {
                cluster: Some(cluster),
                ..ConductorConfig::new(folder.path().join(number.to_string()), format!("c{number}"))
            };
            members.push(Arc::new(Conductor::open(config).await.unwrap()));
        }
        let mut conductors = Self { members, manifest: Digest::default(), _folder: folder };
        conductors.leader().await;
        conductors.manifest = conductors.members[0].put_blob(b"manifest".to_vec()).await.unwrap();
        let mut first = conductors.submits(&[0], 0).remove(0);
        first.client = usize::MAX;
        first.ask(0).await.unwrap();
        conductors
    }

    /// The leader, once all members have joined one cluster.
    pub(crate) async fn leader(&self) -> usize {
        loop {
            let (mut leader, mut well) = (None, 0);
            for (number, member) in self.members.iter().enumerate() {
                let status = member.status().await.unwrap();
                well += usize::from(status.has_leader && status.obstacles.is_empty());
                leader = if status.role == "leader" { Some(number) } else { leader };
            }
            match leader {
                Some(leader) if well == self.members.len() => return leader,
                _ => tokio::time::sleep(Duration::from_millis(20)).await,
            }
        }
    }

    pub(crate) fn submits(&self, members: &[usize], load: usize) -> Vec<Proposer> {
        self.clients(members, load, || What::Submits(self.manifest.clone()))
    }

    pub(crate) fn reads(&self, members: &[usize]) -> Vec<Proposer> {
        self.clients(members, 0, || What::Reads(inquiry(usize::MAX, 0)))
    }

    fn clients(&self, members: &[usize], load: usize, what: impl Fn() -> What) -> Vec<Proposer> {
        let client = |(client, member): (usize, &usize)| Proposer {
            member: self.members[*member].clone(),
            what: what(),
            client: load * 1000 + client,
        };
        members.iter().enumerate().map(client).collect()
    }

    pub(crate) async fn stop(&self) {
        for member in &self.members {
            member.shutdown().await;
        }
    }
}

impl Client for Proposer {
    async fn ask(&mut self, number: u64) -> Result<(), String> {
        match &self.what {
            What::Submits(manifest) => {
                let command = submit(inquiry(self.client, number), manifest.clone());
                match self.member.propose(command).await {
                    Ok(Applied::Done) => Ok(()),
                    Ok(other) => Err(format!("{other:?}")),
                    Err(error) => Err(error.to_string()),
                }
            }
            What::Reads(inquiry) => {
                self.member.linearize().await.map_err(|error| error.to_string())?;
                match self.member.inquiry(inquiry).await {
                    Ok(Some(_)) => Ok(()),
                    other => Err(format!("{other:?}")),
                }
            }
        }
    }
}

fn inquiry(client: usize, number: u64) -> InquiryId {
    InquiryId::new(format!("{client:020}-{number:012}"))
}

/// A submission of one step. Its name is padded to the size of the payload.
fn submit(inquiry: InquiryId, manifest: Digest) -> Command {
    let plan = Plan {
        names: Default::default(),
        labels: Default::default(),
        instrument_labels: Default::default(),
        counters: Default::default(),
        lacking_parameters: Default::default(),
        earlier: Default::default(),
        edition: Default::default(),
        requirements: Vec::new(),
        derived: Vec::new(),
        notify: Vec::new(),
        monitoring: None,
        manifest_id: "load".into(),
        name: "x".repeat(PAYLOAD_BYTES / 2),
        manifest_digest: manifest.to_string(),
        tenant: None,
        author: None,
        site: None,
        kind: None,
        tags: Vec::new(),
        instruments: Default::default(),
        steps: vec![PlannedStep {
            at_most_once: false,
            name: "a".into(),
            phase: "execution".into(),
            action: Action::Analyze,
            after: Vec::new(),
            needs: Vec::new(),
            break_on_failure: false,
            ..PlannedStep::default()
        }]
        .into(),
        substrate: None,
        execution: Default::default(),
        preflight: Vec::new(),
        falsification: Default::default(),
        arbitration: Default::default(),
        belief: None,
        analysis: Default::default(),
        reporting: Default::default(),
        limits: Default::default(),
        capabilities: Default::default(),
        inputs: Vec::new(),
        points: Vec::new(),
    };
    Command::Submit {
        inquiry,
        plan: Box::new(plan),
        manifest,
        text: None,
        base_dir: None,
        bounds: Box::new(Bounds::of_host()),
        origin: Origin::Local,
        idempotency_key: None,
        succession: None,
        at: Timestamp::from_nanos(1_000_000_001),
    }
}
