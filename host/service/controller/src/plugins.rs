//! Installs the plugin that each `InstrumentPlugin` names, once for each generation. If a resource goes back to an
//! earlier reference, the running inquiries go back too.

use std::collections::HashMap;

use inquisitor_api_types::plugins::Plugin;
use inquisitor_api_types::rollouts::Rollout;
use inquisitor_client::{Client, ClientError};
use reqwest::Method;
use semver::Version;

use super::backoff::Backoff;
use super::kubernetes::{Kind, Kubernetes, Resource};
use super::status::{Condition, READY, Status};

const KIND: Kind = Kind { name: "InstrumentPlugin", plural: "instrumentplugins" };

pub(crate) struct Plugins<'k> {
    host: Client,
    kubernetes: &'k Kubernetes,
    /// The attempts so far, by [`Resource::version`].
    attempts: HashMap<String, Backoff>,
}

impl<'k> Plugins<'k> {
    pub(crate) fn new(host: Client, kubernetes: &'k Kubernetes) -> Self {
        Self { host, kubernetes, attempts: HashMap::new() }
    }

    /// Makes one pass, and returns its problems.
    pub(crate) async fn reconcile(&mut self) -> Vec<anyhow::Error> {
        let mut problems = Vec::new();
        let mut resources = self.kubernetes.list(KIND, &mut problems).await;
        resources.retain(|one| !is_installed(one));
        self.attempts.retain(|version, _| resources.iter().any(|one| one.version() == *version));
        for resource in &resources {
            let attempts = self.attempts.entry(resource.version()).or_default();
            if attempts.is_waiting() {
                continue;
            }
            attempts.count_attempt();
            let status = match self.install(resource).await {
                Ok((Plugin { name, version, digest, .. }, rollout)) => Status {
                    conditions: vec![Condition::new(
                        READY,
                        Some(true),
                        "Installed",
                        &format!("its SHA-256 is {digest}{}", problems_of(&rollout)),
                    )],
                    plugin: Some(format!("{name}@{version}")),
                    ..Status::default()
                },
                Err(error) => Status {
                    conditions: vec![Condition::new(
                        READY,
                        Some(false),
                        "NotInstalled",
                        &super::submission::explain(&error.into()),
                    )],
                    ..resource.status.clone()
                },
            };
            problems.extend(self.kubernetes.set_status(KIND, resource, status).await.err());
        }
        problems
    }

    async fn install(&self, resource: &Resource) -> Result<(Plugin, Rollout), ClientError> {
        let reference = resource.spec["reference"].as_str().unwrap_or_default();
        let tenant = ("tenant", self.kubernetes.tenant_of(resource).to_owned());
        let upload = self.host.request(
            Method::POST,
            &["v1", "plugins"],
            &[("from", reference.to_owned()), tenant.clone()],
        )?;
        let plugin: Plugin = self.host.answer(&upload).await?.typed()?;
        // Only a rollout brings a withdrawn version back.
        if !goes_back(resource, &plugin) && !plugin.withdrawn {
            return Ok((plugin, Rollout::default()));
        }
        let rollout =
            self.host.request(Method::POST, &["v1", "plugins", &plugin.digest, "rollout"], &[tenant])?;
        Ok((plugin, self.host.answer(&rollout).await?.typed()?))
    }
}

/// Returns whether the resource had a newer version of this plugin.
fn goes_back(resource: &Resource, plugin: &Plugin) -> bool {
    let Some((name, version)) = resource.status.plugin.as_deref().and_then(|before| before.split_once('@'))
    else {
        return false;
    };
    name == plugin.name && Version::parse(&plugin.version).ok() < Version::parse(version).ok()
}

/// Returns a clause about the first problem of a rollout, or an empty text.
fn problems_of(rollout: &Rollout) -> String {
    let of_watch =
        rollout.items.iter().find_map(|one| Some(format!("{}: {}", one.name, one.error.as_ref()?)));
    match rollout.failure.clone().or(of_watch) {
        Some(problem) => format!("; not all inquiries have moved to it: {problem}"),
        None => String::new(),
    }
}

fn is_installed(Resource { metadata, status, .. }: &Resource) -> bool {
    status.observed_generation == Some(metadata.generation)
        && status.condition(READY).and_then(Condition::holds) == Some(true)
}
