//! Plants a different secret in every field that can hold one, and looks for them in all that leaves the host.

use std::collections::BTreeSet;
use std::io::{Read as _, Write as _};
use std::net::UdpSocket;
use std::path::Path;
use std::sync::{Arc, Mutex};

use inquisitor_journal::recording::StoredTape;
use inquisitor_manifest::digest;
use inquisitor_manifest::secret::{is_marked, is_sensitive};
use inquisitor_net::redact::Redactor;
use inquisitor_tests::history::request;
use inquisitor_tests::repository;
use inquisitor_tests::server::Server;
use serde_json::{Value, json};

use super::bundles::concluded;
use super::members::Members;
use super::support::{export, text};
use crate::devices::device;
use crate::fridge::{document, submit, succeeded};

/// Every secret has this in its middle.
const MARK: &str = "Planted9Xq";
/// An ordinary text of the manifest. Finding it shows that a search looks inside what is compressed.
const CONTROL: &str = "A manifest with planted secrets";
/// The host allows the names `S0`, `S1` and so on.
const NAMES: usize = 100;
/// The fields of the manifest's schema that look as if they could hold a secret, but give none to any server.
const WITHOUT_LOGIN: [&str; 8] = [
    "artifact.parameters",
    "chart.parameters",
    "database-source.url",
    "file-destination.parameters",
    "file-source.parameters",
    "push-source.parameters",
    "synthetic-source.parameters",
    "test.parameters",
];

struct Planter<'a> {
    folder: &'a Path,
    is_written_out: bool,
    /// Each field, as `OBJECT.FIELD` of the schema, with its secret.
    planted: Vec<(String, String)>,
}

