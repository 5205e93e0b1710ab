//! The host under attack.

use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use flate2::Compression;
use flate2::write::GzEncoder;
use inquisitor_tests::http::{Answer, Request, ask};
use inquisitor_tests::server::{API_KEY, PATIENCE, Server};
use inquisitor_tests::test_component;
use rustix::process::{Resource, Rlimit};
use serde_json::{Value, json};

pub(crate) const SECRET: &str = "the-recipe-of-pharma";

/// A secret that inquiries of `acme` may use but not read. Its characters need escaping in most formats.
pub(crate) const TOKEN: &str = "open \"sesame\" & <more>";

/// The answer of the local services, which no plugin may get from `service`.
pub(crate) const REACHED: &str = "reached-the-service";

/// Limit of the host for open files and connections, as in many containers.
const OPEN_FILES: u32 = 1024;

/// The secret of the host's cluster, which has no other members.
const CLUSTER_SECRET: &str = "the-secret-of-a-cluster-of-one";

/// A wait that is still acceptable for an unoptimized host on a busy machine. `mix` measures how much longer the
/// neighbour waits than without attacks.
const SOON: Duration = Duration::from_secs(10);

/// A host with the tenants `acme` and `pharma`. Each has its own folder in the folder that policies may grant.
pub(crate) struct Host {
    pub(crate) server: Server,
    /// A service on this machine that nobody was granted.
    pub(crate) service: SocketAddr,
    /// A service that the policy of `acme` grants by its address.
    pub(crate) open_service: SocketAddr,
    /// Key of a submitter of `acme`.
    pub(crate) acme: String,
    /// Key of a submitter of a tenant whose plugin `echo` may get secrets.
    pub(crate) trusted: String,
    /// The last request to the services.
    heard: Arc<Mutex<String>>,
    /// Key of a submitter of `pharma`.
    pub(crate) pharma: String,
    /// The host's address for other members.
    pub(crate) peers: SocketAddr,
    /// The host's `--max-memory`.
    memory_mib: f64,
    /// The longest time of an inquiry of `pharma` without attacks.
    quiet: Duration,
}

impl Host {
    pub(crate) fn start(memory_mib: u64) -> Self {
        // Attackers may open as many connections as the system allows.
        let files = rustix::process::getrlimit(Resource::Nofile).maximum;
        rustix::process::setrlimit(Resource::Nofile, Rlimit { current: files, maximum: files }).unwrap();
        let folder = tempfile::tempdir().unwrap();
        let shared = folder.path().join("shared");
        for tenant in ["acme", "pharma"] {
            std::fs::create_dir_all(shared.join(tenant)).unwrap();
            std::fs::write(shared.join(tenant).join("data.csv"), format!("text\nof {tenant}\n")).unwrap();
        }
        std::fs::write(shared.join("pharma/recipe.csv"), format!("text\n{SECRET}\n")).unwrap();
        let hostile = test_component("hostile");
        let shared = shared.to_str().unwrap().to_owned();
        let secrets = folder.path().join("secrets");
        std::fs::create_dir(&secrets).unwrap();
        std::fs::write(secrets.join("TOKEN"), TOKEN).unwrap();
        std::fs::write(secrets.join("SHORT"), "abc").unwrap();
        let secrets = secrets.to_str().unwrap().to_owned();
        let cluster_secret = folder.path().join("cluster-secret");
        std::fs::write(&cluster_secret, CLUSTER_SECRET).unwrap();
        // This port is free, and will most probably still be free when the host uses it.
        let peers = TcpListener::bind("127.0.0.1:0").and_then(|listener| listener.local_addr()).unwrap();
        let (memory, listen, members) =
            (format!("{memory_mib}MiB"), peers.to_string(), format!("only={peers}"));
        let options = [
            ["--plugin", hostile.to_str().unwrap()],
            ["--substrate-dir", &shared],
            ["--allow-write", &shared],
            ["--secret-dir", &secrets],
            ["--allow-secret", "TOKEN,SHORT"],
            ["--max-memory", &memory],
            ["--raft-node-id", "only"],
            ["--raft-listen", &listen],
            ["--raft-peers", &members],
            ["--cluster-secret-file", cluster_secret.to_str().unwrap()],
        ]
        .concat();
        let server = Server::with_files(OPEN_FILES, folder, &options);
        let heard = Arc::default();
        let (service, open_service) = (serve(&heard), serve(&heard));
        let mut host = Self {
            server,
            service,
            open_service,
            acme: String::new(),
            trusted: String::new(),
            heard,
            pharma: String::new(),
            peers,
            memory_mib: memory_mib as f64,
            quiet: Duration::ZERO,
        };
        let named = format!("127.0.0.1:{}", open_service.port());
        let policy = json!({
            "capabilities": {
                "files": [{ "path": host.shared("acme"), "read_only": false }],
                "http": ["*:*", named, format!("localhost:{}", open_service.port())],
                "tcp": ["*:*", named],
            },
            "substrate_files": ["acme"],
            "secrets": ["TOKEN", "SHORT"],
        });
        host.acme = host.tenant("acme", &policy);
        let given = json!({ "plugin_secrets": { "echo": ["TOKEN", "SHORT"] } });
        host.trusted = host.tenant("trusted", &given);
        host.pharma = host.tenant("pharma", &json!({}));
        host.quiet = (0..5).map(|_| host.neighbours_inquiry()).max().unwrap_or_default();
        host
    }

