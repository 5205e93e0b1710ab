//! A query for a MySQL or MariaDB server.
//!
//! The client opens its connections itself, and runs in a child process. So it connects to this process, which relays the bytes
//! over a connection that has passed the host's own checks. TLS is between the client and the server.

use std::fs::File;
use std::net::Ipv4Addr;
use std::time::{Duration, Instant};

use inquisitor_formats::{CLIENT_MIB, Question};
use inquisitor_journal::{Failure, Inquiry};
use inquisitor_runtime::client::{self, Encryption};
use inquisitor_substrate::database::Query;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpListener;
use tokio_util::task::AbortOnDropHandle;

use super::{PATIENCE, unavailable, unreadable};
use crate::Engine;

/// Every server waits at least this long for the answer to its greeting.
const GREETING_LASTS: Duration = Duration::from_secs(5);

impl Engine {
    /// A connection to the server, and the first byte that it sent.
    async fn greeted(
        &self,
        inquiry: &Inquiry,
        authority: &str,
    ) -> Result<(Box<dyn client::Stream>, [u8; 1]), Failure> {
        let mut server = self.dial(inquiry, authority, (None, None), Encryption::None).await?;
        let mut first = [0];
        let greeted = tokio::time::timeout(PATIENCE, server.read_exact(&mut first)).await;
        let greeted =
            greeted.map_err(|_| unavailable(format!("{authority} accepts connections and says nothing")))?;
        greeted.map_err(|error| unavailable(format!("{authority}: {error}")))?;
        Ok((server, first))
    }

    pub(super) async fn query_mysql(
        &self,
        inquiry: &Inquiry,
        url: &str,
        authority: String,
        query: Query,
        patience: Duration,
    ) -> Result<File, Failure> {
        // The server speaks first. Wait for that before taking memory, or a silent server would keep it from others.
        let mut greeted = self.greeted(inquiry, &authority).await?;
        let began = Instant::now();
        let _memory = self.runtime.memory().wait(Some(&inquiry.bounds.tenant), CLIENT_MIB as usize).await;
        if began.elapsed() > GREETING_LASTS {
            greeted = self.greeted(inquiry, &authority).await?;
        }
        let (mut server, first) = greeted;
        let relay = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.map_err(unavailable)?;
        let port = relay.local_addr().map_err(unavailable)?.port();
        // Relays one connection only. Its errors are ignored here: the client reports them.
        let _relay = AbortOnDropHandle::new(tokio::spawn(async move {
            let (mut client, _) = relay.accept().await?;
            drop(relay);
            client.write_all(&first).await?;
            tokio::io::copy_bidirectional(&mut client, &mut server).await
        }));
        let question = Question { url: url.to_owned(), port, query, patience };
        inquisitor_formats::ask(&question).await.map_err(unreadable)
    }
}
