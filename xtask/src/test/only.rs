//! `cargo xtask test only`: builds and runs some tests, without the test executables of other crates.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::ensure;
use inquisitor_needs::Need;

use super::left_out::LeftOut;
use super::members::{self, BINARY};
use super::needs::{self, Tier};
use super::rust::{linted, runner};
use crate::process::run;
use crate::{peers, plugins};

/// The crate whose tests start the binary.
const END_TO_END: &str = "tests";

#[derive(clap::Args)]
pub(crate) struct Arguments {
    /// The folder name of a crate, such as `decision` or `tests`, or a part of a test's name, such as `devices::`.
    /// A crate and a name together select that name in that crate.
    #[arg(required = true)]
    filter: Vec<String>,
    /// Also run the matching tests of the slow tier.
    #[arg(long)]
    all: bool,
    /// Show what the tests print.
    #[arg(long)]
    nocapture: bool,
}

pub(super) fn run_only(repository: &Path, arguments: &Arguments, left_out: &LeftOut) -> anyhow::Result<()> {
    let members = members::all(repository)?;
    let (crates, names): (Vec<&String>, Vec<&String>) =
        arguments.filter.iter().partition(|word| members.iter().any(|member| member.is_called(word)));
    let mut chosen = Vec::new();
    for member in &members {
        let is_chosen = if crates.is_empty() {
            let source = member.source()?;
            names.iter().any(|name| defines(&source, name))
        } else {
            crates.iter().any(|word| member.is_called(word))
        };
        chosen.extend(is_chosen.then_some(member));
    }
    ensure!(
        !chosen.is_empty(),
        "no crate's folder and no test is called `{}`",
        arguments.filter.join("` or `")
    );

    let mut tests = needs::tests_of(&chosen)?;
    tests.retain(|test| arguments.all || test.tier == Tier::Usual);
    tests.retain(|test| names.is_empty() || names.iter().any(|name| test.path.contains(*name)));
    let skipped = needs::skip_options(&tests, left_out)?;
    if tests.iter().any(|test| test.tier == Tier::Slow && test.needs.contains(&Need::Node)) {
        peers::node_packages_of_slow_tests(repository)?;
    }

    let packages = members::selection(&chosen);
    let targets: BTreeSet<&String> = chosen.iter().flat_map(|member| &member.targets).collect();
    plugins::check_and_copy(repository)?;
    if chosen.iter().any(|member| member.is_called(END_TO_END)) {
        // Building the test executables in the same command lets them compile beside the binary.
        let executables = targets.iter().filter(|option| option.starts_with("--test="));
        run(linted(repository, &["build"])?.args(&packages).args(executables).args(["--bin", BINARY]))?;
    }
    let options = [(arguments.all, "--include-ignored"), (arguments.nocapture, "--nocapture")];
    let options = options.into_iter().filter_map(|(is_set, option)| is_set.then_some(option));
    run(runner(repository)?.args(packages).args(targets).arg("--").args(options).args(skipped).args(names))
}

/// Whether each part of a path is in the name of a module or a function that this source defines.
fn defines(source: &str, path: &str) -> bool {
    let names = || {
        let after_keyword = ["fn ", "mod "].into_iter().flat_map(|keyword| source.split(keyword).skip(1));
        after_keyword
            .filter_map(|rest| rest.split(|next: char| !next.is_alphanumeric() && next != '_').next())
    };
    path.split("::").all(|part| names().any(|name| name.contains(part)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_looked_for_among_modules_and_functions() {
        let source = "mod devices;\n// See meters.\n#[test]\nfn a_stalled_device_is_named() {}";
        for (path, expected) in [
            ("devices::a_stalled_device_is_named", true),
            ("devices::", true),
            ("stalled", true),
            ("meters", false),
            ("brokers::a_stalled", false),
        ] {
            assert_eq!(defines(source, path), expected, "{path}");
        }
    }
}
