//! The form that adds many sensors of one connection: all devices that have sent a value, or the rows of a CSV file.
//!
//! Each sensor is made as if somebody had filled in the form for one sensor, so both forms follow the same rules.

use std::collections::BTreeSet;

use axum::response::Response;
use inquisitor_access::keys::checked_name;
use inquisitor_app::queries::search::natural_order;
use inquisitor_app::samples::SampledDraft;
use inquisitor_app::saved::Sample;
use inquisitor_journal::saved::Saved;
use inquisitor_manifest::spec::MAX_INSTRUMENTS;
use inquisitor_server::api::auth::Caller;
use inquisitor_server::api::extract::Path;
use inquisitor_server::problem::{HttpError, Result};
use serde_json::Value;

use super::rebase::rebase;
use super::told::Told;
use super::value::Picked;
use super::{add, limits, sheet};
use crate::form::{Field, Form, FormPage, Group, Kind};
use crate::frame::{Frame, link};
use crate::setup::{self, Document, Sensor};

/// One sensor to add.
struct Wanted {
    /// Where the user finds it, for the message about a mistake.
    place: String,
    picked: Picked,
    form: Form,
}

fn name_field(sample: &Saved<Sample>) -> String {
    format!("name.{}", sample.name)
}

fn device_name(sample: &Sample, cell: &str) -> String {
    sample.device(cell).map(|(_, name)| name).or(sample.topic.as_ref()).cloned().unwrap_or_default()
}

/// Suggests a name for each sample: its label, or else the parts of its topic that not all topics have, or else its id.
fn suggested_names(samples: &[Saved<Sample>], cell: &str) -> Vec<String> {
    let parts = |sample: &Sample| {
        Vec::from_iter(sample.topic.iter().flat_map(|topic| topic.split('/')).map(str::to_owned))
    };
    let topics = Vec::from_iter(samples.iter().map(|one| parts(&one.value)));
    let own_parts = |topic: &Vec<String>| {
        let mut own = topic.clone();
        own.retain(|part| !topics.iter().all(|other| other.contains(part)));
        own.join(" ")
    };
    let labels = samples.iter().map(|one| one.value.label(cell).unwrap_or_default().to_owned()).collect();
    let tell_apart = |names: &Vec<String>| {
        names.iter().all(|name| !name.is_empty()) && BTreeSet::from_iter(names).len() == names.len()
    };
    let found = [labels, topics.iter().map(own_parts).collect()].into_iter().find(tell_apart);
    found.unwrap_or_else(|| samples.iter().map(|one| device_name(&one.value, cell)).collect())
}

pub(crate) async fn page(
    Caller(app, principal): Caller,
    frame: Frame,
    Path(name): Path<String>,
    mut form: Form,
) -> Result<Response> {
    let SampledDraft { draft: Saved { tenant, value: draft, .. }, mut samples } =
        add::draft(&app, &principal, &name).await?;
    let cell = form.raw("cell").to_owned();
    samples.retain(|one| one.value.is_number(&cell));
    let sample = samples.iter().find(|one| one.name == form.get("sample")).cloned();
    let example = Picked {
        sample: sample.filter(|_| draft.instrument["type"] == "table").ok_or_else(add::expired)?,
        cell,
    };
    let (watch, mut document) = add::watch(&app, &principal, &frame, &tenant, &draft.watch).await?;
    let told = Told::of(&app, &principal, &tenant).await?;
    if let Some(watch) = &watch {
        rebase(&app, &principal, (watch, &told), None, &mut form).await?;
    }
    let spellings = Vec::from_iter(samples.iter().map(|one| device_name(&one.value, &example.cell)));
    let url = &draft.instrument["source"]["url"];
    let watched = Vec::from_iter(document.sensors().filter(|one| one.instrument["source"]["url"] == *url));
    samples.retain(|one| !watched.iter().any(|sensor| sensor.reads(&one.value, &example.cell)));
    let mut named = Vec::from_iter(suggested_names(&samples, &example.cell).into_iter().zip(&samples));
    named.sort_by_cached_key(|(name, _)| natural_order(name));
    let blank = Sensor { instrument: draft.instrument.clone(), ..Sensor::default() };
    let mut names = Vec::new();
    for (suggested, sample) in named {
        let device = device_name(&sample.value, &example.cell);
        let hint = format!("Now {}", add::shown(&sample.value, &example.cell));
        names.push(Field::new(&name_field(sample), &format!("Name of {device}"), &hint));
        form.suggest(&name_field(sample), suggested);
    }
    add::suggest_times(&example, &document, &mut form);
    let [limits, alarms, _calibration] = limits::groups(&blank, true);
    let hint =
        format!("With a row for each sensor, and some of these columns: {}", sheet::COLUMNS.join(", "));
    let mut page = FormPage {
        title: "Add several sensors".to_owned(),
        intro: format!(
            "Step 3 of 3. Each sensor reads {}. A device with an empty name is left out.",
            example.cell
        ),
        groups: vec![
            Group::open("Devices", names),
            Group::open("Or the devices of a file", [Field::new("file", "CSV file", &hint).of(Kind::File)]),
            Group::open("For all of them", example.fields(&blank, document.time_zone(), &mut form)),
            limits,
            alarms,
        ],
        button: "Start watching",
        back: format!("/sensors/new/{name}"),
        ..FormPage::default()
    };
    told.add_to(&mut page, &frame, &document, &mut form);
    if watch.is_some() {
        page.ask_reason(&app, &tenant);
    }
    let save = async {
        let wanted = match form.files.first() {
            Some((_, file)) => of_file(file, &example, &spellings, &form)?,
            None => of_samples(samples, &example, &form),
        };
        told.apply(&mut document, &form)?;
        let instrument = draft.instrument.clone();
        let document = app.in_turn(&principal, move || add_all(document, &instrument, wanted)).await??;
        setup::save(&app, &form.with_reason(&principal)?, &tenant, &document, watch.as_ref()).await?;
        Ok(link("/sensors", &[("watch", &draft.watch.0)]))
    };
    page.answer(&frame, &form, save).await
}

