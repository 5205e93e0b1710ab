//! One tenant's view of the catalogue, in the form that the plan compiler needs.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use inquisitor_manifest::spec::{Derived, Destination, Manifest};
use inquisitor_manifest::{
    ParameterOwner, ParameterProblem, PluginInfo, PluginReference, ResolveError, Selector, resolve_among,
};
use inquisitor_report::wording::Reader;
use inquisitor_report::wording::figures::no_result;
use inquisitor_sources::s3::Keys;
use inquisitor_values::{Digest, TenantName};

use super::entry::{Installed, Source};
use super::plugins::Plugins;

/// A snapshot of the plugins that a manifest may name. Cheap to clone.
///
/// If components have the same name and version, the one with the highest precedence hides the others. The
/// order is: the tenant's own upload, an upload for all tenants, a built-in plugin, a file of the host. A
/// hidden component can still be named by its digest. If a manifest names no version, the newest version wins
/// regardless of precedence.
///
/// There is one exception. If an upload for all tenants has the name of a plugin that ships with the host, a
/// manifest gets that upload only by naming its version or digest. So only the operator decides which
/// component such a plugin's name refers to when no version is given. A built-in driver is not protected in
/// this way, and every other plugin with its name hides it.
#[derive(Clone)]
pub struct View {
    plugins: Arc<Plugins>,
    viewer: Viewer,
    versions: Arc<VersionChoice>,
}

/// Steers which version a manifest gets if it names none.
#[derive(Debug, Default)]
pub struct VersionChoice {
    /// These components win over all others that go by their names.
    pub preferred: BTreeSet<Digest>,
    /// These components are taken only if the plugin has no other version.
    pub withdrawn: BTreeSet<Digest>,
}

impl VersionChoice {
    fn prefers(&self, plugin: &Installed) -> bool {
        self.preferred.contains(&plugin.info.digest)
    }

    /// A higher rank wins.
    fn rank(&self, plugin: &Installed) -> bool {
        !self.withdrawn.contains(&plugin.info.digest)
    }
}

/// Whose view this is.
#[derive(Clone)]
enum Viewer {
    /// A viewer that sees the uploads of every tenant.
    Everybody,
    /// A tenant, which sees its own uploads and the uploads for all tenants.
    Tenant(TenantName),
}

impl View {
    pub(super) fn of_tenant(plugins: Arc<Plugins>, tenant: &TenantName) -> Self {
        Self { plugins, viewer: Viewer::Tenant(tenant.clone()), versions: Arc::default() }
    }

    pub(super) fn of_everything(plugins: Arc<Plugins>) -> Self {
        Self { plugins, viewer: Viewer::Everybody, versions: Arc::default() }
    }

    /// Returns the view with this choice among the versions of each plugin.
    #[must_use]
    pub fn choosing(self, versions: VersionChoice) -> Self {
        Self { versions: Arc::new(versions), ..self }
    }

    /// Returns the plugins in this view: files first, then uploads in order of digest.
    pub fn installed(&self) -> impl Iterator<Item = &Installed> {
        self.plugins.all().filter(|installed| self.sees(&installed.source))
    }

    fn sees(&self, source: &Source) -> bool {
        match (source, &self.viewer) {
            (Source::BuiltIn(_) | Source::File(_) | Source::Uploaded { tenant: None, .. }, _)
            | (_, Viewer::Everybody) => true,
            (Source::Uploaded { tenant: Some(owner), .. }, Viewer::Tenant(tenant)) => owner == tenant,
        }
    }

    /// Returns the plugins whose name or alias matches the reference.
    fn candidates(&self, reference: &PluginReference) -> Vec<Arc<PluginInfo>> {
        let mut found: Vec<&Installed> =
            self.plugins.called(&reference.name).filter(|installed| self.sees(&installed.source)).collect();
        if reference.selector == Selector::Newest && found.iter().any(|plugin| self.versions.prefers(plugin))
        {
            found.retain(|plugin| self.versions.prefers(plugin));
        }
        // A digest selects exactly one component, even a hidden one.
        let by_digest = matches!(reference.selector, Selector::Digest(_));
        if !by_digest && found.iter().any(|one| !one.source.is_driver()) {
            found.retain(|one| !one.source.is_driver());
        }
        let is_shipped = found.iter().any(|one| one.source.is_shipped());
        if is_shipped && reference.selector == Selector::Newest {
            found.retain(|one| !matches!(one.source, Source::Uploaded { tenant: None, .. }));
        }
        if reference.selector == Selector::Newest {
            let rivals = found.clone();
            found.retain(|one| {
                let mut versions = rivals.iter().filter(|rival| rival.info.name == one.info.name);
                versions.all(|rival| self.versions.rank(rival) <= self.versions.rank(one))
            });
        }
        let is_hidden = |one: &Installed| {
            found.iter().any(|other| {
                other.info.name == one.info.name
                    && other.info.version == one.info.version
                    && other.source.nearness() > one.source.nearness()
            })
        };
        found.iter().filter(|one| by_digest || !is_hidden(one)).map(|one| one.info.clone()).collect()
    }
}

