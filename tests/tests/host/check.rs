//! `inquisitor check`: from exports and limits to a finding.

mod advice;
mod answer;
mod columns;
mod generated;
mod guesses;
mod layouts;
mod loggers;
mod report;

use inquisitor_tests::server::{API_KEY, Server, ended};
use inquisitor_tests::{Ended, inquisitor};
use inquisitor_values::Timestamp;
use serde_json::Value;

const FRIDGE: &str = "--min 2 --max 8 --unit °C --accuracy 0.5";

/// A folder of exports.
struct Desk(tempfile::TempDir);

impl Desk {
    fn new() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    fn file(self, name: &str, text: &str) -> Self {
        std::fs::write(self.0.path().join(name), text).unwrap();
        self
    }

    /// A logger that reads every ten minutes on 2 March 2026, from this hour on.
    fn logger(self, name: &str, column: &str, hour: usize, values: &[f64]) -> Self {
        let row =
            |(at, value): (usize, &f64)| format!("2026-03-02 {:02}:{}0,{value:.1}\n", hour + at / 6, at % 6);
        self.file(name, &format!("Time,{column}\n{}", values.iter().enumerate().map(row).collect::<String>()))
    }

    fn run(&self, words: &str) -> Ended {
        let quoted = words.split('\'').enumerate();
        let words = quoted
            .flat_map(|(at, part)| if at % 2 == 1 { vec![part] } else { part.split_whitespace().collect() });
        ended(inquisitor().current_dir(self.0.path()).env("INQUISITOR_KEY", API_KEY).args(words))
    }

    /// Each answer or advice that a command prints, with the exit code after following it.
    fn followed(&self, words: &str) -> Vec<(String, i32)> {
        let ended = self.run(words);
        let (text, indent) = if ended.code == 2 { (&ended.stderr, "    ") } else { (&ended.stdout, "  ") };
        let lines = text.lines().filter_map(|line| line.strip_prefix(indent));
        let follow = |line: &str| match line.strip_prefix("leave out ") {
            Some(option) => {
                let (before, after) = words.split_once(option).unwrap();
                format!("{before}{}", after.find(" --").map_or("", |next| &after[next..]))
            }
            None => format!("{words} {line}"),
        };
        let options = lines.filter(|line| line.starts_with("--") || line.starts_with("leave out"));
        options.map(|line| (line.to_owned(), self.run(&follow(line)).code)).collect()
    }

    fn requirement(&self, words: &str) -> Value {
        let ended = self.run(&format!("{words} --output json"));
        assert!([0, 3, 4].contains(&ended.code), "{}", ended.stderr);
        ended.json()["finding"]["requirements"][0].clone()
    }

    fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.0.path().join(name)).unwrap()
    }
}

/// A table with a column of times before these, and a row every ten minutes from 08:00.
fn table(header: &str, rows: &[&str]) -> String {
    let row = |(at, cells): (usize, &&str)| format!("2026-03-02 {:02}:{}0,{cells}\n", 8 + at / 6, at % 6);
    format!("Time,{header}\n{}", rows.iter().enumerate().map(row).collect::<String>())
}

fn decisions(requirement: &Value) -> Vec<(&str, &str)> {
    let subjects = requirement["subjects"].as_array().unwrap().iter();
    subjects.map(|one| (one["subject"].as_str().unwrap(), one["decision"].as_str().unwrap())).collect()
}

/// The output without its last lines, which name the inquiry and the ledger's root.
fn stable(ended: &Ended) -> &str {
    ended.stdout.split("\nInquiry ").next().unwrap()
}

fn shipment() -> Desk {
    Desk::new()
        .logger("logger-a.csv", "Temp (°C)", 8, &[4.6, 4.8, 5.1, 4.9, 4.7, 4.5, 4.8, 5.0, 5.3, 5.9, 6.4, 6.6])
        .logger(
            "logger-b.csv",
            "Temp (°F)",
            8,
            &[39.2, 39.5, 40.1, 41.0, 46.4, 53.6, 50.0, 44.6, 42.8, 41.0, 40.1, 39.9],
        )
        .logger("logger-c.csv", "Reading", 9, &[5.2, 5.1, 5.3, 5.6, 5.4, 5.2])
}

