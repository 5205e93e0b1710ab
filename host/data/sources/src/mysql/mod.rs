//! Reads the rows of a query from a MySQL or MariaDB server.
//!
//! The client library runs in a child process and opens its own connections. It is therefore pointed at a
//! relay in this process. The relay forwards the bytes over a connection that has passed the host's checks.
//! TLS runs end to end between the client and the server.

mod cell;
pub(crate) mod client;

use std::fs::File;
use std::net::Ipv4Addr;
use std::time::{Duration, Instant};

use async_trait::async_trait;
use inquisitor_manifest::ParameterProblem;
use inquisitor_manifest::spec::Substrate;
use inquisitor_net::{Encryption, Stream, authorities};
use inquisitor_values::Failure;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpListener;
use tokio_util::task::AbortOnDropHandle;

use self::client::Job;
use crate::connector::{Connector, Kind, Output, Registration};
use crate::context::{CONNECT_TIMEOUT, Context};
use crate::failure::{ReadError, failed, problems, unavailable};
use crate::shared::database::{self, Query};
use crate::shared::subprocess;

/// The time for which a server can be expected to wait for the client's reply to its greeting (its first
/// handshake packet). If more time has passed since the greeting, the host connects again.
const GREETING_LASTS: Duration = Duration::from_secs(5);
/// The memory limit of the client process, in MiB. The client holds one row at a time.
const CLIENT_MIB: u64 = 64;

#[derive(Default)]
struct MySql;

inventory::submit!(Registration::of::<MySql>());

#[async_trait]
impl Connector for MySql {
    fn kind() -> Kind {
        Kind::Database(&["mysql", "mariadb"])
    }

    fn check(source: &Substrate) -> Result<(), Vec<ParameterProblem>> {
        Query::new(source.parameters()).map(drop)
    }

    async fn read(&self, context: &mut Context<'_>) -> Result<Output, ReadError> {
        let query = Query::new(&context.parameters()?).map_err(problems)?;
        let database = database::name_in(context.url())?;
        // The server sends a greeting first. Wait for the greeting before reserving memory, or a silent
        // server would tie up memory that other steps need.
        let mut greeted = greeting(context).await?;
        let began = Instant::now();
        context.disk_slot.take().await;
        let _memory = context.reserve_memory(CLIENT_MIB as usize).await;
        if began.elapsed() > GREETING_LASTS {
            greeted = greeting(context).await?;
        }
        let (mut server, first) = greeted;
        let relay = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.map_err(unavailable)?;
        let port = relay.local_addr().map_err(unavailable)?.port();
        // The relay serves only one connection. If it fails, the client reports the error.
        let _relay = AbortOnDropHandle::new(tokio::spawn(async move {
            let (mut client, _) = relay.accept().await?;
            drop(relay);
            client.write_all(&first).await?;
            tokio::io::copy_bidirectional(&mut client, &mut server).await
        }));
        let url = context.url().to_owned();
        let offset = query.current_offset();
        let added = if query.tls { authorities::added() } else { &[] };
        let authorities = added.iter().map(|certificate| certificate.to_vec()).collect();
        let job = Job { url, database, port, query, authorities, offset, timeout: context.request.timeout };
        // Pass the job in a temporary file and not in the child's environment, because the job contains a
        // password.
        let mut input = tempfile::tempfile().map_err(unavailable)?;
        serde_json::to_writer(&mut input, &job).map_err(failed)?;
        let rows = tempfile::tempfile().map_err(unavailable)?;
        let note = NoteFirstRow { rows: &rows, context };
        subprocess::run_into(&rows, input, None, CLIENT_MIB, job.timeout).await?;
        drop(note);
        Ok(database::output(rows, context))
    }
}

/// A guard that checks, when it is dropped, whether the child process has written a row. If so, it notifies
/// the context that the server has begun to answer. Checking on drop ensures that the check also runs after a
/// timeout.
struct NoteFirstRow<'a, 'b> {
    rows: &'a File,
    context: &'a Context<'b>,
}

impl Drop for NoteFirstRow<'_, '_> {
    fn drop(&mut self) {
        if !self.rows.metadata().is_ok_and(|metadata| metadata.len() == 0) {
            self.context.answer_begins();
        }
    }
}

/// Connects to the server and waits for its greeting. Returns the connection and the first byte of the
/// greeting.
async fn greeting(context: &Context<'_>) -> Result<(Box<dyn Stream>, [u8; 1]), Failure> {
    let mut server = context.connect(Encryption::None, None, None).await?;
    let authority = context.authority();
    let mut first = [0];
    let read = tokio::time::timeout(CONNECT_TIMEOUT, server.read_exact(&mut first)).await;
    let read = read.map_err(|_| unavailable(format!("{authority} accepts connections and says nothing")))?;
    read.map_err(|error| unavailable(format!("{authority}: {error}")))?;
    Ok((server, first))
}
