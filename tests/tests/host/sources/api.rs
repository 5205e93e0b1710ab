//! Requests that the host itself makes: to an API with pages, versions, headers and refusals, and notices of verdicts.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use inquisitor_tests::server::Server;
use inquisitor_tests::{inquisitor, run_manifest};
use serde_json::{Value, json};

use crate::devices::device;

/// An API that answers each path with a status, headers and a body. Returns its address and the received requests.
pub(super) fn api(
    answers: impl Fn(&str) -> String + Send + Sync + 'static,
) -> (String, Arc<Mutex<Vec<String>>>) {
    let requests = Arc::new(Mutex::new(Vec::new()));
    let seen = Arc::clone(&requests);
    let address = device(move |stream| {
        let mut request = Vec::new();
        let mut byte = [0];
        while !request.ends_with(b"\r\n\r\n") {
            stream.read_exact(&mut byte)?;
            request.push(byte[0]);
        }
        let mut request = String::from_utf8(request).unwrap();
        let length =
            request.lines().find_map(|line| line.strip_prefix("content-length: ")?.parse::<usize>().ok());
        let mut body = vec![0; length.unwrap_or(0)];
        stream.read_exact(&mut body)?;
        request.push_str(&String::from_utf8(body).unwrap());
        let answer = answers(&request);
        seen.lock().unwrap().push(request);
        let (head, body) = answer.split_once("\n\n").unwrap();
        let head = head.replace('\n', "\r\n");
        write!(stream, "HTTP/1.1 {head}\r\nconnection: close\r\ncontent-length: {}\r\n\r\n{body}", body.len())
    });
    (address, requests)
}

fn manifest(url: &str, parameters: &Value) -> Value {
    json!({
        "version": "1.0", "id": "api", "name": "API", "metadata": { "author": "Tests" },
        "protocol": { "type": "sequential", "phases": ["execution"] },
        "substrate": { "source": { "type": "api", "url": url, "parameters": parameters } },
        "instruments": [{
            "type": "table", "id": "level",
            "parameters": { "value": "level", "quantity": "level", "unit": "m" },
        }],
    })
}

#[test]
fn an_api_is_read_page_by_page_with_a_secret_that_no_plugin_sees() {
    let (address, requests) = api(|request| {
        match request.split(' ').nth(1).unwrap() {
        "/rows?from=1" => "200 OK\nlink: </rows?page=2>; rel=\"next\"\n\n{\"data\": [{\"level\": 1, \"by\": \"hunter22\"}]}",
        "/rows?page=2" => "200 OK\n\n{\"data\": [{\"level\": 2, \"by\": \"hunter22\"}, {\"level\": 9, \"by\": \"x\", \"unread\": {\"nested\": []}}, {\"level\": 3, \"by\": \"hunter22\"}]}",
        _ => "404 Not Found\n\nno such page",
    }.to_owned()
    });
    let folder = tempfile::tempdir().unwrap();
    let parameters = json!({ "rows": "/data", "headers": { "Authorization": "Bearer ${TOKEN}" } });
    let mut manifest = manifest(&format!("http://{address}/rows?from=1"), &parameters);
    manifest["instruments"][0]["parameters"]["where"] = json!({ "by": "[secret]" });
    let file = folder.path().join("inquiry.yaml");
    std::fs::write(&file, manifest.to_string()).unwrap();
    let mut command = inquisitor();
    command
        .arg("run")
        .arg(&file)
        .args(["--output", "json", "--allow-secret", "TOKEN"])
        .env("TOKEN", "hunter22");
    let ended = inquisitor_tests::Ended::from(command.output().unwrap());
    let document = ended.json();
    let estimate = &document["finding"]["estimates"][0];
    let readings = &estimate["contributions"][0]["readings"];
    assert_eq!((&estimate["value"], readings), (&json!(2.0), &json!(3)), "{document:#}");
    assert!(!ended.stdout.contains("hunter22"), "{document:#}");
    let requests = requests.lock().unwrap();
    assert!(requests.iter().all(|request| request.contains("Bearer hunter22")), "{requests:?}");
}

/// The value of a header of a request.
fn header<'r>(request: &'r str, name: &str) -> Option<&'r str> {
    request.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(": "))
}

