//! `#[derive(Declared)]`, which makes a Rust type a part of the manifest's format.
//!
//! The generated code names items of the module `declare` of `inquisitor-manifest`, so it compiles only in that crate.

mod enums;
mod field;
mod object;
mod syntax;

use proc_macro2::TokenStream;
use syn::{Data, DeriveInput, Error, Result, parse_macro_input};

/// Generates three things for a type: the shape that the checker and the JSON Schema use, the code that reads
/// a value, and a constant for each field. Other code uses such a constant, for example
/// `Requirement::MAX_GAP`, to find the field in the manifest's text.
///
/// The first paragraph of a doc comment describes an object or a field to the author of a manifest.
///
/// # Structs
///
/// A struct is an object. It may have `#[object(…)]`:
///
/// | setting | meaning |
/// |---|---|
/// | `name = "test"` | Its name in the JSON Schema. The default is the struct's name in kebab case. |
/// | `one_of(min, max)` | At least one of these fields must be given. |
///
/// A field is optional if it is an `Option` or has a `default`. Otherwise it is required, and an object that
/// lacks it is left out of the partial manifest (the part of an invalid manifest that could be read). A field
/// may have `#[field(…)]`:
///
/// | setting | meaning |
/// |---|---|
/// | `value = duration()` | The kind of value, with its constraints. The default is the declaration of the field's type. |
/// | `default`, `default = 2.0` | The value if the field is missing or unreadable. |
/// | `placeholder`, `placeholder = …` | Like `default`, but the field is required. The object stays in the partial manifest, so that its other mistakes are found. |
/// | `name = "type"` | Its name in a manifest, if that is not its name in Rust. |
/// | `about = "…"` | Its description, if the doc comment must say something else. |
/// | `after = other` | Messages list it after that field. The order of the struct itself is that of stored plans. |
/// | `flatten`, `flatten = Written` | The fields of its type stand in this object. `Written` is converted with `Into`. |
/// | `rest = Value` | A map of all fields that have other names. |
/// | `skip` | A manifest cannot write it. It gets the default of its type. |
///
/// # Enums
///
/// An enum has one of three attributes. In each, `what` names the enum in messages.
///
/// - `#[words(what = "method")]`: each variant is a word in snake case. With `unsupported`, any other word is
///   reported as a feature that this host does not support. A variant may have `#[word(name = "…")]`, or
///   `#[word(refused)]` if no manifest may use it.
/// - `#[tagged(what = "source type", about = "…")]`: each variant is an object, and its field `type` holds the variant's
///   name. `about` describes that field, whose constant is `TAG`. A variant may have `#[object(skip)]`, or
///   `#[object(from = Written)]` if it is written as that struct.
/// - `#[forms(what = "an axiom", precedence(B, A))]`: each variant is an object, which is recognized by its
///   fields with `#[field(sign)]`. Such a field is called a sign. An object with the signs of several
///   variants is a mistake. The partial manifest then uses whichever of these variants comes first in
///   `precedence`, or the last variant listed if no sign can be read.
#[proc_macro_derive(Declared, attributes(object, field, words, word, tagged, forms))]
pub fn derive_declared(input: proc_macro::TokenStream) -> proc_macro::TokenStream {
    let input = parse_macro_input!(input as DeriveInput);
    expand(&input).unwrap_or_else(Error::into_compile_error).into()
}

fn expand(input: &DeriveInput) -> Result<TokenStream> {
    match &input.data {
        Data::Struct(data) => object::expand_struct(input, data),
        Data::Enum(data) => enums::expand_enum(input, data),
        Data::Union(_) => Err(Error::new_spanned(&input.ident, "only a struct or an enum can be declared")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wrong_declaration_is_refused_with_its_reason() {
        for (declaration, reason) in [
            ("/** A. */ struct A { b: bool }", "doc comment"),
            ("/** A. */ struct A { /** B. */ #[field(defualt)] b: bool }", "unknown setting"),
            ("/** A. */ struct A { /** B. */ #[field(default, placeholder)] b: bool }", "only one of"),
            ("/** A. */ struct A { #[field(flatten, name = \"c\")] b: B }", "no other setting"),
            ("/** A. */ struct A { /** B. */ #[field(after = c)] b: bool }", "no other field"),
            ("/** A. */ struct A { /** B. */ #[field(sign)] b: bool }", "`sign`"),
            ("enum A { B }", "`words`, `tagged` or `forms`"),
            (
                "#[forms(what = \"a\")] enum A { /** B. */ B { /** C. */ #[field(sign)] c: bool } }",
                "`precedence`",
            ),
        ] {
            let error = expand(&syn::parse_str(declaration).unwrap()).unwrap_err().to_string();
            assert!(error.contains(reason), "{declaration}: {error}");
        }
    }
}
