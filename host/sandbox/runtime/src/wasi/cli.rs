//! Implements `wasi:cli`. The environment, the arguments and standard input are empty. Output becomes log
//! lines, and `exit` ends the call.

use bytes::Bytes;
use inquisitor_folder::confine::FolderGrant;
use inquisitor_model::call::LogLevel;
use wasmtime::component::Resource;
use wasmtime_wasi::filesystem::{Descriptor, Dir, OpenMode};
use wasmtime_wasi::p2::bindings::cli::{environment, exit, stderr, stdin, stdout};
use wasmtime_wasi::p2::bindings::filesystem::preopens;
use wasmtime_wasi::p2::pipe::ClosedInputStream;
use wasmtime_wasi::p2::{DynInputStream, DynOutputStream, OutputStream, Pollable, StreamResult};
use wasmtime_wasi::{FsPerms, I32Exit};

use crate::guest::Guest;
use crate::logs::Lines;

/// The maximum number of bytes that a standard stream accepts in one write.
const PERMIT: usize = 64 << 10;

impl environment::Host for Guest {
    fn get_environment(&mut self) -> wasmtime::Result<Vec<(String, String)>> {
        Ok(Vec::new())
    }

    fn get_arguments(&mut self) -> wasmtime::Result<Vec<String>> {
        Ok(Vec::new())
    }

    fn initial_cwd(&mut self) -> wasmtime::Result<Option<String>> {
        Ok(None)
    }
}

impl exit::Host for Guest {
    fn exit(&mut self, status: Result<(), ()>) -> wasmtime::Result<()> {
        Err(I32Exit(i32::from(status.is_err())).into())
    }

    fn exit_with_code(&mut self, code: u8) -> wasmtime::Result<()> {
        Err(I32Exit(i32::from(code)).into())
    }
}

impl stdin::Host for Guest {
    fn get_stdin(&mut self) -> wasmtime::Result<Resource<DynInputStream>> {
        let stream: DynInputStream = Box::new(ClosedInputStream);
        Ok(self.table.push(stream)?)
    }
}

impl stdout::Host for Guest {
    fn get_stdout(&mut self) -> wasmtime::Result<Resource<DynOutputStream>> {
        self.lines(LogLevel::Info)
    }
}

impl stderr::Host for Guest {
    fn get_stderr(&mut self) -> wasmtime::Result<Resource<DynOutputStream>> {
        self.lines(LogLevel::Warn)
    }
}

impl Guest {
    fn lines(&mut self, level: LogLevel) -> wasmtime::Result<Resource<DynOutputStream>> {
        let stream: DynOutputStream = Box::new(LineStream(Lines::new(self.logs.clone(), level)));
        Ok(self.table.push(stream)?)
    }
}

impl preopens::Host for Guest {
    fn get_directories(&mut self) -> wasmtime::Result<Vec<(Resource<Descriptor>, String)>> {
        let mut granted = self.wasi.folders();
        granted.extend(Vec::from_iter(granted.iter().flat_map(FolderGrant::sensors)));
        let mut directories = Vec::with_capacity(granted.len());
        for FolderGrant { path, folder, read_only } in granted {
            let (perms, mode) = if read_only {
                (FsPerms::ReadOnly, OpenMode::READ)
            } else {
                (FsPerms::ReadWrite, OpenMode::READ | OpenMode::WRITE)
            };
            let directory = Dir::new(folder.descriptor()?, perms, mode, false);
            directories.push((self.table.push(Descriptor::Dir(directory))?, path));
        }
        Ok(directories)
    }
}

/// A standard output or error stream. It is always ready for writing. The log's limit bounds how much of the
/// output is kept.
struct LineStream(Lines);

impl OutputStream for LineStream {
    fn write(&mut self, bytes: Bytes) -> StreamResult<()> {
        self.0.write(&bytes);
        Ok(())
    }

    fn flush(&mut self) -> StreamResult<()> {
        Ok(())
    }

    fn check_write(&mut self) -> StreamResult<usize> {
        Ok(PERMIT)
    }
}

#[async_trait::async_trait]
impl Pollable for LineStream {
    async fn ready(&mut self) {}
}
