//! `inquisitor alarm`.

use std::process::ExitCode;

use inquisitor_api_types::alarms::{Alarm, NewAcknowledgement};
use inquisitor_client::Client;
use inquisitor_model::format::{significant, with_unit};
use reqwest::Method;

use crate::args::Global;
use crate::args::monitoring::{AlarmCommand, AlarmList};
use crate::args::remote::Remote;
use crate::connection::connect;
use crate::print;
use crate::settings::Settings;
use crate::table::{Table, fields, time};

pub(crate) async fn run(
    global: &Global,
    settings: &Settings,
    remote: &Remote,
    command: &AlarmCommand,
) -> anyhow::Result<ExitCode> {
    let client = connect(remote, settings)?;
    match command {
        AlarmCommand::List(args) => list(global, &client, args).await?,
        AlarmCommand::Show { id } => {
            let answer = client.get(&["v1", "alarms", id], &[]).await?;
            print::result(global.output, &answer.value, || Ok(described(&answer.typed()?)))?;
        }
        AlarmCommand::Ack { ids, reason, cover } => {
            for (done, id) in ids.iter().enumerate() {
                let new = NewAcknowledgement { reason: reason.clone(), cover: cover.clone(), renewals: None };
                let answer = client.send(Method::POST, &["v1", "alarms", id, "acknowledge"], &new).await;
                if answer.is_err() && done + 1 < ids.len() {
                    print::note(&format!(
                        "not tried, because of the error below: {}",
                        ids[done + 1..].join(", ")
                    ));
                }
                let answer = answer?;
                print::result(global.output, &answer.value, || {
                    let is_open = answer.typed::<Alarm>()?.until.is_none();
                    Ok(format!(
                        "acknowledged alarm {id}{}",
                        if is_open { "; it stays open until the readings return" } else { "" }
                    ))
                })?;
            }
        }
    }
    Ok(ExitCode::SUCCESS)
}

async fn list(global: &Global, client: &Client, args: &AlarmList) -> anyhow::Result<()> {
    let given = [
        ("inquiry", args.inquiry.clone()),
        ("labels", args.labels.clone()),
        ("tenant", args.tenant.clone()),
        ("all", args.all.then(|| "true".to_owned())),
    ];
    let query: Vec<(&str, String)> =
        given.into_iter().filter_map(|(name, value)| Some((name, value?))).collect();
    let list = client.items(&["v1", "alarms"], &query, None).await?;
    let none = match args.all {
        true => "no alarms",
        false => "no alarm is open or unacknowledged",
    };
    print::result(global.output, &list.items, || Ok(table(&list.typed()?).text(none)))
}

pub(super) fn table(alarms: &[Alarm]) -> Table {
    let mut table =
        Table::new(&["alarm", "state", "acknowledged", "since", "manifest", "subject", "cause"]).right(0);
    for alarm in alarms {
        table.row([
            alarm.id.to_string().as_str(),
            if alarm.until.is_some() { "closed" } else { "open" },
            alarm.acknowledgement.as_ref().map_or("no", |signature| &signature.name),
            &time(&alarm.since),
            &alarm.manifest_id,
            &alarm.subject,
            &alarm.summary,
        ]);
    }
    table
}

fn described(alarm: &Alarm) -> String {
    let until = match (&alarm.until, alarm.closing_value) {
        (None, _) => "still open".to_owned(),
        (Some(until), Some(value)) => {
            format!("{}, with {}", time(until), with_unit(&significant(value, 4), &alarm.unit))
        }
        (Some(until), None) => format!("{}, when it was no longer watched", time(until)),
    };
    let signature = alarm.acknowledgement.as_ref();
    let acknowledged =
        signature.map(|signed| format!("{} by {} (key {})", time(&signed.at), signed.name, signed.key));
    let mut all = vec![
        ("alarm", alarm.id.to_string()),
        ("cause", alarm.summary.clone()),
        ("subject", alarm.subject.clone()),
        ("requirement", alarm.requirement.clone()),
        ("inquiry", format!("{} ({})", alarm.inquiry, alarm.manifest_id)),
        ("since", time(&alarm.since)),
        ("raised", time(&alarm.raised)),
        ("until", until),
        (
            "acknowledged",
            acknowledged
                .unwrap_or_else(|| format!("no; use `inquisitor alarm ack {} --reason TEXT`", alarm.id)),
        ),
        ("reason", signature.map(|signed| signed.reason.clone()).unwrap_or_default()),
    ];
    all.extend(alarm.acknowledged_until.as_ref().map(|until| ("covered until", time(until))));
    all.extend(
        alarm.ended_by_edit.as_ref().map(|edit| ("ended by", format!("a change that {} made", edit.by))),
    );
    for renewal in &alarm.renewals {
        if let Some(signed) = &renewal.acknowledgement {
            all.push(("earlier", format!("{} by {}: {}", time(&signed.at), signed.name, signed.reason)));
        }
        all.push(("renewed", format!("{}: {}", time(&renewal.at), renewal.summary)));
    }
    for note in &alarm.notes {
        let signed = |text: &String| format!("{} by {}: {text}", time(&note.at), note.name);
        all.extend(note.cause.as_ref().map(|text| ("noted cause", signed(text))));
        all.extend(note.action_taken.as_ref().map(|text| ("action taken", signed(text))));
    }
    all.extend(
        alarm
            .told
            .iter()
            .map(|one| ("told", format!("{}: {}, {}", one.receiver, one.notice.name(), time(&one.at)))),
    );
    all.extend(alarm.undelivered.iter().map(|one| ("not delivered", super::receiver::failure(one))));
    fields(&all)
}
