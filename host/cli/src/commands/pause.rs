//! `inquisitor pause`.

use std::process::ExitCode;

use anyhow::Context as _;
use inquisitor_api_types::pauses::{NewPause, Pause, Pauses};
use jiff::{SignedDuration, Timestamp};
use reqwest::Method;

use crate::args::Global;
use crate::args::monitoring::{PauseAdd, PauseCommand};
use crate::args::remote::Remote;
use crate::connection::connect;
use crate::print;
use crate::settings::Settings;
use crate::table::{Table, time};

pub(crate) async fn run(
    global: &Global,
    settings: &Settings,
    remote: &Remote,
    command: &PauseCommand,
) -> anyhow::Result<ExitCode> {
    let client = connect(remote, settings)?;
    match command {
        PauseCommand::Add(args) => {
            let answer = client
                .send(Method::POST, &["v1", "inquiries", &args.id, "pauses"], &new_pause(args)?)
                .await?;
            print::result(global.output, &answer.value, || Ok(table(&[answer.typed()?])))?;
        }
        PauseCommand::List { id } => {
            let answer = client.get(&["v1", "inquiries", id, "pauses"], &[]).await?;
            print::result(global.output, &answer.value, || Ok(table(&answer.typed::<Pauses>()?.items)))?;
        }
        PauseCommand::End { id, pause } => {
            let path = ["v1", "inquiries", id, "pauses", &pause.to_string(), "end"];
            client.answer(&client.request(Method::POST, &path, &[])?).await?;
            print::note(&format!("ended pause {pause}"));
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn new_pause(args: &PauseAdd) -> anyhow::Result<NewPause> {
    let length = SignedDuration::try_from(args.length.unwrap_or_default().0).context("--for is too long")?;
    let after_length =
        args.from.unwrap_or_else(Timestamp::now).checked_add(length).context("--for is too long")?;
    Ok(NewPause {
        from: args.from.map(|from| from.to_string()),
        until: args.until.unwrap_or(after_length).to_string(),
        reason: args.reason.clone(),
        subjects: args.instrument.clone(),
    })
}

fn table(pauses: &[Pause]) -> String {
    let mut table = Table::new(&["pause", "from", "until", "instruments", "by", "reason"]).right(0);
    for pause in pauses {
        let subjects = if pause.subjects.is_empty() { "all".to_owned() } else { pause.subjects.join(", ") };
        table.row([
            &pause.id.to_string(),
            &time(&pause.from),
            &time(&pause.until),
            &subjects,
            &pause.planned.name,
            &pause.planned.reason,
        ]);
    }
    table.text("no pauses")
}
