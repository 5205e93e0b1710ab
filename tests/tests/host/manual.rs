//! The manual agrees with the binary: its tables of fields and options, its manifests and its links.
//!
//! A generated block stands between the comments `<!-- NAME -->` and `<!-- end of NAME -->`. The rows of its table come
//! from the binary. Their order and their last column, the description, are written by hand. With `UPDATE_DOCS=1`, the
//! tests rewrite the blocks, and then fail only for rows that still need a description.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};

use inquisitor_tests::{Ended, inquisitor, repository, run};
use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};
use serde_json::Value;

/// The generated cells of a row. The first cell identifies the row.
type Row = Vec<String>;

fn read(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

fn reference(page: &str) -> PathBuf {
    repository().join("docs/reference").join(page)
}

fn entries(folder: &Path) -> Vec<PathBuf> {
    let mut paths: Vec<PathBuf> = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    paths
}

fn is_page(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "md")
}

fn pages_below(folder: &Path) -> Vec<PathBuf> {
    let paths = entries(folder).into_iter();
    let paths = paths.flat_map(|path| if path.is_dir() { pages_below(&path) } else { vec![path] });
    paths.filter(|path| is_page(path)).collect()
}

/// Compares a block with `intro` followed by a table of `rows`, and returns what is wrong with the block.
fn check_block(page: &Path, name: &str, intro: &str, columns: &[&str], mut rows: Vec<Row>) -> Vec<String> {
    let place = format!("{}, block `{name}`", page.display());
    let mut text = read(page);
    let (begin, end) = (format!("<!-- {name} -->\n"), format!("<!-- end of {name} -->\n"));
    let (Some(from), Some(until)) = (text.find(&begin), text.find(&end)) else {
        return vec![format!("{place}: add a section with these two lines:\n{begin}{end}")];
    };
    let range = from + begin.len()..until;
    let old = text[range.clone()].to_owned();
    let described: Vec<(&str, &str)> = old
        .lines()
        .filter_map(|line| {
            let cells = line.strip_prefix("| ")?.strip_suffix(" |")?;
            Some((cells.split_once(" | ")?.0, cells.rsplit_once(" | ")?.1))
        })
        .collect();
    let position = |row: &Row| described.iter().position(|(key, _)| *key == row[0]);
    rows.sort_by_key(|row| position(row).unwrap_or(usize::MAX));

    let mut problems = Vec::new();
    let mut new = intro.to_owned();
    if !rows.is_empty() {
        if !new.is_empty() {
            new.push('\n');
        }
        writeln!(new, "| {} | description |", columns.join(" | ")).unwrap();
        writeln!(new, "{}|", "|---".repeat(columns.len() + 1)).unwrap();
    }
    for row in &rows {
        let description = position(row).map_or("", |index| described[index].1);
        if description.is_empty() {
            problems.push(format!("{place}: {} has no description", row[0]));
        }
        writeln!(new, "| {} | {description} |", row.join(" | ")).unwrap();
    }
    if new != old {
        if std::env::var_os("UPDATE_DOCS").is_some() {
            text.replace_range(range, &new);
            fs::write(page, text).unwrap();
        } else {
            problems.push(format!("{place}: out of date; run this test with UPDATE_DOCS=1 to get\n{new}"));
        }
    }
    problems
}

/// The schemas between which a schema offers a choice.
fn alternatives(schema: &Value) -> Vec<&Value> {
    match schema["anyOf"].as_array().or(schema["oneOf"].as_array()) {
        Some(choices) => choices.iter().collect(),
        None => ["else", "then"].into_iter().filter_map(|keyword| schema.get(keyword)).collect(),
    }
}

