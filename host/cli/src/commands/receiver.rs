//! `inquisitor receiver`.

use std::process::ExitCode;

use anyhow::ensure;
use inquisitor_api_types::receivers::{FailingReceiver, ReceiverSummary, Receivers, TestResults};
use reqwest::Method;

use crate::args::Global;
use crate::args::monitoring::{ReceiverArgs, ReceiverCommand};
use crate::args::remote::Remote;
use crate::connection::connect;
use crate::settings::Settings;
use crate::table::{Table, time};
use crate::{exit, input, print};

pub(crate) async fn run(
    global: &Global,
    settings: &Settings,
    remote: &Remote,
    args: &ReceiverArgs,
) -> anyhow::Result<ExitCode> {
    let reason = match &args.command {
        ReceiverCommand::Set { reason, .. } | ReceiverCommand::Remove { reason, .. } => reason.as_ref(),
        _ => None,
    };
    let client = connect(&remote.because(reason), settings)?;
    let query = Vec::from_iter(args.tenant.clone().map(|name| ("tenant", name)));
    match &args.command {
        ReceiverCommand::List => {
            let answer = client.get(&["v1", "receivers"], &query).await?;
            let Receivers { items, failing } = answer.typed()?;
            print::result(global.output, &answer.value, || Ok(table(&items)))?;
            failing.iter().for_each(|one| {
                print::note(&format!("warning: notices are not delivered to {}", failure(one)));
            });
        }
        ReceiverCommand::Set { name, file, .. } => {
            let fields = input::text(file)?.parsed().json();
            ensure!(
                fields.is_object(),
                "{} must hold one object in YAML or JSON; --help has an example",
                file.display()
            );
            let request = client.request(Method::PUT, &["v1", "receivers", name], &query)?;
            let answer = client.answer(&request.body("application/json", fields.to_string().into())).await?;
            print::result(global.output, &answer.value, || Ok(table(&[answer.typed()?])))?;
        }
        ReceiverCommand::Remove { name, .. } => {
            client.answer(&client.request(Method::DELETE, &["v1", "receivers", name], &query)?).await?;
            print::note(&format!("removed the receiver {name}"));
        }
        ReceiverCommand::Test { name, inquiry } => {
            let path: &[&str] = match inquiry {
                Some(id) => &["v1", "inquiries", id, "receivers", "test"],
                None => &["v1", "receivers", name.as_deref().unwrap_or_default(), "test"],
            };
            let answer = client.answer(&client.request(Method::POST, path, &query)?).await?;
            let TestResults { items } = answer.typed()?;
            let mut table = Table::new(&["receiver", "test"]);
            for one in &items {
                table.row([one.receiver.as_str(), one.error.as_deref().unwrap_or("accepted")]);
            }
            print::result(global.output, &answer.value, || Ok(table.text("")))?;
            if items.iter().any(|one| one.error.is_some()) {
                return Ok(ExitCode::from(exit::ERROR));
            }
        }
    }
    Ok(ExitCode::SUCCESS)
}

pub(super) fn failure(one: &FailingReceiver) -> String {
    format!("{}, since {}: {}", one.receiver, time(&one.since), one.why)
}

fn table(receivers: &[ReceiverSummary]) -> String {
    let mut table = Table::new(&["receiver", "notices"]);
    for one in receivers {
        table.row([&one.name, &one.summary]);
    }
    table.text("no named receivers; add one with `inquisitor receiver set`")
}
