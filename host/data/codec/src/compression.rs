//! Decompresses untrusted Zstandard data with bounded memory use.

use std::io::{self, Read as _};

/// Decompresses untrusted bytes.
///
/// # Errors
/// Fails if the bytes are damaged or decompress to more than `most` bytes.
pub fn decompress(compressed: &[u8], most: usize) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    zstd::Decoder::with_buffer(compressed)?.take(most as u64 + 1).read_to_end(&mut bytes)?;
    if bytes.len() > most {
        return Err(io::Error::other(format!("it has more than {} MiB when it is decompressed", most >> 20)));
    }
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn few_bytes_that_stand_for_very_many_are_refused() {
        let compressed = zstd::encode_all(&vec![0; 2 << 20][..], 0).unwrap();
        assert_eq!(decompress(&compressed, 2 << 20).unwrap().len(), 2 << 20);
        let error = decompress(&compressed, 1 << 20).unwrap_err();
        assert_eq!(error.to_string(), "it has more than 1 MiB when it is decompressed");
    }
}
