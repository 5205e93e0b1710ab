//! The types that describe the manifest format. The types in [`crate::spec`] derive a shape, which defines
//! their valid values. [`crate::check`] validates a parsed tree against the shape, and [`crate::schema`]
//! writes the shape as JSON Schema. The parser and the schema therefore cannot disagree.

use inquisitor_values::TimeSpan;

use crate::path::Key;

/// A description of the values that are valid for a field.
#[derive(Clone)]
pub(crate) enum Shape {
    /// A text that satisfies the rule.
    Text(TextRule),
    /// One keyword from a list.
    Words(Words),
    /// A whole number, both bounds inclusive.
    Integer { min: u64, max: u64 },
    /// A number between inclusive bounds. If `above` is set, the lower bound is exclusive.
    Number { min: f64, max: f64, above: bool },
    /// A value of this shape, or a placeholder such as `"{{limit}}"` in its place.
    OrPlaceholder(Box<Shape>),
    /// True or false.
    Boolean,
    /// A size of at least one byte, written with a unit, such as `64MiB`, or as a number of bytes.
    Size,
    /// A length of time of at least `min`, written with a unit, such as `10s`, or as a number of seconds.
    Duration { min: TimeSpan },
    /// A length of time in whole seconds, at least one.
    Seconds,
    /// An object whose fields are defined by the code that uses it, not by the manifest format. It may
    /// contain secret references.
    Parameters,
    /// An object.
    Object(Object),
    /// A list.
    List { item: Box<Shape>, min: usize, max: usize },
    /// One item, or a list of them.
    OneOrMany { item: Box<Shape>, max: usize },
    /// An object whose field names are chosen by the author.
    Map { value: Box<Shape>, max: usize },
    /// A string that satisfies the rule, or an object. The `&str` describes both alternatives for error
    /// messages.
    TextOr(TextRule, Object, &'static str),
    /// An object of the shape `long`. Any value that is not an object is checked as the shorthand `short`.
    Shorthand { short: Box<Shape>, long: Box<Shape> },
    /// An object whose kind is given by the value of one field.
    Tagged(Tagged),
    /// An object whose kind is determined by the fields that are present.
    Forms(Forms),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TextRule {
    Any,
    /// At least one character, at most [`MAX_NAME`], no control characters.
    Name,
    /// `X.Y` or `X.Y.Z` with X = 1.
    Version,
    /// RFC 3339 time.
    Time,
    /// A date, or an RFC 3339 time.
    Date,
    /// A rate of change, such as `0.05/a`.
    Drift,
    /// An IANA time zone, or an offset from UTC.
    TimeZone,
    /// A plugin: `name`, `name@version` or `name@sha256:…`.
    Plugin,
    /// Where a plugin comes from, such as `internal`.
    Provider,
    /// A path, in which secret references are resolved.
    Location,
    /// A secret key, which should be written as a secret reference.
    Key,
    /// A certificate with its private key, which must be a secret reference.
    Identity,
    /// An HTTP URL. Secret references are resolved only in the part after the host name.
    Url,
    Database,
    Broker,
    /// A folder of an object store.
    Store,
    AbsolutePath,
    /// `host:port`.
    Authority,
    /// The name of a serial port.
    PortName,
    /// The absolute path of a serial device.
    Device,
    /// A serial character format such as `8N1`. YAML reads `8E1` as a number, so the scalar's source text is
    /// used.
    CharacterFormat,
    /// Any string, number or boolean. The scalar's source text is used.
    Scalar,
    /// A unit. Whether the unit exists is checked by the catalogue.
    Unit,
    /// An expression. Whether the expression is valid is checked by the catalogue.
    Expression,
}

/// The maximum length of a name, in characters. Names are used as map keys, metric labels and parts of file
/// names.
pub(crate) const MAX_NAME: usize = 256;

#[derive(Clone, Copy)]
pub(crate) struct Words {
    /// A singular noun that says what these words are, such as "step type". It is used in messages.
    pub(crate) what: &'static str,
    /// Words that this host supports.
    pub(crate) known: &'static [&'static str],
    /// What to do with any other word.
    pub(crate) others: Others,
}

/// What to do with a word that is not in the vocabulary.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Others {
    /// The word is an error.
    Refused,
    /// The manifest format permits other words, but this host reports them as unsupported.
    Unsupported,
    /// The word is an error with the code for step types, which the first edition accepted.
    RefusedStepType,
}

#[derive(Clone)]
pub(crate) struct Object {
    /// The object's name in the JSON Schema. It must be unique among all objects.
    pub(crate) name: &'static str,
    /// A description for users.
    pub(crate) about: &'static str,
    pub(crate) fields: Vec<Field>,
    /// The shape of any additional fields, if the object allows fields with names that the author chooses.
    pub(crate) rest: Option<Box<Shape>>,
    /// At least one of these fields must be present. An empty list means that there is no such rule.
    pub(crate) one_of: Vec<Key>,
}

impl Object {
    /// An object without fields.
    pub(crate) fn new(name: &'static str, about: &'static str) -> Self {
        Self { name, about, fields: Vec::new(), rest: None, one_of: Vec::new() }
    }

    pub(crate) fn field(&self, name: &str) -> Option<&Field> {
        self.fields.iter().find(|field| field.key.name() == name)
    }
}

#[derive(Clone)]
pub(crate) struct Field {
    pub(crate) key: Key,
    /// The values that the field accepts.
    pub(crate) shape: Shape,
    /// Whether the field must be present.
    pub(crate) is_required: bool,
    /// A description for users.
    pub(crate) about: &'static str,
}

/// A tagged union of objects. The value of one field selects the kind of object.
#[derive(Clone)]
pub(crate) struct Tagged {
    /// A singular noun for the kinds, used in messages.
    pub(crate) what: &'static str,
    /// The field whose value gives the kind.
    pub(crate) tag: Key,
    /// Each valid tag value with the object that it selects. The tag is also one of the fields of each
    /// object.
    pub(crate) known: Vec<(&'static str, Object)>,
}

impl Tagged {
    /// Adds a kind of object, and inserts the tag as that object's first field. `about` is the description of
    /// the tag field.
    pub(crate) fn add(&mut self, word: &'static [&'static str; 1], about: &'static str, mut object: Object) {
        let shape = Shape::Words(Words { what: self.what, known: word, others: Others::Refused });
        object.fields.insert(0, Field { key: self.tag, shape, is_required: true, about });
        self.known.push((word[0], object));
    }

    /// Returns the object that this tag value selects.
    pub(crate) fn object(&self, word: &str) -> Option<&Object> {
        self.known.iter().find(|(known, _)| *known == word).map(|(_, object)| object)
    }
}

/// An untagged union of objects. The fields that are present select the kind of object.
#[derive(Clone)]
pub(crate) struct Forms {
    /// A noun for the object, with its article, used in messages.
    pub(crate) what: &'static str,
    pub(crate) forms: Vec<Form>,
}

#[derive(Clone)]
pub(crate) struct Form {
    /// The fields that identify this form. An object has this form if any of them is present.
    pub(crate) signs: Vec<Key>,
    pub(crate) object: Object,
}
