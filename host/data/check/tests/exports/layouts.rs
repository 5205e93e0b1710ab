//! A user is shown how a new kind of file is read, accepts or changes that, and is not asked again.

use inquisitor_check::{Change, Choice, Options, Proposal, Review, ShownRole, Unit, proposals};
use inquisitor_substrate::layout::{ColumnUse, FileLayout, Layouts};

use super::{Folder, PURPOSE, options, paths};

const FRIDGE: &str = "--min 2 --max 8 --unit °C";

/// Returns the options with the layout of a proposal, as it is read back from its file.
fn remembered(mut options: Options, proposal: &Proposal) -> Options {
    let layout = FileLayout::parse(&proposal.layout.to_yaml()).unwrap();
    options.reading.layouts = options.reading.layouts.after([layout]);
    options
}

/// Returns the options after a user has marked exactly these columns as readings, each with its unit.
pub(super) async fn confirmed(
    folder: &Folder,
    mut options: Options,
    probes: &[(usize, &str)],
) -> Result<Options, String> {
    let proposal = loop {
        let question = match proposals(&folder.inputs, &options, Review::New).await {
            Ok(mut all) => break all.remove(0),
            Err(mut questions) => questions.remove(0),
        };
        let date = Choice::new("date", [&folder.first_day]);
        let answer = if question.asks_for_date { Some(&date) } else { question.answers.first() };
        options = answer.and_then(|answer| options.with(answer)).ok_or(question.to_string())?;
    };
    let mut changes = Vec::new();
    for (column, shown) in proposal.columns.iter().enumerate() {
        if let Some((_, unit)) = probes.iter().find(|(position, _)| *position == column) {
            changes.push(Change { column, role: ColumnUse::Reading, unit: Unit::parse(unit).ok() });
        } else if shown.role == ShownRole::Judged {
            changes.push(Change { column, role: ColumnUse::Ignored, unit: None });
        }
    }
    let changed = proposal.changed(&changes, &options).await.map_err(|question| question.to_string())?;
    Ok(remembered(options, &changed))
}

/// An export with three rows on the day `date`. Each has the same `cells`, apart from a further decimal.
fn export(header: &str, date: &str, cells: &[&str]) -> String {
    let mut text = format!("{header}\n");
    for (row, digit) in [1, 7, 3].into_iter().enumerate() {
        let cells = Vec::from_iter(cells.iter().map(|cell| format!("{cell}{digit}")));
        text += &format!("{date} 08:{row}0,{}\n", cells.join(","));
    }
    text
}

async fn proposal(text: &str, options: &Options) -> (Folder, Proposal) {
    let folder = Folder::with(&[text]);
    let proposal = proposals(&folder.inputs, options, Review::New).await.unwrap().remove(0);
    (folder, proposal)
}

/// Returns the verdict of a file about which nothing may be asked.
async fn verdict(text: &str, options: &Options) -> String {
    let folder = Folder::with(&[text]);
    assert!(proposals(&folder.inputs, options, Review::New).await.unwrap().is_empty(), "{text}");
    let mut found = paths(&folder, options.clone()).await.unwrap();
    assert!(found.len() == 1 && found[0].answers.is_empty(), "{found:?}");
    found.remove(0).verdict
}

#[tokio::test]
async fn each_column_is_shown_with_its_role_unit_and_range() {
    let text = export("Time,Temp (°C),Aux,Battery (V)", "2026-03-14", &["5.", "21.", "3."]);
    let (_folder, proposal) = proposal(&text, &options(FRIDGE)).await;
    let shown = proposal.columns.iter().map(|one| (&*one.name, one.role, &*one.unit, &*one.range));
    assert_eq!(
        Vec::from_iter(shown),
        [
            ("Time", ShownRole::Time, "", ""),
            ("Temp (°C)", ShownRole::Judged, "°C", "5.1 to 5.7"),
            ("Aux", ShownRole::Unknown, "", "21.1 to 21.7"),
            ("Battery (V)", ShownRole::OtherQuantity, "V", "3.1 to 3.7"),
        ]
    );
    assert_eq!(proposal.period.unwrap(), "14 Mar 2026 08:00 to 08:20");
}

