//! Reads what each Rust test declares with `needs(&[…])`, and leaves out the tests that this machine cannot run.
//!
//! The sources are read by lines, in the layout that rustfmt gives them. Tokenizing them would delay each run by seconds.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail, ensure};
use inquisitor_needs::Need;

use super::left_out::LeftOut;
use super::members::{self, Member};
use crate::files::{read, slashed};

const DECLARATION: &str = "needs(&[";

/// When a test runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Tier {
    Usual,
    Slow,
    /// The function is only the body of a process that other tests start.
    ChildProcess,
}

#[derive(Debug)]
pub(super) struct Test {
    /// The name of the function.
    name: String,
    /// The name with its modules, as the test runners show it.
    pub(super) path: String,
    pub(super) tier: Tier,
    pub(super) needs: Vec<Need>,
}

/// The tests of the whole workspace.
pub(super) fn all_tests(repository: &Path) -> anyhow::Result<Vec<Test>> {
    tests_of(&Vec::from_iter(&members::all(repository)?))
}

/// The tests of these crates.
///
/// # Errors
/// If a test would never run, could pass without running, or could not be left out by its name.
pub(super) fn tests_of(members: &[&Member]) -> anyhow::Result<Vec<Test>> {
    // The folder of one crate may contain another crate.
    let mut files = BTreeSet::<PathBuf>::new();
    let mut tests = Vec::new();
    for member in members {
        for file in member.rust_files()? {
            if files.insert(file.clone()) {
                let modules = modules_of(&slashed(file.strip_prefix(&member.folder)?));
                let source = String::from_utf8(read(&file)?)?;
                let found = parse(&source, &modules).with_context(|| file.display().to_string())?;
                ensure!(
                    found.is_empty() || !member.untested.iter().any(|folder| file.starts_with(folder)),
                    "the tests in {} would never run; remove `test = false` from the crate's Cargo.toml",
                    file.display()
                );
                tests.extend(found);
            }
        }
    }
    check_names(&tests)?;
    Ok(tests)
}

/// The options of a test runner that skip those of `tests` that cannot run here. They are noted for the summary.
///
/// # Errors
/// If a test cannot run, and nothing may be left out.
pub(super) fn skip_options(tests: &[Test], left_out: &LeftOut) -> anyhow::Result<Vec<String>> {
    skip_options_with(tests, left_out, Need::obstacle)
}

fn skip_options_with(
    tests: &[Test],
    left_out: &LeftOut,
    obstacle: impl Fn(Need) -> Option<String>,
) -> anyhow::Result<Vec<String>> {
    let mut obstacles = BTreeMap::new();
    let mut options = Vec::new();
    for test in tests {
        let mut can_run = test.tier != Tier::ChildProcess;
        for &need in &test.needs {
            let Some(obstacle) = obstacles.entry(need).or_insert_with(|| obstacle(need)) else { continue };
            can_run = false;
            if need == Need::OldRelease {
                // No package has that binary, so even a complete run may lack it.
                left_out.note(&test.path, obstacle);
            } else {
                left_out.can_run(&test.path, Some(obstacle.clone()))?;
            }
        }
        if !can_run {
            options.extend(test.skip_option());
        }
    }
    Ok(options)
}

impl Test {
    pub(super) fn skip_option(&self) -> [String; 2] {
        ["--skip".to_owned(), self.name.clone()]
    }
}

/// `--skip` matches any part of a name, so it could silently skip further tests.
fn check_names(tests: &[Test]) -> anyhow::Result<()> {
    for test in tests.iter().filter(|test| !test.needs.is_empty() || test.tier == Tier::ChildProcess) {
        let is_confusable = |other: &&Test| !std::ptr::eq(*other, test) && other.path.contains(&test.name);
        if let Some(other) = tests.iter().find(is_confusable) {
            bail!(
                "leaving out `{}` would also leave out `{}`; rename one of these tests",
                test.path,
                other.path
            );
        }
    }
    Ok(())
}

/// The modules of a crate's file, such as `bench::units::` for `tests/host/bench/units.rs`.
fn modules_of(file: &str) -> String {
    let root_length = if file.starts_with("tests/") { 2 } else { 1 };
    let names = file.trim_end_matches(".rs").split('/').skip(root_length);
    names.filter(|name| !["lib", "main", "mod"].contains(name)).map(|name| format!("{name}::")).collect()
}

fn parse(source: &str, modules: &str) -> anyhow::Result<Vec<Test>> {
    let mut tests = Vec::new();
    let mut attributes = String::new();
    let mut inline_module = String::new();
    let mut lines = source.lines();
    while let Some(line) = lines.next() {
        let code = line.trim_start();
        if code.starts_with("#[") {
            attributes.push_str(code);
        } else if line == "}" {
            inline_module.clear();
        } else if let Some(name) = line.strip_prefix("mod ").and_then(|rest| rest.strip_suffix(" {")) {
            inline_module = format!("{name}::");
        } else if let Some(signature) = code.trim_start_matches("async ").strip_prefix("fn ")
            && let Some(tier) = tier_of(&std::mem::take(&mut attributes))
        {
            let name = signature.split('(').next().unwrap_or_default().to_owned();
            let end = line.replace(code, "}");
            let body = Vec::from_iter(lines.by_ref().take_while(|line| *line != end).map(str::trim));
            let needs = read_body(&body, tier).with_context(|| format!("the test `{name}`"))?;
            tests.push(Test { path: format!("{modules}{inline_module}{name}"), name, tier, needs });
        }
    }
    // A declaration in a helper would fail its tests instead of leaving them out. Benchmarks have no tests.
    let declarations = source.lines().filter(|line| line.trim_start().starts_with(DECLARATION)).count();
    ensure!(
        tests.is_empty() || declarations == tests.iter().filter(|test| !test.needs.is_empty()).count(),
        "`needs` must be the first statement of a test"
    );
    Ok(tests)
}

