//! Declared types, kinds of values, and conversions between them.

use std::marker::PhantomData;

use crate::shape::{Object, Shape};
use crate::tree::At;

/// A type that a manifest always writes in the same way.
pub(crate) trait Declared: Sized {
    /// What a manifest may write.
    fn shape() -> Shape;

    /// The value of a node; `None` if it is unreadable.
    fn read(at: At<'_>) -> Option<Self>;
}

/// A declared type that is written as an object. It reads any other node like an object without fields.
pub(crate) trait DeclaredObject: Declared {
    fn object() -> Object;
}

/// A way to write a value, with its constraints. The setting `value` of a field names one, such as `duration()`.
pub(crate) trait ValueKind: Sized {
    /// The type that it is read into.
    type Value;

    /// What a manifest may write.
    fn shape(&self) -> Shape;

    /// The value of a node; `None` if it is unreadable.
    fn read(&self, at: At<'_>) -> Option<Self::Value>;

    /// Converts the value after reading it.
    fn map<T>(self, convert: impl Fn(Self::Value) -> T) -> impl ValueKind<Value = T> {
        Converted { kind: self, convert: move |value: Option<Self::Value>| value.map(&convert) }
    }

    /// Like [`Self::map`], but the conversion may find the value unreadable.
    fn and_then<T>(self, convert: impl Fn(Self::Value) -> Option<T>) -> impl ValueKind<Value = T> {
        Converted { kind: self, convert: move |value: Option<Self::Value>| value.and_then(&convert) }
    }

    /// Replaces an unreadable value, so that the items of a list keep their positions.
    fn or_placeholder(self, placeholder: impl Fn() -> Self::Value) -> impl ValueKind<Value = Self::Value> {
        let convert = move |value: Option<Self::Value>| Some(value.unwrap_or_else(&placeholder));
        Converted { kind: self, convert }
    }
}

/// A value as its type declares it.
pub(crate) fn declared<T: Declared>() -> impl ValueKind<Value = T> {
    OfType(PhantomData)
}

/// A value that is written as the declared type `Written`, and converted by this function.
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