#[test]
fn three_exports_and_their_limits_give_a_verdict_and_a_report() {
    let desk = shipment();
    let ended = desk.run(&format!(
        "check logger-a.csv logger-b.csv logger-c.csv {FRIDGE} --period recorded -v --report shipment.html"
    ));
    assert_eq!(ended.code, 4, "{}", ended.stderr);
    insta::assert_snapshot!(stable(&ended));
    let report = desk.read("shipment.html");
    assert!(report.contains("Out of limits") && report.contains("times taken as written"), "{report}");
}

#[test]
fn limits_without_a_unit_do_not_pass_over_a_column_without_one() {
    let desk = Desk::new()
        .file("a.csv", "Time,pH,Temp (°C)\n2026-03-02 08:00,7.1,22.0\n2026-03-02 08:05,7.2,22.1\n");
    let ended = desk.run("check a.csv --min 6.5 --max 7.5");
    assert_eq!(ended.code, 2, "{}", ended.stdout);
    assert!(ended.stderr.contains("--column pH"), "{}", ended.stderr);
}

#[test]
fn a_logger_that_lacks_half_of_the_time_passes_only_over_its_own_record() {
    let (desk, both) = (shipment(), format!("check logger-a.csv logger-c.csv {FRIDGE}"));
    assert_eq!(desk.followed(&both), [("--period whole".to_owned(), 3), ("--period recorded".to_owned(), 0)]);
    let recorded = format!("{both} --period recorded");
    let own = desk.requirement(&recorded);
    assert_eq!(decisions(&own), [("logger-a", "conforms"), ("logger-c", "conforms")]);
    assert!(desk.run(&recorded).stdout.contains("! the record of logger-c starts 1 h late"));
    let given = desk.requirement(&format!("{both} --from 2026-03-02T08:00"));
    assert_eq!(decisions(&given), [("logger-a", "conforms"), ("logger-c", "undecided")]);
}

#[test]
fn a_consensus_is_judged_over_the_time_that_all_loggers_recorded() {
    let desk = Desk::new().logger("a.csv", "Temp", 8, &[5.0, 5.1, 5.0, 5.2, 5.1, 5.0, 5.1, 5.2, 5.1]).logger(
        "b.csv",
        "Temp",
        9,
        &[5.1, 5.3, 5.0],
    );
    assert_eq!(
        decisions(&desk.requirement(&format!("check a.csv b.csv {FRIDGE} --consensus --period recorded"))),
        [("consensus", "conforms")]
    );
}

#[test]
fn without_an_accuracy_the_readings_are_judged_as_shown() {
    let desk = Desk::new().logger("a.csv", "Temp", 8, &[7.5, 7.9, 8.0]);
    let shown = desk.run("check a.csv --min 2 --max 8 --unit C -v");
    assert_eq!(shown.code, 0, "{}", shown.stdout);
    assert!(
        shown.stdout.split_whitespace().collect::<Vec<_>>().join(" ").contains("simple acceptance"),
        "{}",
        shown.stdout
    );
    assert_eq!(desk.run(&format!("check a.csv {FRIDGE}")).code, 3);
}

#[test]
fn readings_are_converted_to_the_unit_of_the_limits() {
    let requirement = shipment().requirement(&format!("check logger-b.csv {FRIDGE}"));
    assert_eq!((&requirement["unit"], &requirement["max"]), (&Value::from("Cel"), &Value::from(8.0)));
    let greatest = &requirement["subjects"][0]["greatest"];
    assert!((greatest["value"].as_f64().unwrap() - 12.0).abs() < 1e-9, "{greatest}");
    assert!((greatest["expanded_uncertainty"].as_f64().unwrap() - 0.566).abs() < 1e-3, "{greatest}");
}

#[test]
fn the_event_of_reading_a_logger_out_leaves_no_gap() {
    let rows = "Time,Temp,Event\n2026-03-02 08:00,4.5,\n2026-03-02 08:15,4.6,\n2026-03-02 08:38,,Stopped\n";
    let requirement = Desk::new().file("a.csv", rows).requirement(&format!("check a.csv {FRIDGE}"));
    assert_eq!(decisions(&requirement), [("a", "conforms")]);
}

