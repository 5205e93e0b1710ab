//! The language of expression axioms: CEL, compiled within bounds.
//!
//! # Names that an expression may use
//! | name | type | is |
//! |---|---|---|
//! | `value` | double, string, bool or bytes | the reading's value, a number in its quantity's unit |
//! | `quantity`, `unit` | string | the quantity, and the UCUM code that numbers of it are in |
//! | `uncertainty` | double or null | standard uncertainty; null if none is stated |
//! | `confidence` | double | 0 to 1 |
//! | `time` | int | nanoseconds since the Unix epoch |
//! | `instrument`, `step` | string | where the reading comes from |
//! | `attributes` | map | further values that describe the reading, by name |
//! | `previous` | as `value` | the same instrument's reading of the quantity before this one |
//! | `others` | list | values of the other instruments at the same moment, one for each |
//! | any other | as `value` | the same instrument's reading of the quantity of that name at the same moment |
//!
//! Every number is a double, even if the instrument gave an integer. Arithmetic therefore needs doubles, too:
//! `value * 2.0`, not `value * 2`. Comparisons accept both doubles and integers.
//!
//! # Which readings an expression applies to
//! Some expressions name quantities, and otherwise use only names
//! that describe a reading's context (`unit`, `time`, `instrument`, `step`, `attributes`). They apply to
//! readings of these quantities: `humidity <= 100` does not apply to a temperature reading. Every other
//! expression applies to every reading. In both cases all names must have a value: the first reading of a
//! record has no `previous`, and a quantity that the instrument did not measure at that moment has no value.
//!
//! # Bounds
//! The parser and the evaluator are recursive with large frames (some 64 KiB for an operator without
//! optimization). An expression's size is therefore checked before parsing. The parser and the evaluator both
//! run on a thread whose stack fits the largest expression. The work of an evaluation is limited in steps,
//! see [`metered`](super::metered).

use std::collections::BTreeSet;

use cel::common::ast::{EntryExpr, Expr, IdedExpr};
use cel::common::value::CowVal;
use cel::context::VariableResolver;
use cel::{ExecutionError, Program, Value};
use inquisitor_model::finding::ExpressionError;
use inquisitor_values::text::shorten;

use super::metered::{MAX_STEPS, Metered, Unevaluated};

/// Longest expression in bytes.
pub const MAX_EXPRESSION_BYTES: usize = 4 << 10;
/// The maximum number of opening brackets in an expression, which also bounds their nesting depth.
pub const MAX_BRACKETS: usize = 64;
/// The maximum number of characters in an expression that are operators, field selections or brackets. This
/// also bounds the depth of the syntax tree.
pub const MAX_OPERATORS: usize = 256;

/// The stack size of the thread that parses and evaluates expressions. It is twice the measured need of the
/// largest expression in an unoptimized build. Only the pages that are touched use physical memory.
const STACK_BYTES: usize = 64 << 20;

/// The built-in variable names, which describe the reading itself. Every other name refers to a quantity.
pub const OWN_NAMES: [&str; 11] = [
    "value",
    "quantity",
    "unit",
    "uncertainty",
    "confidence",
    "time",
    "instrument",
    "step",
    "attributes",
    "previous",
    "others",
];

/// The built-in variables that do not widen an expression to all readings. For example, `temperature < 30 &&
/// unit == "Cel"` applies only to readings of `temperature`. An expression applies to every reading if it
/// uses any other built-in variable, such as `value`.
const PLACING_NAMES: [&str; 5] = ["unit", "time", "instrument", "step", "attributes"];

/// Checks that an axiom's expression is valid.
///
/// # Errors
/// If the expression is too long or too deeply nested, is not CEL, calls an unknown function, nests loops, or
/// returns something other than true or false.
pub fn check_expression(text: &str) -> Result<(), ExpressionError> {
    with_stack(|| Compiled::new(text).map(|_| ()))?
}

/// Runs `work` on a thread whose stack is large enough to parse and evaluate any allowed expression.
pub(crate) fn with_stack<T: Send>(work: impl FnOnce() -> T + Send) -> Result<T, ExpressionError> {
    std::thread::scope(|scope| {
        let thread = std::thread::Builder::new()
            .name("expressions".to_owned())
            .stack_size(STACK_BYTES)
            .spawn_scoped(scope, work)
            .map_err(|error| ExpressionError::NoThread { message: error.to_string() })?;
        thread.join().map_err(|_| ExpressionError::EvaluatorFailed)
    })
}

