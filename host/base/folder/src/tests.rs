use std::fs::File;
use std::io::Read as _;
use std::os::unix::fs::symlink;
use std::path::Path;

use super::*;

/// Creates a folder `inside` with a file and symbolic links, and a sibling folder that holds a secret.
fn folders() -> (tempfile::TempDir, Folder) {
    let root = tempfile::tempdir().unwrap();
    let inside = root.path().join("inside");
    std::fs::create_dir_all(inside.join("deep")).unwrap();
    std::fs::create_dir(root.path().join("beside")).unwrap();
    std::fs::write(inside.join("deep/data.csv"), "data").unwrap();
    std::fs::write(root.path().join("beside/secret"), "secret").unwrap();
    symlink("deep", inside.join("link")).unwrap();
    symlink("deep/data.csv", inside.join("short")).unwrap();
    symlink("../beside", inside.join("out")).unwrap();
    symlink(root.path().join("beside"), inside.join("absolute")).unwrap();
    symlink("../beside/new", inside.join("dangling")).unwrap();
    let folder = Folder::open(&inside).unwrap();
    (root, folder)
}

fn text(file: Result<File, Error>) -> String {
    let mut text = String::new();
    file.unwrap().read_to_string(&mut text).unwrap();
    text
}

#[test]
fn links_that_stay_beneath_are_followed_to_files() {
    let (_root, folder) = folders();
    for path in ["deep/data.csv", "./deep/../deep/data.csv", "short", "link/data.csv", "new/../short"] {
        assert_eq!(text(folder.file(Path::new(path))), "data", "{path}");
    }
    assert_eq!(text(folder.within(Path::new("link")).unwrap().file(Path::new("data.csv"))), "data");
}

#[test]
fn nothing_leads_out() {
    let (root, folder) = folders();
    let beside = root.path().join("beside/secret");
    for path in ["../beside/secret", "out/secret", "absolute/secret", "deep/../../beside/secret"] {
        assert!(matches!(folder.file(Path::new(path)), Err(Error::Outside)), "{path}");
    }
    assert!(matches!(folder.file(&beside), Err(Error::Outside)));
    for path in ["..", "out", "absolute", "out/new"] {
        assert!(folder.within(Path::new(path)).is_err(), "{path}");
        assert!(folder.make(Path::new(path)).is_err(), "{path}");
    }
    assert!(folder.make(Path::new("dangling/deeper")).is_err());
    assert_eq!(std::fs::read_dir(root.path().join("beside")).unwrap().count(), 1);
}

#[test]
fn who_enters_follows_no_link_at_all() {
    let (_root, folder) = folders();
    assert_eq!(text(folder.enter(Path::new("deep")).unwrap().file(Path::new("data.csv"))), "data");
    for path in ["link", "out", "link/../link"] {
        let error = folder.enter(Path::new(path)).unwrap_err();
        assert!(matches!(error, Error::Link(_)), "{path}: {error}");
    }
    assert!(matches!(folder.enter(Path::new("none")), Err(Error::NotFound)));
    assert!(matches!(folder.enter(Path::new("deep/data.csv")), Err(Error::Io(_))));
}

#[test]
fn a_folder_stays_the_same_whatever_takes_its_name() {
    let (root, folder) = folders();
    let deep = folder.enter(Path::new("deep")).unwrap();
    std::fs::rename(root.path().join("inside/deep"), root.path().join("inside/moved")).unwrap();
    symlink("../beside", root.path().join("inside/deep")).unwrap();
    assert_eq!(text(deep.file(Path::new("data.csv"))), "data");
}

#[test]
fn a_pipe_is_no_file_and_nobody_waits_for_its_writer() {
    let (root, folder) = folders();
    let path = root.path().join("inside/pipe");
    rustix::fs::mknodat(rustix::fs::CWD, &path, rustix::fs::FileType::Fifo, 0o600.into(), 0).unwrap();
    for opened in [folder.file(Path::new("pipe")), folder.file(Path::new("deep")), file(&path)] {
        assert!(matches!(opened, Err(Error::NotAFile(_))));
    }
}

#[test]
fn a_file_is_replaced_whole_and_a_link_by_its_name_is_not_followed() {
    let (root, folder) = folders();
    let made = folder.make(Path::new("new/reports")).unwrap();
    let path = root.path().join("inside/new/reports");
    std::fs::write(path.join(".partial"), "half").unwrap();
    symlink("../../../beside/secret", path.join("report.md")).unwrap();
    for text in ["first", "second"] {
        made.replace("report.md", ".partial", text.as_bytes()).unwrap();
        assert_eq!(std::fs::read_to_string(path.join("report.md")).unwrap(), text);
    }
    assert_eq!(std::fs::read_dir(&path).unwrap().count(), 1);
    assert_eq!(std::fs::read_to_string(root.path().join("beside/secret")).unwrap(), "secret");
}
