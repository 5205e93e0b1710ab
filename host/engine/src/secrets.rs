//! Secrets: looked up at the moment of use, and struck out of everything that a step brings back.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use inquisitor_findings::reading::{Observation, Value};
use inquisitor_journal::Failure;
use inquisitor_journal::policy::Bounds;
use inquisitor_manifest::secret;
use inquisitor_manifest::spec::{self, AddedHeaders, Parameters};
use inquisitor_runtime::request::{HostHeaders, Report, Trust};
use inquisitor_runtime::strike::Secrets as Struck;

/// Shortest secret. Striking out shorter ones would blank out ordinary text.
const MIN_SECRET_BYTES: usize = 4;

/// Largest secret file, in bytes.
const MAX_SECRET_BYTES: u64 = 64 << 10;

/// Most references that are resolved for one call or request. Each one may read a file, and is replaced by its content.
const MAX_REFERENCES: usize = 256;

/// Where secret references are looked up.
pub trait Secrets: Send + Sync {
    /// The secret of this name.
    ///
    /// # Errors
    /// A message that says why there is none: not allowed, or allowed but not set. It never holds a secret.
    fn get(&self, name: &str) -> Result<String, String>;

    /// Whether the host lets manifests refer to a secret of this name at all.
    fn allows(&self, name: &str) -> bool;
}

/// Secrets from a directory (a file for each) and from the environment, for allowed names only. The default allows none.
#[derive(Clone, Default)]
pub struct AllowedSecrets {
    /// Names that manifests may refer to.
    pub allowed: BTreeSet<String>,
    /// Searched first, if given: a directory as Kubernetes mounts a Secret.
    pub directory: Option<PathBuf>,
    /// Searched next: secrets that were removed from the environment, so that plugins do not find them there.
    pub taken: BTreeMap<String, String>,
}

impl Secrets for AllowedSecrets {
    fn get(&self, name: &str) -> Result<String, String> {
        match self.find(name)? {
            secret if secret.len() < MIN_SECRET_BYTES => Err(format!(
                "the secret `{name}` has fewer than {MIN_SECRET_BYTES} characters and could not be hidden; take a longer one"
            )),
            secret => Ok(secret),
        }
    }

    fn allows(&self, name: &str) -> bool {
        self.allowed.contains(name)
    }
}

impl AllowedSecrets {
    fn find(&self, name: &str) -> Result<String, String> {
        if !self.allows(name) {
            return Err(format!(
                "the secret `{name}` is not on the list of allowed secrets, which `--allow-secret {name}` puts it on"
            ));
        }
        // The name becomes a file name. The manifest parser admits only letters, digits and underscores, but this check does
        // not rely on it.
        let plain = !name.is_empty()
            && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_' || byte == b'-');
        if plain && let Some(directory) = &self.directory {
            let path = directory.join(name);
            if path.is_file() {
                let too_large = path.metadata().is_ok_and(|metadata| metadata.len() > MAX_SECRET_BYTES);
                if too_large {
                    return Err(format!("the secret file `{name}` is larger than {MAX_SECRET_BYTES} bytes"));
                }
                return std::fs::read_to_string(&path)
                    .map(|text| text.trim_end_matches(['\n', '\r']).to_owned())
                    .map_err(|error| format!("the secret file `{name}` cannot be read: {error}"));
            }
        }
        if let Some(secret) = self.taken.get(name) {
            return Ok(secret.clone());
        }
        std::env::var(name).map_err(|_| {
            format!("the secret `{name}` is allowed but set neither as a file nor in the environment")
        })
    }
}

/// Looks up secrets for one inquiry: only those that both the host and its tenant allow.
pub(crate) struct Resolver<'a> {
    secrets: &'a dyn Secrets,
    bounds: &'a Bounds,
    used: Vec<String>,
}

impl<'a> Resolver<'a> {
    pub(crate) fn new(secrets: &'a dyn Secrets, bounds: &'a Bounds) -> Self {
        Self { secrets, bounds, used: Vec::new() }
    }

    /// The secrets that were looked up, to be struck out of whatever comes back.
    pub(crate) fn used(&self) -> Struck {
        Struck::new(self.used.iter().cloned())
    }

