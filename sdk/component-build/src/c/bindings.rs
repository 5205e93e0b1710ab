//! Generates the C bindings of the plugin contract.

use std::path::{Path, PathBuf};

use wit_bindgen_c::{Enabled, Opts};
use wit_bindgen_core::Files;
use wit_bindgen_core::wit_parser::Resolve;

use crate::{Error, python, write_if_changed};

/// The C library has bindings of its own for sockets, files and clocks.
const WORLD: &str = "package inquisitor:c;
world wit {
    include inquisitor:instrument/instrument-plugin@1.0.0;
    import wasi:http/outgoing-handler@0.2.0;
}";

/// The start of each interface's names in C. The prefix keeps them apart from those of the author and the C library.
const NAMES: [(&str, &str); 11] = [
    ("inquisitor:instrument/context@1.0.0", "wit_context"),
    ("inquisitor:instrument/instrument@1.0.0", "wit_instrument"),
    ("inquisitor:instrument/metadata@1.0.0", "wit_metadata"),
    ("inquisitor:instrument/state@1.0.0", "wit_state"),
    ("inquisitor:instrument/substrate@1.0.0", "wit_substrate"),
    ("inquisitor:instrument/types@1.0.0", "wit_types"),
    ("wasi:http/outgoing-handler@0.2.0", "wit_handler"),
    ("wasi:http/types@0.2.0", "wit_http"),
    ("wasi:io/error@0.2.0", "wit_error"),
    ("wasi:io/poll@0.2.0", "wit_poll"),
    ("wasi:io/streams@0.2.0", "wit_streams"),
];

/// The generated files, beside the header `wit.h`.
pub(super) struct Generated {
    pub(super) source: PathBuf,
    /// The folder with the component's imports and exports, for the linker.
    pub(super) wit: PathBuf,
}

pub(super) fn generate(work: &Path) -> Result<Generated, Error> {
    let wit = work.join("wit");
    write_if_changed(&wit.join("world.wit"), WORLD.as_bytes())?;
    for (folder, files) in [("deps", python::WASI), ("deps/instrument", python::WIT)] {
        for (name, text) in files {
            write_if_changed(&wit.join(folder).join(name), text.as_bytes())?;
        }
    }
    let options = Opts {
        autodrop_borrows: Enabled::Yes,
        // Our copy of WASI has only what we use. The linker can add it to the C library's whole copy, but not the reverse.
        no_object_file: true,
        rename: NAMES.map(|(interface, name)| (interface.to_owned(), name.to_owned())).to_vec(),
        ..Opts::default()
    };
    let mut resolve = Resolve::default();
    let mut files = Files::default();
    resolve
        .push_dir(&wit)
        .and_then(|(package, _)| resolve.select_world(&[package], None))
        .and_then(|world| options.build().generate(&mut resolve, world, &mut files))
        .map_err(|error| {
            Error::io("generate bindings in", work, std::io::Error::other(format!("{error:#}")))
        })?;
    for (name, bytes) in files.iter() {
        write_if_changed(&work.join(name), bytes)?;
    }
    Ok(Generated { source: work.join("wit.c"), wit })
}