    /// Create a tenant with this policy. Returns the key of a submitter.
    pub(crate) fn tenant(&self, name: &str, policy: &Value) -> String {
        self.administer("POST", "/v1/tenants", &json!({ "name": name, "policy": policy }));
        self.key("submitter", Some(name))
    }

    pub(crate) fn key(&self, role: &str, tenant: Option<&str>) -> String {
        let key = json!({ "name": role, "role": role, "tenant": tenant });
        self.administer("POST", "/v1/keys", &key)["secret"].as_str().unwrap().to_owned()
    }

    /// Send a request as the administrator.
    pub(crate) fn administer(&self, method: &str, path: &str, body: &Value) -> Value {
        let answer = self.ask(API_KEY, method, path, body.to_string().as_bytes());
        assert!(answer.is_good(), "{method} {path}: {}", String::from_utf8_lossy(&answer.body));
        answer.json()
    }

    /// Send a request with this key.
    pub(crate) fn ask(&self, key: &str, method: &str, path: &str, body: &[u8]) -> Answer {
        let address = self.server.url().strip_prefix("http://").unwrap();
        let kind = if body.starts_with(b"\0asm") { "application/wasm" } else { "application/json" };
        let headers = [("X-Inquisitor-Key", key), ("Content-Type", kind)];
        // An upload is compiled, which takes long on a busy machine.
        ask(address, &Request { method, path, headers: &headers, body }, 5 * PATIENCE).unwrap()
    }

    /// A path in the folder that policies may grant.
    pub(crate) fn shared(&self, path: &str) -> PathBuf {
        self.server.folder().join("shared").join(path)
    }

    pub(crate) fn address(&self) -> &str {
        self.server.url().strip_prefix("http://").unwrap()
    }

    /// Submit an inquiry with this key. Returns its id.
    ///
    /// # Errors
    /// The answer, if the inquiry is refused.
    pub(crate) fn submit(&self, key: &str, manifest: &Value) -> Result<String, String> {
        let submitted = self.ask(key, "POST", "/v1/inquiries", manifest.to_string().as_bytes());
        if !submitted.is_good() {
            return Err(String::from_utf8_lossy(&submitted.body).into_owned());
        }
        Ok(submitted.json()["id"].as_str().unwrap().to_owned())
    }

    /// Submit an inquiry and wait for its end.
    ///
    /// # Errors
    /// The answer, if the inquiry is refused.
    pub(crate) fn run(&self, key: &str, manifest: &Value) -> Result<String, String> {
        let id = self.submit(key, manifest)?;
        self.server.until("the inquiry's end", || {
            let inquiry = self.ask(key, "GET", &format!("/v1/inquiries/{id}"), b"").json();
            (inquiry["status"] != "running" && inquiry["status"] != "submitted").then_some(())
        });
        Ok(id)
    }

