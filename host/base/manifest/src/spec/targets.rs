//! The field `targets` of an instrument and of a requirement, and the field `sites` of a manifest.

use super::MAX_INSTRUMENTS;
use crate::declare::{At, Declared, Shape, TextRule};

/// The maximum number of columns of a target.
pub(crate) const MAX_COLUMNS: usize = 64;

/// Declares the field for the JSON Schema and for messages. It has no value, because `crate::targets` has replaced each entry
/// with this field before the manifest is read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Targets;

impl Declared for Targets {
    fn shape() -> Shape {
        let row = Shape::Map { value: Box::new(Shape::Text(TextRule::Scalar)), max: MAX_COLUMNS };
        let path = Shape::Text(TextRule::Location);
        let item = Shape::Shorthand { short: Box::new(path), long: Box::new(row) };
        Shape::OneOrMany { item: Box::new(item), max: MAX_INSTRUMENTS }
    }

    fn read(_: At<'_>) -> Option<Self> {
        Some(Self)
    }
}
