//! The credentials with which members authenticate: a shared secret, or certificate files.

use std::sync::Arc;
use std::time::{Duration, Instant};

use hmac::{Hmac, KeyInit, Mac};
use parking_lot::Mutex;
use rcgen::{CertificateParams, DistinguishedName, KeyPair};
use sha2::Sha256;

use crate::certificates::{CertificatePaths, Files, digest, mutual};
use crate::error::{PeerError, refused};
use crate::tls::{Tls, anybody};

/// The minimum length of a secret in bytes. An attacker who takes over a member's address sees a keyed hash,
/// and can test guesses of the secret against it offline. A secret must therefore be random and not a word.
pub const MIN_SECRET_BYTES: usize = 16;

/// The minimum interval between checks for changed certificate files. A new connection triggers the check.
/// The interval is long enough to make the cost negligible, and short enough that a replaced certificate
/// takes effect without a noticeable delay.
const RECHECK: Duration = Duration::from_secs(1);

/// The credentials with which this member authenticates. Cheap to clone. Formatting them never reveals a
/// secret.
#[derive(Clone)]
pub struct Credentials(Arc<Kind>);

enum Kind {
    Secret(Arc<Tls>),
    Files(CertificatePaths, Mutex<Loaded>),
}

struct Loaded {
    tls: Arc<Tls>,
    /// The digest of the files when they were last read, even if they turned out to be invalid.
    seen: [u8; 32],
    checked: Instant,
}

impl std::fmt::Debug for Credentials {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.0.as_ref() {
            Kind::Secret(_) => formatter.write_str("Secret"),
            Kind::Files(paths, _) => paths.fmt(formatter),
        }
    }
}

impl Credentials {
    /// Creates credentials from a shared secret. Members that know the same secret trust each other. The
    /// secret itself is not stored and is never sent.
    ///
    /// # Errors
    /// [`ErrorKind::Credentials`](crate::ErrorKind::Credentials) if the secret is shorter than
    /// [`MIN_SECRET_BYTES`].
    pub fn from_secret(secret: &[u8]) -> Result<Self, PeerError> {
        Self::from_secrets(secret, None)
    }

    /// Like [`Credentials::from_secret`], but also trusts members that know only the `previous` secret. This
    /// allows replacing the secret with one rolling restart.
    ///
    /// # Errors
    /// As [`Credentials::from_secret`].
    pub fn from_secrets(secret: &[u8], previous: Option<&[u8]>) -> Result<Self, PeerError> {
        let label = b"inquisitor peer: key of the handshake, version 1";
        let tls = with_secrets("cluster's", label, secret, previous)?;
        Ok(Self(Arc::new(Kind::Secret(Arc::new(tls)))))
    }

    /// Creates the credentials with which workers and members authenticate each other. These credentials
    /// never let a peer act as a member.
    ///
    /// # Errors
    /// As [`Credentials::from_secret`].
    pub fn of_workers(secret: &[u8], previous: Option<&[u8]>) -> Result<Self, PeerError> {
        let label = b"inquisitor worker: key of the handshake, version 1";
        let tls = with_secrets("workers'", label, secret, previous)?.for_workers();
        Ok(Self(Arc::new(Kind::Secret(Arc::new(tls)))))
    }

    /// Creates credentials from certificate files. Members trust each other if the same certificate authority
    /// signed their certificates. The files are read again when they change.
    ///
    /// # Errors
    /// [`ErrorKind::Credentials`](crate::ErrorKind::Credentials) when a file cannot be read or used.
    pub async fn from_files(paths: CertificatePaths) -> Result<Self, PeerError> {
        let files = read(&paths).await?;
        let loaded =
            Loaded { tls: Arc::new(mutual(&paths, &files)?), seen: digest(&files), checked: Instant::now() };
        Ok(Self(Arc::new(Kind::Files(paths, Mutex::new(loaded)))))
    }

    /// Reloads the certificate files now, and returns `true` if new certificates were loaded. If the new
    /// files are invalid, the old certificates stay in use.
    ///
    /// # Errors
    /// [`ErrorKind::Credentials`](crate::ErrorKind::Credentials) when a file cannot be read or used.
    pub async fn reload(&self) -> Result<bool, PeerError> {
        let Kind::Files(paths, loaded) = self.0.as_ref() else { return Ok(false) };
        let files = read(paths).await?;
        let seen = digest(&files);
        if lock(loaded).seen == seen {
            return Ok(false);
        }
        let tls = mutual(paths, &files);
        let mut loaded = lock(loaded);
        loaded.seen = seen;
        loaded.tls = Arc::new(tls?);
        tracing::info!(certificate = %paths.certificate.display(), "new certificate files are in use");
        Ok(true)
    }

    pub(crate) async fn current(&self) -> Arc<Tls> {
        let loaded = match self.0.as_ref() {
            Kind::Secret(tls) => return Arc::clone(tls),
            Kind::Files(_, loaded) => loaded,
        };
        let due = {
            let mut loaded = lock(loaded);
            let due = loaded.checked.elapsed() >= RECHECK;
            if due {
                loaded.checked = Instant::now();
            }
            due
        };
        if due && let Err(error) = self.reload().await {
            tracing::warn!(%error, "the changed certificate files cannot be used, the old ones stay in use");
        }
        Arc::clone(&lock(loaded).tls)
    }
}

fn with_secrets(whose: &str, label: &[u8], secret: &[u8], previous: Option<&[u8]>) -> Result<Tls, PeerError> {
    let unusable = |error: &dyn std::fmt::Display| refused(format!("no certificate of its own: {error}"));
    let mut keys = Vec::new();
    for (which, secret) in
        std::iter::once(("secret", secret)).chain(previous.map(|old| ("previous secret", old)))
    {
        if secret.len() < MIN_SECRET_BYTES {
            return Err(refused(format!(
                "the {whose} {which} has {} bytes, it needs {MIN_SECRET_BYTES}; draw one at random, \
                 as with `openssl rand -hex 32`",
                secret.len()
            )));
        }
        let mut mac = Hmac::<Sha256>::new_from_slice(secret).map_err(|error| unusable(&error))?;
        mac.update(label);
        keys.push(mac.finalize().into_bytes().into());
    }
    // Put no identifying information into the certificate, because unauthenticated clients can see it.
    // rcgen's default, P-384, makes each handshake several times slower.
    let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).map_err(|error| unusable(&error))?;
    let mut params = CertificateParams::default();
    params.distinguished_name = DistinguishedName::new();
    let certificate = params.self_signed(&key).map_err(|error| unusable(&error))?;
    anybody(certificate.der().clone(), key.into(), keys)
}

async fn read(paths: &CertificatePaths) -> Result<Files, PeerError> {
    let paths = paths.clone();
    let read = tokio::task::spawn_blocking(move || Files::read(&paths)).await;
    read.unwrap_or_else(|error| {
        Err(refused(format!("reading the certificate files was broken off: {error}")))
    })
}

fn lock(loaded: &Mutex<Loaded>) -> parking_lot::MutexGuard<'_, Loaded> {
    loaded.lock()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_short_secret_is_refused_without_showing_it() {
        let error = Credentials::from_secret(b"hunter2").unwrap_err().to_string();
        assert!(error.contains("7 bytes") && error.contains("16") && !error.contains("hunter2"), "{error}");
        let shown = format!("{:?}", Credentials::from_secret(b"correct horse battery").unwrap());
        assert_eq!(shown, "Secret");
    }
}
