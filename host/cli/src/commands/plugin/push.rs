//! The commands that manage the plugins of a host: `inquisitor plugin push`, `rm` and `list`.

use std::process::ExitCode;
use std::time::Duration;

use anyhow::Context as _;
use futures::TryStreamExt as _;
use inquisitor_api_types::plugins::{Plugin, PluginSource, Upload};
use inquisitor_client::{Client, JsonResponse, Request};
use inquisitor_registry::Login;
use inquisitor_report::printable;
use reqwest::header::{CONTENT_LENGTH, CONTENT_TYPE, HeaderName};
use reqwest::{Method, StatusCode};

use super::{build, rollout};
use crate::args::Global;
use crate::args::plugin::{PluginList, PluginPush};
use crate::args::remote::Remote;
use crate::connection::connect;
use crate::progress::{of_bytes, style};
use crate::settings::Settings;
use crate::table::Table;
use crate::{host, print, registry};

/// Time limit of an upload, including compiling on the host.
const PATIENCE: Duration = Duration::from_secs(1800);

pub(crate) async fn push(
    global: &Global,
    settings: &Settings,
    remote: &Remote,
    args: &PluginPush,
) -> anyhow::Result<ExitCode> {
    let client = connect(remote, settings)?;
    let mut query: Vec<(&str, String)> =
        args.tenant.iter().map(|tenant| ("tenant", tenant.clone())).collect();
    if args.replace {
        query.push(("replace", "true".to_owned()));
    }
    let reference = registry::reference(&args.file)?;
    query.extend(reference.iter().map(|reference| ("from", reference.to_string())));
    // A host refuses uploads while it loads its plugins, and an upload cannot be retried. So first send a
    // harmless request, which is retried until the host is ready.
    client.answer(&client.request(Method::GET, &["v1", "plugins"], &[("limit", "1".to_owned())])?).await?;
    let mut request = client.request(Method::POST, &["v1", "plugins"], &query)?;
    if args.in_background {
        request = request.header(HeaderName::from_static("prefer"), "respond-async")?;
    }
    if args.with_login {
        let login = Login::stored(
            reference.as_ref().context("--with-login needs a reference, as oci://REGISTRY/NAME:TAG")?,
        )
        .await?;
        let login = login.context("there is no login for this registry; store one with `docker login`")?;
        request = request.header(HeaderName::from_static("registry-authorization"), &login.basic())?;
    }
    let answer = match reference {
        Some(_) => host::noting_if_slow(
            "note: the host pulls and compiles it",
            client.upload(request, "".into(), PATIENCE),
        )
        .await
        .map_err(Into::into),
        None => send_file(&client, request, args).await,
    };
    let answer = answer.with_context(|| format!("cannot install {}", args.file.display()))?;
    if answer.status == StatusCode::ACCEPTED {
        let upload: Upload = answer.typed()?;
        print::result(global.output, &answer.value, || {
            Ok(format!(
                "the host has it; {}/v1/uploads/{} says what became of it",
                client.server(),
                upload.id
            ))
        })?;
        return Ok(ExitCode::SUCCESS);
    }
    let plugin: Plugin = answer.typed()?;
    let what = if answer.status == StatusCode::CREATED { "installed" } else { "was installed already" };
    print::result(global.output, &answer.value, || {
        let whose =
            plugin.tenant.as_deref().map_or("everybody".to_owned(), |tenant| format!("tenant {tenant}"));
        let mut text =
            format!("{} {} {what} for {whose} (sha256:{})\n", plugin.name, plugin.version, plugin.digest);
        text.extend(plugin.reference.iter().map(|reference| format!("  from {}\n", printable(reference))));
        text.extend(plugin.signers.iter().map(|signer| format!("  signed by {}\n", printable(signer))));
        if plugin.withdrawn {
            text += "  withdrawn: until it is rolled out, only a manifest that names this version gets it\n";
        }
        if !plugin.outdated.is_empty() {
            let tenant = args.tenant.as_ref().map(|tenant| format!(" --tenant {tenant}")).unwrap_or_default();
            text += &format!(
                "\n{}\nTo move them: inquisitor plugin rollout {}@{}{tenant}",
                rollout::listed(&plugin.outdated, &plugin.version),
                plugin.name,
                plugin.version
            );
        }
        Ok(text)
    })?;
    Ok(ExitCode::SUCCESS)
}

async fn send_file(client: &Client, request: Request, args: &PluginPush) -> anyhow::Result<JsonResponse> {
    let cannot_read = || format!("cannot read {}", args.file.display());
    let file = tokio::fs::File::open(build::if_project(&args.file)?).await.with_context(cannot_read)?;
    let length = file.metadata().await.with_context(cannot_read)?.len();
    let request =
        request.header(CONTENT_TYPE, "application/wasm")?.header(CONTENT_LENGTH, &length.to_string())?;
    let bar = of_bytes(&args.file, length, args.quiet);
    let counting = bar.clone();
    let pieces = tokio_util::io::ReaderStream::new(file).inspect_ok(move |piece| {
        counting.inc(piece.len() as u64);
        if counting.position() >= length {
            counting.set_style(style("{spinner} {prefix}  sent; the host checks and compiles it  {elapsed}"));
            counting.enable_steady_tick(Duration::from_millis(100));
        }
    });
    let answer = client.upload(request, reqwest::Body::wrap_stream(pieces), PATIENCE).await;
    bar.finish_and_clear();
    Ok(answer?)
}

pub(crate) async fn remove(
    settings: &Settings,
    remote: &Remote,
    reference: &str,
) -> anyhow::Result<ExitCode> {
    let client = connect(remote, settings)?;
    client.answer(&client.request(Method::DELETE, &["v1", "plugins", reference], &[])?).await?;
    print::note(&format!("removed {reference}"));
    Ok(ExitCode::SUCCESS)
}

pub(crate) async fn list(
    global: &Global,
    settings: &Settings,
    remote: &Remote,
    args: &PluginList,
) -> anyhow::Result<ExitCode> {
    let client = connect(remote, settings)?;
    let query: Vec<(&str, String)> = args.name.iter().map(|name| ("name", name.clone())).collect();
    let list = client.items(&["v1", "plugins"], &query, None).await?;
    print::result(global.output, &list.items, || Ok(table(&list.typed()?)))?;
    Ok(ExitCode::SUCCESS)
}

fn table(plugins: &[Plugin]) -> String {
    let mut table = Table::new(&["name", "version", "from", "summary"]);
    for plugin in plugins {
        let from = match (&plugin.source, &plugin.tenant) {
            (PluginSource::Shipped, _) => "host".to_owned(),
            (PluginSource::Uploaded, None) => "everybody".to_owned(),
            (PluginSource::Uploaded, Some(tenant)) => tenant.clone(),
        };
        let version = format!("{}{}", plugin.version, if plugin.withdrawn { " (withdrawn)" } else { "" });
        table.row([&plugin.name, &version, &from, &plugin.summary]);
    }
    table.text("no plugins")
}
