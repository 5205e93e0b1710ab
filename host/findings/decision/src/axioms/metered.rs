//! Evaluates expressions with a budget of steps. The number of steps is the same on every machine.
//!
//! The CEL interpreter has no limits of its own. Outside of loops, its work is proportional to the size of
//! the values that it reads. Nested loops are refused. Reading a variable therefore costs steps in proportion
//! to the size of its value. Inside a loop, reading a constant also costs steps. The budget limits both time
//! and memory, because results are built only from values that were read.
//!
//! The steps are counted during evaluation. Before an expression is evaluated, every read inside a loop is
//! wrapped in a call to a counting function.

use std::any::Any;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, LazyLock};

use cel::common::ast::{CallExpr, EntryExpr, Expr, IdedExpr, LiteralValue};
use cel::common::types::{self, CelBool, CelBytes, CelInt, CelList, CelMap, CelOptional, CelString, Type};
use cel::common::value::{CowVal, StaticVal, Val};
use cel::context::VariableResolver;
use cel::{Context, Env, ExecutionError, Value};
use inquisitor_model::finding::ExpressionError;
use regex::{Regex, RegexBuilder};

/// The maximum number of steps that evaluating an expression may take for one reading.
pub const MAX_STEPS: u64 = 20_000;
/// The maximum length, in bytes, of a pattern in `matches`.
pub const MAX_PATTERN_BYTES: usize = 256;
/// The maximum memory, in bytes, of a pattern's compiled automaton.
const MAX_AUTOMATON_BYTES: usize = 512 << 10;

/// The number of bytes of text whose reading costs one step.
const STEP_BYTES: usize = 16;
/// The number of byte comparisons in pattern matching that count as one step. A match is assumed to take the
/// text length times the pattern length in comparisons.
const STEP_COMPARISONS: usize = 64;

/// Internal names. They begin with `@`, so no expression can refer to them.
const METER: &str = "@meter";
const READ: &str = "@read";
const MATCHES: &str = "@matches";
const ORDERED: &str = "@ordered";

#[derive(Debug)]
pub(super) struct Metered {
    expression: IdedExpr,
    meter: Meter,
}

/// Counts steps, and holds the compiled patterns. The functions that the interpreter calls receive the meter
/// as an argument, because they can access only their arguments.
#[derive(Debug, Default)]
struct Meter {
    steps: AtomicU64,
    patterns: Vec<(Regex, usize)>,
}

#[derive(Debug)]
pub(super) enum Unevaluated {
    /// The evaluation took more than [`MAX_STEPS`] steps.
    Steps,
    Error(ExecutionError),
}

/// Returns the interpreter's message for an error, in a form that is the same in every run.
pub(super) fn stable_message(error: &ExecutionError) -> String {
    // Cut the message off at a printed map, because the interpreter prints map entries in an order that
    // changes from run to run.
    let message = error.to_string();
    match message.split_once("Map(Map {") {
        Some((before, _)) => format!("{before}a map"),
        None => message,
    }
}

impl Metered {
    /// Prepares an expression for evaluation with a step budget.
    ///
    /// # Errors
    /// When a pattern is not a constant, is not a valid regular expression, or is too large.
    pub(super) fn new(expression: &IdedExpr) -> Result<Self, ExpressionError> {
        let mut metered = Self { expression: expression.clone(), meter: Meter::default() };
        prepare(&mut metered.expression, false, &mut metered.meter.patterns)?;
        Ok(metered)
    }

    /// Evaluates the expression with the variable values that `names` provides.
    pub(super) fn evaluate(&self, names: &dyn VariableResolver) -> Result<Value, Unevaluated> {
        static ENVIRONMENT: LazyLock<Arc<Env>> = LazyLock::new(|| Arc::new(environment()));
        self.meter.steps.store(0, Ordering::Relaxed);
        let names = Names { meter: &self.meter, names };
        let mut context = Context::with_env(Arc::clone(&ENVIRONMENT));
        context.set_variable_resolver(&names);
        let result = Value::resolve(&self.expression, &context);
        // Check the step counter directly. `||` and loops continue after an error, so the result may not show
        // that the step limit was exceeded.
        if self.steps() > MAX_STEPS { Err(Unevaluated::Steps) } else { result.map_err(Unevaluated::Error) }
    }

