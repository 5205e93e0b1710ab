//! The errors of an invalid expression.

use serde::{Deserialize, Serialize};
use thiserror::Error;

/// Why a text cannot be used as an expression.
#[derive(Debug, Clone, PartialEq, Eq, Error, Serialize, Deserialize, strum::VariantNames)]
#[serde(tag = "code", rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum ExpressionError {
    /// The expression is empty.
    #[error("the expression is empty")]
    Empty,
    /// The expression is longer than allowed.
    #[error("the expression has {bytes} bytes; at most {limit} are allowed")]
    TooLong {
        /// The length of the expression in bytes.
        bytes: usize,
        /// The greatest length allowed.
        limit: usize,
    },
    /// The expression has so many brackets that it could be nested too deeply.
    #[error(
        "the expression has {brackets} opening brackets; at most {limit} are allowed, so make it two axioms"
    )]
    TooManyBrackets {
        /// The number of opening brackets in the expression.
        brackets: usize,
        /// The maximum number of opening brackets.
        limit: usize,
    },
    /// The expression has so many operators that its syntax tree could be too deep.
    #[error(
        "the expression has {operators} characters of operators; at most {limit} are allowed, so make it \
         two axioms"
    )]
    TooManyOperators {
        /// The number of operator characters in the expression.
        operators: usize,
        /// The maximum number of operator characters.
        limit: usize,
    },
    /// The parser rejected the expression without a message.
    #[error("the expression is not CEL")]
    NotCel,
    /// The parser rejected the expression without giving a position.
    #[error("{message}")]
    Syntax {
        /// The parser's message.
        message: String,
    },
    /// The parser rejected the expression at a known position.
    #[error("line {line}, column {column}: {message}")]
    SyntaxAt {
        /// The line, from 1.
        line: usize,
        /// The column, as the parser counts it.
        column: usize,
        /// The parser's message.
        message: String,
    },
    /// The expression has a loop inside another loop.
    #[error(
        "a loop (`all`, `exists`, `map`, `filter`) within a loop is not allowed: its work would grow with the \
         product of the lists"
    )]
    NestedLoop,
    /// The expression's result is not a boolean.
    #[error(
        "the expression gives a {result_type}, and an axiom must be true or false; compare it with something"
    )]
    NotBoolean {
        /// The type of its result in CEL.
        result_type: String,
    },
    /// Evaluating the expression takes too many steps, even with sample values.
    #[error("it takes more than {limit} steps for one reading: make its lists and texts smaller")]
    TooManySteps {
        /// The maximum number of interpreter steps for one reading.
        limit: u64,
    },
    /// The expression calls a function that does not exist.
    #[error("there is no function `{name}` in the expression language (CEL)")]
    UnknownFunction {
        /// Name of the function.
        name: String,
    },
    /// The expression calls a function with a mix of double and integer arguments.
    #[error("{message}: readings are doubles, so write whole numbers in arithmetic as `2.0`, not `2`")]
    MixedArguments {
        /// The interpreter's message.
        message: String,
    },
    /// The expression applies an operator to a double and an integer.
    #[error(
        "`{operator}` of a double and an integer: readings are doubles, so write whole numbers in arithmetic \
         as `2.0`, not `2`"
    )]
    MixedOperands {
        /// The interpreter's name for the operator.
        operator: String,
    },
    /// The pattern of `matches` is not a constant text.
    #[error("the pattern of `matches` must be a text in quotes")]
    PatternNotConstant,
    /// The pattern of `matches` is longer than allowed.
    #[error("the pattern of `matches` has {bytes} bytes; at most {limit} are allowed")]
    PatternTooLong {
        /// The length of the pattern in bytes.
        bytes: usize,
        /// The greatest length allowed.
        limit: usize,
    },
    /// The compiled pattern of `matches` takes more memory than allowed.
    #[error(
        "the pattern of `matches` is too large when it is compiled; letters of all alphabets (`\\w`, `\\d`) take the \
         most, so write `[a-z]` and `[0-9]`, and repeat less"
    )]
    PatternTooLarge,
    /// The pattern of `matches` is not a valid regular expression.
    #[error("`{pattern}` is no regular expression: {message}")]
    InvalidPattern {
        /// The pattern.
        pattern: String,
        /// The message from the regular expression parser.
        message: String,
    },
    /// The thread that evaluates expressions could not be started.
    #[error("no thread to evaluate expressions on: {message}")]
    NoThread {
        /// The operating system's message.
        message: String,
    },
    /// The thread that evaluates expressions panicked.
    #[error("the expression evaluator failed")]
    EvaluatorFailed,
}
