//! A *template* is a manifest with `sites`, which stands for one watch at each of those sites.
//!
//! Only the centre knows the sites. For each, it writes the site's values in place of `sites`, as the one target of the whole
//! manifest. That text is the manifest of the site's watch, so nothing after the parser knows of templates.

use std::collections::BTreeSet;

use inquisitor_values::LabelSelector;
use inquisitor_values::labels::SITE_LABEL;
use serde_json::Value;

use super::file::scalar_of;
use super::row::{Copier, Mistake, template};
use super::{entries_with_targets, with_values};
use crate::diagnostic::{Code, Diagnostic, Diagnostics, quote};
use crate::document::Layout;
use crate::placeholder;
use crate::source::{Source, Span};
use crate::spec::Manifest;
use crate::tree::{At, Document, Tree};
use crate::yaml::{self, MAX_NODES};

/// The value of `sites` that stands for every site.
const ALL: &str = "all";
/// The placeholders below these fields may be those of a message.
const WITH_MESSAGES: [&str; 3] = ["alarms", "notify", "reporting"];

/// A manifest for many sites.
#[derive(Debug, Clone)]
pub struct Template {
    /// The manifest's id.
    pub id: String,
    /// The tenant that the manifest names.
    pub tenant: Option<String>,
    /// The selector of the sites' labels, as text. The label `site` has a site's name.
    pub sites: String,
    /// That selector.
    pub selector: LabelSelector,
    /// The sites that the manifest lists by name.
    pub named: Vec<String>,
    text: String,
    /// The part of the text from the end of the key `sites` to the end of its value.
    replaced: Span,
    /// The values that each site must have.
    required: BTreeSet<String>,
    /// The values that are used if a site has them.
    optional: BTreeSet<String>,
}

impl Template {
    /// Returns `None` if the text is no template.
    ///
    /// # Errors
    /// A message for the author, if the template has no id or no usable `sites`.
    pub fn parse(text: &str) -> Result<Option<Self>, String> {
        if !text.contains(Manifest::SITES.name()) {
            return Ok(None);
        }
        let source = Source::new("", text);
        // Parsing the manifest reports these mistakes.
        let Some(tree) = yaml::read(&source, &mut Diagnostics::default()) else { return Ok(None) };
        let root = Document { source: &source, tree: &tree }.root();
        let Some(body) = root.and_then(|root| Layout::of(root).body(root)) else { return Ok(None) };
        let Some(field) = body.get(Manifest::SITES).filter(|field| !is_one_site(*field)) else {
            return Ok(None);
        };
        let at_field =
            |problem: String| format!("line {}: {problem}", source.position(field.key_span().start).line);
        let id = id_of(body).map_err(at_field)?;
        let named = Vec::from_iter(field.items().filter_map(At::written).map(str::to_owned));
        let sites = match field.text().map(str::trim) {
            Some(ALL) => SITE_LABEL.to_owned(),
            Some(selector) if !selector.is_empty() => selector.to_owned(),
            _ if !named.is_empty() && named.len() == field.items().len() => {
                format!("{SITE_LABEL} in ({})", named.join(","))
            }
            _ => {
                return Err(at_field(format!(
                    "`sites` must be `{ALL}`, a list of names such as `[north, south]`, or a selector such as `region=north`"
                )));
            }
        };
        let selector = sites.parse::<LabelSelector>().map_err(|error| at_field(error.to_string()))?;
        let replaced =
            replaced_part(field).ok_or_else(|| at_field("`sites` cannot be an alias".to_owned()))?;

        let mut required = BTreeSet::new();
        let mut optional = BTreeSet::new();
        for field in body.entries() {
            add_placeholders(
                field,
                if WITH_MESSAGES.contains(&field.key_text()) { &mut optional } else { &mut required },
            );
        }
        // An entry fills in the columns of its own targets.
        for column in
            entries_with_targets(body).flat_map(|(_, targets)| targets.items()).flat_map(At::entries)
        {
            required.remove(column.key_text());
            optional.remove(column.key_text());
        }
        Ok(Some(Self {
            id: id.to_owned(),
            tenant: body.get(Manifest::TENANT).and_then(At::written).map(str::to_owned),
            sites,
            selector,
            named,
            text: text.to_owned(),
            replaced,
            required,
            optional,
        }))
    }