/// Pages with the levels 1, 2 and 6. Ranges are answered as by PostgREST (`RangeQuery.hs`) and RFC 9110.
fn paged(request: &str) -> String {
    let part = header(request, "range").or(header(request, "x-ms-continuation"));
    match (request.split(' ').nth(1).unwrap(), part) {
        ("/table", _) => "200 OK\nx-ms-continuation-NextPartitionKey: p\nx-ms-continuation-NextRowKey: r\n\n[{\"level\": 1}]",
        ("/table?NextPartitionKey=p&NextRowKey=r", _) => "200 OK\nx-ms-continuation-NextPartitionKey: q\n\n[]",
        ("/table?NextPartitionKey=q", _) | ("/cosmos", Some("t")) => "200 OK\n\n[{\"level\": 2}, {\"level\": 6}]",
        ("/cosmos", None) => "200 OK\nx-ms-continuation: t\n\n[{\"level\": 1}]",
        ("/numbered", _) => "200 OK\nx-total-count: 3\nx-next-page: 2\n\nlevel;note\n1,5;a\n2,5;b",
        ("/numbered?page=2", _) => "200 OK\nx-total-count: 3\nx-next-page: \n\nlevel;note\n6,5;c",
        ("/counted", _) => "200 OK\nx-total-count: 2\n\nlevel,note\n1,\"two\nlines\"\n",
        ("/deaf" | "/deaf?cursor=a", _) => "200 OK\nx-next-cursor: a\n\n[{\"level\": 1}]",
        ("/gone", _) => "200 OK\nlink: </nowhere>; rel=next\n\n[{\"level\": 1}]",
        ("/busy", _) => "200 OK\nlink: </busy?2>; rel=next\n\n[{\"level\": 1}]",
        ("/busy?2", _) => "500 Internal Server Error\n\n",
        ("/csv", _) => "200 OK\nlink: </csv?2>; REL = \"Next\"\n\nlevel\n1\n2",
        ("/csv?2", _) => "200 OK\n\n\u{feff}level\r\n6",
        ("/jsonl", _) => "200 OK\nlink: </jsonl?2>; rel=next\n\n{\"level\": 1}\n{\"level\": 2}",
        ("/jsonl?2", _) => "200 OK\n\n{\"level\": 6}",
        ("/rows", None) => "200 OK\ncontent-range: 0-1/*\n\n[{\"level\": 1}, {\"level\": 2}]",
        ("/rows", Some("2-3")) => "200 OK\ncontent-range: 2-2/*\n\n[{\"level\": 6}]",
        ("/rows", Some("3-3")) => "200 OK\ncontent-range: */*\n\n[]",
        ("/bytes", None) => "206 Partial Content\ncontent-range: bytes 0-8/12\n\nlevel\n1\n2",
        ("/bytes", Some("bytes=9-11")) => "206 Partial Content\ncontent-range: bytes 9-11/12\n\n\n6\n",
        ("/stuck", _) => "206 Partial Content\ncontent-range: 0-0/3\n\n[{\"level\": 1}]",
        ("/header", _) => "200 OK\nx-total-count: 2\n\n[{\"level\": 1}]",
        ("/total", _) => "200 OK\n\n{\"data\": [{\"level\": 1}], \"total\": 2, \"limit\": 1}",
        ("/member", _) => "200 OK\n\n{\"data\": [{\"level\": 1}], \"links\": {\"next\": \"/member?2\"}}",
        _ => "404 Not Found\n\n",
    }
    .to_owned()
}

#[test]
fn every_kind_of_page_is_read_to_the_end() {
    let (address, _) = api(paged);
    let folder = tempfile::tempdir().unwrap();
    let declared = [("csv", "csv"), ("jsonl", "jsonl"), ("rows", "json"), ("bytes", "csv")];
    let declared = declared.map(|(path, format)| (path, json!({ "format": format })));
    for (path, parameters) in
        declared.into_iter().chain(["table", "cosmos", "numbered"].map(|path| (path, json!({}))))
    {
        let manifest = manifest(&format!("http://{address}/{path}"), &parameters);
        let document = run_manifest(folder.path(), &manifest.to_string(), &[]).json();
        assert_eq!(readings_and_loss(&document), (3, ""), "{path}: {document:#}");
    }
}

