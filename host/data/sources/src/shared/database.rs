//! The parameters that all database sources have. `docs/reference/sources/database.md` describes them.

use std::fs::File;

use inquisitor_manifest::ParameterProblem;
use inquisitor_manifest::spec::Parameters;
use inquisitor_substrate::file;
use inquisitor_substrate::parameters::{Reader, only};
use inquisitor_substrate::table::{of_rows, values};
use inquisitor_values::Failure;
use jiff::Timestamp;
use jiff::tz::TimeZone;
use percent_encoding::percent_decode_str;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use url::Url;

use crate::connector::Output;
use crate::context::Context;
use crate::failure::invalid_at;

/// The maximum size in bytes of a user name or a password. A limit is needed because the client hashes the
/// password as many times as the server demands. The limit for non-ASCII text is lower, because some
/// non-ASCII characters expand to many characters.
const MAX_NAME: usize = 4 << 10;
const MAX_NON_ASCII_BYTES: usize = 256;
const OWN: [&str; 7] = ["query", "values", "user", "password", "certificates", "identity", "tls"];
/// The name of the time zone parameter. It applies both to the database session and to parsing the rows.
const TIME_ZONE: &str = "time_zone";

/// A query, with the settings for logging in to the database.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Query {
    /// A statement in SQL.
    pub(crate) text: String,
    /// Values of the statement's parameters, in order.
    pub(crate) values: Vec<Value>,
    /// The user's name at the server.
    pub(crate) user: Option<String>,
    /// The user's password.
    pub(crate) password: Option<String>,
    /// Trusted certificates for verifying the server, in PEM format.
    pub(crate) certificates: Option<String>,
    /// The host's own certificate and private key, in PEM, if the server asks for them.
    pub(crate) identity: Option<String>,
    /// Whether the connection is encrypted and the server's certificate is checked.
    pub(crate) tls: bool,
    /// The session's time zone. `None` leaves the server's default, as other clients do.
    #[serde(skip)]
    pub(crate) zone: Option<TimeZone>,
}

impl Query {
    /// Parses the parameters of a database source.
    ///
    /// # Errors
    /// Returns every problem in the parameters.
    pub(crate) fn new(parameters: &Parameters) -> Result<Self, Vec<ParameterProblem>> {
        let own = only(parameters, &OWN);
        let mut reader = Reader::new(&own, "/parameters", &OWN);
        let query = Self {
            text: without_terminator(reader.text("query").unwrap_or_default()).to_owned(),
            values: values(&mut reader),
            user: reader.text("user").map(str::to_owned),
            password: reader.text("password").map(str::to_owned),
            certificates: reader.text("certificates").map(str::to_owned),
            identity: reader.text("identity").map(str::to_owned),
            tls: reader.flag("tls").unwrap_or(true),
            // An invalid zone is reported below, by the check of the file's parameters.
            zone: zone(parameters),
        };
        for (name, value) in [("user", &query.user), ("password", &query.password)] {
            let most = if value.as_ref().is_some_and(|value| value.is_ascii()) {
                MAX_NAME
            } else {
                MAX_NON_ASCII_BYTES
            };
            if value.as_ref().is_some_and(|value| value.len() > most) {
                reader.problem(name, format!("may have {most} bytes"));
            }
        }
        if query.text.is_empty() && reader.problems.is_empty() {
            reader.problem(
                "query",
                "is the statement whose rows are read, as `SELECT time, level FROM levels`",
            );
        }
        if !reader.problems.is_empty() {
            return Err(reader.into_problems());
        }
        file::check(NAME, &file_parameters(parameters), file::Origin::Live)?;
        Ok(query)
    }

    /// The offset that the session's zone has at this moment, in seconds east of UTC.
    pub(crate) fn current_offset(&self) -> Option<i32> {
        self.zone.as_ref().map(|zone| zone.to_offset(Timestamp::now()).seconds())
    }
}

fn zone(parameters: &Parameters) -> Option<TimeZone> {
    file::time_zone(parameters.get(TIME_ZONE)?.as_str()?)
}

/// An offset as ISO 8601 writes it, such as `-03:30`.
pub(crate) fn offset_text(seconds: i32) -> String {
    let sign = if seconds < 0 { '-' } else { '+' };
    let minutes = seconds.unsigned_abs() / 60;
    format!("{sign}{:02}:{:02}", minutes / 60, minutes % 60)
}

