//! A host of the real binary, on a free port, in its own folder.

use std::collections::BTreeSet;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use crate::http::{Request, ask};
use crate::polling::patiently;
use crate::{Ended, binary, inquisitor, plugin, released, settle};

/// How long an expected event may take on a busy machine, which may also have to compile the plugins first. A host compiles
/// at a low priority, so that takes minutes beside the other tests.
pub const PATIENCE: Duration = Duration::from_secs(480);

/// Seconds for a plugin's `timeout` that a test does not expect to pass. The host allows no more for an HTTP request.
pub const LONG_TIMEOUT: u64 = 60;

/// A `limits.wall` that a test does not expect a call to reach. It is the longest that the host allows.
pub const LONG_WALL: &str = "600s";

/// The administrator's first key on test hosts.
pub const API_KEY: &str = "inq_key-of-the-tests-0123456789abcdef";

/// A host that ends with the test.
pub struct Server {
    child: Child,
    folder: tempfile::TempDir,
    url: String,
    came_up: Duration,
    /// Creates a command for the same binary as the host's.
    binary: fn() -> Command,
}

impl Server {
    /// Start a host with the shipped plugins and [`API_KEY`], and wait until it is ready.
    ///
    /// # Panics
    /// If it does not become ready.
    pub fn start() -> Self {
        Self::with(&[])
    }

    /// Like [`Server::start`], with more options.
    ///
    /// # Panics
    /// If it does not become ready.
    pub fn with(options: &[&str]) -> Self {
        let folder = tempfile::tempdir().unwrap_or_else(|error| panic!("no temporary folder: {error}"));
        Self::on(folder, options)
    }

    /// Start a host with the plugins of this folder and more options.
    ///
    /// # Panics
    /// If it does not become ready.
    pub fn from_plugins(plugins: &Path, options: &[&str]) -> Self {
        let folder = tempfile::tempdir().unwrap_or_else(|error| panic!("no temporary folder: {error}"));
        Self::spawn(inquisitor(), folder, plugins, options)
    }

    /// Start a host of the release binary with the shipped plugins, in a new folder below `below`: for benchmarks.
    ///
    /// # Panics
    /// If the binary was not built, or the host does not become ready.
    pub fn release(below: &Path, options: &[&str]) -> Self {
        let folder =
            tempfile::tempdir_in(below).unwrap_or_else(|error| panic!("no temporary folder: {error}"));
        Self::release_on(folder, options)
    }

    /// The same on the data of an earlier host.
    pub fn release_on(folder: tempfile::TempDir, options: &[&str]) -> Self {
        let echo = plugin("echo");
        Self::of_program(released, folder, echo.parent().unwrap_or(Path::new(".")), options)
    }

    /// Start a host of another binary, which its client then uses too.
    ///
    /// # Panics
    /// If it does not become ready.
    pub fn of_program(
        program: fn() -> Command,
        folder: tempfile::TempDir,
        plugins: &Path,
        options: &[&str],
    ) -> Self {
        let mut server = Self::spawn(program(), folder, plugins, options);
        server.binary = program;
        server
    }

    /// Start a host with the shipped plugins, in the folder of an earlier host.
    ///
    /// # Panics
    /// If it does not become ready.
    pub fn on(folder: tempfile::TempDir, options: &[&str]) -> Self {
        let echo = plugin("echo");
        Self::spawn(inquisitor(), folder, echo.parent().unwrap_or(Path::new(".")), options)
    }

    /// Like [`Server::on`], with a limit for open files and connections.
    ///
    /// # Panics
    /// If it does not become ready, or `prlimit` of util-linux is missing.
    pub fn with_files(files: u32, folder: tempfile::TempDir, options: &[&str]) -> Self {
        let mut command = Command::new("prlimit");
        command.arg(format!("--nofile={files}:{files}")).arg(binary());
        settle(&mut command);
        let echo = plugin("echo");
        Self::spawn(command, folder, echo.parent().unwrap_or(Path::new(".")), options)
    }

    /// Like [`Server::on`], for data that the host may refuse.
    ///
    /// # Errors
    /// The host's log, if the host has exited.
    pub fn try_on(folder: tempfile::TempDir) -> Result<Self, String> {
        let echo = plugin("echo");
        Self::try_spawn(inquisitor(), folder, echo.parent().unwrap_or(Path::new(".")), &[])
    }