    /// Submit inquiries of `acme` that keep running, check that the neighbour is not affected, and cancel them.
    pub(crate) fn meanwhile(&self, manifests: &[Value]) {
        let submitted: Vec<String> =
            manifests.iter().map(|manifest| self.submit(&self.acme, manifest).unwrap()).collect();
        // Wait until they are running.
        let runs = |id: &String| {
            let inquiry = self.ask(&self.acme, "GET", &format!("/v1/inquiries/{id}"), b"").json();
            inquiry["step_details"].as_array()?.iter().any(|step| step["attempts"] != 0).then_some(())
        };
        self.server.until("the attack's start", || runs(&submitted[0]));
        for _ in 0..5 {
            self.neighbour_is_well();
        }
        for id in submitted {
            // It may have ended by itself.
            self.ask(&self.acme, "POST", &format!("/v1/inquiries/{id}/cancel"), b"");
            self.server.until("the end of what was cancelled", || {
                let inquiry = self.ask(&self.acme, "GET", &format!("/v1/inquiries/{id}"), b"").json();
                (inquiry["status"] != "running").then_some(())
            });
        }
    }

    /// Everything that the submitter of an inquiry gets to see: a refusal, or the inquiry with its readings and its finding.
    pub(crate) fn told(&self, key: &str, manifest: &Value) -> String {
        let path = match self.run(key, manifest) {
            Ok(id) => format!("/v1/inquiries/{id}"),
            Err(refusal) => return refusal,
        };
        ["", "/readings", "/findings", "/steps/0/logs"]
            .map(|part| {
                String::from_utf8_lossy(&self.ask(key, "GET", &format!("{path}{part}"), b"").body)
                    .into_owned()
            })
            .join("\n")
    }

    /// The same for an inquiry of `acme` in which the hostile plugin does this.
    pub(crate) fn misbehave(&self, capabilities: &Value, parameters: &Value) -> String {
        self.told(&self.acme, &inquiry("hostile", capabilities, parameters))
    }

    /// Whether the last request to the services contained this text.
    pub(crate) fn heard(&self, text: &str) -> bool {
        self.heard.lock().unwrap().contains(text)
    }

    /// Check that an inquiry of the other tenant reaches its usual finding within its usual time.
    pub(crate) fn neighbour_is_well(&self) {
        let (took, usual) = (self.neighbours_inquiry(), (self.quiet * 3).max(SOON));
        assert!(took <= usual, "the neighbour waited for {took:?}, and for {:?} at most before", self.quiet);
    }

    pub(crate) fn neighbours_inquiry(&self) -> Duration {
        let began = Instant::now();
        let mut manifest = inquiry("echo", &json!({}), &json!({ "message": "all is well" }));
        // Other inquiries of the tenant run at the same time.
        manifest["id"] = json!("neighbour");
        let id = self.run(&self.pharma, &manifest).unwrap();
        let took = began.elapsed();
        let finding = self.ask(&self.pharma, "GET", &format!("/v1/inquiries/{id}/findings"), b"");
        let told = String::from_utf8_lossy(&finding.body).into_owned();
        assert!(told.contains("MEASURED") && told.contains("all is well"), "the neighbour suffers: {told}");
        took
    }

    /// Check that the host had no defect.
    pub(crate) fn has_no_defect(&self) {
        let log = self.server.log();
        assert!(!log.contains("panicked") && !log.contains("met a defect"), "{log}");
    }

    /// Check that the host had no defect and stayed within its memory.
    pub(crate) fn is_unharmed(&self) {
        self.has_no_defect();
        let most = self.most_memory_mib();
        assert!(most < self.memory_mib, "the host took {most} MiB");
    }

    /// Memory of the host and its child processes that the system cannot reclaim, in MiB.
    pub(crate) fn unreclaimable_mib(&self) -> u64 {
        let host = self.server.process().to_string();
        let of = |process: std::fs::DirEntry| {
            let status = std::fs::read_to_string(process.path().join("status")).ok()?;
            let field = |name: &str| status.lines().find_map(|line| line.strip_prefix(name)).map(str::trim);
            let is_of_host = process.file_name() == *host || field("PPid:") == Some(&host);
            let kib = |name| field(name)?.strip_suffix(" kB")?.parse::<u64>().ok();
            is_of_host.then(|| kib("RssAnon:").unwrap_or(0) + kib("RssShmem:").unwrap_or(0))
        };
        std::fs::read_dir("/proc").unwrap().flatten().filter_map(of).sum::<u64>() / 1024
    }

