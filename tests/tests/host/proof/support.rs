//! Makes and verifies bundles.

use std::path::{Path, PathBuf};

use inquisitor_tests::server::{Server, ended};
use inquisitor_tests::{inquisitor, released, run_manifest};
use serde_json::Value;

use crate::fridge::succeeded;

/// The result of `inquisitor verify`. With `INQUISITOR_TEST_RELEASE_VERIFIES`, the release binary verifies.
pub(crate) fn verify(bundle: &Path, options: &[&str]) -> Value {
    let is_release = std::env::var_os("INQUISITOR_TEST_RELEASE_VERIFIES").is_some();
    let mut command = if is_release { released() } else { inquisitor() };
    let ended = ended(command.arg("verify").arg(bundle).args(["--output", "json"]).args(options));
    let verification = ended.json();
    let code =
        ["agrees", "differs", "", "incomplete"].iter().position(|word| verification["outcome"] == *word);
    assert_eq!(code.map(|code| code as i32), Some(ended.code), "{}{}", ended.stdout, ended.stderr);
    assert!(!ended.stderr.contains("panicked"), "{}", ended.stderr);
    verification
}

#[track_caller]
pub(crate) fn assert_agrees(bundle: &Path) -> Value {
    let verification = verify(bundle, &[]);
    assert_eq!(verification["outcome"], "agrees", "{verification:#}");
    verification
}

/// Asserts that nothing differs, and that a gap has these words.
#[track_caller]
pub(crate) fn assert_gap(bundle: &Path, words: &str) {
    let verification = verify(bundle, &[]);
    let has_gap = verification["gaps"].to_string().contains(words);
    assert!(verification["outcome"] == "incomplete" && has_gap, "{verification:#}");
}

/// Runs a manifest in a folder. Returns its bundle, and the document of the run.
pub(crate) fn bundle_of(folder: &Path, manifest: &str, options: &[&str]) -> (PathBuf, Value) {
    let bundle = folder.join("bundle.tar");
    let ended = run_manifest(folder, manifest, &[&["--quiet", "--bundle", text(&bundle)], options].concat());
    assert!(bundle.exists(), "{manifest}\n{}{}", ended.stdout, ended.stderr);
    (bundle, ended.json())
}

pub(crate) fn export(server: &Server, id: &str, options: &[&str]) -> PathBuf {
    let bundle = server.folder().join("bundle.tar");
    succeeded(server.run(["export", id, "-o", text(&bundle)].iter().chain(options)));
    bundle
}

pub(crate) fn text(path: &Path) -> &str {
    path.to_str().unwrap()
}

/// The number in an environment variable, for longer runs than usual.
pub(crate) fn count(variable: &str, usual: u64) -> u64 {
    std::env::var(variable).map_or(usual, |count| count.parse().unwrap())
}

/// SplitMix64.
pub(crate) struct Draws(pub(crate) u64);

impl Draws {
    pub(crate) fn below(&mut self, bound: usize) -> usize {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        ((mixed ^ (mixed >> 31)) % bound as u64) as usize
    }
}
