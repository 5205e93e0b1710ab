//! Offers the values that a profile describes.

use std::collections::BTreeSet;
use std::sync::OnceLock;

use inquisitor_sdk::{Conditions, DeviceValue, Error, Held, Profile, ProfileValue, log};

use super::survey::Survey;
use crate::entry::{Entry, EntryFields};
use crate::objects::{Objects, Value};
use crate::oid::{self, Addresses, Oid, Pattern, dotted};
use crate::sensors;

/// The files of the folder `profiles`, as one JSON list.
pub(crate) const SHIPPED: &str = include_str!(concat!(env!("OUT_DIR"), "/profiles.json"));

/// The fields of an entry, as the list offers them.
type Fields = serde_json::Map<String, serde_json::Value>;

/// Why a value of a profile does not fit the device.
type Misfit = String;

/// The columns of all shipped profiles, with temperatures and humidities first. A poll never parses them.
pub(super) fn shipped() -> Result<&'static [Column], Error> {
    static COLUMNS: OnceLock<Vec<Column>> = OnceLock::new();
    if let Some(columns) = COLUMNS.get() {
        return Ok(columns);
    }
    let mut columns = Vec::new();
    for profile in serde_json::from_str::<Vec<Profile>>(SHIPPED)? {
        columns
            .extend(Column::all(&profile)?.into_iter().map(|column| Column { is_shipped: true, ..column }));
    }
    columns.sort_by_key(|column| !matches!(&*column.value.meaning().quantity, "temperature" | "humidity"));
    Ok(COLUMNS.get_or_init(|| columns))
}

/// Offers the values of the user's profile, of which at least one must fit.
pub(super) fn add_own(survey: &mut Survey<'_>, columns: &[Column]) -> Result<(), Error> {
    let mut misfits = Vec::new();
    for column in columns {
        misfits.extend(column.add(survey)?.err());
    }
    if misfits.len() < columns.len() {
        for why in misfits {
            log::warn!("a value of the profile does not fit: {why}");
        }
        return Ok(());
    }
    // An agent that has stopped answering says nothing about the profile.
    if let Some(problem) = survey.problem.take() {
        return Err(problem);
    }
    Err(match columns.first().zip(misfits.first()) {
        Some((column, why)) => {
            Error::failed(format!("the profile `{}` does not fit this device: {why}", column.profile_name))
        }
        None => Error::invalid("/profile/values", "needs at least one value"),
    })
}

/// Reads the first object of each column that the agent has. An answer also rules out all columns before its object,
/// so the makers that the agent does not have cost no request of their own.
pub(super) fn find(survey: &mut Survey<'_>, columns: &[Column]) -> Result<(), Error> {
    let mut reached = Oid::new();
    for subtree in BTreeSet::from_iter(columns.iter().map(|column| column.oid.subtree())) {
        if subtree < &reached[..] || !survey.overlaps(subtree) || survey.listing.is_full() {
            continue;
        }
        let Some(next) = survey.next(subtree)? else { break };
        reached = next;
    }
    Ok(())
}

/// Offers the columns of which the survey has met an object.
pub(super) fn add_found(survey: &mut Survey<'_>, columns: &[Column]) -> Result<(), Error> {
    for column in columns {
        let subtree = column.oid.subtree();
        if survey.objects.below(subtree).next().is_some()
            && survey.overlaps(subtree)
            && !survey.listing.is_full()
        {
            // A value that does not fit is left to a later profile, or is listed as a bare number.
            column.add(survey)?.ok();
        }
    }
    Ok(())
}

/// A value of a profile, with its addresses checked. A single object counts as a column with one empty row.
pub(super) struct Column {
    profile_name: String,
    /// How the profile recognises its model.
    model: Conditions,
    source: ProfileValue,
    pointer: String,
    oid: Pattern,
    value: DeviceValue,
    addresses: Addresses,
    /// A shipped profile covers a family, whose models lack some objects. In a user's profile, that is a mistake to show.
    is_shipped: bool,
}

impl Column {
    pub(super) fn all(profile: &Profile) -> Result<Vec<Self>, Error> {
        (0..profile.values.len()).map(|index| Self::new(profile, index)).collect()
    }

    fn new(profile: &Profile, index: usize) -> Result<Self, Error> {
        let source = &profile.values[index];
        let place = format!("/profile/values/{index}");
        let pointer = format!("{place}/entry");
        let EntryFields { oid: Some(oid), row: None, sensor: None, value } = source.parse_entry(index)?
        else {
            return Err(Error::invalid(pointer, "needs `oid`, and takes neither `sensor` nor `row`"));
        };
        value.check(&pointer)?;
        let oid = Pattern::parse(&oid, &format!("{pointer}/oid"))?;
        let mut addresses = oid::addresses(profile.when.addresses(), "/profile/when")?;
        if addresses.values().any(Pattern::has_rows) {
            return Err(Error::invalid("/profile/when", "is about the whole device, so it takes no `*`"));
        }
        addresses.extend(oid::addresses(source.addresses().chain(value.neighbours()), &place)?);
        if !oid.has_rows() && addresses.values().any(Pattern::has_rows) {
            return Err(Error::invalid(format!("{pointer}/oid"), "needs a `*`, as a neighbour has one"));
        }
        Ok(Self {
            profile_name: profile.name.clone(),
            model: profile.when.clone(),
            source: source.clone(),
            pointer,
            oid,
            value,
            addresses,
            is_shipped: false,
        })
    }

