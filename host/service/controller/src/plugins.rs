//! Installs the plugin that each `InstrumentPlugin` names, once for each generation.

use std::collections::HashMap;

use inquisitor_api_types::plugins::Plugin;
use inquisitor_client::{Client, ClientError};
use reqwest::Method;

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
                Ok(Plugin { name, version, digest, .. }) => Status {
                    conditions: vec![Condition::new(
                        READY,
                        Some(true),
                        "Installed",
                        &format!("its SHA-256 is {digest}"),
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

    async fn install(&self, resource: &Resource) -> Result<Plugin, ClientError> {
        let reference = resource.spec["reference"].as_str().unwrap_or_default();
        let query =
            [("from", reference.to_owned()), ("tenant", self.kubernetes.tenant_of(resource).to_owned())];
        self.host.answer(&self.host.request(Method::POST, &["v1", "plugins"], &query)?).await?.typed()
    }
}

fn is_installed(Resource { metadata, status, .. }: &Resource) -> bool {
    status.observed_generation == Some(metadata.generation)
        && status.condition(READY).and_then(Condition::holds) == Some(true)
}
