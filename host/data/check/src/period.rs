//! Converts `--from` and `--until` to timestamps.

use std::collections::BTreeSet;

use anyhow::{Context as _, bail};
use inquisitor_substrate::description::Zone;
use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::fmt::temporal::DateTimeParser;

use crate::export::Export;
use crate::options::Options;

/// Parses `text`, the value of `option`, as a timestamp. A time without an offset is interpreted in the zone
/// of `--time-zone`, or else in the zone of the files. Any assumption is added to `notes`.
pub(crate) fn moment(
    option: &str,
    text: &str,
    args: &Options,
    exports: &[Export],
    notes: &mut Vec<String>,
) -> anyhow::Result<Timestamp> {
    let option = args.name(option);
    if let Ok(moment) = text.parse() {
        if let Some(export) = exports.iter().find(|export| export.description.zone == Zone::AsWritten) {
            bail!(
                "{option} {text} has an offset, and nothing says in which zone the times of {} are; add {}, or leave the \
                 offset out",
                export.shown,
                args.name("time-zone")
            );
        }
        return Ok(moment);
    }
    let Ok(local) = text.parse::<DateTime>() else {
        bail!("{option} {text}: write the time as 2026-03-02, '2026-03-02 08:00' or 2026-03-02T08:00+01:00");
    };
    let zones: BTreeSet<&str> = match &args.reading.time_zone {
        // Prefer the zone's name as reported for a file that was read in this zone, because that name is in
        // canonical form.
        Some(zone) => BTreeSet::from([exports.iter().find_map(zone_of).unwrap_or(zone)]),
        None => exports.iter().map(|export| zone_of(export).unwrap_or("UTC")).collect(),
    };
    let [name] = zones.iter().collect::<Vec<_>>()[..] else {
        bail!("{option} {text}: the files are in different zones; add the offset, as {local}+01:00");
    };
    if args.reading.time_zone.is_none()
        && exports.iter().any(|export| export.description.zone == Zone::InEachTime)
    {
        notes.push(format!("{option} {text} has no offset, and is taken as UTC"));
    }
    let zone = DateTimeParser::new()
        .parse_time_zone(name)
        .with_context(|| format!("there is no time zone {name}"))?;
    zone.to_ambiguous_timestamp(local).unambiguous().ok().with_context(|| {
        format!("{option} {text}: the clocks of {name} skipped or repeated this time; add the offset, as {local}+01:00")
    })
}

fn zone_of(export: &Export) -> Option<&str> {
    match &export.description.zone {
        Zone::Named { name, .. } => Some(name),
        Zone::NoTimes | Zone::AsWritten | Zone::InEachTime => None,
    }
}
