//! Instruments in C and C++. `compiler` finds the programs, and `bindings` generates the code below the SDK.

mod bindings;
mod compiler;

use std::path::{Path, PathBuf};

use self::compiler::{Compiler, Dialect};
use crate::{Error, run_builder, write_if_changed};

/// The name and the text of the SDK's header. A project has a copy, for its author and the editor.
pub const HEADER: (&str, &str) = ("inquisitor.h", include_str!("../../../c/inquisitor.h"));

/// The SDK's sources. They are no part of a project, because they must fit the bindings that this build generates.
const SDK: &[(&str, &str)] = files!("../../../c/src/":
    "checks.c"
    "connection.c"
    "errors.c"
    "host.c"
    "http.c"
    "internal.h"
    "json.c"
    "memory.c"
    "parameters.c"
    "posix/arpa/inet.h"
    "posix/posix.c"
    "readings.c"
    "rows.c"
    "session.c"
    "text.c"
);

/// These macros make the C library's headers declare what posix.c defines.
const EMULATED: [&str; 3] =
    ["-D_WASI_EMULATED_GETPID", "-D_WASI_EMULATED_PROCESS_CLOCKS", "-D_WASI_EMULATED_SIGNAL"];

/// Options for the author's sources.
const OWN_OPTIONS: &[&str] = &[
    "-Wall",
    "-UNDEBUG",
    "-gline-tables-only",
    // A stack names each function and line only if no code is merged.
    "-fno-inline-functions",
    "-mllvm",
    "-enable-tail-merge=false",
    // Zig would add further checks if the author turns optimization off.
    "-fno-sanitize=undefined",
    // Address zero can be read in WebAssembly, so a null pointer would give a wrong value in place of a crash.
    "-fsanitize=null,pointer-overflow,array-bounds,integer-divide-by-zero",
    // A check that fails calls a function of checks.c.
    "-fsanitize-minimal-runtime",
    "-fno-sanitize-trap=all",
    "-fno-sanitize-recover=all",
];

/// The folder that DWARF names for the author's sources. The compiler's libraries may have DWARF too.
pub const OWN_SOURCES: &str = "project";

const LINKER_OPTIONS: &[&str] = &[
    // The stack lies below all data, so that an overflow is a trap and overwrites nothing.
    "--stack-first",
    "-z",
    "stack-size=262144",
    // posix.c replaces these functions of the C library.
    "--wrap=fcntl",
    "--wrap=gethostbyname",
    "--wrap=read",
];

/// What to build. Paths are relative to the project's folder.
pub struct Request<'a> {
    /// The project's folder.
    pub project: &'a Path,
    /// A folder for intermediate files.
    pub work: &'a Path,
    /// The author's sources.
    pub sources: &'a [PathBuf],
    /// Further folders with headers.
    pub include: &'a [PathBuf],
    /// Further options of the compiler for those sources.
    pub flags: &'a [String],
    /// The source that defines the SDK's `inq_about`.
    pub about: &'a str,
}

/// A component, linked twice.
pub struct Linked {
    /// With DWARF for the lines of the author's sources.
    pub with_lines: Vec<u8>,
    /// The same code, with the names of functions alone.
    pub stripped: Vec<u8>,
}

/// Compiles and links a project. `say` gets a line if the user should know something about the compiler.
///
/// # Errors
/// If there is no compiler, or it fails. Its reason is then on standard error.
pub fn build(request: &Request<'_>, say: &mut dyn FnMut(&str)) -> Result<Linked, Error> {
    let project = request.project;
    let work = std::path::absolute(request.work).map_err(|source| Error::io("find", request.work, source))?;
    let mut own = Vec::new();
    for source in request.sources {
        let dialect = Dialect::of(source).ok_or_else(|| Error::NoSource { path: source.clone() })?;
        own.push((source, dialect));
    }
    let compiler = Compiler::find(project, &work, say)?;
    let generated = bindings::generate(&work)?;
    write_if_changed(&project.join(HEADER.0), HEADER.1.as_bytes())?;
    let mut of_sdk = vec![generated.source];
    for (name, text) in SDK.iter().chain([&("about.c", request.about)]) {
        let path = work.join(name);
        write_if_changed(&path, text.as_bytes())?;
        if Dialect::of(&path).is_some() {
            of_sdk.push(path);
        }
    }

    let mut objects = Vec::new();
    let mut compile = |source: &Path, dialect, options: &[String]| {
        // The linker names the object in which a symbol is missing.
        let name = source.file_name().unwrap_or_default().to_string_lossy();
        let object = work.join(format!("{}-{name}.o", objects.len()));
        let mut command = compiler.command(dialect);
        command.current_dir(project).args(["-c", "-O2", "-I."]).args(EMULATED);
        command.arg("-I").arg(work.join("posix")).args(options);
        run_builder(command.arg(source).arg("-o").arg(&object))?;
        objects.push(object);
        Ok::<(), Error>(())
    };
    let mut options = Vec::from_iter(OWN_OPTIONS.iter().map(|option| (*option).to_owned()));
    options.push(format!("-fdebug-compilation-dir={OWN_SOURCES}"));
    options.extend(request.include.iter().map(|folder| format!("-I{}", folder.display())));
    for (source, dialect) in &own {
        let flags = request.flags.iter().filter(|flag| dialect.takes(flag));
        compile(source, *dialect, &Vec::from_iter(options.iter().chain(flags).cloned()))?;
    }
    for source in of_sdk {
        compile(&source, Dialect::C, &["-g0".to_owned()])?;
    }

    let dialect = own.iter().map(|(_, dialect)| *dialect).max().unwrap_or(Dialect::C);
    let libraries = compiler.libraries(dialect, &work, say)?;
    let wit = generated.wit.to_string_lossy();
    let link = |more: &[&str]| {
        let output = work.join("plugin.wasm");
        let mut command =
            compiler.linker(dialect, &[LINKER_OPTIONS, &["--component-type", &wit], more].concat());
        run_builder(command.args(&objects).args(&libraries).arg("-o").arg(&output))?;
        std::fs::read(&output).map_err(|source| Error::io("read", &output, source))
    };
    Ok(Linked { with_lines: link(&[])?, stripped: link(&["--strip-debug"])? })
}
