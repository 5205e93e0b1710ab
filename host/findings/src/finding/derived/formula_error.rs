//! Why a text is no formula.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::finding::exclusion::ExpressionError;

/// Why a text cannot be used as the formula of a derived quantity.
#[derive(Debug, Clone, PartialEq, Eq, Error, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "code", rename_all = "snake_case")]
pub enum FormulaError {
    /// It is too large, or is not CEL.
    #[error("{error}")]
    InvalidExpression {
        /// What is wrong.
        error: ExpressionError,
    },
    /// It has `^` or `**`.
    #[error("write a power as `pow(x, 2)`")]
    PowerOperator,
    /// It has only numbers.
    #[error("the formula names no quantity")]
    NoQuantity,
    /// It has a list, a map, a loop or a method.
    #[error("a formula is made of quantities, numbers, + - * / and functions")]
    NotArithmetic,
    /// It has a constant that is no number.
    #[error("a formula has numbers and no other values")]
    NotANumber,
    /// It has a function or an operator that formulas do not have.
    #[error(
        "there is no `{name}`; there are + - * / and sqrt, exp, ln, log10, sin, cos, tan, asin, acos, atan, abs, \
         min, max, pow"
    )]
    UnknownFunction {
        /// The function or operator.
        name: String,
    },
    /// A function has too many or too few arguments.
    #[error("`{function}` takes {takes}, not {given}")]
    WrongArguments {
        /// Name of the function.
        function: String,
        /// Arguments that it takes.
        takes: usize,
        /// Arguments that it was given.
        given: usize,
    },
    /// It is too long once the derived quantities in it are replaced by their formulas.
    #[error("with the derived quantities that it uses, the formula has more than {limit} operations")]
    TooManyOperations {
        /// Most operations allowed.
        limit: usize,
    },
}

impl From<ExpressionError> for FormulaError {
    fn from(error: ExpressionError) -> Self {
        Self::InvalidExpression { error }
    }
}