    /// The same, for another resolver of this inquiry.
    pub(crate) fn into_used(self) -> Vec<String> {
        self.used
    }

    /// Also strike out these secrets, which another resolver looked up.
    pub(crate) fn add(&mut self, used: Vec<String>) {
        self.used.extend(used);
    }

    /// Parameters with their secret references resolved.
    ///
    /// # Errors
    /// If a secret does not exist or is not allowed. The message holds no secret.
    pub(crate) fn parameters(&mut self, parameters: &Parameters) -> Result<Parameters, String> {
        let mut refused = None;
        let resolved = secret::resolve(parameters, &mut |name| self.look_up(name, &mut refused));
        resolved.map(|resolved| resolved.value).map_err(|error| refused.unwrap_or_else(|| error.to_string()))
    }

    /// A text with its secret references resolved.
    ///
    /// # Errors
    /// As for parameters.
    pub(crate) fn text(&mut self, text: &str) -> Result<String, String> {
        let mut refused = None;
        let resolved = secret::resolve_text(text, &mut |name| self.look_up(name, &mut refused));
        resolved.map(|resolved| resolved.value).map_err(|error| refused.unwrap_or_else(|| error.to_string()))
    }

    /// Headers with their secret references resolved.
    ///
    /// # Errors
    /// As for parameters, and if a header cannot be sent.
    pub(crate) fn headers(&mut self, added: &AddedHeaders) -> Result<HostHeaders, String> {
        // Only the secrets of these headers can come back in the answers, so only those are struck out there.
        let before = self.used.len();
        let resolved: Result<Vec<_>, String> =
            added.headers.iter().map(|(name, value)| Ok((name.clone(), self.text(value)?))).collect();
        HostHeaders::new(added.to.clone(), resolved?, Struck::new(self.used[before..].iter().cloned()))
    }

    /// How an authority and the host prove themselves to each other, with the secrets of the host's identity resolved.
    ///
    /// # Errors
    /// As for parameters, and if a text that should hold a certificate or a key does not.
    pub(crate) fn trust(&mut self, trust: &spec::Trust) -> Result<Trust, String> {
        let identity = trust.identity.as_deref().map(|identity| self.text(identity)).transpose()?;
        Trust::new(trust.to.clone(), &trust.certificates, identity.as_deref())
    }

    fn look_up(&mut self, name: &str, refused: &mut Option<String>) -> Option<String> {
        let is_allowed = self.bounds.secrets.as_ref().is_none_or(|allowed| allowed.contains(name));
        let found = if self.used.len() >= MAX_REFERENCES {
            Err(format!(
                "one step may refer to secrets {MAX_REFERENCES} times, and this one does so more often"
            ))
        } else if is_allowed {
            self.secrets.get(name)
        } else {
            let tenant = &self.bounds.tenant;
            Err(format!("the policy of the tenant `{tenant}` does not allow the secret `{name}`"))
        };
        match found {
            Ok(secret) => {
                self.used.push(secret.clone());
                Some(secret)
            }
            Err(why) => {
                *refused = Some(why);
                None
            }
        }
    }
}

/// Strike secrets out of everything in a report that is kept and can hold text.
pub fn strike_out(report: &mut Report, secrets: &Struck) {
    if secrets.is_empty() {
        return;
    }
    let strike = |text: &mut String| secrets.strike(text);
    for line in &mut report.logs {
        strike(&mut line.message);
        for (name, value) in &mut line.attributes {
            strike(name);
            strike(value);
        }
    }
    for denial in &mut report.denials {
        strike(denial);
    }
    match &mut report.result {
        Ok(observation) => strike_observation(observation, secrets),
        Err(failure) => strike_failure(failure, secrets),
    }
}

fn strike_observation(observation: &mut Observation, secrets: &Struck) {
    for reading in &mut observation.readings {
        secrets.strike(&mut reading.quantity);
        secrets.strike(&mut reading.unit);
        strike_value(&mut reading.value, secrets);
        strike_attributes(&mut reading.attributes, secrets);
    }
    for series in &mut observation.series {
        secrets.strike(&mut series.quantity);
        secrets.strike(&mut series.unit);
        strike_attributes(&mut series.attributes, secrets);
    }
}

