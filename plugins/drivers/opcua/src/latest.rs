//! Remembers the latest reading of each variable, so that a measurement counts once, however often the server repeats it.

use inquisitor_sdk::{Context, Error, Reading};

/// A reading's time and value.
const MARK_BYTES: usize = 16;

/// The marks of all variables. They are the instrument's state, so they outlast its sessions.
pub(crate) struct Latest {
    marks: Vec<u8>,
    has_changed: bool,
}

impl Latest {
    pub(crate) fn load(variables: usize, context: &Context) -> Self {
        let mut marks = context.load_state().unwrap_or_default();
        marks.resize(variables * MARK_BYTES, 0);
        Self { marks, has_changed: false }
    }

    pub(crate) fn has_any(&self, variable: usize) -> bool {
        self.marks[variable * MARK_BYTES..][..MARK_BYTES] != [0; MARK_BYTES]
    }

    /// Makes this the latest reading of a variable. Returns whether it differs from the previous one.
    pub(crate) fn replace(&mut self, variable: usize, reading: &Reading) -> bool {
        let time = reading.time.unwrap_or_default().to_le_bytes();
        let value = reading.value.as_f64().unwrap_or_default().to_le_bytes();
        let mark = [time, value].concat();
        let previous = &mut self.marks[variable * MARK_BYTES..][..MARK_BYTES];
        let is_new = *previous != mark;
        previous.copy_from_slice(&mark);
        self.has_changed |= is_new;
        is_new
    }

    pub(crate) fn store(&self, context: &Context) -> Result<(), Error> {
        if self.has_changed { context.store_state(&self.marks) } else { Ok(()) }
    }
}
