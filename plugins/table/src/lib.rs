//! `table`: turns columns of the substrate into readings.
//!
//! Number columns become series, so that a file of any size takes no more memory than its readings. Integer columns
//! do too if they have an uncertainty. All other columns become single readings, each with its row. Missing values
//! are left out and counted in a log line. A value that lacks its time or its uncertainty is a loss.
//!
//! If the rows are of several sensors, each of them is a channel.

#![deny(missing_docs, unsafe_code)]

mod losses;
mod parameters;
mod read;

use inquisitor_sdk::{
    ANY_QUANTITY, About, ColumnInfo, ColumnType, Context, Error, Instrument, Observation, Selection,
};

use crate::parameters::{Parameters, Plan, Step};

struct Table {
    parameters: Parameters,
}

impl Instrument for Table {
    type Parameters = Parameters;
    type Step = Step;

    fn about() -> About {
        About::new("table").quantity(
            ANY_QUANTITY,
            "1",
            "Whatever the parameters `value` and `quantity` say, in the unit of `unit` or of the column",
        )
    }

    fn open(parameters: Parameters, _context: &Context) -> Result<Self, Error> {
        Ok(Self { parameters: parameters.checked()? })
    }

    fn observe(&mut self, step: Step, context: &Context) -> Result<Observation, Error> {
        let columns: Vec<ColumnInfo> = context.substrate().columns()?;
        match Plan::new(&self.parameters, &columns) {
            Ok(plan) => read::read(&plan, plan.reader(step.is_round), &columns, context),
            Err(_) if self.lacks_values(&columns, context)? => {
                Err(Error::unavailable("no row has a value in the columns that `value` names"))
            }
            Err(error) => Err(error),
        }
    }
}

impl Table {
    /// Whether the columns to read pass for text only because they are empty, as in a log that was just begun.
    fn lacks_values(&self, columns: &[ColumnInfo], context: &Context) -> Result<bool, Error> {
        for (name, _) in self.parameters.value.with_pointers("/value") {
            if !columns.iter().any(|column| column.name == name && column.kind == ColumnType::Text) {
                return Ok(false);
            }
            for batch in context.substrate().rows(&Selection::columns([name]))? {
                let batch = batch?;
                if !(0..batch.rows()).all(|row| matches!(batch.value(name, row), Ok(None))) {
                    return Ok(false);
                }
            }
        }
        Ok(true)
    }
}

inquisitor_sdk::export!(Table);

#[cfg(test)]
mod tests;
