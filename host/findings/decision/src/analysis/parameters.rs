//! Validates the parameters of a statistical test.

use inquisitor_manifest::spec::Parameters;
use inquisitor_model::finding::TestParameterError;
use serde_json::Value;

use super::DEFAULT_ALPHA;

fn unknown(test: &str, name: &str, known: &[&str]) -> TestParameterError {
    let known = known.iter().map(|name| (*name).to_owned()).collect();
    TestParameterError::Unknown { test: test.to_owned(), name: name.to_owned(), known }
}

/// The parameters that a manifest gives to a statistical test.
pub(super) struct TestParameters<'p>(&'p Parameters);

impl<'p> TestParameters<'p> {
    /// Wraps the parameters of a test. An unknown parameter is an error, because a parameter must never be
    /// silently ignored.
    pub(super) fn new(
        test: &str,
        parameters: &'p Parameters,
        known: &[&str],
    ) -> Result<Self, TestParameterError> {
        for name in parameters.keys() {
            if !known.contains(&name.as_str()) {
                return Err(unknown(test, name, known));
            }
        }
        Ok(Self(parameters))
    }

    /// Returns the name and the error of each parameter that is unknown or has the wrong type.
    pub(super) fn problems(
        test: &str,
        parameters: &'p Parameters,
        known: &[&str],
    ) -> Vec<(String, TestParameterError)> {
        let given = Self(parameters);
        let wrong = |name: &str| match name {
            _ if !known.contains(&name) => Some(unknown(test, name, known)),
            "alpha" => given.alpha().err(),
            "mu" => given.number(name).err(),
            "equal_variance" | "paired" => given.boolean(name).err(),
            _ => given.text(name).err(),
        };
        parameters.keys().filter_map(|name| Some((name.clone(), wrong(name)?))).collect()
    }

    pub(super) fn text(&self, name: &str) -> Result<Option<&'p str>, TestParameterError> {
        match self.0.get(name) {
            None => Ok(None),
            Some(Value::String(text)) => Ok(Some(text)),
            Some(other) => Err(TestParameterError::NotText { name: name.to_owned(), value: other.clone() }),
        }
    }

    pub(super) fn number(&self, name: &str) -> Result<Option<f64>, TestParameterError> {
        let Some(value) = self.0.get(name) else { return Ok(None) };
        match value.as_f64() {
            Some(number) if number.is_finite() => Ok(Some(number)),
            _ => Err(TestParameterError::NotNumber { name: name.to_owned(), value: value.clone() }),
        }
    }

    pub(super) fn boolean(&self, name: &str) -> Result<Option<bool>, TestParameterError> {
        match self.0.get(name) {
            None => Ok(None),
            Some(Value::Bool(boolean)) => Ok(Some(*boolean)),
            Some(other) => {
                Err(TestParameterError::NotBoolean { name: name.to_owned(), value: other.clone() })
            }
        }
    }

    /// The significance level, between 0 and 1.
    pub(super) fn alpha(&self) -> Result<f64, TestParameterError> {
        let alpha = self.number("alpha")?.unwrap_or(DEFAULT_ALPHA);
        if alpha > 0.0 && alpha < 1.0 {
            Ok(alpha)
        } else {
            Err(TestParameterError::AlphaOutOfRange { alpha })
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn every_wrong_parameter_is_told() {
        let Value::Object(parameters) =
            json!({ "alpha": 2, "beta": 1, "mu": "x", "paired": true, "quantity": 3 })
        else {
            unreachable!()
        };
        let known = ["quantity", "alpha", "mu", "paired"];
        let names: Vec<String> = TestParameters::problems("t_test", &parameters, &known)
            .into_iter()
            .map(|(name, _)| name)
            .collect();
        assert_eq!(names, ["alpha", "beta", "mu", "quantity"]);
    }
}
