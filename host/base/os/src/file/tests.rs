use std::fs;

use super::*;

#[test]
fn bytes_are_read_where_they_were_written() {
    let file = tempfile::tempfile().unwrap();
    file.write_all_at(b"late", 6).unwrap();
    file.write_all_at(b"early", 0).unwrap();
    let mut found = [9; 6];
    file.read_exact_at(&mut found, 4).unwrap();
    assert_eq!(&found, b"y\0late");
    assert_eq!(file.read_at(&mut found, 99).unwrap(), 0);
    assert_eq!(file.read_exact_at(&mut found, 5).unwrap_err().kind(), io::ErrorKind::UnexpectedEof);
}

#[test]
fn a_folder_keeps_its_identity_under_another_name() {
    let root = tempfile::tempdir().unwrap();
    let [old, new] = ["old", "new"].map(|name| root.path().join(name));
    fs::create_dir(&old).unwrap();
    let first = identity(&old).unwrap();
    fs::rename(&old, &new).unwrap();
    fs::create_dir(&old).unwrap();
    assert_eq!(identity(&new).unwrap(), first);
    assert_ne!(identity(&old).unwrap(), first);
}

#[test]
fn a_draft_replaces_a_file_and_leaves_nothing_behind() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("report");
    fs::write(&path, "old").unwrap();
    let draft = NamedTempFile::new_in(&folder).unwrap();
    draft.as_file().write_all_at(b"new", 0).unwrap();
    persist(draft, &path).unwrap();
    sync_dir(folder.path()).unwrap();
    assert!(persist(NamedTempFile::new_in(&folder).unwrap(), &path.join("below")).is_err());
    assert_eq!(fs::read(&path).unwrap(), b"new");
    assert_eq!(fs::read_dir(&folder).unwrap().count(), 1);
}

#[test]
fn a_lock_excludes_other_locks_but_no_reader_or_writer() {
    for (first, second, is_granted) in [
        (Lock::Shared, Lock::Shared, true),
        (Lock::Shared, Lock::Exclusive, false),
        (Lock::Exclusive, Lock::Shared, false),
    ] {
        let file = NamedTempFile::new().unwrap();
        try_lock(file.as_file(), first).unwrap();
        fs::write(&file, "holder").unwrap();
        assert_eq!(fs::read(&file).unwrap(), b"holder");
        match try_lock(&File::open(&file).unwrap(), second) {
            Ok(()) => assert!(is_granted),
            Err(TryLockError::WouldBlock) => assert!(!is_granted),
            Err(error) => panic!("{error}"),
        }
    }
}
