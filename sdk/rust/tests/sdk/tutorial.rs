//! The files of the tutorial do what the manual says, and the manual shows exactly these files.

// The instrument with its tests. It is included, not a module, because it is formatted as in a crate without rustfmt.toml.
include!("../../../../examples/dust-sensor/lib.rs");

mod power_meter {
    include!("../../tutorial/power_meter.rs");
}

#[test]
fn the_manual_shows_the_files_as_they_are() {
    let files = [
        ("tutorials/rust-plugin.md", "rust", include_str!("../../../../examples/dust-sensor/lib.rs")),
        ("tutorials/rust-plugin.md", "rust", include_str!("../../../../examples/dust-sensor/simulator.rs")),
        ("tutorials/rust-plugin.md", "yaml", include_str!("../../../../examples/dust-sensor/inquiry.yaml")),
        ("reference/rust-sdk.md", "rust", include_str!("../../tutorial/power_meter.rs")),
    ];
    for (page, language, file) in files {
        let text =
            std::fs::read_to_string(format!("{}/../../docs/{page}", env!("CARGO_MANIFEST_DIR"))).unwrap();
        assert!(
            text.contains(&format!("```{language}\n{file}```\n")),
            "docs/{page} lacks the {language} file of the tutorial, or shows another one"
        );
    }
}