    /// Returns the text as it was written.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Returns the id of the watch at a site.
    pub fn watch_at(&self, site: &str) -> String {
        Self::watch_id(&self.id, site)
    }

    /// Like [`Self::watch_at`], for the template with the id `template`.
    pub fn watch_id(template: &str, site: &str) -> String {
        format!("{template}-{site}")
    }

    /// Returns the manifest of the watch at a site. All lines keep their numbers.
    ///
    /// # Errors
    /// The name of a value that the site lacks.
    pub fn at_site<'v>(
        &self,
        site: &str,
        value_of: impl Fn(&str) -> Option<&'v str>,
    ) -> Result<String, &str> {
        let mut cells = vec![format!("{}: {}", Value::from(SITE_LABEL), Value::from(site))];
        for name in self.required.union(&self.optional).filter(|name| *name != SITE_LABEL) {
            match value_of(name) {
                Some(value) => cells.push(format!("{}: {}", Value::from(name.as_str()), scalar_of(value))),
                None if self.required.contains(name) => return Err(name),
                None => {}
            }
        }
        let Span { start, end } = self.replaced;
        let line_ends = "\n".repeat(self.text[start..end].matches('\n').count());
        Ok(format!("{}: {{{}}}{line_ends}{}", &self.text[..start], cells.join(", "), &self.text[end..]))
    }

    /// Moves the diagnostics of a text from [`Self::at_site`] to their places in the template. Those of a site's value point at
    /// `sites`.
    pub fn locate(&self, at_site: &str, diagnostics: &mut [Diagnostic]) {
        let Span { start, end } = self.replaced;
        let written_end = at_site.len() - (self.text.len() - end);
        let moved = |span: Span| match span {
            _ if span.end <= start => span,
            _ if span.start >= written_end => {
                Span { start: span.start - written_end + end, end: span.end - written_end + end }
            }
            _ => Span { start: start.saturating_sub(Manifest::SITES.name().len()), end: start },
        };
        let source = Source::new("", &self.text);
        for diagnostic in diagnostics {
            diagnostic.span = moved(diagnostic.span);
            let position = source.position(diagnostic.span.start);
            diagnostic.line = position.line;
            diagnostic.column = position.column;
            if let Some(related) = &mut diagnostic.related {
                related.span = moved(related.span);
            }
        }
    }
}

fn is_one_site(field: At<'_>) -> bool {
    field.entry(SITE_LABEL).is_some()
}

fn id_of(body: At<'_>) -> Result<&str, String> {
    if body.get(Manifest::SITE).is_some() {
        return Err("a manifest has `site` or `sites`, and this one has both".to_owned());
    }
    match body.get(Manifest::ID).and_then(At::written) {
        Some(id) if !id.is_empty() && placeholder::find(id).is_empty() => Ok(id),
        _ => Err(
            "a manifest with `sites` needs an `id` without placeholders; each watch gets `-SITE` after it"
                .to_owned(),
        ),
    }
}

fn replaced_part(field: At<'_>) -> Option<Span> {
    let whole = field.whole_span();
    // A list without brackets reaches to the next field.
    let end = match field.items().last() {
        Some(last) if !field.source().slice(whole).starts_with('[') => last.whole_span().end,
        _ => whole.end,
    };
    let start = field.key_span().end;
    if whole.start < start { None } else { Some(Span { start, end }) }
}

fn add_placeholders(at: At<'_>, names: &mut BTreeSet<String>) {
    let own = template(at).map(placeholder::find).unwrap_or_default();
    names.extend(own.into_iter().map(|(_, name)| name.to_owned()));
    for child in at.entries().chain(at.items()) {
        add_placeholders(child, names);
    }
}

