//! Follows a page of the manual in one shell, as a reader does.
//!
//! - A code block after the words "Save this as `NAME`:" is written to that file.
//! - In a `console` block, a line that starts with `$ ` is a command. The lines after it are part of its output, in which `…`
//!   stands for any text. A command that is shown without output must succeed.

use std::collections::VecDeque;
use std::io::{BufRead as _, BufReader, Write as _};
use std::path::Path;
use std::process::{Child, ChildStdout, Stdio};

use inquisitor_tests::polling::patiently;
use inquisitor_tests::{inquisitor_by, repository};
use tempfile::TempDir;

/// The output of these commands depends on how far the host has come, so they are repeated until it matches the page.
const POLLED: [&str; 3] = ["inquisitor site list", "inquisitor inquiry findings", "inquisitor inquiry list"];

/// Separates a command's output from its exit code.
const SEPARATOR: u8 = 0x1e;

#[derive(Debug, PartialEq)]
struct Step {
    command: String,
    shown: String,
}

/// A shell in a temporary folder, and the steps of the page that it has not run yet.
pub(crate) struct Walkthrough {
    steps: VecDeque<Step>,
    shell: Child,
    output: BufReader<ChildStdout>,
    _folder: TempDir,
}

impl Walkthrough {
    /// Read a page under `docs/` and replace texts in it, such as fixed ports.
    pub(crate) fn start(page: &str, replacements: &[(&str, String)]) -> Self {
        let mut text = std::fs::read_to_string(repository().join("docs").join(page)).unwrap();
        for (old, new) in replacements {
            assert!(text.contains(old), "{page} does not contain `{old}`");
            text = text.replace(old, new);
        }
        let steps = steps(&text);
        assert!(!steps.is_empty(), "{page} has no commands");
        // `npm init` refuses a folder whose name begins with a dot.
        let folder = tempfile::TempDir::with_prefix("tutorial").unwrap();
        let mut shell = inquisitor_by(Path::new("bash"))
            .current_dir(folder.path())
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let output = BufReader::new(shell.stdout.take().unwrap());
        let mut walkthrough = Self { steps, shell, output, _folder: folder };
        // Background jobs end with the shell, even if the test fails.
        walkthrough.run("exec 2>&1; trap 'kill -9 $(jobs -p); wait' EXIT");
        walkthrough
    }

    /// Follow the page up to, but not including, the next command that starts with this text.
    pub(crate) fn follow_until(&mut self, command: &str) {
        self.follow(self.position_of(command));
    }

    /// Leave out the steps before the next command that starts with this text.
    pub(crate) fn skip_until(&mut self, command: &str) {
        let count = self.position_of(command);
        self.steps.drain(..count);
    }

    /// Follow the rest of the page.
    pub(crate) fn finish(&mut self) {
        self.follow(self.steps.len());
    }

    /// Run a command that must succeed.
    pub(crate) fn run(&mut self, command: &str) {
        let (output, code) = self.execute(command);
        assert_eq!(code, 0, "$ {command}\n{output}");
    }

    /// Run a command whose output must contain `shown`, in which `…` stands for any text.
    pub(crate) fn expect(&mut self, command: &str, shown: &str) {
        let is_polled = POLLED.iter().any(|start| command.starts_with(start));
        let mut output = String::new();
        patiently(|| {
            (output, _) = self.execute(command);
            (!is_polled || matches(&output, shown)).then_some(())
        });
        assert!(matches(&output, shown), "$ {command}\n{output}\nbut the page shows:\n{shown}");
    }

    /// Repeat a command until it succeeds.
    pub(crate) fn wait_until(&mut self, command: &str) {
        let mut output = String::new();
        let succeeded = patiently(|| {
            let code;
            (output, code) = self.execute(command);
            (code == 0).then_some(())
        });
        assert!(succeeded.is_some(), "$ {command}\n{output}");
    }

    fn position_of(&self, command: &str) -> usize {
        let position = self.steps.iter().position(|step| step.command.starts_with(command));
        position.unwrap_or_else(|| panic!("no later command starts with `{command}`"))
    }

    fn follow(&mut self, count: usize) {
        for _ in 0..count {
            let Step { command, shown } = self.steps.pop_front().unwrap();
            if shown.is_empty() {
                self.run(&command);
            } else {
                self.expect(&command, &shown);
            }
        }
    }

    /// Returns the command's output and exit code.
    fn execute(&mut self, command: &str) -> (String, u8) {
        // The last part restores `$?` for the next command.
        let report = format!("code=$?; printf '\\x{SEPARATOR:x}%s\\n' $code; (exit $code)");
        writeln!(self.shell.stdin.as_mut().unwrap(), "{{ {command}\n}} </dev/null; {report}").unwrap();
        let (mut output, mut code) = (Vec::new(), String::new());
        self.output.read_until(SEPARATOR, &mut output).unwrap();
        self.output.read_line(&mut code).unwrap();
        let output = String::from_utf8_lossy(&output).trim_end_matches(char::from(SEPARATOR)).to_owned();
        let code = code.trim().parse().unwrap_or_else(|_| panic!("the shell ended:\n$ {command}\n{output}"));
        (output, code)
    }
}

impl Drop for Walkthrough {
    fn drop(&mut self) {
        // Waiting closes the shell's input, which ends the shell.
        let _ = self.shell.wait();
    }
}

fn steps(page: &str) -> VecDeque<Step> {
    let mut steps = VecDeque::new();
    let parts: Vec<&str> = page.split("\n```").collect();
    for pair in parts.as_chunks::<2>().0 {
        let (language, block) = pair[1].split_once('\n').unwrap();
        let file = pair[0].trim_end().strip_suffix("`:").and_then(|text| text.rsplit_once("Save this as `"));
        if let Some((_, name)) = file {
            let command = format!("cat > {name} <<'END_OF_FILE'\n{block}\nEND_OF_FILE");
            steps.push_back(Step { command, shown: String::new() });
        } else if language == "console" {
            for entry in format!("\n{block}").replace("\\\n", "").split("\n$ ").skip(1) {
                let (command, shown) = entry.split_once('\n').unwrap_or((entry, ""));
                steps.push_back(Step { command: command.to_owned(), shown: shown.to_owned() });
            }
        }
    }
    steps
}

/// Whether the output contains the parts of `shown` between the ellipses, in their order.
fn matches(output: &str, shown: &str) -> bool {
    shown.split('…').try_fold(output, |rest, part| Some(rest.split_once(part.trim())?.1)).is_some()
}

#[test]
fn a_page_is_split_into_files_and_commands() {
    let page = "Save this as `a`:\n\n```csv\n1\n```\n\n```sh\nskipped\n```\n\n```console\n$ cd \\\n.\n$ cat a\n1\n```\n";
    let expected = [("cat > a <<'END_OF_FILE'\n1\nEND_OF_FILE", ""), ("cd .", ""), ("cat a", "1")];
    assert_eq!(
        steps(page),
        expected.map(|(command, shown)| Step { command: command.into(), shown: shown.into() })
    );
}

#[test]
fn output_may_differ_only_at_an_ellipsis() {
    assert!(matches("one\ntwo\nthree\n", "one\n…\nthree"));
    assert!(!matches("one\ntwo\nthree\n", "one\nthree"));
    assert!(!matches("one\ntwo\nthree\n", "three\n…\none"));
}
