//! The files of new projects.

/// The first folder is a language, a template, or both. A `+` joins languages. The ending `.template` keeps tools from reading the files as code.
const ALL: &[(&str, &str)] = files!("../../templates/":
    "c+python-device/simulator.py.template"
    "c-device/plugin.toml.template"
    "c-device/probe.c.template"
    "c-device/tests/nonsense.yaml.template"
    "c-table/plugin.toml.template"
    "c-table/probe.c.template"
    "c-table/tests/mean.yaml.template"
    "c/gitignore.template"
    "device/README.md.template"
    "device/inquiry.yaml.template"
    "device/tests/bench.yaml.template"
    "python-device/probe.py.template"
    "python-device/pyproject.toml.template"
    "python-device/tests/test_probe.py.template"
    "python-table/probe.py.template"
    "python-table/pyproject.toml.template"
    "python-table/tests/test_probe.py.template"
    "python/gitignore.template"
    "rust-device/examples/simulator.rs.template"
    "rust-device/src/lib.rs.template"
    "rust-table/src/lib.rs.template"
    "rust/Cargo.toml.template"
    "rust/gitignore.template"
    "table/README.md.template"
    "typescript-device/probe.ts.template"
    "typescript-device/simulator.mjs.template"
    "typescript-device/tests/probe.test.ts.template"
    "typescript-table/probe.ts.template"
    "typescript-table/tests/probe.test.ts.template"
    "typescript/gitignore.template"
    "typescript/package.json.template"
    "typescript/tsconfig.json.template"
);

/// The paths and the texts of a project, with their placeholders such as `{{name}}`.
pub fn template(language: &str, template: &str) -> Vec<(String, &'static str)> {
    let own = |(path, text): &(&str, &'static str)| {
        let fits = |words: &str| words.split('+').any(|word| [language, template].contains(&word));
        let (_, path) = path.split_once('/').filter(|(folder, _)| folder.split('-').all(fits))?;
        Some((path.trim_end_matches(".template").replace("gitignore", ".gitignore"), *text))
    };
    ALL.iter().filter_map(own).collect()
}