/// The types or values that a schema accepts, in the manual's words.
fn types(schema: &Value) -> Vec<String> {
    let mut choices: Vec<String> = alternatives(schema).into_iter().flat_map(types).collect();
    choices.dedup();
    if let Some(first) = choices.first() {
        // The manual says once that durations and sizes may be plain numbers.
        return if first == "duration" || first == "size" { vec![first.clone()] } else { choices };
    }
    if let Some(word) = schema["const"].as_str() {
        return vec![format!("`{word}`")];
    }
    if let Some(words) = schema["enum"].as_array() {
        return words.iter().map(|word| format!("`{}`", word.as_str().unwrap())).collect();
    }
    let pattern = schema["pattern"].as_str().unwrap_or_default();
    vec![match schema["type"].as_str().unwrap_or("object") {
        "string" if pattern.contains("|ms|") => "duration".to_owned(),
        "string" if pattern.contains("iB") => "size".to_owned(),
        "string" if pattern.starts_with("^[0-9]{4}-") => "date".to_owned(),
        "array" if schema["items"]["enum"].is_array() => {
            format!("list of {}", types(&schema["items"]).join(", "))
        }
        "array" => "list".to_owned(),
        name => format!("{name} {}", bounds(schema)).trim_end().to_owned(),
    }]
}

/// The range of a number, as `> 0 and ≤ 1`. The largest 64-bit integer is not worth printing.
fn bounds(schema: &Value) -> String {
    let signs = [("minimum", "≥"), ("exclusiveMinimum", ">"), ("maximum", "≤")];
    let bounds = signs.into_iter().filter_map(|(keyword, sign)| {
        let bound = schema[keyword].as_f64().filter(|bound| *bound < 1e18)?;
        Some(format!("{sign} {bound}"))
    });
    bounds.collect::<Vec<_>>().join(" and ")
}

/// The names of the objects that a field may hold, each with `[]` if the field holds a list of them.
fn objects<'s>(schema: &'s Value, suffix: &'static str) -> Vec<(&'s str, &'static str)> {
    if let Some(target) = schema["$ref"].as_str() {
        return vec![(target.trim_start_matches("#/$defs/"), suffix)];
    }
    match schema.get("items") {
        Some(item) => objects(item, "[]"),
        None => alternatives(schema).into_iter().flat_map(|choice| objects(choice, suffix)).collect(),
    }
}

/// The rows for an object's fields. A nested object that has no table of its own adds its fields with a prefix.
fn fields(definitions: &Value, tables: &BTreeMap<String, PathBuf>, object: &str, parent: &str) -> Vec<Row> {
    let object = &definitions[object];
    let named = object["properties"].as_object().unwrap().iter().map(|(name, field)| (name.as_str(), field));
    let others = object.get("additionalProperties").filter(|field| field.is_object());
    let mut rows = Vec::new();
    for (name, field) in named.chain(others.map(|field| ("*", field))) {
        let path = if parent.is_empty() { name.to_owned() } else { format!("{parent}.{name}") };
        let mut nested = objects(field, "");
        nested.retain(|(inner, _)| !tables.contains_key(*inner));
        let is_only_a_prefix = !nested.is_empty() && field["$ref"].is_string() && name != "*";
        if !is_only_a_prefix {
            let is_required = object["required"].as_array().is_some_and(|all| all.contains(&name.into()));
            let required = match (is_required, parent) {
                (false, _) => String::new(),
                (true, "") => " (required)".to_owned(),
                (true, _) => format!(" (required in `{parent}`)"),
            };
            rows.push(vec![format!("`{path}`"), format!("{}{required}", types(field).join(" or "))]);
        }
        for (inner, suffix) in nested {
            rows.extend(fields(definitions, tables, inner, &format!("{path}{suffix}")));
        }
    }
    rows
}

#[test]
fn every_field_of_the_schema_has_a_row() {
    let schema = run(["schema"]).json();
    let definitions = &schema["$defs"];
    let mut tables = BTreeMap::new();
    for page in pages_below(&repository().join("docs/reference")) {
        for line in read(&page).lines() {
            if let Some(object) = line.strip_prefix("<!-- fields of ") {
                tables.insert(object.trim_end_matches(" -->").to_owned(), page.clone());
            }
        }
    }
    // Every other object is nested in one of these, so it gets rows too.
    for (root, _) in objects(&schema, "") {
        assert!(tables.contains_key(root), "no page has the block `fields of {root}`");
    }
    let mut problems = Vec::new();
    for (object, page) in &tables {
        assert!(definitions[object].is_object(), "{}: the schema has no `{object}`", page.display());
        let rows = fields(definitions, &tables, object, "");
        problems.extend(check_block(page, &format!("fields of {object}"), "", &["field", "type"], rows));
    }
    assert!(problems.is_empty(), "{}", problems.join("\n"));
}

