//! `inquisitor example`: lists the examples inside this binary, or writes one into a folder.

use std::fs::File;
use std::io::Write as _;
use std::path::Path;
use std::process::ExitCode;

use anyhow::{Context as _, bail};
use inquisitor_os::file::create_executable;
use inquisitor_os::{SYSTEM, System};
use serde::Serialize;
use serde_json::json;

use crate::args::{self, Global};
use crate::print;
use crate::table::Table;

#[derive(Serialize)]
struct Example {
    name: &'static str,
    summary: &'static str,
    /// The command that runs the example from its folder.
    command: &'static str,
    /// The name and the content of each file.
    #[serde(skip)]
    files: &'static [(&'static str, &'static str)],
}

macro_rules! example {
    ($name:literal, $summary:literal, $command:expr, [$($file:literal),*]) => {
        example!($name, $summary, $command, all: "README.md", "inquiry.yaml" $(, $file)*)
    };
    ($name:literal, $summary:literal, $command:expr, all: $($file:literal),+) => {
        Example {
            name: $name,
            summary: $summary,
            command: $command,
            files: &[$(($file, include_str!(concat!("../../../../examples/", $name, "/", $file)))),+],
        }
    };
}

const RUN: &str = "inquisitor run inquiry.yaml";
const RUN_SCRIPT: &str = "./run.sh";
const SHOW_README: &str = "cat README.md";

/// The examples, with the simplest first.
const EXAMPLES: &[Example] = &[
    example!("hello-world", "The smallest inquiry", RUN, []),
    example!(
        "loggers",
        "Three logger exports and one question",
        "inquisitor check logger-*.csv --min 2 --max 8 --unit °C --accuracy 0.5",
        ["logger-a.csv", "logger-b.csv", "logger-c.csv"]
    ),
    example!(
        "cold-chain",
        "Did a shipment with four loggers stay between 2 and 8 °C?",
        RUN,
        ["make_data.py", "shipment.csv", "warmed.csv", "warmed.yaml"]
    ),
    example!("silicon-resistivity", "Do five probes agree on one wafer?", RUN, ["SiRstv.dat", "wafer.csv"]),
    example!("calibrated-balance", "A density and its uncertainty budget", RUN, ["fillings.csv"]),
    example!(
        "bench-supply",
        "Three voltmeters over SCPI, one of them faulty",
        "python3 meters.py inquisitor run inquiry.yaml",
        ["meters.py"]
    ),
    example!(
        "supply-sweep",
        "A test that sweeps a supply, and leaves it switched off",
        "python3 bench.py inquisitor run inquiry.yaml --set serial=SN13",
        ["bench.py"]
    ),
    example!(
        "thermometer-bath",
        "A calibration in a bath, with its certificate",
        "python3 bath.py inquisitor run inquiry.yaml --set serial=SN13 --artifact-dir out",
        ["bath.py"]
    ),
    example!(
        "tank",
        "One water level over Modbus, MQTT and HTTP",
        "python3 tank.py inquisitor run inquiry.yaml",
        ["tank.py"]
    ),
    example!("cold-room", "A room that a host watches continuously", RUN, []),
    example!(
        "meters",
        "Forty energy meters from one entry and a list",
        SHOW_README,
        ["meters.csv", "meters.py"]
    ),
    example!("raspberry-pi", "The 1-Wire, hwmon and IIO sensors of a board", SHOW_README, []),
    example!("price-feeds", "Three feeds of a price, one stale and one wrong", SHOW_README, ["feeds.py"]),
    example!(
        "telegraf",
        "Measurements that Telegraf pushes to a host",
        RUN_SCRIPT,
        ["push.py", "run.sh", "telegraf.conf"]
    ),
    example!(
        "dust-sensor",
        "A plugin in Rust that reads a binary stream",
        SHOW_README,
        ["lib.rs", "simulator.rs"]
    ),
    example!(
        "lorawan",
        "A device maker's decoder on binary messages",
        RUN_SCRIPT,
        ["decoder.js", "probe.ts", "run.sh"]
    ),
];

