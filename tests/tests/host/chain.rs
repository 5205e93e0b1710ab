//! A chain of buildings is set up from one manifest and one list, and is seen in one view and one report.

use std::fmt::Write as _;
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;

use inquisitor_tests::server::{Server, ended};
use inquisitor_tests::{Ended, run};
use serde_json::{Value, json};

const TEMPLATE: &str = r#"id: fridges
name: Fridges
sites: business=pharmacy
instruments:
  - type: json
    id: fridge
    probeInterval: 1s
    parameters:
      url: "http://{{gateway}}/{{site}}"
      values: [{ value: /t, quantity: temperature, unit: Cel, accuracy: 0.2 }]
    capabilities: { http: ["{{gateway}}"] }
requirements:
  - { quantity: temperature, unit: Cel, min: 2, max: "{{limit}}", max_gap: 10min }
alarms: { notify: [{ receiver: on-call }] }
"#;

/// Starts a server that answers 5 °C to every request, and returns its address.
fn gateway() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    std::thread::spawn(move || {
        for mut connection in listener.incoming().flatten() {
            BufReader::new(&connection)
                .lines()
                .map_while(Result::ok)
                .take_while(|line| !line.is_empty())
                .for_each(drop);
            let _ = connection
                .write_all(b"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 7\r\n\r\n{\"t\":5}");
        }
    });
    address
}

fn succeeds(ended: Ended) -> Ended {
    assert_eq!(ended.code, 0, "{}\n{}", ended.stdout, ended.stderr);
    ended
}

struct Chain {
    centre: Server,
    gateway: String,
}

impl Chain {
    fn new() -> Self {
        let chain = Self { centre: Server::start(), gateway: gateway() };
        succeeds(chain.run(&format!("tenant set default --allow-http {}", chain.gateway)));
        chain
            .centre
            .file("receiver.yaml", &format!("{{ type: webhook, url: 'http://{}/told' }}", chain.gateway));
        succeeds(chain.run("receiver set on-call receiver.yaml"));
        chain
    }

    fn run(&self, line: &str) -> Ended {
        ended(self.centre.client().current_dir(self.centre.folder()).args(line.split(' ')))
    }

    fn apply(&self, manifest: &str, options: &str) -> Ended {
        self.centre.file("fridges.yaml", manifest);
        self.run(format!("apply fridges.yaml {options}").trim_end())
    }

    /// Adds pharmacies `p1`, `p2` and so on. The first has a limit that its fridge exceeds, and is alone in its region.
    fn add_sites(&self, count: usize) -> Value {
        let mut list = "site,labels.business,labels.region,gateway,limit\n".to_owned();
        for number in 1..=count {
            let (region, limit) = if number == 1 { ("west", 4) } else { ("east", 8) };
            writeln!(list, "p{number},pharmacy,{region},{},{limit}", self.gateway).unwrap();
        }
        self.centre.file("sites.csv", &list);
        succeeds(self.run("site add --list sites.csv --receiver on-call -o json")).json()
    }

    fn site(&self, name: &str) -> Value {
        let sites = self.run("site list -o json").json();
        sites["items"].as_array().unwrap().iter().find(|site| site["name"] == name).unwrap().clone()
    }
}

#[test]
fn one_manifest_reaches_twenty_sites_and_each_that_is_added_later() {
    let chain = Chain::new();
    assert!(succeeds(chain.apply(TEMPLATE, "")).stderr.contains("selects no site yet"));
    let lines = chain.add_sites(20);
    assert!(lines["p20"]["join"].as_str().unwrap().ends_with(&format!(",http={}", chain.gateway)));
    assert_eq!(chain.site("p20")["watches"], json!(["fridges-p20"]));
    assert_eq!(succeeds(chain.apply(TEMPLATE, "")).stderr.matches(": unchanged").count(), 20);

    let mistaken = chain.apply(&TEMPLATE.replace("max_gap", "max_gapp"), "");
    assert!(mistaken.code == 1 && mistaken.stderr.contains("fridges.yaml:13:"), "{}", mistaken.stderr);
    let colder = TEMPLATE.replace("min: 2", "min: 1");
    assert_eq!(succeeds(chain.apply(&colder, "--dry-run")).stderr.matches("would be replaced").count(), 20);
    assert_eq!(succeeds(chain.apply(&colder, "")).stderr.matches(": replaced").count(), 20);

    let lacking = chain.run("site add late --label business=pharmacy --value limit=7");
    assert!(lacking.code == 1 && lacking.stderr.contains("has no value `gateway`"), "{}", lacking.stderr);
    assert!(chain.run("site list").stderr.contains("the template `fridges` is not applied"));
    assert_eq!(chain.apply(&colder, "").stdout.trim(), "applied at 20 of 21 sites");
    succeeds(chain.run(&format!("site set late --value gateway={}", chain.gateway)));
    assert_eq!(chain.site("late")["template_problems"], json!([]));
    assert!(chain.run("inquiry manifest fridges-late").stdout.contains("min: 1"));

    let relabelled = succeeds(chain.run("site set late --label business=depot"));
    assert!(relabelled.stderr.contains("its watch goes on"), "{}", relabelled.stderr);
    succeeds(chain.run("site remove-template fridges"));
    assert_eq!(chain.site("late")["watches"], json!(["fridges-late"]));
}

