//! How far each step has read the rows of an inbox.
//!
//! The inbox for the pushes to an inquiry has the inquiry's id as its name. A step that subscribes at a broker has an
//! [inbox of its own](own_inbox), so that its messages cost other steps nothing.
//!
//! The cursors have one of two layouts. At first, one row lists the cursors of all steps. The first push with routes
//! gives each cursor a row of its own. From then on, a step that has read everything has
//! no row, and the cost of a round does not depend on the number of steps.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use inquisitor_values::InquiryId;
use serde::{Deserialize, Serialize};

use crate::error::Result;
use crate::state::keys::text_key;
use crate::state::record::PushCursorRow;
use crate::state::rows::{ReadRows, RowWriter};
use crate::state::table::Table;
use crate::storage::encoding::decode;

/// Returns the name of the inbox that a step has to itself.
pub(crate) fn own_inbox(inquiry: &InquiryId, step: u32) -> String {
    format!("{inquiry}/{step}")
}

/// Returns the name and the head of each inbox of an inquiry that has ever had rows.
pub(crate) fn inboxes(rows: &impl ReadRows, inquiry: &InquiryId) -> Result<Vec<(String, PushCursorRow)>> {
    let mut found = Vec::from_iter(
        rows.row(Table::PushCursor, inquiry.as_bytes())?.map(|head| (inquiry.to_string(), head)),
    );
    for (name, head) in rows.starting_with(Table::PushCursor, format!("{inquiry}/").as_bytes(), usize::MAX)? {
        found.push((String::from_utf8_lossy(&name).into_owned(), decode("an inbox", &head)?));
    }
    Ok(found)
}

/// The pushes that a step's current round reads: from `from` up to, but not including, `until`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Cursor {
    pub(crate) from: u64,
    pub(crate) until: u64,
    /// No push from this number on has rows for the step.
    pub(crate) end: u64,
}

/// The cursors of one inbox. Changes must end with [`Self::write`].
pub(crate) struct Cursors<'a> {
    inbox: &'a str,
    pub(crate) head: PushCursorRow,
    /// The number of separate cursors that begin at each push. `None` while `head` lists the cursors.
    readers: Option<BTreeMap<u64, u32>>,
}

impl<'a> Cursors<'a> {
    /// Returns the cursors of these steps before the first push.
    pub(crate) fn new(inbox: &'a str, steps: impl Iterator<Item = u32>) -> Self {
        let steps = steps.map(|step| (step, 0, 0)).collect();
        let head = PushCursorRow { next: 0, unread: 0, steps, behind: BTreeMap::new() };
        Self { inbox, head, readers: None }
    }

    /// Returns `None` if the inbox has never had rows.
    pub(crate) fn read(rows: &impl ReadRows, inbox: &'a str) -> Result<Option<Self>> {
        let Some(head) = rows.row(Table::PushCursor, inbox.as_bytes())? else { return Ok(None) };
        let readers = rows.row(Table::PushCursor, &text_key(&[inbox]))?;
        Ok(Some(Self { inbox, head, readers }))
    }

    pub(crate) fn write(&self, rows: &mut RowWriter) -> Result<()> {
        if let Some(readers) = &self.readers {
            rows.put_row(Table::PushCursor, &text_key(&[self.inbox]), readers)?;
        }
        rows.put_row(Table::PushCursor, self.inbox.as_bytes(), &self.head)
    }

    pub(crate) fn delete(self, rows: &mut RowWriter) -> Result<()> {
        rows.delete_starting_with(Table::PushCursor, &text_key(&[self.inbox]))?;
        rows.delete(Table::PushCursor, self.inbox.as_bytes())
    }

    /// Changes to the layout with a row for each cursor.
    pub(crate) fn separate(&mut self, rows: &mut RowWriter) -> Result<()> {
        self.readers.get_or_insert_default();
        for (step, from, until) in std::mem::take(&mut self.head.steps) {
            self.set(rows, step, Cursor { from, until, end: self.head.next })?;
        }
        Ok(())
    }

