//! The host's store of secrets, and the redaction of everything that a call returns.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use inquisitor_model::reading::{Observation, Value};
use inquisitor_net::redact::Redactor;
use inquisitor_net::secrets::{MAX_SECRET_BYTES, MIN_SECRET_BYTES, ResolveError, Secrets};
use inquisitor_os::text::{decode, without_byte_order_mark};
use inquisitor_runtime::request::Report;

/// Looks up secrets in a directory, with one file per secret, and in the environment. Only allowed names are
/// looked up. By default, no name is allowed.
#[derive(Clone, Default)]
pub struct AllowedSecrets {
    /// Names that manifests may refer to.
    pub allowed: BTreeSet<String>,
    /// A directory with one file per secret, as Kubernetes mounts a Secret. If set, it is searched first.
    pub directory: Option<PathBuf>,
    /// Secrets that were removed from the environment, so that plugins cannot find them there. They are
    /// searched after `directory`.
    pub taken: BTreeMap<String, String>,
}

impl Secrets for AllowedSecrets {
    fn get(&self, name: &str) -> Result<String, ResolveError> {
        match self.find(name)? {
            secret if secret.len() < MIN_SECRET_BYTES => Err(ResolveError::TooShort(name.to_owned())),
            secret => Ok(secret),
        }
    }

    fn allows(&self, name: &str) -> bool {
        self.allowed.contains(name)
    }
}

impl AllowedSecrets {
    fn find(&self, name: &str) -> Result<String, ResolveError> {
        if !self.allows(name) {
            return Err(ResolveError::NotAllowed(name.to_owned()));
        }
        // Check the name, because it is used as a file name. The manifest parser accepts only letters, digits
        // and underscores, but this code does not rely on the parser.
        let plain = !name.is_empty()
            && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_' || byte == b'-');
        if plain && let Some(directory) = &self.directory {
            let path = directory.join(name);
            if path.is_file() {
                let too_large = path.metadata().is_ok_and(|metadata| metadata.len() > MAX_SECRET_BYTES);
                if too_large {
                    return Err(ResolveError::TooLarge(name.to_owned()));
                }
                return std::fs::read(&path)
                    .and_then(decode)
                    .map(|text| without_byte_order_mark(&text).trim_end_matches(['\n', '\r']).to_owned())
                    .map_err(|error| ResolveError::Unreadable(name.to_owned(), error.to_string()));
            }
        }
        if let Some(secret) = self.taken.get(name) {
            return Ok(secret.clone());
        }
        std::env::var(name).map_err(|_| ResolveError::NotSet(name.to_owned()))
    }
}

/// Removes secrets from every part of a report that is stored and can hold text.
pub(crate) fn redact_report(report: &mut Report, secrets: &Redactor) {
    if secrets.is_empty() {
        return;
    }
    let redact = |text: &mut String| secrets.redact(text);
    for line in &mut report.logs {
        redact(&mut line.message);
        for (name, value) in &mut line.attributes {
            redact(name);
            redact(value);
        }
    }
    for denial in &mut report.denials {
        redact(denial);
    }
    if let Some(observation) = report.readings_mut() {
        redact_observation(observation, secrets);
    }
    if let Err(failure) = &mut report.result {
        secrets.redact_failure(failure);
    }
}

fn redact_observation(observation: &mut Observation, secrets: &Redactor) {
    for reading in &mut observation.readings {
        secrets.redact(&mut reading.quantity);
        secrets.redact(&mut reading.unit);
        redact_value(&mut reading.value, secrets);
        redact_attributes(&mut reading.attributes, secrets);
    }
    for series in &mut observation.series {
        secrets.redact(&mut series.quantity);
        secrets.redact(&mut series.unit);
        redact_attributes(&mut series.attributes, secrets);
    }
}

fn redact_attributes(attributes: &mut BTreeMap<String, Value>, secrets: &Redactor) {
    let all = std::mem::take(attributes).into_iter().map(|(mut name, mut value)| {
        secrets.redact(&mut name);
        redact_value(&mut value, secrets);
        (name, value)
    });
    *attributes = all.collect();
}

fn redact_value(value: &mut Value, secrets: &Redactor) {
    match value {
        Value::Text(text) => secrets.redact(text),
        Value::Bytes(bytes) => secrets.redact_bytes(bytes),
        Value::Number(_) | Value::Integer(_) | Value::Boolean(_) => {}
    }
}

#[cfg(test)]
mod tests {
    use inquisitor_model::call::{LogLevel, LogLine, Transcript, Usage};
    use inquisitor_model::reading::Reading;
    use inquisitor_net::redact::REDACTED;
    use inquisitor_values::Failure;

    use super::*;

    fn report(result: Result<Observation, Failure>) -> Report {
        let line = LogLine {
            level: LogLevel::Info,
            message: "using hunter22 now".into(),
            attributes: vec![("key".into(), "hunter22".into())],
        };
        Report {
            result,
            salvaged: None,
            logs: vec![line],
            usage: Usage::default(),
            transcript: Transcript::default(),
            state: None,
            denials: vec!["http hunter22.example:443".into()],
            losses: Vec::new(),
        }
    }

    #[test]
    fn a_secret_is_redacted_wherever_text_is_kept() {
        let reading = Reading {
            quantity: "reply".into(),
            value: Value::Text("token=hunter22;".into()),
            unit: "hunter22".into(),
            uncertainty: None,
            confidence: 1.0,
            time: None,
            attributes: [("raw".to_owned(), Value::Bytes(b"hunter22".to_vec()))].into(),
        };
        let mut report = report(Ok(Observation { readings: vec![reading], series: vec![] }));
        redact_report(&mut report, &Redactor::new(["hunter22".to_owned()]));
        let text = format!("{report:?}");
        assert!(!text.contains("hunter22"), "{text}");
        assert!(text.contains(REDACTED));
    }

    #[test]
    fn a_secret_is_redacted_from_a_failure() {
        let mut report = report(Err(Failure::Failed { message: "401 for hunter22".into() }));
        redact_report(&mut report, &Redactor::new(["hunter22".to_owned()]));
        assert_eq!(report.result, Err(Failure::Failed { message: "401 for [secret]".into() }));
    }

    #[test]
    fn a_name_that_is_not_allowed_is_refused_even_if_it_is_set() {
        let secrets = AllowedSecrets::default();
        let error = secrets.get("PATH").unwrap_err().to_string();
        assert!(error.contains("`PATH` is not on the list"), "{error}");
    }

    #[test]
    fn a_file_comes_before_the_environment_and_loses_its_newline() {
        let directory = tempfile::tempdir().unwrap();
        let secrets = AllowedSecrets {
            allowed: ["PATH".to_owned()].into(),
            directory: Some(directory.path().to_owned()),
            taken: BTreeMap::new(),
        };
        let from_windows = "\u{feff}from-file\r\n";
        let from_powershell = from_windows.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for saved in [Vec::from("from-file\n"), Vec::from(from_windows), from_powershell] {
            std::fs::write(directory.path().join("PATH"), saved).unwrap();
            assert_eq!(secrets.get("PATH"), Ok("from-file".to_owned()));
        }
    }
}