    /// Steps that the last evaluation took.
    pub(super) fn steps(&self) -> u64 {
        self.meter.steps.load(Ordering::Relaxed)
    }
}

impl Meter {
    fn count(&self, steps: usize) -> Result<(), ExecutionError> {
        let steps = steps as u64;
        let before = self.steps.fetch_add(steps, Ordering::Relaxed);
        if before.saturating_add(steps) > MAX_STEPS {
            return Err(ExecutionError::function_error(READ, "too many steps"));
        }
        Ok(())
    }
}

/// Resolves the variables of a reading, and charges steps each time one is read.
struct Names<'a> {
    meter: &'a Meter,
    names: &'a dyn VariableResolver,
}

impl VariableResolver for Names<'_> {
    fn resolve<'b>(&'b self, name: &str) -> Option<CowVal<'b, 'b>> {
        if name == METER {
            return Some(CowVal::Borrowed(self.meter));
        }
        let value = self.names.resolve(name)?;
        // Ignore the error here. An exceeded budget is detected when the evaluation has ended.
        let _ = self.meter.count(size(value.as_ref()));
        Some(value)
    }
}

/// Returns the number of steps that reading a value costs.
fn size(value: &dyn Val) -> usize {
    let of_bytes = |bytes: usize| 1 + bytes / STEP_BYTES;
    if let Some(text) = value.downcast_ref::<CelString<'_>>() {
        of_bytes(text.inner().len())
    } else if let Some(bytes) = value.downcast_ref::<CelBytes<'_>>() {
        of_bytes(bytes.inner().len())
    } else if let Some(list) = value.downcast_ref::<CelList<'_>>() {
        1 + list.inner().iter().map(|item| size(item.as_ref())).sum::<usize>()
    } else if let Some(map) = value.downcast_ref::<CelMap<'_>>() {
        1 + map.inner().values().map(|item| 1 + size(item.as_ref())).sum::<usize>()
    } else if let Some(optional) = value.downcast_ref::<CelOptional<'_>>() {
        1 + optional.inner().map_or(0, size)
    } else {
        1
    }
}

fn environment() -> Env {
    let mut env = Env::stdlib();
    let any = || types::DYN_TYPE;
    // None of these names is declared yet, so adding the overloads cannot fail.
    let _ = env.add_overload(READ, READ, vec![any(), any()], read);
    let _ = env.add_overload(MATCHES, MATCHES, vec![any(), any(), any()], matches);
    let _ = env.add_overload(ORDERED, ORDERED, vec![any()], ordered);
    env
}

/// Implements `@read(@meter, value)`, which charges the steps for reading the value and returns it.
fn read<'b, 'v>(mut arguments: Vec<CowVal<'b, 'v>>) -> Result<CowVal<'b, 'v>, ExecutionError> {
    let (Some(value), Some(meter)) = (arguments.pop(), arguments.pop()) else {
        return Err(ExecutionError::invalid_argument_count(2, 0));
    };
    if let Some(meter) = meter.downcast_ref::<Meter>() {
        meter.count(size(value.as_ref()))?;
    }
    Ok(value)
}

/// Implements `@ordered(range)`, which returns the sorted keys of a map, or any other value unchanged.
/// Without it, the interpreter would loop over a map in an order that changes from run to run. The order
/// affects results, errors and the number of steps.
fn ordered<'b, 'v>(mut arguments: Vec<CowVal<'b, 'v>>) -> Result<CowVal<'b, 'v>, ExecutionError> {
    let range = arguments.pop().ok_or_else(|| ExecutionError::invalid_argument_count(1, 0))?;
    let Some(map) = range.downcast_ref::<CelMap<'_>>() else { return Ok(range) };
    let mut keys: Vec<_> = map.inner().keys().collect();
    keys.sort();
    let keys: Vec<Box<dyn Val + 'v>> = keys.into_iter().map(|key| key.inner().clone_as_boxed()).collect();
    Ok(CowVal::owned(CelList::from(keys)))
}

