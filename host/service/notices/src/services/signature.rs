//! Signs requests in the form of [Standard Webhooks](https://github.com/standard-webhooks/standard-webhooks).

use base64::Engine as _;
use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};
use base64::prelude::BASE64_STANDARD;
use hmac::{Hmac, KeyInit as _, Mac as _};
use sha2::Sha256;

/// A Base64 decoder for keys. Like the Python reference library, it accepts keys with or without padding.
const KEY_BASE64: GeneralPurpose = GeneralPurpose::new(
    &base64::alphabet::STANDARD,
    GeneralPurposeConfig::new()
        .with_decode_padding_mode(DecodePaddingMode::Indifferent)
        .with_decode_allow_trailing_bits(true),
);

/// Returns the signatures of a notice. A key with the prefix `whsec_` is Base64. Without the prefix, some
/// receivers use the key literally while the reference libraries decode it, so the notice is signed both
/// ways. A receiver accepts the notice if any signature matches.
pub(super) fn signature(key: &str, id: &str, at: i64, body: &[u8]) -> Result<String, String> {
    let decode = |key: &str| KEY_BASE64.decode(key.split_whitespace().collect::<String>());
    if let Some(key) = key.strip_prefix("whsec_") {
        return sign(&decode(key).map_err(|_| "the key behind `whsec_` is no Base64")?, id, at, body);
    }
    let plain = sign(key.as_bytes(), id, at, body)?;
    match decode(key) {
        Ok(decoded) if !decoded.is_empty() => Ok(format!("{plain} {}", sign(&decoded, id, at, body)?)),
        _ => Ok(plain),
    }
}

fn sign(key: &[u8], id: &str, at: i64, body: &[u8]) -> Result<String, String> {
    let mut mac = Hmac::<Sha256>::new_from_slice(key).map_err(|error| error.to_string())?;
    mac.update(format!("{id}.{at}.").as_bytes());
    mac.update(body);
    Ok(format!("v1,{}", BASE64_STANDARD.encode(mac.finalize().into_bytes())))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Uses the test vector from the specification's reference libraries.
    #[test]
    fn a_signature_is_that_of_the_standard() {
        let signed = signature(
            "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw",
            "msg_p5jXN8AQM9LWM0D4loKWxJek",
            1_614_265_330,
            br#"{"test": 2432232314}"#,
        );
        assert_eq!(signed.unwrap(), "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=");
    }

    #[test]
    fn a_key_without_the_prefix_signs_as_text_and_as_base64() {
        let signed = |key: &str| signature(key, "id", 1, b"{}").unwrap();
        let with = |key: &str| sign(key.as_bytes(), "id", 1, b"{}").unwrap();
        for key in ["c2VjcmV0cw==", "c2VjcmV0cw", "c2VjcmV0cw==\n"] {
            assert_eq!(signed(key), format!("{} {}", with(key), with("secrets")));
            assert_eq!(signed(&format!("whsec_{key}")), with("secrets"));
        }
        assert_eq!(signed("no base64!"), with("no base64!"));
    }
}