    fn spawn(command: Command, folder: tempfile::TempDir, plugins: &Path, options: &[&str]) -> Self {
        Self::try_spawn(command, folder, plugins, options)
            .unwrap_or_else(|log| panic!("the host has exited:\n{log}"))
    }

    fn try_spawn(
        mut command: Command,
        folder: tempfile::TempDir,
        plugins: &Path,
        options: &[&str],
    ) -> Result<Self, String> {
        let address_file = folder.path().join("address");
        // An earlier host in this folder may have left its address.
        let _ = std::fs::remove_file(&address_file);
        let log = File::options()
            .create(true)
            .append(true)
            .open(folder.path().join("log"))
            .unwrap_or_else(|error| panic!("no log: {error}"));
        let began = Instant::now();
        let child = command
            .args(["serve", "--http-listen", "127.0.0.1:0"])
            .arg("--data-dir")
            .arg(folder.path().join("data"))
            .arg("--address-file")
            .arg(&address_file)
            .arg("--plugin-dir")
            .arg(plugins)
            .args(options)
            .env("API_KEY", API_KEY)
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(log)
            .spawn()
            .unwrap_or_else(|error| panic!("cannot run the binary: {error}"));
        let mut server =
            Self { child, folder, url: String::new(), came_up: Duration::ZERO, binary: inquisitor };
        let address = patiently(|| match server.child.try_wait() {
            Ok(None) => std::fs::read_to_string(&address_file).ok().map(Ok),
            _ => Some(Err(server.log())),
        });
        let address =
            address.unwrap_or_else(|| panic!("no address came; the host's log:\n{}", server.log()))?;
        server.url = address.trim().to_owned();
        server.until("a host that is ready", || server.get("/ready"));
        server.came_up = began.elapsed();
        Ok(server)
    }

    /// Repeat `ask` until it returns something.
    ///
    /// # Panics
    /// If it returns nothing in time. The message contains the host's log.
    pub fn until<T>(&self, what: &str, ask: impl FnMut() -> Option<T>) -> T {
        patiently(ask).unwrap_or_else(|| panic!("{what} did not come; the host's log:\n{}", self.log()))
    }

    /// The host's address.
    pub fn url(&self) -> &str {
        &self.url
    }

    /// The host's own folder. Its data directory is `data` in it.
    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// The id of the host's process.
    pub fn process(&self) -> u32 {
        self.child.id()
    }

    /// The host's log.
    pub fn log(&self) -> String {
        std::fs::read_to_string(self.folder.path().join("log")).unwrap_or_default()
    }

    /// The time from the host's start until it was ready, accurate to 20 ms.
    pub fn came_up(&self) -> Duration {
        self.came_up
    }

    /// The body of a GET request without a key, if the status is 200.
    pub fn get(&self, path: &str) -> Option<String> {
        get(self.url.strip_prefix("http://")?, path)
    }

    /// The body of an administrator's request, if the status is 2xx.
    pub fn ask(&self, method: &str, path: &str, body: &[u8]) -> Option<Vec<u8>> {
        exchange(self.url.strip_prefix("http://")?, method, path, &[("X-Inquisitor-Key", API_KEY)], body)
    }

    /// Submit a manifest, wait until its inquiry has ended, and return the inquiry's id.
    ///
    /// # Panics
    /// If it is refused or does not end.
    pub fn submit_and_finish(&self, manifest: &str) -> String {
        let read = |body: Vec<u8>| serde_json::from_slice::<serde_json::Value>(&body).ok();
        let submitted = self.ask("POST", "/v1/inquiries", manifest.as_bytes()).and_then(read);
        let id = submitted.as_ref().and_then(|inquiry| inquiry["id"].as_str());
        let id = id.unwrap_or_else(|| panic!("not taken in; the host's log:\n{}", self.log())).to_owned();
        self.until("the inquiry's end", || {
            let inquiry = self.ask("GET", &format!("/v1/inquiries/{id}"), b"").and_then(read)?;
            (inquiry["status"] != "running").then_some(())
        });
        id
    }

