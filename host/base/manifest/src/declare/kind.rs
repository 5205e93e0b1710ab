//! The traits `Declared` and `ValueKind`, which describe how a value is written in a manifest, and adapters
//! between them.

use std::marker::PhantomData;

use crate::shape::{Object, Shape};
use crate::tree::At;

/// A type that has a single fixed representation in a manifest.
pub(crate) trait Declared: Sized {
    /// Returns the shape that a manifest's value of this type must have.
    fn shape() -> Shape;

    /// The value of a node; `None` if it is unreadable.
    fn read(at: At<'_>) -> Option<Self>;
}

/// A declared type that is written as an object. A node that is not an object is read as if it were an empty
/// object.
pub(crate) trait DeclaredObject: Declared {
    fn object() -> Object;
}

/// A way to write a value in a manifest, together with its constraints. A field selects a kind with the
/// setting `value`, as in `value = duration()`.
pub(crate) trait ValueKind: Sized {
    /// The Rust type that the value is read into.
    type Value;

    /// Returns the shape that a manifest's value of this kind must have.
    fn shape(&self) -> Shape;

    /// The value of a node; `None` if it is unreadable.
    fn read(&self, at: At<'_>) -> Option<Self::Value>;

    /// Converts the value after reading it.
    fn map<T>(self, convert: impl Fn(Self::Value) -> T) -> impl ValueKind<Value = T> {
        Converted { kind: self, convert: move |value: Option<Self::Value>| value.map(&convert) }
    }

    /// Like [`Self::map`], but the conversion may return `None` to mark the value as unreadable.
    fn and_then<T>(self, convert: impl Fn(Self::Value) -> Option<T>) -> impl ValueKind<Value = T> {
        Converted { kind: self, convert: move |value: Option<Self::Value>| value.and_then(&convert) }
    }

    /// Replaces an unreadable value with a placeholder, so that the items of a list keep their positions.
    fn or_placeholder(self, placeholder: impl Fn() -> Self::Value) -> impl ValueKind<Value = Self::Value> {
        let convert = move |value: Option<Self::Value>| Some(value.unwrap_or_else(&placeholder));
        Converted { kind: self, convert }
    }
}

/// Returns the value kind that the type `T` itself declares.
pub(crate) fn declared<T: Declared>() -> impl ValueKind<Value = T> {
    OfType(PhantomData)
}

/// Returns a value kind that reads the declared type `Written` and then applies `convert`.
pub(crate) fn converted<Written: Declared, T>(convert: impl Fn(Written) -> T) -> impl ValueKind<Value = T> {
    declared().map(convert)
}

struct OfType<T>(PhantomData<T>);

impl<T: Declared> ValueKind for OfType<T> {
    type Value = T;

    fn shape(&self) -> Shape {
        T::shape()
    }

    fn read(&self, at: At<'_>) -> Option<T> {
        T::read(at)
    }
}

struct Converted<Kind, Convert> {
    kind: Kind,
    convert: Convert,
}

impl<Kind, Convert, T> ValueKind for Converted<Kind, Convert>
where
    Kind: ValueKind,
    Convert: Fn(Option<Kind::Value>) -> Option<T>,
{
    type Value = T;

    fn shape(&self) -> Shape {
        self.kind.shape()
    }

    fn read(&self, at: At<'_>) -> Option<T> {
        (self.convert)(self.kind.read(at))
    }
}
