//! The manifest's text as a tree in which every node has its location in the text.
//!
//! Nodes are stored in one vector and refer to each other by index. Scalars without escapes are not copied
//! from the text. A manifest of a few megabytes therefore takes only a few times its size in memory. A YAML
//! alias is a second reference to a node.

use std::collections::{HashMap, HashSet};
use std::ops::Range;

use inquisitor_values::TimeSpan;
use serde_json::{Map, Number, Value};

use crate::path::Key;
use crate::source::{Source, Span};
use crate::units;

/// The index of a node in its tree.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct NodeId(u32);

#[derive(Debug, Clone)]
struct Node {
    start: u32,
    end: u32,
    kind: NodeKind,
}

#[derive(Debug, Clone)]
enum NodeKind {
    /// A scalar whose value is exactly this byte range of the source.
    Borrowed { start: u32, end: u32, plain: bool },
    /// A scalar whose value differs from its source text. `text` is the index of the value in `Tree::texts`.
    Owned { text: u32, plain: bool },
    /// A cell of a target that looks like a number or a boolean. A field that takes a text gets it as it is written.
    Cell { text: u32 },
    /// A list. Its items are a range of `Tree::children`.
    List { first: u32, len: u32 },
    /// A map with `len` entries. Its keys and values alternate in a range of `Tree::children` that has
    /// `2 * len` items.
    Map { first: u32, len: u32 },
}

#[derive(Debug, Clone, Default)]
pub(crate) struct Tree {
    nodes: Vec<Node>,
    children: Vec<NodeId>,
    texts: Vec<Box<str>>,
    root: Option<NodeId>,
    /// The root as the text has it. `root` differs if an entry has [targets](crate::targets).
    written_root: Option<NodeId>,
    /// The scalars with the tag `!!str`.
    tagged_texts: HashSet<NodeId>,
    /// The pieces of each text in which placeholders were replaced.
    pieces: HashMap<NodeId, Vec<Piece>>,
}

/// A part of a text in which placeholders were replaced.
#[derive(Debug, Clone)]
pub(crate) struct Piece {
    /// The bytes of the new text.
    pub(crate) range: Range<usize>,
    /// The scalar that the part was copied from.
    pub(crate) from: NodeId,
    /// Where the part begins in that scalar's value.
    pub(crate) offset: usize,
}

/// A scalar as YAML 1.2's core schema reads it.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) enum Scalar<'a> {
    Null,
    Boolean(bool),
    Integer(i64),
    /// An integer above `i64::MAX`.
    Unsigned(u64),
    Number(f64),
    Text(&'a str),
}

/// How the type of a scalar is determined.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Style {
    /// The type is inferred from the text, so `1` is a number.
    Plain,
    /// The scalar is a string, even if it looks like a number or a boolean.
    Text,
}

impl Tree {
    pub(crate) fn add_scalar(&mut self, source: &Source, span: Span, text: &str, style: Style) -> NodeId {
        let plain = style == Style::Plain;
        let raw = source.slice(span);
        // The value of a plain scalar equals its source text. The value of a quoted scalar equals the text
        // between the quotes, unless it has escapes.
        let borrowed = if raw == text {
            Some(span)
        } else if raw.len() == text.len() + 2 && raw.get(1..raw.len() - 1) == Some(text) {
            Some(Span { start: span.start + 1, end: span.end - 1 })
        } else {
            None
        };
        let kind = match borrowed {
            Some(span) => NodeKind::Borrowed { start: span.start as u32, end: span.end as u32, plain },
            None => {
                self.texts.push(text.into());
                NodeKind::Owned { text: self.texts.len() as u32 - 1, plain }
            }
        };
        self.add(span, kind)
    }

    pub(crate) fn mark_as_tagged_text(&mut self, node: NodeId) {
        self.tagged_texts.insert(node);
    }

    pub(crate) fn add_cell(&mut self, span: Span, text: &str) -> NodeId {
        self.texts.push(text.into());
        self.add(span, NodeKind::Cell { text: self.texts.len() as u32 - 1 })
    }

