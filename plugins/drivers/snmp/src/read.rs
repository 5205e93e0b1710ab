//! Polls the entries, each with its neighbours in one request, and follows a probe to another row.

use inquisitor_sdk::{Context, Error, Reading};

use crate::agent::Agent;
use crate::entry::{Entry, Selector};
use crate::objects::Objects;
use crate::oid::{Oid, Pattern};
use crate::sensors::{self, SensorTable};

/// A reading, or why the agent has none. The reason continues a sentence that begins with the value's name.
type Outcome = Result<Reading, String>;

/// An entry that is polled.
pub(crate) struct Probe {
    pub(crate) entry: Entry,
    /// The row that last had the entry's ids.
    last_row: Option<Oid>,
}

impl Probe {
    pub(crate) fn new(entry: Entry) -> Self {
        let last_row = match &entry.selector {
            Selector::Object { row, .. } => row.clone(),
            Selector::SensorAt(index) => Some(vec![*index]),
            Selector::SensorNamed(_) => None,
        };
        Self { entry, last_row }
    }

    /// An agent may renumber its rows at any time, so each request also asks for the ids of the row.
    pub(crate) fn read(
        &mut self,
        agent: &mut Agent,
        table: &mut SensorTable,
        context: &Context,
    ) -> Result<Outcome, Error> {
        if let Selector::SensorNamed(name) = &self.entry.selector {
            self.last_row = table.row_of(name).ok();
        }
        if let Some(row) = &self.last_row
            && let Some(outcome) = self.read_row(agent, row, context)?
        {
            return Ok(outcome);
        }
        let moved = || "has just moved to another index".to_owned();
        let found = match (&self.entry.selector, self.entry.id_column()) {
            (Selector::SensorNamed(name), _) => {
                *table = SensorTable::load(agent, context)?;
                table.row_of(name)
            }
            (_, Some(column)) => self.find_row(agent, column, context)?,
            (_, None) => Err(moved()),
        };
        let row = match found {
            Ok(row) => row,
            Err(why) => return Ok(Err(why)),
        };
        let outcome = self.read_row(agent, &row, context)?;
        self.last_row = Some(row);
        Ok(outcome.unwrap_or_else(|| Err(moved())))
    }

    /// Returns `None` if the row has another name or id, and the probe may be in another row.
    fn read_row(&self, agent: &mut Agent, row: &[u32], context: &Context) -> Result<Option<Outcome>, Error> {
        let entry = &self.entry;
        let mut names = match &entry.selector {
            Selector::Object { pattern, .. } => sensors::with_status(&pattern.in_row(row)),
            Selector::SensorAt(_) => sensors::cells(row),
            Selector::SensorNamed(_) => [vec![sensors::name_cell(row)], sensors::cells(row)].concat(),
        };
        names.extend(entry.neighbours_in(row));
        let objects = agent.get(&names, context)?;
        let has_moved = match &entry.selector {
            Selector::SensorNamed(name) => sensors::name(&objects, row) != *name,
            _ if entry.id_column().is_none() => false,
            _ => entry.value.check_ids(|address| entry.held(&objects, row, address)).is_err(),
        };
        if has_moved {
            return Ok(None);
        }
        let number = match &entry.selector {
            Selector::Object { pattern, .. } => sensors::unscaled(&objects, &pattern.in_row(row)),
            Selector::SensorAt(_) | Selector::SensorNamed(_) => sensors::number(&objects, row),
        };
        Ok(Some(entry.reading(number, &objects, row)))
    }

    fn find_row(
        &self,
        agent: &mut Agent,
        column: &Pattern,
        context: &Context,
    ) -> Result<Result<Oid, String>, Error> {
        let mut objects = Objects::default();
        for id in self.entry.ids() {
            if !id.has_rows() {
                objects.extend(agent.get(&[id.in_row(&[])], context)?);
                continue;
            }
            match agent.column(&id.prefix, context) {
                Ok(ids) => objects.extend(ids),
                Err(error @ Error::Unavailable { .. }) => return Err(error),
                // A table that the agent refuses must not cost the values of other tables.
                Err(error) => return Ok(Err(format!("was not found: {}", error.message()))),
            }
        }
        Ok(self.entry.select(&objects, column))
    }
}
