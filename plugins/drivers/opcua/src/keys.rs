//! The symmetric keys of one direction of a secure channel (OPC 10000-6, 6.7.5).

use aes::cipher::block_padding::NoPadding;
use aes::cipher::{BlockModeDecrypt as _, BlockModeEncrypt as _, KeyIvInit as _};
use aes::{Aes128, Aes256};
use cbc::{Decryptor, Encryptor};
use hmac::{Hmac, KeyInit as _, Mac as _};
use inquisitor_sdk::Error;
use sha2::Sha256;

use crate::encoding::damaged;
use crate::policy::Policy;

pub(crate) const BLOCK_BYTES: usize = 16;
pub(crate) const SIGNATURE_BYTES: usize = 32;

pub(crate) struct Keys {
    signer: Hmac<Sha256>,
    aes_key: Vec<u8>,
    vector: Vec<u8>,
}

impl Keys {
    /// Derives the sender's keys from both nonces, with the function P_SHA256 of TLS 1.2.
    pub(crate) fn derive(policy: Policy, sender_nonce: &[u8], receiver_nonce: &[u8]) -> Result<Self, Error> {
        let hmac = Hmac::<Sha256>::new_from_slice(receiver_nonce).map_err(Error::failed)?;
        let mut link = sender_nonce.to_vec();
        let mut bytes = Vec::new();
        while bytes.len() < SIGNATURE_BYTES + policy.aes_key_bytes() + BLOCK_BYTES {
            link = hmac.clone().chain_update(&link).finalize().into_bytes().to_vec();
            bytes.extend(hmac.clone().chain_update(&link).chain_update(sender_nonce).finalize().into_bytes());
        }
        let (signing_key, rest) = bytes.split_at(SIGNATURE_BYTES);
        let (aes_key, rest) = rest.split_at(policy.aes_key_bytes());
        Ok(Self {
            signer: Hmac::new_from_slice(signing_key).map_err(Error::failed)?,
            aes_key: aes_key.to_vec(),
            vector: rest[..BLOCK_BYTES].to_vec(),
        })
    }

    pub(crate) fn sign(&self, bytes: &[u8]) -> Vec<u8> {
        self.signer.clone().chain_update(bytes).finalize().into_bytes().to_vec()
    }

    pub(crate) fn verify(&self, bytes: &[u8], signature: &[u8]) -> Result<(), Error> {
        self.signer
            .clone()
            .chain_update(bytes)
            .verify_slice(signature)
            .map_err(|_| damaged("its signature is wrong"))
    }

    /// Encrypts whole blocks in place.
    pub(crate) fn encrypt(&self, bytes: &mut [u8]) -> Result<(), Error> {
        let length = bytes.len();
        let encrypted = if self.aes_key.len() == 16 {
            let cipher =
                Encryptor::<Aes128>::new_from_slices(&self.aes_key, &self.vector).map_err(Error::failed)?;
            cipher.encrypt_padded::<NoPadding>(bytes, length)
        } else {
            let cipher =
                Encryptor::<Aes256>::new_from_slices(&self.aes_key, &self.vector).map_err(Error::failed)?;
            cipher.encrypt_padded::<NoPadding>(bytes, length)
        };
        encrypted.map(drop).map_err(Error::failed)
    }

    /// Decrypts whole blocks in place.
    pub(crate) fn decrypt(&self, bytes: &mut [u8]) -> Result<(), Error> {
        let decrypted = if self.aes_key.len() == 16 {
            let cipher =
                Decryptor::<Aes128>::new_from_slices(&self.aes_key, &self.vector).map_err(Error::failed)?;
            cipher.decrypt_padded::<NoPadding>(bytes)
        } else {
            let cipher =
                Decryptor::<Aes256>::new_from_slices(&self.aes_key, &self.vector).map_err(Error::failed)?;
            cipher.decrypt_padded::<NoPadding>(bytes)
        };
        decrypted.map(drop).map_err(|_| damaged("it has no whole number of blocks"))
    }
}
