//! Why a text is no expression.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use thiserror::Error;

/// Why a text cannot be used as an expression.
#[derive(Debug, Clone, PartialEq, Eq, Error, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "code", rename_all = "snake_case")]
pub enum ExpressionError {
    /// It is empty.
    #[error("the expression is empty")]
    Empty,
    /// It is longer than allowed.
    #[error("the expression has {bytes} bytes; at most {limit} are allowed")]
    TooLong {
        /// Its length.
        bytes: usize,
        /// The greatest length allowed.
        limit: usize,
    },
    /// It could be nested more deeply than allowed.
    #[error(
        "the expression has {brackets} opening brackets; at most {limit} are allowed, so make it two axioms"
    )]
    TooManyBrackets {
        /// Its opening brackets.
        brackets: usize,
        /// Most opening brackets allowed.
        limit: usize,
    },
    /// Its syntax tree could be deeper than allowed.
    #[error(
        "the expression has {operators} characters of operators; at most {limit} are allowed, so make it \
         two axioms"
    )]
    TooManyOperators {
        /// Its characters that make operators.
        operators: usize,
        /// Most such characters allowed.
        limit: usize,
    },
    /// The parser refused it without a message.
    #[error("the expression is not CEL")]
    NotCel,
    /// The parser refused it, and named no place.
    #[error("{message}")]
    Syntax {
        /// The parser's message.
        message: String,
    },
    /// The parser refused it at a place.
    #[error("line {line}, column {column}: {message}")]
    SyntaxAt {
        /// The line, from 1.
        line: usize,
        /// The column, as the parser counts it.
        column: usize,
        /// The parser's message.
        message: String,
    },
    /// It has a loop within a loop.
    #[error(
        "a loop (`all`, `exists`, `map`, `filter`) within a loop is not allowed: its work would grow with the \
         product of the lists"
    )]
    NestedLoop,
    /// Its result is not true or false.
    #[error(
        "the expression gives a {result_type}, and an axiom must be true or false; compare it with something"
    )]
    NotBoolean {
        /// The type of its result in CEL.
        result_type: String,
    },
    /// Its evaluation takes too long, even with sample values.
    #[error("it takes more than {limit} steps for one reading: make its lists and texts smaller")]
    TooManySteps {
        /// Most steps allowed for one reading.
        limit: u64,
    },
    /// It calls a function that does not exist.
    #[error("there is no function `{name}` in the expression language (CEL)")]
    UnknownFunction {
        /// Name of the function.
        name: String,
    },
    /// It calls a function with a double and an integer.
    #[error("{message}: readings are doubles, so write whole numbers in arithmetic as `2.0`, not `2`")]
    MixedArguments {
        /// The interpreter's message.
        message: String,
    },
    /// It applies an operator to a double and an integer.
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
        /// Its length.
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
    /// The pattern of `matches` is no regular expression.
    #[error("`{pattern}` is no regular expression: {message}")]
    InvalidPattern {
        /// The pattern.
        pattern: String,
        /// The message of its parser.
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
