//! One file for each subcommand.

mod alarm;
mod async_runtime;
mod backup;
mod check;
mod completions;
mod context;
mod controller;
mod download;
mod earlier_results;
mod example;
mod export;
mod import;
mod inquiry;
mod key;
mod layout;
mod ledger;
mod logs;
mod man;
mod pause;
mod period;
mod plugin;
mod policy;
mod raft;
mod receiver;
mod report;
mod results;
mod run;
mod schema;
mod serve;
mod site;
mod status;
mod storage;
mod submit;
mod template;
mod tenant;
mod units;
mod validate;
mod verify;
mod watch;

use std::process::ExitCode;

use inquisitor_os::service;

use self::async_runtime::block_on;
use crate::args::{Cli, Command};
use crate::settings::Settings;

/// Runs the command.
///
/// # Errors
/// The reason why it failed, to be shown to the user.
pub(crate) fn run(cli: &Cli, settings: &Settings) -> anyhow::Result<ExitCode> {
    let global = &cli.global;
    let remote = &cli.remote;
    match &cli.command {
        Command::Check(check) => block_on(check::run(global, settings, remote, check))?,
        Command::Layout(args) => block_on(layout::run(global, settings, remote, args))?,
        Command::Run(run) => block_on(run::run(global, settings, run))?,
        Command::Validate(validate) => block_on(validate::run(global, settings, validate))?,
        Command::Example(args) => example::run(global, args),
        Command::Schema => schema::run(),
        Command::Plugin(plugin) => plugin::run(global, settings, remote, plugin),
        Command::Ledger(ledger) => ledger::run(global, settings, remote, ledger),
        Command::Export(args) => block_on(export::run(settings, remote, args))?,
        Command::Verify(args) => block_on(verify::run(global, settings, args))?,
        Command::Serve(serve) => service::run(|| block_on(serve::run(global, settings, serve))?),
        Command::Apply(apply) => block_on(submit::run(global, settings, remote, &apply.into()))?,
        Command::Submit(submit) => block_on(submit::run(global, settings, remote, submit))?,
        Command::Inquiry(args) => block_on(inquiry::run(global, settings, remote, args))?,
        Command::Alarm(command) => block_on(alarm::run(global, settings, remote, command))?,
        Command::Receiver(args) => block_on(receiver::run(global, settings, remote, args))?,
        Command::Site(args) => block_on(site::run(global, settings, remote, args))?,
        Command::Pause(command) => block_on(pause::run(global, settings, remote, command))?,
        Command::Report(args) => block_on(report::run(global, settings, remote, args))?,
        Command::Import(args) => block_on(import::run(global, settings, remote, args))?,
        Command::Period(command) => block_on(period::run(global, settings, remote, command))?,
        Command::Tenant(args) => block_on(tenant::run(global, settings, remote, args))?,
        Command::Policy(command) => block_on(policy::run(global, settings, remote, command))?,
        Command::Key(args) => block_on(key::run(global, settings, remote, args))?,
        Command::Status => block_on(status::run(global, settings, remote))?,
        Command::Raft(args) => block_on(raft::run(global, settings, remote, args))?,
        Command::Controller(args) => block_on(controller::run(settings, remote, args))?,
        Command::Storage(command) => storage::run(global, settings, remote, command),
        Command::Backup(command) => backup::run(global, settings, remote, command),
        Command::Context(command) => context::run(global, settings, command),
        Command::Completions { shell } => completions::run(*shell),
        Command::Man { dir } => man::run(dir),
    }
}
