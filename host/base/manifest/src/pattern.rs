//! Patterns of file names, such as `loggers/*.csv`, and the instrument ids that are derived from file names.

use std::collections::BTreeSet;

use wildmatch::WildMatch;

use crate::secret;
use crate::shape::TextRule;
use crate::spec::{MAX_FILES, MAX_INSTRUMENTS};

/// The maximum number of distinct patterns in one manifest. Each pattern is compared with every name in its
/// folder.
pub(crate) const MAX_PATTERNS: usize = 64;

/// Whether the file name in a path has the wildcard `*` or `?`. A path with a secret reference is never a pattern.
pub(crate) fn is_pattern(path: &str) -> bool {
    name_of(path).contains(['*', '?']) && !secret::text_has_secret(path)
}

/// Returns the folder part of a path. The result is empty or ends with a slash.
pub fn folder_of(path: &str) -> &str {
    path.rfind('/').map_or("", |slash| &path[..=slash])
}

/// The file name in a path.
pub fn name_of(path: &str) -> &str {
    &path[folder_of(path).len()..]
}

/// Returns the advice for a path that was not found, if it was written with backslashes between its folders.
pub fn backslash_help(path: &str) -> Option<&'static str> {
    // In double quotes, YAML turns the `\t` of `"logs\temp.csv"` into a tab.
    let had_backslash = path.contains('\\') || path.contains(char::is_control);
    had_backslash.then_some("write `/` between folders, on Windows too")
}

/// Returns the sorted paths of the files that match `pattern`. `names` lists the files in the pattern's
/// folder. As in a shell, a wildcard does not match a leading dot. The result is truncated to `MAX_FILES + 1`
/// paths, one more than a source may have.
pub(crate) fn matching(pattern: &str, names: &[String]) -> Vec<String> {
    let (folder, pattern) = (folder_of(pattern), name_of(pattern));
    let wildcards = WildMatch::new(pattern);
    // Loggers write `.CSV` as well as `.csv`, and a file that is left out could hide an excursion.
    let any_case = WildMatch::new(&with_lower_case_extension(pattern));
    let fits = |name: &&String| {
        (wildcards.matches(name) || any_case.matches(&with_lower_case_extension(name)))
            && name.starts_with('.') == pattern.starts_with('.')
    };
    let mut names: Vec<&String> = names.iter().filter(fits).collect();
    names.sort_unstable();
    // Escape the name, so that it is not mistaken for a secret reference.
    names.into_iter().take(MAX_FILES + 1).map(|name| format!("{folder}{}", secret::escape(name))).collect()
}

fn with_lower_case_extension(name: &str) -> String {
    match name.rsplit_once('.') {
        Some((stem, extension)) => format!("{stem}.{}", extension.to_ascii_lowercase()),
        None => name.to_owned(),
    }
}

/// Returns the id for an instrument that reads this file, which is the file name without its extension.
/// Returns `None` if that name is not a valid id.
pub fn id_of(path: &str) -> Option<String> {
    let name = name_of(path);
    let name = name.strip_suffix(".gz").unwrap_or(name);
    let stem = name.rsplit_once('.').map_or(name, |(stem, _)| stem);
    let is_id = TextRule::Name.check(stem).is_ok() && stem != "consensus" && !stem.contains("${");
    is_id.then(|| stem.to_owned())
}

/// Makes `name` unique among `taken` by appending `-2`, `-3`, … if needed. Adds the result to `taken` and
/// returns it.
pub fn unique(name: &str, taken: &mut BTreeSet<String>) -> String {
    let mut id = name.to_owned();
    // If more than `MAX_INSTRUMENTS` names are taken, start at a high suffix, because trying every suffix
    // from 1 would take quadratic time. Such a manifest is rejected anyway, so the exact suffix does not
    // matter.
    let mut count = if taken.len() > MAX_INSTRUMENTS { taken.len() } else { 1 };
    while !taken.insert(id.clone()) {
        count += 1;
        id = format!("{name}-{count}");
    }
    id
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pattern_matches_visible_files_in_order() {
        let names = ["b.csv", "a.csv", "._a.csv", "a.txt", "${KEY}.csv"].map(str::to_owned);
        assert_eq!(matching("data/*.csv", &names), ["data/$${KEY}.csv", "data/a.csv", "data/b.csv"]);
        assert_eq!(matching("?.txt", &names), ["a.txt"]);
    }

    #[test]
    fn the_case_of_an_extension_does_not_matter() {
        let names = ["a.csv", "B.CSV"].map(str::to_owned);
        for pattern in ["*.csv", "*.CSV"] {
            assert_eq!(matching(pattern, &names), ["B.CSV", "a.csv"]);
        }
        assert_eq!(matching("*V", &names), ["B.CSV"]);
    }

    #[test]
    fn only_the_file_name_may_have_wildcards() {
        assert!(is_pattern("data/*.csv") && is_pattern("logger-?.csv"));
        assert!(!is_pattern("*/a.csv") && !is_pattern("${FOLDER}/*.csv") && !is_pattern("a [1].csv"));
    }

    #[test]
    fn a_file_gives_its_name_without_extension() {
        let ids = ["data/door.csv", "door.csv.gz", "door", ".csv", "consensus.csv"].map(id_of);
        assert_eq!(
            ids.each_ref().map(Option::as_deref),
            [Some("door"), Some("door"), Some("door"), None, None]
        );
    }
}