    /// Offers each row that fits. The inner error says why none does.
    fn add(&self, survey: &mut Survey<'_>) -> Result<Result<(), Misfit>, Error> {
        if let Err(why) = self.check(&self.model, survey, &[])? {
            return Ok(Err(why));
        }
        let mut fit = Err(format!("the agent lists no object `{}`", self.oid));
        for row in survey.rows(&self.oid)? {
            if survey.listing.is_full() {
                return Ok(Ok(()));
            }
            let row_fit = self.check(&self.source.when, survey, &row)?;
            if row_fit.is_ok() && survey.wants(&self.oid.in_row(&row)) {
                self.add_row(survey, &row)?;
            }
            // A name such as `-12V` is no reading, even if its row does not fit.
            if let Some(address) = self.source.name_at() {
                survey.note_neighbour(self.addresses[address].in_row(&row));
            }
            fit = fit.or(row_fit);
        }
        Ok(fit)
    }

    fn check(
        &self,
        when: &Conditions,
        survey: &mut Survey<'_>,
        row: &[u32],
    ) -> Result<Result<(), Misfit>, Error> {
        // A table can have thousands of rows of other types, so this reads whole columns.
        for address in when.addresses() {
            survey.load(&self.addresses[address])?;
        }
        Ok(when.check(|address| self.at(&survey.objects, row, address).held()))
    }

    fn at<'o>(&self, objects: &'o Objects, row: &[u32], address: &str) -> &'o Value {
        objects.at(&self.addresses[address].in_row(row))
    }

    fn add_row(&self, survey: &mut Survey<'_>, row: &[u32]) -> Result<(), Error> {
        let oid = self.oid.in_row(row);
        let mut cells = sensors::with_status(&oid);
        cells.extend(self.addresses.values().map(|pattern| pattern.in_row(row)));
        survey.get(&cells)?;

        let at = |address: &str| self.at(&survey.objects, row, address);
        let name = self.source.name(&dotted(row), |address| at(address).held());
        let mut fields = self.source.entry(|address| at(address).held());
        if self.is_shipped {
            if self.value.unit_at().is_some_and(|address| at(address).is_absent()) {
                return Ok(());
            }
            if let Some(Held::Object(statuses)) = fields.get_mut("status") {
                statuses.retain(|address, _| !at(address).is_absent());
                if statuses.is_empty() {
                    fields.remove("status");
                }
            }
        }
        fields.insert("oid".to_owned(), dotted(&oid).into());
        if !self.follow_ids(&mut fields, survey, row)? {
            pin(&mut fields, row);
        }
        let number = sensors::unscaled(&survey.objects, &oid);
        let entry = Entry::new(&serde_json::from_value(fields.clone().into())?, &self.pointer)?;
        survey.listing.add_reading(name, fields, entry.reading(number, &survey.objects, row));
        survey.cover(oid, cells);
        Ok(())
    }

    /// Lets the entry follow its ids to another row. Returns false if they do not tell this row from the others.
    fn follow_ids(&self, fields: &mut Fields, survey: &mut Survey<'_>, row: &[u32]) -> Result<bool, Error> {
        let EntryFields { value, .. } = serde_json::from_value(fields.clone().into())?;
        let ids = Vec::from_iter(value.id_addresses().map(|address| &self.addresses[address]));
        let Some(column) = ids.iter().find(|id| id.has_rows()) else { return Ok(false) };
        for id in &ids {
            survey.load(id)?;
        }
        let objects = &survey.objects;
        let selected =
            value.select(objects.rows(column), |row, address| self.at(objects, row, address).held());
        if selected.as_deref() != Ok(row) {
            return Ok(false);
        }
        if column.applied_to(&self.oid.in_row(row)).as_ref() == Some(&self.oid) {
            return Ok(true);
        }
        // The ids are in another table, so their `*` does not show where the row begins in `oid`.
        if self.oid == Pattern::column(&self.oid.prefix) {
            fields.insert("row".to_owned(), dotted(row).into());
        } else {
            fields.insert("oid".to_owned(), self.oid.to_string().into());
        }
        Ok(true)
    }
}

/// Writes the row in place of each `*` in the addresses of an entry.
fn pin(fields: &mut Fields, row: &[u32]) {
    let pinned = |address: &str| address.replace('*', &dotted(row));
    for name in ["where", "status", "unit_at", "exponent_at"] {
        match fields.get_mut(name) {
            Some(Held::String(address)) => *address = pinned(address),
            Some(Held::Object(codes)) => {
                *codes = codes.iter().map(|(address, code)| (pinned(address), code.clone())).collect();
            }
            _ => {}
        }
    }
}
