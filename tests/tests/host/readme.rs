//! The commands of the README print what it shows, and its figures are those of the manual.

use inquisitor_tests::peers::{free_port, wait_for};
use inquisitor_tests::{Need, needs, repository};

use crate::tutorials::use_port;
use crate::walkthrough::Walkthrough;

/// The path of the README, seen from the manual.
const README: &str = "../README.md";

fn read(page: &str) -> String {
    std::fs::read_to_string(repository().join("docs").join(page)).unwrap()
}

/// The text between the first `start` and the next `end`.
fn between<'t>(text: &'t str, start: &str, end: &str) -> &'t str {
    let (_, rest) = text.split_once(start).unwrap();
    rest.split_once(end).unwrap().0
}

#[test]
fn the_readme_leads_from_a_new_plugin_to_its_metric() {
    needs(&[Need::Curl, Need::Node]);
    let meter = free_port();
    let host = free_port();
    let mut page =
        Walkthrough::start(README, &[(":5025", format!(":{meter}")), (":8000", format!(":{host}"))]);
    use_port(&mut page, host);
    // `cargo xtask demo` ends with this command. The test kills the host, so its data must be in the test's folder.
    page.run("TMPDIR=$PWD inquisitor serve --demo &> demo.log &");

    page.follow_until("node simulator.mjs");
    for line in between(&read(README), "```ts\n", "```").lines() {
        page.run(&format!("grep -F '{line}' probe.ts"));
    }
    page.run(&format!("sed -i s/5025/{meter}/ probe.ts simulator.mjs"));

    page.follow_until("curl");
    wait_for(meter);
    page.wait_until(&format!("curl -fs http://127.0.0.1:{host}/ready"));

    let scrape = format!("curl -s http://127.0.0.1:{host}/v1/metrics");
    page.follow_until(&scrape);
    page.wait_until(&format!("{scrape} | grep '^inquisitor_reading.*supply'"));
    page.finish();
}

#[test]
fn the_readme_shows_what_check_prints() {
    let mut page = Walkthrough::start(README, &[]);
    page.skip_until("inquisitor example loggers");
    page.finish();
}

/// The tests of the chart run the tutorial's command in Kubernetes.
#[test]
fn the_readme_installs_the_chart_as_the_tutorial_does() {
    let readme = read(README);
    let tutorial = read("tutorials/kubernetes.md");
    assert_eq!(between(&readme, "\nhelm install ", "\n"), between(&tutorial, "\nhelm install ", "\n"));
}

#[test]
fn the_readme_has_the_figures_of_the_benchmarks() {
    let readme = read(README);
    let benchmarks = read("benchmarks.md");
    let table = between(&readme, "| What | Cost | Compared with |\n|---|---|---|\n", "\n\n");
    for row in table.lines() {
        let cells: Vec<&str> = row.split('|').map(str::trim).collect();
        let cost = cells[2];
        let (_, comparison) = cells[3].split_once(": ").unwrap();
        let is_measured = benchmarks.lines().any(|line| line.contains(cost) && line.contains(comparison));
        assert!(is_measured, "no line of docs/benchmarks.md has both figures of {row}");
    }
}
