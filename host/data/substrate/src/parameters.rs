//! Reads a source's parameters and collects every problem, so that none is silently ignored.

use std::ops::RangeInclusive;

use inquisitor_manifest::ParameterProblem;
use inquisitor_manifest::spec::Parameters;
use inquisitor_model::cause::Excerpt;
use inquisitor_model::explanation::Explanation;
use inquisitor_values::Parameter;
use jiff::Timestamp;
use serde_json::Value;

/// Formats names for a message, as in `a, b or c`.
pub fn one_of(names: &[&str]) -> String {
    match names {
        [] => String::new(),
        [only] => (*only).to_owned(),
        [first @ .., last] => format!("{} or {last}", first.join(", ")),
    }
}

/// Returns the known name that is most similar to `wrong`, if it is close enough for `wrong` to be a typo.
pub fn nearest<'a>(wrong: &str, known: &[&'a str]) -> Option<&'a str> {
    known
        .iter()
        .map(|name| (strsim::damerau_levenshtein(wrong, name), *name))
        // If more than a third of the letters differ, it is a different word and not a typo.
        .filter(|(distance, name)| distance * 3 <= name.len().max(wrong.len()))
        .min()
        .map(|(_, name)| name)
}

/// Returns the index of `name` in `names`. If there is no exact match, accepts a match that ignores case and
/// surrounding whitespace, provided that it is the only one.
pub(crate) fn position_of<'a>(name: &str, names: impl Iterator<Item = &'a str> + Clone) -> Option<usize> {
    names.clone().position(|known| known == name).or_else(|| {
        let name = name.trim().to_lowercase();
        let mut alike = names.enumerate().filter(|(_, known)| known.trim().to_lowercase() == name);
        alike.next().filter(|_| alike.next().is_none()).map(|(position, _)| position)
    })
}

/// Formats a value for a message. The value is quoted, control characters are escaped, and a long value is
/// truncated.
pub fn shown(value: &str) -> String {
    Excerpt::of(value).to_string()
}

/// Formats the name of a parameter for use in an error message.
fn named(name: &str) -> Explanation {
    match Parameter::from_name(name) {
        Some(parameter) => parameter.into(),
        None => format!("`{name}`").into(),
    }
}

/// A [`ParameterProblem`] whose advice is kept as structured data, so that the `check` command can phrase the
/// advice with its own command-line options.
#[derive(Debug, Clone, PartialEq)]
pub struct ExplainedProblem {
    /// A JSON Pointer to the parameter, relative to the object that has the parameters.
    pub pointer: String,
    /// What is wrong and what would be right.
    pub message: Explanation,
}

impl ExplainedProblem {
    /// Returns the problem's message, prefixed with the parameter's name instead of its JSON Pointer.
    pub fn with_name(&self) -> Explanation {
        let name = self.pointer.trim_start_matches("/parameters/").split('/').next().unwrap_or_default();
        named(name).then(": ").then(self.message.clone())
    }
}

impl From<ParameterProblem> for ExplainedProblem {
    fn from(problem: ParameterProblem) -> Self {
        Self { pointer: problem.pointer, message: problem.message.into() }
    }
}

/// Converts the problems into plain [`ParameterProblem`]s whose advice refers to manifest parameters.
pub fn for_manifest(problems: &[ExplainedProblem]) -> Vec<ParameterProblem> {
    problems
        .iter()
        .map(|problem| ParameterProblem {
            pointer: problem.pointer.clone(),
            message: problem.message.to_string(),
        })
        .collect()
}

/// Returns only the parameters that are listed in `names`.
pub fn only(parameters: &Parameters, names: &[&str]) -> Parameters {
    let mut parameters = parameters.clone();
    parameters.retain(|name, _| names.contains(&name.as_str()));
    parameters
}

/// Reads the members of one JSON object.
pub struct Reader<'a> {
    object: &'a Parameters,
    pointer: String,
    /// The problems found so far.
    pub problems: Vec<ExplainedProblem>,
}

impl<'a> Reader<'a> {
    /// Creates a reader for the object at `pointer`. Each member that is not in `known` is noted as a
    /// problem.
    pub fn new(object: &'a Parameters, pointer: &str, known: &[&str]) -> Self {
        let mut reader = Self { object, pointer: pointer.to_owned(), problems: Vec::new() };
        for name in object.keys().filter(|name| !known.contains(&name.as_str())) {
            let message = match nearest(name, known) {
                Some(near) => {
                    named(near).after(format!("unknown parameter {}; did you mean ", shown(name))).then("?")
                }
                None if known.is_empty() => {
                    format!("unknown parameter {}; there are none here", shown(name)).into()
                }
                None => format!("unknown parameter {}; there are {}", shown(name), known.join(", ")).into(),
            };
            reader.problem(name, message);
        }
        reader
    }

