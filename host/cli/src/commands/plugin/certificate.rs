//! `inquisitor plugin certificate`: makes the certificate with which the plugin `opcua` identifies itself to servers.

use std::io::Write as _;
use std::path::Path;
use std::process::ExitCode;

use anyhow::{Context as _, ensure};
use jiff::{Timestamp, tz::TimeZone};
use rcgen::{
    Certificate, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, KeyPair, KeyUsagePurpose, SanType,
};
use rsa::PrivateKey;
use rsa::pkcs8::EncodePrivateKey as _;
use serde_json::json;

use crate::args::Global;
use crate::args::plugin::PluginCertificate;
use crate::print;

/// The only size that all of OPC UA's policies for RSA accept.
const KEY_BITS: usize = 2048;
const VALID_YEARS: i32 = 10;
const APPLICATION_URI: &str = "urn:inquisitor:client";

pub(crate) fn run(global: &Global, args: &PluginCertificate) -> anyhow::Result<ExitCode> {
    let pem_file = args.out.join("certificate.pem");
    let der_file = args.out.join("certificate.der");
    let key_file = args.out.join("private-key.pem");
    for file in [&pem_file, &der_file, &key_file] {
        ensure!(
            !file.exists(),
            "{} exists, and a server may trust it; choose another folder",
            file.display()
        );
    }
    std::fs::create_dir_all(&args.out).with_context(|| format!("cannot make {}", args.out.display()))?;

    let key = PrivateKey::new(&mut rand::rng(), KEY_BITS)?;
    let key = KeyPair::try_from(key.to_pkcs8_der()?.as_bytes())?;
    let certificate = self_signed(&key)?;
    write_private(&args.out, &key_file, key.serialize_pem().as_bytes())?;
    write_private(&args.out, &pem_file, certificate.pem().as_bytes())?;
    write_private(&args.out, &der_file, certificate.der())?;

    let [pem, der, key] = [pem_file, der_file, key_file].map(|file| file.display().to_string());
    print::result(
        global.output,
        &json!({ "certificate": pem, "certificate_der": der, "private_key": key }),
        || {
            Ok(format!(
                "made a certificate for {APPLICATION_URI}\n\nNext:\n  Add {der} to the server's trusted certificates.\n  \
             Give the content of {pem} as `certificate`, and that of {key} as `private_key`."
            ))
        },
    )?;
    Ok(ExitCode::SUCCESS)
}

/// Makes a certificate with the fields that OPC 10000-6, 6.2.2 demands.
fn self_signed(key: &KeyPair) -> anyhow::Result<Certificate> {
    let year = i32::from(TimeZone::UTC.to_datetime(Timestamp::now()).year());
    let mut fields = CertificateParams::default();
    fields.distinguished_name.push(DnType::CommonName, "Inquisitor");
    fields.distinguished_name.push(DnType::OrganizationName, "Inquisitor");
    fields.subject_alt_names = vec![SanType::URI(APPLICATION_URI.try_into()?)];
    // The clocks of controllers are often behind.
    fields.not_before = rcgen::date_time_ymd(year - 1, 1, 1);
    fields.not_after = rcgen::date_time_ymd(year + VALID_YEARS, 12, 31);
    fields.is_ca = IsCa::ExplicitNoCa;
    fields.use_authority_key_identifier_extension = true;
    fields.key_usages = vec![
        KeyUsagePurpose::DigitalSignature,
        KeyUsagePurpose::ContentCommitment,
        KeyUsagePurpose::KeyEncipherment,
        KeyUsagePurpose::DataEncipherment,
        KeyUsagePurpose::KeyCertSign,
    ];
    fields.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
    Ok(fields.self_signed(key)?)
}

/// Writes a new file that only its owner can read.
fn write_private(folder: &Path, file: &Path, bytes: &[u8]) -> anyhow::Result<()> {
    let cannot = || format!("cannot write {}", file.display());
    let mut draft = inquisitor_os::private::draft_in(folder).with_context(cannot)?;
    draft.write_all(bytes).with_context(cannot)?;
    draft.persist_noclobber(file).with_context(cannot)?;
    Ok(())
}
