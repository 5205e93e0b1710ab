//! Reads the rows of a query from a PostgreSQL server, or from a server that uses the same protocol.

mod bounded;
mod client;

use async_trait::async_trait;
use futures::channel::oneshot;
use futures::future::join;
use inquisitor_manifest::ParameterProblem;
use inquisitor_manifest::spec::Substrate;
use inquisitor_net::{Encryption, TlsRequest};

use crate::connector::{Connector, Kind, Output, Registration};
use crate::context::Context;
use crate::failure::{ReadError, problems, unavailable};
use crate::shared::database::{self, Query};
use crate::shared::spool::Spool;

/// The `SSLRequest` message of PostgreSQL's protocol version 3, with which a client asks for TLS, and the
/// byte with which a server agrees.
const SSL_REQUEST: TlsRequest = TlsRequest {
    request: &[0, 0, 0, 8, 4, 210, 22, 47],
    agreed: b'S',
    hint: "the server speaks no TLS; `tls: false` goes on without, where the network in between is trusted",
};

#[derive(Default)]
struct Postgres;

inventory::submit!(Registration::of::<Postgres>());

#[async_trait]
impl Connector for Postgres {
    fn kind() -> Kind {
        Kind::Database(&["postgres", "postgresql"])
    }

    fn check(source: &Substrate) -> Result<(), Vec<ParameterProblem>> {
        Query::new(source.parameters()).map(drop)
    }

    async fn read(&self, context: &mut Context<'_>) -> Result<Output, ReadError> {
        let query = Query::new(&context.parameters()?).map_err(problems)?;
        let encryption = if query.tls { Encryption::Asked(&SSL_REQUEST) } else { Encryption::None };
        let server =
            context.connect(encryption, query.certificates.as_deref(), query.identity.as_deref()).await?;
        let (first_row, has_first_row) = oneshot::channel();
        let spool = Spool::new(context.disk_slot.clone())?;
        let rows =
            client::query(server, context.url().to_owned(), query, context.request.timeout, first_row, spool);
        let context = &*context;
        // Wait for the first-row signal while the client is running. Checking afterwards would miss the
        // signal on a timeout, which drops the client before it returns.
        let note_first_row = async {
            if has_first_row.await.is_ok() {
                context.answer_begins();
            }
        };
        // Run the client at low priority, because the server controls how much CPU time the login and the
        // answer take.
        let (rows, ()) = join(context.host.threads.run(rows), note_first_row).await;
        let rows = rows.map_err(unavailable)??;
        Ok(database::output(rows, context))
    }
}