    /// Returns the problems found, with advice that refers to manifest parameters.
    pub fn into_problems(self) -> Vec<ParameterProblem> {
        for_manifest(&self.problems)
    }

    /// Notes a problem with a member.
    pub fn problem(&mut self, name: &str, message: impl Into<Explanation>) {
        let pointer = self.pointer_to(name);
        self.problems.push(ExplainedProblem { pointer, message: message.into() });
    }

    /// Notes a problem with an entry of a member that is a list.
    pub fn problem_at(&mut self, name: &str, position: usize, message: impl Into<Explanation>) {
        let pointer = format!("{}/{position}", self.pointer_to(name));
        self.problems.push(ExplainedProblem { pointer, message: message.into() });
    }

    /// The JSON Pointer of a parameter.
    pub fn pointer_to(&self, name: &str) -> String {
        format!("{}/{}", self.pointer, name.replace('~', "~0").replace('/', "~1"))
    }

    /// Returns a member's raw value. Null counts as not given.
    pub fn value(&self, name: &str) -> Option<&'a Value> {
        self.object.get(name).filter(|value| !value.is_null())
    }

    /// For a parameter with the two names `name` and `other`, returns the name that the object uses. Using
    /// both is noted as a problem.
    pub fn alias(&mut self, name: &'static str, other: &'static str) -> &'static str {
        match (self.value(name), self.value(other)) {
            (Some(_), Some(_)) => {
                let message = named(other).then(" is another name of ").then(named(name));
                self.problem(other, message.then("; give only one of them"));
                name
            }
            (None, Some(_)) => other,
            _ => name,
        }
    }

    /// Reads a text parameter.
    pub fn text(&mut self, name: &str) -> Option<&'a str> {
        match self.value(name)? {
            Value::String(text) => Some(text),
            _ => {
                self.problem(name, "must be text");
                None
            }
        }
    }

    /// Reads a boolean parameter.
    pub fn flag(&mut self, name: &str) -> Option<bool> {
        match self.value(name)? {
            Value::Bool(flag) => Some(*flag),
            _ => {
                self.problem(name, "must be true or false");
                None
            }
        }
    }

    /// Reads a finite number that must be within `range`.
    pub fn number(&mut self, name: &str, range: RangeInclusive<f64>) -> Option<f64> {
        let number = self.value(name)?.as_f64().filter(|number| number.is_finite());
        match number {
            Some(number) if range.contains(&number) => Some(number),
            _ => {
                self.problem(name, format!("must be {}", describe(&range)));
                None
            }
        }
    }

    /// Reads a whole number that must be within `range`.
    pub fn whole(&mut self, name: &str, range: RangeInclusive<u64>) -> Option<u64> {
        match self.value(name)?.as_u64() {
            Some(number) if range.contains(&number) => Some(number),
            _ => {
                self.problem(name, format!("must be a whole number of {} to {}", range.start(), range.end()));
                None
            }
        }
    }

    /// Reads a positive duration, and returns it in nanoseconds. The parameter is a number of seconds, or
    /// text such as `10s` or `1h30min`.
    pub fn duration(&mut self, name: &str) -> Option<i64> {
        let value = self.value(name)?;
        let duration = nanoseconds(value).filter(|duration| *duration > 0);
        if duration.is_none() {
            self.problem(
                name,
                "must be a length of time greater than zero: seconds, or text such as `250ms`, `10s`, `5min`, `1h`, `1d`",
            );
        }
        duration
    }

    /// Reads an RFC 3339 time, and returns it as nanoseconds since the Unix epoch.
    pub fn moment(&mut self, name: &str) -> Option<i64> {
        let moment = self.value(name)?.as_str().and_then(rfc3339);
        if moment.is_none() {
            self.problem(
                name,
                "must be an RFC 3339 time such as `2026-01-01T00:00:00Z`, of the years 1678 to 2261",
            );
        }
        moment
    }

    /// Reads a time that is given either in RFC 3339 or as a duration after `start`. Returns it as
    /// nanoseconds since the Unix epoch.
    pub fn moment_or_offset(&mut self, name: &str, start: i64) -> Option<i64> {
        let value = self.value(name)?;
        let moment = value
            .as_str()
            .and_then(rfc3339)
            .or_else(|| nanoseconds(value).and_then(|offset| start.checked_add(offset)));
        if moment.is_none() {
            self.problem(
                name,
                "must be an RFC 3339 time, or a length of time after the start: seconds, or text such as `10min`",
            );
        }
        moment
    }

    /// Reads a list of 1 to `most` distinct, non-empty texts.
    pub fn names(&mut self, name: &str, most: usize) -> Option<Vec<String>> {
        let Value::Array(items) = self.value(name)? else {
            self.problem(name, "must be a list of texts");
            return None;
        };
        if items.is_empty() || items.len() > most {
            self.problem(name, format!("must have 1 to {most} entries, not {}", items.len()));
            return None;
        }
        let mut names: Vec<String> = Vec::with_capacity(items.len());
        let mut seen = std::collections::HashSet::with_capacity(items.len());
        for (position, item) in items.iter().enumerate() {
            match item.as_str() {
                Some("") => {
                    self.problem_at(name, position, "must not be empty");
                }
                Some(text) if !seen.insert(text) => {
                    self.problem_at(name, position, format!("{} occurs twice", shown(text)));
                }
                Some(text) => names.push(text.to_owned()),
                None => self.problem_at(name, position, "must be text"),
            }
        }
        (names.len() == items.len()).then_some(names)
    }

    /// Reads a unit, which must be a UCUM code.
    pub fn unit(&mut self, name: &str) -> Option<String> {
        let unit = self.text(name)?;
        match check_unit(unit) {
            Ok(()) => Some(unit.to_owned()),
            Err(message) => {
                self.problem(name, message);
                None
            }
        }
    }
}

