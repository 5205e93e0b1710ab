//! Makes a row of each entry of a list in a JSON object, for columns such as `history.*.temp`. A device that was
//! offline sends its stored readings in this shape.

use std::sync::Arc;

use inquisitor_model::cause::RowFault;

use super::Walk;
use crate::file::members::Members;
use crate::file::record::Record;

/// Each entry repeats the labels of its object. This limit in bytes keeps a small object from growing without bound.
const MAX_REPEATED_BYTES: usize = 64 << 20;

/// One entry of a list.
pub(super) struct Entry {
    /// The path of the list, with `.*` after it.
    pub(super) path: String,
    pub(super) json: String,
}

/// The entries of the latest object that are still to be read.
#[derive(Default)]
pub(super) struct Entries {
    /// The lists that have been begun, the innermost last.
    lists: Vec<List>,
    repeated_bytes: usize,
}

struct List {
    /// What the object says about all of its entries, such as the name of the device.
    shared: Record,
    waiting: std::vec::IntoIter<Entry>,
}

impl Entries {
    /// Takes the entries that were found in `object`. Returns whether the object is also a row of its own.
    pub(super) fn begin(&mut self, found: Vec<Entry>, object: &mut Record, members: &Members) -> bool {
        if found.is_empty() || object.fault.is_some() {
            return true;
        }
        self.repeated_bytes = self.repeated_bytes.saturating_add(object.size().saturating_mul(found.len()));
        if self.repeated_bytes > MAX_REPEATED_BYTES {
            object.lose(RowFault::TooLarge { max_bytes: MAX_REPEATED_BYTES });
            return true;
        }
        let mut shared = object.clone();
        // A value outside of the list was measured once, so the entries must not repeat it.
        for field in &members.values {
            shared.forget(*field);
        }
        self.lists.push(List { shared, waiting: found.into_iter() });
        members.values.iter().any(|field| *field < object.len() && object.is_named(*field))
    }

    /// Reads the next entry into `record`. Returns false if none is left.
    pub(super) fn read(&mut self, record: &mut Record, members: &mut Arc<Members>) -> bool {
        while let Some(list) = self.lists.last_mut() {
            let Some(Entry { path, json }) = list.waiting.next() else {
                self.lists.pop();
                continue;
            };
            record.clone_from(&list.shared);
            let level = path.matches('.').count();
            let mut inner = Vec::new();
            Walk { members, record, path, entries: &mut inner }.value(&json, level);
            if self.begin(inner, record, members) {
                return true;
            }
        }
        self.repeated_bytes = 0;
        false
    }
}
