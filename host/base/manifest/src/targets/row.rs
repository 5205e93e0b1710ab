//! Copies an entry for one of its targets.

use crate::diagnostic::{Code, quote};
use crate::path::Key;
use crate::placeholder;
use crate::source::Span;
use crate::spec::{Instrument, Manifest, Requirement};
use crate::tree::{At, NodeId, Piece, Scalar, Style, Tree};
use crate::yaml::{BYTES_OF_NODE, OBJECT};

/// The column that names a target.
pub(super) const ID: &str = "id";

pub(super) struct Mistake {
    pub(super) span: Span,
    pub(super) code: Code,
    pub(super) message: String,
    pub(super) help: String,
}

/// Its methods return `None` once the copies are too large.
pub(super) struct Copier {
    /// The written tree, with the copies so far.
    pub(super) tree: Tree,
    /// The number of further nodes that the copies may have.
    pub(super) room: usize,
    pub(super) mistakes: Vec<Mistake>,
}

#[derive(Clone, Copy)]
struct Row<'a> {
    /// The names that any target of the entry has, sorted.
    columns: &'a [&'a str],
    cells: At<'a>,
}

impl<'a> Row<'a> {
    fn has_column(self, name: &str) -> bool {
        self.columns.binary_search(&name).is_ok()
    }

    /// Returns a cell, unless it is empty.
    fn cell(self, name: &str) -> Option<At<'a>> {
        self.cells.entry(name).filter(|cell| !matches!(cell.scalar(), Some(Scalar::Null | Scalar::Text(""))))
    }

    fn leaves_empty(self, at: At<'_>) -> bool {
        template(at)
            .and_then(placeholder::whole)
            .is_some_and(|name| self.has_column(name) && self.cell(name).is_none())
    }
}

/// Returns a text in which placeholders are replaced. Scripts are left alone, because a value must never become code.
pub(super) fn template(at: At<'_>) -> Option<&str> {
    at.text().filter(|text| !text.trim_end().contains('\n') && at.key_text() != "script")
}

impl Copier {
    pub(super) fn entry(
        &mut self,
        entry: At<'_>,
        columns: &[&str],
        cells: At<'_>,
        is_requirement: bool,
    ) -> Option<NodeId> {
        let row = Row { columns, cells };
        let mut fields = Vec::new();
        for field in entry.entries().filter(|field| field.key_text() != Instrument::TARGETS.name()) {
            fields.extend(field.key_node());
            fields.push(self.value(field, row)?);
        }
        // A place in the list is no identity, so each target needs an id.
        if entry.get(Instrument::ID).is_none() {
            fields.extend([self.key(entry, Instrument::ID), self.cell(entry, row, ID)?]);
        }
        if is_requirement && entry.get(Requirement::INSTRUMENTS).is_none() {
            let id = self.cell(entry, row, ID)?;
            fields.extend([
                self.key(entry, Requirement::INSTRUMENTS),
                self.tree.add_list(cells.whole_span(), &[id]),
            ]);
        }
        self.charge(OBJECT)?;
        Some(self.tree.add_map(entry.whole_span(), &fields))
    }

    /// Copies the body of a template for the site whose values are `cells`. The copy has the id `id`.
    pub(super) fn body(&mut self, body: At<'_>, cells: At<'_>, site: &str, id: &str) -> Option<NodeId> {
        let mut columns = Vec::from_iter(cells.entries().map(At::key_text));
        columns.sort_unstable();
        let row = Row { columns: &columns, cells };
        let mut fields = Vec::new();
        for field in body.entries() {
            let key = field.key_text();
            let is_same_name = key == Manifest::NAME.name()
                && field.written().is_some_and(|name| placeholder::find(name).is_empty());
            let text = if key == Manifest::SITES.name() {
                fields.push(self.key(cells, Manifest::SITE));
                site.to_owned()
            } else if key == Manifest::ID.name() {
                fields.extend(field.key_node());
                id.to_owned()
            } else if is_same_name {
                fields.extend(field.key_node());
                format!("{} at {site}", field.written()?)
            } else {
                fields.extend(field.key_node());
                fields.push(self.value(field, row)?);
                continue;
            };
            fields.push(self.tree.add_scalar(field.source(), field.span(), &text, Style::Text));
        }
        Some(self.tree.add_map(body.whole_span(), &fields))
    }

