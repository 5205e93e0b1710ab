//! Lets one entry of `instruments` or `requirements` stand for many. The entry is repeated for each row of its `targets`, with
//! the row's cells in place of the [placeholders](crate::placeholder).
//!
//! This happens in the tree, before anything is checked. So any field can differ between the targets, and no later stage
//! knows of them.

mod file;
mod row;
mod template;

pub use self::file::{inline_targets, table_reader};
use self::row::{Copier, Mistake};
pub use self::template::Template;
use crate::diagnostic::{Code, Diagnostic, Diagnostics, quote};
use crate::document::Layout;
use crate::path::Key;
use crate::placeholder;
use crate::source::Source;
use crate::spec::{Instrument, MAX_COLUMNS, MAX_INSTRUMENTS, Manifest};
use crate::text_rule::suggest;
use crate::tree::{At, Document, NodeId, Tree};
use crate::yaml::MAX_NODES;

/// The lists whose entries may have targets.
const LISTS: [Key; 2] = [Manifest::INSTRUMENTS, Manifest::REQUIREMENTS];

/// Returns the tree with one entry for each target, or `None` if the targets have mistakes.
pub(crate) fn expand(source: &Source, written: Tree, diagnostics: &mut Diagnostics) -> Option<Tree> {
    let written = template::expand(source, written, diagnostics)?;
    let root = Document { source, tree: &written }.root()?;
    let layout = Layout::of(root);
    let Some(body) = layout.body(root).filter(|body| entries_with_targets(*body).next().is_some()) else {
        return Some(written);
    };
    let mut copier = Copier { tree: written.clone(), room: MAX_NODES, mistakes: Vec::new() };
    let mut lists = Vec::new();
    for key in LISTS {
        let Some(list) = body.get(key).filter(|list| list.is_list()) else { continue };
        let mut entries = Vec::new();
        for (index, entry) in list.items().enumerate() {
            entries.extend(copies(&mut copier, body, key, entry));
            for Mistake { span, code, message, help } in copier.mistakes.drain(..) {
                let path = layout.body_path().field(key).index(index).field(Instrument::TARGETS).to_string();
                diagnostics.push(Diagnostic::new(source, code, span, path, message).help(help));
            }
        }
        lists.push((list.node(), copier.tree.add_list(list.whole_span(), &entries)));
    }
    if diagnostics.has_errors() {
        return None;
    }
    let mut tree = copier.tree;
    let mut new_root = with_values(&mut tree, body, &lists);
    if body.node() != root.node() {
        new_root = with_values(&mut tree, root, &[(body.node(), new_root)]);
    }
    tree.set_root(new_root);
    Some(tree)
}

fn entries_with_targets(body: At<'_>) -> impl Iterator<Item = (At<'_>, At<'_>)> {
    let entries = LISTS.into_iter().flat_map(move |key| body.items_of(key));
    entries.filter_map(|entry| Some((entry, entry.get(Instrument::TARGETS)?)))
}

/// Adds a copy of an object in which some values are replaced.
fn with_values(tree: &mut Tree, object: At<'_>, replacements: &[(NodeId, NodeId)]) -> NodeId {
    let mut entries = Vec::new();
    for entry in object.entries() {
        let replacement = replacements.iter().find(|(old, _)| *old == entry.node());
        entries.extend(entry.key_node());
        entries.push(replacement.map_or(entry.node(), |(_, new)| *new));
    }
    tree.add_map(object.whole_span(), &entries)
}

/// Returns the entries that one entry of the list `key` stands for.
fn copies(copier: &mut Copier, body: At<'_>, key: Key, entry: At<'_>) -> Vec<NodeId> {
    let Some(targets) = entry.get(Instrument::TARGETS) else { return vec![entry.node()] };
    if let Some(mistake) = mistake_in_rows(targets) {
        copier.mistakes.push(mistake);
        return Vec::new();
    }
    let mut columns = Vec::from_iter(targets.items().flat_map(At::entries).map(At::key_text));
    columns.sort_unstable();
    columns.dedup();
    let is_requirement = key.name() == Manifest::REQUIREMENTS.name();
    // The placeholders of a requirement may also be the variables of a sweep. The compiler checks those.
    for (at, name) in placeholders(entry).into_iter().filter(|_| !is_requirement) {
        let is_input = body.get(Manifest::INPUTS).and_then(|inputs| inputs.entry(name)).is_some();
        if !is_input && columns.binary_search(&name).is_err() {
            let message = format!("the targets have no column {}", quote(name));
            let help = suggest(name, columns.iter().copied());
            copier.mistakes.push(Mistake { span: at.span(), code: Code::UnfilledPlaceholder, message, help });
        }
    }
    let mut copies = Vec::new();
    for row in targets.items() {
        match copier.entry(entry, &columns, row, is_requirement) {
            Some(copy) => copies.push(copy),
            None => {
                let message = format!("with all its targets, the manifest has more than {MAX_NODES} values");
                let help = "divide the targets among several manifests".to_owned();
                copier.mistakes.push(Mistake { span: targets.span(), code: Code::TooLarge, message, help });
                break;
            }
        }
    }
    copies
}

fn mistake_in_rows(targets: At<'_>) -> Option<Mistake> {
    let mistake = |at: At<'_>, code, message: String, help: &str| {
        Some(Mistake { span: at.span(), code, message, help: help.to_owned() })
    };
    if let Some(path) = targets.text() {
        let help = "send it with the manifest, as `inquisitor submit` does, or write the targets as a list";
        return mistake(targets, Code::InvalidValue, format!("the file {} was not read", quote(path)), help);
    }
    let count = targets.items().len();
    let form =
        "write a list such as `[{ id: kitchen, address: \"10.1.2.7:502\" }]`, or the path of a CSV file";
    if count == 0 {
        return mistake(targets, Code::WrongType, "there are no targets".to_owned(), form);
    }
    if count > MAX_INSTRUMENTS {
        let message = format!("there are {count} targets, and a manifest has at most {MAX_INSTRUMENTS}");
        return mistake(targets, Code::OutOfRange, message, "divide the targets among several manifests");
    }
    for row in targets.items() {
        if !row.is_map()
            || row.entries().len() > MAX_COLUMNS
            || row.entries().any(|cell| cell.written().is_none())
        {
            let message = format!("a target is an object of up to {MAX_COLUMNS} texts, numbers or booleans");
            return mistake(row, Code::WrongType, message, form);
        }
    }
    None
}

/// Returns the name of each placeholder that a target may replace in an entry, with the text that has it.
fn placeholders(at: At<'_>) -> Vec<(At<'_>, &str)> {
    let own = row::template(at).map(placeholder::find).unwrap_or_default();
    let mut found = Vec::from_iter(own.into_iter().map(|(_, name)| (at, name)));
    let fields = at.entries().filter(|field| field.key_text() != Instrument::TARGETS.name());
    found.extend(fields.chain(at.items()).flat_map(placeholders));
    found
}
