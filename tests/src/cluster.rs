//! Hosts of the real binary that form a cluster: on loopback addresses, or each in its own place of a network whose
//! links can be cut.

use std::collections::BTreeSet;
use std::fs::File;
use std::net::{SocketAddr, TcpListener};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::{Mutex, PoisonError};

use serde_json::Value;

use crate::netns::Network;
use crate::polling::patiently;
use crate::server::{API_KEY, ended, get};
use crate::{Ended, binary, inquisitor, plugin, released, settle};

/// The secret with which members authenticate each other.
const SECRET: &str = "the-secret-of-the-cluster-in-tests";

/// Ports of members that have their own address.
const HTTP_PORT: u16 = 8000;
const RAFT_PORT: u16 = 4321;

/// The members of a cluster. They end with the test.
pub struct Cluster {
    folder: Folder,
    network: Option<Network>,
    members: Vec<Member>,
    pub(crate) peers: String,
    /// The binary of members on loopback addresses.
    pub(crate) program: fn() -> Command,
    /// Additional options of the members.
    options: Vec<String>,
}

/// The folder for the members' data and logs.
enum Folder {
    Temporary(tempfile::TempDir),
    Kept(PathBuf),
}

struct Member {
    name: String,
    http: String,
    raft: String,
    child: Option<Child>,
}

impl Cluster {
    /// Start `size` members and wait until all of them are ready.
    ///
    /// # Panics
    /// If they do not become ready.
    pub fn start(size: usize) -> Self {
        Self::prepare(size).started()
    }

    /// Like [`Cluster::start`], with the release binary and more options: for benchmarks.
    ///
    /// # Panics
    /// If the binary was not built, or the members do not become ready.
    pub fn release(size: usize, options: &[&str]) -> Self {
        let mut cluster = Self::prepare(size);
        cluster.program = released;
        cluster.options = options.iter().map(|option| (*option).to_owned()).collect();
        cluster.started()
    }

    /// Start all members and wait until they are ready.
    #[must_use]
    pub fn started(mut self) -> Self {
        for member in 0..self.members.len() {
            self.start_member(member);
        }
        for member in 0..self.members.len() {
            self.until_ready(member);
        }
        self
    }

    /// A cluster of `size` members, none of them started.
    ///
    /// # Panics
    /// If the machine has no free ports.
    pub fn prepare(size: usize) -> Self {
        let folder = tempfile::tempdir().unwrap_or_else(|error| panic!("no temporary folder: {error}"));
        let mut cluster = Self::on_loopback(Folder::Temporary(folder), size);
        // A follower must store entries within a fifth of this time. The default is too short on a busy machine.
        cluster.add_option("--raft-election-timeout=1s");
        cluster
    }

    /// Like [`Cluster::prepare`], in this folder, which is kept after the test.
    ///
    /// # Panics
    /// If the machine has no free ports.
    pub fn prepare_in(folder: &Path, size: usize) -> Self {
        Self::on_loopback(Folder::Kept(folder.to_owned()), size)
    }

    fn on_loopback(folder: Folder, size: usize) -> Self {
        let members: Vec<Member> = (0..size)
            .map(|number| {
                let host = format!("127.0.0.{}", number + 2);
                Member { name: member_name(number), http: free(&host), raft: free(&host), child: None }
            })
            .collect();
        let peers: Vec<String> =
            members.iter().map(|member| format!("{}={}", member.name, member.raft)).collect();
        let (program, options) = (inquisitor as fn() -> Command, Vec::new());
        Self { folder, network: None, members, peers: peers.join(","), program, options }
    }

    /// A cluster in this network, with `size` members that know each other by name (`host-0` and so on). None of them
    /// is started. The folder is kept after the test.
    ///
    /// # Panics
    /// If these places exist already or cannot be created.
    pub fn prepare_on(mut network: Network, folder: &Path, size: usize) -> Self {
        let mut hosts = String::new();
        let mut members = Vec::new();
        for number in 0..size {
            let name = member_name(number);
            let address = network.add(&name);
            hosts.push_str(&format!("{address} {name}\n"));
            let (http, raft) = (format!("{address}:{HTTP_PORT}"), format!("{address}:{RAFT_PORT}"));
            members.push(Member { name, http, raft, child: None });
        }
        for member in &members {
            network.set_hosts(&member.name, &hosts);
        }
        let peers: Vec<String> =
            members.iter().map(|member| format!("{}:{RAFT_PORT}", member.name)).collect();
        Self {
            folder: Folder::Kept(folder.to_owned()),
            network: Some(network),
            members,
            peers: peers.join(","),
            program: inquisitor,
            options: Vec::new(),
        }
    }