/// Sections of the help that many commands share. The page lists each of them once.
const SHARED_OPTIONS: [&str; 2] = ["General options", "Connection"];

/// Commands whose options are described on another page. Only the options that this page lacks get a row.
const DESCRIBED_ELSEWHERE: [(&str, &str); 3] = [
    ("inquisitor serve", "configuration.md"),
    ("inquisitor tenant create", "policies.md"),
    ("inquisitor tenant set", "policies.md"),
];

/// The parts of a command's `--help`.
#[derive(Default)]
struct Help {
    usage: String,
    subcommands: Vec<String>,
    options: Vec<HelpOption>,
}

struct HelpOption {
    section: String,
    /// The long name, as `--output`.
    flag: String,
    /// The names, the value and the environment variable, as a table cell.
    cell: String,
}

fn help(command: &str) -> Help {
    let ended = run(command.split(' ').skip(1).chain(["--help"]));
    assert_eq!(ended.code, 0, "{command}: {}", ended.stderr);
    let mut help = Help::default();
    let mut section = "";
    for line in ended.stdout.lines() {
        let text = line.trim_start();
        let indent = line.len() - text.len();
        if let Some(usage) = line.strip_prefix("Usage: ") {
            help.usage = usage.to_owned();
        } else if indent == 0 && line.ends_with(':') {
            section = line.trim_end_matches(':');
        } else if indent == 2 && section == "Commands" {
            help.subcommands.extend(text.split(' ').next().filter(|name| *name != "help").map(str::to_owned));
        } else if matches!(indent, 2 | 6) && text.starts_with('-') && !section.starts_with("Example") {
            let flag = text.split(' ').find(|word| word.starts_with("--")).unwrap().to_owned();
            let cell = format!("`{}`", text.replace('|', "\\|"));
            help.options.push(HelpOption { section: section.to_owned(), flag, cell });
        } else if let Some(variable) = text.strip_prefix("[env: ") {
            let variable = variable.split(['=', ']']).next().unwrap();
            write!(help.options.last_mut().unwrap().cell, ", `{variable}`").unwrap();
        }
    }
    help.options.retain(|option| option.flag != "--help");
    help
}

#[test]
fn every_command_and_option_has_its_description() {
    let page = reference("command-line.md");
    let columns = ["option, environment variable"];
    let mut problems = Vec::new();
    let root = help("inquisitor");
    for section in SHARED_OPTIONS {
        let options = root.options.iter().filter(|option| option.section == section);
        let rows = options.map(|option| vec![option.cell.clone()]).collect();
        problems.extend(check_block(&page, section, "", &columns, rows));
    }
    let mut commands = BTreeSet::new();
    let mut pending = vec!["inquisitor".to_owned()];
    while let Some(command) = pending.pop() {
        let Help { usage, subcommands, mut options } = help(&command);
        if !subcommands.is_empty() {
            pending.extend(subcommands.iter().map(|name| format!("{command} {name}")));
            continue;
        }
        let other = DESCRIBED_ELSEWHERE.iter().find(|(name, _)| *name == command);
        let other = other.map(|(_, page)| read(&reference(page))).unwrap_or_default();
        options.retain(|option| {
            !SHARED_OPTIONS.contains(&option.section.as_str())
                && !other.contains(&format!("`{}`", option.flag))
        });
        let rows = options.into_iter().map(|option| vec![option.cell]).collect();
        problems.extend(check_block(&page, &command, &format!("```text\n{usage}\n```\n"), &columns, rows));
        commands.insert(command);
    }
    assert!(problems.is_empty(), "{}", problems.join("\n"));
    let blocks = read(&page).matches("<!-- inquisitor ").count();
    assert_eq!(blocks, commands.len(), "the page describes a command that is not among {commands:?}");
}