    fn key(&mut self, entry: At<'_>, key: Key) -> NodeId {
        self.tree.add_scalar(entry.source(), entry.span(), key.name(), Style::Text)
    }

    fn charge(&mut self, nodes: usize) -> Option<()> {
        self.room = self.room.checked_sub(nodes)?;
        Some(())
    }

    fn value(&mut self, at: At<'_>, row: Row<'_>) -> Option<NodeId> {
        self.charge(if at.is_map() { OBJECT } else { 1 + at.written().map_or(0, str::len) / BYTES_OF_NODE })?;
        let mut children = Vec::new();
        if at.is_list() {
            for item in at.items() {
                children.push(self.value(item, row)?);
            }
            return Some(self.tree.add_list(at.whole_span(), &children));
        }
        if at.is_map() {
            // Only a label may be missing. An empty cell must not silently drop a limit.
            let is_labels = at.key_text() == Instrument::LABELS.name();
            for field in at.entries().filter(|field| !(is_labels && row.leaves_empty(*field))) {
                children.extend(field.key_node());
                children.push(self.value(field, row)?);
            }
            return Some(self.tree.add_map(at.whole_span(), &children));
        }
        let Some(text) = template(at) else { return Some(at.node()) };
        match placeholder::whole(text) {
            Some(name) if row.has_column(name) => self.cell(at, row, name),
            _ => self.text(at, text, row),
        }
    }

    /// Returns the node that takes the place of `at`, which is one placeholder and nothing else.
    fn cell(&mut self, at: At<'_>, row: Row<'_>, name: &str) -> Option<NodeId> {
        let Some(cell) = self.filled_cell(row, name) else { return Some(at.node()) };
        let written = cell.written()?;
        self.charge(written.len() / BYTES_OF_NODE)?;
        Some(if cell.text().is_some() {
            cell.node()
        } else if at.is_tagged_text() {
            self.tree.add_scalar(at.source(), cell.whole_span(), written, Style::Text)
        } else {
            self.tree.add_cell(cell.whole_span(), written)
        })
    }

    fn text(&mut self, at: At<'_>, template: &str, row: Row<'_>) -> Option<NodeId> {
        let mut parts = Vec::new();
        let mut copied = 0;
        for (range, name) in placeholder::find(template).into_iter().filter(|(_, name)| row.has_column(name))
        {
            let Some(cell) = self.filled_cell(row, name) else { continue };
            parts.push((at.node(), copied, &template[copied..range.start]));
            parts.push((cell.node(), 0, cell.written()?));
            copied = range.end;
        }
        if parts.is_empty() {
            return Some(at.node());
        }
        parts.push((at.node(), copied, &template[copied..]));

        let mut text = String::new();
        let mut pieces = Vec::new();
        for (from, offset, part) in parts {
            self.charge(1 + part.len() / BYTES_OF_NODE)?;
            pieces.push(Piece { range: text.len()..text.len() + part.len(), from, offset });
            text.push_str(part);
        }
        Some(self.tree.add_filled(at.source(), at.whole_span(), &text, pieces))
    }

    /// Returns a cell, or reports that it is empty.
    fn filled_cell<'a>(&mut self, row: Row<'a>, name: &str) -> Option<At<'a>> {
        let cell = row.cell(name);
        if cell.is_none() {
            let target = row
                .cell(ID)
                .and_then(At::written)
                .map_or("a target".to_owned(), |id| format!("the target {}", quote(id)));
            self.mistakes.push(Mistake {
                span: row.cells.span(),
                code: Code::MissingField,
                message: format!("{target} has no {}", quote(name)),
                help: "give each target a value in this column; only a label may be empty".to_owned(),
            });
        }
        cell
    }
}
