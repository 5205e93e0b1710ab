//! `inquisitor plugin`: commands for writing plugins and for installing them on a host.

mod build;
mod call;
mod calling;
mod capture;
mod certificate;
mod check;
mod compile;
mod dev;
mod inspect;
mod install;
mod list;
mod new;
mod outcome;
mod publish;
mod push;
mod rollout;
mod test;

use std::process::ExitCode;

use crate::args::Global;
use crate::args::plugin::Plugin;
use crate::args::remote::Remote;
use crate::commands::async_runtime::block_on;
use crate::settings::Settings;

pub(crate) fn run(
    global: &Global,
    settings: &Settings,
    remote: &Remote,
    command: &Plugin,
) -> anyhow::Result<ExitCode> {
    match command {
        Plugin::New(args) => new::run(global, args),
        Plugin::Build(args) => build::run(global, args),
        Plugin::Certificate(args) => certificate::run(global, args),
        Plugin::Install(args) => block_on(install::run(global, settings, args))?,
        Plugin::Check(args) => block_on(check::run(global, settings, args))?,
        Plugin::Compile(args) => block_on(compile::run(args))?,
        Plugin::Dev(args) => block_on(dev::run(global, settings, remote, args))?,
        Plugin::Test(args) => block_on(test::run(global, settings, args))?,
        Plugin::Publish(args) => block_on(publish::run(global, settings, args))?,
        Plugin::Capture(args) => block_on(capture::run(global, settings, remote, args))?,
        Plugin::Rollout(args) => block_on(rollout::run(global, settings, remote, args))?,
        Plugin::Inspect(args) => block_on(inspect::run(global, settings, args))?,
        Plugin::Call(args) => block_on(call::run(global, settings, args))?,
        Plugin::List(args) if remote.is_named() => block_on(push::list(global, settings, remote, args))?,
        Plugin::List(args) => block_on(list::run(global, settings, args))?,
        Plugin::Push(args) => block_on(push::push(global, settings, remote, args))?,
        Plugin::Rm { reference } => block_on(push::remove(settings, remote, reference))?,
    }
}
