//! Folders, and files that are of one logger.

use super::{Desk, FRIDGE, decisions, flat, table};

/// An export with a serial number, which reads every ten minutes from this hour on.
fn export(desk: Desk, name: &str, serial: &str, hour: usize, values: &[f64]) -> Desk {
    let desk = desk.logger(name, "Temp (°C)", hour, values);
    let text = format!("Serial number,{serial}\nModel,TL-1\n\n{}", desk.read(name));
    desk.file(name, &text)
}

#[test]
fn a_folder_is_read_and_its_other_files_are_named() {
    let desk = Desk::new();
    std::fs::create_dir_all(desk.0.path().join("trip/back")).unwrap();
    let desk =
        desk.logger("trip/a.csv", "Temp", 8, &[4.5, 4.6]).logger("trip/back/b.csv", "Temp", 8, &[4.7, 4.8]);
    let desk = desk.file("trip/notes.docx", "PK").file("trip/a.pdf", "%PDF-1.4").file("trip/.hidden", "");
    for _ in 0..2 {
        let ended = desk.run(&format!("check trip {FRIDGE} --report trip/report.json"));
        assert!(ended.code == 0 && ended.stdout.contains("Check of 2 files"), "{}", ended.stderr);
        assert!(
            ended.stderr.contains("not read: trip/notes.docx")
                && ended.stderr.contains("not read: trip/a.pdf")
        );
    }
    let desk = desk.file("trip/c.ltd", "\0\u{1}\u{2}");
    assert_eq!(
        desk.followed(&format!("check trip {FRIDGE} --report r.md")),
        [("--skip trip/c.ltd".to_owned(), 0)]
    );
    assert!(desk.read("r.md").contains("trip/c.ltd (skipped)"));
}

#[test]
fn a_gap_between_files_of_one_serial_number_counts() {
    let desk = export(export(Desk::new(), "a.csv", "TL-7", 8, &[4.5; 6]), "b.csv", "TL-7", 12, &[4.6; 6]);
    let both = format!("check a.csv b.csv {FRIDGE}");
    assert_eq!(decisions(&desk.requirement(&both)), [("TL-7", "undecided")]);
    assert_eq!(desk.run(&format!("{both} --loggers separate")).code, 0);
    assert_eq!(desk.run(&format!("{both} --save i.yaml")).code, desk.run("run i.yaml").code);
    assert_eq!(export(desk, "b.csv", "TL-8", 12, &[4.6; 6]).run(&both).code, 0);
}

#[test]
fn an_allowance_holds_for_the_whole_logger_and_an_overlap_counts_once() {
    let warm = [5.0, 5.0, 9.0, 9.0, 9.0, 5.0];
    let desk = export(Desk::new(), "a.csv", "TL-7", 8, &[warm, warm].concat());
    let desk = export(desk, "b.csv", "TL-7", 9, &[warm, warm].concat());
    let requirement = desk.requirement("check a.csv b.csv --max 8 --allow-in-total 1h");
    assert_eq!(decisions(&requirement), [("TL-7", "does not conform")]);
    assert_eq!(requirement["subjects"][0]["out_of_range"], 3 * 25 * 60_000_000_000_u64);
}

#[test]
fn each_logger_may_have_an_offset_and_a_unit_of_its_own() {
    let desk = Desk::new().logger("a.csv", "Temp", 8, &[7.5, 7.8]).logger("b.csv", "Temp", 8, &[41.0, 42.8]);
    let requirement = desk
        .requirement("check a.csv b.csv --max 8 --unit °C --file-unit b.csv=°F --offset -0.5 --offset a=0.3");
    let greatest = |at: usize| requirement["subjects"][at]["greatest"]["value"].as_f64().unwrap();
    assert!((greatest(0) - 8.1).abs() < 1e-9 && (greatest(1) - 5.5).abs() < 1e-9, "{requirement}");
}

#[test]
fn a_sensor_that_reports_changes_holds_its_value_until_it_is_unavailable() {
    let rows = |fourth: &str| {
        let rows = ["08:00,5.0", "08:03,5.5", "08:10,9.0", fourth, "15:00,5.2", "15:01,5.1"];
        format!("Time,Temp (°C)\n{}", rows.map(|row| format!("2026-03-02 {row}\n")).concat())
    };
    let command = "check a.csv --max 8 --on-change --allow-per-excursion 30min";
    let desk = Desk::new().file("a.csv", &rows("08:30,5.4"));
    assert_eq!(desk.requirement(command)["subjects"][0]["out_of_range"], 20 * 60_000_000_000_u64);
    let held = desk.run("check a.csv --max 8 --on-change --from 2026-03-02T08:15 --until 2026-03-02T08:25");
    assert!(flat(&held).contains("10 min above 8 °C"), "{}", held.stdout);
    let codes = ["08:30,5.4", "09:00,5.4", "08:30,unavailable"]
        .map(|row| Desk::new().file("a.csv", &rows(row)).run(command).code);
    assert_eq!(codes, [0, 4, 3]);
}

#[test]
fn named_limits_print_their_source_and_their_numbers() {
    let room = |values: &[&str]| {
        Desk::new()
            .file("a.csv", &table("Temp (°C)", values))
            .run("check a.csv --limits controlled-room-temperature")
    };
    let ended = room(&["21.0", "28.0", "22.0", "21.0"]);
    assert!(
        ended.code == 0 && ended.stderr.contains("USP <659>, controlled room temperature: 20 to 25 °C"),
        "{}",
        ended.stderr
    );
    let warm = room(&["26.0", "28.0", "27.0", "26.0"]);
    assert!(
        warm.code == 4 && flat(&warm).contains("the mean kinetic temperature is 26.8"),
        "{}",
        warm.stdout
    );
    assert_eq!([room(&["21.0", "14.0"]).code, room(&["25.0", "25.0"]).code], [4, 0]);
}

#[test]
fn the_mean_kinetic_temperature_has_a_guard_band() {
    let desk = Desk::new().logger("a.csv", "Temp (°C)", 8, &[24.0; 4]);
    let codes = ["24.5", "24.4", "23.6", "23.5"]
        .map(|max| desk.run(&format!("check a.csv --max-mkt {max} --accuracy 0.5")).code);
    assert_eq!(codes, [0, 3, 3, 4]);
}
