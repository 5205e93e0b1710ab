//! The `inquisitor` command. It parses the command line and calls the subcommand's file in `commands/`.
//!
//! This crate does not decide how an inquiry runs; the engine does. Start reading at `args/` for the options,
//! `host.rs` for how the parts are assembled in this process, and `connection.rs` for the client of a host.

mod args;
mod commands;
mod connection;
mod earlier_file;
mod environment;
mod exit;
mod host;
mod input;
mod layouts;
mod ledger_key;
mod logging;
mod new_file;
mod print;
mod progress;
mod quantity;
mod registry;
mod role;
mod secret;
mod settings;
mod shipped;
mod table;
mod transport;

use std::process::ExitCode;

use crate::args::{Cli, Command};

/// The global allocator. A host allocates and frees many small objects on several threads. For that workload,
/// mimalloc is faster than the system allocator and wastes less memory.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// The hidden subcommand under which this program compiles a component in a child process.
const COMPILE: &str = "__compile";

fn main() -> ExitCode {
    match std::env::args_os().nth(1) {
        Some(argument) if argument == COMPILE => return inquisitor_runtime::compile_child_main(),
        Some(argument) if argument == inquisitor_sources::CHILD => return inquisitor_sources::child_main(),
        _ => {}
    }
    inquisitor_os::process::enable_colours();
    let mut cli = Cli::read();
    match start(&mut cli) {
        Ok(code) => code,
        Err(error) => {
            print::note(&format!("error: {error:#}"));
            let problem = match error.downcast_ref() {
                Some(inquisitor_client::ClientError::Problem(problem)) => Some(&**problem),
                _ => None,
            };
            print::error_document(cli.global.output, &error, problem);
            ExitCode::from(exit::ERROR)
        }
    }
}

fn start(cli: &mut Cli) -> anyhow::Result<ExitCode> {
    if cli.command.is_quiet() {
        print::be_quiet();
    }
    let settings = settings::load(cli.global.config.as_deref())?;
    if let Command::Serve(args) = &mut cli.command {
        environment::hide_secrets(args, &settings)?;
        // Both must be set before the first connection, which may be that of the traces.
        let proxy = args.https_proxy.as_ref().or(settings.https_proxy.as_ref());
        inquisitor_net::http::set_proxy(proxy.map(secret::Secret::expose)).map_err(anyhow::Error::msg)?;
        if let Some(file) = args.ssl_cert_file.as_ref().or(settings.ssl_cert_file.as_ref()) {
            inquisitor_net::authorities::set_file(file).map_err(anyhow::Error::msg)?;
        }
    }
    // This guard is dropped after the command has finished, and then sends the remaining traces.
    let _logging = logging::start(cli, &settings)?;
    // The variable may be meant for other programs, so a bad file does not keep a host from watching.
    if matches!(cli.command, Command::Serve(_) | Command::Run(_))
        && let Some(problem) = inquisitor_net::authorities::problem()
    {
        tracing::warn!("{problem}; only the built-in certificate authorities are trusted");
    }
    commands::run(cli, &settings)
}