#[derive(Debug)]
pub(crate) struct Compiled {
    pub(super) metered: Metered,
    /// The sorted names of the quantities that the expression uses.
    pub(crate) quantities: Vec<String>,
    /// Whether the expression applies to every reading. If false, it applies only to readings of
    /// `quantities`.
    pub(crate) speaks_of_all: bool,
    /// Whether the expression uses `others`, which is more expensive to compute than the other variables.
    pub(crate) uses_others: bool,
    pub(crate) uses_previous: bool,
}

impl Compiled {
    /// Compiles an expression. Call this inside [`with_stack`].
    pub(crate) fn new(text: &str) -> Result<Self, ExpressionError> {
        measure(text)?;
        let program = Program::compile(text).map_err(|errors| first_error(&errors))?;
        let mut survey = Survey::default();
        survey.visit(program.expression(), &mut Vec::new(), false)?;
        let quantities: Vec<String> =
            survey.free.iter().filter(|name| !OWN_NAMES.contains(&name.as_str())).cloned().collect();
        let judges_itself = survey
            .free
            .iter()
            .any(|name| OWN_NAMES.contains(&name.as_str()) && !PLACING_NAMES.contains(&name.as_str()));
        let compiled = Self {
            metered: Metered::new(program.expression())?,
            speaks_of_all: judges_itself || quantities.is_empty(),
            uses_others: survey.free.contains("others"),
            uses_previous: survey.free.contains("previous"),
            quantities,
        };
        compiled.try_out(&survey.free)?;
        Ok(compiled)
    }

    /// Evaluates the expression once, with a sample number for every quantity. This finds mistakes that
    /// appear only during evaluation: unknown functions, arithmetic that mixes doubles and integers, and
    /// results other than true or false. Other errors are ignored here, because they depend on the reading.
    fn try_out(&self, free: &BTreeSet<String>) -> Result<(), ExpressionError> {
        match self.metered.evaluate(&Sample(free)) {
            Ok(Value::Bool(_)) => Ok(()),
            Ok(other) => Err(ExpressionError::NotBoolean { result_type: other.type_of().to_string() }),
            Err(Unevaluated::Steps) => Err(ExpressionError::TooManySteps { limit: MAX_STEPS }),
            Err(Unevaluated::Error(error)) => match error {
                ExecutionError::UndeclaredReference(name) => {
                    Err(ExpressionError::UnknownFunction { name: name.to_string() })
                }
                ExecutionError::NoSuchOverload(error) if mixes_numbers(error.argument_types()) => {
                    Err(ExpressionError::MixedArguments { message: error.to_string() })
                }
                ExecutionError::UnsupportedBinaryOperator(
                    operator,
                    Value::Float(_),
                    Value::Int(_) | Value::UInt(_),
                )
                | ExecutionError::UnsupportedBinaryOperator(
                    operator,
                    Value::Int(_) | Value::UInt(_),
                    Value::Float(_),
                ) => Err(ExpressionError::MixedOperands { operator: operator.to_owned() }),
                _ => Ok(()),
            },
        }
    }
}

/// A variable resolver for the trial evaluation. It gives a sample value for each name in its set.
struct Sample<'a>(&'a BTreeSet<String>);

impl VariableResolver for Sample<'_> {
    fn resolve<'b>(&'b self, name: &str) -> Option<CowVal<'b, 'b>> {
        let value = match name {
            _ if !self.0.contains(name) => return None,
            "quantity" | "unit" | "instrument" | "step" => Value::from("x"),
            "time" => Value::Int(0),
            "attributes" => Value::Map(cel::objects::Map { map: Default::default() }),
            "others" => Value::from(vec![Value::Float(1.0)]),
            _ => Value::Float(1.0),
        };
        value.try_into().ok().map(CowVal::Owned)
    }
}

fn mixes_numbers(types: &[String]) -> bool {
    matches!(types, [a, b] if (a == "double" && b == "int") || (a == "int" && b == "double"))
}

