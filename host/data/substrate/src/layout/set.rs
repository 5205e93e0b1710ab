//! The layouts that a reader may choose from.

use std::sync::{Arc, LazyLock};

use wildmatch::WildMatch;

use super::FileLayout;

/// The layouts that come with the program. A test checks each of them.
static SHIPPED: LazyLock<Layouts> = LazyLock::new(|| {
    let layouts: Vec<FileLayout> = serde_saphyr::from_str(include_str!("shipped.yaml")).unwrap_or_default();
    Layouts(layouts.into())
});

/// Layouts with distinct names. If several recognize a file, the first is used.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Layouts(Arc<[FileLayout]>);

impl Layouts {
    /// Returns the layouts that come with the program.
    pub fn shipped() -> Self {
        SHIPPED.clone()
    }

    /// Returns these layouts after `preferred`, which replace those of the same name.
    #[must_use]
    pub fn after(&self, preferred: impl IntoIterator<Item = FileLayout>) -> Self {
        let mut all: Vec<FileLayout> = Vec::new();
        for layout in preferred.into_iter().chain(self.iter().cloned()) {
            if all.iter().all(|known| known.name != layout.name) {
                all.push(layout);
            }
        }
        Self(all.into())
    }

    /// Returns the layouts whose `file_name` admits a file of this name.
    #[must_use]
    pub fn for_file(&self, name: &str) -> Self {
        let admits = |layout: &&FileLayout| {
            layout.file_name.as_ref().is_none_or(|pattern| WildMatch::new(pattern).matches(name))
        };
        Self(self.iter().filter(admits).cloned().collect())
    }

    /// Returns the layout with this name.
    pub fn named(&self, name: &str) -> Option<&FileLayout> {
        self.iter().find(|layout| layout.name == name)
    }

    /// Returns the layout with this name as the value of a source's `layout` parameter.
    pub fn parameter(&self, name: &str) -> Option<serde_json::Value> {
        Some(serde_json::json!(self.named(name)?))
    }

    /// Returns the layouts in their order.
    pub fn iter(&self) -> impl Iterator<Item = &FileLayout> {
        self.0.iter()
    }
}

impl From<FileLayout> for Layouts {
    fn from(layout: FileLayout) -> Self {
        Self(Arc::new([layout]))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_shipped_layout_is_valid_has_its_own_name_and_survives_saving() {
        let all: Vec<FileLayout> = serde_saphyr::from_str(include_str!("shipped.yaml")).unwrap();
        assert_eq!(Layouts::shipped().after([]).iter().count(), all.len());
        for layout in all {
            assert!(layout.description.is_some(), "{}", layout.name);
            assert_eq!(FileLayout::parse(&layout.to_yaml()), Ok(layout));
        }
    }
}