    /// Adds a text in which placeholders were replaced.
    pub(crate) fn add_filled(
        &mut self,
        source: &Source,
        span: Span,
        text: &str,
        pieces: Vec<Piece>,
    ) -> NodeId {
        let node = self.add_scalar(source, span, text, Style::Text);
        self.pieces.insert(node, pieces);
        node
    }

    pub(crate) fn add_list(&mut self, span: Span, items: &[NodeId]) -> NodeId {
        let first = self.children.len() as u32;
        self.children.extend_from_slice(items);
        self.add(span, NodeKind::List { first, len: items.len() as u32 })
    }

    /// Adds a map. `entries` alternates keys and values.
    pub(crate) fn add_map(&mut self, span: Span, entries: &[NodeId]) -> NodeId {
        let first = self.children.len() as u32;
        self.children.extend_from_slice(entries);
        self.add(span, NodeKind::Map { first, len: (entries.len() / 2) as u32 })
    }

    fn add(&mut self, span: Span, kind: NodeKind) -> NodeId {
        self.nodes.push(Node { start: span.start as u32, end: span.end as u32, kind });
        NodeId(self.nodes.len() as u32 - 1)
    }

    pub(crate) fn set_root(&mut self, root: NodeId) {
        self.root = Some(root);
        self.written_root.get_or_insert(root);
        self.nodes.shrink_to_fit();
        self.children.shrink_to_fit();
    }

    pub(crate) fn scalar_text<'a>(&'a self, source: &'a Source, node: NodeId) -> Option<&'a str> {
        match self.nodes[node.0 as usize].kind {
            NodeKind::Borrowed { start, end, .. } => {
                Some(source.slice(Span { start: start as usize, end: end as usize }))
            }
            NodeKind::Owned { text, .. } | NodeKind::Cell { text } => Some(&self.texts[text as usize]),
            NodeKind::List { .. } | NodeKind::Map { .. } => None,
        }
    }

    pub(crate) fn span(&self, node: NodeId) -> Span {
        let node = &self.nodes[node.0 as usize];
        Span { start: node.start as usize, end: node.end as usize }
    }
}

/// A tree with the text it came from.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Document<'a> {
    pub(crate) source: &'a Source,
    pub(crate) tree: &'a Tree,
}

impl<'a> Document<'a> {
    pub(crate) fn root(self) -> Option<At<'a>> {
        self.tree.root.map(|node| At { document: self, key: None, node })
    }

    pub(crate) fn written_root(self) -> Option<At<'a>> {
        self.tree.written_root.map(|node| At { document: self, key: None, node })
    }

    fn text(self, node: NodeId) -> Option<&'a str> {
        self.tree.scalar_text(self.source, node)
    }
}

/// A reference to a node in a document. If the node is the value of an object's field, the reference also
/// holds the key.
#[derive(Debug, Clone, Copy)]
pub(crate) struct At<'a> {
    document: Document<'a>,
    key: Option<NodeId>,
    node: NodeId,
}

