//! `inquisitor inquiry units`: the results of one procedure over all units that it has tested.

use inquisitor_api_types::units::YieldReport;
use inquisitor_client::Client;
use inquisitor_model::format::{significant, unit};
use reqwest::Method;

use crate::args::Global;
use crate::args::inquiry::Units;
use crate::print;
use crate::table::{Table, fields};

pub(super) async fn run(global: &Global, client: &Client, args: &Units) -> anyhow::Result<()> {
    let given = [("tenant", &args.tenant), ("unit", &args.unit)];
    let query: Vec<(&str, String)> =
        given.into_iter().filter_map(|(name, value)| Some((name, value.clone()?))).collect();
    if args.csv {
        let request = client.request(Method::GET, &["v1", "procedures", &args.manifest, "units"], &query)?;
        return print::strangers(&client.whole(client.open(&request).await?).await?);
    }
    let answer = client.get(&["v1", "procedures", &args.manifest, "yield"], &query).await?;
    print::result(global.output, &answer.value, || Ok(described(&answer.typed()?)))
}

fn described(report: &YieldReport) -> String {
    let YieldReport { units, passed, failed, undecided, runs, aborted_runs, untested, .. } = report;
    let share = |part: usize| match (1000 * part).checked_div(*units) {
        Some(permille) => format!("{} % ({part} of {units})", permille as f64 / 10.0),
        None => String::new(),
    };
    let head = fields(&[
        (
            "units",
            format!("{passed} passed, {failed} failed, {undecided} undecided, {untested} only aborted"),
        ),
        ("identified by", report.unit_input.clone().unwrap_or_default()),
        ("first-pass yield", share(report.passed_first)),
        ("final yield", share(*passed)),
        ("runs", format!("{runs}, of which {aborted_runs} were aborted and do not count")),
        (
            "left out",
            if report.truncated { "older runs or further checks".to_owned() } else { String::new() },
        ),
    ]);
    let number =
        |value: Option<f64>, digits| value.map(|value| significant(value, digits)).unwrap_or_default();
    let mut table = Table::new(&["check", "conforming", "min", "max", "mean", "deviation", "unit", "cpk"]);
    for check in &report.checks {
        table.row([
            &check.name,
            &format!("{} of {}", check.conforming, check.units),
            &number(check.min, 8),
            &number(check.max, 8),
            &number(check.mean, 6),
            &number(check.standard_deviation, 2),
            &unit(&check.unit),
            &number(check.cpk, 3),
        ]);
    }
    format!("{head}\n{}", table.text("no checks"))
}
