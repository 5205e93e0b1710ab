//! A conductor as a member of a cluster: listening, taking part, and leaving.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use inquisitor_peer::{Endpoint, LocalMember, MemberName, ServerOptions, serve};
use tokio::net::TcpListener;
use tokio::sync::{Mutex, watch};
use tokio::task::{AbortHandle, JoinSet};
use uuid::Uuid;

use super::start::{Parts, initialize};
use crate::cluster::claims::Claims;
use crate::cluster::clocks;
use crate::cluster::config::ClusterConfig;
use crate::cluster::forming::{self, Beginning};
use crate::cluster::identity::{Identity, Layout, genesis_id};
use crate::cluster::network::links::Links;
use crate::cluster::network::wire;
use crate::cluster::node::{MemberStage, Node, Running};
use crate::cluster::receiving::Receiver;
use crate::cluster::service::Service;
use crate::cluster::{compare, duties, election, members, rejoin, relief, switch, transfer};
use crate::error::{ConductorError, Result, chain};
use crate::raft::Member;
use crate::state::store::StateStore;
use crate::storage::blocking::blocking;
use crate::storage::files::none_if_missing;

/// The time that requests from other members get to finish when this member stops.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(2);

/// The maximum number of concurrent requests on one connection. The limit is high because each attempt at a
/// step is one request, and attempts that wait for their turn at a device are not limited by execution slots.
const MAX_REQUESTS: u32 = 4096;

/// The background tasks of a member of a cluster. They end when this is dropped.
pub(super) struct Tasks {
    address: SocketAddr,
    stop: watch::Sender<bool>,
    tasks: Mutex<JoinSet<()>>,
    part: AbortHandle,
}

/// Makes the links to other members.
pub(super) async fn links(
    config: ClusterConfig,
    name: MemberName,
    identity: &Identity,
    state: &Arc<StateStore>,
) -> Result<Arc<Links>> {
    let store = state.clone();
    let claims = blocking(move || Claims::open(store)).await?;
    let protocol = wire::protocol(config.newest_format);
    let member = LocalMember::new(name, identity.node_id, identity.incarnation, protocol);
    let endpoint = Endpoint { member: Arc::new(member), credentials: config.credentials.clone() };
    Ok(Arc::new(Links::new(config, &endpoint, claims)))
}

pub(super) fn listen(address: SocketAddr) -> Result<TcpListener> {
    inquisitor_peer::listen(address).map_err(|source| ConductorError::Listen { address, source })
}

/// Starts listening for other members, and starts taking part in the cluster. A member whose disk has been in
/// the cluster before takes part at once. A member with a new disk must first find the other members.
pub(super) async fn start(
    node: Arc<Node>,
    links: Arc<Links>,
    listener: TcpListener,
    parts: Parts,
    layout: Layout,
    is_new: bool,
) -> Result<Tasks> {
    let known = *node.published.cluster.borrow();
    if let Some(cluster) = known {
        join(&links, cluster)?;
    }
    let address = listener.local_addr().map_err(|source| {
        let address = links.config.listen;
        ConductorError::Listen { address, source }
    })?;
    let snapshots = Receiver::new(parts.snapshots.clone());
    let mut parts = Some(parts);
    if is_new {
        node.set_stage(MemberStage::Forming("waits for the others".to_owned()));
    } else if let Some(parts) = parts.take() {
        parts.start(&node).await?;
    }
    let (stop, mut stopping) = watch::channel(false);
    let endpoint = links.endpoint();
    let service = Arc::new(Service::new(node.clone(), links.clone(), snapshots));
    let options = ServerOptions {
        drain_timeout: DRAIN_TIMEOUT,
        max_requests_per_connection: MAX_REQUESTS,
        ..ServerOptions::default()
    };
    let mut tasks = JoinSet::new();
    tasks.spawn(async move {
        let stopped = async move {
            let _ = stopping.wait_for(|stop| *stop).await;
        };
        serve(listener, &endpoint, service, options, stopped).await;
    });
    let part = tasks.spawn(async move {
        let checked = async {
            if links.config.rejoins && !is_new {
                rejoin::check(&node, &links, layout.clone()).await
            } else {
                Ok(())
            }
        };
        if let Err(error) = tokio::try_join!(take_part(&node, &links, parts, &layout), checked) {
            tracing::error!(error = chain(&error), "this member cannot take part in a cluster");
            node.set_stage(MemberStage::Forming(chain(&error)));
        }
    });
    Ok(Tasks { address, stop, tasks: Mutex::new(tasks), part })
}