#[test]
fn buildings_that_run_their_lines_are_in_one_view_and_one_report() {
    let chain = Chain::new();
    let centre = &chain.centre;
    succeeds(chain.apply(TEMPLATE, ""));
    let lines = chain.add_sites(3);
    let sites = ["p1", "p2"].map(|name| Server::with(&["--join", lines[name]["join"].as_str().unwrap()]));
    centre.until("the alarm, the verdict and the receiver", || {
        let (warm, cold) = (chain.site("p1"), chain.site("p2"));
        let has_readings = chain.run("inquiry readings fridges-p2 -o json").json()[2].is_object();
        let is_done = warm["open_alarms"] == 1 && warm["verdicts"]["fridges-p1"] == "FALSIFIED";
        (is_done && has_readings && cold["report"]["receivers"] == json!(["on-call"])).then_some(())
    });
    let again = chain.add_sites(4);
    assert_eq!(
        ["p1", "p2", "p3", "p4"].map(|name| again[name]["join"].is_string()),
        [false, false, true, true]
    );
    succeeds(chain.run("site set p4 --label business=depot --label region=south"));
    let listed = chain.run("site list").stdout;
    assert!(listed.lines().nth(1).unwrap().contains("p1"), "{listed}");

    let key = succeeds(chain.run("key create east --role responder --labels region=east -o json")).json();
    let as_east = |line: &str| {
        ended(centre.client().env("INQUISITOR_KEY", key["secret"].as_str().unwrap()).args(line.split(' ')))
    };
    let seen = succeeds(as_east("site list -o json")).json();
    assert_eq!(
        Vec::from_iter(seen["items"].as_array().unwrap().iter().map(|site| &site["name"])),
        ["p2", "p3"]
    );
    succeeds(as_east("inquiry show fridges-p2"));
    assert_eq!(as_east("inquiry show fridges-p1").code, 1);
    assert!(!as_east("report --labels business=pharmacy").stdout.contains("p1"));

    let report = chain.run("report --labels business=pharmacy --from 1h --output json -o chain.pdf");
    let rows = Vec::from_iter(
        report.json()["watches"].as_array().unwrap().iter().map(|row| json!([row["id"], row["verdict"]])),
    );
    let expected =
        json!([["fridges-p1", "FALSIFIED"], ["fridges-p3", "INCONCLUSIVE"], ["fridges-p2", "VERIFIED"]]);
    assert_eq!((report.code, json!(rows)), (4, expected));
    assert!(std::fs::read(centre.folder().join("chain.pdf")).unwrap().starts_with(b"%PDF"));

    // The range has an edit. No site has sealed its quarter of an hour yet.
    succeeds(chain.apply(&TEMPLATE.replace("min: 2", "min: 1"), ""));
    succeeds(chain.run("site set p1 --value limit=9"));
    let row = &chain.run("report --labels site=p1 --output json").json()["watches"][0];
    let words = format!("{} {}", row["answer"], row["reasons"]);
    assert!(words.contains("above 4") && !words.to_lowercase().contains("conforms"), "{words}");
    assert_eq!(chain.run("report fridges-p1 --from 1h --proof -o p1.pdf").code, 4);
    let pdf = centre.folder().join("p1.pdf");
    let verified = succeeds(run(["verify", pdf.to_str().unwrap()]));
    assert!(verified.stdout.contains("AGREES: FALSIFIED"), "{}", verified.stdout);
    let other_key = succeeds(sites[1].run(["ledger", "key"])).stdout;
    assert_ne!(run(["verify", pdf.to_str().unwrap(), "--site-key", other_key.trim()]).code, 0);

    assert_eq!(chain.run("receiver remove on-call").code, 1);
    succeeds(chain.run("site set p2 --receiver"));
    centre.until("the site to drop the receiver", || {
        (chain.site("p2")["report"]["receivers"] == json!([])).then_some(())
    });
}