    /// Start members with this binary from now on.
    pub fn use_program(&mut self, program: fn() -> Command) {
        self.program = program;
    }

    /// Start members with one more option.
    pub fn add_option(&mut self, option: &str) {
        self.options.push(option.to_owned());
    }

    /// Start a member with the data that are in its folder.
    ///
    /// # Panics
    /// If the binary cannot be run.
    pub fn start_member(&mut self, number: usize) {
        self.start_member_with(number, &[]);
    }

    /// Like [`Cluster::start_member`], with options that only this member gets.
    ///
    /// # Panics
    /// If the binary cannot be run.
    pub fn start_member_with(&mut self, number: usize, options: &[&str]) {
        let folder = self.member_folder(number);
        std::fs::create_dir_all(&folder).unwrap_or_else(|error| panic!("no folder: {error}"));
        let log = File::options()
            .create(true)
            .append(true)
            .open(folder.join("log"))
            .unwrap_or_else(|error| panic!("no log: {error}"));
        let echo = plugin("echo");
        let member = &mut self.members[number];
        let mut command = match &self.network {
            Some(network) => {
                let mut command = network.command(&member.name, binary());
                settle(&mut command);
                command
            }
            None => (self.program)(),
        };
        let child = command
            .args(["serve", "--http-listen", &member.http, "--raft-listen", &member.raft])
            .args(["--raft-node-id", &member.name, "--raft-peers", &self.peers])
            .arg("--data-dir")
            .arg(folder.join("data"))
            .arg("--plugin-dir")
            .arg(echo.parent().unwrap_or(Path::new(".")))
            .args(&self.options)
            .args(options)
            .env("API_KEY", API_KEY)
            .env("CLUSTER_SECRET", SECRET)
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(log)
            .spawn()
            .unwrap_or_else(|error| panic!("cannot run the binary: {error}"));
        member.child = Some(child);
    }

    /// Wait until a member is ready.
    ///
    /// # Panics
    /// If it does not become ready in time.
    pub fn until_ready(&self, number: usize) {
        self.until("a member that is ready", || get(&self.members[number].http, "/ready").map(|_| ()));
    }

    /// Repeat `ask` until it returns something.
    ///
    /// # Panics
    /// If it returns nothing in time. The message contains the members' logs.
    pub fn until<T>(&self, what: &str, ask: impl FnMut() -> Option<T>) -> T {
        patiently(ask).unwrap_or_else(|| {
            let logs: Vec<String> = (0..self.members.len()).map(|number| self.log(number)).collect();
            panic!("{what} did not come; the members' logs:\n{}", logs.join("\n\n"))
        })
    }

    /// Kill a member without warning.
    ///
    /// # Panics
    /// If it cannot be killed.
    pub fn kill(&mut self, number: usize) {
        if let Some(mut child) = self.members[number].child.take() {
            child.kill().and_then(|()| child.wait()).unwrap_or_else(|error| panic!("cannot kill: {error}"));
        }
    }

    /// Send a member a signal, as `STOP`.
    ///
    /// # Panics
    /// If it does not run, or the signal cannot be sent.
    pub fn signal(&self, number: usize, name: &str) {
        let child = self.members[number].child.as_ref();
        let child = child.unwrap_or_else(|| panic!("{} does not run", self.members[number].name));
        crate::signal(child, name);
    }

    /// Ask a member to stop, and wait for its end.
    ///
    /// # Panics
    /// If it does not end in time, or ends with an error.
    pub fn stop(&mut self, number: usize) {
        if !self.runs(number) {
            return;
        }
        self.signal(number, "TERM");
        self.until_stopped(number);
    }

    /// Waits until a member that was asked to stop has ended.
    ///
    /// # Panics
    /// If it does not end, or ends with an error.
    pub fn until_stopped(&mut self, number: usize) {
        let Some(mut child) = self.members[number].child.take() else { return };
        let status = self.until("the end of a member", || child.try_wait().ok().flatten());
        assert!(status.success(), "{status}; {}", self.log(number));
    }

    /// Whether a member was started and has been neither killed nor stopped.
    pub fn runs(&self, number: usize) -> bool {
        self.members[number].child.is_some()
    }

    /// The exit status of a member that ended by itself.
    pub fn ended_by_itself(&mut self, number: usize) -> Option<ExitStatus> {
        self.members[number].child.as_mut()?.try_wait().ok().flatten()
    }

