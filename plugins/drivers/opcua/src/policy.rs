//! The security policies that the plugin speaks, and their RSA operations (OPC 10000-7).

use inquisitor_sdk::Error;
use rand_chacha::ChaCha20Rng;
use rsa::traits::PublicKeyParts as _;
use rsa::{PrivateKey, PublicKey};
use sha1::Sha1;
use sha2::Sha256;

use crate::encoding::damaged;

/// The URI of each policy is this, followed by the policy's name.
pub(crate) const URI: &str = "http://opcfoundation.org/UA/SecurityPolicy#";
pub(crate) const NO_POLICY: &str = "http://opcfoundation.org/UA/SecurityPolicy#None";

/// The policies in rising order of preference. All are sound, so an attacker gains nothing by hiding one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Policy {
    Aes128Oaep,
    Basic256,
    Aes256Pss,
}

impl Policy {
    pub(crate) fn with_uri(uri: &str) -> Option<Self> {
        [Self::Aes128Oaep, Self::Basic256, Self::Aes256Pss].into_iter().find(|policy| policy.uri() == uri)
    }

    pub(crate) fn uri(self) -> String {
        let name = match self {
            Self::Aes128Oaep => "Aes128_Sha256_RsaOaep",
            Self::Basic256 => "Basic256Sha256",
            Self::Aes256Pss => "Aes256_Sha256_RsaPss",
        };
        format!("{URI}{name}")
    }

    pub(crate) fn aes_key_bytes(self) -> usize {
        if self == Self::Aes128Oaep { 16 } else { 32 }
    }

    pub(crate) fn signature_uri(self) -> &'static str {
        match self {
            Self::Aes256Pss => "http://opcfoundation.org/UA/security/rsa-pss-sha2-256",
            _ => "http://www.w3.org/2001/04/xmldsig-more#rsa-sha256",
        }
    }

    pub(crate) fn padding(self) -> Padding {
        if self == Self::Aes256Pss { Padding::OaepSha256 } else { Padding::OaepSha1 }
    }

    pub(crate) fn sign(
        self,
        key: &PrivateKey,
        bytes: &[u8],
        random: &mut ChaCha20Rng,
    ) -> Result<Vec<u8>, Error> {
        let signature = match self {
            Self::Aes256Pss => key.pss_sign_with_rng::<Sha256, _>(random, bytes),
            _ => key.pkcs1v15_sign_with_rng::<Sha256, _>(random, bytes),
        };
        signature.map_err(Error::failed)
    }

    pub(crate) fn verify(self, key: &PublicKey, bytes: &[u8], signature: &[u8]) -> Result<(), Error> {
        let verified = match self {
            Self::Aes256Pss => key.pss_verify::<Sha256>(bytes, signature),
            _ => key.pkcs1v15_verify::<Sha256>(bytes, signature),
        };
        verified.map_err(|_| damaged("it is not signed with the key of the server's certificate"))
    }

    pub(crate) fn decrypt(
        self,
        key: &PrivateKey,
        encrypted: &[u8],
        random: &mut ChaCha20Rng,
    ) -> Result<Vec<u8>, Error> {
        let mut plain = Vec::new();
        for block in encrypted.chunks(key.size()) {
            let block = match self {
                Self::Aes256Pss => key.oaep_decrypt_with_rng::<Sha256, _>(random, block),
                _ => key.oaep_decrypt_with_rng::<Sha1, _>(random, block),
            };
            plain.extend(block.map_err(|_| damaged("it cannot be decrypted"))?);
        }
        Ok(plain)
    }
}

/// The ways to encrypt with RSA, in rising order of preference.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Padding {
    Pkcs1,
    OaepSha1,
    OaepSha256,
}

impl Padding {
    /// Many servers name a deprecated policy for the password. Those are weak in their signatures, which a password
    /// does not use, and in how the server decrypts, which no choice of the client can mend.
    pub(crate) fn for_password(policy_uri: &str) -> Option<Self> {
        match policy_uri.strip_prefix(URI)? {
            "Basic128Rsa15" => Some(Self::Pkcs1),
            "Basic256" => Some(Self::OaepSha1),
            _ => Policy::with_uri(policy_uri).map(Policy::padding),
        }
    }

    pub(crate) fn uri(self) -> &'static str {
        match self {
            Self::Pkcs1 => "http://www.w3.org/2001/04/xmlenc#rsa-1_5",
            Self::OaepSha1 => "http://www.w3.org/2001/04/xmlenc#rsa-oaep",
            Self::OaepSha256 => "http://opcfoundation.org/UA/security/rsa-oaep-sha2-256",
        }
    }

    /// The number of plain bytes that one encrypted block holds. OAEP takes two digests and two bytes.
    pub(crate) fn plain_block_bytes(self, key: &PublicKey) -> usize {
        let padding_bytes = match self {
            Self::Pkcs1 => 11,
            Self::OaepSha1 => 2 * 20 + 2,
            Self::OaepSha256 => 2 * 32 + 2,
        };
        key.size() - padding_bytes
    }

    pub(crate) fn encrypt(
        self,
        key: &PublicKey,
        plain: &[u8],
        random: &mut ChaCha20Rng,
    ) -> Result<Vec<u8>, Error> {
        let mut encrypted = Vec::new();
        for block in plain.chunks(self.plain_block_bytes(key)) {
            let block = match self {
                Self::Pkcs1 => key.pkcs1v15_encrypt_with_rng(random, block),
                Self::OaepSha256 => key.oaep_encrypt_with_rng::<Sha256, _>(random, block),
                Self::OaepSha1 => key.oaep_encrypt_with_rng::<Sha1, _>(random, block),
            };
            encrypted.extend(block.map_err(Error::failed)?);
        }
        Ok(encrypted)
    }
}