#[test]
fn every_complete_manifest_of_the_reference_is_valid() {
    let folder = tempfile::tempdir().unwrap();
    // A pattern in a source must match a file.
    fs::create_dir(folder.path().join("loggers")).unwrap();
    fs::write(folder.path().join("loggers/door.csv"), "temperature\n5.0\n").unwrap();
    let starts_a_manifest = |line: &str| {
        ["instruments:", "manifest:", "kind: InquiryManifest"].iter().any(|key| line.starts_with(key))
    };
    let mut files = Vec::new();
    for page in pages_below(&repository().join("docs/reference")) {
        let text = read(&page);
        let blocks = text.split("```yaml\n").skip(1).map(|block| block.split("```").next().unwrap());
        for (index, block) in blocks.enumerate().filter(|(_, block)| block.lines().any(starts_a_manifest)) {
            let name = format!("{}-block-{}.yaml", page.file_stem().unwrap().to_str().unwrap(), index + 1);
            fs::write(folder.path().join(&name), block).unwrap();
            files.push(folder.path().join(name));
        }
    }
    assert!(!files.is_empty());
    let ended = Ended::from(inquisitor().arg("validate").args(&files).output().unwrap());
    assert_eq!(ended.code, 0, "{}{}", ended.stdout, ended.stderr);
}

/// The anchors of a page's headings, as GitHub makes them.
fn anchors(text: &str) -> BTreeSet<String> {
    let mut anchors = BTreeSet::new();
    let mut heading = String::new();
    for event in Parser::new_ext(text, Options::ENABLE_TABLES) {
        match event {
            Event::Start(Tag::Heading { .. }) => heading.clear(),
            Event::Text(part) | Event::Code(part) => heading.push_str(&part),
            Event::End(TagEnd::Heading(_)) => {
                let mut slug = heading.to_lowercase().replace(' ', "-");
                slug.retain(|letter| letter.is_alphanumeric() || matches!(letter, '-' | '_'));
                let (mut anchor, mut repeats) = (slug.clone(), 0);
                while !anchors.insert(anchor) {
                    repeats += 1;
                    anchor = format!("{slug}-{repeats}");
                }
            }
            _ => {}
        }
    }
    anchors
}

#[test]
fn every_relative_link_leads_somewhere() {
    let mut pages = pages_below(&repository().join("docs"));
    pages.extend(entries(&repository()).into_iter().filter(|path| is_page(path)));
    pages.extend(pages_below(&repository().join("tests/reference")));
    let mut broken = Vec::new();
    for page in &pages {
        let text = read(page);
        for event in Parser::new_ext(&text, Options::ENABLE_TABLES) {
            let Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) = event else {
                continue;
            };
            let link: &str = &dest_url;
            // A link with a scheme, or an email address, leads out of the repository.
            if link.contains([':', '@']) {
                continue;
            }
            let (path, anchor) = link.split_once('#').unwrap_or((link, ""));
            let target = if path.is_empty() { page.clone() } else { page.parent().unwrap().join(path) };
            let has_anchor =
                || anchor.is_empty() || is_page(&target) && anchors(&read(&target)).contains(anchor);
            if !(target.exists() && has_anchor()) {
                broken.push(format!("{}: {link}", page.display()));
            }
        }
    }
    assert!(broken.is_empty(), "broken links:\n{}", broken.join("\n"));
}

#[test]
fn the_list_of_pages_is_complete() {
    let docs = repository().join("docs");
    let index = docs.join("README.md");
    let text = read(&index);
    let mut missing = pages_below(&docs);
    missing.retain(|page| {
        let link = format!("]({})", page.strip_prefix(&docs).unwrap().display());
        *page != index && !text.contains(&link)
    });
    assert!(missing.is_empty(), "docs/README.md does not list {missing:?}");
}