#[tokio::test]
async fn the_files_of_one_kind_share_a_proposal_whatever_their_serial_numbers() {
    let of_logger = |serial: &str| export(&format!("Time,Temp {serial} (°C)"), "2026-03-14", &["5."]);
    let other = export("Time,Air (°C)", "2026-03-14", &["5."]);
    let folder = Folder::with(&[of_logger("20024354"), other, of_logger("20024399")]);
    let all = proposals(&folder.inputs, &options(FRIDGE), Review::New).await.unwrap();
    assert_eq!(Vec::from_iter(all.iter().map(|one| one.files.join(" "))), ["d.csv f.csv", "e.csv"]);
    assert_ne!(all[0].layout.name, all[1].layout.name);
}

#[tokio::test]
async fn the_next_export_needs_no_question_and_its_report_names_what_is_left_out() {
    let header = "Time,Temp (°C),Aux";
    let (_folder, first) = proposal(&export(header, "2026-03-14", &["5.", "21."]), &options(FRIDGE)).await;
    let options = remembered(options(FRIDGE), &first);
    assert_eq!(verdict(&export(header, "2026-04-02", &["5.", "30."]), &options).await, "VERIFIED");

    let longer_preamble = format!("Logger export\nSite: north\n{header}");
    let next = export(&longer_preamble, "2026-04-02", &["9.", "5."]);
    assert_eq!(verdict(&next, &options).await, "FALSIFIED");
    let folder = Folder::with(&[next]);
    let files = inquisitor_check::open(&folder.inputs, &options, PURPOSE).await.unwrap();
    let notes = inquisitor_check::write(PURPOSE, &files).unwrap().notes;
    assert_eq!(notes, ["layout: d, which leaves out \"Aux\""]);
}

#[tokio::test]
async fn a_changed_role_and_unit_are_remembered() {
    let text = export("Time,Temp (°C),Aux", "2026-03-14", &["5.", "41."]);
    let folder = Folder::with(&[&text]);
    for (unit, expected) in [("°F", "VERIFIED"), ("°C", "FALSIFIED")] {
        let options = confirmed(&folder, options(FRIDGE), &[(2, unit)]).await.unwrap();
        assert_eq!(verdict(&text, &options).await, expected, "{unit}");
    }
}

#[tokio::test]
async fn a_logger_that_is_set_differently_overrules_its_layout() {
    let in_unit = |unit: &str, date: &str| export(&format!("Time,Temp\n,{unit}"), date, &["41."]);
    let (_folder, first) = proposal(&in_unit("°F", "14/03/2026"), &options(FRIDGE)).await;
    let options = remembered(options(FRIDGE), &first);
    assert_eq!(verdict(&in_unit("°F", "02/04/2026"), &options).await, "VERIFIED");
    assert_eq!(verdict(&in_unit("°C", "02/04/2026"), &options).await, "FALSIFIED");

    for (date, day) in [("02/04/2026", "2 Apr"), ("04/15/2026", "15 Apr")] {
        let folder = Folder::with(&[in_unit("°F", date)]);
        let shown = proposals(&folder.inputs, &options, Review::All).await.unwrap().remove(0);
        assert!(shown.period.unwrap().starts_with(day), "{date}");
    }
}

#[tokio::test]
async fn a_further_probe_makes_a_new_kind_of_file() {
    let (_folder, first) = proposal(&export("Time,Temp (°C)", "2026-03-14", &["5."]), &options(FRIDGE)).await;
    let options = remembered(options(FRIDGE), &first);
    let wider = export("Time,Temp (°C),Bottom", "2026-03-14", &["5.", "12."]);
    let (folder, second) = proposal(&wider, &options).await;
    assert_eq!(second.columns[2].role, ShownRole::Unknown);

    let mut demanded = options.clone();
    demanded.reading.layout = Some(first.layout.name);
    assert!(paths(&folder, demanded).await.unwrap_err().contains("does not recognize this file"));
}

#[tokio::test]
async fn a_column_that_a_pattern_does_not_list_is_a_question() {
    let layout = "{ name: wide, header: 'Time,Temp*', columns: [{ name: Temp (°C), role: reading }] }";
    let mut options = options(FRIDGE);
    options.reading.layouts = Layouts::from(FileLayout::parse(layout).unwrap());
    let folder = Folder::with(&[export("Time,Temp (°C),Bottom", "2026-03-14", &["5.", "12."])]);
    let found = paths(&folder, options).await.unwrap();
    assert!(found.len() == 2 && found.iter().all(|path| path.answers.contains("Bottom")), "{found:?}");
}
