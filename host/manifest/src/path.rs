//! Field names, and the paths by which diagnostics point to a field.

use std::fmt;

/// The name of a field that the manifest format declares, such as `Requirement::MAX_GAP`. Fields are looked
/// up by `Key` instead of by string, so a name that does not exist is a compile error.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Key(&'static str);

impl Key {
    /// Only `#[derive(Declared)]` calls this.
    pub(crate) const fn declared(name: &'static str) -> Self {
        Self(name)
    }

    /// Returns the name as it appears in a manifest.
    pub(crate) const fn name(self) -> &'static str {
        self.0
    }
}

impl fmt::Display for Key {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.0)
    }
}

/// The path of a node from the root of the manifest. It lives on the stack while the tree is walked, and becomes text
/// only for a diagnostic.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Path<'a> {
    Root,
    Key(&'a Path<'a>, &'a str),
    Index(&'a Path<'a>, usize),
}

impl<'a> Path<'a> {
    /// The path of a declared field.
    pub(crate) fn field(&'a self, key: Key) -> Path<'a> {
        Path::Key(self, key.name())
    }

    /// The path of a field with any name.
    pub(crate) fn key(&'a self, key: &'a str) -> Path<'a> {
        Path::Key(self, key)
    }

    pub(crate) fn index(&'a self, index: usize) -> Path<'a> {
        Path::Index(self, index)
    }

    /// Formats this path and appends it to `parent`, which is an already formatted path.
    pub(crate) fn within(&self, mut parent: String) -> String {
        let own = self.to_string();
        if !parent.is_empty() && !own.starts_with('[') {
            parent.push('.');
        }
        parent.push_str(&own);
        parent
    }
}

impl fmt::Display for Path<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Path::Root => Ok(()),
            Path::Index(parent, index) => write!(formatter, "{parent}[{index}]"),
            Path::Key(parent, key) => {
                let simple = !key.is_empty()
                    && key.len() <= 64
                    && key.chars().all(|c| c.is_alphanumeric() || c == '_' || c == '-' || c == '$');
                match (simple, parent) {
                    (true, Path::Root) => write!(formatter, "{key}"),
                    (true, _) => write!(formatter, "{parent}.{key}"),
                    (false, _) => {
                        write!(formatter, "{parent}[{:?}]", crate::diagnostic::shorten((*key).to_owned(), 64))
                    }
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_read_as_people_write_them() {
        let root = Path::Root;
        let parameters = root.key("parameters");
        let list = parameters.key("a b");
        assert_eq!(list.index(3).to_string(), "parameters[\"a b\"][3]");
        assert_eq!(root.key("a").key("b").index(0).to_string(), "a.b[0]");
    }
}