#[test]
fn a_gap_in_elapsed_seconds_is_seen_without_a_start() {
    let check = |last: u32| {
        let rows = format!("Time (s),Temp\n0,4.5\n10,4.6\n20,4.5\n30,4.7\n{last},4.6\n");
        Desk::new().file("a.csv", &rows).run(&format!("check a.csv {FRIDGE}")).code
    };
    assert_eq!((check(40), check(90_000)), (0, 3));
}

#[test]
fn a_second_probe_is_never_passed_over() {
    for (name, cell) in [("Probe 2", "11.5"), ("Probe 2 (°C)", "ERR")] {
        let rows =
            format!("Time,Temp (°C),{name}\n2026-03-02 08:00,4.5,{cell}\n2026-03-02 08:15,4.6,{cell}\n");
        let ended = Desk::new().file("a.csv", &rows).run(&format!("check a.csv {FRIDGE}"));
        assert!(ended.code == 2 && ended.stderr.contains(name), "{}{}", ended.stdout, ended.stderr);
    }
}

#[test]
fn a_probe_that_dies_leaves_the_rest_of_its_record_unseen() {
    let cell = |hour| if hour < 12 { "5" } else { "ERR" };
    let rows: Vec<String> = (8..19).map(|hour| format!("2026-03-02 {hour:02}:00,{}", cell(hour))).collect();
    let desk = Desk::new().file("a.csv", &format!("Time,Temp (°C)\n{}\n", rows.join("\n")));
    assert!(desk.run("check a.csv --max 8").stdout.contains("--null-value ERR"));
    for options in ["", " --save a.yaml"] {
        let requirement = desk.requirement(&format!("check a.csv --max 8 --null-value ERR{options}"));
        assert_eq!(requirement["decision"], "undecided");
        assert_eq!(requirement["subjects"][0]["unassessed"], 7 * 3_600_000_000_000_u64);
    }
}

#[test]
fn the_saved_manifest_repeats_the_check() {
    let desk = shipment();
    let checked = desk.run(&format!("check logger-b.csv {FRIDGE} --save b.yaml --output json")).json();
    insta::assert_snapshot!(desk.read("b.yaml"));
    let repeated = desk.run("run b.yaml --output json").json();
    assert_eq!(checked["finding"], repeated["finding"]);
    assert_eq!(checked["manifest_digest"], repeated["manifest_digest"]);
}

#[test]
fn two_columns_that_fit_are_a_question() {
    let rows = "Time,Top (°C),Bottom (°C),RH (%)\n2026-03-02 08:00,4.5,3.0,50\n2026-03-02 08:10,4.6,0.5,51\n";
    let desk = Desk::new().file("a.csv", rows);
    let asked = desk.run(&format!("check a.csv {FRIDGE}"));
    assert_eq!((asked.code, asked.stdout.as_str()), (2, ""));
    insta::assert_snapshot!(asked.stderr);
    assert_eq!(
        decisions(&desk.requirement(&format!("check a.csv {FRIDGE} --column top"))),
        [("a", "conforms")]
    );
    let both = desk.requirement(&format!("check a.csv {FRIDGE} --column 2 --column B*"));
    assert_eq!(decisions(&both), [("Top (°C)", "conforms"), ("Bottom (°C)", "does not conform")]);
    assert_eq!(desk.requirement("check a.csv --max 60 --unit %RH")["quantity"], "humidity");
}

#[test]
fn dates_that_fit_two_orders_are_a_question() {
    let desk = Desk::new().file("a.csv", "Time,Temp\n03/02/2026 08:00,4.5\n03/02/2026 08:10,4.6\n");
    let asked = desk.run(&format!("check a.csv {FRIDGE}"));
    assert_eq!(asked.code, 2, "{}", asked.stdout);
    assert!(
        asked.stderr.contains("--date-order dmy") && asked.stderr.contains("03/02/2026 08:10,4.6"),
        "{}",
        asked.stderr
    );
    let answered = desk.requirement(&format!("check a.csv {FRIDGE} --date-order mdy --time-zone -05:00"));
    assert_eq!(
        inquisitor_model::format::time(Timestamp::from_nanos(answered["from"].as_i64().unwrap())),
        "2026-03-02T13:00:00Z"
    );
}

