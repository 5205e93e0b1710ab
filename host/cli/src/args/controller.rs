//! The options of `inquisitor controller`.

use std::path::PathBuf;

use clap::{Args, ValueHint};
use inquisitor_controller::Namespace;

use crate::quantity::Period;

/// Run the manifests and plugins that are declared as Kubernetes resources.
///
/// The controller reads the resources `InquiryManifest` and `InstrumentPlugin`, brings a host in line with them, and
/// writes their status. It needs a key with the role `operator`. It keeps no data, so it can be stopped at any time.
#[derive(Debug, Args)]
pub(crate) struct Controller {
    /// A namespace to follow, and the tenant that owns its resources. Repeatable.
    #[arg(long, required = true, value_name = "NAMESPACE=TENANT", value_parser = mapping)]
    pub(crate) namespace: Vec<Namespace>,

    /// Address of the Kubernetes API.
    #[arg(long, value_name = "URL", default_value = "https://kubernetes.default.svc", value_hint = ValueHint::Url)]
    pub(crate) kubernetes_url: reqwest::Url,

    /// Folder with the files `token` and `ca.crt` for the Kubernetes API.
    #[arg(long, value_name = "DIR", default_value = "/var/run/secrets/kubernetes.io/serviceaccount", value_hint = ValueHint::DirPath)]
    pub(crate) service_account: PathBuf,

    /// Time between two comparisons of the resources with the host.
    #[arg(long, value_name = "DURATION", default_value = "3s")]
    pub(crate) interval: Period,
}

fn mapping(text: &str) -> Result<Namespace, &'static str> {
    match text.split_once('=') {
        Some((namespace, tenant)) if !namespace.is_empty() && !tenant.is_empty() => {
            Ok(Namespace { name: namespace.to_owned(), tenant: tenant.to_owned() })
        }
        _ => Err("write a namespace and its tenant, as in lab=lab-a"),
    }
}
