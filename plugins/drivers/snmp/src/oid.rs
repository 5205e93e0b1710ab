//! The identifiers of objects, and patterns in which `*` stands for the row of a table.

use std::collections::BTreeMap;
use std::fmt;

use inquisitor_sdk::Error;

/// The most numbers in an identifier (RFC 2578, 3.5).
pub(crate) const MAX_ARCS: usize = 128;

pub(crate) type Oid = Vec<u32>;

/// The pattern of each address, by the text that a manifest or a profile has for it.
pub(crate) type Addresses = BTreeMap<String, Pattern>;

/// Parses an identifier such as `1.3.6.1.2.1.1.3.0`.
pub(crate) fn parse(text: &str) -> Option<Oid> {
    let oid = arcs(text.trim().trim_start_matches('.'))?;
    if matches!(oid[..], [0..=2, 0..=39, ..]) { Some(oid) } else { None }
}

/// Parses a part of an identifier.
pub(crate) fn arcs(text: &str) -> Option<Oid> {
    let arcs: Oid = text.split('.').map(|arc| arc.parse().ok()).collect::<Option<_>>()?;
    if arcs.len() <= MAX_ARCS { Some(arcs) } else { None }
}

pub(crate) fn below(parent: &[u32], arcs: &[u32]) -> Oid {
    [parent, arcs].concat()
}

pub(crate) fn dotted(arcs: &[u32]) -> String {
    arcs.iter().map(u32::to_string).collect::<Vec<_>>().join(".")
}

pub(crate) fn addresses<'a>(texts: impl Iterator<Item = &'a str>, pointer: &str) -> Result<Addresses, Error> {
    texts.map(|text| Ok((text.to_owned(), Pattern::parse(text, pointer)?))).collect()
}

/// An identifier that may have one `*`. At the end, the `*` stands for one or more numbers, and elsewhere for one.
#[derive(Clone, PartialEq)]
pub(crate) struct Pattern {
    /// The numbers before the `*`, or all numbers.
    pub(crate) prefix: Oid,
    /// The numbers after the `*`, if the pattern has one.
    suffix: Option<Oid>,
}

impl Pattern {
    /// `pointer` is the text's place in the parameters.
    pub(crate) fn parse(text: &str, pointer: &str) -> Result<Self, Error> {
        Self::of(text.trim()).ok_or_else(|| {
            let problem = format!(
                "`{text:.80}` must be an identifier in numbers, such as 1.3.6.1.2.1.1.3.0, with at most one `*`; \
                 `snmptranslate -On NAME` gives the numbers"
            );
            Error::invalid(pointer, problem)
        })
    }

    fn of(text: &str) -> Option<Self> {
        let Some((before, after)) = text.split_once(".*") else {
            return Some(Self { prefix: parse(text)?, suffix: None });
        };
        let suffix = if after.is_empty() { Oid::new() } else { arcs(after.strip_prefix('.')?)? };
        Some(Self { prefix: parse(before)?, suffix: Some(suffix) })
    }

    pub(crate) fn column(prefix: &[u32]) -> Self {
        Self { prefix: prefix.to_vec(), suffix: Some(Oid::new()) }
    }

    pub(crate) fn has_rows(&self) -> bool {
        self.suffix.is_some()
    }

    /// The subtree that holds all objects of the pattern.
    pub(crate) fn subtree(&self) -> &[u32] {
        if self.has_rows() { &self.prefix } else { &self.prefix[..self.prefix.len() - 1] }
    }

    pub(crate) fn in_row(&self, row: &[u32]) -> Oid {
        match &self.suffix {
            Some(suffix) => [&self.prefix, row, suffix].concat(),
            None => self.prefix.clone(),
        }
    }

    /// The row of an object that fits the pattern. Without a `*`, the row is empty.
    pub(crate) fn row_of<'a>(&self, oid: &'a [u32]) -> Option<&'a [u32]> {
        let rest = oid.strip_prefix(&self.prefix[..])?;
        match (self.suffix.as_deref(), rest) {
            (None, []) | (Some([]), [_, ..]) => Some(rest),
            (Some(suffix), [_, after @ ..]) if after == suffix => Some(&rest[..1]),
            _ => None,
        }
    }

    /// The pattern of another object in the same table, with its `*` at the same place.
    pub(crate) fn applied_to(&self, oid: &[u32]) -> Option<Self> {
        let (prefix, rest) = oid.split_at_checked(self.prefix.len())?;
        let after = rest.get(1..)?;
        let suffix = if self.suffix.as_ref()?.is_empty() { Oid::new() } else { after.to_vec() };
        Some(Self { prefix: prefix.to_vec(), suffix: Some(suffix) })
    }
}

impl fmt::Display for Pattern {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&dotted(&self.prefix))?;
        match self.suffix.as_deref() {
            None => Ok(()),
            Some([]) => formatter.write_str(".*"),
            Some(suffix) => write!(formatter, ".*.{}", dotted(suffix)),
        }
    }
}
