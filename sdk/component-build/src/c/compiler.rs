//! Finds a compiler for WASI 0.2.
//!
//! wasi-sdk has all that is needed. Without it, Zig compiles, and Rust's target `wasm32-wasip2` brings the linker and the C
//! library, because Zig's own library has no sockets.

use std::env::consts::{ARCH, OS};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::SystemTime;

use crate::{Error, Toolchain, programs, toolchain, write_if_changed};

/// The release of wasi-sdk that a user is told to get.
const WASI_SDK: &str = "30";
/// The C++ libraries of both compilers are built without exceptions.
const CPP_OPTIONS: [&str; 1] = ["-fno-exceptions"];

/// The language of a source.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Dialect {
    C,
    Cpp,
}

impl Dialect {
    pub(super) fn of(source: &Path) -> Option<Self> {
        match source.extension()?.to_str()? {
            "c" => Some(Self::C),
            "cc" | "cpp" | "cxx" => Some(Self::Cpp),
            _ => None,
        }
    }

    /// Returns false for an option that names a standard of the other language.
    pub(super) fn takes(self, option: &str) -> bool {
        !option.starts_with("-std=") || option.contains("++") == (self == Self::Cpp)
    }
}

pub(super) enum Compiler {
    /// The folder of wasi-sdk.
    WasiSdk(PathBuf),
    /// The program, and the folder `lib/rustlib` of Rust's toolchain with the linker's folder in it.
    Zig { program: PathBuf, rust: PathBuf, linkers: PathBuf },
}

impl Compiler {
    pub(super) fn find(project: &Path, work: &Path, say: &mut dyn FnMut(&str)) -> Result<Self, Error> {
        let has_clang = |folder: &PathBuf| programs::in_folder(&folder.join("bin"), "clang").is_file();
        if let Some(named) = std::env::var_os("WASI_SDK_PATH").filter(|path| !path.is_empty()) {
            let folder =
                std::path::absolute(&named).map_err(|source| Error::io("find", named.as_ref(), source))?;
            return if has_clang(&folder) {
                Ok(Self::WasiSdk(folder))
            } else {
                Err(Error::NoWasiSdk { folder })
            };
        }
        let home = std::env::home_dir().unwrap_or_default();
        let unpacked = home.read_dir().into_iter().flatten().flatten();
        let unpacked = unpacked.filter(|entry| entry.file_name().to_string_lossy().starts_with("wasi-sdk"));
        let newest = unpacked.map(|entry| entry.path()).filter(has_clang).max();
        if let Some(folder) = newest.or(Some(PathBuf::from("/opt/wasi-sdk")).filter(has_clang)) {
            return Ok(Self::WasiSdk(folder));
        }
        Self::zig(project, work, say).ok_or_else(|| Error::NoCCompiler { command: download_command() })
    }

    fn zig(project: &Path, work: &Path, say: &mut dyn FnMut(&str)) -> Option<Self> {
        // pip installs Zig under the second name.
        let program = programs::on_path(&["zig", "python-zig"])?;
        let Ok(Toolchain::Wasip2) = Toolchain::find(project, work, say) else { return None };
        let rust = toolchain::sysroot(Path::new("rustc"), project)?.join("lib/rustlib");
        let mut folders = rust.read_dir().ok()?.flatten().map(|host| host.path().join("bin"));
        let linkers = folders.find(|folder| programs::in_folder(folder, "wasm-component-ld").is_file())?;
        Some(Self::Zig { program, rust, linkers })
    }

    /// Returns the command that compiles a source, without its options and files.
    pub(super) fn command(&self, dialect: Dialect) -> Command {
        let is_cpp = dialect == Dialect::Cpp;
        let mut command;
        match self {
            Self::WasiSdk(folder) => {
                command = Command::new(programs::in_folder(
                    &folder.join("bin"),
                    if is_cpp { "clang++" } else { "clang" },
                ));
                command.arg("--target=wasm32-wasip2");
            }
            Self::Zig { program, .. } => {
                command = Command::new(program);
                command.args([
                    if is_cpp { "c++" } else { "cc" },
                    "-target",
                    "wasm32-wasi",
                    "-D__wasilibc_use_wasip2",
                ]);
            }
        }
        if is_cpp {
            command.args(CPP_OPTIONS);
        }
        command
    }

