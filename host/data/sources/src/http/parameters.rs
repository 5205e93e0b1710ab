//! The parameters of an API source. `docs/reference/sources/api.md` describes them.

use std::collections::BTreeMap;

use inquisitor_manifest::spec::Parameters;
use inquisitor_manifest::{ParameterProblem, header_fault};
use inquisitor_substrate::file;
use inquisitor_substrate::parameters::{Reader, only, shown};
use serde_json::Value;

use super::table::Layout;
use crate::s3::Keys;

const OWN: [&str; 5] = ["headers", "rows", "next", "format", "s3"];
const MAX_HEADERS: usize = 32;

/// The settings for requests to an API, and the location of the rows in its answers.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct Api {
    /// Headers of each request.
    pub(crate) headers: BTreeMap<String, String>,
    /// The keys with which requests are signed.
    pub(crate) s3: Option<Keys>,
    /// The layout of each page, if the `format` parameter specifies a table format.
    pub(super) table: Option<Layout>,
    /// Whether the parameters declare the answer to be JSON. If they declare neither JSON nor a table, the
    /// content decides.
    pub(super) is_json: bool,
    pub(super) rows: Vec<String>,
    pub(super) paging: Paging,
    /// The parameters for the file reader.
    pub(super) of_file: Parameters,
}

/// How to find the next page, as set by the `next` parameter.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(super) enum Paging {
    /// A response header identifies the next page.
    #[default]
    Headers,
    /// The JSON member at this pointer gives the address of the next page. If it gives none, the response
    /// headers are used.
    Member(Vec<String>),
    /// Only the first page is wanted.
    Off,
}

impl Api {
    /// Parses the parameters of the source.
    ///
    /// # Errors
    /// Returns every problem in the parameters.
    pub(crate) fn new(parameters: &Parameters) -> Result<Self, Vec<ParameterProblem>> {
        let own = only(parameters, &OWN);
        let mut reader = Reader::new(&own, "/parameters", &OWN);
        let mut api = Self::default();
        match reader.value("headers") {
            None => {}
            Some(Value::Object(headers)) if headers.len() <= MAX_HEADERS => {
                for (name, value) in headers {
                    match (header_fault(name), value.as_str()) {
                        (None, Some(value)) => drop(api.headers.insert(name.clone(), value.to_owned())),
                        (wrong, _) => {
                            let wrong = wrong.unwrap_or("is no text");
                            reader.problem("headers", format!("the header {} {wrong}", shown(name)));
                        }
                    }
                }
            }
            Some(_) => reader.problem(
                "headers",
                format!("must be at most {MAX_HEADERS} names with texts, as {{ Accept: text/csv }}"),
            ),
        }
        match reader.text("format") {
            None | Some("json") => {}
            Some(format) => api.table = Some(Layout::new(format, parameters)),
        }
        match reader.value("s3") {
            None => {}
            Some(Value::Object(keys)) => match Keys::new(keys, "/parameters/s3") {
                Ok(keys) => api.s3 = Some(keys),
                Err(problems) => reader.problems.extend(problems.into_iter().map(Into::into)),
            },
            Some(_) => reader.problem("s3", "must have `region`, `access_key` and `secret_key`"),
        }
        api.rows = pointer(&mut reader, "rows").unwrap_or_default();
        api.paging = match reader.value("next") {
            None => Paging::Headers,
            Some(Value::Bool(false)) => Paging::Off,
            Some(Value::String(_)) => pointer(&mut reader, "next").map_or(Paging::Headers, Paging::Member),
            Some(_) => {
                reader.problem("next", "must be a JSON Pointer, as `/links/next`, or `false` for one page");
                Paging::Headers
            }
        };
        if api.table.is_some() && parameters.contains_key("rows") {
            reader.problem("rows", "is for JSON alone; this `format` is a table");
        }
        if api.table.is_some() && matches!(api.paging, Paging::Member(_)) {
            reader.problem("next", "can only be `false` for a table, whose pages are linked by headers");
        }
        if !reader.problems.is_empty() {
            return Err(reader.into_problems());
        }
        api.is_json = api.has_envelope() || parameters.get("format").is_some_and(|format| format == "json");
        api.of_file = file_parameters(parameters, api.is_json);
        inquisitor_substrate::check(NAME, &api.of_file, file::Origin::Live)?;
        Ok(api)
    }

    /// Returns whether the source's answers always have a single page. Only then does a 304 status prove that
    /// the whole answer is unchanged. An `ETag` covers the body of only one page, and a 304 response need not
    /// repeat the `Link` or `Content-Range` header that points to further pages.
    pub(super) fn has_one_page(&self) -> bool {
        self.paging == Paging::Off || self.s3.is_some()
    }

    /// Returns whether the rows or the link to the next page must be looked up in each page by a JSON
    /// Pointer.
    pub(super) fn has_envelope(&self) -> bool {
        !self.rows.is_empty() || matches!(self.paging, Paging::Member(_))
    }
}

/// The name by which error messages refer to the fetched rows, in place of a file name.
pub(crate) const NAME: &str = "the answer";

/// Returns the parameters for the file reader. If `parameters` has no `format`, `is_json` decides whether the
/// rows are read as JSON.
pub(crate) fn file_parameters(parameters: &Parameters, is_json: bool) -> Parameters {
    let mut parameters = parameters.clone();
    parameters.retain(|name, _| name == "format" || !OWN.contains(&name.as_str()));
    if parameters.get("format").map_or(is_json, |format| format == "json") {
        parameters.insert("format".to_owned(), "jsonl".into());
    }
    parameters
}

/// Reads the parameter `name` as a JSON Pointer (RFC 6901), and returns its segments.
fn pointer(reader: &mut Reader<'_>, name: &str) -> Option<Vec<String>> {
    let text = reader.text(name)?;
    if !text.is_empty() && !text.starts_with('/') {
        reader.problem(name, "must be a JSON Pointer, as `/data/items`");
    }
    Some(text.split('/').skip(1).map(|part| part.replace("~1", "/").replace("~0", "~")).collect())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn api(parameters: &Value) -> Result<Api, Vec<ParameterProblem>> {
        Api::new(parameters.as_object().unwrap())
    }

    #[test]
    fn wrong_parameters_are_told_all_at_once() {
        let problems = api(&json!({ "headers": { "A": 1 }, "rows": "data", "next": 7 })).unwrap_err();
        let pointers: Vec<&str> = problems.iter().map(|problem| problem.pointer.as_str()).collect();
        assert_eq!(pointers, ["/parameters/headers", "/parameters/rows", "/parameters/next"]);
        let table = api(&json!({ "format": "csv", "rows": "/r" })).unwrap_err();
        assert_eq!(table[0].pointer, "/parameters/rows");
        assert_eq!(api(&json!({ "colums": ["a"] })).unwrap_err()[0].pointer, "/parameters/colums");
        assert!(api(&json!({ "format": "csv", "delimiter": ";", "next": false })).unwrap().table.is_some());
    }
}
