//! Everything that a command needs to call the instruments of a manifest, in a form that can be saved.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::bail;
use inquisitor_app::written_secrets::{self, Secrets};
use inquisitor_conductor::Conductor;
use inquisitor_engine::Submission;
use inquisitor_executor::AllowedSecrets;
use inquisitor_executor::catalogue::Catalogue;
use inquisitor_journal::{Applied, Command, Journal as _};
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::SerialPort;
use inquisitor_manifest::written_secrets::WrittenSecrets;
use inquisitor_manifest::{Parsed, Validated};
use inquisitor_policy::default_tenant_name;
use inquisitor_runtime::Runtime;
use serde::{Deserialize, Serialize};

use crate::args::Run;
use crate::args::plugin_sources::PluginSources;
use crate::commands::validate;
use crate::settings::Settings;
use crate::{host, input, registry, shipped};

/// A manifest with the options of its run. Paths are absolute, so a later command can repeat the run's cleanup
/// from any folder. Secrets are only named.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Job {
    pub(super) name: String,
    pub(super) text: String,
    pub(super) folder: PathBuf,
    pub(super) inputs: BTreeMap<String, String>,
    pub(super) data_dir: Option<PathBuf>,
    pub(super) serial_ports: Vec<SerialPort>,
    plugins: Vec<PathBuf>,
    plugin_dirs: Vec<PathBuf>,
    cache_dir: Option<PathBuf>,
    allowed_secrets: Vec<String>,
    secret_dir: Option<PathBuf>,
}

/// A job's manifest after compiling, with the plugins that it uses.
pub(super) struct Compiled {
    pub(super) runtime: Runtime,
    pub(super) catalogue: Arc<Catalogue>,
    pub(super) validated: Validated,
}

impl Job {
    /// # Errors
    /// If an option is wrong.
    pub(super) fn new(args: &Run, settings: &Settings, manifest: input::Text) -> anyhow::Result<Self> {
        let mut plugins = Vec::new();
        for plugin in &args.sources.plugin {
            plugins.push(if registry::reference(plugin)?.is_some() {
                plugin.clone()
            } else {
                absolute(plugin)
            });
        }
        let folder = |path: &PathBuf| if shipped::is_meant_by(path) { path.clone() } else { absolute(path) };
        Ok(Self {
            name: manifest.name,
            text: manifest.text,
            folder: manifest.folder,
            inputs: args.inputs.values()?,
            data_dir: args.data_dir.as_deref().or(settings.data_dir.as_deref()).map(absolute),
            serial_ports: args.serial_port.clone(),
            plugins,
            plugin_dirs: args.sources.plugin_dir.iter().map(folder).collect(),
            cache_dir: args.sources.cache_dir.as_deref().map(absolute),
            allowed_secrets: args.allow_secret.iter().chain(&settings.allow_secret).cloned().collect(),
            secret_dir: args.secret_dir.as_deref().or(settings.secret_dir.as_deref()).map(absolute),
        })
    }

    /// Loads the plugins and compiles the manifest. Mistakes in the manifest are part of the result.
    ///
    /// # Errors
    /// If the sandbox does not start, or a plugin that the options name cannot be used.
    pub(super) async fn compile(&self, settings: &Settings) -> anyhow::Result<Compiled> {
        let sources = PluginSources {
            plugin: self.plugins.clone(),
            plugin_dir: self.plugin_dirs.clone(),
            cache_dir: self.cache_dir.clone(),
        };
        let runtime = host::runtime(self.cache_dir.as_deref(), settings)?;
        let catalogue = host::catalogue(&runtime, &sources, settings).await?;
        let manifest =
            input::Text { name: self.name.clone(), text: self.text.clone(), folder: self.folder.clone() };
        let validated =
            validate::checked(&runtime, &catalogue, &manifest, Some(&self.inputs), settings).await?;
        Ok(Compiled { runtime, catalogue, validated })
    }

    /// Returns the submission of the job's plan, and the secrets that were written in its manifest. The submission has
    /// references to those. Their names follow from the rest of the text, so an interrupted run is recognised.
    ///
    /// # Errors
    /// If the manifest with the references cannot be compiled.
    pub(super) async fn submission(
        &self,
        plan: Plan,
        parsed: &Parsed,
        runtime: &Runtime,
        catalogue: &Catalogue,
        settings: &Settings,
    ) -> anyhow::Result<(Submission, Secrets)> {
        let folder = Some(self.folder.clone());
        let masked = WrittenSecrets::find(parsed, Some(catalogue)).masked();
        if masked.secrets.is_empty() {
            return Ok((Submission::local(plan, self.text.clone(), folder), Secrets::new()));
        }
        let manifest =
            input::Text { name: self.name.clone(), text: masked.text.clone(), folder: self.folder.clone() };
        let validated =
            validate::checked(runtime, catalogue, &manifest, Some(&self.inputs), settings).await?;
        let Some(plan) = validated.plan else { bail!("{}", validate::rendered(&validated, false)) };
        let mut secrets = written_secrets::to_save(&masked, &plan);
        for secret in secrets.values_mut() {
            // A later run saves another password under the same name, so no other manifest may take that name over.
            secret.written = None;
        }
        let mut submission = Submission::local(plan, manifest.text, folder);
        submission.bounds.secrets = Some(submission.plan.secret_names());
        submission.bounds.unredacted = written_secrets::unredacted(&submission.plan, &secrets);
        Ok((submission, secrets))
    }

    pub(super) fn secrets(&self) -> AllowedSecrets {
        AllowedSecrets {
            allowed: self.allowed_secrets.iter().cloned().collect(),
            directory: self.secret_dir.clone(),
            ..AllowedSecrets::default()
        }
    }

    /// Returns whether both jobs come from the same file, whose text may have changed in between.
    pub(super) fn is_same_file(&self, other: &Self) -> bool {
        self.folder == other.folder && Path::new(&self.name).file_name() == Path::new(&other.name).file_name()
    }

    /// Names the job for the user, such as `supply.yaml (serial=SN13)`.
    pub(super) fn title(&self) -> String {
        let inputs: Vec<String> = self.inputs.iter().map(|(name, value)| format!("{name}={value}")).collect();
        if inputs.is_empty() { self.name.clone() } else { format!("{} ({})", self.name, inputs.join(", ")) }
    }
}

/// Saves the secrets of a job's [submission](Job::submission).
pub(super) async fn save_secrets(conductor: &Conductor, secrets: &Secrets) -> anyhow::Result<()> {
    for (name, secret) in secrets {
        if let Applied::Refused(why) =
            conductor.propose(Command::save(default_tenant_name(), name, secret)).await?
        {
            bail!("cannot save a secret of the manifest: {why}");
        }
    }
    Ok(())
}

/// Makes a path absolute. If that fails, the path is kept, so that its use reports the problem.
fn absolute(path: &Path) -> PathBuf {
    std::path::absolute(path).unwrap_or_else(|_| path.to_owned())
}
