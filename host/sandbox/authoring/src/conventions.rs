//! The names and commands of a project, by language and operating system.

use inquisitor_os::System;

use crate::project::Language;

/// The names and commands of a project. Those for Windows suit both PowerShell 5 and `cmd`.
pub struct Conventions {
    /// The name of the language's templates.
    pub(crate) templates: &'static str,
    /// The file with the instrument's code.
    pub(crate) source: &'static str,
    /// The commands that run the project's tests.
    pub test: Vec<String>,
    /// The command that starts the simulator of the device, and leaves it running.
    pub simulator: String,
}

impl Conventions {
    /// Returns the conventions of the projects in this language.
    pub fn of(language: Language, system: System) -> Self {
        let is_windows = matches!(system, System::Windows);
        let python = system.python_command();
        // PowerShell would choose `npm.ps1`, which its default policy forbids.
        let npm = if is_windows { "npm.cmd" } else { "npm" };
        let in_background = |command: &str| {
            if is_windows { format!("cmd /c start {command}") } else { format!("{command} &") }
        };
        match language {
            Language::Rust => Self {
                templates: "rust",
                source: "src/lib.rs",
                test: vec!["cargo test".to_owned()],
                simulator: in_background("cargo run --example simulator"),
            },
            Language::Python => Self {
                templates: "python",
                source: "probe.py",
                test: vec![format!("{python} -m pytest")],
                simulator: in_background(&format!("{python} simulator.py")),
            },
            Language::Typescript => Self {
                templates: "typescript",
                source: "probe.ts",
                test: vec![format!("{npm} install"), format!("{npm} test")],
                simulator: in_background("node simulator.mjs"),
            },
            Language::C => Self {
                templates: "c",
                source: "probe.c",
                test: vec!["inquisitor plugin test".to_owned()],
                simulator: in_background(&format!("{python} simulator.py")),
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_suit_the_shell_of_the_system() {
        let on_windows = Conventions::of(Language::Python, System::Windows);
        assert_eq!(on_windows.test, ["python -m pytest"]);
        assert_eq!(on_windows.simulator, "cmd /c start python simulator.py");
        assert_eq!(Conventions::of(Language::Python, System::MacOs).simulator, "python3 simulator.py &");
        assert_eq!(
            Conventions::of(Language::Typescript, System::Windows).test,
            ["npm.cmd install", "npm.cmd test"]
        );
    }
}