fn strike_attributes(attributes: &mut BTreeMap<String, Value>, secrets: &Struck) {
    let all = std::mem::take(attributes).into_iter().map(|(mut name, mut value)| {
        secrets.strike(&mut name);
        strike_value(&mut value, secrets);
        (name, value)
    });
    *attributes = all.collect();
}

fn strike_value(value: &mut Value, secrets: &Struck) {
    match value {
        Value::Text(text) => secrets.strike(text),
        Value::Bytes(bytes) => secrets.strike_bytes(bytes),
        Value::Number(_) | Value::Integer(_) | Value::Boolean(_) => {}
    }
}

pub(crate) fn strike_failure(failure: &mut Failure, secrets: &Struck) {
    failure.texts().into_iter().for_each(|text| secrets.strike(text));
}

#[cfg(test)]
mod tests {
    use inquisitor_findings::reading::Reading;
    use inquisitor_journal::{LogLevel, LogLine, Transcript, Usage};
    use inquisitor_runtime::strike::STRUCK_OUT;

    use super::*;

    fn report(result: Result<Observation, Failure>) -> Report {
        let line = LogLine {
            level: LogLevel::Info,
            message: "using hunter22 now".into(),
            attributes: vec![("key".into(), "hunter22".into())],
        };
        Report {
            result,
            logs: vec![line],
            usage: Usage::default(),
            transcript: Transcript::default(),
            state: None,
            denials: vec!["http hunter22.example:443".into()],
            outgrew_memory: false,
        }
    }

    #[test]
    fn a_secret_is_struck_out_wherever_text_is_kept() {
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
        strike_out(&mut report, &Struck::new(["hunter22".to_owned()]));
        let text = format!("{report:?}");
        assert!(!text.contains("hunter22"), "{text}");
        assert!(text.contains(STRUCK_OUT));
    }

    #[test]
    fn a_secret_is_struck_out_of_a_failure() {
        let mut report = report(Err(Failure::Failed { message: "401 for hunter22".into() }));
        strike_out(&mut report, &Struck::new(["hunter22".to_owned()]));
        assert_eq!(report.result, Err(Failure::Failed { message: "401 for [secret]".into() }));
    }

    #[test]
    fn a_name_that_is_not_allowed_is_refused_even_if_it_is_set() {
        let secrets = AllowedSecrets::default();
        let error = secrets.get("PATH").unwrap_err();
        assert!(error.contains("`PATH` is not on the list"), "{error}");
    }

    #[test]
    fn a_file_comes_before_the_environment_and_loses_its_newline() {
        let directory = tempfile::tempdir().unwrap();
        std::fs::write(directory.path().join("PATH"), "from-file\n").unwrap();
        let secrets = AllowedSecrets {
            allowed: ["PATH".to_owned()].into(),
            directory: Some(directory.path().to_owned()),
            taken: BTreeMap::new(),
        };
        assert_eq!(secrets.get("PATH"), Ok("from-file".to_owned()));
    }

    #[test]
    fn a_tenant_uses_the_secrets_that_its_policy_names_and_the_host_allows() {
        struct Host;
        impl Secrets for Host {
            fn get(&self, name: &str) -> Result<String, String> {
                if name == "UNSET" { Err("not set".into()) } else { Ok(format!("value of {name}")) }
            }

            fn allows(&self, _: &str) -> bool {
                true
            }
        }
        let bounds = Bounds {
            tenant: "acme".into(),
            secrets: Some(["OURS".to_owned(), "UNSET".to_owned()].into()),
            ..Bounds::of_host()
        };
        let mut resolver = Resolver::new(&Host, &bounds);
        assert_eq!(resolver.text("a ${OURS}"), Ok("a value of OURS".into()));
        let refused = resolver.text("${THEIRS}").unwrap_err();
        assert_eq!(refused, "the policy of the tenant `acme` does not allow the secret `THEIRS`");
        assert_eq!(resolver.text("${UNSET}"), Err("not set".into()));
        assert_eq!(resolver.used, ["value of OURS"]);
        let everything = Bounds::of_host();
        assert_eq!(Resolver::new(&Host, &everything).text("${THEIRS}"), Ok("value of THEIRS".into()));
    }
}
