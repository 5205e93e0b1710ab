//! Rows of a query that a database server answers: PostgreSQL, MySQL, MariaDB, or one that speaks their protocol.
//!
//! | name | meaning |
//! |---|---|
//! | `query` | the one statement whose rows are read; it changes nothing |
//! | `values` | values for `$1`, `$2`, … in the query; for MySQL, for each `?` |
//! | `user`, `password` | login at the server; only the host sees the password |
//! | `certificates` | certificates to trust (PEM) if no public authority has signed the server's |
//! | `identity` | the host's own certificate and private key (PEM), best as `${NAME}`; only the host sees them |
//! | `tls` | `false` for no encryption, if the network in between is trusted; else the server must prove who it is |
//!
//! All other parameters are those of files with JSON lines.

use inquisitor_manifest::ParameterProblem;
use inquisitor_manifest::spec::Parameters;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::file;
use crate::parameters::{Reader, only};
use crate::table::{of_rows, values};

/// Bytes of a user or a password; fewer with letters beyond ASCII, of which some expand to many. The client hashes the
/// password as often as the server says.
const MAX_NAME: usize = 4 << 10;
const MAX_NON_ASCII_BYTES: usize = 256;
const OWN: [&str; 7] = ["query", "values", "user", "password", "certificates", "identity", "tls"];

/// What is asked of a database.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Query {
    /// A statement in SQL.
    pub text: String,
    /// Values of the statement's parameters, in order.
    pub values: Vec<Value>,
    /// The user's name at the server.
    pub user: Option<String>,
    /// The user's password.
    pub password: Option<String>,
    /// Certificates to trust as the server's, in PEM.
    pub certificates: Option<String>,
    /// The host's own certificate and private key, in PEM, if the server asks for them.
    pub identity: Option<String>,
    /// Whether the connection is encrypted and the server's certificate is checked.
    pub tls: bool,
}

impl Query {
    /// Read the parameters of the source.
    ///
    /// # Errors
    /// All that is wrong with them.
    pub fn new(parameters: &Parameters) -> Result<Self, Vec<ParameterProblem>> {
        let own = only(parameters, &OWN);
        let mut reader = Reader::new(&own, "/parameters", &OWN);
        let query = Self {
            text: reader.text("query").unwrap_or_default().trim().trim_end_matches(';').to_owned(),
            values: values(&mut reader),
            user: reader.text("user").map(str::to_owned),
            password: reader.text("password").map(str::to_owned),
            certificates: reader.text("certificates").map(str::to_owned),
            identity: reader.text("identity").map(str::to_owned),
            tls: reader.flag("tls").unwrap_or(true),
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
            return Err(reader.problems);
        }
        file::check(NAME, &of_file(parameters), file::Origin::Live)?;
        Ok(query)
    }
}

/// The name of the rows in messages.
pub(crate) const NAME: &str = "the database's answer";

pub(crate) fn check(parameters: &Parameters) -> Vec<ParameterProblem> {
    Query::new(parameters).err().unwrap_or_default()
}

/// The parameters for reading these rows from a file.
pub(crate) fn of_file(parameters: &Parameters) -> Parameters {
    let mut parameters = of_rows(parameters);
    for name in OWN {
        parameters.remove(name);
    }
    parameters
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
}
