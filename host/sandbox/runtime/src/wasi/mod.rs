//! Implements all of WASI 0.2, interface by interface. A component may import any interface, regardless of
//! its grants. An interface that was not granted is empty or refuses each call, and the host records what was
//! refused.

mod answers;
mod cli;
mod clocks;
mod connect;
mod cookies;
mod datagrams;
mod link;
mod lookup;
mod paths;
mod random;
mod serial;
mod sockets;
mod tap;
mod tls;

use wasmtime_wasi::{WasiCtxView, WasiView};
use wasmtime_wasi_http::{WasiHttpCtxView, WasiHttpView};

pub(crate) use self::link::link;
pub(crate) use self::sockets::address_of;
use crate::guest::Guest;
use crate::version::serves;

/// The WASI 0.2 interfaces that the host provides.
const INTERFACES: [&str; 29] = [
    "wasi:cli/environment",
    "wasi:cli/exit",
    "wasi:cli/stderr",
    "wasi:cli/stdin",
    "wasi:cli/stdout",
    "wasi:cli/terminal-input",
    "wasi:cli/terminal-output",
    "wasi:cli/terminal-stderr",
    "wasi:cli/terminal-stdin",
    "wasi:cli/terminal-stdout",
    "wasi:clocks/monotonic-clock",
    "wasi:clocks/wall-clock",
    "wasi:filesystem/preopens",
    "wasi:filesystem/types",
    "wasi:http/outgoing-handler",
    "wasi:http/types",
    "wasi:io/error",
    "wasi:io/poll",
    "wasi:io/streams",
    "wasi:random/insecure",
    "wasi:random/insecure-seed",
    "wasi:random/random",
    "wasi:sockets/instance-network",
    "wasi:sockets/ip-name-lookup",
    "wasi:sockets/network",
    "wasi:sockets/tcp",
    "wasi:sockets/tcp-create-socket",
    "wasi:sockets/udp",
    "wasi:sockets/udp-create-socket",
];

/// Returns the names of all WASI interfaces that the host provides, each with the lowest version that
/// toolchains request.
pub(crate) fn interfaces() -> impl Iterator<Item = String> {
    INTERFACES.iter().map(|interface| format!("{interface}@0.2.0"))
}

/// Returns whether `import` is one of the WASI 0.2 interfaces that the host provides.
pub(crate) fn provides(import: &str) -> bool {
    INTERFACES.iter().any(|interface| serves(import, interface, (0, 2)))
}

/// Returns whether an import belongs to WASI 0.3, which the synchronous plugin contract cannot support.
pub(crate) fn is_wasi_03(import: &str) -> bool {
    import.starts_with("wasi:")
        && import
            .split_once('@')
            .and_then(|(_, version)| semver::Version::parse(version).ok())
            .is_some_and(|version| (version.major, version.minor) == (0, 3))
}

impl WasiView for Guest {
    fn ctx(&mut self) -> WasiCtxView<'_> {
        WasiCtxView { ctx: self.wasi.context(), table: &mut self.table }
    }
}

impl WasiHttpView for Guest {
    fn http(&mut self) -> WasiHttpCtxView<'_> {
        WasiHttpCtxView { hooks: &mut self.wasi.http_gate, table: &mut self.table, ctx: &mut self.wasi.http }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_of_wasi() {
        for known in
            ["wasi:io/poll@0.2.0", "wasi:sockets/udp@0.2.9", "wasi:http/types@0.2.10", "wasi:cli/exit@0.2.12"]
        {
            assert!(provides(known), "{known}");
        }
        for unknown in ["wasi:io/poll@0.3.0", "wasi:io/polls@0.2.0", "wasi:nn/graph@0.2.0", "wasi:io/poll"] {
            assert!(!provides(unknown), "{unknown}");
        }
        assert!(is_wasi_03("wasi:cli/environment@0.3.0"));
        assert!(!is_wasi_03("wasi:cli/environment@0.2.3"));
        assert!(!is_wasi_03("acme:cli/environment@0.3.0"));
    }
}
