//! A folder with a shell, and the simulated devices beside it.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use inquisitor_tests::peers::{self, Peer};
use inquisitor_tests::server::{API_KEY, PATIENCE, Server};
use inquisitor_tests::{Ended, inquisitor_by, repository, target};

/// The options of `plugin call` that grant all devices of the bench.
pub(crate) const GRANTS: &str = "--wall 600s --allow-tcp $meter --allow-http $web --trust cert.pem --serial-port ttyusb0=$line --serial-port bus=$bus";

pub(crate) struct Desk {
    peers: Vec<Peer>,
    pub(crate) variables: BTreeMap<String, String>,
    folder: tempfile::TempDir,
}

impl Desk {
    pub(crate) fn new() -> Self {
        let mut desk =
            Self { peers: Vec::new(), variables: BTreeMap::new(), folder: tempfile::tempdir().unwrap() };
        for (name, path) in
            [("repository", repository()), ("target", target()), ("DOCKER_CONFIG", desk.path("docker"))]
        {
            desk.set(name, path.display());
        }
        desk
    }

    /// With `tests/python/bench.py`, whose addresses are variables.
    pub(crate) fn with_bench() -> Self {
        let mut desk = Self::new();
        desk.certificate();
        desk.start("python $repository/tests/python/bench.py");
        desk.variables.append(&mut serde_json::from_str(&desk.wait_for("bench.json", "}")).unwrap());
        desk
    }

    pub(crate) fn certificate(&self) {
        let made = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
        self.write("cert.pem", made.cert.pem());
        self.write("key.pem", made.signing_key.serialize_pem());
    }

    pub(crate) fn set(&mut self, name: &str, value: impl std::fmt::Display) {
        self.variables.insert(name.to_owned(), value.to_string());
    }

    pub(crate) fn use_host(&mut self, server: &Server) {
        self.set("INQUISITOR_SERVER", server.url());
        self.set("INQUISITOR_KEY", API_KEY);
    }

    /// The project shares the builder of the shipped plugin, so its name must be unique among the tests.
    pub(crate) fn python_project(&self, name: &str, options: &str) {
        self.ok(&format!("inquisitor plugin new {name} --language python {options}; mkdir {name}/target; ln -s $target/python-build {name}/target"));
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    pub(crate) fn write(&self, name: &str, content: impl AsRef<[u8]>) {
        std::fs::create_dir_all(self.path(name).parent().unwrap()).unwrap();
        std::fs::write(self.path(name), content).unwrap();
    }

    fn shell(&self, script: &str) -> Command {
        let mut shell = inquisitor_by(Path::new("bash"));
        shell
            .args(["-ec", &format!("PATH=$PATH:$target/kubernetes/bin; {script}")])
            .current_dir(self.folder.path());
        shell.envs(&self.variables).env_remove("CARGO_TARGET_DIR");
        shell
    }

    pub(crate) fn start(&mut self, command: &str) {
        self.peers.push(peers::start(&mut self.shell(&format!("exec {command}"))));
    }

    pub(crate) fn stop_all(&mut self) {
        self.peers.clear();
    }

    /// Returns the file once it has this text.
    #[track_caller]
    pub(crate) fn wait_for(&self, file: &str, expected: &str) -> String {
        let began = Instant::now();
        loop {
            let text = std::fs::read_to_string(self.path(file)).unwrap_or_default();
            if text.contains(expected) {
                return text;
            }
            assert!(began.elapsed() < 3 * PATIENCE, "{file} lacks `{expected}`:\n{text}");
            std::thread::sleep(Duration::from_millis(20));
        }
    }

    #[track_caller]
    fn run(&self, script: &str, succeeds: bool, expected: &str) -> String {
        let Ended { code, stdout, stderr } = self.shell(script).output().unwrap().into();
        assert!(
            (code == 0) == succeeds && format!("{stdout}{stderr}").contains(expected),
            "$ {script}\n{stdout}{stderr}exit {code}; expected: {expected}"
        );
        stdout.trim().to_owned()
    }

    #[track_caller]
    pub(crate) fn ok(&self, script: &str) -> String {
        self.run(script, true, "")
    }

    #[track_caller]
    pub(crate) fn says(&self, script: &str, expected: &str) {
        self.run(script, true, expected);
    }

    #[track_caller]
    pub(crate) fn fails(&self, script: &str, expected: &str) {
        self.run(script, false, expected);
    }

    /// Writes a small plugin, `bench-thermal`, as `VERSION.wasm`. It is a built-in one with other texts of the same length.
    pub(crate) fn component(&self, version: &str) {
        let file = format!("{version}.wasm");
        self.write(&file, std::fs::read(inquisitor_tests::plugin("thermal-probe")).unwrap());
        self.patch(&file, b"thermal-probe", b"bench-thermal");
        self.patch(&file, b"0.1.0", version.as_bytes());
    }

    /// Replaces bytes of a file with others of the same length, wherever they occur.
    pub(crate) fn patch(&self, file: &str, old: &[u8], new: &[u8]) {
        let mut bytes = std::fs::read(self.path(file)).unwrap();
        for at in 0..bytes.len() {
            if bytes[at] == old[0] && bytes[at..].starts_with(old) {
                bytes[at..at + old.len()].copy_from_slice(new);
            }
        }
        self.write(file, bytes);
    }
}
