//! `inquisitor controller`.

use std::process::ExitCode;
use std::time::Duration;

use inquisitor_controller::{Kubernetes, KubernetesOptions};
use inquisitor_os::signals::Signals;

use crate::args::controller::Controller;
use crate::args::remote::Remote;
use crate::connection::connect;
use crate::print;
use crate::quantity::Period;
use crate::settings::Settings;

/// How long the host may take to pull and compile a plugin.
const INSTALLATION: Duration = Duration::from_secs(600);

pub(crate) async fn run(settings: &Settings, remote: &Remote, args: &Controller) -> anyhow::Result<ExitCode> {
    let kubernetes = Kubernetes::new(KubernetesOptions {
        url: args.kubernetes_url.clone(),
        service_account: &args.service_account,
        namespaces: &args.namespace,
    })?;
    // Each pass is a retry already.
    let remote = Remote { retry_for: Period(Duration::ZERO), ..remote.clone() };
    let controller = inquisitor_controller::Controller {
        kubernetes,
        manifest_client: connect(&remote, settings)?,
        plugin_client: connect(&Remote { timeout: Period(INSTALLATION), ..remote }, settings)?,
        interval: args.interval.0,
    };
    let mut signals = Signals::new()?;
    print::note(&format!("following the resources at {}", args.kubernetes_url));
    tokio::select! {
        () = controller.run(warn) => {}
        _ = signals.next() => {}
    }
    Ok(ExitCode::SUCCESS)
}

fn warn(problem: &str) {
    print::note(&inquisitor_report::printable(&format!("warning: {problem}")));
}
