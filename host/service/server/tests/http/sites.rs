//! Tests of a centre, with the library's client in place of each site.

use std::time::Duration;

use inquisitor_journal::log::Position;
use inquisitor_journal::sites::Run;
use inquisitor_log::{Block, Round};
use inquisitor_site::protocol::{
    Assignment, Content, Delivery, Instructions, Mark, Piece, Receipt, Report, Unsent,
};
use inquisitor_site::{Connection, Invitation, LinkError, Membership};
use inquisitor_values::{Digest, TimeSpan, Timestamp};
use reqwest::Method;
use serde_json::{Value, json};

use super::support::{Host, PATIENCE, Setup, TestResponse};

#[derive(Clone)]
pub(super) struct Site {
    membership: Membership,
    connection: Connection,
    runs: Vec<Run>,
}

async fn invite(host: &Host, tenant: &str, name: &str) -> Invitation {
    let new = json!({ "name": name, "address": host.url });
    host.post(&format!("/v1/sites?tenant={tenant}"), &new).await.body["join"]
        .as_str()
        .unwrap()
        .parse()
        .unwrap()
}

impl Site {
    async fn joining(invitation: &Invitation) -> Result<Self, LinkError> {
        let membership = Membership::invited(tempfile::tempdir().unwrap().path(), invitation).unwrap();
        let connection = Connection::new(membership.clone()).unwrap();
        connection.join(&invitation.code).await.map(|()| Self {
            membership,
            connection,
            runs: vec![Run { id: rand::random(), from: Position(0) }],
        })
    }

    pub(super) async fn new(host: &Host, tenant: &str, name: &str) -> Self {
        Self::joining(&invite(host, tenant, name).await).await.unwrap()
    }

    /// Returns a computer that has started with this one's disk, whose log had this end.
    fn restarted(&self, end: u64) -> Self {
        let mut next = self.clone();
        next.runs.push(Run { id: rand::random(), from: Position(end) });
        next
    }

    async fn send(&self, report: Report) -> Result<Instructions, LinkError> {
        let version = "0.0.1".to_owned();
        let mut report = Report {
            runs: self.runs.clone(),
            version,
            time: Timestamp::now(),
            backlog_readings: 7,
            ..report
        };
        self.connection.report(&mut report).await
    }

    pub(super) async fn report(&self) -> Result<Instructions, LinkError> {
        self.send(Report {
            mark: Some(Mark { time: Timestamp::now(), ends: [].into() }),
            ..Report::default()
        })
        .await
    }

    async fn watches(&self) -> Vec<Assignment> {
        self.report().await.unwrap().watches.unwrap()
    }

    async fn deliver_pieces(&self, pieces: Vec<Piece>) -> Result<Receipt, LinkError> {
        self.connection
            .deliver(&mut Delivery { run: self.runs.last().unwrap().id, pieces, ..Delivery::default() })
            .await
    }

    async fn deliver(&self, position: u64, to: &Assignment, value: f64) -> Receipt {
        self.deliver_pieces(vec![piece(position, to, value, Timestamp::now())]).await.unwrap()
    }
}

fn piece(position: u64, to: &Assignment, value: f64, time: Timestamp) -> Piece {
    let reading = json!({ "quantity": "level", "unit": "m", "confidence": 1, "value": { "number": value } });
    let observed = json!({ "instrument": "gauge", "step": "gauge", "time": time, "observation": { "readings": [reading] } });
    let block =
        Block { rounds: vec![Round { number: 1, ..Round::of(serde_json::from_value(observed).unwrap()) }] };
    Piece {
        watch: to.watch.clone(),
        revision: to.revision.clone(),
        positions: Position(position)..Position(position + 1),
        content: Content::Rounds(block.encode().unwrap()),
    }
}

async fn problems(host: &Host) -> String {
    host.get("/v1/sites").await.body["items"][0]["report"]["problems"].to_string()
}

async fn submit(host: &Host, tenant: &str, site: &str, column: &str, query: &str) -> TestResponse {
    let source = json!({ "type": "push", "parameters": { "units": { column: "m" } } });
    let gauge = json!({ "type": "table", "id": "gauge", "probeInterval": "1min", "source": source, "parameters": { "value": column } });
    let protocol = json!({ "type": "parallel", "phases": [{ "name": "execution", "steps": [{ "name": "gauge", "type": "measurement", "instrument": "gauge" }] }] });
    let manifest =
        json!({ "id": site, "tenant": tenant, "site": site, "instruments": [gauge], "protocol": protocol });
    host.post(&format!("/v1/inquiries{query}"), &manifest).await
}

