//! The result of a statistical test.

mod conclusion;
mod refusal;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::detail::Detail;

pub use self::conclusion::{FittedLine, Regressor, TestConclusion, TestedMean};
pub use self::refusal::{TestParameterError, TestRefusal, TestedValues};

/// Result of a statistical test.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[schema(as = FindingTestResult)]
pub struct TestResult {
    /// Name of the test, as in the manifest.
    pub test: String,
    /// Name of the quantity.
    pub quantity: String,
    /// The groups compared.
    pub groups: Vec<String>,
    /// The numeric results under their conventional names, such as `f`, `p_value` and `df_between`, in their
    /// conventional order.
    pub figures: Vec<(String, f64)>,
    /// The reason why the test could not be run. If this is set, `figures` is empty.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refused: Option<String>,
    /// The reason in `refused`, in machine-readable form.
    #[serde(
        default,
        deserialize_with = "crate::detail::or_default",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<Detail>)]
    pub refused_detail: Option<TestRefusal>,
    /// The result in a sentence.
    pub conclusion: String,
    /// The content of `conclusion`, in machine-readable form.
    #[serde(
        default,
        deserialize_with = "crate::detail::or_default",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<Detail>)]
    pub conclusion_detail: Option<TestConclusion>,
}
