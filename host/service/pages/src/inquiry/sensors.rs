//! The table of an inquiry's sensors, and their present values.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::sync::Arc;

use inquisitor_app::App;
use inquisitor_app::queries::board::{self, Gauge};
use inquisitor_app::queries::search::natural_order;
use inquisitor_app::queries::watches::is_watching;
use inquisitor_conductor::Summary;
use inquisitor_manifest::earlier::EarlierVersions;
use inquisitor_model::finding::{Finding, State};
use inquisitor_report::sensors::{SensorRow, SensorTable};
use inquisitor_report::wording::Reader;
use inquisitor_server::problem::Result;

/// Tells which sensor a subject of a finding is, and what people call it.
#[derive(Clone, Copy)]
pub(super) struct Naming<'a> {
    pub(super) earlier: &'a EarlierVersions,
    pub(super) name_of: &'a (dyn Fn(&str) -> String + Sync),
}

/// Returns the table, with the rows of one decision in the order of their names.
pub(super) fn table(finding: &Finding, naming: Naming<'_>, reader: Reader<'_>) -> Option<SensorTable> {
    let mut table = SensorTable::of(finding, naming.earlier, naming.name_of, reader)?;
    for group in &mut table.groups {
        group.rows.sort_by_cached_key(|row| (Reverse(row.decision), natural_order(&row.name)));
    }
    Some(table)
}

/// The values of a running watch as the page "Now" shows them, by requirement and subject.
#[derive(Default)]
pub(super) struct PresentValues(HashMap<(String, String), Gauge>);

impl PresentValues {
    pub(super) async fn of(app: &App, inquiry: &Summary) -> Result<Self> {
        let mut values = HashMap::new();
        if is_watching(inquiry) {
            for gauge in board::present(app, Arc::new(inquiry.clone())).await?.unwrap_or_default().gauges {
                if let Some(requirement) = gauge.requirement.clone() {
                    values.insert((requirement, gauge.subject.to_string()), gauge);
                }
            }
        }
        Ok(Self(values))
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn of_row(&self, row: &SensorRow) -> Option<&Gauge> {
        self.0.get(&(row.requirement.clone(), row.subject.clone()))
    }

    /// Returns the state of a row's sensor, unless all is well there now.
    pub(super) fn trouble(&self, row: &SensorRow) -> Option<State> {
        match self.of_row(row)?.state? {
            State::Ok => None,
            state => Some(state),
        }
    }

    /// Returns the table's exceptions. Among those with one decision, the ones that still last come first.
    pub(super) fn exceptions<'t>(&self, table: &'t SensorTable) -> Vec<&'t SensorRow> {
        let mut rows = table.exceptions();
        rows.sort_by_cached_key(|row| Reverse((row.decision, self.trouble(row))));
        rows
    }

    pub(super) fn worst_state(&self) -> Option<State> {
        self.0.values().filter_map(|gauge| gauge.state).max()
    }
}
