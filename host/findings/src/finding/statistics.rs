//! The result of a statistical test.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Result of a statistical test.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct TestResult {
    /// Name of the test, as in the manifest.
    pub test: String,
    /// Name of the quantity.
    pub quantity: String,
    /// The groups compared.
    pub groups: Vec<String>,
    /// Figures by their usual names (`f`, `p_value`, `df_between`, …), in the order in which they are usually given.
    pub figures: Vec<(String, f64)>,
    /// Why the test could not be run; then `figures` is empty.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refused: Option<String>,
    /// The result in a sentence.
    pub conclusion: String,
}
