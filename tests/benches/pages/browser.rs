//! Sends the requests that a browser and the scripts of the pages would send.

use std::time::{Duration, Instant};

use inquisitor_tests::Server;
use inquisitor_tests::http::{self, Answer, Request};
use inquisitor_tests::server::{API_KEY, PATIENCE};

pub(crate) struct Browser {
    address: String,
    cookie: String,
}

impl Browser {
    pub(crate) fn signed_in(server: &Server) -> Self {
        let address = server.url().trim_start_matches("http://").to_owned();
        let form = format!("key={API_KEY}");
        let request = Request { method: "POST", path: "/sign-in", headers: &[], body: form.as_bytes() };
        let answer = http::ask(&address, &request, PATIENCE).unwrap();
        Self { address, cookie: answer.header("set-cookie").unwrap().split(';').next().unwrap().to_owned() }
    }

    fn get(&self, path: &str, more: &[(&str, &str)]) -> Answer {
        let headers = [&[("cookie", self.cookie.as_str())], more].concat();
        let answer = http::ask(&self.address, &Request::get(path).with(&headers), PATIENCE).unwrap();
        assert_eq!(answer.status, 200, "{path}");
        answer
    }

    pub(crate) fn time(&self, path: &str) -> Duration {
        let began = Instant::now();
        self.get(path, &[("accept-encoding", "gzip")]);
        began.elapsed()
    }

    /// The bytes of a first visit.
    pub(crate) fn weight(&self, path: &str, chart: Option<&str>) -> usize {
        let page = String::from_utf8(self.get(path, &[]).body).unwrap();
        let assets: std::collections::BTreeSet<&str> =
            page.split('"').filter(|text| text.starts_with("/assets/")).collect();
        let all = assets.into_iter().chain([path]).chain(chart);
        all.map(|path| self.get(path, &[("accept-encoding", "gzip")]).body.len()).sum()
    }

    /// Keeps so many pages open, each at the pace that the host gives it. Returns the number of refreshes.
    ///
    /// The page of an inquiry refreshes only after an event. These refresh as if events never stopped, and hold no stream.
    pub(crate) fn keep_open(&self, path: &str, pages: usize, duration: Duration) -> usize {
        let end = Instant::now() + duration;
        let headers = [("accept-encoding", "gzip"), ("inquisitor-refresh", "1")];
        let page = || {
            let mut refreshes = 0;
            while let Some(left) = end.checked_duration_since(Instant::now()) {
                let pause = self.get(path, &headers).header("inquisitor-refresh").unwrap().parse().unwrap();
                if path != "/" {
                    self.get(&format!("{path}/chart.json?quantity=temperature"), &headers);
                }
                refreshes += 1;
                std::thread::sleep(Duration::from_millis(pause).min(left));
            }
            refreshes
        };
        std::thread::scope(|scope| {
            let open: Vec<_> = (0..pages).map(|_| scope.spawn(page)).collect();
            open.into_iter().map(|page| page.join().unwrap()).sum()
        })
    }
}
