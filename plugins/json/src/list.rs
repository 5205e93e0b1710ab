//! Lists the values of a document, each with its pointer. An entry of a list is offered by its id, if it has one.

use inquisitor_payload::number_with_unit;
use inquisitor_sdk::{Context, DeviceUnit, Error, Listing, Observation, Offer, Raw};
use serde_json::{Map, Value as Json};

/// A text is shown up to this many characters.
const MAX_SHOWN: usize = 60;
/// The endings of the names of ids, in lower case and in order of preference.
const IDS: [&str; 6] = ["serial", "rom", "mac", "id", "sn", "name"];

/// Where a part of the document is.
#[derive(Clone, Default)]
struct Path {
    /// The pointer with the present positions in lists.
    shown: String,
    /// The pointer for a manifest, with `*` for each entry that has an id.
    pointer: String,
    /// The value of `where`.
    ids: Map<String, Json>,
}

impl Path {
    fn below(&self, shown: &str, pointer: &str) -> Self {
        Self {
            shown: format!("{}/{}", self.shown, escaped(shown)),
            pointer: format!("{}/{}", self.pointer, escaped(pointer)),
            ids: self.ids.clone(),
        }
    }
}

fn escaped(name: &str) -> String {
    name.replace('~', "~0").replace('/', "~1")
}

pub(crate) fn offers(document: &Json, search: &str, context: &Context) -> Result<Observation, Error> {
    let mut listing = Listing::new(context).search(search);
    add(&mut listing, document, Path::default());
    listing.finish()
}

/// Returns the name of the member that tells the entries of a list apart.
fn id_of(entries: &[Json]) -> Option<&String> {
    let is_unique = |name: &&String| {
        let mut seen = std::collections::BTreeSet::new();
        entries.iter().all(|entry| {
            (entry[name].is_string() || entry[name].is_number()) && seen.insert(entry[name].to_string())
        })
    };
    let first = entries.first()?.as_object()?;
    IDS.iter().find_map(|id| first.keys().filter(|name| is_named(name, id)).find(is_unique))
}

/// Returns whether the last word of a name such as `@id`, `probe_id` or `sensorId` is `word`.
fn is_named(name: &str, word: &str) -> bool {
    let Some((start, end)) = name.len().checked_sub(word.len()).and_then(|at| name.split_at_checked(at))
    else {
        return false;
    };
    end.eq_ignore_ascii_case(word)
        && (!start.ends_with(char::is_alphabetic) || end.starts_with(char::is_uppercase))
}

fn add(listing: &mut Listing<'_>, part: &Json, path: Path) {
    let mut unit = DeviceUnit::Unstated;
    let value = match part {
        Json::Array(entries) => return add_entries(listing, entries, &path),
        Json::Object(members) => {
            for (name, member) in members {
                add(listing, member, path.below(name, name));
            }
            return;
        }
        Json::Null => Err("holds no value".to_owned()),
        Json::Bool(is_on) => Ok(Raw::Boolean(*is_on)),
        Json::Number(number) => Ok(Raw::Double(number.as_f64().unwrap_or(f64::NAN))),
        Json::String(text) => match number_with_unit(text) {
            Some((number, code)) => {
                unit = DeviceUnit::Ucum(code);
                Ok(Raw::Double(number))
            }
            None => text.trim().parse().map(Raw::Double).map_err(|_| format!("`{text:.MAX_SHOWN$}`")),
        },
    };
    let stated = if let DeviceUnit::Ucum(code) = unit { Some(code) } else { None };
    let mut offer = Offer::new(path.shown, ("value", path.pointer), value, unit);
    if let Some(code) = stated {
        offer.entry.insert("unit".to_owned(), code.into());
    }
    if !path.ids.is_empty() {
        offer.entry.insert("where".to_owned(), path.ids.into());
    }
    listing.add(offer);
}

fn add_entries(listing: &mut Listing<'_>, entries: &[Json], path: &Path) {
    let id = id_of(entries);
    for (position, entry) in entries.iter().enumerate() {
        let position = position.to_string();
        let mut own = path.below(&position, if id.is_some() { "*" } else { &position });
        if let Some(id) = id {
            own.ids.insert(format!("{}/{}", own.pointer, escaped(id)), entry[id].clone());
        }
        add(listing, entry, own);
    }
}
