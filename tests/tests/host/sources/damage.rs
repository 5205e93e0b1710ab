//! One record with random damage gives the same finding as a file, a push, a stream and the answer of an API.
//!
//! `INQUISITOR_TEST_RECORDS` sets the number of records. The number of a record is its seed.

use inquisitor_tests::{Need, needs};
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use super::api::api;
use super::site::Site;
use crate::devices::publish;
use crate::proof::support::{Draws, count};

const ROWS: usize = 12;
const MAX: f64 = 8.0;
/// The records whose inquiries run at the same time.
const SIDE_BY_SIDE: usize = 20;

#[derive(Debug, Clone, Copy)]
enum Damage {
    Word,
    BrokenTime,
    Torn,
    Garbage,
}

const DAMAGES: [Damage; 4] = [Damage::Word, Damage::BrokenTime, Damage::Torn, Damage::Garbage];

struct Record {
    seed: u64,
    is_json: bool,
    rows: Vec<String>,
    /// The times and values of the rows without damage.
    intact: Vec<(Timestamp, f64)>,
    rows_per_push: usize,
}

impl Record {
    /// Any 20 seeds in a row have each format with each damage and without damage, both with and without an excursion.
    fn draw(seed: u64, start: Timestamp) -> Self {
        let mut draws = Draws(seed);
        let (is_json, is_warm) = (seed & 1 == 1, seed & 2 == 2);
        let mut damages = [None; ROWS];
        if let Some(damage) = DAMAGES.get((seed / 4 % 5) as usize) {
            for _ in 0..draws.below(3) {
                damages[draws.below(ROWS)] = Some(DAMAGES[draws.below(DAMAGES.len())]);
            }
            damages[draws.below(ROWS)] = Some(*damage);
        }
        // The excursion is the first intact row after a damaged one, or else the last intact row.
        let is_intact = |row: &usize| damages[*row].is_none();
        let after_damage = (1..ROWS).filter(is_intact).find(|row| !is_intact(&(row - 1)));
        let warm = after_damage.or((0..ROWS).rfind(is_intact)).filter(|_| is_warm);

        let rows_per_push = [1, 5, ROWS][draws.below(3)];
        let mut record = Self { seed, is_json, rows: Vec::new(), intact: Vec::new(), rows_per_push };
        for (row, damage) in damages.into_iter().enumerate() {
            let time = start + SignedDuration::from_millis(row as i64);
            let value = if warm == Some(row) { 12.5 } else { (30 + draws.below(40)) as f64 / 10.0 };
            record.intact.extend(damage.is_none().then_some((time, value)));
            record.rows.push(record.row(&format!("{time:.3}"), value, damage, &mut draws));
        }
        record
    }

    fn row(&self, time: &str, value: f64, damage: Option<Damage>, draws: &mut Draws) -> String {
        let row = |time: &str, value: Value| match self.is_json {
            true => format!(r#"{{"time":"{time}","temperature":{value}}}"#),
            false => format!("{time},{}", value.to_string().trim_matches('"')),
        };
        let mut any = |texts: &[&str]| texts[draws.below(texts.len())].to_owned();
        let whole = row(time, value.into());
        match damage {
            None => whole,
            Some(Damage::Word) => row(time, any(&["E04", "offline", "sensor fault", "4.x"]).into()),
            Some(Damage::BrokenTime) => {
                row(&any(&["soon", "2026-13-45T25:61:00Z", &time.replacen('0', "O", 1)]), value.into())
            }
            // No reader can tell that a CSV row was torn within its last cell, so it is torn within its time.
            Some(Damage::Torn) => {
                whole[..1 + draws.below(if self.is_json { whole.len() } else { time.len() } - 1)].to_owned()
            }
            Some(Damage::Garbage) => {
                any(&["Logger restarted", "\0\0\0\0", "@#!?~", "\"", "}]", "<html>502</html>"])
            }
        }
    }

    /// A file or message with these rows.
    fn text(&self, rows: &[String]) -> String {
        format!("{}{}\n", if self.is_json { "" } else { "time,temperature\n" }, rows.join("\n"))
    }

    fn content_type(&self) -> &'static str {
        if self.is_json { "application/jsonl" } else { "text/csv" }
    }

    fn file_name(&self) -> String {
        format!("{}.{}", self.seed, if self.is_json { "jsonl" } else { "csv" })
    }

    /// The verdict, whether there is a loss, and the readings.
    fn expected(&self) -> (&'static str, bool, Vec<(Timestamp, f64)>) {
        let is_damaged = self.intact.len() < ROWS;
        let verdict = match self.intact.iter().any(|(_, value)| *value > MAX) {
            true => "FALSIFIED",
            false if is_damaged => "INCONCLUSIVE",
            false => "VERIFIED",
        };
        (verdict, is_damaged, self.intact.clone())
    }
}

