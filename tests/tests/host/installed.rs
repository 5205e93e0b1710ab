//! The binary alone in a folder, as `cargo install` leaves it: built-in plugins, examples and manual pages.

use std::path::{Path, PathBuf};

use inquisitor_tests::{Ended, binary, inquisitor_by, plugin, target, test_component};
use tempfile::TempDir;

/// An installation prefix with `bin/inquisitor` and nothing else. Commands run in that folder.
struct Installation(TempDir);

impl Installation {
    fn new() -> Self {
        let prefix = Self(tempfile::tempdir_in(target()).unwrap());
        std::fs::create_dir(prefix.path("bin")).unwrap();
        // A copy could not be started while a child process of another test holds it open for writing.
        std::fs::hard_link(binary(), prefix.path("bin/inquisitor")).unwrap();
        prefix
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn write(&self, name: &str, bytes: impl AsRef<[u8]>) {
        std::fs::create_dir_all(self.path(name).parent().unwrap()).unwrap();
        std::fs::write(self.path(name), bytes).unwrap();
    }

    fn shell(&self, script: &str) -> Ended {
        let script = format!("PATH=\"$PWD/bin:$PATH\"\n{script}");
        inquisitor_by(Path::new("sh"))
            .args(["-ec", &script])
            .current_dir(self.0.path())
            .output()
            .unwrap()
            .into()
    }

    /// The standard output of a script that must succeed.
    fn good(&self, script: &str) -> String {
        let ended = self.shell(script);
        assert_eq!(ended.code, 0, "{script}:\n{}{}", ended.stdout, ended.stderr);
        ended.stdout
    }

    /// What `validate` says of a manifest with one instrument of this type.
    fn validate(&self, kind: &str, options: &str) -> String {
        let head = "version: \"1.0\"\nid: one\nname: One\nmetadata: { author: x }\nprotocol: { type: parallel, phases: [execution] }";
        self.write("one.yaml", format!("{head}\ninstruments: [{{ type: {kind}, id: it }}]\n"));
        self.shell(&format!("inquisitor validate one.yaml {options}")).stdout
    }
}

#[test]
fn an_example_is_written_and_runs_with_the_commands_that_are_printed() {
    let installed = Installation::new();
    insta::assert_snapshot!(installed.good("inquisitor example"));
    let said = installed.good("inquisitor example cold-chain 'my example'");
    let finding = installed.good(said.split_once("Next:").unwrap().1);
    assert!(finding.contains("(VERIFIED)  Cold chain of a vaccine shipment"), "{finding}");
    installed
        .good("inquisitor example telegraf && test -x telegraf/run.sh && ! grep -F ../.. telegraf/README.md");
}

#[test]
fn an_example_overwrites_nothing() {
    let installed = Installation::new();
    installed.write("cold-chain/warmed.csv", "mine");
    let ended = installed.shell("inquisitor example cold-chain");
    assert!(ended.code == 1 && ended.stderr.contains("cold-chain/warmed.csv exists already"), "{ended:?}");
    assert_eq!(installed.good("ls cold-chain; cat cold-chain/*"), "warmed.csv\nmine");
    let ended = installed.shell("inquisitor example coldchain");
    assert!(ended.code == 1 && ended.stderr.contains("the examples are hello-world, loggers"), "{ended:?}");
}

#[test]
fn every_built_in_plugin_is_found_by_its_name_and_its_aliases() {
    let installed = Installation::new();
    let listed = installed.shell("inquisitor plugin list --output json").json();
    assert!(listed.as_array().unwrap().len() >= 9, "{listed:#}");
    for plugin in listed.as_array().unwrap() {
        assert_eq!(plugin["path"], "built in");
        for name in plugin["aliases"].as_array().unwrap().iter().chain([&plugin["name"]]) {
            let inspected =
                installed.shell(&format!("inquisitor plugin inspect {name} --output json")).json();
            assert_eq!(inspected["digest"], plugin["digest"], "{name}");
        }
    }
    assert!(!installed.validate("thermal", "").contains("plugin-not"));
    assert!(installed.validate("termal", "").contains("did you mean thermal?"));
}

#[test]
fn a_run_compiles_only_the_plugins_of_its_manifest() {
    let installed = Installation::new();
    installed
        .good("inquisitor example hello-world && inquisitor run hello-world/inquiry.yaml --cache-dir cache");
    let compiled = installed.good("find cache -type f -size +64k");
    assert_eq!(compiled.lines().count(), 1, "{compiled}");
}

#[test]
fn the_folder_beside_the_binary_adds_plugins_and_its_outdated_copies_are_ignored() {
    let installed = Installation::new();
    let mut outdated = std::fs::read(plugin("echo")).unwrap();
    // A custom section gives the same name and version another digest.
    outdated.extend(b"\0\x04\x03old");
    installed.write("lib/inquisitor/plugins/echo.wasm", &outdated);
    installed.write("lib/inquisitor/plugins/plain.wasm", std::fs::read(test_component("plain")).unwrap());
    let paths = |options: &str| -> Vec<String> {
        let listed = installed.shell(&format!("inquisitor plugin list --output json {options}")).json();
        listed.as_array().unwrap().iter().map(|plugin| plugin["path"].as_str().unwrap().to_owned()).collect()
    };
    assert_eq!(paths("--name echo"), ["built in"]);
    assert_eq!(paths("--name plain").len(), 1);
    assert_eq!(
        paths("--name echo --plugin lib/inquisitor/plugins/echo.wasm"),
        ["lib/inquisitor/plugins/echo.wasm"]
    );

    // Under another file name the copy is loaded, and the built-in plugin is still the one that is meant.
    installed.write("lib/inquisitor/plugins/echo-0.1.wasm", &outdated);
    assert_eq!(installed.validate("echo", ""), "one.yaml: valid\n");
}

#[test]
fn a_plugin_folder_replaces_the_shipped_plugins_unless_they_are_named_too() {
    let installed = Installation::new();
    installed.write("mine/plain.wasm", std::fs::read(test_component("plain")).unwrap());
    assert!(installed.validate("echo", "--plugin-dir mine").contains("no plugin `echo` is installed"));
    for kind in ["echo", "plain"] {
        assert_eq!(installed.validate(kind, "--plugin-dir @shipped:mine"), "one.yaml: valid\n");
    }
}

#[test]
fn the_installed_folder_stands_for_the_drivers_too() {
    let installed = Installation::new();
    for (folder, drivers) in [("lib/inquisitor/plugins", 1), ("mine", 0)] {
        installed.write(&format!("{folder}/plain.wasm"), std::fs::read(test_component("plain")).unwrap());
        let listed = installed.good(&format!("inquisitor plugin list --plugin-dir \"$PWD/{folder}\""));
        assert_eq!(listed.lines().filter(|line| line.starts_with("snmp")).count(), drivers, "{listed}");
    }
}

#[test]
fn a_missing_python_plugin_comes_with_the_command_that_installs_it() {
    let installed = Installation::new();
    let command = "`inquisitor plugin install python`";
    assert!(installed.validate("python", "").contains(command));
    assert!(installed.shell("inquisitor plugin call meter.py").stderr.contains(command));
    installed.write("lib", "a file where the folder would be");
    let refused = installed.shell("inquisitor plugin install python");
    assert!(refused.code == 1 && refused.stderr.contains("install with `--dir DIR`"), "{refused:?}");
}

#[test]
fn every_command_has_a_manual_page() {
    let installed = Installation::new();
    let pages =
        installed.good("inquisitor man pages && cat pages/inquisitor.1 pages/inquisitor-plugin-install.1");
    assert!(pages.contains(".TH inquisitor 1") && pages.contains("Needs Python 3.11"), "{pages}");
}
