//! The numeric readings of an inquiry, after calibration and unit conversion, as its finding uses them.
//! Charts show these values instead of the raw readings.

use std::cell::OnceCell;
use std::sync::atomic::AtomicBool;

use inquisitor_manifest::earlier::EarlierVersions;
use inquisitor_manifest::plan::Plan;
use inquisitor_model::reading::Observed;
use inquisitor_values::Timestamp;

use crate::calibration::Calibrations;
use crate::channels::Channels;
use crate::exclusions::Judged;
use crate::table::{MAX_MAGNITUDE, Table};
use crate::{axioms, quantity_units};

/// One numeric reading.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Number<'a> {
    /// Id of the instrument.
    pub instrument: &'a str,
    /// The same as `instrument`, unless the reading is of a [channel](crate::channels).
    pub subject: &'a str,
    /// Name of the step.
    pub step: &'a str,
    /// The time of the reading.
    pub time: Timestamp,
    /// The value after calibration, in the unit of its quantity. NaN if the reading was excluded before
    /// calibration, for example because its unit cannot be converted.
    pub value: f64,
    /// The standard uncertainty of `value`, combined from all stated components. NaN if no accuracy is
    /// stated.
    pub uncertainty: f64,
    /// Whether an axiom excluded it.
    pub is_excluded: bool,
}

/// All numeric readings of an inquiry. The axioms are applied lazily, when the readings are first requested.
#[derive(Debug)]
pub struct Numbers<'a> {
    plan: &'a Plan,
    observed: &'a [Observed],
    stop: &'a AtomicBool,
    taken: OnceCell<Taken<'a>>,
}

#[derive(Debug)]
struct Taken<'a> {
    table: Table<'a>,
    units: Vec<Option<&'a str>>,
    judged: Judged,
    channels: Channels,
}

impl<'a> Numbers<'a> {
    /// Creates a lazy view of the numeric readings in `observed`. Setting `stop` cancels their evaluation,
    /// and the readings must not be used if that happens before the evaluation finishes.
    pub fn new(plan: &'a Plan, observed: &'a [Observed], stop: &'a AtomicBool) -> Self {
        Self { plan, observed, stop, taken: OnceCell::new() }
    }

    /// Returns the plan's earlier versions of instruments and requirements.
    pub fn earlier(&self) -> &'a EarlierVersions {
        &self.plan.earlier
    }

    /// The observations that the numbers come from.
    pub fn observed(&self) -> &'a [Observed] {
        self.observed
    }

    /// Returns each quantity that has a unit, together with that unit. The quantities are in the order of
    /// their first readings.
    pub fn quantities(&self) -> impl Iterator<Item = (&'a str, &'a str)> {
        let Taken { table, units, .. } = self.taken();
        table.quantities.iter().zip(units).filter_map(|(quantity, unit)| Some((*quantity, (*unit)?)))
    }

    /// Returns the numeric readings of a quantity, in the order of the plan's steps.
    pub fn of(&self, quantity: &str) -> impl Iterator<Item = Number<'_>> {
        let Taken { table, judged, channels, .. } = self.taken();
        let quantity = table.quantity_named(quantity);
        let is_meant = move |row: &u32| {
            let at = *row as usize;
            Some(table.quantity[at]) == quantity && table.numeric[at] && table.raw[at].abs() <= MAX_MAGNITUDE
        };
        let rows = table.runs().flat_map(|run| {
            let instrument = table.instruments[table.instrument(run.start) as usize];
            let subject = channels.subject_of(self.plan, table, run.start).unwrap_or(instrument);
            run.map(move |row| (row, instrument, subject))
        });
        rows.filter(move |(row, ..)| is_meant(row)).map(|(row, instrument, subject)| Number {
            instrument,
            subject,
            step: &table.observed(row).step,
            time: table.time[row as usize],
            value: table.value[row as usize],
            uncertainty: match table.shared.get(row as usize) {
                Some(shared) => libm::hypot(table.uncertainty[row as usize], *shared),
                None => table.uncertainty[row as usize],
            },
            is_excluded: !judged.survives(row),
        })
    }

    fn taken(&self) -> &Taken<'a> {
        self.taken.get_or_init(|| {
            let mut table = Table::new(self.plan, self.observed);
            let units = quantity_units::choose(self.plan, &table, |_| None);
            let calibrations = Calibrations::new(self.plan, &table, &units);
            let judged = axioms::judge(self.plan, &mut table, &units, &calibrations, self.stop);
            let channels = Channels::default().with(self.plan, &table);
            Taken { table, units, judged, channels }
        })
    }
}
