//! No column is passed over on the way to a verdict.

use inquisitor_tests::fixture;

use super::{Desk, FRIDGE, flat, table};

fn check(text: &str, options: &str) -> inquisitor_tests::Ended {
    Desk::new().file("a.csv", text).run(format!("check a.csv {FRIDGE} {options}").trim())
}

#[test]
fn the_extremes_beside_a_value_are_judged_and_have_no_duration() {
    for header in ["Temperature (°C),Min,Max", "Current,Min,Max", "Avg Temp,Min Temp,Max Temp"] {
        let rows = table(header, &["5.0,4.5,5.5", "5.2,4.6,11.3", "5.1,4.4,5.6", "5.3,4.7,5.8"]);
        let ended = check(&rows, "");
        assert_eq!(ended.code, 4, "{header}: {}", ended.stderr);
        assert!(flat(&ended).contains("1 of 12 readings above 8 °C, peak 11.3 °C"), "{}", ended.stdout);
        // The extreme lasted for at most one interval of ten minutes.
        let allowed =
            ["5min", "10min"].map(|length| check(&rows, &format!("--allow-per-excursion {length}")).code);
        assert_eq!(allowed, [3, 0], "{header}");
    }
}

#[test]
fn a_daily_sheet_of_extremes_needs_no_question() {
    let sheet = "Date,Min,Max\n2026-03-01,1.2,6.0\n2026-03-02,4.4,6.5\n2026-03-03,4.0,6.1\n";
    assert!(flat(&check(sheet, "")).contains("1 of 6 readings below 2 °C"));
    assert_eq!(check(sheet, "--allow-in-total 2h").code, 3);
}

#[test]
fn the_output_names_the_role_of_each_column() {
    let header = "Temp (°C),Max,Dew point,High alarm,Door,State";
    let ended =
        check(&table(header, &["5.0,5.4,1.1,8,0,ok", "5.2,5.5,1.2,8,1,ok", "5.1,5.6,1.0,8,0,ok"]), "-v");
    let roles = r#"time "Time"; reading "Temp (°C)"; extreme "Max"; label "Door", "State"; limit "High alarm"; other quantity "Dew point""#;
    assert!(ended.code == 0 && flat(&ended).contains(roles), "{}{}", ended.stdout, ended.stderr);
}

#[test]
fn an_unknown_column_is_a_question_only_if_it_could_change_the_verdict() {
    for (name, values, code) in [
        ("Window", ["5.5", "11.3", "5.6"], 2),
        ("Window", ["8", "9", "9"], 2),
        ("Probe 2", ["9", "9", "9"], 2),
        ("Window", ["5.5", "6.3", "5.6"], 0),
        ("Raw", ["1551", "1553", "1552"], 2),
        ("DO (mg/l)", ["10.4", "10.5", "10.3"], 0),
    ] {
        let rows = values.map(|value| format!("5.1,{value}"));
        let ended = check(&table(&format!("Temp (°C),{name}"), &rows.each_ref().map(String::as_str)), "");
        assert_eq!(ended.code, code, "{name} {values:?}: {}", ended.stderr);
    }
}

#[test]
fn no_table_of_a_file_is_passed_over() {
    let wider = table("Temp (°C),RH (%)", &["5.0,45"; 6]);
    assert_eq!(check(&(table("Temp (°C)", &["5.0", "14.0"]) + &wider), "").code, 4);
    // Nobody knows how much the second table holds, so no short loss stands for it.
    let ended = check(&(table("Temp (°C)", &["5.0", "5.1"]) + &wider), "--max-loss 1h");
    assert!(ended.code == 3 && flat(&ended).contains("put each table in its own file"), "{}", ended.stdout);
}

#[test]
fn a_repeated_header_with_other_units_begins_another_table() {
    let part = |unit, hour, value| {
        format!(
            "Time,Temp\n,{unit}\n{}",
            String::from_iter((0..6).map(|row| format!("2026-03-14 {hour}:{row}0,{value}.{row}\n")))
        )
    };
    assert_eq!(check(&(part("°C", 10, 5) + &part("°C", 11, 6)), "").code, 0);
    let ended = check(&(part("°C", 10, 5) + &part("°F", 11, 41)), "");
    assert!(ended.code == 3 && flat(&ended).contains("begins a second table"), "{}", ended.stdout);
}

#[test]
fn rows_without_times_at_either_end_last_as_long_as_the_others() {
    let timed = String::from_iter((0..6).map(|row| format!("2026-03-14 08:{row}0,5.{row}\n")));
    // No `max_loss` tolerates a value beyond a limit.
    for (value, expected) in [("5.5", [3, 0]), ("12.5", [3, 3])] {
        let untimed = format!(",{value}\n").repeat(3);
        for rows in [format!("{untimed}{timed}"), format!("{timed}{untimed}")] {
            let code = |options| check(&format!("Time,Temp (°C)\n{rows}"), options).code;
            assert_eq!(["--max-loss 29min", "--max-loss 30min"].map(code), expected, "{rows}");
        }
    }
}

#[test]
fn no_advice_declares_a_marked_reading_as_missing() {
    let ended = check(&table("Temp (°C)", &["5.0", "5.1", "12.5*", "5.2", "5.1"]), "");
    assert!(ended.code == 3 && !ended.stdout.contains("--null-value"), "{}", ended.stdout);
}

