//! Compresses rows one by one, with Zstandard (RFC 8878).
//!
//! Most rows are a few hundred bytes of JSON, which is too short to contain much repetition. But different
//! rows share their field names. So every row is compressed with the dictionary `dictionary.txt`, which holds
//! a typical row of each kind.

use std::borrow::Cow;
use std::cell::RefCell;
use std::sync::LazyLock;

use zstd::zstd_safe::{CCtx, CDict, DCtx, DDict, compress_bound, get_error_name, get_frame_content_size};

use crate::error::{ConductorError, Result};

/// The compression dictionary. It is part of the format of files and backups, so it must never change.
const DICTIONARY: &[u8] = include_bytes!("dictionary.txt");
/// The fastest compression level that still compresses hexadecimal digests to half their size.
const LEVEL: i32 = 1;
/// The magic number at the start of a Zstandard frame. No uncompressed row from an earlier version begins
/// with these bytes.
const MAGIC: [u8; 4] = [0x28, 0xb5, 0x2f, 0xfd];
/// The most bytes of one key or value. A value is never larger than the command that it comes from.
pub(crate) const MAX_ROW_BYTES: u32 = 64 << 20;

static TO_COMPRESS: LazyLock<CDict<'static>> = LazyLock::new(|| CDict::create(DICTIONARY, LEVEL));
static TO_DECOMPRESS: LazyLock<DDict<'static>> = LazyLock::new(|| DDict::create(DICTIONARY));

thread_local! {
    // Reusable contexts, because creating one takes longer than the work on a row.
    static COMPRESSOR: RefCell<CCtx<'static>> = RefCell::default();
    static DECOMPRESSOR: RefCell<DCtx<'static>> = RefCell::default();
}

pub(crate) fn compress(row: &[u8]) -> Result<Vec<u8>> {
    let mut frame = Vec::with_capacity(compress_bound(row.len()));
    let done = COMPRESSOR.with_borrow_mut(|zstd| zstd.compress_using_cdict(&mut frame, row, &TO_COMPRESS));
    done.map_err(|code| ConductorError::damaged("a row to be written", get_error_name(code)))?;
    Ok(frame)
}

/// Decompresses a stored row. A row that an earlier version stored uncompressed is returned unchanged.
pub(crate) fn decompress(stored: &[u8]) -> Result<Cow<'_, [u8]>> {
    if !stored.starts_with(&MAGIC) {
        return Ok(stored.into());
    }
    let damaged = |problem| ConductorError::damaged("a compressed row", problem);
    let size = get_frame_content_size(stored).ok().flatten().filter(|size| *size <= u64::from(MAX_ROW_BYTES));
    let mut row = Vec::with_capacity(size.ok_or_else(|| damaged("its size cannot be right"))? as usize);
    let done =
        DECOMPRESSOR.with_borrow_mut(|zstd| zstd.decompress_using_ddict(&mut row, stored, &TO_DECOMPRESS));
    done.map_err(|code| damaged(get_error_name(code)))?;
    Ok(row.into())
}

#[cfg(test)]
mod tests {
    use inquisitor_ledger::Hash;

    use super::*;

    #[test]
    fn the_dictionary_is_the_one_that_stored_rows_refer_to() {
        assert_eq!(
            Hash::digest(DICTIONARY).to_string(),
            "ea0785ac58af3a03f284d84dec539ada557e48932e272027058f57022a8760dc"
        );
    }

    #[test]
    fn a_row_comes_back_whatever_it_looks_like() {
        for row in [b"".as_slice(), b"{}", &MAGIC, &DICTIONARY[100..500], &[7; 1 << 20]] {
            assert_eq!(decompress(&compress(row).unwrap()).unwrap(), row);
        }
        assert_eq!(decompress(b"{}").unwrap(), b"{}".as_slice(), "of an earlier version");
    }

    #[test]
    fn a_frame_that_is_cut_or_claims_a_terabyte_is_refused() {
        let frame = compress(DICTIONARY).unwrap();
        assert!((MAGIC.len()..frame.len()).all(|length| decompress(&frame[..length]).is_err()));
        assert!(decompress(&[&MAGIC[..], &[0xe0], &(1_u64 << 40).to_le_bytes()].concat()).is_err());
    }
}
