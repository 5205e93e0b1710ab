use std::sync::Arc;
use std::time::Duration;

use inquisitor_manifest::spec::Substrate;
use inquisitor_net::Egress;
use inquisitor_net::secrets::{ResolveError, Secrets};
use inquisitor_resources::memory::MemoryPool;
use inquisitor_resources::shares::Shares;
use inquisitor_resources::threads::Threads;
use inquisitor_substrate::batch::{ColumnValues, Selection};
use inquisitor_testing::{MemoryJournal, plan};
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpListener;

use crate::connector::check_parameters;
use crate::context::{Host, Request, Wanted};
use crate::sources::Sources;

struct NoSecrets;

impl Secrets for NoSecrets {
    fn get(&self, name: &str) -> Result<String, ResolveError> {
        Err(ResolveError::NotAllowed(name.to_owned()))
    }

    fn allows(&self, _: &str) -> bool {
        false
    }
}

#[tokio::test]
async fn a_new_source_is_validated_and_read_with_no_change_elsewhere() {
    let server = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("lines://{}", server.local_addr().unwrap());
    tokio::spawn(async move {
        let (mut client, _) = server.accept().await.unwrap();
        client.write_all(b"{\"level\": 1.5}\n{\"level\": 2.5}\n").await.unwrap();
    });
    let journal = Arc::new(MemoryJournal::default());
    journal.submit(
        "it",
        "default",
        plan("", &format!("substrate: {{ source: {{ type: database, url: '{url}', parameters: {{}} }} }}")),
    );
    let inquiry = journal.get("it");
    let source = inquiry.plan.substrate.as_ref().unwrap();
    assert_eq!(check_parameters(source), []);

    let threads = Threads::new(None);
    let egress = Egress::new(Arc::new(NoSecrets), Arc::default(), threads.clone());
    let host = Host {
        store: journal,
        egress: egress.clone(),
        threads,
        memory: MemoryPool::new(64),
        descriptors: Shares::new(8),
        substrate_root: None,
    };
    let sources = Sources::new(host, 0);
    let timeout = Duration::from_secs(60);
    let request = Request {
        inquiry: &inquiry,
        source,
        step: "read",
        wanted: Wanted::Rows(0),
        timeout,
        convert_timeout: timeout,
        inbox_end: &Default::default(),
    };
    let data =
        sources.begin(request).await.unwrap().open(&mut egress.resolver(&inquiry.bounds)).await.unwrap();
    let batch = data.rows.open(&Selection::default()).unwrap().next(10).unwrap().unwrap();
    assert_eq!(batch.columns[0].values, ColumnValues::Number(vec![1.5, 2.5]));
}

#[test]
fn an_unknown_scheme_is_refused_with_the_known_ones() {
    let source = Substrate::Stream { url: "amqp://broker:5672".to_owned(), parameters: Default::default() };
    let problems = check_parameters(&source);
    assert_eq!(problems[0].pointer, "/url");
    assert_eq!(
        problems[0].message,
        "this host cannot read `amqp://` with this `type`; it reads `mqtt+ws://`, `mqtt+wss://`, `mqtt://`, `mqtts://`, \
         `nats://`, `tls://`, `ws://`, `wss://`"
    );
}
