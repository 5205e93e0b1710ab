//! Readings that arrive before their call fails.

use std::io::{BufRead as _, BufReader, Write as _};
use std::sync::atomic::{AtomicUsize, Ordering};

use inquisitor_tests::Server;
use inquisitor_tests::server::LONG_TIMEOUT;
use serde_json::{Value, json};

use crate::devices::device;
use crate::proof::support::{assert_agrees, bundle_of, export};

/// A supply that gives these voltages in turn, and then 5 V. After each of them, it hangs up on the query for the current.
fn supply(voltages: &'static [f64]) -> String {
    let polls = AtomicUsize::new(0);
    device(move |stream| {
        for line in BufReader::new(stream.try_clone()?).lines() {
            let answer = match line?.as_str() {
                "*IDN?" => "Example,Supply,1".to_owned(),
                "SYST:ERR?" => "0,\"No error\"".to_owned(),
                "VOLT?" => voltages.get(polls.load(Ordering::SeqCst)).unwrap_or(&5.0).to_string(),
                _ if polls.fetch_add(1, Ordering::SeqCst) < voltages.len() => break,
                _ => "0.1".to_owned(),
            };
            stream.write_all(format!("{answer}\n").as_bytes())?;
        }
        Ok(())
    })
}

fn manifest(address: &str, attempts: u32, backoff_seconds: f64) -> Value {
    let queries = json!([
        { "ask": "VOLT?", "quantity": "voltage", "unit": "V", "accuracy": 0.01 },
        { "ask": "CURR?", "quantity": "current", "unit": "A", "accuracy": 0.001 },
    ]);
    let parameters = json!({ "address": address, "timeout": LONG_TIMEOUT, "queries": queries });
    json!({
        "id": "supply",
        "instruments": [{ "id": "psu", "type": "scpi", "parameters": parameters, "capabilities": { "tcp": [address] } }],
        "execution": { "retry_policy": { "max_attempts": attempts, "backoff_factor": backoff_seconds } },
        "requirements": [{ "quantity": "voltage", "unit": "V", "max": 5.1 }],
    })
}

/// Runs a manifest, verifies its bundle, and returns its document.
fn run(manifest: &Value) -> Value {
    let folder = tempfile::tempdir().unwrap();
    let (bundle, document) = bundle_of(folder.path(), &manifest.to_string(), &[]);
    assert_agrees(&bundle);
    document
}

#[test]
fn a_reading_counts_whether_the_retry_succeeds_or_not() {
    for (voltages, attempts, verdict) in [
        (&[9.2][..], 1, "FALSIFIED"),
        (&[5.15], 2, "FALSIFIED"),
        (&[9.2, 5.0], 2, "FALSIFIED"),
        (&[5.0], 1, "INCONCLUSIVE"),
        (&[5.0], 2, "VERIFIED"),
    ] {
        let mut manifest = manifest(&supply(voltages), attempts, 0.1);
        manifest["derived"] =
            json!([{ "quantity": "power", "unit": "W", "expression": "voltage * current" }]);
        let power = json!({ "quantity": "power", "unit": "W", "max": 2 });
        manifest["requirements"].as_array_mut().unwrap().push(power);
        let document = run(&manifest);
        assert_eq!(document["finding"]["verdict"], verdict, "{voltages:?}: {document:#}");
    }
}

#[test]
fn a_step_of_a_procedure_fails_although_its_first_check_is_judged() {
    for (voltages, decision, verdict) in
        [(&[9.2], "does not conform", "FALSIFIED"), (&[5.0], "conforms", "INCONCLUSIVE")]
    {
        let mut manifest = manifest(&supply(voltages), 1, 0.1);
        let expect = json!({ "voltage": { "max": 5.1, "unit": "V" } });
        let steps = json!([
            { "name": "first", "type": "measurement", "instrument": "psu", "expect": expect },
            { "name": "second", "type": "measurement", "instrument": "psu", "parameters": { "commands": ["VOLT {{first.voltage}}"] } },
        ]);
        manifest["protocol"] =
            json!({ "type": "sequential", "phases": [{ "name": "test", "steps": steps }] });
        let document = run(&manifest);
        let finding = &document["finding"];
        assert_eq!(
            (&finding["checks"][0]["decision"], &finding["verdict"]),
            (&decision.into(), &verdict.into()),
            "{document:#}"
        );
        assert_eq!(document["steps"][0]["outcome"], "unavailable", "{document:#}");
        assert_ne!(document["steps"][1]["outcome"], "completed", "{document:#}");
    }
}

#[test]
fn a_watch_that_ends_before_its_retry_keeps_the_reading() {
    let address = supply(&[9.2]);
    let mut manifest = manifest(&address, 2, 10.0);
    manifest["instruments"][0]["probeInterval"] = "1h".into();
    let host = Server::start();
    assert_eq!(host.run(["tenant", "set", "default", "--allow-tcp", &address]).code, 0);
    let get = |path: &str| serde_json::from_slice::<Value>(&host.ask("GET", path, b"")?).ok();
    let submitted = host.ask("POST", "/v1/inquiries", manifest.to_string().as_bytes()).unwrap();
    let id = serde_json::from_slice::<Value>(&submitted).unwrap()["id"].as_str().unwrap().to_owned();
    let inquiry = format!("/v1/inquiries/{id}");
    host.until("the failed attempt", || {
        get(&inquiry).filter(|inquiry| inquiry.to_string().contains("CURR?"))
    });
    assert_eq!(host.run(["inquiry", "cancel", &id]).code, 0);
    host.until("the end", || get(&inquiry).filter(|inquiry| inquiry["status"] != "running"));

    assert_eq!(get(&format!("{inquiry}/findings")).unwrap()["finding"]["verdict"], "FALSIFIED");
    assert_eq!(get(&format!("{inquiry}/readings")).unwrap()["items"][0]["value"], 9.2);
    assert_agrees(&export(&host, &id, &[]));
}

#[test]
fn a_later_round_keeps_the_reading_of_each_call_and_its_bundle_agrees() {
    // All three calls of the first round fail, and so does the first call of the second.
    let address = supply(&[5.0, 5.0, 5.0, 9.2]);
    let mut manifest = manifest(&address, 3, 0.1);
    manifest["instruments"][0]["probeInterval"] = "2s".into();
    let host = Server::start();
    assert_eq!(host.run(["tenant", "set", "default", "--allow-tcp", &address]).code, 0);
    let get = |path: &str| serde_json::from_slice::<Value>(&host.ask("GET", path, b"")?).ok();
    let submitted = host.ask("POST", "/v1/inquiries", manifest.to_string().as_bytes()).unwrap();
    let id = serde_json::from_slice::<Value>(&submitted).unwrap()["id"].as_str().unwrap().to_owned();
    let inquiry = format!("/v1/inquiries/{id}");
    let voltages = host.until("a reading after the warm one", || {
        let items = get(&format!("{inquiry}/readings?quantity=voltage"))?["items"].as_array()?.clone();
        Some(Vec::from_iter(items.iter().map(|item| item["value"].clone()))).filter(|all| all.len() > 4)
    });
    assert_eq!(voltages[..5], [5.0, 5.0, 5.0, 9.2, 5.0]);
    assert_eq!(host.run(["inquiry", "cancel", &id]).code, 0);
    host.until("the end", || get(&inquiry).filter(|inquiry| inquiry["status"] != "running"));
    assert_agrees(&export(&host, &id, &[]));
}
