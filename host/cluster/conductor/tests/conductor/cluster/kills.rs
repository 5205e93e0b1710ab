//! Tests that a member recovers the cluster's state after being killed at any step of its disk work. It is
//! killed while it installs or makes a snapshot, while its log is purged, and while it starts after an
//! earlier kill.
//!
//! The member runs in a child process, which is killed after a chosen time. `strace` delays each system call
//! that changes the disk durably. So these calls take most of the time, and each is equally likely to be the
//! last one. The product needs no test hooks for this.

use std::collections::HashMap;
use std::io::{BufRead as _, BufReader, Error};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::Duration;

use inquisitor_conductor::{Address, Conductor, RaftStatus, Resolver, Resolving};
use inquisitor_testing::{Need, needs};
use rustix::process::{Pid, Signal, getpid, kill_process};
use tokio::sync::mpsc;

use super::harness::{Cluster, THREE, soon};

/// The environment variable that gives the member process its data directory and the addresses of the other
/// members, as JSON. Only the test sets it.
const MEMBER: &str = "INQUISITOR_TEST_MEMBER";
/// The environment variable that sets how many times the member is killed. The default is ten.
const KILLS: &str = "INQUISITOR_KILLS";
const NAME: &str = "c";

/// The system calls that durably write something to the disk, or remove something from it.
const STEPS: &str = "fdatasync,fsync,rename,renameat,renameat2,unlink,unlinkat,ftruncate,fallocate";
/// The delay that is added to each of the system calls in [`STEPS`].
const STEP: Duration = Duration::from_millis(5);
/// How long the member needs to start and to install a snapshot, on an idle machine.
const WORK: Duration = Duration::from_millis(600);

/// The addresses of the other members, by name.
struct Others(HashMap<String, SocketAddr>);

impl Resolver for Others {
    fn resolve<'a>(&'a self, address: &'a Address) -> Resolving<'a> {
        let name = address.host().strip_suffix(".test").unwrap_or_default();
        let found = self.0.get(name).map(|address| vec![*address]);
        Box::pin(async move { found.ok_or_else(|| Error::other("no host of the tests")) })
    }
}

