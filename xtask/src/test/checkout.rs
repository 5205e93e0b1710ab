//! Checks that a checkout has the same files and bytes on every system, whatever Git's settings are.

#[path = "../../../host/base/os/src/windows_names.rs"]
mod windows_names;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, ensure};

use crate::files::read;
use crate::process::{output, succeeds};

/// Windows allows 259 characters by default. The rest is left for the folder of the checkout.
const LONGEST_PATH: usize = 160;

/// Git's mode for a symbolic link.
const LINK_MODE: &str = "120000";

/// Helm reads no file outside its chart, so this folder has copies of [`COPIED`].
const CHART_FILES: &str = "deployments/kubernetes/helm/inquisitor/files";

const COPIED: [&str; 3] = [
    "deployments/grafana/dashboard.json",
    "deployments/grafana/measurements.json",
    "deployments/prometheus/alerts.yaml",
];

/// Why the repository's files cannot be listed.
pub(super) fn no_git(repository: &Path) -> Option<String> {
    let is_tracked = succeeds(list_files(repository).args(["--error-unmatch", "Cargo.toml"]));
    if is_tracked { None } else { Some("it needs Git, and a clone that Git can read".to_owned()) }
}

pub(super) fn check(repository: &Path) -> anyhow::Result<()> {
    let mut problems = problems(&output(list_files(repository).args(["-z", "--stage", "--eol"]))?)?;
    for file in COPIED {
        let copy = Path::new(CHART_FILES).join(Path::new(file).file_name().unwrap_or_default());
        if read(&repository.join(file))? != read(&repository.join(&copy))? {
            problems.insert(format!(
                "{file} differs from {}; copy the edited file over the other",
                copy.display()
            ));
        }
    }
    ensure!(problems.is_empty(), "{}", Vec::from_iter(problems).join("\n"));
    Ok(())
}

fn list_files(repository: &Path) -> Command {
    let mut git = Command::new("git");
    git.arg("ls-files").current_dir(repository);
    git
}

/// The problems in the output of `git ls-files -z --stage --eol`.
fn problems(listing: &str) -> anyhow::Result<BTreeSet<String>> {
    let mut problems = BTreeSet::new();
    let mut spellings = BTreeMap::new();
    for entry in listing.split_terminator('\0') {
        let unexpected = || format!("cannot read this line of `git ls-files`: {entry}");
        let (mode, rest) = entry.split_once('\t').with_context(unexpected)?;
        let (line_ends, path) = rest.split_once('\t').with_context(unexpected)?;
        if mode.starts_with(LINK_MODE) {
            problems
                .insert(format!("{path} is a symbolic link, which Windows checks out as text; use a file"));
        }
        if may_be_converted(line_ends) {
            problems.insert(format!(
                "Git may convert the line ends of {path}; in .gitattributes, give it `eol=lf`, or `-text` to keep CRLF"
            ));
        }
        if path.encode_utf16().count() > LONGEST_PATH {
            problems.insert(format!("{path} is too long for Windows; use at most {LONGEST_PATH} characters"));
        }
        if let Some(name) = path.split('/').find(|name| windows_refuses(name)) {
            problems.insert(format!("Windows refuses the name `{name}` in {path}; rename it"));
        }
        let folders = path.match_indices('/').map(|(end, _)| &path[..end]);
        for spelling in folders.chain([path]) {
            let first = *spellings.entry(spelling.to_lowercase()).or_insert(spelling);
            if first != spelling {
                problems
                    .insert(format!("{first} and {spelling} are the same on Windows and macOS; rename one"));
            }
        }
    }
    Ok(problems)
}

fn may_be_converted(line_ends: &str) -> bool {
    let has_crlf = line_ends.starts_with("i/crlf") || line_ends.starts_with("i/mixed");
    !line_ends.contains("attr/-text") && (has_crlf || !line_ends.contains("eol=lf"))
}

fn windows_refuses(name: &str) -> bool {
    let is_forbidden = |character: char| character.is_ascii_control() || r#"<>"\|?*"#.contains(character);
    name.contains(is_forbidden) || windows_names::is_reserved(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file(path: &str) -> String {
        format!("100644 e69de29 0\ti/lf    w/lf    attr/text=auto eol=lf \t{path}\0")
    }

    #[test]
    fn ordinary_files_and_fixtures_with_crlf_are_accepted() {
        let mut listing = [".ci/run", "src/console.rs", "src/com.rs", "src/com10.rs"].map(file).concat();
        listing.push_str("100644 e69de29 0\ti/crlf  w/crlf  attr/-text \tfixture.csv\0");
        assert_eq!(problems(&listing).unwrap(), BTreeSet::new());
    }

    #[test]
    fn each_problem_is_named() {
        for (listing, expected) in [
            (file("a").replace("100644", LINK_MODE), "a is a symbolic link"),
            (file("a").replace(" eol=lf", ""), "line ends of a"),
            (file("a").replace("i/lf", "i/crlf"), "line ends of a"),
            (file(&"a".repeat(LONGEST_PATH + 1)), "too long"),
            (file("src/aux.rs"), "`aux.rs`"),
            (file("Com3/a"), "`Com3`"),
            (file("12:00.csv"), "`12:00.csv`"),
            (file("notes./a"), "`notes.`"),
            (file("Docs/a") + &file("docs/b"), "Docs and docs are the same"),
        ] {
            let found = Vec::from_iter(problems(&listing).unwrap());
            assert!(found.len() == 1 && found[0].contains(expected), "{expected}: {found:?}");
        }
    }
}
