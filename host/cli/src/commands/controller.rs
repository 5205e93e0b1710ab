//! `inquisitor controller`.

use std::process::ExitCode;
use std::time::Duration;

use super::signals::Signals;
use crate::args::controller::Controller;
use crate::args::remote::Remote;
use crate::client::Client;
use crate::controller::{Kubernetes, Manifests, Plugins};
use crate::print;
use crate::quantity::Period;
use crate::settings::Settings;

/// How long the host may take to pull and compile a plugin.
const INSTALLATION: Duration = Duration::from_secs(600);

pub(crate) async fn run(settings: &Settings, remote: &Remote, args: &Controller) -> anyhow::Result<ExitCode> {
    let kubernetes = Kubernetes::new(args)?;
    // Each pass is a retry already.
    let remote = Remote { retry_for: Period(Duration::ZERO), ..remote.clone() };
    let mut manifests = Manifests::new(Client::new(&remote, settings)?, &kubernetes);
    let patient = Client::new(&Remote { timeout: Period(INSTALLATION), ..remote }, settings)?;
    let mut plugins = Plugins::new(patient, &kubernetes);
    let mut signals = Signals::new()?;
    print::note(&format!("following the resources at {}", args.kubernetes_url));
    // The two loops run side by side, so that a slow plugin holds no manifest back.
    tokio::select! {
        () = repeat(args.interval.0, async || manifests.reconcile().await) => {}
        () = repeat(args.interval.0, async || plugins.reconcile().await) => {}
        _ = signals.next() => {}
    }
    Ok(ExitCode::SUCCESS)
}

/// Makes passes for ever. A pass returns its problems, and each is printed once for as long as it lasts.
async fn repeat(interval: Duration, mut pass: impl AsyncFnMut() -> Vec<anyhow::Error>) {
    let mut printed = Vec::new();
    loop {
        let problems = Vec::from_iter(pass().await.iter().map(|error| format!("{error:#}")));
        for problem in problems.iter().filter(|problem| !printed.contains(*problem)) {
            print::note(&inquisitor_report::printable(&format!("warning: {problem}")));
        }
        printed = problems;
        tokio::time::sleep(interval).await;
    }
}