#[test]
fn each_sensor_of_a_file_in_long_form_is_an_instrument() {
    let rows = |column: &str| {
        let row =
            |minute| format!("2026-03-02 08:{minute}0,door,4\n2026-03-02 08:{minute}0,back,{minute}.0\n");
        format!("Time,{column},Value\n{}2026-03-02 08:40,Door ,5\n", [0, 1, 2, 3].map(row).concat())
    };
    for column in ["Sensor", "Ort"] {
        let requirement =
            Desk::new().file("a.csv", &rows(column)).requirement(&format!("check a.csv {FRIDGE}"));
        assert_eq!(decisions(&requirement), [("back", "does not conform"), ("door", "conforms")], "{column}");
        assert_eq!(requirement["subjects"][1]["greatest"]["value"], 5.0);
    }
}

#[test]
fn a_label_that_changes_along_one_record_hides_no_gap() {
    let rows = "Time,Location,Temp\n2026-03-02 08:00,store,4\n2026-03-02 08:10,store,4\n2026-03-02 15:00,truck,5\n2026-03-02 15:10,truck,5\n";
    let requirement = Desk::new().file("a.csv", rows).requirement(&format!("check a.csv {FRIDGE}"));
    assert_eq!(decisions(&requirement), [("a", "undecided")]);
}

#[test]
fn names_stay_text_in_the_manifest_and_on_the_terminal() {
    let desk = Desk::new().logger("${HOME}:#.csv", "Temp ${PATH} \u{1b}[31m: <b>", 8, &[4.0, 5.0]);
    let ended = desk.run(&format!("check ${{HOME}}:#.csv {FRIDGE} --report r.html"));
    assert_eq!(ended.code, 0, "{}{}", ended.stdout, ended.stderr);
    assert!(!ended.stdout.contains('\u{1b}') && !desk.read("r.html").contains("<b>"));
}

#[test]
fn mistakes_in_the_options_are_refused_before_anything_is_written() {
    let desk = shipment();
    for (options, told) in [
        ("--min 8 --max 2", "--min 8 is above --max 2"),
        ("--max 8 --save logger-a.csv", "would overwrite"),
        ("--max 8 --save logger-b.csv", "would overwrite"),
        ("--max 8 --max-loss 0s", "accepts nothing"),
        ("--max 8 --sheet Data", "none of the files is one"),
        ("--max 8 --from 2026-03-02T08:00-05:00", "add --time-zone"),
        ("--max 8 --report a.docx", "must end in"),
        ("--max 8 --column Humidity", "--column matched nothing"),
        ("--max 8 --offset b=0.2", "--offset matched nothing"),
        ("--max 8 --skip b", "matches no file"),
        ("--max 8 --humidity-max 60", "no column says that it holds humidity"),
        ("--limits frozen --unit °F", "--limits are in °C"),
        ("--max 8 --unit kPa", "no column says that it holds pressure"),
        ("--max 8 --from yesterday", "write the time as"),
        ("logger-b.csv --max 8", "with --unit"),
        ("missing.csv --max 8", "there is no file `missing.csv`"),
    ] {
        let ended = desk.run(&format!("check logger-a.csv {options}"));
        assert!(ended.code == 2 && ended.stderr.contains(told), "{options}: {}", ended.stderr);
    }
}

#[test]
fn with_a_server_the_files_are_submitted_and_the_report_comes_back() {
    let (desk, host) = (shipment(), Server::start());
    let words = format!("check logger-a.csv logger-b.csv {FRIDGE} --report r.md");
    let (here, there) = (desk.run(&words), desk.run(&format!("{words} --server {}", host.url())));
    assert_eq!((there.code, stable(&there)), (4, stable(&here)), "{}", there.stderr);
    assert!(desk.read("r.md").contains("came with the submission"));
}

