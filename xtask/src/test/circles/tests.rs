use tempfile::TempDir;

use super::{Sources, describe_circle};

/// A crate in a temporary folder.
struct Sample(TempDir);

impl Sample {
    /// A crate in which `high` imports `low`. It has a circle as soon as `low` imports `high`.
    fn new() -> Self {
        Self(TempDir::new().unwrap())
            .with("lib.rs", "mod high; mod low;")
            .with("high.rs", "use crate::low::Low; pub struct High;")
            .with("low.rs", "pub struct Low;")
    }

    /// The same two modules, as children of `outer`.
    fn nested() -> Self {
        Self(TempDir::new().unwrap())
            .with("lib.rs", "mod outer;")
            .with("outer/mod.rs", "mod high; mod low;")
            .with("outer/high.rs", "use super::low::Low; pub struct High;")
            .with("outer/low.rs", "pub struct Low;")
    }

    fn with(self, file: &str, text: &str) -> Self {
        let file = self.0.path().join("src").join(file);
        std::fs::create_dir_all(file.parent().unwrap()).unwrap();
        std::fs::write(file, text).unwrap();
        self
    }

    fn check(&self) -> anyhow::Result<Option<String>> {
        Ok(describe_circle(self.0.path(), "sample", &Sources::read(&self.0.path().join("src/lib.rs"))?))
    }

    fn has_circle(&self) -> bool {
        self.check().unwrap().is_some()
    }
}

#[test]
fn imports_in_one_direction_are_no_circle() {
    assert!(!Sample::new().has_circle());
    assert!(!Sample::nested().has_circle());
}

#[test]
fn a_circle_is_found_through_each_way_of_importing() {
    for low in [
        "use crate::high::High;",
        "use crate::high;",
        "use crate::high::*;",
        "use crate::*;",
        "use crate::r#high::High as Other;",
        "pub use crate::{low::Low, high::{self, High},};",
        "use {std::fmt, crate::high::High};",
        "use super::high::High;",
        "mod inner { use super::super::high::High; }",
        "mod inner { use super::{super::high::High}; }",
        "fn f() { use crate::high::High; }",
        "fn f(high: Option<crate::high::High>) {}",
        "fn f() { super::high::make::<u8>(); }",
        "fn f() { <crate::low::Low as crate::high::Trait>::f(); }",
        r#"fn f() { println!("{}", crate::high::NAME); }"#,
        "macro_rules! make { ($name:ident) => { $crate::high::$name }; }",
        "struct Options { #[arg(value_parser = crate::high::parse)] size: u8 }",
    ] {
        assert!(Sample::new().with("low.rs", low).has_circle(), "{low}");
    }
}

#[test]
fn a_name_that_the_root_reexports_belongs_to_its_module() {
    for reexport in [
        "pub use high::High;",
        "pub use self::high::{High, Other};",
        "pub use crate::high::Other as High;",
        "pub use high::*;",
        "use high::High;",
    ] {
        let sample = Sample::new().with("lib.rs", &format!("mod high; mod low; {reexport}"));
        assert!(sample.with("low.rs", "use crate::High;").has_circle(), "{reexport}");
    }
}

#[test]
fn other_names_of_the_root_belong_to_no_module() {
    for item in [
        "pub struct High(high::High);",
        "pub struct High; pub use high::*;",
        "pub use other_crate::High;",
        "pub struct High; fn f() { use high::High; }",
    ] {
        let sample = Sample::new().with("lib.rs", &format!("mod high; mod low; {item}"));
        assert!(!sample.with("low.rs", "use crate::High;").has_circle(), "{item}");
    }
}