/// Checks that `unit` is a valid UCUM code.
pub(crate) fn check_unit(unit: &str) -> Result<(), String> {
    inquisitor_model::units::check_unit(unit).map_err(|error| error.to_string())
}

/// Parses an RFC 3339 time into nanoseconds since the Unix epoch.
pub(crate) fn rfc3339(text: &str) -> Option<i64> {
    let moment: Timestamp = text.parse().ok()?;
    i64::try_from(moment.as_nanosecond()).ok()
}

/// Describes a range for an error message.
fn describe(range: &RangeInclusive<f64>) -> String {
    match (*range.start(), *range.end()) {
        // Use exponent notation for very large bounds.
        (start, end) if start.abs().max(end.abs()) >= 1e9 => format!("a number of {start:e} to {end:e}"),
        (start, end) => format!("a number of {start} to {end}"),
    }
}

/// Converts a duration to nanoseconds. The duration is a number of seconds, or text that has numbers with
/// units.
fn nanoseconds(value: &Value) -> Option<i64> {
    let total = match value {
        Value::Number(seconds) => (seconds.as_f64()? * 1e9).round(),
        Value::String(text) => return i64::try_from(inquisitor_manifest::duration(text)?.as_nanos()).ok(),
        _ => return None,
    };
    // The range check keeps the value below 2^63, so the cast is exact.
    #[allow(clippy::cast_possible_truncation)]
    (0.0..9_223_372_036_854_775_808.0).contains(&total).then_some(total as i64)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn lengths_of_time() {
        assert_eq!(nanoseconds(&json!(1.5)), Some(1_500_000_000));
        assert_eq!(nanoseconds(&json!("10s")), Some(10_000_000_000));
        assert_eq!(nanoseconds(&json!("1h30min")), Some(5_400_000_000_000));
        for wrong in
            [json!(""), json!("10"), json!("s"), json!("-1s"), json!(-1), json!("99999999999d"), json!(true)]
        {
            assert_eq!(nanoseconds(&wrong), None, "{wrong}");
        }
    }

    #[test]
    fn the_nearest_name_is_named_only_when_it_is_near() {
        assert_eq!(nearest("sample", &["samples", "mean"]), Some("samples"));
        assert_eq!(nearest("stdev", &["mean", "stddev"]), Some("stddev"));
        assert_eq!(nearest("colour", &["samples", "mean"]), None);
    }

    #[test]
    fn a_pointer_escapes_its_names() {
        let object = json!({"a/b~c": 1});
        let object = object.as_object().unwrap();
        let reader = Reader::new(object, "/parameters", &["x"]);
        assert_eq!(reader.problems[0].pointer, "/parameters/a~1b~0c");
    }
}