    /// The network of the members; `None` if they are on loopback addresses.
    pub fn network(&mut self) -> Option<&mut Network> {
        self.network.as_mut()
    }

    /// The number of members, whether they run or not.
    pub fn size(&self) -> usize {
        self.members.len()
    }

    /// The id of a member's process; `None` if it does not run.
    pub fn process(&self, number: usize) -> Option<u32> {
        self.members[number].child.as_ref().map(Child::id)
    }

    /// A member's name.
    pub fn name(&self, number: usize) -> &str {
        &self.members[number].name
    }

    /// Delete a member's data, as if its disk was lost. The member must not run.
    ///
    /// # Panics
    /// If the data cannot be removed.
    pub fn lose_disk(&self, number: usize) {
        std::fs::remove_dir_all(self.member_folder(number).join("data"))
            .unwrap_or_else(|error| panic!("cannot remove the data: {error}"));
    }

    /// A member's Raft status; `None` if it does not answer.
    pub fn status(&self, number: usize) -> Option<Value> {
        serde_json::from_str(&get(&self.members[number].http, "/raft/status")?).ok()
    }

    /// The number of the leader. Waits until a running member reports that it leads.
    ///
    /// # Panics
    /// If no member leads in time.
    pub fn leader(&self) -> usize {
        self.until("a leader", || {
            (0..self.members.len()).find(|number| {
                self.members[*number].child.is_some()
                    && self.status(*number).is_some_and(|status| status["role"] == "leader")
            })
        })
    }

    /// The address of a member's API, as `127.0.0.2:41234`.
    pub fn address(&self, number: usize) -> &str {
        &self.members[number].http
    }

    /// The address of a member's Raft port.
    pub fn raft_address(&self, number: usize) -> &str {
        &self.members[number].raft
    }

    /// Run a client command against this member to its end.
    ///
    /// # Panics
    /// If it cannot be started.
    pub fn run<I: IntoIterator<Item = S>, S: AsRef<std::ffi::OsStr>>(
        &self,
        number: usize,
        arguments: I,
    ) -> Ended {
        let mut command = inquisitor();
        command
            .env("INQUISITOR_SERVER", format!("http://{}", self.members[number].http))
            .env("INQUISITOR_KEY", API_KEY)
            .env("XDG_CONFIG_HOME", self.folder().join("config"));
        ended(command.args(arguments))
    }

    /// Wait until this member reports a finding for each of these inquiries.
    ///
    /// # Panics
    /// If one of them has no finding in time.
    pub fn until_concluded(&self, number: usize, ids: &[String]) {
        self.until("the end of every inquiry", || {
            let listed = self.run(number, ["inquiry", "list", "--all", "-o", "json"]);
            let listed: Value = serde_json::from_str(&listed.stdout).ok()?;
            let concluded: BTreeSet<&str> = listed
                .as_array()?
                .iter()
                .filter(|inquiry| inquiry["status"] == "concluded")
                .filter_map(|inquiry| inquiry["id"].as_str())
                .collect();
            ids.iter().all(|id| concluded.contains(id.as_str())).then_some(())
        });
    }

    /// The common folder of all members.
    pub fn folder(&self) -> &Path {
        match &self.folder {
            Folder::Temporary(folder) => folder.path(),
            Folder::Kept(folder) => folder,
        }
    }

    /// The log of a member.
    pub fn log(&self, number: usize) -> String {
        std::fs::read_to_string(self.member_folder(number).join("log")).unwrap_or_default()
    }

    /// A member's own folder. Its data directory is `data` in it.
    pub fn member_folder(&self, number: usize) -> PathBuf {
        self.folder().join(format!("member-{number}"))
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        for number in 0..self.members.len() {
            self.kill(number);
        }
    }
}

fn member_name(number: usize) -> String {
    format!("host-{number}")
}

/// An address with a port that is free at the moment, and that no earlier call has returned.
pub(crate) fn free(host: &str) -> String {
    // The system may offer a port again before its member has bound it.
    static RETURNED: Mutex<BTreeSet<SocketAddr>> = Mutex::new(BTreeSet::new());
    loop {
        let listener = TcpListener::bind((host, 0)).unwrap_or_else(|error| panic!("no free port: {error}"));
        let address = listener.local_addr().unwrap_or_else(|error| panic!("no address: {error}"));
        if RETURNED.lock().unwrap_or_else(PoisonError::into_inner).insert(address) {
            return address.to_string();
        }
    }
}