    /// Counts a new push, which `readers` must read. Returns the number of the push.
    pub(crate) fn add_push(
        &mut self,
        rows: &mut RowWriter,
        readers: impl IntoIterator<Item = u32>,
    ) -> Result<u64> {
        let number = self.head.next;
        self.head.next += 1;
        if self.readers.is_some() {
            for step in readers {
                let (from, until) =
                    self.separate_cursor(rows, step)?.map_or((number, number), |own| (own.from, own.until));
                self.set(rows, step, Cursor { from, until, end: self.head.next })?;
            }
        }
        Ok(number)
    }

    /// Returns the cursor of a step. A step that has no cursor has nothing to read.
    pub(crate) fn get(&self, rows: &impl ReadRows, step: u32) -> Result<Cursor> {
        let end = self.head.next;
        let stored = if self.readers.is_some() {
            self.separate_cursor(rows, step)?
        } else {
            let listed = self.head.steps.iter().find(|(own, ..)| *own == step);
            listed.map(|&(_, from, until)| Cursor { from, until, end })
        };
        Ok(stored.unwrap_or(Cursor { from: end, until: end, end }))
    }

    /// Returns how far the next round of a step reads: all pushes so far or, if the step is behind, the next part of them.
    pub(crate) fn next_end(&self, step: u32, cursor: Cursor) -> u64 {
        match self.head.behind.get(&step) {
            Some(backlog) if cursor.from < backlog.due => cursor.end.min(cursor.from + backlog.part),
            _ => cursor.end,
        }
    }

    pub(crate) fn set(&mut self, rows: &mut RowWriter, step: u32, cursor: Cursor) -> Result<()> {
        if let Some(listed) = self.head.steps.iter_mut().find(|(own, ..)| *own == step) {
            *listed = (step, cursor.from, cursor.until);
            return Ok(());
        }
        let before = self.separate_cursor(rows, step)?;
        let key = self.step_key(step);
        let Some(readers) = &mut self.readers else { return Ok(()) };
        if let Some(before) = before {
            if let Entry::Occupied(mut count) = readers.entry(before.from) {
                *count.get_mut() -= 1;
                if *count.get() == 0 {
                    count.remove();
                }
            }
            rows.delete(Table::PushCursor, &key)?;
        }
        if cursor.from < cursor.end {
            *readers.entry(cursor.from).or_default() += 1;
            rows.put_row(Table::PushCursor, &key, &(step, cursor))?;
        }
        Ok(())
    }

    fn step_key(&self, step: u32) -> Vec<u8> {
        [text_key(&[self.inbox]).as_slice(), &step.to_be_bytes()].concat()
    }

    fn separate_cursor(&self, rows: &impl ReadRows, step: u32) -> Result<Option<Cursor>> {
        let row: Option<(u32, Cursor)> = rows.row(Table::PushCursor, &self.step_key(step))?;
        Ok(row.map(|(_, cursor)| cursor))
    }

    /// Returns the number of the oldest push that a step still has to read, or else that of the next push.
    pub(crate) fn oldest_unread(&self) -> u64 {
        match &self.readers {
            Some(readers) => readers.keys().next().copied().unwrap_or(self.head.next),
            None => self.head.steps.iter().map(|(_, from, _)| *from).min().unwrap_or(0),
        }
    }

    /// Returns the steps that have not read all pushes.
    pub(crate) fn steps_with_rows(&self, rows: &impl ReadRows) -> Result<BTreeSet<usize>> {
        let listed = self.head.steps.iter().filter(|(_, from, _)| *from < self.head.next);
        let mut steps: BTreeSet<usize> = listed.map(|(step, ..)| *step as usize).collect();
        let first = self.step_key(0);
        let end = self.step_key(u32::MAX);
        for (_, row) in rows.range(Table::PushCursor, &first, &end, usize::MAX, false)? {
            let (step, _): (u32, Cursor) = decode("a cursor", &row)?;
            steps.insert(step as usize);
        }
        Ok(steps)
    }
}
