use std::io::Read as _;
use std::os::unix::fs::symlink;

use super::*;

fn said<T>(opened: Result<T, Refusal>) -> String {
    opened.err().map(|refusal| refusal.to_string()).unwrap_or_default()
}

#[test]
fn destinations_stay_in_the_folder_of_their_tenant() {
    let folder = tempfile::tempdir().unwrap();
    let root = folder.path();
    let within = |path: &str| root.join(path).display().to_string();
    let made = |tenant: &str, path: &str| destination_folder(root, tenant, path, Folder::make);
    for (path, is) in [
        ("reports", "acme/reports"),
        (&within("acme/own"), "acme/own"),
        (&within("other/reports"), "acme/other/reports"),
    ] {
        made("acme", path).unwrap().replace("made", ".made", b"").unwrap();
        assert!(root.join(is).join("made").is_file(), "{path}");
    }
    for path in ["../other", "a/../../other", "/etc", &within("acme/../../other"), &within("../x")] {
        assert!(matches!(made("acme", path), Err(Refusal::Denied(..))), "{path}");
        // The path is also refused while the tenant has no folder yet.
        assert!(
            matches!(destination_folder(root, "new", path, Folder::within), Err(Refusal::Denied(..))),
            "{path}"
        );
    }
    for tenant in ["..", "", ".", "a/b", "/"] {
        assert!(made(tenant, "reports").is_err(), "{tenant:?}");
    }
}

#[test]
fn a_symbolic_link_into_the_folder_of_another_tenant_is_refused() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::create_dir_all(folder.path().join("acme")).unwrap();
    std::fs::create_dir_all(folder.path().join("other")).unwrap();
    symlink("../other", folder.path().join("acme/link")).unwrap();
    let refused = said(destination_folder(folder.path(), "acme", "link/reports", Folder::make));
    assert_eq!(refused, "`link/reports` leads out of the folder that it is confined to");
}

/// Returns the content of a substrate file, or the reason why reading it is refused.
fn read(base: &Path, path: &str, allowed: &[&str]) -> String {
    let allowed: BTreeSet<String> = allowed.iter().map(|path| (*path).to_owned()).collect();
    match substrate_file(path, Some(base), Some(&allowed)) {
        Err(refusal) => refusal.to_string(),
        Ok(mut file) => {
            let mut text = String::new();
            file.read_to_string(&mut text).unwrap();
            text
        }
    }
}

#[test]
fn a_policy_narrows_the_files_of_a_substrate() {
    let folder = tempfile::tempdir().unwrap();
    let root = folder.path();
    std::fs::create_dir_all(root.join("open")).unwrap();
    std::fs::write(root.join("open/data.csv"), "open").unwrap();
    std::fs::write(root.join("closed.csv"), "closed").unwrap();
    symlink("../closed.csv", root.join("open/link.csv")).unwrap();
    assert_eq!(read(root, "open/data.csv", &["open"]), "open");
    assert_eq!(read(root, root.join("open/data.csv").to_str().unwrap(), &["./open/"]), "open");
    assert_eq!(read(root, "open/data.csv", &["open/data.csv"]), "open");
    assert_eq!(read(root, "closed.csv", &["."]), "closed");
    for path in ["closed.csv", "open/../closed.csv"] {
        assert!(read(root, path, &["open"]).contains("`substrate_files`"), "{path}");
        assert!(read(root, path, &[]).contains("`substrate_files`"), "{path}");
    }
    assert!(read(root, "open/link.csv", &["open"]).contains("leads out"));
    assert!(read(root, "open/link.csv", &["open/link.csv"]).contains("leads out"));
    assert_eq!(read(root, "open/link.csv", &["."]), "closed", "a link beneath what is allowed");
}

#[test]
fn without_a_folder_there_is_nothing_to_read() {
    assert!(said(substrate_file("data.csv", None, None)).contains("no folder"));
}

#[test]
fn a_grant_lies_beneath_what_is_grantable_and_behind_no_link() {
    let folder = tempfile::tempdir().unwrap();
    let root = folder.path().to_str().unwrap();
    std::fs::create_dir_all(folder.path().join("acme/in")).unwrap();
    symlink("..", folder.path().join("acme/up")).unwrap();
    let grant = |path: &str, read_only| FileGrant { path: format!("{root}{path}"), read_only };
    let open = |path, read_only, roots: &[FileGrant]| said(open_grant(&grant(path, read_only), roots));
    let roots = [grant("/acme/up", false), grant("", true), grant("/acme", false)];
    assert_eq!(open("/acme/in", false, &roots), "");
    assert_eq!(open("/acme/in", true, &roots), "");
    assert!(open("", false, &roots).contains("--allow-write"));
    assert!(open("/acme2", false, &roots).contains("--allow-write"));
    assert!(open("/acme/up", true, &roots).contains("symbolic link `up`"));
    assert!(open("/acme/up/acme", false, &roots).contains("symbolic link `up`"));
    assert!(open("/acme/../acme", false, &roots[2..]).contains("leads out"));
    assert!(open("/acme", true, &[]).contains("--allow-read"));
}