impl inquisitor_manifest::Catalogue for View {
    fn resolve(&self, reference: &PluginReference) -> Result<Arc<PluginInfo>, ResolveError> {
        let candidates = self.candidates(reference);
        let name = &reference.name;
        let deferred =
            self.plugins.deferred.iter().find(|built_in| built_in.names().any(|known| known == name));
        if deferred.is_some_and(|built_in| !built_in.is_driver || candidates.is_empty()) {
            Err(ResolveError::NotLoaded { name: name.clone() })
        } else if !candidates.is_empty() {
            resolve_among(&candidates, reference)
        } else if self.plugins.unloaded_names().any(|unloaded| unloaded == name) {
            Err(ResolveError::NotLoaded { name: name.clone() })
        } else {
            let installed = self.installed().map(|installed| &*installed.info);
            let others = self.plugins.unloaded_names().chain(self.plugins.deferred_names());
            Err(ResolveError::not_installed(name, installed, others))
        }
    }

    fn check_unit(&self, code: &str) -> Result<(), String> {
        inquisitor_model::units::check_unit(code).map_err(|error| error.to_string())
    }

    fn check_conversion(&self, from: &str, to: &str) -> Result<(), String> {
        inquisitor_model::units::check_conversion(from, to).map_err(|error| error.to_string())
    }

    fn check_formula(&self, text: &str) -> Result<Vec<String>, String> {
        inquisitor_decision::check_formula(text).map_err(|error| error.to_string())
    }

    fn two_meanings(
        &self,
        derived: &Derived,
        units: &BTreeMap<&str, &str>,
        is_of_step: bool,
    ) -> Option<String> {
        Some(no_result(&inquisitor_decision::two_meanings(derived, units, is_of_step)?, Reader::STORED))
    }

    fn check_expression(&self, text: &str) -> Result<(), String> {
        inquisitor_decision::check_expression(text).map_err(|error| error.to_string())
    }

    fn check_parameters(&self, manifest: &Manifest) -> Vec<(ParameterOwner, ParameterProblem)> {
        let own = manifest.instruments.iter().enumerate();
        let own = own.filter_map(|(index, one)| Some((ParameterOwner::Source(index), one.source.as_ref()?)));
        let sources = manifest.substrate.iter().map(|source| (ParameterOwner::Substrate, source)).chain(own);
        let substrate = sources.flat_map(|(owner, source)| {
            inquisitor_sources::check_parameters(source).into_iter().map(move |problem| (owner, problem))
        });
        let tests = manifest.analysis.statistical.iter().enumerate().flat_map(|(index, test)| {
            let problems = inquisitor_decision::analysis::check_parameters(test);
            problems.into_iter().map(move |problem| (ParameterOwner::Test(index), problem))
        });
        let charts = manifest.analysis.visualizations.iter().enumerate().flat_map(|(index, chart)| {
            let problems = inquisitor_report::check_chart(chart);
            problems
                .into_iter()
                .map(move |problem| (ParameterOwner::Visualization(index), in_parameters(problem)))
        });
        let artifacts = manifest.reporting.artifacts.iter().enumerate().flat_map(|(index, artifact)| {
            let mut problems = inquisitor_report::check_artifact(artifact);
            problems.extend(inquisitor_report::certificate::check_setup(artifact, manifest));
            problems.into_iter().map(move |problem| (ParameterOwner::Artifact(index), in_parameters(problem)))
        });
        let destinations =
            manifest.reporting.destinations.iter().enumerate().flat_map(|(index, destination)| {
                let problems = match destination {
                    Destination::File { parameters, .. } => parameters.keys().map(no_parameter).collect(),
                    Destination::S3 { parameters, .. } => {
                        Keys::new(parameters, "/parameters").err().unwrap_or_default()
                    }
                };
                problems.into_iter().map(move |problem| (ParameterOwner::Destination(index), problem))
            });
        substrate.chain(tests).chain(charts).chain(artifacts).chain(destinations).collect()
    }
}

fn no_parameter(name: &String) -> ParameterProblem {
    let pointer = format!("/parameters/{}", name.replace('~', "~0").replace('/', "~1"));
    let message = format!("a destination of the type file has no parameter `{name}`; it takes none");
    ParameterProblem { pointer, message }
}

/// Prefixes the problem's pointer with `/parameters`, so that it is relative to the object that holds the
/// parameters.
fn in_parameters(problem: ParameterProblem) -> ParameterProblem {
    ParameterProblem { pointer: format!("/parameters{}", problem.pointer), ..problem }
}