/// Implements `@matches(@meter, text, position)`, which matches the text against the compiled pattern at
/// `position` in the meter.
fn matches<'b, 'v>(arguments: Vec<CowVal<'b, 'v>>) -> Result<CowVal<'b, 'v>, ExecutionError> {
    let Ok([meter, text, position]) = <[CowVal<'b, 'v>; 3]>::try_from(arguments) else {
        return Err(ExecutionError::invalid_argument_count(3, 0));
    };
    let pattern = meter.downcast_ref::<Meter>().and_then(|meter| {
        let position = usize::try_from(*position.downcast_ref::<CelInt>()?.inner()).ok()?;
        Some((meter, meter.patterns.get(position)?))
    });
    let (Some((meter, (pattern, length))), Some(text)) = (pattern, text.downcast_ref::<CelString<'_>>())
    else {
        let given = text.get_type().name().to_owned();
        return Err(ExecutionError::no_such_overload("matches", vec![given, "string".to_owned()]));
    };
    meter.count(1 + text.inner().len().saturating_mul(*length) / STEP_COMPARISONS)?;
    Ok(CowVal::owned(CelBool::from(pattern.is_match(text.inner()))))
}

/// Rewrites an expression for evaluation. Every read inside a loop is made to cost steps, loops get a
/// deterministic order, and the patterns are compiled.
fn prepare(
    node: &mut IdedExpr,
    in_loop: bool,
    patterns: &mut Vec<(Regex, usize)>,
) -> Result<(), ExpressionError> {
    let is_read = match &mut node.expr {
        Expr::Unspecified => false,
        Expr::Literal(_) => true,
        // Names that begin with `@` are internal to the interpreter. They accumulate the result of a loop.
        Expr::Ident(name) => !name.starts_with('@'),
        Expr::Call(call) => {
            if call.func_name == "matches" {
                let position = CelInt::from(i64::try_from(patterns.len()).unwrap_or(i64::MAX));
                patterns.push(pattern(call.args.pop())?);
                call.func_name = MATCHES.to_owned();
                call.args.extend(call.target.take().map(|text| *text));
                for part in &mut call.args {
                    prepare(part, in_loop, patterns)?;
                }
                call.args.insert(0, expression(Expr::Ident(METER.to_owned())));
                call.args.push(expression(Expr::Literal(LiteralValue::Int(position))));
                return Ok(());
            }
            for part in call.target.as_deref_mut().into_iter().chain(&mut call.args) {
                prepare(part, in_loop, patterns)?;
            }
            false
        }
        Expr::Comprehension(one) => {
            prepare(&mut one.iter_range, in_loop, patterns)?;
            let args = vec![std::mem::take(&mut one.iter_range)];
            one.iter_range.expr = Expr::Call(CallExpr { func_name: ORDERED.to_owned(), target: None, args });
            prepare(&mut one.loop_step, true, patterns)?;
            false
        }
        Expr::List(list) => {
            for element in &mut list.elements {
                prepare(element, in_loop, patterns)?;
            }
            list.elements.is_empty()
        }
        Expr::Map(map) => {
            for entry in &mut map.entries {
                prepare_entry(&mut entry.expr, in_loop, patterns)?;
            }
            map.entries.is_empty()
        }
        Expr::Struct(one) => {
            for entry in &mut one.entries {
                prepare_entry(&mut entry.expr, in_loop, patterns)?;
            }
            false
        }
        Expr::Select(select) => {
            prepare(&mut select.operand, in_loop, patterns)?;
            false
        }
    };
    if is_read && in_loop {
        let value = std::mem::take(node);
        let args = vec![expression(Expr::Ident(METER.to_owned())), value];
        node.expr = Expr::Call(CallExpr { func_name: READ.to_owned(), target: None, args });
    }
    Ok(())
}

fn prepare_entry(
    entry: &mut EntryExpr,
    in_loop: bool,
    patterns: &mut Vec<(Regex, usize)>,
) -> Result<(), ExpressionError> {
    match entry {
        EntryExpr::StructField(field) => prepare(&mut field.value, in_loop, patterns),
        EntryExpr::MapEntry(pair) => {
            prepare(&mut pair.key, in_loop, patterns)?;
            prepare(&mut pair.value, in_loop, patterns)
        }
    }
}

fn expression(expr: Expr) -> IdedExpr {
    IdedExpr { id: 0, expr }
}

/// Compiles the pattern argument of `matches`. The pattern must be a constant, because it is compiled only
/// once.
fn pattern(argument: Option<IdedExpr>) -> Result<(Regex, usize), ExpressionError> {
    let Some(Expr::Literal(LiteralValue::String(pattern))) = argument.map(|node| node.expr) else {
        return Err(ExpressionError::PatternNotConstant);
    };
    let pattern: &str = pattern.inner();
    if pattern.len() > MAX_PATTERN_BYTES {
        return Err(ExpressionError::PatternTooLong { bytes: pattern.len(), limit: MAX_PATTERN_BYTES });
    }
    let compiled = RegexBuilder::new(pattern).size_limit(MAX_AUTOMATON_BYTES).build();
    let compiled = compiled.map_err(|error| match error {
        regex::Error::CompiledTooBig(_) => ExpressionError::PatternTooLarge,
        // The regex library's message shows the error's position over several lines. Only the last line
        // describes the problem.
        error => {
            let message = error.to_string();
            let last = message.lines().last().unwrap_or_default().trim_start_matches("error: ").to_owned();
            ExpressionError::InvalidPattern { pattern: pattern.to_owned(), message: last }
        }
    })?;
    Ok((compiled, pattern.len()))
}

static METER_TYPE: Type = Type::new_unspecified_type("meter");

impl Val for Meter {
    fn get_type(&self) -> &Type {
        &METER_TYPE
    }

    fn cel_type() -> &'static Type {
        &METER_TYPE
    }

    fn clone_as_boxed<'v>(&self) -> Box<dyn Val + 'v> {
        // The copy is never used, because no expression can name the meter.
        Box::new(Self::default())
    }

    fn as_any(&self) -> Option<&dyn Any> {
        Some(self)
    }
}

