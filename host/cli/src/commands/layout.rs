//! `inquisitor layout`.

use std::process::ExitCode;

use anyhow::{Context as _, bail};
use inquisitor_substrate::layout::FileLayout;
use reqwest::Method;
use serde_json::json;

use crate::args::Global;
use crate::args::layout::{LayoutArgs, LayoutCommand};
use crate::args::remote::Remote;
use crate::connection::connect;
use crate::layouts::{self, LayoutStore};
use crate::print;
use crate::settings::Settings;
use crate::table::Table;

pub(crate) async fn run(
    global: &Global,
    settings: &Settings,
    remote: &Remote,
    args: &LayoutArgs,
) -> anyhow::Result<ExitCode> {
    let mut store = LayoutStore::open(args.folder.layout_dir.as_deref(), settings)?;
    if remote.is_named() && matches!(args.command, LayoutCommand::List | LayoutCommand::Show { .. }) {
        store.add_host(&connect(remote, settings)?).await?;
    }
    match &args.command {
        LayoutCommand::List => list(global, &store)?,
        LayoutCommand::Show { name } => {
            let all = store.all();
            let layout = all.named(name).with_context(|| missing(name))?;
            print::result(global.output, layout, || Ok(layout.to_yaml().trim_end().to_owned()))?;
        }
        LayoutCommand::Push { name } => {
            let all = store.all();
            layouts::push(&connect(remote, settings)?, all.named(name).with_context(|| missing(name))?)
                .await?;
        }
        LayoutCommand::Remove { name } if remote.is_named() => {
            let client = connect(remote, settings)?;
            client.answer(&client.request(Method::DELETE, &["v1", "layouts", name], &[])?).await?;
            print::note(&format!("removed the layout {name} from {}", client.server()));
        }
        LayoutCommand::Remove { name } => {
            if !has(&store.in_folder, name) {
                bail!(
                    "the folder has no layout {name}; to remove one from a host, add --server or --context"
                );
            }
            let path = store.path(name)?;
            std::fs::remove_file(&path).with_context(|| format!("cannot remove {}", path.display()))?;
            print::note(&format!("removed {}", path.display()));
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn list(global: &Global, store: &LayoutStore) -> anyhow::Result<()> {
    let mut table = Table::new(&["layout", "kept", "for"]);
    let mut items = Vec::new();
    for layout in store.all().iter() {
        let place = if has(&store.on_host, &layout.name) {
            "host"
        } else if has(&store.in_folder, &layout.name) {
            "folder"
        } else {
            "built in"
        };
        let files = layout.description.as_ref().or(layout.header.as_ref()).or(layout.rows.as_ref());
        table.row([&layout.name, place, &files.map_or_else(String::new, |text| text.replace('\t', " "))]);
        items.push(json!({ "kept": place, "layout": layout }));
    }
    print::result(global.output, &json!({ "items": items }), || Ok(table.text("")))
}

fn has(layouts: &[FileLayout], name: &str) -> bool {
    layouts.iter().any(|layout| layout.name == name)
}

fn missing(name: &str) -> String {
    format!("there is no layout {name}; `inquisitor layout list` shows the layouts")
}