/// Runs this member's cluster tasks. `parts` is `Some` for a new disk, which first forms or joins a cluster.
async fn take_part(
    node: &Arc<Node>,
    links: &Arc<Links>,
    parts: Option<Parts>,
    layout: &Layout,
) -> Result<()> {
    if let Some(parts) = parts {
        begin(node, links, parts, layout.damaged.exists()).await?;
    }
    // A majority has accepted this disk, so the cluster has all that the damaged files had.
    let damaged = layout.damaged.clone();
    blocking(move || {
        none_if_missing(std::fs::remove_dir_all(&damaged)).map_err(ConductorError::io("remove", &damaged))
    })
    .await?;
    let learns_cluster = async {
        let mut cluster = node.published.cluster.subscribe();
        let found = cluster.wait_for(Option::is_some).await.ok().and_then(|cluster| *cluster);
        if let Some(error) = found.and_then(|cluster| join(links, cluster).err()) {
            tracing::error!(error = chain(&error), "the applied state is of another cluster");
        }
    };
    tokio::join!(
        learns_cluster,
        switch::shun_older(node.clone(), links.clone()),
        compare::run(node.clone(), links.clone()),
        election::run(node.clone(), links.clone()),
        members::settle(node.clone(), links.clone()),
        duties::run(node.clone(), links.clone()),
        clocks::compare(node.clone(), links.clone()),
        relief::run(node.clone(), links.clone()),
    );
    Ok(())
}

/// Forms or joins a cluster, and starts Raft.
async fn begin(node: &Arc<Node>, links: &Arc<Links>, parts: Parts, was_damaged: bool) -> Result<()> {
    let beginning = forming::form(node, links, was_damaged).await?;
    let genesis = genesis_id(links.local.name().as_str());
    match beginning {
        Beginning::Genesis => act_as(node, genesis).await?,
        Beginning::Late(cluster) => {
            act_as(node, genesis).await?;
            join(links, cluster)?;
        }
        Beginning::Joined(cluster) => join(links, cluster)?,
    }
    parts.start(node).await?;
    if let (Beginning::Genesis, Some(running)) = (&beginning, node.running()) {
        let members: BTreeMap<u64, Member> = links
            .config
            .peers
            .iter()
            .map(|(name, address)| {
                let member = Member { name: name.to_string(), address: address.to_string() };
                (genesis_id(name.as_str()), member)
            })
            .collect();
        initialize(&running.raft, members).await?;
    }
    Ok(())
}

async fn act_as(node: &Arc<Node>, id: u64) -> Result<()> {
    let node = node.clone();
    blocking(move || node.identity().act_as(node.state.file(), id)).await
}

fn join(links: &Links, cluster: Uuid) -> Result<()> {
    links.local.join(cluster).map_err(|error| ConductorError::Cluster(error.to_string()))
}

/// Transfers leadership to another voter if this member is the leader and other voters exist.
pub(super) async fn take_leave(node: &Node, running: &Running) {
    if running.leads() && !running.other_voters().is_empty() {
        match transfer::transfer(node, running, None).await {
            Ok(_) => tracing::info!("leadership was handed over"),
            Err(problem) => tracing::warn!(problem, "leadership was not handed over; the others will elect"),
        }
    }
}

impl Tasks {
    pub(super) fn address(&self) -> SocketAddr {
        self.address
    }

    /// Ends all tasks and waits for them.
    pub(super) async fn stop(&self) {
        self.part.abort();
        self.stop.send_replace(true);
        while let Some(ended) = self.tasks.lock().await.join_next().await {
            if let Some(error) = ended.err().filter(|error| !error.is_cancelled()) {
                tracing::error!(%error, "a task of this member failed");
            }
        }
    }
}
