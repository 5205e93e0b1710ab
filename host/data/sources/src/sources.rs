//! Finds the connector for a request, and runs it under the host's limits.

use std::sync::atomic::AtomicBool;
use std::sync::{Arc, OnceLock};

use inquisitor_attempts::Inquiry;
use inquisitor_folder::Folder;
use inquisitor_model::files::FileRead;
use inquisitor_model::reading::Observation;
use inquisitor_net::secrets::Resolver;
use inquisitor_resources::shares::Shares;
use inquisitor_substrate::file::Origin;
use inquisitor_substrate::table::Table;
use inquisitor_values::{Failure, InquiryId};

use crate::connector::{Connector, Kind, LeftSession, Output, Registration, unknown_scheme};
use crate::context::{CONNECT_TIMEOUT, Context, Host, Leaving, Pools, Request, Wanted};
use crate::data::Data;
use crate::disk_slot::DiskSlot;
use crate::failure::{ReadError, invalid, invalid_at, unavailable};
use crate::recent::RecentMessages;
use crate::shared::broker::MIN_MESSAGE_KIB;
use crate::shared::parse::{Input, parse, table_problems};

/// The maximum number of requests that write rows to the disk at once, and the number that each tenant is
/// guaranteed. Each request may write [`DISK_PER_SLOT`] bytes, so a host with a small disk has fewer slots.
const MAX_DISK_SLOTS: usize = 64;
const MIN_DISK_SLOTS: usize = 4;
const DISK_PER_SLOT: u64 = 1 << 30;

/// All sources of a host.
pub struct Sources {
    connectors: Vec<(Kind, Box<dyn Connector>)>,
    host: Host,
    pools: Pools,
}

/// A request whose connector has been found, and which holds a disk slot if it needs one.
///
/// The source is read in two stages: [`Opening::fetch`], then [`Opening::open`]. Waiting for a slow server
/// therefore does not occupy a slot for instrument calls.
pub struct Opening<'a> {
    connector: &'a dyn Connector,
    context: Context<'a>,
    fetched: Option<Output>,
}

impl Sources {
    /// Creates the sources. `message_kib` is the memory, in KiB, for the connections to brokers and their messages.
    pub fn new(host: Host, message_kib: usize) -> Self {
        // The temporary folder may not exist yet, so check the free space at its nearest existing ancestor.
        let disk = tempfile::env::temp_dir().ancestors().find_map(|folder| Folder::open(folder).ok());
        let room = disk.map_or(u64::MAX, |disk| disk.room_for_large_data());
        let slots = usize::try_from(room / DISK_PER_SLOT).unwrap_or(MAX_DISK_SLOTS);
        let messages = |kib: usize| Shares::with_least(kib.max(MIN_MESSAGE_KIB), MIN_MESSAGE_KIB);
        let pools = Pools {
            disk: Shares::with_least(slots.clamp(2 * MIN_DISK_SLOTS, MAX_DISK_SLOTS), MIN_DISK_SLOTS),
            connections: messages(message_kib - message_kib / 8),
            messages: messages(message_kib / 8),
            recent_messages: Arc::default(),
        };
        let connectors =
            Registration::all().map(|registered| ((registered.kind)(), (registered.new)())).collect();
        Self { connectors, host, pools }
    }

    /// The parts of the host that the sources use.
    pub fn host(&self) -> &Host {
        &self.host
    }

    /// The latest messages of each watch.
    pub fn recent_messages(&self) -> &RecentMessages {
        &self.pools.recent_messages
    }

    /// Finds the connector for a request, and waits for a disk slot if the request needs one.
    ///
    /// # Errors
    /// Fails if this host has no connector for the source.
    pub async fn begin<'a>(&'a self, request: Request<'a>) -> Result<Opening<'a>, Failure> {
        let opening = self.find(request)?;
        if opening.connector.needs_disk(request.source) {
            opening.context.disk_slot.take().await;
        }
        Ok(opening)
    }

    fn find<'a>(&'a self, request: Request<'a>) -> Result<Opening<'a>, Failure> {
        let found = self.connectors.iter().find(|(kind, _)| kind.matches(request.source));
        let (_, connector) = found.ok_or_else(|| invalid_at("url", unknown_scheme(request.source)))?;
        let secrets = self.host.egress.resolver(&request.inquiry.bounds);
        let context = Context {
            host: &self.host,
            pools: &self.pools,
            request,
            secrets,
            disk_slot: DiskSlot::of(self.pools.disk.clone(), request.inquiry.bounds.tenant.clone()),
            has_begun: AtomicBool::new(false),
        };
        Ok(Opening { connector: connector.as_ref(), context, fetched: None })
    }

    /// Returns a description of how each file of `data` was read for an observation. A description includes
    /// the file's digest if the file has not changed in the meantime.
    pub async fn files_read(
        &self,
        inquiry: &Inquiry,
        data: &Data,
        observation: &Observation,
    ) -> Vec<FileRead> {
        data.files_read(&self.host, inquiry, observation).await
    }

