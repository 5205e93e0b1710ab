//! Deduplicates commands that may arrive twice, by keeping their answers under the request id.
//!
//! A member that got no answer sends the same bytes again, and then gets the first answer. Only the last
//! [`MAX_REMEMBERED`] answers are kept. A proposer gives up long before that many other commands have been
//! applied.

use inquisitor_journal::Applied;

use crate::command::logged::RequestId;
use crate::error::{ConductorError, Result};
use crate::state::keys::number_of;
use crate::state::rows::{ReadRows, RowWriter};
use crate::state::table::Table;
use crate::storage::encoding::decode_json;

pub(super) const MAX_REMEMBERED: u64 = 65_536;

/// Returns the stored answer to a request, if the request was applied before.
pub(super) fn answered(rows: &RowWriter, request: &RequestId) -> Result<Option<Applied>> {
    // The answer is stored as JSON, because postcard cannot encode refusals.
    let answer = rows.get(Table::Requests, request)?;
    answer.map(|answer| decode_json("an answer", &answer)).transpose()
}

/// Stores the answer to a request. Removes the oldest answer if more than `at_most` are stored.
pub(super) fn remember(
    rows: &mut RowWriter,
    request: &RequestId,
    answer: &Applied,
    at_most: u64,
) -> Result<()> {
    let json = serde_json::to_vec(answer).map_err(|error| ConductorError::damaged("an answer", error))?;
    let last = rows.range(Table::RequestOrder, &[], &[u8::MAX; 9], 1, true)?;
    let number = last.first().map(|(key, _)| number_of(key)).transpose()?.map_or(0, |last| last + 1);
    rows.put(Table::Requests, request, &json)?;
    rows.put(Table::RequestOrder, &number.to_be_bytes(), request)?;
    // Requests are numbered without gaps, so the number of the oldest can be calculated.
    if let Some(oldest) = number.checked_sub(at_most)
        && let Some(request) = rows.get(Table::RequestOrder, &oldest.to_be_bytes())?
    {
        rows.delete(Table::RequestOrder, &oldest.to_be_bytes())?;
        rows.delete(Table::Requests, &request)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use inquisitor_journal::Refusal;

    use super::*;
    use crate::state::store::StateStore;

    #[test]
    fn the_last_answers_are_kept_and_the_oldest_make_room() {
        let dir = tempfile::tempdir().unwrap();
        let store = StateStore::open(&dir.path().join("state.redb")).unwrap();
        let refused = Applied::Refused(Refusal::TooMany { what: "keys".into(), limit: 3 });
        store
            .write(|rows| {
                for number in 0..5_u8 {
                    assert_eq!(answered(rows, &[number; 16])?, None);
                    remember(rows, &[number; 16], &refused, 3)?;
                }
                let kept: Vec<bool> = (0..5)
                    .map(|number| answered(rows, &[number; 16]).unwrap() == Some(refused.clone()))
                    .collect();
                assert_eq!(kept, [false, false, true, true, true]);
                assert_eq!(rows.count(Table::RequestOrder)?, 3);
                Ok(())
            })
            .unwrap();
    }
}