impl<'a> At<'a> {
    pub(crate) fn source(self) -> &'a Source {
        self.document.source
    }

    pub(crate) fn node(self) -> NodeId {
        self.node
    }

    pub(crate) fn key_node(self) -> Option<NodeId> {
        self.key
    }

    pub(crate) fn is_tagged_text(self) -> bool {
        self.document.tree.tagged_texts.contains(&self.node)
    }

    /// Returns where the manifest's text has these bytes of a scalar's value: each scalar, and the range in its value.
    pub(crate) fn origins(self, range: Range<usize>) -> Vec<(At<'a>, Range<usize>)> {
        let Some(pieces) = self.document.tree.pieces.get(&self.node) else { return vec![(self, range)] };
        let mut origins = Vec::new();
        for Piece { range: own, from, offset } in pieces {
            let start = range.start.max(own.start);
            let end = range.end.min(own.end);
            if start < end {
                // The values of a site are filled in before those of the targets.
                let from = At { node: *from, ..self };
                origins.extend(from.origins(start - own.start + offset..end - own.start + offset));
            }
        }
        origins
    }

    fn kind(self) -> &'a NodeKind {
        &self.document.tree.nodes[self.node.0 as usize].kind
    }

    pub(crate) fn is_map(self) -> bool {
        matches!(self.kind(), NodeKind::Map { .. })
    }

    pub(crate) fn is_list(self) -> bool {
        matches!(self.kind(), NodeKind::List { .. })
    }

    pub(crate) fn key_text(self) -> &'a str {
        self.key.and_then(|key| self.document.text(key)).unwrap_or_default()
    }

    /// Returns the span of the key, or the first line of the node if it has no key.
    pub(crate) fn key_span(self) -> Span {
        match self.key {
            Some(key) => self.document.source.first_line(self.document.tree.span(key)),
            None => self.document.source.first_line(self.document.tree.span(self.node)),
        }
    }

    /// Returns the span to underline for this node. For a scalar, this is the scalar itself. For an object or
    /// a list, it is the key, or the first line if there is no key.
    pub(crate) fn span(self) -> Span {
        match self.kind() {
            NodeKind::List { .. } | NodeKind::Map { .. } => self.key_span(),
            NodeKind::Borrowed { .. } | NodeKind::Owned { .. } | NodeKind::Cell { .. } => {
                let span = self.document.source.first_line(self.document.tree.span(self.node));
                if span.start == span.end { self.key_span() } else { span }
            }
        }
    }

    /// Returns the span of the node with all its lines.
    pub(crate) fn whole_span(self) -> Span {
        self.document.tree.span(self.node)
    }

    /// The items of a list; empty for anything else.
    pub(crate) fn items(self) -> impl ExactSizeIterator<Item = At<'a>> {
        let children = match *self.kind() {
            NodeKind::List { first, len } => {
                &self.document.tree.children[first as usize..(first + len) as usize]
            }
            _ => &[],
        };
        let document = self.document;
        children.iter().map(move |&node| At { document, key: None, node })
    }

    /// Returns the value of each field of an object. Each returned `At` also holds the field's key. The
    /// iterator is empty if the node is not an object.
    pub(crate) fn entries(self) -> impl ExactSizeIterator<Item = At<'a>> {
        let children = match *self.kind() {
            NodeKind::Map { first, len } => {
                &self.document.tree.children[first as usize..(first + 2 * len) as usize]
            }
            _ => &[],
        };
        let document = self.document;
        children.as_chunks().0.iter().map(move |&[key, node]| At { document, key: Some(key), node })
    }

    /// The value of a declared field.
    pub(crate) fn get(self, key: Key) -> Option<At<'a>> {
        self.entry(key.name())
    }

    /// The value of a field whose name the format does not declare, such as a parameter or a state.
    pub(crate) fn entry(self, name: &str) -> Option<At<'a>> {
        self.entries().find(|entry| entry.key_text() == name)
    }

    /// Returns the value that is reached by following `keys` through nested objects.
    pub(crate) fn at(self, keys: &[Key]) -> Option<At<'a>> {
        keys.iter().try_fold(self, |at, key| at.get(*key))
    }

    /// The items of the list in a field; empty if there is no such list.
    pub(crate) fn items_of(self, key: Key) -> impl Iterator<Item = At<'a>> {
        self.get(key).into_iter().flat_map(At::items)
    }

    pub(crate) fn item(self, index: usize) -> Option<At<'a>> {
        self.items().nth(index)
    }

    /// The scalar; `None` for lists and objects.
    pub(crate) fn scalar(self) -> Option<Scalar<'a>> {
        let text = self.document.text(self.node)?;
        let plain = match *self.kind() {
            NodeKind::Borrowed { plain, .. } | NodeKind::Owned { plain, .. } => plain,
            NodeKind::Cell { .. } => true,
            NodeKind::List { .. } | NodeKind::Map { .. } => return None,
        };
        Some(if plain { resolve(text) } else { Scalar::Text(text) })
    }

    /// Returns the value if the node is a string, and `None` otherwise.
    pub(crate) fn text(self) -> Option<&'a str> {
        match self.scalar() {
            Some(Scalar::Text(text)) => Some(text),
            _ if matches!(self.kind(), NodeKind::Cell { .. }) => self.written(),
            _ => None,
        }
    }

    /// The scalar as it is written, whatever its type.
    pub(crate) fn written(self) -> Option<&'a str> {
        self.document.text(self.node)
    }

    pub(crate) fn boolean(self) -> Option<bool> {
        match self.scalar() {
            Some(Scalar::Boolean(value)) => Some(value),
            _ => None,
        }
    }

    /// Returns a non-negative whole number. `2.0` is accepted too.
    pub(crate) fn unsigned(self) -> Option<u64> {
        match self.scalar() {
            Some(Scalar::Integer(value)) => u64::try_from(value).ok(),
            Some(Scalar::Unsigned(value)) => Some(value),
            // Above 2^53, a floating-point number cannot represent every integer.
            Some(Scalar::Number(value))
                if value >= 0.0 && value.fract() == 0.0 && value <= 9_007_199_254_740_992.0 =>
            {
                Some(value as u64)
            }
            _ => None,
        }
    }

    /// Returns the value if the node is a finite number.
    pub(crate) fn number(self) -> Option<f64> {
        match self.scalar() {
            Some(Scalar::Integer(value)) => Some(value as f64),
            Some(Scalar::Unsigned(value)) => Some(value as f64),
            Some(Scalar::Number(value)) if value.is_finite() => Some(value),
            _ => None,
        }
    }

    /// Reads a duration. A number without a unit is in seconds.
    pub(crate) fn duration(self) -> Option<TimeSpan> {
        match self.number() {
            Some(seconds) => units::seconds(seconds),
            None => units::duration(self.text()?),
        }
    }

    /// Reads a duration and returns it in seconds. Returns `None` unless it is a whole number of seconds and
    /// at least 1.
    pub(crate) fn whole_seconds(self) -> Option<u64> {
        let duration = self.duration()?;
        let is_whole = duration.round_down(TimeSpan::SECOND) == duration;
        if is_whole && !duration.is_zero() { Some(duration.as_secs()) } else { None }
    }

    /// Reads a size and returns it in bytes. A number without a unit is in bytes.
    pub(crate) fn size(self) -> Option<u64> {
        match self.text() {
            Some(text) => units::size(text),
            None => self.unsigned(),
        }
    }

    /// The node as JSON. Infinities, which JSON does not have, become null; the checker has already reported them.
    pub(crate) fn json(self) -> Value {
        if self.is_map() {
            return Value::Object(self.object());
        }
        if self.is_list() {
            return Value::Array(self.items().map(At::json).collect());
        }
        match self.scalar() {
            None | Some(Scalar::Null) => Value::Null,
            Some(Scalar::Boolean(value)) => Value::Bool(value),
            Some(Scalar::Integer(value)) => Value::Number(value.into()),
            Some(Scalar::Unsigned(value)) => Value::Number(value.into()),
            Some(Scalar::Number(value)) => Number::from_f64(value).map_or(Value::Null, Value::Number),
            Some(Scalar::Text(text)) => Value::String(text.to_owned()),
        }
    }

    /// An object as JSON; empty for anything else.
    pub(crate) fn object(self) -> Map<String, Value> {
        self.entries().map(|entry| (entry.key_text().to_owned(), entry.json())).collect()
    }

    /// Returns the node that a JSON Pointer (RFC 6901) names, or its nearest existing ancestor.
    pub(crate) fn pointer(self, pointer: &str) -> At<'a> {
        let mut at = self;
        for token in pointer.split('/').skip(1) {
            let token = token.replace("~1", "/").replace("~0", "~");
            let next = if at.is_list() {
                token.parse().ok().and_then(|index| at.item(index))
            } else {
                at.entry(&token)
            };
            match next {
                Some(next) => at = next,
                None => break,
            }
        }
        at
    }

    /// Describes the node for an error message, for example as "a list" or "the number 3".
    pub(crate) fn describe(self) -> String {
        if self.is_map() {
            return "an object".to_owned();
        }
        if self.is_list() {
            return "a list".to_owned();
        }
        match self.scalar() {
            None | Some(Scalar::Null) => "nothing".to_owned(),
            Some(Scalar::Boolean(value)) => format!("the boolean {value}"),
            Some(Scalar::Integer(value)) => format!("the number {value}"),
            Some(Scalar::Unsigned(value)) => format!("the number {value}"),
            Some(Scalar::Number(value)) => format!("the number {value}"),
            Some(Scalar::Text(text)) => format!("the text {}", crate::diagnostic::quote(text)),
        }
    }
}

