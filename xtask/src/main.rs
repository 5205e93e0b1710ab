//! `cargo xtask`: commands for developers of Inquisitor. Contains no logic of the product.
//!
//! One module for each subcommand; start with the one you run.

#![allow(clippy::print_stdout, clippy::print_stderr)]

mod advisories;
mod bench;
mod book;
mod committed;
mod demo;
mod dist;
mod drivers;
mod files;
mod fuzz;
mod parts;
mod peers;
mod plugins;
mod process;
mod profile;
mod screenshot;
mod test;
mod zig;

use std::path::{Path, PathBuf};

use clap::{Parser, Subcommand};

/// Commands for those who work on Inquisitor.
#[derive(Parser)]
#[command(name = "cargo xtask", bin_name = "cargo xtask")]
struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Build the binary, check three logger files, and serve the demo.
    Demo(demo::Arguments),
    /// Run every check that this machine can run, and name the others.
    Test(test::Arguments),
    /// Look for security advisories against the dependencies, with cargo-deny.
    Advisories,
    /// Build the release archive, the wheels and the Debian package.
    Dist(dist::Arguments),
    /// Run the benchmarks.
    Bench(bench::Arguments),
    /// Feed a target with inputs that nobody would write.
    Fuzz(fuzz::Arguments),
    /// Rebuild the committed components whose sources have changed, and build the plugin `python`.
    Plugins(plugins::Arguments),
    /// Build the manual as a site with search, in `target/book`.
    Book,
    /// Make all pictures of the README and the manual.
    Screenshot,
}

fn main() -> anyhow::Result<()> {
    match Arguments::parse().command {
        Command::Demo(arguments) => demo::run_demo(&repository(), &arguments),
        Command::Test(arguments) => test::run_tests(&repository(), &arguments),
        Command::Advisories => advisories::check(&repository()),
        Command::Dist(arguments) => dist::run_dist(&repository(), &arguments),
        Command::Bench(arguments) => bench::run_benches(&repository(), &arguments),
        Command::Fuzz(arguments) => fuzz::run_fuzz(&repository(), &arguments),
        Command::Plugins(arguments) => plugins::run(&repository(), &arguments),
        Command::Book => book::run_book(&repository()),
        Command::Screenshot => screenshot::run_screenshot(&repository()),
    }
}

fn repository() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap_or(Path::new(".")).to_path_buf()
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_options_of_all_commands_fit_together() {
        <super::Arguments as clap::CommandFactory>::command().debug_assert();
    }
}