/// Returns the percent-decoded database name from a URL. The name is empty if the URL has no path.
pub(crate) fn name_in(url: &str) -> Result<String, Failure> {
    let parsed =
        Url::parse(url).map_err(|error| invalid_at("url", format!("`{url}` is no address: {error}")))?;
    match percent_decode_str(parsed.path().trim_start_matches('/')).decode_utf8() {
        // The PostgreSQL and MySQL protocols both terminate the name with a zero byte, so the name must not
        // contain one.
        Ok(name) if !name.contains('\0') => Ok(name.into_owned()),
        _ => {
            Err(invalid_at("url", "the name of the database must be UTF-8 without `%00`; write `%` as `%25`"))
        }
    }
}

/// The name that error messages use for a query's rows, in place of a file name.
const NAME: &str = "the database's answer";

/// Builds the connector's output from a file that holds the rows of a query as JSON lines.
pub(crate) fn output(file: File, context: &Context<'_>) -> Output {
    Output::Spooled {
        file,
        name: NAME,
        parameters: file_parameters(context.request.source.parameters()),
        losses: Vec::new(),
    }
}

/// Returns the parameters with which the file reader reads the query's rows.
fn file_parameters(parameters: &Parameters) -> Parameters {
    let mut parameters = of_rows(parameters);
    for name in OWN {
        parameters.remove(name);
    }
    // The file reader rejects a time zone for times that are epoch counts or have an offset. In that case,
    // apply the zone only to the database session.
    if zone(&parameters).is_some()
        && let Err(problems) = file::check(NAME, &parameters, file::Origin::Live)
        && problems.iter().any(|problem| problem.pointer.ends_with(TIME_ZONE))
    {
        parameters.remove(TIME_ZONE);
    }
    parameters
}

/// Returns the SQL statement without its final `;` and without any comments after that semicolon.
fn without_terminator(query: &str) -> &str {
    // A line with a quote does not count as a comment, because the semicolon may then be inside a string
    // literal.
    let is_comment =
        |line: &str| line.trim().is_empty() || (line.trim().starts_with("--") && !line.contains(['\'', '"']));
    let statement = query.rsplit_once(';').filter(|(_, rest)| rest.lines().all(is_comment));
    statement.map_or(query, |(statement, _)| statement).trim().trim_end_matches(';')
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_query_is_needed_and_loses_its_end() {
        let query = |parameters: Value| Query::new(parameters.as_object().unwrap());
        assert_eq!(query(json!({ "query": "SELECT 1; " })).unwrap().text, "SELECT 1");
        assert!(query(json!({ "query": "SELECT 1" })).unwrap().tls);
        for (wrong, pointer) in [
            (json!({}), "/parameters/query"),
            (json!({ "query": "SELECT 1", "tls": "no" }), "/parameters/tls"),
            (json!({ "query": "SELECT 1", "pasword": "x" }), "/parameters/pasword"),
            (json!({ "query": "SELECT 1", "password": "x".repeat(5000) }), "/parameters/password"),
        ] {
            assert_eq!(query(wrong).unwrap_err()[0].pointer, pointer);
        }
    }

    #[test]
    fn the_session_takes_every_spelling_of_a_zone() {
        let query = |zone: &str| {
            let parameters = json!({ "query": "SELECT 1", "time_zone": zone, "timestamp_format": "epoch_s" });
            Query::new(parameters.as_object().unwrap())
        };
        for (zone, offset) in [
            ("UTC", "+00:00"),
            ("asia/kathmandu", "+05:45"),
            ("-03:30", "-03:30"),
            ("GMT+02:00", "+02:00"),
            ("Etc/GMT+2", "-02:00"),
        ] {
            assert_eq!(offset_text(query(zone).unwrap().current_offset().unwrap()), offset, "{zone}");
        }
        assert_eq!(query("UTC'; --").unwrap_err()[0].pointer, "/parameters/time_zone");
    }

    #[test]
    fn the_name_of_a_database_is_decoded() {
        for (path, name) in [
            ("", ""),
            ("/plant%20data", "plant data"),
            ("/kühlhaus", "kühlhaus"),
            ("/k%C3%BChlhaus?sslmode=disable", "kühlhaus"),
            ("/a%2Fb+100%25", "a/b+100%"),
        ] {
            assert_eq!(name_in(&format!("postgres://db{path}")).unwrap(), name);
        }
        name_in("mysql://db/k%FChlhaus").unwrap_err();
        name_in("mysql://db/a%00b").unwrap_err();
    }

    #[test]
    fn a_final_semicolon_may_have_a_comment_after_it() {
        assert_eq!(without_terminator("SELECT 1; -- the last day\n"), "SELECT 1");
        assert_eq!(without_terminator("SELECT '; -- x'"), "SELECT '; -- x'");
    }
}
