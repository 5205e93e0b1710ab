//! `inquisitor plugin new`: creates an instrument's folder from a template.

use std::path::Path;
use std::process::ExitCode;

use inquisitor_authoring::conventions::Conventions;
use inquisitor_authoring::new_project::{NewProject, Template};
use inquisitor_authoring::project::Language;
use inquisitor_os::SYSTEM;
use inquisitor_os::path::with_slashes;
use inquisitor_report::shell_word;
use serde_json::json;

use crate::args::Global;
use crate::args::plugin::{self, PluginNew};
use crate::print;

pub(crate) fn run(global: &Global, args: &PluginNew) -> anyhow::Result<ExitCode> {
    let language = match args.language {
        plugin::Language::Rust => Language::Rust,
        plugin::Language::Python => Language::Python,
        plugin::Language::Typescript => Language::Typescript,
        plugin::Language::C => Language::C,
    };
    let template = match args.template {
        plugin::Template::Device => Template::Device,
        plugin::Template::Table => Template::Table,
    };
    let parent = args.path.as_deref().unwrap_or(Path::new("."));
    let folder =
        NewProject { name: &args.name, language, template, parent, sdk: args.sdk.as_deref() }.create()?;

    let Conventions { test, simulator, .. } = Conventions::of(language, SYSTEM);
    let test = test.join("\n  ");
    let next = match template {
        Template::Device => format!("{simulator}\n  inquisitor plugin dev --allow-tcp 127.0.0.1:5025"),
        Template::Table => "inquisitor plugin build".to_owned(),
    };
    let path = folder.display().to_string();
    print::result(global.output, &json!({ "name": args.name, "path": path }), || {
        Ok(format!("made {path}\n\nNext:\n  cd {}\n  {test}\n  {next}", shell_word(&with_slashes(&path))))
    })?;
    Ok(ExitCode::SUCCESS)
}
