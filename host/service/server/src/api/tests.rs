use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use inquisitor_access::gate::Action;
use inquisitor_api_types::problem::ProblemKind;
use inquisitor_policy::Role;
use strum::VariantArray as _;

use super::*;

fn description() -> Value {
    serde_json::from_slice(&Document::new("").bytes).unwrap()
}

/// Returns the method, path and description of each operation.
fn operations(description: &Value) -> Vec<(String, String, Value)> {
    let paths = description["paths"].as_object().unwrap();
    let of_path = |(path, item): (&String, &Value)| {
        let of_method =
            |(method, operation): (&String, &Value)| (method.to_uppercase(), path.clone(), operation.clone());
        item.as_object().unwrap().iter().map(of_method).collect::<Vec<_>>()
    };
    paths.iter().flat_map(of_path).collect()
}

#[test]
fn the_paths_methods_and_statuses() {
    let mut text = String::new();
    for (method, path, operation) in operations(&description()) {
        let statuses: Vec<&str> =
            operation["responses"].as_object().unwrap().keys().map(String::as_str).collect();
        writeln!(text, "{method} {path}: {}", statuses.join(" ")).unwrap();
    }
    insta::assert_snapshot!(text);
}

#[test]
fn every_operation_has_a_summary_a_tag_and_an_id_of_its_own() {
    let description = description();
    let tags: Vec<&str> =
        description["tags"].as_array().unwrap().iter().map(|tag| tag["name"].as_str().unwrap()).collect();
    let mut ids = BTreeMap::new();
    for (method, path, operation) in operations(&description) {
        let at = format!("{method} {path}");
        assert!(operation["summary"].as_str().is_some_and(|text| text.ends_with('.')), "{at} has no summary");
        let tag = operation["tags"][0].as_str().unwrap_or_default();
        assert!(tags.contains(&tag), "{at} has the tag `{tag}`");
        let id = operation["operationId"].as_str().unwrap().to_owned();
        if let Some(other) = ids.insert(id.clone(), at.clone()) {
            panic!("{at} and {other} are both {id}");
        }
        for parameter in operation["parameters"].as_array().into_iter().flatten() {
            let described = parameter["description"].as_str().is_some_and(|text| !text.is_empty());
            assert!(described, "{at}: the parameter {} has no description", parameter["name"]);
        }
    }
}

#[test]
fn what_takes_a_key_says_so_and_what_it_answers_without() {
    for (method, path, operation) in operations(&description()) {
        let is_open = operation["security"]
            .as_array()
            .is_some_and(|all| all.iter().all(|one| one.as_object().unwrap().is_empty()));
        let is_v1 = path.starts_with("/v1/") && path != "/v1/openapi.json";
        assert_eq!(!is_open, is_v1 || path == rows::INFLUX_PATH, "{method} {path}");
        for status in ["400", "401", "403", "429", "500", "503"] {
            let there = operation["responses"].get(status).is_some();
            assert!(there || is_open, "{method} {path} does not document {status}");
        }
    }
}

#[test]
fn every_error_is_a_problem() {
    for (method, path, operation) in operations(&description()) {
        for (status, response) in operation["responses"].as_object().unwrap() {
            if status.as_str() < "400" || path == "/ready" || path == rows::INFLUX_PATH {
                continue;
            }
            let schema = &response["content"]["application/problem+json"]["schema"]["$ref"];
            assert_eq!(schema, "#/components/schemas/Problem", "{method} {path} {status}");
        }
    }
}

#[test]
fn every_reference_leads_somewhere() {
    fn visit(value: &Value, root: &Value) {
        match value {
            Value::Object(fields) => {
                if let Some(Value::String(reference)) = fields.get("$ref") {
                    let pointer = reference.strip_prefix('#').expect("references stay in the document");
                    assert!(root.pointer(pointer).is_some(), "{reference} leads nowhere");
                }
                fields.values().for_each(|field| visit(field, root));
            }
            Value::Array(items) => items.iter().for_each(|item| visit(item, root)),
            _ => {}
        }
    }
    let description = description();
    visit(&description, &description);
}