fn of_samples(samples: Vec<Saved<Sample>>, example: &Picked, form: &Form) -> Vec<Wanted> {
    let mut wanted = Vec::new();
    for sample in samples {
        // A device that has begun to send since the form was opened has no field, and is left out too.
        let Some(name) = form.filled(&name_field(&sample)) else { continue };
        let mut own = form.clone();
        own.set("name", name);
        wanted.push(Wanted {
            place: format!("“{name}”"),
            picked: Picked { sample, ..example.clone() },
            form: own,
        });
    }
    wanted
}

/// `spellings` has the ids of the devices that have sent a message.
fn of_file(file: &[u8], example: &Picked, spellings: &[String], form: &Form) -> Result<Vec<Wanted>> {
    let rows = sheet::read(file)?;
    check_count(rows.len())?;
    let mut wanted = Vec::new();
    for sheet::Row { line, cells } in rows {
        let place = format!("Line {line}");
        let mut picked = example.clone();
        let mut own = form.clone();
        let mut names_device = false;
        for (column, text) in cells {
            let sample = &mut picked.sample.value;
            names_device |= ["device", "topic"].contains(&column);
            match column {
                "device"
                    if let Some(cell) =
                        sample.cells.iter_mut().find(|(name, _)| name == form.get("device")) =>
                {
                    // Labels print hexadecimal ids in upper case, and many gateways send them in lower case.
                    let known = spellings.iter().filter(|known| known.eq_ignore_ascii_case(&text));
                    cell.1 = known.min_by_key(|known| **known != text).unwrap_or(&text).clone();
                }
                "topic" if sample.topic.is_some() => sample.topic = Some(text),
                "device" | "topic" => {
                    return Err(HttpError::bad_request(format!(
                        "{place}: these messages are not told apart by a {column}"
                    )));
                }
                "value" => picked.cell = text,
                "min" | "max" => {
                    own.set("preset", "");
                    own.set(column, text);
                }
                _ => own.set(column, text),
            }
        }
        if !names_device {
            return Err(HttpError::bad_request(format!("{place} has neither a device nor a topic")));
        }
        wanted.push(Wanted { place, picked, form: own });
    }
    Ok(wanted)
}

fn check_count(sensors: usize) -> Result<()> {
    if sensors > MAX_INSTRUMENTS {
        return Err(HttpError::bad_request(format!(
            "a watch has at most {MAX_INSTRUMENTS} sensors; begin another watch"
        )));
    }
    Ok(())
}

/// Adds all sensors, or none if one has a mistake.
fn add_all(mut document: Document, instrument: &Value, wanted: Vec<Wanted>) -> Result<Document> {
    if wanted.is_empty() {
        return Err(HttpError::bad_request("there is no device to add; name one, or choose a file"));
    }
    let mut present = Vec::from_iter(document.sensors());
    check_count(present.len() + wanted.len())?;
    for Wanted { place, picked, form } in wanted {
        let mut add_one = || {
            let name = checked_name(form.get("name"))?;
            add::check_name(&document, &name)?;
            let mut sensor = Sensor { instrument: instrument.clone(), ..Sensor::default() };
            sensor.instrument["id"] = name.as_str().into();
            picked.apply(&mut sensor, &form)?;
            add::check_value(present.iter(), &sensor)?;
            limits::apply(&mut sensor, &form)?;
            present.push(sensor.clone());
            document.put(&name, sensor);
            Ok(())
        };
        add_one()
            .map_err(|error: HttpError| HttpError::bad_request(format!("{place}: {}", error.detail())))?;
    }
    Ok(document)
}
