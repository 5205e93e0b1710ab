//! Reads names, doc comments and the settings in attributes.

use syn::ext::IdentExt;
use syn::meta::ParseNestedMeta;
use syn::{Attribute, Error, Expr, ExprLit, Ident, Lit, Meta, Result};

/// The name of a field's constant: `MAX_GAP` for `max_gap`.
pub(crate) fn constant_name(field: &Ident) -> Ident {
    Ident::new(&field.unraw().to_string().to_uppercase(), field.span())
}

/// Converts a camel-case name to lower-case words joined by `separator`. For example, `TimeSeries` becomes
/// `time_series`.
pub(crate) fn separated(name: &Ident, separator: char) -> String {
    let mut words = String::new();
    for letter in name.to_string().chars() {
        if letter.is_uppercase() && !words.is_empty() {
            words.push(separator);
        }
        words.push(letter.to_ascii_lowercase());
    }
    words
}

/// The first paragraph of the doc comment of `owner`, as one line.
pub(crate) fn description(owner: &Ident, attributes: &[Attribute]) -> Result<String> {
    let mut lines = Vec::new();
    for attribute in attributes {
        if let Meta::NameValue(pair) = &attribute.meta
            && pair.path.is_ident("doc")
            && let Expr::Lit(ExprLit { lit: Lit::Str(text), .. }) = &pair.value
        {
            let line = text.value().trim().to_owned();
            if line.is_empty() {
                break;
            }
            lines.push(line);
        }
    }
    if lines.is_empty() {
        return Err(Error::new_spanned(
            owner,
            "add a doc comment, which describes this to authors of manifests",
        ));
    }
    Ok(lines.join(" "))
}

/// Calls `each` for every setting in the attributes named `name`. For example, `default` is a setting in
/// `#[field(default)]`.
pub(crate) fn for_each_setting(
    attributes: &[Attribute],
    name: &str,
    mut each: impl FnMut(&str, &ParseNestedMeta<'_>) -> Result<()>,
) -> Result<()> {
    for attribute in attributes.iter().filter(|attribute| attribute.path().is_ident(name)) {
        attribute.parse_nested_meta(|setting| each(&setting.path.require_ident()?.to_string(), &setting))?;
    }
    Ok(())
}

/// The names in a setting such as `one_of(min, max)`.
pub(crate) fn listed_names(setting: &ParseNestedMeta<'_>) -> Result<Vec<Ident>> {
    let mut names = Vec::new();
    setting.parse_nested_meta(|name| {
        names.push(name.path.require_ident()?.clone());
        Ok(())
    })?;
    Ok(names)
}
