//! The region and the credentials of an object store, as a manifest gives them.

use inquisitor_manifest::ParameterProblem;
use inquisitor_manifest::spec::{DEFAULT_REGION, Parameters};
use inquisitor_substrate::parameters::Reader;

/// The region and the credentials with which requests to a store are signed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Keys {
    /// Region of the store.
    pub region: String,
    /// The access key and the secret key. `None` for a bucket that allows anonymous access.
    pub key: Option<(String, String)>,
    /// The token that comes with a temporary key.
    pub session_token: Option<String>,
}

impl Keys {
    /// Reads the keys from `parameters`. `pointer` is the JSON Pointer of that object, for use in error
    /// messages.
    ///
    /// # Errors
    /// Returns every problem in the parameters.
    pub fn new(parameters: &Parameters, pointer: &str) -> Result<Self, Vec<ParameterProblem>> {
        let mut reader =
            Reader::new(parameters, pointer, &["region", "access_key", "secret_key", "session_token"]);
        let region = reader.text("region").unwrap_or(DEFAULT_REGION).to_owned();
        let key = match (reader.text("access_key"), reader.text("secret_key")) {
            (Some(name), Some(secret)) => Some((name.to_owned(), secret.to_owned())),
            (None, None) => None,
            (Some(_), None) => {
                reader.problem("secret_key", "goes with `access_key`, as `${S3_SECRET_KEY}`");
                None
            }
            (None, Some(_)) => {
                reader.problem("access_key", "goes with `secret_key`");
                None
            }
        };
        // Treat an empty token as no token. Environments that use a permanent key often set the token to an
        // empty string.
        let session_token = reader.text("session_token").filter(|token| !token.is_empty()).map(str::to_owned);
        if session_token.is_some() && reader.value("access_key").is_none() {
            reader.problem("session_token", "goes with `access_key` and `secret_key`");
        }
        if reader.problems.is_empty() {
            Ok(Self { region, key, session_token })
        } else {
            Err(reader.into_problems())
        }
    }
}