    /// Returns the command that links a component with these options of the linker, without its files.
    pub(super) fn linker(&self, dialect: Dialect, options: &[&str]) -> Command {
        let Self::Zig { linkers, .. } = self else {
            let mut command = self.command(dialect);
            command.arg("-mexec-model=reactor");
            for option in options {
                command.args(["-Xlinker", option]);
            }
            return command;
        };
        let mut command = Command::new(programs::in_folder(linkers, "wasm-component-ld"));
        command.arg("--wasm-ld-path").arg(programs::in_folder(&linkers.join("gcc-ld"), "wasm-ld"));
        command.arg("--no-entry").args(options);
        command
    }

    /// Returns the libraries that the linker does not find by itself.
    pub(super) fn libraries(
        &self,
        dialect: Dialect,
        work: &Path,
        say: &mut dyn FnMut(&str),
    ) -> Result<Vec<PathBuf>, Error> {
        let Self::Zig { rust, .. } = self else { return Ok(Vec::new()) };
        let folder = rust.join("wasm32-wasip2/lib");
        let mut libraries =
            ["crt1-reactor.o", "libc.a"].map(|name| folder.join("self-contained").join(name)).to_vec();
        for entry in folder.read_dir().map_err(|source| Error::io("read", &folder, source))?.flatten() {
            let name = entry.file_name().to_string_lossy().into_owned();
            if name.starts_with("libcompiler_builtins-") && name.ends_with(".rlib") {
                libraries.push(entry.path());
            }
        }
        if dialect == Dialect::Cpp {
            libraries.extend(self.cpp_libraries(work, say)?);
        }
        Ok(libraries)
    }

    /// Zig builds its C++ library when it first links a program, and only its linker's command tells where that is.
    fn cpp_libraries(&self, work: &Path, say: &mut dyn FnMut(&str)) -> Result<[PathBuf; 2], Error> {
        let names = ["libc++.a", "libc++abi.a"];
        let copies = names.map(|name| work.join(name));
        if copies.iter().all(|copy| copy.is_file()) {
            return Ok(copies);
        }
        say("Zig prepares its C++ library; the first time on a computer, that takes about a minute");
        // With a source that it has seen, Zig would not link again.
        let source = work.join("empty.cpp");
        write_if_changed(&source, format!("// {:?}\nint main() {{}}\n", SystemTime::now()).as_bytes())?;
        let mut command = self.command(Dialect::Cpp);
        command.env("ZIG_VERBOSE_LINK", "1").arg("-O2").arg(&source).arg("-o").arg(work.join("empty.wasm"));
        let output = command.output().map_err(|source| Error::Run { program: "zig".to_owned(), source })?;
        let said = String::from_utf8_lossy(&output.stderr);
        let link = said.lines().rfind(|line| line.contains("wasm-ld ")).unwrap_or_default();
        for (name, copy) in names.iter().zip(&copies) {
            // A path may have spaces, and another archive comes before each of these.
            let found = link.split_inclusive(".a ").map(str::trim).find(|path| path.ends_with(name));
            let missing = || std::io::Error::other(said.lines().next_back().unwrap_or_default());
            let bytes = found.ok_or_else(missing).and_then(std::fs::read);
            write_if_changed(copy, &bytes.map_err(|source| Error::io("get Zig's", name.as_ref(), source))?)?;
        }
        Ok(copies)
    }
}

/// Returns the command that unpacks wasi-sdk into the home folder, where [`Compiler::find`] looks for it.
fn download_command() -> String {
    let processor = if ARCH == "aarch64" { "arm64" } else { ARCH };
    let url = format!(
        "https://github.com/WebAssembly/wasi-sdk/releases/download/wasi-sdk-{WASI_SDK}/wasi-sdk-{WASI_SDK}.0-{processor}-{OS}.tar.gz"
    );
    if OS == "windows" {
        format!("cmd /c \"curl -fL {url} | tar -xzf - -C %USERPROFILE%\"")
    } else {
        format!("curl -fL {url} | tar -xzf - -C ~")
    }
}