impl Planter<'_> {
    /// Returns what the manifest has in a field.
    fn plant(&mut self, field: &str) -> String {
        let name = format!("S{}", self.planted.len());
        let unique = digest(format!("{name} {}", self.is_written_out).as_bytes());
        let secret = format!("{}{MARK}{}", &unique[..16], &unique[16..32]);
        std::fs::write(self.folder.join(&name), &secret).unwrap();
        self.planted.push((field.to_owned(), secret.clone()));
        // A manifest with an identity that is written out is refused.
        if self.is_written_out && !field.ends_with(".identity") { secret } else { format!("${{{name}}}") }
    }

    fn manifest(&mut self, server: &Server, at: &str, udp: &str) -> Value {
        let json = |url: String, grant: Value| {
            let values =
                json!([{ "value": "/t", "quantity": "temperature", "unit": "Cel", "accuracy": 0.1 }]);
            json!({ "type": "json", "parameters": { "url": url, "values": values }, "capabilities": { "http": [grant] } })
        };
        let table = |kind: &str, url: String, parameters: Value| {
            let source = json!({ "type": kind, "url": url, "parameters": parameters });
            json!({ "type": "table", "source": source, "parameters": { "value": "t", "quantity": "level", "unit": "m" } })
        };
        let headers = json!({
            "Authorization": format!("Bearer {}", self.plant("http-grant.headers")),
            "X-Magic": self.plant("http-grant.headers"),
        });
        let s3 = json!({ "access_key": self.plant("api-source.parameters"), "secret_key": self.plant("api-source.parameters") });
        let mut instruments = vec![
            json(format!("http://{at}/"), json!({ "to": at, "headers": headers })),
            json(
                format!("http://{at}/"),
                json!({ "to": at, "user": "ada", "password": self.plant("http-grant.password") }),
            ),
            json(format!("http://{at}/?api_key={}", self.plant("instrument.parameters")), json!(at)),
            json(
                format!("https://{at}/"),
                json!({ "to": at, "identity": self.plant("http-grant.identity") }),
            ),
            table(
                "api",
                format!("http://{at}/?token={}", self.plant("api-source.url")),
                json!({ "headers": { "X-Api-Key": self.plant("api-source.parameters") } }),
            ),
            table("api", format!("http://{at}/bucket/rows.json"), json!({ "s3": s3 })),
            table(
                "database",
                format!("postgres://{at}/plant"),
                json!({ "query": "SELECT 1 AS t", "user": "ada", "password": self.plant("database-source.parameters") }),
            ),
            table(
                "stream",
                format!("mqtt://{at}"),
                json!({ "topics": ["a"], "user": "ada", "password": self.plant("stream-source.parameters") }),
            ),
            table(
                "stream",
                format!("ws://{at}/?token={}", self.plant("stream-source.url")),
                json!({ "token": self.plant("stream-source.parameters"), "subscribe": { "password": self.plant("stream-source.parameters") } }),
            ),
        ];
        let queries = json!([{ "ask": "READ?", "quantity": "voltage", "unit": "V" }]);
        let grant = json!({ "to": at, "identity": self.plant("tcp-grant.identity") });
        instruments.push(
            json!({ "type": "scpi", "parameters": { "address": at, "queries": queries }, "capabilities": { "tcp": [grant] } }),
        );
        instruments.extend(self.of_plugins(server, at, udp));
        instruments.push(json!({ "type": "echo" }));
        let mut steps = Vec::new();
        for (index, instrument) in instruments.iter_mut().enumerate() {
            let id = format!("i{index}");
            instrument["id"] = json!(id);
            instrument["probeInterval"] = json!("1s");
            let mut step = json!({ "name": id, "type": "measurement", "instrument": id });
            if instrument["type"] == "echo" {
                step["parameters"] =
                    json!({ "message": format!("user=ada&password={}", self.plant("step.parameters")) });
            }
            steps.push(step);
        }
        let receivers = json!([
            {
                "url": format!("http://{at}/bot{}/send", self.plant("receiver.url")),
                "secret": self.plant("receiver.secret"),
                "headers": { "X-Token": self.plant("receiver.headers") },
                "body": format!(r#"{{"token": "{}", "text": "{{{{text}}}}"}}"#, self.plant("receiver.body")),
            },
            { "type": "slack", "url": format!("http://{at}/services/{}", self.plant("receiver.url")) },
            { "type": "alertmanager", "url": format!("http://ada:{}@{at}", self.plant("receiver.url")) },
            { "type": "ntfy", "url": format!("http://{at}/{}", self.plant("receiver.url")), "user": "ada", "password": self.plant("receiver.password") },
        ]);
        let keys = ["access_key", "secret_key", "session_token"]
            .map(|key| (key, self.plant("s3-destination.parameters")));
        json!({
            "id": "planted",
            "name": CONTROL,
            "instruments": instruments,
            "protocol": { "type": "parallel", "phases": [{ "name": "execution", "steps": steps }] },
            "requirements": [{ "quantity": "temperature", "unit": "Cel", "max": 4, "instruments": ["i0"] }],
            "alarms": { "notify": receivers },
            "notify": [{ "url": format!("http://{at}/?sig={}", self.plant("notice.url")), "secret": self.plant("notice.secret") }],
            "reporting": {
                "artifacts": [{ "type": "compliance_report", "format": "html" }, { "type": "compliance_report", "format": "json" }],
                "destinations": [{ "type": "s3", "path": format!("http://{at}/bucket"), "parameters": Value::from_iter(keys) }],
            },
        })
    }

    /// Returns an instrument for each secret parameter in the schemas of the host's plugins.
    fn of_plugins(&mut self, server: &Server, at: &str, udp: &str) -> Vec<Value> {
        let mut instruments = Vec::new();
        for name in plugins(server) {
            let details = document(server, &format!("/v1/plugins/{name}"));
            let secret_fields = |schema: &Value| {
                let fields = schema["properties"].as_object().into_iter().flatten();
                let secret = fields.filter(|(name, field)| is_marked(field) || is_sensitive(name));
                Vec::from_iter(secret.map(|(name, _)| name.clone()))
            };
            assert_eq!(
                secret_fields(&details["step_parameters"]),
                [""; 0],
                "plant these in a step of {name}"
            );
            for field in secret_fields(&details["parameters"]) {
                let values =
                    |key: &str, value: &str| json!([{ key: value, "quantity": "level", "unit": "m" }]);
                let mut parameters = match name.as_str() {
                    "mqtt" => json!({ "address": at, "user": "ada", "topics": values("topic", "a") }),
                    "opcua" => {
                        json!({ "url": format!("opc.tcp://{at}"), "user": "ada", "values": values("node", "i=7") })
                    }
                    "snmp" => json!({ "address": udp, "timeout": 0.05, "values": values("oid", "1.3.6.1") }),
                    _ => panic!(
                        "give {name} its other parameters here, so that a secret is planted in `{field}`"
                    ),
                };
                parameters[&field] = json!(self.plant(&format!("{name}.{field}")));
                let grants = if name == "snmp" { json!({ "udp": [udp] }) } else { json!({ "tcp": [at] }) };
                instruments.push(json!({ "type": name, "parameters": parameters, "capabilities": grants }));
            }
        }
        assert!(instruments.len() >= 6, "the schemas mark fewer secrets than the drivers have");
        instruments
    }

    fn assert_covers_the_schema(&self) {
        let mut unplanted = Vec::new();
        for (object, definition) in inquisitor_manifest::schema()["$defs"].as_object().unwrap() {
            for name in definition["properties"].as_object().unwrap().keys() {
                let field = format!("{object}.{name}");
                let may_hold = is_sensitive(name)
                    || ["body", "headers", "identity", "parameters", "url"].contains(&name.as_str());
                if may_hold
                    && !WITHOUT_LOGIN.contains(&field.as_str())
                    && self.planted.iter().all(|(at, _)| *at != field)
                {
                    unplanted.push(field);
                }
            }
        }
        assert_eq!(unplanted, [""; 0]);
    }
}