pub(crate) fn run(global: &Global, args: &args::example::Example) -> anyhow::Result<ExitCode> {
    let Some(name) = &args.name else {
        print::result(global.output, &EXAMPLES, || {
            let mut table = Table::new(&["name", "summary"]);
            for example in EXAMPLES {
                table.row([example.name, example.summary]);
            }
            Ok(format!(
                "{}\n\n`inquisitor example NAME` writes one into a folder.",
                table.text("").trim_end()
            ))
        })?;
        return Ok(ExitCode::SUCCESS);
    };
    let Some(example) = EXAMPLES.iter().find(|example| example.name == name) else {
        let names: Vec<&str> = EXAMPLES.iter().map(|example| example.name).collect();
        bail!("there is no example `{name}`; the examples are {}", names.join(", "));
    };
    let folder = args.dir.as_deref().unwrap_or(Path::new(example.name));
    write(example, folder)?;
    let path = folder.display().to_string();
    let command = command_on(SYSTEM, example.command);
    let document = json!({ "name": example.name, "path": path, "command": command });
    print::result(global.output, &document, || {
        Ok(format!(
            "wrote {path}; its README.md explains it\n\nNext:\n  cd {}\n  {command}",
            inquisitor_report::shell_word(&path)
        ))
    })?;
    Ok(ExitCode::SUCCESS)
}

/// Adapts an example's command to the usual shell of a system.
fn command_on(system: System, command: &str) -> String {
    if let Some(arguments) = command.strip_prefix("python3 ") {
        return format!("{} {arguments}", system.python_command());
    }
    // A shell script does not run on Windows.
    if system == System::Windows && command == RUN_SCRIPT {
        return SHOW_README.to_owned();
    }
    command.to_owned()
}

/// Writes all files of the example. Writes nothing if any of the files already exists.
fn write(example: &Example, folder: &Path) -> anyhow::Result<()> {
    let mut paths = example.files.iter().map(|(name, _)| folder.join(name));
    if let Some(existing) = paths.find(|path| path.symlink_metadata().is_ok()) {
        bail!(
            "{} exists already, so nothing was written; name another folder: inquisitor example {} DIR",
            existing.display(),
            example.name
        );
    }
    std::fs::create_dir_all(folder)
        .with_context(|| format!("cannot make the folder {}", folder.display()))?;
    for (name, text) in example.files {
        let path = folder.join(name);
        // Rewrite links that leave the example's folder, so that they point to the repository.
        let text = text.replace("](../../", concat!("](", env!("CARGO_PKG_REPOSITORY"), "/blob/main/"));
        let file = if text.starts_with("#!") { create_executable(&path) } else { File::create_new(&path) };
        file.and_then(|mut file| file.write_all(text.as_bytes()))
            .with_context(|| format!("cannot write {}", path.display()))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn a_command_suits_the_system() {
        let simulated = "python3 tank.py inquisitor run inquiry.yaml";
        assert_eq!(command_on(System::MacOs, simulated), simulated);
        assert_eq!(command_on(System::Windows, simulated), "python tank.py inquisitor run inquiry.yaml");
        assert_eq!(command_on(System::Linux, "./run.sh"), "./run.sh");
        assert_eq!(command_on(System::Windows, "./run.sh"), "cat README.md");
    }

    #[test]
    fn every_file_of_the_examples_is_in_the_program_except_what_tests_expect() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../examples");
        let entries = |folder: &Path| folder.read_dir().unwrap().map(|entry| entry.unwrap().path());
        let there: BTreeSet<_> = entries(&root)
            // Skip `demo`, because its files are embedded for `serve --demo` and not for this command.
            .filter(|path| path.is_dir() && !path.ends_with("demo"))
            .flat_map(|folder| entries(&folder))
            .filter(|path| {
                path.is_file() && !path.file_name().unwrap().to_str().unwrap().starts_with("expected")
            })
            .collect();
        let paths = |example: &Example| {
            let folder = root.join(example.name);
            example.files.iter().map(move |(name, _)| folder.join(name))
        };
        assert_eq!(there, EXAMPLES.iter().flat_map(paths).collect());
    }
}