/// The number of readings, and the cause of the first loss.
fn readings_and_loss(document: &Value) -> (u64, &str) {
    let finding = &document["finding"];
    let readings = finding["estimates"][0]["contributions"][0]["readings"].as_u64();
    (readings.unwrap_or(0), finding["losses"][0]["why"].as_str().unwrap_or_default())
}

#[test]
fn the_file_reader_gets_every_answer_and_damage_costs_no_intact_row() {
    // The pointer `rows`, the answer, its intact rows, and whether there is a loss.
    const ANSWERS: [(&str, &str, u64, bool); 7] = [
        ("", r#"{"tank": {"level": 1}}"#, 1, false),
        ("", "{\"tank\": {\"level\": 1}}\n{\"tank\": {\"level\": 2}}", 2, false),
        ("", "tank.level;note\n1,5;a\n2,5;b\n", 2, false),
        ("", r#"[7, {"tank": {"level": 1}}]"#, 1, true),
        ("", r#"[{"tank": {"level": 1}}, {"tank": {"le"#, 1, true),
        ("/r", r#"{"r": [{"tank": ?}, {"tank": {"level": 1}}], "plan": [{"tank": {"level": 9}}]}"#, 1, true),
        ("/r", r#"{"r": [{"tank": {"level": 1}}], "ne"#, 1, true),
    ];
    let (address, _) = api(|request| {
        let position: usize = request.split([' ', '/']).nth(2).unwrap().parse().unwrap();
        format!("200 OK\ncontent-type: application/json\n\n{}", ANSWERS[position].1)
    });
    let folder = tempfile::tempdir().unwrap();
    for (position, (rows, answer, intact, has_loss)) in ANSWERS.into_iter().enumerate() {
        let mut manifest = manifest(&format!("http://{address}/{position}"), &json!({ "rows": rows }));
        manifest["instruments"][0]["parameters"]["value"] = json!("tank.level");
        let document = run_manifest(folder.path(), &manifest.to_string(), &[]).json();
        let (readings, why) = readings_and_loss(&document);
        assert_eq!((readings, !why.is_empty()), (intact, has_loss), "{answer}: {document:#}");
    }
}

#[test]
fn an_answer_in_gzip_is_unpacked_up_to_a_limit() {
    let run = |text: String| {
        let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
        let packed = gzip.write_all(text.as_bytes()).and_then(|()| gzip.finish()).unwrap();
        let address = device(move |stream| {
            BufReader::new(&mut *stream).lines().map_while(Result::ok).find(String::is_empty);
            write!(
                stream,
                "HTTP/1.1 200 OK\r\ncontent-encoding: gzip\r\ncontent-length: {}\r\n\r\n",
                packed.len()
            )?;
            stream.write_all(&packed)
        });
        let manifest = manifest(&format!("http://{address}/"), &json!({ "rows": "/data" }));
        run_manifest(tempfile::tempdir().unwrap().path(), &manifest.to_string(), &[]).json()
    };
    let small = run(r#"{"data": [{"level": 1}]}"#.to_owned());
    assert_eq!(readings_and_loss(&small), (1, ""), "{small:#}");
    let large = run(" ".repeat(9 << 20));
    assert!(readings_and_loss(&large).1.contains("more than 8388608 bytes"), "{large:#}");
}

#[test]
fn a_page_that_cannot_be_reached_is_a_loss_that_keeps_the_other_rows() {
    let (address, _) = api(paged);
    let folder = tempfile::tempdir().unwrap();
    for (path, parameters, expected) in [
        ("stuck", json!({}), "the server does not follow `Range: 1-1`"),
        ("header", json!({}), "the header `x-total-count` announces 2 rows, and the host read 1"),
        (
            "counted",
            json!({ "format": "csv" }),
            "the header `x-total-count` announces 2 rows, and the host read 1",
        ),
        ("deaf", json!({}), "the server ignores the host's request"),
        ("gone", json!({}), "404 Not Found"),
        ("busy", json!({}), "500 Internal Server Error"),
        ("total", json!({ "rows": "/data" }), "the member `/total` announces 2 rows"),
        ("member", json!({ "rows": "/data", "next": "/link/next" }), "write `next: /links/next`"),
    ] {
        let manifest = manifest(&format!("http://{address}/{path}"), &parameters);
        let document = run_manifest(folder.path(), &manifest.to_string(), &[]).json();
        let (readings, why) = readings_and_loss(&document);
        assert!(readings == 1 && why.contains(expected), "{path}: {document:#}");
    }
}

#[test]
fn a_server_finds_a_new_page_behind_an_unchanged_one_and_sends_its_last_notice_when_it_stops() {
    let (polls, notices) = (AtomicUsize::new(0), AtomicUsize::new(0));
    let (address, requests) = api(move |request| {
        match request.split(' ').nth(1).unwrap() {
            "/hook" if notices.fetch_add(1, Ordering::Relaxed) == 0 => "503 Service Unavailable\n\n",
            "/hook" => "204 No Content\n\n",
            "/2" => "200 OK\n\nlevel\n9\n",
            _ if header(request, "if-none-match").is_some() => "304 Not Modified\n\n",
            _ if polls.fetch_add(1, Ordering::Relaxed) < 2 => "200 OK\netag: \"v1\"\n\nlevel\n1\n",
            _ => "200 OK\netag: \"v1\"\nlink: </2>; rel=next\n\nlevel\n1\n",
        }
        .to_owned()
    });
    let count =
        |start: &str| requests.lock().unwrap().iter().filter(|request| request.starts_with(start)).count();
    let host = Server::start();
    let allowed = host.run(["tenant", "set", "default", "--allow-http", &address]);
    assert_eq!(allowed.code, 0, "{}", allowed.stderr);
    let mut polled = manifest(&format!("http://{address}/1"), &json!({ "format": "csv" }));
    polled["instruments"][0]["probeInterval"] = json!("100ms");
    let submitted = host.run(["submit", host.file("api.yaml", &polled.to_string()).to_str().unwrap()]);
    assert_eq!(submitted.code, 0, "{}", submitted.stderr);
    host.until("the second page", || (count("GET /2") > 0).then_some(()));

    let mut once = manifest(&format!("http://{address}/2"), &json!({ "format": "csv" }));
    once["id"] = json!("once");
    once["notify"] = json!([{ "url": format!("http://{address}/hook") }]);
    host.submit_and_finish(&once.to_string());
    host.until("the refused notice", || (count("POST /hook") > 0).then_some(()));
    host.signal("TERM");
    assert_eq!(host.ended().0, Some(0));
    assert_eq!(count("POST /hook"), 2);
}

#[test]
fn an_api_that_refuses_is_told_with_what_it_says() {
    let (address, _) = api(|request| {
        match request.split(' ').nth(1).unwrap() {
            "/moved" => "302 Found\nlocation: /secret\n\n",
            "/later" => "503 Service Unavailable\nretry-after: 0\n\nback soon",
            "/no-rows" => "200 OK\n\n{\"message\": \"hello\"}",
            _ => "401 Unauthorized\n\nwrong key",
        }
        .to_owned()
    });
    let folder = tempfile::tempdir().unwrap();
    for (path, expected) in [
        ("/moved", "answered 302 Found, to /secret; no redirect is followed, so write that address"),
        ("/later", "answered 503 Service Unavailable: back soon"),
        ("/no-rows", "the answer has no rows at `/data`"),
        ("/secret", "answered 401 Unauthorized: wrong key"),
    ] {
        let url = format!("http://{address}{path}");
        let mut manifest = manifest(&url, &json!({ "rows": "/data" }));
        manifest["execution"] = json!({ "retry_policy": { "max_attempts": 1 } });
        let document = run_manifest(folder.path(), &manifest.to_string(), &[]).json();
        let message = document["steps"][0]["message"].as_str().unwrap_or_default();
        assert!(message.contains(&url) && message.contains(expected), "{path}: {document:#}");
    }
}

#[test]
fn a_server_asks_an_api_again_for_another_version_alone_and_no_address_that_the_tenant_may_not_reach() {
    let (address, requests) = api(|request| {
        match request.contains("if-none-match: \"v1\"") {
            true => "304 Not Modified\netag: \"v1\"\n\n",
            false => "200 OK\netag: \"v1\"\n\nlevel\n1.5\n",
        }
        .to_owned()
    });
    let host = Server::start();
    let mut manifest =
        manifest(&format!("http://{address}/levels"), &json!({ "format": "csv", "next": false }));
    manifest["instruments"][0]["probeInterval"] = json!("100ms");
    let file = host.file("api.yaml", &manifest.to_string());
    let file = file.to_str().unwrap();
    let explained = host.run(["policy", "explain", file]);
    assert!(
        explained.stdout.contains(&format!("--allow-http {address}")),
        "{}{}",
        explained.stdout,
        explained.stderr
    );
    let allowed = host.run(["tenant", "set", "default", "--allow-http", &address]);
    assert_eq!(allowed.code, 0, "{}", allowed.stderr);
    let submitted = host.run(["submit", file]);
    assert_eq!(submitted.code, 0, "{}", submitted.stderr);
    host.until("the second version", || {
        let asked = requests.lock().unwrap();
        (asked.iter().filter(|request| request.contains("if-none-match")).count() >= 3).then_some(())
    });
    let asked = requests.lock().unwrap().iter().filter(|request| !request.contains("if-none-match")).count();
    assert_eq!(asked, 1);
}

#[test]
fn a_verdict_is_told_and_signed_until_somebody_takes_it() {
    let refusals = AtomicUsize::new(1);
    let (address, requests) = api(move |_| match refusals.fetch_sub(1, Ordering::Relaxed) {
        1 => "503 Service Unavailable\n\nlater".to_owned(),
        _ => "204 No Content\n\n".to_owned(),
    });
    let url = format!("http://{address}/hook");
    let manifest = json!({
        "version": "1.0", "id": "told", "name": "Told", "metadata": { "author": "Tests" },
        "protocol": { "type": "sequential", "phases": ["execution"] },
        "instruments": [{ "type": "thermal-probe", "id": "one" }],
        "notify": [{ "url": url, "secret": "whsec_c2VjcmV0" }, { "url": url, "verdicts": ["FALSIFIED"] }],
    });
    let folder = tempfile::tempdir().unwrap();
    let ended = run_manifest(folder.path(), &manifest.to_string(), &[]);
    assert_eq!(ended.code, 0, "{}", ended.stderr);
    let requests = requests.lock().unwrap();
    assert_eq!(requests.len(), 2, "one address, asked again: {requests:#?}");
    let id = header(&requests[0], "webhook-id").unwrap();
    assert!(header(&requests[1], "webhook-id") == Some(id) && !id.contains('.'), "{requests:#?}");
    assert!(header(&requests[1], "webhook-signature").unwrap().starts_with("v1,"));
    let body: Value = serde_json::from_str(requests[1].split("\r\n\r\n").nth(1).unwrap()).unwrap();
    assert_eq!((&body["type"], &body["data"]["verdict"]), (&json!("inquiry.ended"), &json!("MEASURED")));
}

#[test]
fn reports_go_to_an_object_store_signed() {
    let uploads = AtomicUsize::new(0);
    let (address, requests) = api(move |_| match uploads.fetch_add(1, Ordering::Relaxed) {
        0 => "429 Too Many Requests\nretry-after: 1\n\n<Error><Code>SlowDown</Code></Error>".to_owned(),
        1 | 2 => "200 OK\netag: \"a\"\n\n".to_owned(),
        _ => "200 OK\n\n<html>Blocked by policy</html>".to_owned(),
    });
    let manifest = json!({
        "version": "1.0", "id": "kept", "name": "Kept elsewhere", "metadata": { "author": "Tests" },
        "protocol": { "type": "sequential", "phases": ["execution"] },
        "instruments": [{ "type": "thermal-probe", "id": "one" }],
        "reporting": {
            "artifacts": [{ "type": "executive_summary" }],
            "destinations": [{
                "type": "s3", "path": format!("http://{address}/lab/reports"),
                "parameters": { "access_key": "AKIDEXAMPLE", "secret_key": "wJalrXUtnFEMI", "session_token": "a/b" },
            }],
        },
    });
    let folder = tempfile::tempdir().unwrap();
    let ended = run_manifest(folder.path(), &manifest.to_string(), &[]);
    assert_eq!(ended.code, 0, "{}", ended.stderr);
    let blocked = run_manifest(tempfile::tempdir().unwrap().path(), &manifest.to_string(), &[]);
    assert!(blocked.code != 0 && blocked.stderr.contains("Blocked by policy"), "{}", blocked.stderr);
    let requests = requests.lock().unwrap();
    let own = format!("PUT /lab/reports/{}/executive_summary.md?", ended.json()["inquiry"].as_str().unwrap());
    assert!(requests[1..3].iter().any(|request| request.starts_with(&own)), "{requests:?}");
    let latest = "PUT /lab/reports/executive_summary.md?";
    let request = requests[1..3].iter().find(|request| request.starts_with(latest)).unwrap();
    assert!(
        request.contains("X-Amz-Security-Token=a%2Fb&X-Amz-SignedHeaders=content-md5%3Bhost"),
        "{request}"
    );
    assert_eq!(header(request, "content-md5").map(str::len), Some(24), "{request}");
    assert!(
        request.contains("X-Amz-Credential=AKIDEXAMPLE%2F") && request.contains("X-Amz-Signature="),
        "{request}"
    );
    assert!(request.contains("Kept elsewhere") && !request.contains("wJalrXUtnFEMI"), "{request}");
}

#[test]
fn a_file_in_an_object_store_is_asked_for_with_a_signature() {
    let (address, requests) = api(|_| "200 OK\n\nlevel\n1.5\n".to_owned());
    let keys = json!({ "access_key": "AKIDEXAMPLE", "secret_key": "wJalrXUtnFEMI" });
    let manifest =
        manifest(&format!("http://{address}/lab/levels.csv"), &json!({ "format": "csv", "s3": keys }));
    let document = run_manifest(tempfile::tempdir().unwrap().path(), &manifest.to_string(), &[]).json();
    assert_eq!(document["finding"]["estimates"][0]["value"], 1.5, "{document:#}");
    let request = &requests.lock().unwrap()[0];
    assert!(request.starts_with("GET /lab/levels.csv?") && request.contains("X-Amz-Signature="), "{request}");
    assert!(!request.contains("wJalrXUtnFEMI"), "{request}");
}

#[test]
fn an_instrument_speaks_https_only_with_a_server_that_it_was_told_to_trust() {
    let own = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
    let key = own.signing_key.serialize_der().try_into().unwrap();
    let tls = rustls::ServerConfig::builder_with_provider(inquisitor_net::crypto_provider().into())
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth();
    let tls = Arc::new(tls.with_single_cert(vec![own.cert.der().clone()], key).unwrap());
    let address = device(move |stream| {
        let mut connection = rustls::ServerConnection::new(tls.clone()).unwrap();
        let mut stream = rustls::Stream::new(&mut connection, stream);
        let head =
            BufReader::new(&mut stream).lines().map_while(Result::ok).take_while(|line| !line.is_empty());
        let keys = head.filter(|line| line == "x-key: hunter22").count();
        write!(stream, "HTTP/1.1 200 OK\r\ncontent-length: 3\r\n\r\n[{keys}]")
    });
    let run = |grant: Value| {
        let values = json!([{ "value": "/0", "quantity": "keys", "unit": "1" }]);
        let manifest = json!({
            "version": "1.0", "id": "https", "name": "HTTPS", "metadata": { "author": "Tests" },
            "protocol": { "type": "sequential", "phases": ["execution"] },
            "instruments": [{ "type": "json", "id": "one", "parameters": { "url": format!("https://{address}/"), "values": values } }],
            "capabilities": { "http": [grant] }, "execution": { "retry_policy": { "max_attempts": 1 } },
        });
        run_manifest(tempfile::tempdir().unwrap().path(), &manifest.to_string(), &[]).json()
    };
    let trusted = run(json!({ "to": address, "trust": own.cert.pem(), "headers": { "X-Key": "hunter22" } }));
    assert_eq!(trusted["finding"]["estimates"][0]["value"], 1.0, "{trusted:#}");
    let unknown = run(json!(address));
    assert!(unknown["steps"][0]["message"].to_string().contains("with `trust:`"), "{unknown:#}");
}