fn plugins(server: &Server) -> BTreeSet<String> {
    let list = server.until("all plugins", || {
        let list = document(server, "/v1/plugins");
        list["loading"].as_array().is_none_or(Vec::is_empty).then_some(list)
    });
    list["items"]
        .as_array()
        .unwrap()
        .iter()
        .map(|plugin| plugin["name"].as_str().unwrap().to_owned())
        .collect()
}

/// Returns the bytes, followed by all that is compressed within them: rows of the state, blobs and tapes.
fn unpacked(bytes: &[u8], dictionary: &[u8]) -> Vec<u8> {
    const FRAME: &[u8] = b"\x28\xb5\x2f\xfd";
    const FRAME_IN_BASE64: &[u8] = b"\"KLUv/";
    let mut all = bytes.to_vec();
    for start in 0..bytes.len() {
        let rest = &bytes[start..];
        let mut inner = Vec::new();
        if rest.starts_with(FRAME) {
            // What was unpacked before an error still counts.
            let _ = zstd::Decoder::with_dictionary(rest, dictionary)
                .unwrap()
                .single_frame()
                .read_to_end(&mut inner);
        } else if rest.starts_with(FRAME_IN_BASE64) {
            let encoded = String::from_utf8_lossy(rest[1..].split(|byte| *byte == b'"').next().unwrap());
            inner = StoredTape::Inline(encoded.into_owned()).inline_bytes().unwrap_or_default();
        }
        if !inner.is_empty() {
            all.extend(unpacked(&inner, dictionary));
        }
    }
    all
}

/// Fails if the bytes have a secret in plain text, in hexadecimal or in Base64. Returns whether they have [`CONTROL`].
fn search(place: &str, bytes: &[u8]) -> bool {
    let dictionary =
        std::fs::read(repository().join("host/cluster/conductor/src/storage/dictionary.txt")).unwrap();
    let all = unpacked(bytes, &dictionary);
    let secrets = Redactor::new([MARK.to_owned()]);
    let text = String::from_utf8_lossy(&all);
    let near = text.find(MARK).map(|at| &text[text.floor_char_boundary(at.saturating_sub(200))..at]);
    assert!(!secrets.is_in(&all), "{place} has a secret, after {near:?}");
    text.contains(CONTROL)
}

fn search_archive(file: &Path) {
    let mut has_control = false;
    for (path, bytes) in Members::read(file).0.iter().filter(|(_, bytes)| !bytes.starts_with(b"\0asm")) {
        has_control |= search(&format!("{}: {path}", file.display()), bytes);
    }
    assert!(has_control, "the search does not look inside {}", file.display());
}

