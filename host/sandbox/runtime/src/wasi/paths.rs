//! Links the functions of a folder that take paths, and checks those paths first.
//!
//! wasmtime keeps a path beneath its folder by opening one name after the other. On Windows, it takes the second name
//! of `sub/C:secret` for a drive, and opens that file in the host's current folder.

use std::path::{Component, Path};

use inquisitor_os::path::is_reserved;
use wasmtime_wasi::filesystem::WasiFilesystemView as _;
use wasmtime_wasi::p2::FsResult;
use wasmtime_wasi::p2::bindings::filesystem::types::{ErrorCode, HostDescriptor};

use crate::linking::Interface;

/// Links each function, with a check of the arguments that follow `checks`.
macro_rules! checked_functions {
    ($interface:ident, $($call:ident($($argument:ident),*) checks ($($path:ident),+),)*) => {$(
        $interface.async_function(("[method]descriptor.", stringify!($call)), |value| (value,), |guest, ($($argument,)*)| {
            Box::pin(async move {
                $(let $path = checked($path)?;)+
                HostDescriptor::$call(&mut guest.filesystem(), $($argument),*).await
            })
        })?;
    )*};
}

pub(super) fn link(types: &mut Interface<'_>) -> wasmtime::Result<()> {
    checked_functions! { types,
        create_directory_at(this, path) checks (path),
        link_at(this, flags, path, folder, link) checks (path, link),
        metadata_hash_at(this, flags, path) checks (path),
        open_at(this, flags, path, how, access) checks (path),
        readlink_at(this, path) checks (path),
        remove_directory_at(this, path) checks (path),
        rename_at(this, path, folder, name) checks (path, name),
        set_times_at(this, flags, path, accessed, modified) checks (path),
        stat_at(this, flags, path) checks (path),
        symlink_at(this, target, link) checks (target, link),
        unlink_file_at(this, path) checks (path),
    }
    Ok(())
}

fn checked(path: String) -> FsResult<String> {
    for component in Path::new(&path).components() {
        let is_refused = match component {
            Component::Prefix(_) => true,
            Component::Normal(name) => is_reserved(name),
            Component::RootDir | Component::CurDir | Component::ParentDir => false,
        };
        if is_refused {
            return Err(ErrorCode::NotPermitted.into());
        }
    }
    Ok(path)
}
