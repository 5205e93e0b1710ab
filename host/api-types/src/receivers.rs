//! The receivers of notices, and tests of them.

use inquisitor_manifest::spec::ReceiverKind;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::time::Rfc3339;

/// A receiver that a tenant keeps.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReceiverSummary {
    /// The name by which manifests refer to it.
    pub name: String,
    /// The service.
    #[serde(rename = "type")]
    pub kind: ReceiverKind,
    /// Where its notices go.
    #[schema(example = "E-mail to ada@example.com")]
    pub summary: String,
}

/// A receiver whose latest attempt has failed. The host keeps trying.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FailingReceiver {
    /// The receiver in words.
    pub receiver: String,
    /// Why the attempt failed.
    pub why: String,
    /// When the attempts began to fail (RFC 3339).
    #[schema(value_type = String)]
    pub since: Rfc3339,
}

/// The receivers of a tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Receivers {
    /// Those that it keeps, by name.
    pub items: Vec<ReceiverSummary>,
    /// Those that fail, including those that manifests describe.
    pub failing: Vec<FailingReceiver>,
}

/// What became of a test.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TestResults {
    /// One for each receiver, and for each address of e-mail.
    pub items: Vec<TestResult>,
}

/// What one receiver did with a test.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TestResult {
    /// The receiver in words.
    pub receiver: String,
    /// Why it did not accept the test; `null` if it did.
    pub error: Option<String>,
}