/// Rejects an expression that could be too deep for the parser, by counting characters. Characters inside
/// strings are counted too, because a count that skipped strings could be tricked with quotes. The limits are
/// generous enough to allow for this.
pub(crate) fn measure(text: &str) -> Result<(), ExpressionError> {
    if text.trim().is_empty() {
        return Err(ExpressionError::Empty);
    }
    if text.len() > MAX_EXPRESSION_BYTES {
        return Err(ExpressionError::TooLong { bytes: text.len(), limit: MAX_EXPRESSION_BYTES });
    }
    let brackets = text.chars().filter(|c| "([{".contains(*c)).count();
    if brackets > MAX_BRACKETS {
        return Err(ExpressionError::TooManyBrackets { brackets, limit: MAX_BRACKETS });
    }
    let words =
        text.split(|c: char| !c.is_ascii_alphanumeric() && c != '_').filter(|word| *word == "in").count();
    let operators = text.chars().filter(|c| "([{+-*/%<>=!&|?:.".contains(*c)).count() + words;
    if operators > MAX_OPERATORS {
        return Err(ExpressionError::TooManyOperators { operators, limit: MAX_OPERATORS });
    }
    Ok(())
}

pub(crate) fn first_error(errors: &cel::ParseErrors) -> ExpressionError {
    let Some(error) = errors.errors.first() else { return ExpressionError::NotCel };
    // Keep only the first line, because the parser's message may continue with a dump of its state.
    let message = shorten(error.msg.lines().next().unwrap_or_default(), 200);
    let (line, column) = error.pos;
    if line <= 0 {
        return ExpressionError::Syntax { message };
    }
    ExpressionError::SyntaxAt { line: line.unsigned_abs(), column: column.max(0).unsigned_abs(), message }
}

#[derive(Default)]
struct Survey {
    /// Names that are not bound within the expression.
    free: BTreeSet<String>,
}

