//! The certificate authorities that the host trusts by default: the built-in public ones, and those in the file that
//! `SSL_CERT_FILE` or the configuration names. The file is read once, at its first use.

use std::path::Path;
use std::sync::{Arc, LazyLock, OnceLock};

use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use rustls::{ClientConfig, RootCertStore};

use crate::crypto::client_builder;

static ADDED: OnceLock<Result<Vec<CertificateDer<'static>>, String>> = OnceLock::new();

static CONFIG: LazyLock<Arc<ClientConfig>> =
    LazyLock::new(|| Arc::new(client_builder().with_root_certificates(roots()).with_no_client_auth()));

fn read(file: &Path) -> Result<Vec<CertificateDer<'static>>, String> {
    let pem = std::fs::read(file).map_err(|error| error.to_string())?;
    let certificates: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&pem).collect();
    let mut certificates = certificates.map_err(|error| error.to_string())?;
    // A system's bundle may hold old certificates that the TLS library cannot parse. They must not spoil the others.
    certificates.retain(|certificate| webpki::anchor_from_trusted_cert(certificate).is_ok());
    if certificates.is_empty() {
        return Err("it holds no certificate in the PEM format".to_owned());
    }
    Ok(certificates)
}

fn of_environment() -> Result<Vec<CertificateDer<'static>>, String> {
    match std::env::var_os("SSL_CERT_FILE") {
        Some(file) if !file.is_empty() => read(Path::new(&file))
            .map_err(|why| format!("SSL_CERT_FILE names {}, which cannot be used: {why}", file.display())),
        _ => Ok(Vec::new()),
    }
}

/// Adds the certificates of a file in place of those of `SSL_CERT_FILE`. Call this before the first connection.
///
/// # Errors
/// If the file has no certificate.
pub fn set_file(file: &Path) -> Result<(), String> {
    let certificates = read(file)
        .map_err(|why| format!("ssl-cert-file names {}, which cannot be used: {why}", file.display()))?;
    let _ = ADDED.set(Ok(certificates));
    Ok(())
}

/// Returns the added certificates.
pub fn added() -> &'static [CertificateDer<'static>] {
    ADDED.get_or_init(of_environment).as_deref().unwrap_or_default()
}

/// Returns the reason if `SSL_CERT_FILE` is set, but adds nothing.
pub fn problem() -> Option<&'static str> {
    ADDED.get_or_init(of_environment).as_ref().err().map(String::as_str)
}

pub(crate) fn roots() -> RootCertStore {
    let mut roots = RootCertStore { roots: webpki_roots::TLS_SERVER_ROOTS.into() };
    roots.add_parsable_certificates(added().iter().cloned());
    roots
}

/// Returns a TLS configuration that trusts the built-in and the added certificate authorities.
pub fn default_trust() -> Arc<ClientConfig> {
    Arc::clone(&CONFIG)
}
