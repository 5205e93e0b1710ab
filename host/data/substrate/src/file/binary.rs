//! Base64, which is how every text format writes a cell of bytes.

use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};
use base64::{Engine as _, alphabet};

const OPTIONAL_PADDING: GeneralPurposeConfig =
    GeneralPurposeConfig::new().with_decode_padding_mode(DecodePaddingMode::Indifferent);
static STANDARD: GeneralPurpose = GeneralPurpose::new(&alphabet::STANDARD, OPTIONAL_PADDING);
static URL_SAFE: GeneralPurpose = GeneralPurpose::new(&alphabet::URL_SAFE, OPTIONAL_PADDING);

pub(super) fn to_base64(bytes: &[u8]) -> String {
    STANDARD.encode(bytes)
}

/// Accepts both alphabets of RFC 4648, with or without padding.
pub(super) fn from_base64(text: &[u8]) -> Option<Box<[u8]>> {
    STANDARD.decode(text).or_else(|_| URL_SAFE.decode(text)).ok().map(Vec::into_boxed_slice)
}
