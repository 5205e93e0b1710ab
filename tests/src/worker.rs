//! Workers of the real binary for a [`Cluster`].

use std::fs::File;
use std::path::PathBuf;
use std::process::{Child, Stdio};

use crate::cluster::{Cluster, free};
use crate::server::{API_KEY, ended, get};
use crate::{Ended, inquisitor};

/// The option with which members accept the workers of the tests.
pub const WORKER_SECRET: &str = "--worker-secret=the-secret-of-the-workers-in-tests";

/// A worker that is killed when it is dropped.
pub struct Worker {
    address: String,
    log: PathBuf,
    child: Child,
}

impl Worker {
    /// Start a worker, and wait until it is ready and the leader gives it steps.
    ///
    /// # Panics
    /// If that does not happen in time.
    pub fn start(cluster: &Cluster, name: &str, options: &[&str]) -> Self {
        let (address, log) = (free("127.0.0.1"), cluster.folder().join(format!("{name}.log")));
        let child = (cluster.program)()
            .args(["serve", "--role", "worker", WORKER_SECRET, "--http-listen", &address])
            .args(["--raft-node-id", name, "--raft-peers", &cluster.peers])
            .args(options)
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(File::create(&log).unwrap_or_else(|error| panic!("no log: {error}")))
            .spawn()
            .unwrap_or_else(|error| panic!("cannot run the binary: {error}"));
        let mut worker = Self { address, log, child };
        cluster.until("a worker that takes steps", || {
            assert!(matches!(worker.child.try_wait(), Ok(None)), "the worker has ended: {}", worker.log());
            get(&worker.address, "/ready")?;
            worker.run(["status"]).stdout.contains(&format!("worker/{name}:")).then_some(())
        });
        worker
    }

    /// The address of its API.
    pub fn address(&self) -> &str {
        &self.address
    }

    /// The id of its process.
    pub fn process(&self) -> u32 {
        self.child.id()
    }

    /// Its log.
    pub fn log(&self) -> String {
        std::fs::read_to_string(&self.log).unwrap_or_default()
    }

    /// Run a client command against this worker to its end.
    pub fn run<I: IntoIterator<Item = S>, S: AsRef<std::ffi::OsStr>>(&self, arguments: I) -> Ended {
        let mut command = inquisitor();
        command.env("INQUISITOR_SERVER", format!("http://{}", self.address)).env("INQUISITOR_KEY", API_KEY);
        ended(command.args(arguments))
    }

    /// Send SIGTERM, and wait for its end.
    ///
    /// # Panics
    /// If it ends with an error.
    pub fn stop(mut self) {
        crate::signal(&self.child, "TERM");
        assert!(self.child.wait().is_ok_and(|status| status.success()), "{}", self.log());
    }
}

impl Drop for Worker {
    fn drop(&mut self) {
        // It may have ended already.
        let _ = self.child.kill().and_then(|()| self.child.wait());
    }
}

/// The sum of the series that begin with `prefix`, at the host with this address. `None` if it does not answer.
pub fn metric(address: &str, prefix: &str) -> Option<f64> {
    let text = get(address, "/metrics")?;
    let series = text.lines().filter(|line| line.starts_with(prefix));
    series.map(|line| line.rsplit(' ').next()?.parse::<f64>().ok()).sum()
}