/// The tier of a function with these attributes; `None` if it is no test.
fn tier_of(attributes: &str) -> Option<Tier> {
    if !attributes.contains("#[test]") && !attributes.contains("#[tokio::test") {
        None
    } else if attributes.contains("#[ignore = \"child process") {
        Some(Tier::ChildProcess)
    } else if attributes.contains("#[ignore") {
        Some(Tier::Slow)
    } else {
        Some(Tier::Usual)
    }
}

/// The needs that the lines of a test declare.
fn read_body(lines: &[&str], tier: Tier) -> anyhow::Result<Vec<Need>> {
    ensure!(
        tier == Tier::ChildProcess || !lines.iter().any(|line| returns_early(line)),
        "a test that returns early passes without having run. If it needs a program or a permission, begin it with \
         `needs(&[Need::…]);`, as tests/README.md describes. Otherwise use `if` and `else`, or a function."
    );
    let code: String = lines.iter().copied().filter(|line| !line.starts_with("//")).collect();
    let Some((list, _)) = code.strip_prefix(DECLARATION).and_then(|rest| rest.split_once(']')) else {
        return Ok(Vec::new());
    };
    let mut needs = Vec::new();
    for entry in list.split_terminator(',').map(str::trim) {
        let need = Need::ALL.iter().find(|need| format!("Need::{need:?}") == entry);
        needs.push(*need.with_context(|| format!("`{entry}` is not in `Need::ALL`"))?);
    }
    Ok(needs)
}

fn returns_early(line: &str) -> bool {
    let endings = ["return;", "=> return,", "{ return }", "{ return };"];
    !line.starts_with("//") && endings.iter().any(|ending| line.ends_with(ending))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample(name: &str, body: &str) -> String {
        format!("#[test]\nfn {name}() {{\n    {body}\n}}\n")
    }

    fn no_curl(need: Need) -> Option<String> {
        if need == Need::Curl { Some("no curl".to_owned()) } else { None }
    }

    #[test]
    fn only_a_test_with_an_unmet_need_is_skipped_and_named() {
        let source = [
            sample("fetches", "needs(&[\n        Need::Node,\n        Need::Curl,\n    ]);"),
            sample("builds", "needs(&[Need::Node]);"),
            sample("adds", "add();"),
        ];
        let tests = parse(&source.concat(), &modules_of("tests/host/web/mod.rs")).unwrap();
        let left_out = LeftOut::new(false);
        assert_eq!(skip_options_with(&tests, &left_out, no_curl).unwrap(), ["--skip", "fetches"]);
        assert!(left_out.summary().contains("  no curl:\n    web::fetches\n"));

        let error = skip_options_with(&tests, &LeftOut::new(true), no_curl).unwrap_err();
        assert_eq!(error.to_string(), "cannot run \"web::fetches\": no curl");
    }

    #[test]
    fn a_slow_test_is_found_in_an_inline_module() {
        let source = "mod tests {\n    #[ignore = \"slow: long\"]\n    #[tokio::test]\n    async fn waits() {\n    }\n}";
        let tests = parse(source, &modules_of("src/queue.rs")).unwrap();
        assert_eq!((tests[0].path.as_str(), tests[0].tier), ("queue::tests::waits", Tier::Slow));
    }

    #[test]
    fn the_body_of_a_child_process_may_return_and_is_never_run_as_a_test() {
        let source = format!("#[ignore = \"child process: for kills\"]\n{}", sample("victim", "return;"));
        let tests = parse(&source, "").unwrap();
        assert_eq!(skip_options(&tests, &LeftOut::new(true)).unwrap(), ["--skip", "victim"]);
    }

    #[test]
    fn a_test_that_could_be_miscounted_is_refused() {
        for (body, expected) in [
            ("if !has_curl() {\n        return;\n    }", "returns early"),
            ("let Some(curl) = curl() else { return };", "returns early"),
            ("start();\n    needs(&[Need::Curl]);", "first statement"),
            ("needs(&[CURL]);", "`CURL` is not in `Need::ALL`"),
        ] {
            let error = parse(&sample("fetches", body), "").unwrap_err();
            assert!(format!("{error:#}").contains(expected), "{body}: {error:#}");
        }
    }

    #[test]
    fn a_test_in_a_target_without_a_test_executable_is_refused() {
        let mut xtask = members::all(&crate::repository())
            .unwrap()
            .into_iter()
            .find(|member| member.is_called("xtask"))
            .unwrap();
        xtask.untested.push(xtask.folder.join("src"));
        let error = tests_of(&[&xtask]).unwrap_err();
        assert!(error.to_string().contains("remove `test = false`"), "{error}");
    }

    #[test]
    fn skipping_one_test_must_not_skip_another() {
        let source = sample("fetches", "needs(&[Need::Curl]);") + &sample("fetches_nothing", "");
        let error = check_names(&parse(&source, "").unwrap()).unwrap_err();
        assert!(error.to_string().contains("would also leave out `fetches_nothing`"), "{error}");
    }
}
