//! Starts the async runtime for a command that needs one.

use std::time::Duration;

use anyhow::Context as _;

/// Runs a future on a new async runtime. Only commands that call instruments, contact a host or open a data
/// directory need to start one.
pub(super) fn block_on<F: Future>(future: F) -> anyhow::Result<F::Output> {
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .build()
        .context("cannot start the threads of this program")?;
    // Install the process-wide crypto provider. The call fails if a provider is already installed, which is
    // harmless.
    let _ = inquisitor_net::crypto_provider().install_default();
    let output = runtime.block_on(future);
    // Limit the wait for background tasks, so that they cannot keep the program alive.
    runtime.shutdown_timeout(Duration::from_secs(5));
    Ok(output)
}
