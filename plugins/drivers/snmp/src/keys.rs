//! The keys, signatures and ciphers of version 3 (RFC 3414, RFC 3826 and RFC 7860).

use aes::cipher::KeyIvInit as _;
use aes::{Aes128, Aes256};
use cfb_mode::{Decryptor, Encryptor};
use hmac::{EagerHash, Hmac, KeyInit as _, Mac as _};
use inquisitor_sdk::Error;
use md5::Md5;
use schemars::JsonSchema;
use serde::Deserialize;
use sha1::Sha1;
use sha2::{Digest as _, Sha224, Sha256, Sha384, Sha512};

/// A password is repeated to this many bytes before it is hashed.
const STRETCHED_BYTES: usize = 1 << 20;

#[derive(Clone, Copy, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Hash {
    Md5,
    Sha1,
    Sha224,
    #[default]
    Sha256,
    Sha384,
    Sha512,
}

impl Hash {
    /// The length of a digest, and so of a key.
    pub(crate) fn bytes(self) -> usize {
        self.digest(&[]).len()
    }

    /// The length to which a message's signature is cut.
    pub(crate) fn signature_bytes(self) -> usize {
        match self {
            Self::Md5 | Self::Sha1 => 12,
            Self::Sha224 => 16,
            Self::Sha256 => 24,
            Self::Sha384 => 32,
            Self::Sha512 => 48,
        }
    }

    /// The key of a password, for all agents. The password must not be empty.
    pub(crate) fn master_key(self, password: &str) -> Vec<u8> {
        let repeated = password.repeat(STRETCHED_BYTES.div_ceil(password.len()));
        self.digest(&repeated.as_bytes()[..STRETCHED_BYTES])
    }

    /// The key for one agent.
    pub(crate) fn local_key(self, master_key: &[u8], engine_id: &[u8]) -> Vec<u8> {
        self.digest(&[master_key, engine_id, master_key].concat())
    }

    pub(crate) fn signature(self, key: &[u8], message: &[u8]) -> Result<Vec<u8>, Error> {
        let mut signature = match self {
            Self::Md5 => hmac::<Md5>(key, message),
            Self::Sha1 => hmac::<Sha1>(key, message),
            Self::Sha224 => hmac::<Sha224>(key, message),
            Self::Sha256 => hmac::<Sha256>(key, message),
            Self::Sha384 => hmac::<Sha384>(key, message),
            Self::Sha512 => hmac::<Sha512>(key, message),
        }?;
        signature.truncate(self.signature_bytes());
        Ok(signature)
    }

    fn digest(self, bytes: &[u8]) -> Vec<u8> {
        match self {
            Self::Md5 => Md5::digest(bytes).to_vec(),
            Self::Sha1 => Sha1::digest(bytes).to_vec(),
            Self::Sha224 => Sha224::digest(bytes).to_vec(),
            Self::Sha256 => Sha256::digest(bytes).to_vec(),
            Self::Sha384 => Sha384::digest(bytes).to_vec(),
            Self::Sha512 => Sha512::digest(bytes).to_vec(),
        }
    }
}

fn hmac<D: EagerHash>(key: &[u8], message: &[u8]) -> Result<Vec<u8>, Error> {
    let hmac = Hmac::<D>::new_from_slice(key).map_err(Error::failed)?;
    Ok(hmac.chain_update(message).finalize().into_bytes().to_vec())
}

#[derive(Clone, Copy, PartialEq, Eq, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Cipher {
    #[default]
    Aes128,
    Aes256,
}

/// A cipher takes the beginning of a longer key. These functions return `None` if a key or a vector is too short.
impl Cipher {
    pub(crate) fn encrypt(self, key: &[u8], vector: &[u8], mut bytes: Vec<u8>) -> Option<Vec<u8>> {
        match self {
            Self::Aes128 => {
                Encryptor::<Aes128>::new_from_slices(key.get(..16)?, vector).ok()?.encrypt(&mut bytes)
            }
            Self::Aes256 => {
                Encryptor::<Aes256>::new_from_slices(key.get(..32)?, vector).ok()?.encrypt(&mut bytes)
            }
        }
        Some(bytes)
    }

    pub(crate) fn decrypt(self, key: &[u8], vector: &[u8], mut bytes: Vec<u8>) -> Option<Vec<u8>> {
        match self {
            Self::Aes128 => {
                Decryptor::<Aes128>::new_from_slices(key.get(..16)?, vector).ok()?.decrypt(&mut bytes)
            }
            Self::Aes256 => {
                Decryptor::<Aes256>::new_from_slices(key.get(..32)?, vector).ok()?.decrypt(&mut bytes)
            }
        }
        Some(bytes)
    }
}
