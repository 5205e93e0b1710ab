//! A verdict rests on a guess only if the other readings of the file give the same verdict.

use super::{Desk, FRIDGE, flat, table};

#[test]
fn a_question_shows_the_rows_that_matter_and_where_each_answer_leads() {
    let rows = table("Air temp (°C),Sample", &["5.0,5.3", "5.3,5.5", "5.5,12.1", "5.6,12.4", "5.4,5.2"]);
    let desk = Desk::new().file("a.csv", &rows);
    let command = format!("check a.csv {FRIDGE}");
    insta::assert_snapshot!(desk.run(&command).stderr);
    let codes: Vec<i32> = desk.followed(&command).into_iter().map(|(_, code)| code).collect();
    assert_eq!(codes, [4, 0]);
}

#[test]
fn the_last_word_of_a_name_states_its_quantity() {
    let rows = ["100.5,5.0,9.1", "101.2,5.3,9.4", "100.7,5.1,9.2"];
    let check = |header: &str| {
        Desk::new().file("a.csv", &table(header, &rows)).run(&format!("check a.csv {FRIDGE}")).code
    };
    assert_eq!(check("Dissolved oxygen,Temperature,Device tilt"), 0);
    assert_eq!(check("Dissolved oxygen,Temperature,Light room"), 2);
}

#[test]
fn a_column_of_single_letters_states_the_unit_of_values_that_have_none() {
    let meter = Desk::new().file("a.csv", &table("Value,Unit", &["4.2,A", "4.5,A", "4.3,A"]));
    assert_eq!(meter.run("check a.csv --max 500 --unit mA").code, 4);
    let fridge = Desk::new().file("a.csv", &table("Temp,Unit", &["4.2,A", "4.5,A", "4.3,A"]));
    assert_eq!(fridge.run(&format!("check a.csv {FRIDGE}")).code, 0);
}

#[test]
fn the_row_numbers_of_a_filtered_data_frame_are_no_readings() {
    let rows = ",time,value\n0,2026-03-02 08:00,4.2\n4,2026-03-02 08:10,4.5\n11,2026-03-02 08:20,4.4\n";
    assert_eq!(Desk::new().file("a.csv", rows).run(&format!("check a.csv {FRIDGE}")).code, 0);
}

#[test]
fn neither_a_flag_nor_a_second_probe_names_sensors() {
    let flags = [1, 1, 0, 1, 1, 1, 1, 1, 1, 1, 0, 1].map(|flag| format!("5.1,{flag}"));
    let probes = [4, 4, 5, 6, 5, 4, 4, 5, 6, 6, 5, 4].map(|value| format!("5.1,{value}.0"));
    for (header, rows) in [("Temp (°C),Sensor OK", flags), ("Temp (°C),Door probe", probes)] {
        // A clock that is set back repeats an hour, and only the last column tells those two rows apart.
        let hours = [0, 1, 2, 2, 3, 4, 5, 6, 7, 8, 9, 10];
        let rows: String =
            hours.iter().zip(rows).map(|(hour, row)| format!("2026-03-02 {hour:02}:00,{row}\n")).collect();
        let desk = Desk::new().file("a.csv", &format!("Time,{header}\n{rows}"));
        let requirement = desk.requirement(&format!("check a.csv {FRIDGE} --column Temp*"));
        assert_eq!(super::decisions(&requirement), [("a", "conforms")], "{header}");
    }
}

#[test]
fn a_guess_that_changes_nothing_is_noted_also_in_the_report() {
    let desk = Desk::new().file("a.csv", &table("Temp (°C),Window", &["5.0,5.5", "5.2,6.3", "5.1,5.6"]));
    let ended = desk.run(&format!("check a.csv {FRIDGE} --report r.md"));
    assert!(ended.code == 0 && ended.stderr.contains("assumed --ignore-column Window"), "{}", ended.stderr);
    assert!(desk.read("r.md").contains("ignore-column Window"));
    // With a lower limit, that column decides the verdict.
    assert_eq!(desk.run("check a.csv --min 2 --max 6 --unit °C").code, 2);
}

#[test]
fn the_columns_of_one_sensor_are_judged_together() {
    let header = "Shelf Last (C),Shelf Ave. (C),Shelf Min. (C),Shelf Max. (C)";
    let desk = Desk::new()
        .file("a.csv", &table(header, &["5.0,5.1,4.6,5.4", "4.4,4.4,4.0,11.3", "4.6,4.5,4.2,5.0"]));
    for option in ["", " --column 'Shelf Last (C)'"] {
        assert!(
            flat(&desk.run(&format!("check a.csv {FRIDGE}{option}"))).contains("peak 11.3 °C"),
            "{option}"
        );
    }
}

#[test]
fn both_lines_of_a_header_say_what_a_column_holds() {
    let rows = table("Out,Pt.,Hum", &["5.0,-1.0,50", "5.2,-1.2,55", "5.1,-0.9,52"]);
    let ended =
        Desk::new().file("a.csv", &format!(",Temp,Dew,Out\n{rows}")).run(&format!("check a.csv {FRIDGE} -v"));
    assert!(ended.code == 0 && flat(&ended).contains(r#"reading "Out""#), "{}{}", ended.stdout, ended.stderr);
}

#[test]
fn times_of_day_take_their_date_from_an_option_and_pass_midnight() {
    let desk = Desk::new().file("a.csv", "Time,Temp (°C)\n23:40,5.0\n23:50,5.1\n00:00,5.2\n00:10,5.1\n");
    assert_eq!(desk.run(&format!("check a.csv {FRIDGE}")).code, 2);
    assert_eq!(
        desk.run(&format!("check a.csv {FRIDGE} --date 2026-03-02 --until '2026-03-03 00:10'")).code,
        0
    );
}

#[test]
fn a_mark_that_first_appears_far_down_is_a_guess_too() {
    let row = |minute: usize| {
        format!("{};{}\n", 1_772_438_400 + 60 * minute, if minute == 1500 { "1.305" } else { "640" })
    };
    let desk =
        Desk::new().file("a.csv", &format!("Time;CO2 (ppm)\n{}", (0..2000).map(row).collect::<String>()));
    let expected = [("--read decimal=point".to_owned(), 0), ("--read thousands=point".to_owned(), 4)];
    assert_eq!(desk.followed("check a.csv --max 1000 --unit ppm"), expected);
}

#[test]
fn a_probe_that_has_failed_throughout_is_not_passed_over() {
    let desk =
        Desk::new().file("a.csv", &table("CH1,CH2,CH3", &["BURNOUT,5.0,", "BURNOUT,5.2,", "BURNOUT,5.1,"]));
    let expected = [("--ignore-column CH1".to_owned(), 0), ("--column CH2 --column CH1".to_owned(), 3)];
    assert_eq!(desk.followed(&format!("check a.csv {FRIDGE}")), expected);
}
