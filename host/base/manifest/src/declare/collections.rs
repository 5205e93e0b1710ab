//! Kinds of values that hold other values: lists, maps, and objects that also have a short form. An
//! unreadable item is left out.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use serde_json::{Map, Value};

use super::kind::{Declared, DeclaredObject, ValueKind, converted, declared};
use crate::shape::{Shape, TextRule};
use crate::tree::At;

/// A map of free-form parameters. The manifest format does not define their fields, which depend on the code
/// that consumes them. Their values may contain secret references.
impl Declared for Map<String, Value> {
    fn shape() -> Shape {
        Shape::Parameters
    }

    fn read(at: At<'_>) -> Option<Self> {
        Some(at.object())
    }
}

/// The value kind for the headers of a request, which are written like parameters. [`crate::rules`] reports
/// any header value that is not a string.
pub(crate) fn headers() -> impl ValueKind<Value = BTreeMap<String, String>> {
    converted(|written: Map<String, Value>| {
        let mut headers = BTreeMap::new();
        for (name, value) in written {
            if let Value::String(text) = value {
                headers.insert(name, text);
            }
        }
        headers
    })
}

/// Returns the value kind for a list of `T` whose number of items must be in the range `length`.
pub(crate) fn list<T: Declared>(length: RangeInclusive<usize>) -> impl ValueKind<Value = Vec<T>> {
    list_of(declared(), length)
}

/// Returns the value kind for a list whose items have the kind `item`. The number of items must be in the
/// range `length`.
pub(crate) fn list_of<Item: ValueKind>(item: Item, length: RangeInclusive<usize>) -> List<Item> {
    List { item, length }
}

pub(crate) struct List<Item> {
    item: Item,
    length: RangeInclusive<usize>,
}

impl<Item: ValueKind> ValueKind for List<Item> {
    type Value = Vec<Item::Value>;

    fn shape(&self) -> Shape {
        Shape::List { item: Box::new(self.item.shape()), min: *self.length.start(), max: *self.length.end() }
    }

    fn read(&self, at: At<'_>) -> Option<Self::Value> {
        Some(at.items().filter_map(|at| self.item.read(at)).collect())
    }
}

/// Returns the value kind that accepts either one item or a list of up to `max` items.
pub(crate) fn one_or_many<Item: ValueKind>(item: Item, max: usize) -> OneOrMany<Item> {
    OneOrMany { item, max }
}

pub(crate) struct OneOrMany<Item> {
    item: Item,
    max: usize,
}

impl<Item: ValueKind> ValueKind for OneOrMany<Item> {
    type Value = Vec<Item::Value>;

    fn shape(&self) -> Shape {
        Shape::OneOrMany { item: Box::new(self.item.shape()), max: self.max }
    }

    fn read(&self, at: At<'_>) -> Option<Self::Value> {
        if at.is_list() {
            Some(at.items().filter_map(|at| self.item.read(at)).collect())
        } else {
            Some(vec![self.item.read(at)?])
        }
    }
}

/// Returns the value kind for an object with up to `max` fields whose names the manifest's author chooses.
/// Each field's value has the kind `value`.
pub(crate) fn map_of<Item: ValueKind>(
    value: Item,
    max: usize,
) -> impl ValueKind<Value = BTreeMap<String, Item::Value>> {
    entries_of(value, max).map(BTreeMap::from_iter)
}

/// Like [`map_of`], but keeps the fields in the order in which they are written.
pub(crate) fn entries_of<Item: ValueKind>(value: Item, max: usize) -> Entries<Item> {
    Entries { value, max }
}

pub(crate) struct Entries<Item> {
    value: Item,
    max: usize,
}

impl<Item: ValueKind> ValueKind for Entries<Item> {
    type Value = Vec<(String, Item::Value)>;

    fn shape(&self) -> Shape {
        Shape::Map { value: Box::new(self.value.shape()), max: self.max }
    }

    fn read(&self, at: At<'_>) -> Option<Self::Value> {
        let read_entry = |entry: At<'_>| Some((entry.key_text().to_owned(), self.value.read(entry)?));
        Some(at.entries().filter_map(read_entry).collect())
    }
}

/// The value kind that accepts either an object or a string. `from_text` converts the string to the object.
/// `expected` describes both forms in messages.
pub(crate) fn text_or_object<T: DeclaredObject>(
    rule: TextRule,
    from_text: fn(String) -> T,
    expected: &'static str,
) -> TextOrObject<T> {
    TextOrObject { rule, from_text, expected }
}

pub(crate) struct TextOrObject<T> {
    rule: TextRule,
    from_text: fn(String) -> T,
    expected: &'static str,
}

impl<T: DeclaredObject> ValueKind for TextOrObject<T> {
    type Value = T;

    fn shape(&self) -> Shape {
        Shape::TextOr(self.rule, T::object(), self.expected)
    }

    fn read(&self, at: At<'_>) -> Option<T> {
        if at.is_map() { T::read(at) } else { self.rule.read(at).map(self.from_text) }
    }
}

/// Returns the value kind that accepts a long and a short form. The long form is an object, which is read
/// according to the declaration of the value's type. Any other node is read with `short`.
pub(crate) fn shorthand<Short: ValueKind<Value: Declared>>(short: Short) -> Shorthand<Short> {
    Shorthand(short)
}

pub(crate) struct Shorthand<Short>(Short);

impl<Short: ValueKind<Value: Declared>> ValueKind for Shorthand<Short> {
    type Value = Short::Value;

    fn shape(&self) -> Shape {
        Shape::Shorthand { short: Box::new(self.0.shape()), long: Box::new(Short::Value::shape()) }
    }

    fn read(&self, at: At<'_>) -> Option<Self::Value> {
        if at.is_map() { Short::Value::read(at) } else { self.0.read(at) }
    }
}