/// Four hours of a fridge, with the hour from 10:20 at `late`. Each pair replaces the line with that number.
fn damaged(late: f64, lines: &[(usize, &str)]) -> Desk {
    let values: Vec<f64> = (0..24)
        .map(|at| if (14..20).contains(&at) { late } else { 5.0 + f64::from(at % 7) / 10.0 })
        .collect();
    let desk = Desk::new().logger("d.csv", "Temperature (°C)", 8, &values);
    let whole = desk.read("d.csv");
    let mut all: Vec<&str> = whole.lines().collect();
    lines.iter().for_each(|(number, line)| all[number - 1] = line);
    desk.file("d.csv", &(all.join("\n") + "\n"))
}

const BAD_CELL: (usize, &str) = (6, "2026-03-02 08:40,E04");
const TORN_LINE: (usize, &str) = (14, "2026-03-02 1\0\0\0");

/// The output as one line.
fn flat(ended: &Ended) -> String {
    ended.stdout.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn an_unreadable_row_is_listed_and_hides_no_excursion() {
    for (line, told) in
        [(BAD_CELL, r#"line 6: column "Temperature (°C)" holds "E04""#), (TORN_LINE, "line 14")]
    {
        let desk = damaged(12.4, &[line]);
        let ended = desk.run(&format!("check d.csv {FRIDGE} --report r.md"));
        assert!(ended.code == 4 && flat(&ended).contains(told), "{}{}", ended.stdout, ended.stderr);
        assert!(flat(&ended).contains("peak 12.4 °C") && !ended.stdout.contains('`'), "{}", ended.stdout);
        assert!(desk.read("r.md").contains(&format!("line {}", line.0)));
    }
    let in_the_middle = damaged(12.4, &[(18, "2026-03-02 10:40,E04")]);
    assert_eq!(in_the_middle.run(&format!("check d.csv {FRIDGE} --allow-per-excursion 45min")).code, 4);
}

#[test]
fn each_advice_about_an_unreadable_row_settles_it() {
    let at_the_ends = [(2, "2026-03-02 08:00,E04"), (25, "2026-03-02 11:50,E 5")];
    let cases: [(&[_], &[_]); 4] = [
        (&[BAD_CELL], &["--null-value E04", "--max-loss 1s"]),
        (&[BAD_CELL, TORN_LINE], &["--max-loss 20min"]),
        (&at_the_ends[..1], &["--null-value E04", "--max-loss 1s"]),
        (&at_the_ends, &["--null-value 'E 5' --null-value E04", "--max-loss 1s"]),
    ];
    for (lines, expected) in cases {
        let followed = damaged(6.0, lines).followed(&format!("check d.csv {FRIDGE}"));
        assert_eq!(followed, Vec::from_iter(expected.iter().map(|line: &&str| ((*line).to_owned(), 0))));
    }
}

#[test]
fn many_unreadable_cells_are_counted_and_stay_short_losses() {
    let row = |at: usize| {
        let cell = if at % 10 == 5 { "E04".to_owned() } else { format!("5.{}", at % 7) };
        format!("2026-03-02 {:02}:{:02},{cell}\n", at / 60, at % 60)
    };
    let desk =
        Desk::new().file("d.csv", &format!("Time,Temp (°C)\n{}", (0..600).map(row).collect::<String>()));
    let told = flat(&desk.run(&format!("check d.csv {FRIDGE}")));
    for part in ["60 rows or messages", "line 7:", "line 47:", "and 55 more", "--max-loss 1s"] {
        assert!(told.contains(part), "{part}: {told}");
    }
    assert_eq!(desk.run(&format!("check d.csv {FRIDGE} --max-loss 1s")).code, 0);
}

#[test]
fn an_unreadable_cell_among_rows_without_times_is_told_without_a_time() {
    let desk = Desk::new().file("d.csv", "Temp (°C)\n5.1\n5.2\nE04\n5.3\n5.4\nE05\n5.0\n5.1\n5.2\n");
    let ended = desk.run(&format!("check d.csv {FRIDGE}"));
    let told = flat(&ended);
    assert!(
        ended.code == 3 && told.contains("2 rows or messages: line 4") && told.contains("line 7"),
        "{told}"
    );
    assert_eq!(desk.run(&format!("check d.csv {FRIDGE} --max-loss 1s")).code, 0);
}