#[test]
fn the_files_of_submodules_count_for_their_top_level_module() {
    for file in ["low/inner.rs", "low/inner/mod.rs"] {
        let sample = Sample::new().with("low.rs", "mod inner;");
        assert!(sample.with(file, "use super::super::high::High;").has_circle(), "{file}");
    }
    let sample = Sample::new().with("low.rs", r#"#[path = "elsewhere.rs"] pub(crate) mod inner;"#);
    assert!(sample.with("elsewhere.rs", "use crate::high::High;").has_circle());
}

#[test]
fn a_submodule_with_the_name_of_a_top_level_module_is_another_module() {
    let low = "mod high {} mod inner { use super::high::High; }";
    assert!(!Sample::new().with("low.rs", low).has_circle());
}

#[test]
fn a_circle_of_nested_modules_is_found() {
    for low in [
        "use super::high::High;",
        "use crate::outer::high::High;",
        "use super::*;",
        "fn f() { super::high::make(); }",
        "mod inner { use super::super::high::High; }",
    ] {
        assert!(Sample::nested().with("outer/low.rs", low).has_circle(), "{low}");
    }
}

#[test]
fn the_error_names_nested_modules_by_their_paths() {
    let low = "mod a { use super::b::B; } mod b { use super::a::A; }";
    let expected = "\
the modules of `sample` import each other in a circle: outer::low::a -> outer::low::b -> outer::low::a
  outer::low::a -> outer::low::b: src/outer/low.rs imports `crate::outer::low::b::B`
  outer::low::b -> outer::low::a: src/outer/low.rs imports `crate::outer::low::a::A`";
    assert_eq!(Sample::nested().with("outer/low.rs", low).check().unwrap().unwrap(), expected);
}

#[test]
fn a_name_that_an_ancestor_reexports_belongs_to_its_module() {
    for (in_root, in_outer, low) in [
        ("", "pub use high::High;", "use super::High;"),
        ("", "use self::high::*;", "use super::High;"),
        ("", "use crate::outer::high::High as Other;", "use crate::outer::Other;"),
        ("pub use outer::High;", "pub use high::High;", "use crate::High;"),
        ("pub use outer::*;", "pub use high::*;", "use crate::High;"),
        ("pub use outer::high::High;", "", "use crate::High;"),
    ] {
        let sample = Sample::nested()
            .with("lib.rs", &format!("mod outer; {in_root}"))
            .with("outer/mod.rs", &format!("mod high; mod low; {in_outer}"))
            .with("outer/low.rs", low);
        assert!(sample.has_circle(), "{in_root} {in_outer} {low}");
    }
}

#[test]
fn a_parent_and_its_children_may_use_each_other() {
    let sample = Sample::nested()
        .with("outer/mod.rs", "mod high; mod low; use self::high::High; pub struct Outer(High, low::Low);")
        .with("outer/low.rs", "use super::Outer; pub struct Low; impl Outer {}");
    assert!(!sample.has_circle());
}

#[test]
fn a_visibility_is_no_import_of_a_function_with_the_name_of_the_parent() {
    let sample = Sample::nested()
        .with("lib.rs", "mod outer; pub use outer::high::outer;")
        .with("outer/low.rs", "pub(super) struct Low;");
    assert!(!sample.has_circle());
}

#[test]
fn comments_and_strings_do_not_count() {
    for low in [
        "// use crate::high::High;",
        "/* /* nested */ use crate::high::High; */",
        "//! See [`crate::high`].",
        "/// See [`crate::high::High`].\nstruct Low;",
        r#"const TEXT: &str = "use crate::high::High;";"#,
        r##"const TEXT: &str = r#"" crate::high::High"#;"##,
    ] {
        assert!(!Sample::new().with("low.rs", low).has_circle(), "{low}");
    }
}

/// Test code that imports `high`. `NEXT` marks a place after it where a path can be written.
const TEST_CODE: [&str; 10] = [
    "#[cfg(test)] use crate::{high::High}; type T = NEXT;",
    "#[cfg(test)] mod tests { use crate::high::High; } type T = NEXT;",
    "#[cfg(all(unix, test))] use crate::high::High; type T = NEXT;",
    "#[cfg(test)] #[inline] pub(crate) const fn f<A, B>() where A: Eq, B: crate::high::Trait {} type T = NEXT;",
    "#[derive(crate::high::Derived)] #[cfg(test)] struct Sample; type T = NEXT;",
    "#[cfg(test)] const PAIR: u8 = Low {}.add(crate::high::High); type T = NEXT;",
    "struct Low { #[cfg(test)] first: Map<u8, crate::high::High>, second: NEXT }",
    "fn f() { #[cfg(test)] crate::high::call(); NEXT; }",
    "fn f() { match low { #[cfg(test)] Low { .. } => crate::high::call(), _ => NEXT } }",
    "mod inner { #![cfg(test)] use crate::high::High; } type T = NEXT;",
];

#[test]
fn test_code_does_not_count() {
    for low in TEST_CODE {
        assert!(!Sample::new().with("low.rs", low).has_circle(), "{low}");
    }
}

#[test]
fn the_code_after_test_code_counts() {
    for low in TEST_CODE {
        let low = low.replace("NEXT", "crate::high::High");
        assert!(Sample::new().with("low.rs", &low).has_circle(), "{low}");
    }
}

#[test]
fn code_that_is_also_compiled_outside_of_tests_counts() {
    for condition in ["not(test)", "any(test, unix)", r#"feature = "test""#] {
        let low = format!("#[cfg({condition})] use crate::high::High;");
        assert!(Sample::new().with("low.rs", &low).has_circle(), "{low}");
    }
}

#[test]
fn the_attribute_makes_a_file_test_code_and_its_name_does_not() {
    let import = "use crate::high::High;";
    let fixtures = Sample::new().with("low.rs", "#[cfg(test)] mod fixtures;").with("low/fixtures.rs", import);
    assert!(!fixtures.has_circle());
    let tests = Sample::new().with("low.rs", "mod tests;").with("low/tests.rs", import);
    assert!(tests.has_circle());
}

#[test]
fn the_error_names_the_crate_and_each_step_of_the_shortest_circle() {
    let sample = Sample::new()
        .with("lib.rs", "mod a; mod b; mod c; mod d; pub use b::B;")
        .with("a.rs", "use crate::B;")
        .with("b.rs", "use crate::c::C;")
        .with("c.rs", "use crate::d::D;")
        .with("d.rs", "use crate::{B, a::A};");
    let expected = "the modules of `sample` import each other in a circle: b -> c -> d -> b
  b -> c: src/b.rs imports `crate::c::C`
  c -> d: src/c.rs imports `crate::d::D`
  d -> b: src/d.rs imports `crate::B`";
    assert_eq!(sample.check().unwrap().unwrap(), expected);
}

#[test]
fn a_file_that_cannot_be_read_is_an_error() {
    let unbalanced = Sample::new().with("low.rs", "fn f() {").check().unwrap_err();
    assert!(unbalanced.to_string().contains("low.rs is not valid Rust"), "{unbalanced}");
    let missing = Sample::new().with("low.rs", "mod missing;").check().unwrap_err();
    assert!(missing.to_string().contains("missing"), "{missing}");
}