#[test]
fn a_cell_in_percent_is_read_as_it_is_shown() {
    let desk = Desk::new();
    std::fs::copy(fixture("files/percent.xlsx"), desk.0.path().join("a.xlsx")).unwrap();
    let humidity = "check a.xlsx --max 60 --unit %RH --column";
    assert_eq!(desk.requirement(&format!("{humidity} 2"))["subjects"][0]["greatest"]["value"], 71.0);
    assert_eq!(
        desk.followed(&format!("{humidity} 3")),
        [("--file-unit 1".to_owned(), 4), ("--file-unit %".to_owned(), 0)]
    );
    assert_eq!(desk.run("check a.xlsx --max 25 --unit °C").code, 0, "an empty last cell shifts nothing");
}

#[test]
fn a_short_row_and_an_impossible_value_are_unreadable() {
    let good = "11,5.0,98200";
    for (header, bad, told) in [
        ("Dust,Temp (°C),Pressure (Pa)", "6.1,98207", "has 3 fields, and other rows have 4"),
        ("Dust,Temp (°C),Pressure (Pa)", "11,-999,98200", "is not a possible value"),
        ("Dust,Temp,Pressure (Pa)", "11,-999,98200", "is not a possible value"),
    ] {
        let ended = check(&table(header, &[good, good, bad, good, good, good]), "");
        assert!(
            ended.code == 3 && flat(&ended).contains("line 4") && flat(&ended).contains(told),
            "{}{}",
            ended.stdout,
            ended.stderr
        );
    }
}

#[test]
fn two_values_at_one_time_are_both_judged() {
    let rows = |second: &str| table("Temp", &["5.0", "5.1", "5.2"]) + &format!("2026-03-02 08:10,{second}\n");
    assert_eq!([check(&rows("5.6"), "").code, check(&rows("12.0"), "").code], [0, 4]);
}

#[test]
fn long_form_may_mix_quantities() {
    let cells = ["Temperature,4.5,°C", "Battery,3.5,V", "Pings,204,", "Humidity,71,%"].repeat(4);
    let desk = Desk::new().file("a.csv", &table("Description,Data,Units", &cells));
    let requirement = desk.requirement(&format!("check a.csv {FRIDGE}"));
    assert_eq!(super::decisions(&requirement), [("Temperature", "conforms")]);
    assert_eq!(desk.run(&format!("check a.csv {FRIDGE} --humidity-max 60")).code, 4);
}

#[test]
fn an_overload_is_told_first_and_has_no_advice() {
    let ended = check(&table("Temp", &["5.0", "5.1", "Hi", "Hi", "Hi", "Hi", "5.2", "5.3"]), "");
    assert!(
        flat(&ended).contains("Undecided: the instrument was over its range for 40 min"),
        "{}",
        ended.stdout
    );
    assert!(!ended.stdout.contains("To settle"));
}

#[test]
fn the_extremes_of_the_afternoon_are_judged_and_dust_is_not() {
    let rows = ["5.0,4.5,5.5,11", "5.2,4.6,9.5,14", "5.1,4.4,5.6,12"];
    let ended = check(&table("PM Temp (°C),PM Min,PM Max,PM2.5", &rows), "");
    assert!(ended.code == 4 && flat(&ended).contains("peak 9.5 °C"), "{}{}", ended.stdout, ended.stderr);
}

#[test]
fn no_sheet_of_readings_is_passed_over() {
    let (desk, command) = (Desk::new(), format!("check a.xlsx {FRIDGE}"));
    std::fs::copy(fixture("files/two-months.xlsx"), desk.0.path().join("a.xlsx")).unwrap();
    assert_eq!(desk.followed(&command), [("--sheet March".to_owned(), 0), ("--sheet April".to_owned(), 4)]);
    assert!(
        flat(&desk.run(&format!("{command} --sheet March"))).contains(r#""March" is read, and not "April""#)
    );
    assert!(desk.run(&format!("{command} --sheet April --sheet March")).stderr.contains("give --sheet once"));
}

/// Returns 1,200 rows under `header`, of which a late one is `odd`. `@` stands for the time and `#` for the row's number.
fn long_log(header: &str, usual: &str, odd: &str) -> String {
    let mut text = format!("{header}\n");
    for row in 0..1200 {
        let time = format!("2026-03-02 {:02}:{:02}", row / 60, row % 60);
        text += &if row == 1100 { odd } else { usual }.replace('@', &time).replace('#', &row.to_string());
        text.push('\n');
    }
    text
}

#[test]
fn a_status_counts_whether_all_rows_have_it_or_only_one() {
    for (usual, odd, code) in
        [("OK", "OK", 0), ("", "", 0), ("OK", "FAULT", 3), ("", "FAULT", 3), ("FAULT", "FAULT", 3)]
    {
        let text = long_log("Time,Temp (°C),Status", &format!("@,4.5,{usual}"), &format!("@,4.5,{odd}"));
        let ended = check(&text, "--column 'Temp (°C)'");
        assert_eq!(ended.code, code, "{usual} and {odd}: {}{}", ended.stdout, ended.stderr);
    }
}

#[test]
fn an_id_or_a_code_beside_a_value_is_no_reading() {
    for (label, usual, odd, options, code) in [
        ("id", "#,@,4.5", "#,garbled,4.5", "--max-loss 2min", 0),
        ("id", "#,@,4.5", "#,garbled,14.5", "--max-loss 2min", 3),
        ("id", "#,@,4.5", "#a,@,4.5", "", 0),
        ("error_code", "0,@,4.5", "0,garbled,4.5", "--max-loss 2min", 0),
        ("error_code", "0,@,4.5", "E4,@,4.5", "", 3),
    ] {
        let text = long_log(&format!("{label},Time,Temp (°C)"), usual, odd);
        let ended = check(&text, &format!("--column 'Temp (°C)' {options}"));
        assert_eq!(ended.code, code, "{label}: {odd}: {}{}", ended.stdout, ended.stderr);
        assert!(!flat(&ended).contains("2 rows or messages"), "{}", ended.stdout);
    }
}
