//! Plugins whose components are part of the program.

use std::fmt;
use std::path::Path;

/// A component that is embedded in the program. Its name and aliases are known without compiling it.
#[derive(PartialEq, Eq)]
pub struct BuiltIn {
    /// The plugin's name.
    pub name: &'static str,
    /// Its other names.
    pub aliases: &'static [&'static str],
    /// The component.
    pub bytes: &'static [u8],
    /// Whether the plugin is a driver. A host compiles a driver only when it is first needed. Any other plugin with its
    /// name takes precedence, because that plugin may be older than the driver.
    pub is_driver: bool,
}

impl BuiltIn {
    /// The name and the aliases.
    pub fn names(&self) -> impl Iterator<Item = &'static str> {
        std::iter::once(self.name).chain(self.aliases.iter().copied())
    }

    /// Returns whether this built-in plugin is used in place of `file`, a file in a plugin folder. Packages
    /// and earlier installations keep a copy of each built-in plugin in that folder, named after the plugin.
    /// The built-in plugin wins because that copy may be outdated.
    pub(super) fn replaces(&self, file: &Path) -> bool {
        let replaces = !self.is_driver && file.file_stem().is_some_and(|stem| stem == self.name);
        if replaces && super::files::read_component(file).is_ok_and(|bytes| bytes != self.bytes) {
            tracing::info!(
                file = %file.display(),
                "the built-in plugin `{}` is used in place of this file; --plugin selects the file",
                self.name
            );
        }
        replaces
    }
}

impl fmt::Debug for BuiltIn {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("BuiltIn").field("name", &self.name).finish_non_exhaustive()
    }
}
