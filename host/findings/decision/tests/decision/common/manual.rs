//! Helpers for the tables in the manual that tests generate. A page is identified by its path in the
//! repository.

use std::path::{Path, PathBuf};

/// The location of a table in its page. The table lies between two comments that contain its name.
struct Table {
    path: PathBuf,
    text: String,
    range: std::ops::Range<usize>,
}

fn find(page: &str, name: &str) -> Table {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..").join(page);
    let text = std::fs::read_to_string(&path).unwrap();
    let begin = format!("<!-- {name} -->\n");
    let end = format!("<!-- end of {name} -->\n");
    let from = text.find(&begin).unwrap_or_else(|| panic!("{page} has no `{begin}`")) + begin.len();
    let until = text.find(&end).unwrap_or_else(|| panic!("{page} has no `{end}`"));
    Table { path, text, range: from..until }
}

/// Writes the table if the environment variable `UPDATE_DOCS` is set.
pub(crate) fn write_table(page: &str, name: &str, table: &str) {
    if std::env::var_os("UPDATE_DOCS").is_some() {
        let Table { path, mut text, range } = find(page, name);
        text.replace_range(range, table);
        std::fs::write(path, text).unwrap();
    }
}

/// Writes the table like [`write_table`], then fails if the page's table differs.
pub(crate) fn assert_table(page: &str, name: &str, table: &str) {
    write_table(page, name, table);
    let Table { text, range, .. } = find(page, name);
    assert!(
        &text[range] == table,
        "the table `{name}` of {page} is out of date; regenerate it with `UPDATE_DOCS=1 cargo xtask \
         test only decision --all`"
    );
}
