//! Layouts from the terminal to a folder, a host, a manifest and a bundle.

use inquisitor_tests::server::Server;

use super::answer::at_a_terminal;
use super::{Desk, FRIDGE, flat, table};

/// A fridge whose second probe is too warm, and is logged in °F under a name that tells nothing.
fn desk() -> Desk {
    let rows = ["5.1,50.2,3.61", "5.4,51.3,3.60", "5.2,50.7,3.60"];
    let text = table("Temp (°C),Aux,Battery (V)", &rows);
    Desk::new().file("fridge-1.csv", &text).file("fridge-2.csv", &text)
}

#[test]
fn a_user_changes_a_column_once_and_no_later_check_asks() {
    let desk = desk();
    let both = format!("check fridge-1.csv fridge-2.csv {FRIDGE}");
    assert_eq!(desk.run(&both).code, 2);
    assert_eq!(at_a_terminal(&desk, &both, "q\n").0, Some(2));

    let (code, shown) = at_a_terminal(&desk, &both, "only 1\n3\n\n3\nj\nfurlongs\n°F\n\n");
    assert_eq!(code, Some(4), "{shown}");
    assert!(shown.contains("Column 1 has the times"), "{shown}");
    let first = &shown[shown.find("Is this how").unwrap()..shown.find("Enter accepts").unwrap()];
    insta::assert_snapshot!(format!(
        "{}{}",
        first.replace('\r', ""),
        desk.read("inquisitor/layouts/fridge.yaml")
    ));

    let (code, shown) = at_a_terminal(&desk, &format!("check fridge-2.csv {FRIDGE}"), "");
    assert!(code == Some(4) && !shown.contains("Is this how"), "{shown}");
    let script = desk.run(&format!("{both} --layout-dir inquisitor/layouts --report r.md"));
    assert_eq!(script.code, 4, "{}", script.stderr);
    assert!(desk.read("r.md").contains("Layout of the files: fridge"), "{}", desk.read("r.md"));
}

#[test]
fn the_report_of_a_script_says_that_nobody_confirmed_the_reading() {
    let desk = desk();
    assert_eq!(desk.run(&format!("check fridge-1.csv {FRIDGE} --ignore-column Aux --report r.md")).code, 0);
    assert!(desk.read("r.md").contains("nobody has confirmed how the columns are read"));
}

#[test]
fn a_team_shares_a_layout_on_its_host_and_a_bundle_needs_no_copy_of_it() {
    let server = Server::start();
    let host = format!("--server {}", server.url());
    let manifest = "id: fridge
instruments:
  - { type: thermal, parameters: { accuracy: 0.5 }, source: { type: file, path: fridge-1.csv, parameters: { layout: probe } } }
requirements:
  - { quantity: temperature, unit: Cel, min: 2, max: 8 }
";
    let desk = desk().file("i.yaml", manifest);
    assert!(desk.run(&format!("submit i.yaml {host}")).stderr.contains("there is no layout"));

    let saved = desk
        .run(&format!("check fridge-1.csv {FRIDGE} --column Aux --file-unit °F --save-layout probe {host}"));
    assert_eq!(saved.code, 4, "{}", saved.stderr);
    assert_eq!(desk.run(&format!("check fridge-2.csv {FRIDGE} {host}")).code, 4);
    assert_eq!(desk.run(&format!("layout list {host} --output json")).json()["items"][0]["kept"], "host");

    let ended = desk.run(&format!("submit i.yaml --watch {host} --output json"));
    assert_eq!(ended.code, 4, "{}", ended.stderr);
    let id = ended.json()["id"].as_str().unwrap().to_owned();
    assert_eq!(desk.run(&format!("layout remove probe {host}")).code, 0);
    assert_eq!(desk.run(&format!("check fridge-2.csv {FRIDGE} {host}")).code, 2);

    assert_eq!(desk.run(&format!("export {id} --file proof.tar {host}")).code, 0);
    let signer = desk.run(&format!("ledger key {host}")).stdout;
    let verified = desk.run(&format!("verify proof.tar --signer '{}'", signer.trim()));
    assert_eq!(verified.code, 0, "{}", flat(&verified));
}