fn manifest(seed: u64, source: &Value) -> String {
    let way = source["type"].as_str().unwrap();
    let parameters = json!({ "value": "temperature", "unit": "Cel", "accuracy": 0.1 });
    let mut instrument =
        json!({ "id": "probe", "type": "table", "source": source, "parameters": parameters });
    if ["push", "stream"].contains(&way) {
        // Only the first and the final round run.
        instrument["probeInterval"] = json!("1h");
    }
    // No gap is too long, so only a loss can prevent VERIFIED.
    let requirement =
        json!({ "quantity": "temperature", "unit": "Cel", "min": 2, "max": MAX, "max_gap": "1d" });
    json!({ "id": format!("{way}-{seed}"), "instruments": [instrument], "requirements": [requirement] })
        .to_string()
}

#[test]
fn a_damaged_record_gives_the_same_finding_however_it_arrives() {
    needs(&[Need::Mosquitto]);
    let seeds = Vec::from_iter(0..count("INQUISITOR_TEST_RECORDS", SIDE_BY_SIDE as u64));
    let (api, _) = api(|request| {
        let path = Vec::from_iter(request.split([' ', '/']).skip(2).take(2));
        let start = Timestamp::from_millisecond(path[1].parse().unwrap()).unwrap();
        let record = Record::draw(path[0].parse().unwrap(), start);
        format!("200 OK\ncontent-type: {}\n\n{}", record.content_type(), record.text(&record.rows))
    });
    let folder = tempfile::tempdir().unwrap();
    let options = ["--substrate-dir", folder.path().to_str().unwrap()];
    let site = Site::new(&options, &["--allow-http", &api, "--substrate-files", "."]);

    let send = |seed: u64| {
        let submit = |source: Value| site.submit(&manifest(seed, &source));
        let topic = format!("record-{seed}");
        let listening = json!({ "topics": [topic], "window": "1ms" });
        let push = submit(json!({ "type": "push" }));
        let stream = submit(
            json!({ "type": "stream", "url": format!("mqtt://{}", site.broker), "parameters": listening }),
        );
        site.until_listening(&push);
        site.until_listening(&stream);
        // A continuous inquiry judges the readings of its own time.
        let start = Timestamp::now().as_millisecond() + 1;
        let record = Record::draw(seed, Timestamp::from_millisecond(start).unwrap());
        site.host.until("the record's end", || {
            (Timestamp::now().as_millisecond() > start + ROWS as i64).then_some(())
        });

        std::fs::write(folder.path().join(record.file_name()), record.text(&record.rows)).unwrap();
        let file = submit(json!({ "type": "file", "path": record.file_name() }));
        let answer = submit(json!({ "type": "api", "url": format!("http://{api}/{seed}/{start}") }));
        for rows in record.rows.chunks(record.rows_per_push) {
            let answer =
                site.post(&format!("/v1/inquiries/{push}/rows"), record.content_type(), &record.text(rows));
            let has_no_good_row = answer.json()["detail"].to_string().contains("no row could be read");
            assert!(answer.status == 200 || has_no_good_row, "{rows:?}: {}", answer.json());
        }
        for row in record.rows.chunks(1) {
            publish(&site.broker, false, &topic, &record.text(row));
        }
        site.cancel(&push);
        site.cancel(&stream);
        (record, [file, answer, push, stream])
    };
    let mut differences = Vec::new();
    for seeds in seeds.chunks(SIDE_BY_SIDE) {
        let inquiries = Vec::from_iter(seeds.iter().copied().map(send));
        for (record, inquiries) in &inquiries {
            for (way, inquiry) in ["file", "api", "push", "stream"].into_iter().zip(inquiries) {
                let (finding, readings) = site.result(inquiry);
                let reading = |one: &Value| {
                    (one["time"].as_str().unwrap().parse().unwrap(), one["value"].as_f64().unwrap())
                };
                let has_loss = finding["losses"].get(0).is_some();
                let found = (
                    finding["verdict"].as_str().unwrap_or("none"),
                    has_loss,
                    readings.iter().map(reading).collect(),
                );
                if found != record.expected() {
                    let (seed, text, reasons) = (record.seed, record.text(&record.rows), &finding["reasons"]);
                    let expected = record.expected();
                    differences.push(format!(
                        "seed {seed}, {way}: {text:?}\nexpected {expected:?}\nfound {found:?}\n{reasons}"
                    ));
                }
            }
        }
    }
    assert!(differences.is_empty(), "{}", differences.join("\n\n"));
}
