//! The traits that map a Rust type to its representation in a manifest. `#[derive(Declared)]` implements
//! them, and the module documentation of [`crate::spec`] explains how to use the derive.
//!
//! Reading a value reports no mistakes and ignores constraints, because [`crate::check`] reports every
//! mistake. Reading recovers as much as possible, so that even an invalid manifest can be compiled and
//! checked further.

mod collections;
mod kind;
mod scalars;

use std::collections::BTreeMap;

pub(crate) use inquisitor_manifest_derive::Declared;

pub(crate) use self::collections::*;
pub(crate) use self::kind::*;
pub(crate) use self::scalars::*;
pub(crate) use crate::shape::{Field, Form, Forms, Object, Others, Shape, Tagged, TextRule, Words};
// These are re-exported so that the generated code needs no module other than this one.
pub(crate) use crate::path::Key;
pub(crate) use crate::tree::At;

/// Returns the shape of a field whose value has this kind. The parameter `T` lets the Rust compiler check
/// that the kind produces the field's type.
pub(crate) fn shape_of<T>(kind: &impl ValueKind<Value = T>) -> Shape {
    kind.shape()
}

/// The value of a field; `None` if it is missing or unreadable.
pub(crate) fn read_field<T>(object: At<'_>, key: Key, kind: &impl ValueKind<Value = T>) -> Option<T> {
    kind.read(object.get(key)?)
}

/// Reads the fields of an object that the type `Owner` does not declare.
pub(crate) fn read_rest<Owner: DeclaredObject, T: Declared>(object: At<'_>) -> BTreeMap<String, T> {
    let owner = Owner::object();
    let mut rest = BTreeMap::new();
    for entry in object.entries() {
        if owner.field(entry.key_text()).is_none()
            && let Some(value) = T::read(entry)
        {
            rest.insert(entry.key_text().to_owned(), value);
        }
    }
    rest
}

#[cfg(test)]
mod tests {
    use inquisitor_values::TimeSpan;

    use super::*;
    use crate::check::Checker;
    use crate::diagnostic::Diagnostics;
    use crate::path::Path;
    use crate::source::Source;
    use crate::tree::Document;
    use crate::yaml;

    /// A shift.
    #[derive(Debug, PartialEq, Declared)]
    struct Shift {
        /// Who is
        /// on duty.
        ///
        /// Authors do not see this paragraph.
        #[field(value = TextRule::Name)]
        person: String,
        /// How long.
        #[field(name = "for", value = duration_at_least(TimeSpan::from_nanos(1000)))]
        length: Option<TimeSpan>,
        /// How often.
        #[field(value = integer(1..=7), default = 5)]
        days: u32,
    }

    /// Checks and reads `text`. Returns the value and one string for each mistake. That string is the
    /// mistake's help text, or its message if it has no help.
    fn check_and_read(text: &str) -> (Option<Shift>, Vec<String>) {
        let source = Source::new("shift.yaml", text);
        let mut diagnostics = Diagnostics::default();
        let tree = yaml::read(&source, &mut diagnostics).unwrap();
        let root = Document { source: &source, tree: &tree }.root().unwrap();
        Checker { diagnostics: &mut diagnostics }.check(root, &Path::Root, &Shift::shape());
        let mistakes = diagnostics.iter().map(|one| one.help.as_ref().unwrap_or(&one.message).clone());
        (Shift::read(root), mistakes.collect())
    }

    #[test]
    fn one_declaration_reads_a_field_and_gives_its_default() {
        let shift = Shift { person: "Ada".to_owned(), length: Some(TimeSpan::from_secs(2)), days: 5 };
        assert_eq!(check_and_read("{ person: Ada, for: 2s }"), (Some(shift), Vec::new()));
    }

    #[test]
    fn one_declaration_reports_all_mistakes() {
        let (shift, mistakes) = check_and_read("{ for: 1ns, days: 8, colour: red }");
        assert_eq!(shift, None);
        assert_eq!(
            mistakes,
            [
                "at least 1000ns",
                "8 is not a whole number from 1 to 7",
                "known are person, for and days",
                "add `person`: Who is on duty.",
            ]
        );
    }
}