    /// The current sum of a metric's series.
    ///
    /// # Panics
    /// If there is no metric of this name.
    pub fn metric(&self, name: &str) -> f64 {
        let text = self.get("/metrics").unwrap_or_default();
        let values: Vec<f64> = text
            .lines()
            .filter(|line| {
                line.strip_prefix(name).is_some_and(|rest| rest.starts_with(' ') || rest.starts_with('{'))
            })
            .filter_map(|line| line.rsplit(' ').next()?.parse().ok())
            .collect();
        assert!(!values.is_empty(), "there is no metric {name}");
        values.iter().sum()
    }

    /// How the calls of plugins have ended so far, such as `completed` or `trap`.
    pub fn outcomes(&self) -> BTreeSet<String> {
        let text = self.get("/metrics").unwrap_or_default();
        let counters = text.lines().filter(|line| line.starts_with("inquisitor_instrument_executions_total"));
        let outcome = |line: &str| Some(line.split_once("outcome=\"")?.1.split('"').next()?.to_owned());
        counters.filter(|line| !line.ends_with(" 0")).filter_map(outcome).collect()
    }

    /// Resident memory of the host in MiB.
    ///
    /// # Panics
    /// If the system does not report it (it is read from `/proc`).
    pub fn resident_mib(&self) -> f64 {
        let path = format!("/proc/{}/status", self.child.id());
        let text =
            std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("cannot read {path}: {error}"));
        let line = text.lines().find_map(|line| line.strip_prefix("VmRSS:"));
        let kib = line.and_then(|line| line.trim().strip_suffix(" kB")?.parse::<f64>().ok());
        kib.unwrap_or_else(|| panic!("no VmRSS in {path}")) / 1024.0
    }

    /// A client command for this host, with the administrator's key. Its configuration is in the host's folder.
    pub fn client(&self) -> Command {
        let mut command = (self.binary)();
        command
            .env("INQUISITOR_SERVER", &self.url)
            .env("INQUISITOR_KEY", API_KEY)
            .env("XDG_CONFIG_HOME", self.folder.path().join("config"));
        command
    }

    /// Run a client command against this host to its end.
    ///
    /// # Panics
    /// If it cannot be started.
    pub fn run<I: IntoIterator<Item = S>, S: AsRef<std::ffi::OsStr>>(&self, arguments: I) -> Ended {
        ended(self.client().args(arguments))
    }

    /// Send a signal, as `TERM`.
    ///
    /// # Panics
    /// If it cannot be sent.
    pub fn signal(&self, name: &str) {
        crate::signal(&self.child, name);
    }

    /// Wait until the host has ended. Returns its exit code and its folder.
    ///
    /// # Panics
    /// If it does not end in time.
    pub fn ended(mut self) -> (Option<i32>, tempfile::TempDir) {
        let status = patiently(|| self.child.try_wait().ok().flatten());
        let status = status.unwrap_or_else(|| panic!("the host does not end; its log:\n{}", self.log()));
        let empty = tempfile::tempdir().unwrap_or_else(|error| panic!("no temporary folder: {error}"));
        (status.code(), std::mem::replace(&mut self.folder, empty))
    }

    /// Ends the host with a signal such as `TERM`, and returns its folder.
    pub fn stop(self, signal: &str) -> tempfile::TempDir {
        self.signal(signal);
        self.ended().1
    }

    /// Write a file into the host's folder.
    ///
    /// # Panics
    /// If it cannot be written.
    pub fn file(&self, name: &str, text: &str) -> PathBuf {
        let path = self.folder.path().join(name);
        std::fs::write(&path, text).unwrap_or_else(|error| panic!("cannot write {name}: {error}"));
        path
    }
}

/// The body of a GET request without a key to the host at this address, if the status is 200.
pub fn get(address: &str, path: &str) -> Option<String> {
    String::from_utf8(exchange(address, "GET", path, &[], b"")?).ok()
}

fn exchange(
    address: &str,
    method: &str,
    path: &str,
    headers: &[(&str, &str)],
    body: &[u8],
) -> Option<Vec<u8>> {
    let answer = ask(address, &Request { method, path, headers, body }, PATIENCE).ok()?;
    (answer.is_good() && answer.is_whole).then_some(answer.body)
}

/// Run a command to its end.
///
/// # Panics
/// If it cannot be started.
pub fn ended(command: &mut Command) -> Ended {
    command.output().unwrap_or_else(|error| panic!("cannot run the binary: {error}")).into()
}

impl Drop for Server {
    fn drop(&mut self) {
        // It may have ended by itself.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
