//! Reads a time stamp, and checks it against the certificates that an auditor trusts.
//!
//! A stamp is wrong only if this program has understood it. Anything else cannot be checked.

use std::time::Duration;

use cms::cert::CertificateChoices;
use cms::cert::x509::Certificate;
use cms::cert::x509::ext::pkix::{ExtendedKeyUsage, SubjectKeyIdentifier};
use cms::signed_data::{SignedData, SignerIdentifier, SignerInfo};
use der::oid::db::rfc5280::ID_KP_TIME_STAMPING;
use der::oid::db::rfc5911::ID_MESSAGE_DIGEST;
use der::{Decode as _, Encode as _};
use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::TimeZone;
use rustls_pki_types::{CertificateDer, UnixTime};
use webpki::{EndEntityCert, KeyUsage};

use super::message::{Answer, Statement, TST_INFO};
use super::{Certificates, MAX_ANSWER, algorithms};

/// Why a time stamp does not count. Each text is a clause about the stamp.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Fault {
    Wrong(String),
    CannotCheck(String),
}

impl From<der::Error> for Fault {
    fn from(error: der::Error) -> Self {
        Self::CannotCheck(format!("this program cannot read it ({error})"))
    }
}

fn wrong(why: &str) -> Fault {
    Fault::Wrong(why.to_owned())
}

fn unknown_algorithm() -> Fault {
    Fault::CannotCheck("it uses an algorithm that this program does not know".to_owned())
}

/// A time stamp whose signature is not checked yet.
pub(crate) struct Stamp {
    pub(crate) time: Timestamp,
    /// The encoded [`Statement`].
    statement: Vec<u8>,
    signer: SignerInfo,
    certificates: Vec<CertificateDer<'static>>,
}

impl Stamp {
    /// Reads an authority's answer, which must be a time stamp of `bytes`. `name` says what those bytes are.
    pub(crate) fn of(bytes: &[u8], name: &str, answer: &[u8]) -> Result<Self, Fault> {
        let another = || wrong(&format!("it is no time stamp of {name}"));
        if answer.len() > MAX_ANSWER {
            return Err(another());
        }
        let signed: SignedData = Answer::from_der(answer)?.token.content.decode_as()?;
        let content = signed.encap_content_info;
        let encoded = content.econtent.filter(|_| content.econtent_type == TST_INFO).ok_or_else(another)?;
        let Statement { imprint, time } = Statement::from_der(encoded.value())?;
        if algorithms::digest(&imprint.algorithm, bytes).ok_or_else(unknown_algorithm)?
            != imprint.digest.as_bytes()
        {
            return Err(another());
        }
        let mut certificates = Vec::new();
        for choice in signed.certificates.iter().flat_map(|set| set.0.iter()) {
            if let CertificateChoices::Certificate(certificate) = choice {
                certificates.push(certificate.to_der()?.into());
            }
        }
        Ok(Self {
            time: whole_seconds(time.value()).ok_or_else(|| wrong("it has no time"))?,
            statement: encoded.value().to_vec(),
            signer: signed.signer_infos.0.get(0).cloned().ok_or_else(|| wrong("it has no signature"))?,
            certificates,
        })
    }

    /// Verifies the signature, and verifies the certificate chain as of the stamp's time.
    pub(crate) fn check(&self, Certificates(trusted): &Certificates) -> Result<(), Fault> {
        let mut known = trusted.iter().chain(&self.certificates);
        let (encoded, certificate) = known
            .find_map(|one| Some((one, Certificate::from_der(one).ok().filter(|one| self.is_signer(one))?)))
            .ok_or_else(|| Fault::CannotCheck("it lacks the certificate of its authority".to_owned()))?;
        let signer = EndEntityCert::try_from(encoded).map_err(|error| {
            Fault::CannotCheck(format!("this program cannot read its certificate ({error})"))
        })?;
        self.check_signature(&signer)?;
        if trusted.contains(encoded) {
            return Ok(());
        }
        // RFC 3161 requires this usage only of the authority's own certificate, not of those above it.
        let usages = certificate.tbs_certificate.get::<ExtendedKeyUsage>()?;
        if !usages.is_some_and(|(_, usages)| usages.0.contains(&ID_KP_TIME_STAMPING)) {
            return Err(wrong("the certificate of its authority is not meant for time stamps"));
        }
        self.check_chain(&signer, trusted)
    }

    fn is_signer(&self, certificate: &Certificate) -> bool {
        let fields = &certificate.tbs_certificate;
        match &self.signer.sid {
            SignerIdentifier::IssuerAndSerialNumber(id) => {
                id.issuer == fields.issuer && id.serial_number == fields.serial_number
            }
            SignerIdentifier::SubjectKeyIdentifier(id) => {
                fields.get::<SubjectKeyIdentifier>().ok().flatten().is_some_and(|(_, own)| own == *id)
            }
        }
    }

    fn check_signature(&self, signer: &EndEntityCert<'_>) -> Result<(), Fault> {
        let mismatch = || wrong("its signature is wrong");
        // The signature covers these attributes, and one of them is the digest of the statement.
        let attributes = self.signer.signed_attrs.as_ref().ok_or_else(mismatch)?;
        let digest =
            algorithms::digest(&self.signer.digest_alg, &self.statement).ok_or_else(unknown_algorithm)?;
        let stated =
            attributes.iter().find(|one| one.oid == ID_MESSAGE_DIGEST).and_then(|one| one.values.get(0));
        if stated.is_none_or(|stated| stated.value() != digest) {
            return Err(mismatch());
        }
        let signed = attributes.to_der()?;
        let named = algorithms::of_signer(&self.signer)?;
        let mut fault = unknown_algorithm();
        for algorithm in algorithms::signatures() {
            match signer.verify_signature(algorithm, &signed, self.signer.signature.as_bytes()) {
                Ok(()) => return Ok(()),
                Err(webpki::Error::InvalidSignatureForPublicKey)
                    if *algorithm.signature_alg_id() == named[..] =>
                {
                    fault = mismatch();
                }
                Err(_) => {}
            }
        }
        Err(fault)
    }

    fn check_chain(&self, signer: &EndEntityCert<'_>, trusted: &[CertificateDer<'_>]) -> Result<(), Fault> {
        let anchors =
            Vec::from_iter(trusted.iter().filter_map(|one| webpki::anchor_from_trusted_cert(one).ok()));
        let time =
            UnixTime::since_unix_epoch(Duration::from_secs(self.time.as_second().try_into().unwrap_or(0)));
        let usage = KeyUsage::required_if_present(TIME_STAMPING);
        let chain = signer.verify_for_usage(
            &algorithms::signatures(),
            &anchors,
            &self.certificates,
            time,
            usage,
            None,
            None,
        );
        match chain {
            Ok(_) => Ok(()),
            Err(
                webpki::Error::UnsupportedSignatureAlgorithmContext(_)
                | webpki::Error::UnsupportedSignatureAlgorithmForPublicKeyContext(_),
            ) => Err(unknown_algorithm()),
            Err(error) => Err(wrong(&format!(
                "the certificate that you gave does not vouch for its authority ({error})"
            ))),
        }
    }
}

/// The bytes of [`ID_KP_TIME_STAMPING`], which webpki needs for the lifetime of the program.
const TIME_STAMPING: &[u8] = b"\x2b\x06\x01\x05\x05\x07\x03\x08";

fn whole_seconds(generalized_time: &[u8]) -> Option<Timestamp> {
    let time = DateTime::strptime("%Y%m%d%H%M%S", generalized_time.get(..14)?).ok()?;
    TimeZone::UTC.to_timestamp(time).ok()
}
