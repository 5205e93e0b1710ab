//! A host, the ways to call it, and what each call costs.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use inquisitor_tests::http::{Answer, Request, ask};
use inquisitor_tests::server::{API_KEY, Server};
use inquisitor_tests::usage::{forget_peak, peak_mib, processor_time, processor_time_of_children};
use serde_json::Value;

/// A feature that takes longer has failed.
const PATIENCE: Duration = Duration::from_secs(60);
const OPTIONS: [&str; 2] = ["--max-memory=2GiB", "--raft-node-id=local"];

/// The result of a call, or why it has failed.
pub(crate) type Outcome<T = ()> = Result<T, String>;

pub(crate) struct Cost {
    /// The processor time of the host and of the command.
    pub(crate) processor: Duration,
    pub(crate) wait: Duration,
    pub(crate) peak_mib: f64,
    pub(crate) problem: Option<String>,
}

pub(crate) struct Host {
    pub(crate) server: Server,
    cookie: String,
    /// The cost of each feature so far, by its name.
    pub(crate) costs: Vec<(String, Cost)>,
    /// The features that were costly at a larger size.
    pub(crate) costly: BTreeSet<String>,
}

impl Host {
    pub(crate) fn start(costly: BTreeSet<String>) -> Self {
        let server = Server::release(&inquisitor_tests::target(), &OPTIONS);
        let mut host = Self { server, cookie: String::new(), costs: Vec::new(), costly };
        host.command("tenant set default --allow-http 127.0.0.1:*").unwrap();
        let signed_in = host.ask("POST", "/sign-in", &[], format!("key={API_KEY}").as_bytes()).unwrap();
        signed_in.header("set-cookie").unwrap().split(';').next().unwrap().clone_into(&mut host.cookie);
        host
    }

    /// Restarts the host, and measures it until `is_back` returns.
    pub(crate) fn restart(self, is_back: impl FnOnce(&Self) -> Outcome) -> Self {
        let folder = self.server.stop("TERM");
        let began = Instant::now();
        let mut host = Self { server: Server::release_on(folder, &OPTIONS), ..self };
        let problem = is_back(&host).err();
        let process = host.server.process();
        let processor = Duration::from_secs_f64(processor_time(process));
        let cost = Cost { processor, wait: began.elapsed(), peak_mib: peak_mib(process), problem };
        host.costs.push(("restart".to_owned(), cost));
        host
    }

    pub(crate) fn measure(&mut self, feature: &str, work: impl FnOnce(&Self) -> Outcome) {
        let process = self.server.process();
        let used = || processor_time(process) + processor_time_of_children();
        forget_peak(process);
        let before = used();
        let began = Instant::now();
        let problem = work(self).err();
        let wait = began.elapsed();
        let processor = Duration::from_secs_f64(used() - before);
        self.costs.push((feature.to_owned(), Cost { processor, wait, peak_mib: peak_mib(process), problem }));
    }

    fn ask(&self, method: &str, path: &str, headers: &[(&str, &str)], body: &[u8]) -> Outcome<Answer> {
        let request = Request { method, path, headers, body };
        let answer = ask(self.server.url().trim_start_matches("http://"), &request, PATIENCE);
        match answer.map_err(|error| error.to_string())? {
            answer if answer.status < 400 => Ok(answer),
            answer => Err(format!("{} {:.200}", answer.status, String::from_utf8_lossy(&answer.body))),
        }
    }

    pub(crate) fn send(&self, method: &str, path: &str, content_type: &str, body: &[u8]) -> Outcome<Value> {
        let headers = [("X-Inquisitor-Key", API_KEY), ("Content-Type", content_type)];
        Ok(self.ask(method, path, &headers, body)?.json())
    }

    pub(crate) fn get(&self, path: &str) -> Outcome<Value> {
        self.send("GET", path, "", b"")
    }

    pub(crate) fn post(&self, path: &str, body: &Value) -> Outcome<Value> {
        self.send("POST", path, "application/json", body.to_string().as_bytes())
    }

    pub(crate) fn page(&self, path: &str) -> Outcome {
        self.ask("GET", path, &[("Cookie", &self.cookie), ("Accept-Encoding", "gzip")], b"").map(drop)
    }

    /// Runs the command in the host's folder.
    pub(crate) fn command(&self, arguments: &str) -> Outcome {
        let mut command = self.server.client();
        let ended = command.args(arguments.split(' ')).current_dir(self.server.folder()).output().unwrap();
        // The exit codes 3 and 4 tell a verdict.
        match ended.status.code() {
            Some(0 | 3 | 4) => Ok(()),
            _ => Err(String::from_utf8_lossy(&ended.stderr).replace('\n', " ")),
        }
    }

    /// Asks ever more rarely, so that asking is a small part of the cost.
    pub(crate) fn until(&self, what: &str, is_done: impl Fn() -> Outcome<bool>) -> Outcome {
        let began = Instant::now();
        while !is_done()? {
            if began.elapsed() > PATIENCE {
                return Err(format!("waited in vain for {what}"));
            }
            std::thread::sleep(Duration::from_millis(20) + began.elapsed() / 4);
        }
        Ok(())
    }
}
