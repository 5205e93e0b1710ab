//! When a client disconnects, the handler of its request can be dropped at any point. The worst point is just
//! after the handler has committed its command. These tests simulate that case by committing the command
//! directly, and skipping the rest of the handler.

use inquisitor_journal::{Applied, AttemptStore as _, Command, Journal as _};
use inquisitor_values::{InquiryId, Timestamp};

use crate::inquiries::{echoing, ended, endless, submit};
use crate::support::{Host, Setup};

/// Returns a host whose dispatcher has finished its initial search for unfinished inquiries, and the id of a
/// concluded inquiry.
async fn settled() -> (Host, String) {
    let host = Setup::new().start().await;
    let first = submit(&host, &echoing("quick", 1, 0)).await;
    assert_eq!(ended(&host, &first).await["status"], "concluded");
    (host, first)
}

#[tokio::test]
async fn an_inquiry_runs_although_its_handler_ended_with_the_commit() {
    let (host, first) = settled().await;
    let model = host.conductor.inquiry(&InquiryId::new(&first)).await.unwrap().unwrap();
    let id = uuid::Uuid::now_v7().to_string();
    let command = Command::Submit {
        inquiry: InquiryId::new(id.clone()),
        plan: Box::new(model.plan),
        manifest: model.manifest,
        text: Some(echoing("quick", 1, 0)),
        base_dir: model.base_dir,
        bounds: Box::new(model.bounds),
        origin: model.origin,
        idempotency_key: None,
        succession: None,
        at: Timestamp::now(),
    };
    assert_eq!(host.conductor.propose(command).await.unwrap(), Applied::Done);
    assert_eq!(ended(&host, &id).await["status"], "concluded");
}

#[tokio::test]
async fn an_inquiry_ends_although_the_handler_of_its_cancellation_ended_with_the_commit() {
    let (host, _) = settled().await;
    let id = submit(&host, &endless("slow")).await;
    let command = Command::Cancel { inquiry: InquiryId::new(id.clone()), at: Timestamp::now() };
    assert_eq!(host.conductor.propose(command).await.unwrap(), Applied::Done);
    assert_eq!(ended(&host, &id).await["status"], "aborted");
}