/// The body of the member process that the test kills. It prints the address that it listens on and the state
/// that it has applied. Does nothing when run as an ordinary test.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "child process: other tests start it"]
async fn member_process() {
    let Ok(others) = std::env::var(MEMBER) else { return };
    let (data, others, until): (PathBuf, HashMap<String, SocketAddr>, Option<Duration>) =
        serde_json::from_str(&others).unwrap();
    if let Some(until) = until {
        std::thread::spawn(move || {
            std::thread::sleep(until);
            kill_process(getpid(), Signal::KILL)
        });
    }
    let mut config = Cluster::new(&THREE).with_snapshots(SNAPSHOT_EVERY).config(NAME);
    config.data_dir = data;
    config.cluster.as_mut().unwrap().resolver = Arc::new(Others(others));
    let member = Conductor::open(config).await.unwrap();
    println!("\nlistens {} {}", member.peer_address().unwrap(), std::process::id());
    loop {
        println!("\n{}", state(&member.status().await.unwrap()));
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

/// The number of log entries between snapshots. More than this are appended while the member is away, so that
/// it needs a snapshot.
const SNAPSHOT_EVERY: u64 = 10;

fn state(status: &RaftStatus) -> String {
    format!("applied {:?} {}", status.applied_index, status.state_hash)
}

struct Process {
    lines: mpsc::UnboundedReceiver<String>,
    id: Option<Pid>,
}

impl Process {
    /// Starts the member process. If `until` is given, the process is killed after that time.
    async fn start(cluster: &mut Cluster, until: Option<Duration>) -> Self {
        let others: HashMap<&str, SocketAddr> =
            ["a", "b"].into_iter().map(|other| (other, cluster.net.address(NAME, other))).collect();
        let data = cluster.config(NAME).data_dir;
        let test = std::env::current_exe().unwrap();
        let mut command = match until {
            None => Command::new(test),
            Some(_) => {
                let mut strace = Command::new(Need::Strace.program());
                let inject = format!("inject={STEPS}:delay_exit={}", STEP.as_micros());
                strace.args(["-f", "--seccomp-bpf", "-qq", "-o", "/dev/null", "-e"]);
                strace.arg(format!("trace={STEPS}")).args(["-e", &inject]).arg(test);
                strace
            }
        };
        command.args([
            "cluster::kills::member_process",
            "--ignored",
            "--exact",
            "--nocapture",
            "--test-threads=1",
        ]);
        command.env(MEMBER, serde_json::to_string(&(data, others, until)).unwrap());
        let mut child = command.stdout(Stdio::piped()).spawn().unwrap();
        let (said, lines) = mpsc::unbounded_channel();
        std::thread::spawn(move || {
            let out = BufReader::new(child.stdout.take().unwrap());
            for line in out.lines().map_while(Result::ok) {
                let _ = said.send(line);
            }
            // The channel closes only after the process has ended, so its files are free by then.
            let _ = child.wait();
        });
        let mut process = Self { lines, id: None };
        let listens = process.line("listens ").await;
        if let Some((address, id)) = listens.as_deref().and_then(|listens| listens.split_once(' ')) {
            cluster.net.listens(NAME, address.parse().unwrap());
            process.id = Pid::from_raw(id.parse().unwrap());
        }
        process
    }

    /// Reads output until a line starts with `begin`, and returns the rest of that line. Returns `None` if
    /// the process ends first.
    async fn line(&mut self, begin: &str) -> Option<String> {
        loop {
            let line = soon("a line of the member", self.lines.recv()).await?;
            assert!(!line.contains("panicked"), "{line}");
            if let Some(rest) = line.strip_prefix(begin) {
                return Some(rest.to_owned());
            }
        }
    }

    /// Waits until the member has the same state as the others. Returns false if its process ends first.
    async fn agrees(&mut self, cluster: &Cluster) -> bool {
        while let Some(applied) = self.line("applied ").await {
            if format!("applied {applied}") == state(&cluster.status("a").await) {
                return true;
            }
        }
        false
    }

    async fn kill(mut self) {
        self.signal();
        while self.line("").await.is_some() {}
    }

    fn signal(&mut self) {
        if let Some(id) = self.id.take() {
            // The process may already have exited.
            let _ = kill_process(id, Signal::KILL);
        }
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.signal();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_that_is_killed_at_any_step_comes_back() {
    needs(&[Need::Strace]);
    let kills: u64 = std::env::var(KILLS).map_or(10, |kills| kills.parse().unwrap());
    let mut cluster = Cluster::new(&THREE).with_snapshots(SNAPSHOT_EVERY);
    cluster.start("a").await;
    cluster.start("b").await;
    let mut process = Process::start(&mut cluster, None).await;
    cluster.formed().await;
    let mut amid_work = 0;
    for number in 0..kills {
        process.kill().await;
        let had = cluster.status("a").await.applied_index;
        // Keep submitting, because a snapshot is started only when another entry arrives.
        soon("what it lacks is purged", async {
            for inquiry in 0.. {
                let others = ["a", "b"].map(|name| cluster.status(name));
                if futures::future::join_all(others).await.iter().all(|one| one.purged_index > had) {
                    break;
                }
                cluster.submit("a", &format!("{number}-{inquiry}")).await;
            }
        })
        .await;
        // Multiples of the golden ratio spread the kill times evenly over `WORK`, for any number of kills.
        let until = WORK.mul_f64((number as f64 * 0.618).fract());
        let mut killed = Process::start(&mut cluster, Some(until)).await;
        amid_work += u64::from(!killed.agrees(&cluster).await);
        killed.kill().await;

        process = Process::start(&mut cluster, None).await;
        assert!(process.agrees(&cluster).await, "it does not start after a kill at {until:?}");
    }
    println!("{kills} kills, {amid_work} of them before the member had caught up");
    assert!(amid_work > kills / 4, "{amid_work} of {kills}");
    process.kill().await;
    cluster.agree().await;
}