    /// Frees the buffered rows of a round that is recorded and needs no retry.
    pub fn acknowledge(&self, inquiry: &InquiryId, step: usize) {
        self.connectors.iter().for_each(|(_, connector)| connector.acknowledge(inquiry, step));
    }

    /// Returns the steps of an inquiry that still have buffered rows, because a round failed to read those
    /// rows.
    pub fn behind(&self, inquiry: &InquiryId) -> Vec<usize> {
        self.connectors.iter().flat_map(|(_, connector)| connector.behind(inquiry)).collect()
    }

    /// Notifies the connectors that the next round of each step is the last round on this host. A broker
    /// listener disconnects in that round.
    pub fn leave(&self, inquiry: &InquiryId, leaving: Leaving) {
        self.connectors.iter().for_each(|(_, connector)| connector.leave(inquiry, leaving));
    }

    /// Transfers a step's subscription to a step of the inquiry that replaces the current one. `from` and
    /// `to` are each an inquiry and the index of one of its steps.
    pub fn pass_on(&self, from: (&InquiryId, usize), to: (&InquiryId, usize)) {
        self.connectors.iter().for_each(|(_, connector)| connector.pass_on(from, to));
    }

    /// Ends the subscriptions that an ended inquiry still has. Returns the sessions that stay at their brokers.
    pub async fn end(&self, inquiry: &InquiryId) -> Vec<LeftSession> {
        let mut left = Vec::new();
        for (_, connector) in &self.connectors {
            left.extend(connector.end(inquiry).await);
        }
        left
    }

    /// Deletes a session that [`Sources::end`] has returned. `step` is the position of its step.
    ///
    /// # Errors
    /// If the broker cannot be reached, or refuses the step's login.
    pub async fn delete_session(
        &self,
        inquiry: &Inquiry,
        step: usize,
        client_id: &str,
    ) -> Result<(), Failure> {
        let step = inquiry.plan.steps.get(step);
        let Some((step, source)) = step.zip(step.and_then(|step| inquiry.plan.source_of_step(step))) else {
            return Err(invalid("the session belongs to no source"));
        };
        let inbox_end = OnceLock::new();
        let Opening { connector, mut context, .. } = self.find(Request {
            inquiry,
            source,
            step: &step.name,
            wanted: Wanted::Access,
            timeout: CONNECT_TIMEOUT,
            convert_timeout: CONNECT_TIMEOUT,
            inbox_end: &inbox_end,
        })?;
        let deleted = connector.delete_session(&mut context, client_id).await;
        deleted.map_err(|failure| context.explain(failure.into()).failure)
    }

    /// Drops everything that is kept for the next rounds of an inquiry.
    pub fn forget(&self, inquiry: &InquiryId) {
        self.connectors.iter().for_each(|(_, connector)| connector.forget(inquiry));
    }
}

impl Opening<'_> {
    /// Fetches the rows from the source's server, within the request's timeout. If this method is not called,
    /// [`Opening::open`] fetches the rows without a timeout.
    ///
    /// # Errors
    /// If the server does not send all rows in time.
    pub async fn fetch(&mut self) -> Result<(), ReadError> {
        let url = self.context.url();
        let timeout = self.context.request.timeout;
        let read = tokio::time::timeout(timeout, self.connector.read(&mut self.context)).await;
        let read = read.unwrap_or_else(|_| {
            Err(unavailable(format!("{url} did not give all its rows within {} s", timeout.as_secs())).into())
        });
        self.fetched = Some(read.map_err(|error| self.context.explain(error))?);
        Ok(())
    }

    /// Opens the data. The source's secrets are merged into `secrets`, because the rows may contain them.
    ///
    /// # Errors
    /// If the data cannot be fetched or parsed.
    pub async fn open(mut self, secrets: &mut Resolver<'_>) -> Result<Data, ReadError> {
        let mut data = self.parse().await.map_err(|error| self.context.explain(error))?;
        secrets.merge(self.context.secrets).map_err(invalid)?;
        data.disk_slot = self.context.disk_slot;
        Ok(data)
    }

    async fn parse(&mut self) -> Result<Data, ReadError> {
        let output = match self.fetched.take() {
            Some(fetched) => fetched,
            None => self.connector.read(&mut self.context).await?,
        };
        // All rows have arrived, so a later error must not be reported as a truncated response.
        self.context.has_begun = AtomicBool::new(false);
        match output {
            Output::Parsed(data) => Ok(data),
            Output::Spooled { file, name, parameters, losses } => {
                let table = Table::of(name, &parameters).map_err(table_problems)?;
                let input = Input { file, name: name.to_owned(), parameters, origin: Origin::Live, table };
                Ok(Data { losses, ..parse(&mut self.context, input).await? })
            }
        }
    }
}