/// Waits for the reading `last`, and returns all values of the watch.
async fn values(host: &Host, watch: &Assignment, last: f64) -> Vec<Value> {
    let read = async {
        loop {
            let readings = host.get(&format!("/v1/inquiries/{}/readings", watch.revision)).await.body;
            let values =
                Vec::from_iter(readings["items"].as_array().unwrap().iter().map(|one| one["value"].clone()));
            if values.contains(&json!(last)) {
                return values;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    tokio::time::timeout(PATIENCE, read).await.expect("the reading arrives")
}

#[tokio::test(flavor = "multi_thread")]
async fn the_key_of_a_site_reads_and_writes_nothing_of_another_site_or_tenant() {
    let host = Setup::new().start().await;
    host.tenant("other", json!({})).await;
    let mut sites = Vec::new();
    for (tenant, name) in [("default", "north"), ("default", "south"), ("other", "north")] {
        let site = Site::new(&host, tenant, name).await;
        let submitted = submit(&host, tenant, name, "level", "").await;
        let [watch] = &site.watches().await[..] else { panic!("{submitted:?}") };
        assert_eq!(submitted.body["id"], watch.revision.as_str());
        sites.push((site, watch.clone()));
    }

    let (north, own) = &sites[0];
    for (number, (other, watch)) in (1..).zip(&sites[1..]) {
        // The other tenant's watch has the same id as this site's own.
        let watch_of_north = if watch.watch == own.watch { "gone".to_owned() } else { watch.watch.clone() };
        north.deliver(number, &Assignment { watch: watch_of_north, ..watch.clone() }, 66.0).await;
        other.deliver(1, watch, 1.0).await;
        assert_eq!(values(&host, watch, 1.0).await, [1.0]);
        let borrowed = Membership { key: north.membership.key.clone(), ..other.membership.clone() };
        let stranger = Site {
            connection: Connection::new(borrowed.clone()).unwrap(),
            membership: borrowed,
            ..north.clone()
        };
        assert!(matches!(stranger.report().await, Err(LinkError::Refused(_))));
    }
    north.deliver(3, own, 2.0).await;
    assert_eq!(values(&host, own, 2.0).await, [2.0]);

    let plugins = host.get("/v1/plugins").await.body;
    for plugin in plugins["items"].as_array().unwrap() {
        let fetched = north.connection.plugin(&Digest::from_hex(plugin["digest"].as_str().unwrap())).await;
        assert_eq!(fetched.is_ok(), plugin["name"] == "table", "{plugin}");
    }
    for path in ["/v1/inquiries", "/v1/sites", "/v1/metrics"] {
        assert_eq!(
            TestResponse::of(host.with_key(&north.membership.key, Method::GET, path)).await.status,
            401
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_code_works_once_and_a_replaced_computer_hands_in_only_its_backlog() {
    let host = Setup::new().start().await;
    assert!(submit(&host, "default", "north", "level", "").await.detail().contains("has no site `north`"));
    let invitation = invite(&host, "default", "north").await;
    let old = Site::joining(&invitation).await.unwrap();
    old.connection.join(&invitation.code).await.expect("its answer may have been lost");
    assert!(matches!(Site::joining(&invitation).await, Err(LinkError::Refused(_))));
    submit(&host, "default", "north", "level", "").await;
    let watch = old.watches().await.remove(0);
    old.deliver(5, &watch, 1.0).await;
    old.deliver(5, &watch, 66.0).await;

    let before_replacement = Timestamp::now();
    let new = Site::new(&host, "default", "north").await;
    let answer = old.report().await.unwrap();
    assert!(answer.is_replaced && answer.watches.is_none());
    old.deliver_pieces(vec![piece(6, &watch, 2.0, before_replacement)]).await.unwrap();
    old.deliver(7, &watch, 66.0).await;
    assert_eq!(new.report().await.unwrap().holdings["north"].positions.end(), Position(0));
    new.deliver(5, &watch, 3.0).await;
    assert_eq!(values(&host, &watch, 3.0).await, [1.0, 2.0, 3.0]);
    let metrics = host.get("/v1/metrics").await.body;
    for series in
        [r#"inquisitor_site_backlog_readings{site="north",tenant="default"} 7"#, r#"version="0.0.1"} 1"#]
    {
        assert!(metrics.as_str().unwrap().contains(series), "{metrics}");
    }

    assert_eq!(host.delete("/v1/sites/north/key").await.status, 204);
    for computer in [&old, &new] {
        assert!(matches!(computer.report().await, Err(LinkError::Refused(_))));
    }
    assert!(host.delete("/v1/sites/north").await.detail().contains("reads the watch `north`"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reading_from_before_an_edit_never_counts_for_another_probe() {
    let host = Setup::new().start().await;
    let site = Site::new(&host, "default", "north").await;
    submit(&host, "default", "north", "level", "").await;
    let before = site.watches().await.remove(0);
    assert_eq!(submit(&host, "default", "north", "other", "?replace=true").await.status, 201);
    let after = site.watches().await.remove(0);
    site.deliver(0, &before, 66.0).await;
    site.deliver(1, &after, 2.0).await;
    assert_eq!(values(&host, &after, 2.0).await, [2.0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_clone_is_refused_until_it_gets_a_line_of_its_own_and_then_sends_nothing_twice() {
    let host = Setup::new().start().await;
    let image = Site::new(&host, "default", "north").await;
    submit(&host, "default", "north", "level", "").await;
    let watch = image.watches().await.remove(0);
    image.deliver(1, &watch, 2.0).await;

    let [original, clone] = [image.restarted(2), image.restarted(2)];
    original.report().await.unwrap();
    original.deliver(2, &watch, 3.0).await;
    assert!(matches!(clone.report().await, Err(LinkError::Refused(_))));
    assert!(clone.deliver_pieces(vec![piece(3, &watch, 66.0, Timestamp::now())]).await.is_err());
    assert!(problems(&host).await.contains("a second computer uses its key"));

    let clone = Site { runs: clone.restarted(3).runs, ..Site::new(&host, "default", "north").await };
    let held = clone.report().await.unwrap().holdings.remove("north").unwrap().positions;
    assert_eq!(held.missing(Position(0)..Position(3)), [Position(0)..Position(1), Position(2)..Position(3)]);
    assert!(original.report().await.unwrap().holdings["north"].positions.covers(Position(0)..Position(3)));
    clone.deliver(2, &watch, 4.0).await;
    assert_eq!(values(&host, &watch, 4.0).await, [2.0, 3.0, 4.0]);
    assert_eq!(problems(&host).await, "[]");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_watch_is_complete_only_if_the_centre_has_its_positions_and_holds_up_no_other() {
    let host = Setup::new().start().await;
    let site = Site::new(&host, "default", "north").await;
    submit(&host, "default", "north", "level", "").await;
    let watch = site.watches().await.remove(0);
    let settled = async || host.get("/v1/sites").await.body["items"][0]["settled_until"].take();
    let before = settled().await;

    let damaged =
        Piece { content: Content::Rounds(vec![1, 2, 3]), ..piece(0, &watch, 0.0, Timestamp::now()) };
    let receipt = site.deliver_pieces(vec![damaged, piece(1, &watch, 2.0, Timestamp::now())]).await.unwrap();
    assert!(receipt.refusals["north"].contains("a block's compression"), "{receipt:?}");
    assert_eq!(values(&host, &watch, 2.0).await, [2.0]);

    let mark = Some(Mark {
        time: Timestamp::now() + TimeSpan::SECOND,
        ends: [("north".to_owned(), Position(2))].into(),
    });
    let now = Timestamp::now();
    let gone = Unsent { readings: 12, arrival: (now, now), end: Position(9) };
    site.send(Report { mark, unsent: [("gone".to_owned(), Some(gone))].into(), ..Report::default() })
        .await
        .unwrap();
    assert!(problems(&host).await.contains("keeps 12 readings"));
    assert_eq!(settled().await, before);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_site_of_another_protocol_is_told_to_upgrade_and_so_are_the_people_at_the_centre() {
    let host = Setup::new().start().await;
    let site = Site::new(&host, "default", "north").await;
    for path in ["reports", "deliveries"] {
        let request =
            host.with_key(&site.membership.key, Method::POST, &format!("/v1/link/default/north/{path}"));
        assert_eq!(TestResponse::of(request.body("anything")).await.status, 409);
    }
    assert!(problems(&host).await.contains("upgrade the older of the two"));
    site.report().await.unwrap();
    assert_eq!(problems(&host).await, "[]");
}
