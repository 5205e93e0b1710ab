//! A minimal source that serves as a template for new sources. It is compiled only for tests.
//!
//! With `type: database` and `url: lines://host:port`, it reads JSON lines from a TCP server until the server
//! closes the connection.

mod tests;

use async_trait::async_trait;
use inquisitor_manifest::ParameterProblem;
use inquisitor_manifest::spec::Substrate;
use inquisitor_net::Encryption;
use inquisitor_substrate::file::{self, Origin};
use tokio::io::AsyncReadExt as _;

use crate::connector::{Connector, Kind, Output, Registration};
use crate::context::Context;
use crate::failure::{ReadError, unavailable};
use crate::shared::spool::Spool;

/// The file name by which messages refer to the rows. Its extension selects the format.
const NAME: &str = "lines.jsonl";

#[derive(Default)]
struct Lines;

inventory::submit!(Registration::of::<Lines>());

#[async_trait]
impl Connector for Lines {
    fn kind() -> Kind {
        Kind::Database(&["lines"])
    }

    fn check(source: &Substrate) -> Result<(), Vec<ParameterProblem>> {
        file::check(NAME, source.parameters(), Origin::Live)
    }

    async fn read(&self, context: &mut Context<'_>) -> Result<Output, ReadError> {
        let mut server = context.connect(Encryption::None, None, None).await?;
        let (mut rows, mut buffer) = (Spool::new(context.disk_slot.clone())?, vec![0; 4096]);
        while let length @ 1.. = server.read(&mut buffer).await.map_err(unavailable)? {
            context.answer_begins();
            rows.push(&buffer[..length]).await?;
        }
        Ok(Output::Spooled {
            file: rows.finish().await?,
            name: NAME,
            parameters: context.parameters()?,
            losses: Vec::new(),
        })
    }
}