impl Survey {
    fn visit<'e>(
        &mut self,
        node: &'e IdedExpr,
        bound: &mut Vec<&'e str>,
        in_loop: bool,
    ) -> Result<(), ExpressionError> {
        match &node.expr {
            Expr::Unspecified | Expr::Literal(_) => {}
            Expr::Ident(name) => {
                let is_internal = name.starts_with('@') || bound.contains(&name.as_str());
                if !is_internal {
                    self.free.insert(name.trim_start_matches('.').to_owned());
                }
            }
            Expr::Call(call) => {
                for part in call.target.as_deref().into_iter().chain(&call.args) {
                    self.visit(part, bound, in_loop)?;
                }
            }
            Expr::Comprehension(one) => {
                if in_loop {
                    return Err(ExpressionError::NestedLoop);
                }
                self.visit(&one.iter_range, bound, false)?;
                self.visit(&one.accu_init, bound, false)?;
                let depth = bound.len();
                bound.push(&one.iter_var);
                bound.extend(one.iter_var2.as_deref());
                bound.push(&one.accu_var);
                for part in [&one.loop_cond, &one.loop_step, &one.result] {
                    self.visit(part, bound, true)?;
                }
                bound.truncate(depth);
            }
            Expr::List(list) => {
                for element in &list.elements {
                    self.visit(element, bound, in_loop)?;
                }
            }
            Expr::Map(map) => {
                for entry in &map.entries {
                    self.entry(&entry.expr, bound, in_loop)?;
                }
            }
            Expr::Struct(one) => {
                for entry in &one.entries {
                    self.entry(&entry.expr, bound, in_loop)?;
                }
            }
            Expr::Select(select) => self.visit(&select.operand, bound, in_loop)?,
        }
        Ok(())
    }

    fn entry<'e>(
        &mut self,
        entry: &'e EntryExpr,
        bound: &mut Vec<&'e str>,
        in_loop: bool,
    ) -> Result<(), ExpressionError> {
        match entry {
            EntryExpr::StructField(field) => self.visit(&field.value, bound, in_loop),
            EntryExpr::MapEntry(pair) => {
                self.visit(&pair.key, bound, in_loop)?;
                self.visit(&pair.value, bound, in_loop)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn compiled(text: &str) -> Compiled {
        with_stack(|| Compiled::new(text)).unwrap().unwrap()
    }

    #[test]
    fn what_an_expression_speaks_of() {
        let one = compiled("humidity >= 0 && humidity <= 100");
        assert_eq!((one.quantities.as_slice(), one.speaks_of_all), (&["humidity".to_owned()][..], false));
        let one = compiled("value < 100.0 || temperature > 0.0");
        assert_eq!((one.quantities.len(), one.speaks_of_all), (1, true));
        let one = compiled("others.all(o, o - value < 1.0)");
        assert_eq!((one.quantities.len(), one.speaks_of_all, one.uses_others), (0, true, true));
    }

    #[test]
    fn good_expressions_pass() {
        for text in [
            "value > 0",
            "quantity != 'humidity' || (value >= 0.0 && value <= 100.0)",
            "uncertainty == null || uncertainty < 0.5",
            "others.size() < 2 || others.exists(o, o < value)",
            "others.filter(o, o > 1.0).all(o, o < 2.0)",
            "!has(attributes.tag) || attributes.tag.startsWith('E2')",
            "instrument.matches('^thermal-[0-9]+$')",
            r"instrument.matches(r'^\w{1,9}-\d+$') || matches(step, 'x')",
            "['a', 'b'].exists(x, x.matches('^b$'))",
            "value - previous < 2.0",
            "dew_point <= temperature",
        ] {
            assert_eq!(check_expression(text), Ok(()), "{text}");
        }
    }

    #[test]
    fn bad_expressions_say_what_is_wrong() {
        let error = |text: &str| check_expression(text).expect_err(text);
        assert_eq!(error(""), ExpressionError::Empty);
        assert!(matches!(error("value >"), ExpressionError::SyntaxAt { line: 1, .. }));
        assert!(matches!(error("value + 1.0"), ExpressionError::NotBoolean { .. }));
        assert!(matches!(
            error("value * 2 > 1.0"),
            ExpressionError::MixedOperands { .. } | ExpressionError::MixedArguments { .. }
        ));
        assert_eq!(
            error("frobnicate(value)"),
            ExpressionError::UnknownFunction { name: "frobnicate".to_owned() }
        );
        assert_eq!(error("others.all(a, others.all(b, a < b))"), ExpressionError::NestedLoop);
        assert_eq!(error("step.matches(instrument)"), ExpressionError::PatternNotConstant);
        assert_eq!(error("step.matches('(a{1000}){1000}')"), ExpressionError::PatternTooLarge);
        assert_eq!(
            error("step.matches('a(')"),
            ExpressionError::InvalidPattern {
                pattern: "a(".to_owned(),
                message: "unclosed group".to_owned()
            }
        );
        for text in [
            format!("['aaaaaaaaaaaaaaaa']{} == []", ".map(x, x + x)".repeat(40)),
            format!("[[]]{} == []", ".map(x, [[], x, x])".repeat(20)),
        ] {
            assert_eq!(error(&text), ExpressionError::TooManySteps { limit: 20_000 });
        }
    }

    #[test]
    fn the_largest_expressions_do_not_overflow() {
        for text in [
            format!("{}value{} > 0.0", "(".repeat(64), ")".repeat(64)),
            format!("{} > 0.0", vec!["value"; 255].join("+")),
            format!("{}true", "!".repeat(255)),
            format!("value > {}1.0", "-".repeat(255)),
            format!("{}true", "true ? true : ".repeat(128)),
            format!("value{} > 0.0", ".a".repeat(254)),
            format!("value{} > 0.0", "[0]".repeat(64)),
            format!("'a'{} > 0", ".size()".repeat(64)),
            vec!["a"; 250].join(" in "),
            "(".repeat(64),
            "[".repeat(64),
            "{".repeat(64),
            "?:".repeat(128),
        ] {
            // The test checks only that the call terminates, not whether the expression is accepted.
            let _ = check_expression(&text);
        }
    }

    #[test]
    fn what_is_too_large_is_refused_before_it_is_parsed() {
        let error = |text: &str| check_expression(text).unwrap_err();
        assert!(matches!(error(&"(".repeat(65)), ExpressionError::TooManyBrackets { brackets: 65, .. }));
        assert!(matches!(error(&"!".repeat(300)), ExpressionError::TooManyOperators { operators: 300, .. }));
        assert!(matches!(error(&"a".repeat(5000)), ExpressionError::TooLong { bytes: 5000, .. }));
        assert!(matches!(error(&vec!["a"; 300].join(" in ")), ExpressionError::TooManyOperators { .. }));
    }
}