#[test]
fn the_document_is_the_same_each_time() {
    assert_eq!(describe().to_json().unwrap(), describe().to_json().unwrap());
    assert_eq!(Document::new("").tag.len(), 64);
}

/// Reads a page of the manual's reference. The tests compare the page with what the host serves.
fn reference_page(name: &str) -> String {
    let path = format!("{}/../../../docs/reference/{name}", env!("CARGO_MANIFEST_DIR"));
    std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("cannot read {path}: {error}"))
}

/// Returns the first cell of each table row, without its backticks.
fn first_cells(page: &str) -> impl Iterator<Item = &str> {
    page.lines().filter_map(|line| line.strip_prefix("| `")?.split_once('`').map(|(cell, _)| cell))
}

#[test]
fn the_manual_lists_every_operation_and_no_other() {
    let is_operation = |cell: &&str| {
        let (method, path) = cell.split_once(' ').unwrap_or_default();
        ["GET", "POST", "PUT", "DELETE"].contains(&method) && path.starts_with('/')
    };
    let page = reference_page("http-api.md");
    let listed: BTreeSet<String> = first_cells(&page).filter(is_operation).map(str::to_owned).collect();
    let served: BTreeSet<String> =
        operations(&description()).into_iter().map(|(method, path, _)| format!("{method} {path}")).collect();
    assert_eq!(listed, served);
}

/// Extracts the method and the path from a `curl … $HOST/path` command in the documentation.
fn request(command: &str) -> Option<(&str, &str)> {
    let rest = command.split_once("$HOST/")?.1;
    let end = rest.find([' ', '?', '\'', '"']).unwrap_or(rest.len());
    let method = match command.split_once("-X ") {
        Some((_, after)) => after.split(' ').next()?,
        None if [" -d ", " -F ", "--data-binary"].iter().any(|sends| command.contains(sends)) => "POST",
        None => "GET",
    };
    Some((method, &rest[..end]))
}

/// Whether a path matches a template, as `v1/keys/k` matches `/v1/keys/{id}`.
fn fits(template: &str, path: &str) -> bool {
    let template = template.trim_start_matches('/').split('/');
    let path = path.split('/');
    template.clone().count() == path.clone().count()
        && template
            .zip(path)
            .all(|(part, given)| part == given || (part.starts_with('{') && !given.is_empty()))
}

#[test]
fn the_manual_has_an_example_of_every_operation_and_each_is_one() {
    let operations = operations(&description());
    let commands = reference_page("http-api.md").replace("\\\n", " ");
    let requests: Vec<(&str, &str)> =
        commands.lines().filter(|line| line.starts_with("$ curl ")).filter_map(request).collect();
    for (method, path) in &requests {
        let is_served =
            operations.iter().any(|(served, template, _)| served == method && fits(template, path));
        assert!(is_served, "the example {method} /{path} is not served");
    }
    for (method, template, _) in &operations {
        let is_shown = requests.iter().any(|(shown, path)| shown == method && fits(template, path));
        assert!(is_shown, "{method} {template} has no example");
    }
}

#[test]
fn the_manual_lists_every_kind_of_problem_with_its_status() {
    let page = reference_page("http-api.md");
    let rows: BTreeSet<String> =
        page.lines().filter(|line| line.starts_with("| `")).map(|line| line.replace('`', "")).collect();
    for kind in ProblemKind::VARIANTS {
        let row = format!("| {} | {} | ", kind.slug(), kind.status());
        assert!(rows.iter().any(|line| line.starts_with(&row)), "no row for {}", kind.slug());
    }
}

#[test]
fn the_manual_says_what_each_role_may() {
    let page = reference_page("policies.md");
    for action in Action::ALL {
        let row = page.lines().find(|line| line.starts_with(&format!("| `{}` |", action.name())));
        let row = row.unwrap_or_else(|| panic!("no row for {}", action.name()));
        let cells: Vec<&str> = row.split('|').map(str::trim).skip(3).take(Role::ALL.len()).collect();
        let told: Vec<bool> = cells.iter().map(|cell| *cell == "✓").collect();
        let may: Vec<bool> = Role::ALL.iter().map(|role| action.roles().contains(role)).collect();
        assert_eq!(told, may, "{}: {row}", action.name());
    }
}