/// Searches the answer of every route of the API that needs no more than an inquiry's id, and the pages.
fn search_answers(server: &Server, id: &str) {
    let description: Value = serde_json::from_str(&server.get("/openapi.json").unwrap()).unwrap();
    let routes =
        description["paths"].as_object().unwrap().iter().filter(|(_, route)| route["get"].is_object());
    let pages = [
        "/",
        "/alarms",
        "/audit-trail",
        "/host",
        "/inquiries/{id}",
        "/plugins/json",
        "/sensors/{id}/manifest",
    ];
    let mut with_control = Vec::new();
    for path in routes.map(|(path, _)| path.as_str()).chain(pages).chain(["/v1/ledger/entries?limit=500"]) {
        let path = path.replace("{id}", id);
        // Events have no end, and archives are searched by their members.
        if !path.contains('{') && !["/events", "/bundle", "/backup"].iter().any(|end| path.ends_with(end)) {
            with_control.extend(search(&path, &request(server, "GET", &path, b"").body).then_some(path));
        }
    }
    for path in [format!("/v1/inquiries/{id}/manifest"), format!("/inquiries/{id}")] {
        assert!(with_control.contains(&path), "{path} was not read");
    }
    let steps = document(server, &format!("/v1/inquiries/{id}"))["step_details"].as_array().unwrap().len();
    for step in 0..steps {
        for part in [format!("steps/{step}/logs"), format!("capture?instrument=i{step}&whole_answers=true")] {
            search(&part, &request(server, "GET", &format!("/v1/inquiries/{id}/{part}"), b"").body);
        }
    }
}

#[test]
fn no_planted_secret_is_in_an_answer_a_log_a_bundle_or_a_backup() {
    let heard = Arc::new(Mutex::new(String::new()));
    let log = heard.clone();
    let at = device(move |stream| {
        let mut request = vec![0; 1 << 16];
        let length = stream.read(&mut request)?;
        log.lock().unwrap().push_str(&String::from_utf8_lossy(&request[..length]));
        let body = r#"{"t": 5}"#;
        write!(
            stream,
            "HTTP/1.1 200 OK\r\nSet-Cookie: sid={MARK}\r\nConnection: close\r\nContent-Length: 8\r\n\r\n{body}"
        )
    });
    let agent = UdpSocket::bind("127.0.0.1:0").unwrap();
    let udp = agent.local_addr().unwrap().to_string();
    let folder = tempfile::tempdir().unwrap();
    let names = Vec::from_iter((0..NAMES).map(|number| format!("S{number}")));
    let mut options = vec!["--plugin-dir", "@shipped", "--secret-dir", text(folder.path())];
    options.extend(names.iter().flat_map(|name| ["--allow-secret", name]));
    let server = Server::with(&options);
    succeeded(server.run([
        "tenant",
        "set",
        "default",
        "--allow-http",
        &at,
        "--allow-tcp",
        &at,
        "--allow-udp",
        &udp,
    ]));

    for is_written_out in [true, false] {
        let mut planter = Planter { folder: folder.path(), is_written_out, planted: Vec::new() };
        let manifest = planter.manifest(&server, &at, &udp).to_string();
        planter.assert_covers_the_schema();
        let mut allow = Vec::from(["tenant", "set", "default"].map(str::to_owned));
        for name in names.iter().filter(|name| manifest.contains(&format!("${{{name}}}"))) {
            allow.push(format!("--secrets={name}"));
            allow.extend(
                ["echo", "json", "mqtt", "opcua", "snmp", "table"]
                    .map(|plugin| format!("--plugin-secrets={plugin}={name}")),
            );
        }
        succeeded(server.run(allow));

        search(
            "the validation",
            &request(&server, "POST", "/v1/inquiries/validate", manifest.as_bytes()).body,
        );
        let id = submit(&server, &manifest, &[]);
        let used = ["http-grant.headers", "instrument.parameters", "api-source.url", "receiver.headers"];
        for (field, secret) in planter.planted.iter().filter(|(field, _)| used.contains(&field.as_str())) {
            server.until(field, || heard.lock().unwrap().contains(secret).then_some(()));
        }
        server.until("a round of each step", || {
            let steps = document(&server, &format!("/v1/inquiries/{id}"))["step_details"].take();
            steps.as_array()?.iter().all(|step| step["round"].as_u64() > Some(0)).then_some(())
        });
        search_answers(&server, &id);
        succeeded(server.run(["inquiry", "cancel", &id]));
        concluded(&server, &id);
        search_answers(&server, &id);
        search_archive(&export(&server, &id, &["--whole-answers"]));
    }
    let backup = server.folder().join("backup.tar");
    succeeded(server.run(["backup", "create", text(&backup)]));
    search_archive(&backup);
    search("the log", server.log().as_bytes());
}