/// Returns the tree of the watch at one site, if `sites` has that site's values. Returns `None` after a mistake.
pub(super) fn expand(source: &Source, written: Tree, diagnostics: &mut Diagnostics) -> Option<Tree> {
    let root = Document { source, tree: &written }.root()?;
    let layout = Layout::of(root);
    let Some((body, field)) = layout.body(root).and_then(|body| Some((body, body.get(Manifest::SITES)?)))
    else {
        return Some(written);
    };
    let mut copier = Copier { tree: written.clone(), room: MAX_NODES, mistakes: Vec::new() };
    let mistake = |message: String, help: &str| Mistake {
        span: field.key_span(),
        code: Code::InvalidValue,
        message,
        help: help.to_owned(),
    };
    let mut new_body = None;
    match (field.entry(SITE_LABEL).and_then(At::written), id_of(body)) {
        (None, _) => copier.mistakes.push(mistake(
            "this manifest is for many sites, whose values only their centre knows".to_owned(),
            "send it with `inquisitor apply` or to `/v1/templates`; `inquisitor apply --dry-run` checks it",
        )),
        (_, Err(message)) => copier.mistakes.push(mistake(message, "correct the template")),
        (Some(site), Ok(id)) => {
            new_body = copier.body(body, field, site, &Template::watch_id(id, site));
            if new_body.is_none() {
                let message =
                    format!("with the values of the site {}, the manifest is too large", quote(site));
                copier.mistakes.push(mistake(message, "divide it among several manifests"));
            }
        }
    }
    for Mistake { span, code, message, help } in copier.mistakes {
        let path = layout.body_path().field(Manifest::SITES).to_string();
        diagnostics.push(Diagnostic::new(source, code, span, path, message).help(help));
    }
    let mut new_root = new_body.filter(|_| !diagnostics.has_errors())?;
    let mut tree = copier.tree;
    if body.node() != root.node() {
        new_root = with_values(&mut tree, root, &[(body.node(), new_root)]);
    }
    tree.set_root(new_root);
    Some(tree)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::parse;

    const TEXT: &str = r#"id: fridges
name: Fridges
sites:
- north
- 7
labels: { region: "{{region}}" }
instruments:
  - type: modbus
    probeInterval: 1min
    targets: [{ id: a, last: 7 }, { id: b, last: 8 }]
    parameters: { address: "{{net}}.{{last}}:502" }
requirements:
  - { quantity: temperature, unit: Cel, max: "{{limit}}" }
"#;

    fn value_of(name: &str) -> Option<&'static str> {
        [("region", "East"), ("net", "10.0.3"), ("limit", "8.5"), ("last", "99")]
            .into_iter()
            .find_map(|(own, value)| (own == name).then_some(value))
    }

    #[test]
    fn each_site_gets_a_watch_with_its_own_values() {
        let template = Template::parse(TEXT).unwrap().unwrap();
        assert_eq!(template.sites, "site in (north,7)");
        let text = template.at_site("7", value_of).unwrap();
        assert_eq!(text.lines().count(), TEXT.lines().count());
        assert!(Template::parse(&text).unwrap().is_none());

        let parsed = parse("", &text);
        assert!(!parsed.diagnostics.has_errors(), "{:?}", parsed.diagnostics);
        let body = parsed.body_json();
        assert_eq!(body["instruments"][1]["parameters"]["address"], "10.0.3.8:502");
        assert_eq!(body["requirements"][0]["max"], 8.5);
        let manifest = parsed.manifest.unwrap();
        assert_eq!((manifest.id.as_str(), manifest.name.as_str()), ("fridges-7", "Fridges at 7"));
        assert_eq!((manifest.site.as_deref(), manifest.labels.get("region")), (Some("7"), Some("East")));
    }

    #[test]
    fn a_missing_value_is_named() {
        let template = Template::parse(TEXT).unwrap().unwrap();
        assert_eq!(
            template.at_site("north", |name| value_of(name).filter(|_| name != "limit")),
            Err("limit")
        );
    }

    #[test]
    fn a_mistake_is_shown_where_the_template_has_it() {
        let written = TEXT.replace("probeInterval", "probeIntervall");
        let template = Template::parse(&written).unwrap().unwrap();
        let text = template.at_site("north", value_of).unwrap();
        let mut diagnostics = parse("", &text).diagnostics.as_slice().to_vec();
        template.locate(&text, &mut diagnostics);
        let shown = |one: &Diagnostic| (one.line, &written[one.span.start..one.span.end]);
        assert!(diagnostics.iter().map(shown).any(|place| place == (9, "probeIntervall")), "{diagnostics:?}");
    }

    #[test]
    fn a_template_that_chooses_no_sites_is_refused() {
        for text in [
            "id: a\nsites: []",
            "id: a\nsites: ''",
            "sites: all",
            "id: a\nsite: b\nsites: all",
            "id: a\nsites: a:b",
        ] {
            assert!(Template::parse(text).is_err(), "{text}");
        }
        assert!(parse("", TEXT).diagnostics.iter().any(|one| one.message.contains("for many sites")));
    }
}
