//! Tests of a centre, with the library's client in place of each site.

use std::time::Duration;

use inquisitor_codec::forwarded::Forwarded;
use inquisitor_site::protocol::{Assignment, DeliveredStep, Delivery, Instructions, Report, pack};
use inquisitor_site::{Connection, Invitation, LinkError, Membership};
use inquisitor_values::{Digest, Timestamp};
use reqwest::Method;
use serde_json::{Value, json};

use super::support::{Host, PATIENCE, Setup, TestResponse};

pub(super) struct Site {
    membership: Membership,
    connection: Connection,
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
        connection.join(&invitation.code).await.map(|()| Self { membership, connection })
    }

    pub(super) async fn new(host: &Host, tenant: &str, name: &str) -> Self {
        Self::joining(&invite(host, tenant, name).await).await.unwrap()
    }

    pub(super) async fn report(&self, complete_until: Timestamp) -> Result<Instructions, LinkError> {
        let report = json!({
            "version": "0.0.1", "time": Timestamp::now(), "complete_until": complete_until, "backlog_readings": 7,
            "backlog_bytes": 70, "problems": [], "receivers": [], "answers": [], "of_a_later_release": true,
        });
        self.connection.report(&serde_json::from_value::<Report>(report).unwrap()).await
    }

    async fn watches(&self) -> Vec<Assignment> {
        self.report(Timestamp::now()).await.unwrap().watches.unwrap()
    }

    async fn deliver(&self, number: u64, to: &Assignment, value: f64) {
        let reading = json!({ "quantity": "level", "unit": "m", "confidence": 1, "value": { "number": value }, "time": Timestamp::now() });
        let row =
            Forwarded::of(vec![serde_json::from_value(json!({ "readings": [reading] })).unwrap()]).unwrap();
        let step = DeliveredStep {
            watch: to.watch.clone(),
            revision: to.revision.clone(),
            step: "gauge".to_owned(),
            row,
        };
        let delivery = Delivery { number, steps: vec![step], ..Delivery::default() };
        self.connection.deliver(pack(&delivery).unwrap()).await.unwrap();
    }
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
        north.deliver(number, watch, 66.0).await;
        other.deliver(1, watch, 1.0).await;
        assert_eq!(values(&host, watch, 1.0).await, [1.0]);
        let borrowed = Membership { key: north.membership.key.clone(), ..other.membership.clone() };
        let stranger = Site { connection: Connection::new(borrowed.clone()).unwrap(), membership: borrowed };
        assert!(matches!(stranger.report(Timestamp::now()).await, Err(LinkError::Refused(_))));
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
async fn a_code_works_once_and_a_replacement_continues_the_watch() {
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

    let new = Site::new(&host, "default", "north").await;
    assert!(matches!(old.report(Timestamp::now()).await, Err(LinkError::Refused(_))));
    assert_eq!(new.report(Timestamp::now()).await.unwrap().last_delivery, 5);
    new.deliver(6, &watch, 2.0).await;
    assert_eq!(values(&host, &watch, 2.0).await, [1.0, 2.0]);
    let metrics = host.get("/v1/metrics").await.body;
    for series in
        [r#"inquisitor_site_backlog_readings{site="north",tenant="default"} 7"#, r#"version="0.0.1"} 1"#]
    {
        assert!(metrics.as_str().unwrap().contains(series), "{metrics}");
    }

    assert_eq!(host.delete("/v1/sites/north/key").await.status, 204);
    assert!(matches!(new.report(Timestamp::now()).await, Err(LinkError::Refused(_))));
    assert!(host.delete("/v1/sites/north").await.detail().contains("reads the watch `north`"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reading_from_before_an_edit_never_counts_for_another_probe() {
    let host = Setup::new().start().await;
    let site = Site::new(&host, "default", "north").await;
    submit(&host, "default", "north", "level", "").await;
    let before = site.watches().await.remove(0);
    // The edit waits until the site has forwarded all that it has read so far.
    let keeps_reporting = async {
        loop {
            site.report(Timestamp::now()).await.unwrap();
            tokio::time::sleep(Duration::from_millis(500)).await;
        }
    };
    let asked = Timestamp::now();
    tokio::select! {
        edited = submit(&host, "default", "north", "other", "?replace=true") => assert_eq!(edited.status, 201),
        () = keeps_reporting => {}
    }
    let settled = host.get("/v1/sites").await.body["items"][0]["settled_until"].take();
    assert!(settled.as_str().unwrap().parse::<jiff::Timestamp>().unwrap() >= asked.to_jiff());
    let after = site.watches().await.remove(0);
    site.deliver(1, &before, 66.0).await;
    site.deliver(2, &after, 2.0).await;
    assert_eq!(values(&host, &after, 2.0).await, [2.0]);
}