impl StaticVal for Meter {}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::axioms::language::with_stack;

    struct NoNames;

    impl VariableResolver for NoNames {
        fn resolve<'b>(&'b self, _: &str) -> Option<CowVal<'b, 'b>> {
            None
        }
    }

    fn evaluate(text: &str) -> Result<Value, String> {
        with_stack(|| {
            let metered = Metered::new(cel::Program::compile(text).unwrap().expression()).unwrap();
            metered.evaluate(&NoNames).map_err(|error| match error {
                Unevaluated::Error(error) => stable_message(&error),
                Unevaluated::Steps => panic!("{text} takes too many steps"),
            })
        })
        .unwrap()
    }

    const MAP: &str = "{'e': 1, 'b': 2, 'g': 3, 'a': 4, 'f': 5, 'd': 6, 'c': 7}";

    #[test]
    fn a_loop_takes_the_keys_of_a_map_in_order() {
        let text = format!("{MAP}.map(key, key) == ['a', 'b', 'c', 'd', 'e', 'f', 'g']");
        assert_eq!(evaluate(&text), Ok(Value::Bool(true)));
    }

    #[test]
    fn an_error_about_a_map_is_the_same_every_time() {
        for text in
            ["M + 1", "1.0 * M", "[M] - 1", "-M", "M < M", "M[M]", "{M: 1}", "[1][M]", "int(M)", "M ? 1 : 2"]
        {
            let text = text.replace('M', MAP);
            assert_eq!(evaluate(&text).unwrap_err(), evaluate(&text).unwrap_err());
        }
    }
}
