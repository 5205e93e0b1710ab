//! The Rust SDK, embedded in this program, so that a new project does not depend on this repository.

/// The SDK's sources and the contract. Their paths are the same in this repository and in a project.
pub const SDK: &[(&str, &str)] = files!("../../../":
    "sdk/rust/src/about.rs"
    "sdk/rust/src/accuracy.rs"
    "sdk/rust/src/change.rs"
    "sdk/rust/src/channel.rs"
    "sdk/rust/src/code.rs"
    "sdk/rust/src/context.rs"
    "sdk/rust/src/device_value.rs"
    "sdk/rust/src/duration.rs"
    "sdk/rust/src/error.rs"
    "sdk/rust/src/guest/convert.rs"
    "sdk/rust/src/guest/exports.rs"
    "sdk/rust/src/guest/http.rs"
    "sdk/rust/src/guest/mod.rs"
    "sdk/rust/src/guest/sandbox.rs"
    "sdk/rust/src/guest/sockets.rs"
    "sdk/rust/src/guest/tcp.rs"
    "sdk/rust/src/guest/udp.rs"
    "sdk/rust/src/guest/waiting.rs"
    "sdk/rust/src/host.rs"
    "sdk/rust/src/http.rs"
    "sdk/rust/src/http_message.rs"
    "sdk/rust/src/instrument.rs"
    "sdk/rust/src/lib.rs"
    "sdk/rust/src/listing.rs"
    "sdk/rust/src/logging.rs"
    "sdk/rust/src/meaning.rs"
    "sdk/rust/src/observation.rs"
    "sdk/rust/src/observation/salvage.rs"
    "sdk/rust/src/parameters.rs"
    "sdk/rust/src/poll.rs"
    "sdk/rust/src/profile.rs"
    "sdk/rust/src/random.rs"
    "sdk/rust/src/reading.rs"
    "sdk/rust/src/rows.rs"
    "sdk/rust/src/series_builder.rs"
    "sdk/rust/src/substrate.rs"
    "sdk/rust/src/tcp.rs"
    "sdk/rust/src/tcp/io_adapter.rs"
    "sdk/rust/src/tcp/listener.rs"
    "sdk/rust/src/testing/clock.rs"
    "sdk/rust/src/testing/columns.rs"
    "sdk/rust/src/testing/damage.rs"
    "sdk/rust/src/testing/fake.rs"
    "sdk/rust/src/testing/logger.rs"
    "sdk/rust/src/testing/mod.rs"
    "sdk/rust/src/testing/network.rs"
    "sdk/rust/src/udp.rs"
    "wit/1.0.0/context.wit"
    "wit/1.0.0/instrument.wit"
    "wit/1.0.0/state.wit"
    "wit/1.0.0/substrate.wit"
    "wit/1.0.0/types.wit"
    "wit/input-1.0.0/input.wit"
);

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    #[test]
    fn no_file_is_forgotten() {
        let repository = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
        let mut folders = vec![
            repository.join("sdk/rust/src"),
            repository.join("wit/1.0.0"),
            repository.join("wit/input-1.0.0"),
        ];
        while let Some(folder) = folders.pop() {
            for entry in std::fs::read_dir(folder).unwrap() {
                let path = entry.unwrap().path();
                let name = path.strip_prefix(&repository).unwrap().to_str().unwrap().replace('\\', "/");
                if path.is_dir() {
                    folders.push(path);
                } else if !name.ends_with("tests.rs") {
                    assert!(SDK.iter().any(|(known, _)| *known == name), "{name}");
                }
            }
        }
    }
}
