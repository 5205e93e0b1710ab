//! The terms in which the format is described: what a value may be. The types of [`crate::spec`] derive their shape.
//! [`crate::check`] judges a tree by it, and [`crate::schema`] writes it as JSON Schema. So the parser and the schema
//! cannot differ.

use inquisitor_values::TimeSpan;

use crate::path::Key;

/// What a value may be.
#[derive(Clone)]
pub(crate) enum Shape {
    /// A text that satisfies the rule.
    Text(TextRule),
    /// One word of a vocabulary.
    Words(Words),
    /// A whole number, both bounds inclusive.
    Integer { min: u64, max: u64 },
    /// A number between inclusive bounds. If `above` is set, the lower bound is exclusive.
    Number { min: f64, max: f64, above: bool },
    /// True or false.
    Boolean,
    /// A size of at least one byte, as `64MiB` or in bytes.
    Size,
    /// A length of time of at least `min`, as `10s` or in seconds.
    Duration { min: TimeSpan },
    /// A length of time in whole seconds, at least one.
    Seconds,
    /// An object whose fields are defined by its consumer. Secret references are resolved in it.
    Parameters,
    /// An object.
    Object(Object),
    /// A list.
    List { item: Box<Shape>, min: usize, max: usize },
    /// One item, or a list of them.
    OneOrMany { item: Box<Shape>, max: usize },
    /// An object whose field names are chosen by the author.
    Map { value: Box<Shape>, max: usize },
    /// A text, or an object. The last field describes both in words.
    TextOr(TextRule, Object, &'static str),
    /// An object of the shape `long`. Any value that is not an object is checked as the shorthand `short`.
    Shorthand { short: Box<Shape>, long: Box<Shape> },
    /// An object whose kind is given by the value of one field.
    Tagged(Tagged),
    /// An object whose kind follows from which fields it has.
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
    /// A change over time, as `0.05/a`.
    Drift,
    /// An IANA time zone, or an offset from UTC.
    TimeZone,
    /// A plugin: `name`, `name@version` or `name@sha256:…`.
    Plugin,
    /// Where a plugin comes from, such as `internal`.
    Provider,
    /// A path, in which secret references are resolved.
    Location,
    /// A key, which should be a secret reference.
    Key,
    /// A certificate with its private key, which must be a secret reference.
    Identity,
    /// An HTTP address. Secret references are resolved after the host name.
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
    /// A unit. The catalogue checks whether it exists.
    Unit,
    /// An expression. The catalogue checks whether it can be used.
    Expression,
}

/// The maximum length of a name, in characters. Names are used as map keys, metric labels and parts of file
/// names.
pub(crate) const MAX_NAME: usize = 256;

#[derive(Clone, Copy)]
pub(crate) struct Words {
    /// A singular noun for these words, used in messages.
    pub(crate) what: &'static str,
    /// Words that this host supports.
    pub(crate) known: &'static [&'static str],
    /// What to do with any other word.
    pub(crate) others: Others,
}

/// What to do with a word that is not in the vocabulary.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Others {
    /// It is a mistake.
    Refused,
    /// The format leaves the vocabulary open, but this host does not support the word.
    Unsupported,
    /// It is accepted with a warning.
    Warned,
}

#[derive(Clone)]
pub(crate) struct Object {
    /// Unique among the objects: its name in the JSON Schema.
    pub(crate) name: &'static str,
    /// A description for users.
    pub(crate) about: &'static str,
    pub(crate) fields: Vec<Field>,
    /// Shape of all further fields, if the author may choose their names.
    pub(crate) rest: Option<Box<Shape>>,
    /// Fields of which at least one must be there; empty if there is no such rule.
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
    /// Whether it must be there.
    pub(crate) is_required: bool,
    /// A description for users.
    pub(crate) about: &'static str,
}

/// Objects told apart by the value of a field.
#[derive(Clone)]
pub(crate) struct Tagged {
    /// A singular noun for the kinds, used in messages.
    pub(crate) what: &'static str,
    /// The field whose value gives the kind.
    pub(crate) tag: Key,
    /// Values of the tag, each with its object. Each object has the tag among its fields.
    pub(crate) known: Vec<(&'static str, Object)>,
}

impl Tagged {
    /// Adds a kind of object, whose first field becomes the tag. `about` describes the tag.
    pub(crate) fn add(&mut self, word: &'static [&'static str; 1], about: &'static str, mut object: Object) {
        let shape = Shape::Words(Words { what: self.what, known: word, others: Others::Refused });
        object.fields.insert(0, Field { key: self.tag, shape, is_required: true, about });
        self.known.push((word[0], object));
    }

    /// The object that this value of the tag stands for.
    pub(crate) fn object(&self, word: &str) -> Option<&Object> {
        self.known.iter().find(|(known, _)| *known == word).map(|(_, object)| object)
    }
}

/// Objects told apart by which fields they have.
#[derive(Clone)]
pub(crate) struct Forms {
    /// A noun for the object, with its article, used in messages.
    pub(crate) what: &'static str,
    pub(crate) forms: Vec<Form>,
}

#[derive(Clone)]
pub(crate) struct Form {
    /// The object has this form if any of these fields is there.
    pub(crate) signs: Vec<Key>,
    pub(crate) object: Object,
}