/// Read a plain scalar by the core schema of YAML 1.2 (chapter 10.3.2).
pub(crate) fn resolve(text: &str) -> Scalar<'_> {
    match text {
        "" | "~" | "null" | "Null" | "NULL" => return Scalar::Null,
        "true" | "True" | "TRUE" => return Scalar::Boolean(true),
        "false" | "False" | "FALSE" => return Scalar::Boolean(false),
        ".nan" | ".NaN" | ".NAN" => return Scalar::Number(f64::NAN),
        ".inf" | ".Inf" | ".INF" | "+.inf" | "+.Inf" | "+.INF" => return Scalar::Number(f64::INFINITY),
        "-.inf" | "-.Inf" | "-.INF" => return Scalar::Number(f64::NEG_INFINITY),
        _ => {}
    }
    let number_like = text.bytes().next().is_some_and(|byte| byte.is_ascii_digit() || b"+-.".contains(&byte));
    if !number_like {
        return Scalar::Text(text);
    }
    let radix = |digits: &str, radix| match u64::from_str_radix(digits, radix) {
        Ok(value) if !digits.starts_with('+') => {
            Some(i64::try_from(value).map_or(Scalar::Unsigned(value), Scalar::Integer))
        }
        _ => None,
    };
    if let Some(value) = text.strip_prefix("0x").and_then(|digits| radix(digits, 16)) {
        return value;
    }
    if let Some(value) = text.strip_prefix("0o").and_then(|digits| radix(digits, 8)) {
        return value;
    }
    if let Ok(value) = text.parse::<i64>() {
        return Scalar::Integer(value);
    }
    if let Ok(value) = text.parse::<u64>() {
        return Scalar::Unsigned(value);
    }
    // Rust also parses `inf` and `nan`, which are texts in YAML. So accept only digits, dots, signs and exponents.
    if text.bytes().all(|byte| byte.is_ascii_digit() || b"+-.eE".contains(&byte))
        && let Ok(value) = text.parse::<f64>()
    {
        return Scalar::Number(value);
    }
    Scalar::Text(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scalars_follow_the_core_schema() {
        for (text, scalar) in [
            ("", Scalar::Null),
            ("~", Scalar::Null),
            ("True", Scalar::Boolean(true)),
            ("yes", Scalar::Text("yes")),
            ("12", Scalar::Integer(12)),
            ("-0", Scalar::Integer(0)),
            ("+7", Scalar::Integer(7)),
            ("0x1F", Scalar::Integer(31)),
            ("0o17", Scalar::Integer(15)),
            ("0x+1", Scalar::Text("0x+1")),
            ("18446744073709551615", Scalar::Unsigned(u64::MAX)),
            ("1e3", Scalar::Number(1000.0)),
            (".5", Scalar::Number(0.5)),
            ("-.inf", Scalar::Number(f64::NEG_INFINITY)),
            ("inf", Scalar::Text("inf")),
            ("1.2.3", Scalar::Text("1.2.3")),
            ("-", Scalar::Text("-")),
            ("10s", Scalar::Text("10s")),
        ] {
            assert_eq!(resolve(text), scalar, "{text:?}");
        }
    }
}