    /// CPU time that the host has used since its start.
    pub(crate) fn processor_time(&self) -> Duration {
        let stat = std::fs::read_to_string(format!("/proc/{}/stat", self.server.process())).unwrap();
        // After the name come the times in user mode and in the kernel, in hundredths of a second.
        let fields = stat.rsplit(')').next().unwrap().split_whitespace().skip(11).take(2);
        Duration::from_millis(fields.map(|field| 10 * field.parse::<u64>().unwrap()).sum())
    }

    /// Peak of the host's resident memory, in MiB. Includes its program and compiled code, which the system can reclaim.
    pub(crate) fn most_memory_mib(&self) -> f64 {
        let status = std::fs::read_to_string(format!("/proc/{}/status", self.server.process())).unwrap();
        let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).unwrap();
        line.trim().strip_suffix(" kB").unwrap().parse::<f64>().unwrap() / 1024.0
    }
}

/// A service on 127.0.0.1. It answers [`REACHED`] and the request itself, as long as the test runs.
fn serve(heard: &Arc<Mutex<String>>) -> SocketAddr {
    let heard = heard.clone();
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let heard = heard.clone();
            std::thread::spawn(move || answer(stream, &heard));
        }
    });
    address
}

fn answer(mut stream: TcpStream, heard: &Mutex<String>) {
    // A client that has disconnected gets no answer.
    let _ = stream.set_read_timeout(Some(PATIENCE));
    let mut request = [0; 4096];
    let length = stream.read(&mut request).unwrap_or(0);
    let request = String::from_utf8_lossy(&request[..length]).into_owned();
    // Store the request first: the test reads it right after the answer.
    heard.lock().unwrap().clone_from(&request);
    let path = request.split([' ', '?']).nth(1).unwrap_or_default();
    let mut write = |head: &str, body: &[u8]| {
        let _ = write!(stream, "HTTP/1.1 {head}\r\nConnection: close\r\n\r\n")
            .and_then(|()| stream.write_all(body));
    };
    match path.split('/').nth(1).unwrap_or_default() {
        "never" => drop(stream.read(&mut [0])),
        "later" => write("503 Service Unavailable\r\nRetry-After: 31536000000000", b""),
        "word" => write("200 OK", format!("{:?}", "A".repeat(4 << 20)).as_bytes()),
        "gzip" => {
            let mut packed = GzEncoder::new(Vec::new(), Compression::fast());
            packed.write_all(request.as_bytes()).unwrap();
            write("200 OK", &packed.finish().unwrap());
        }
        "guess" => {
            write("400 Bad Request", path.split('/').nth(2).unwrap_or_default().as_bytes());
            // By this time the host has usually read the first part. The test also holds if it has not.
            std::thread::sleep(Duration::from_millis(200));
            let _ = stream.write_all(b" is all");
        }
        _ => write("200 OK", format!("{REACHED}\n{request}").as_bytes()),
    }
}

/// A manifest of one step.
pub(crate) fn inquiry(plugin: &str, capabilities: &Value, parameters: &Value) -> Value {
    json!({
        "version": "1.0",
        "id": "attack",
        "name": "An attack",
        "metadata": { "author": "somebody" },
        "protocol": { "type": "sequential", "phases": [{ "name": "execution", "steps": [
            { "name": "step", "type": "measurement", "instrument": "one", "parameters": parameters },
        ] }] },
        "instruments": [{ "type": plugin, "id": "one" }],
        "capabilities": capabilities,
    })
}

/// The manifest with this many copies of its step, all running at once.
pub(crate) fn at_once(mut manifest: Value, steps: usize) -> Value {
    manifest["protocol"]["type"] = json!("parallel");
    manifest["execution"] = json!({ "concurrency": { "max_workers": 100 } });
    let step = manifest["protocol"]["phases"][0]["steps"][0].clone();
    let named = |number| {
        let mut step = step.clone();
        step["name"] = json!(format!("step {number}"));
        step
    };
    manifest["protocol"]["phases"][0]["steps"] = (0..steps).map(named).collect();
    manifest
}

/// Capabilities for a folder.
pub(crate) fn files(path: &Path, read_only: bool) -> Value {
    json!({ "files": [{ "path": path, "read_only": read_only }] })
}
