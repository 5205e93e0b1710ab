//! Limits, granted folders and keys.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;

use inquisitor_tests::server::{LONG_WALL, ended};
use inquisitor_tests::{Need, needs, test_component};
use serde_json::{Value, json};

use super::wine::{Folder, is_private};

/// Runs one step of the hostile plugin, which may write to the subfolder `granted`. Returns how the step ended.
fn outcome(folder: &Folder, parameters: &Value, wall: &str) -> String {
    folder.write("hostile.wasm", fs::read(test_component("hostile")).unwrap());
    folder.write("granted/sub/open.txt", "open");
    let grant = json!({ "path": folder.on_drive("granted"), "read_only": false });
    let step =
        json!({ "name": "try", "type": "measurement", "instrument": "hostile", "parameters": parameters });
    let manifest = json!({
        "id": "guards",
        "instruments": [{ "type": "hostile" }],
        "capabilities": { "files": [grant] },
        "protocol": { "type": "sequential", "phases": [{ "name": "only", "steps": [step] }] },
        "limits": { "wall": wall },
        "execution": { "retry_policy": { "max_attempts": 1 } },
    });
    folder.write("guards.yaml", manifest.to_string());
    let ended = ended(&mut folder.command("run guards.yaml --plugin hostile.wasm -o json"));
    let outcome = &ended.json()["steps"][0]["outcome"];
    outcome.as_str().unwrap_or_else(|| panic!("{}{}", ended.stdout, ended.stderr)).to_owned()
}

#[test]
#[ignore = "slow: runs under Wine"]
fn a_plugin_that_loops_grows_or_recurses_is_stopped() {
    needs(&[Need::WindowsBinary]);
    let folder = Folder::new();
    for (behaviour, wall, expected) in [
        ("endless-loop", "2s", "wall-limit"),
        ("memory-bomb", LONG_WALL, "memory-limit"),
        ("stack-overflow", LONG_WALL, "trap"),
        ("panic", LONG_WALL, "trap"),
    ] {
        assert_eq!(outcome(&folder, &json!({ "behaviour": behaviour }), wall), expected, "{behaviour}");
    }
}

#[test]
#[ignore = "slow: runs under Wine"]
fn no_drive_backslash_or_device_leads_out_of_a_granted_folder() {
    needs(&[Need::WindowsBinary]);
    let folder = Folder::new();
    folder.write("secret.txt", "secret");
    let access = |behaviour: &str, path: &str| {
        let target = folder.on_drive(&format!("granted/{path}"));
        outcome(&folder, &json!({ "behaviour": behaviour, "target": target }), LONG_WALL)
    };
    assert_eq!(access("read-file", "sub/open.txt"), "completed");
    assert_eq!(access("write-file", "sub/new.txt"), "completed");
    assert_eq!(fs::read(folder.path().join("granted/sub/new.txt")).unwrap(), b"written");

    let absolute = folder.on_drive("secret.txt").replace('/', r"\");
    for path in [
        r"..\secret.txt",
        r"sub\..\..\secret.txt",
        r".. \secret.txt",
        "C:secret.txt",
        "sub/C:secret.txt",
        &absolute,
        &absolute["C:".len()..],
        &format!(r"\\?\{absolute}"),
        "NUL",
        "sub/nul.txt",
        r"\\.\NUL",
    ] {
        assert_eq!(access("read-file", path), "failed", "{path}");
    }
    for path in [r"..\secret.txt", "./C:secret.txt"] {
        assert_eq!(access("write-file", path), "failed", "{path}");
    }
    assert_eq!(fs::read(folder.path().join("secret.txt")).unwrap(), b"secret");
}

#[test]
#[ignore = "slow: runs under Wine"]
fn a_saved_key_is_private_and_an_open_one_gets_a_warning() {
    needs(&[Need::WindowsBinary]);
    let folder = Folder::new();
    folder.write("config.toml", "api-key = 'inq_secret'\n");
    let config = folder.path().join("config.toml");
    folder.run("--config config.toml context set lab --server http://127.0.0.1:1", 0);
    assert!(is_private(&config));
    assert_eq!(folder.run("--config config.toml context list", 0).stderr, "");

    fs::set_permissions(&config, fs::Permissions::from_mode(0o644)).unwrap();
    let warned = folder.run("--config config.toml context list", 0);
    assert!(warned.stderr.contains("others can read it; `icacls"), "{}", warned.stderr);
}
