//! RFC 3161 time stamps. A time-stamping authority signs a digest together with the current time, and returns
//! the result as a CMS message (RFC 5652).

use std::time::Duration;

use http::header::{AUTHORIZATION, CONTENT_TYPE};
use http::{Method, Request};
use inquisitor_net::http::{Destination, Transport, authority, basic};
use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::TimeZone;
use percent_encoding::percent_decode_str;
use ring::digest::{SHA256, SHA384, SHA512, digest};
use rustls_pki_types::pem::PemObject as _;
use rustls_pki_types::{CertificateDer, UnixTime};
use url::Url;
use webpki::{ALL_VERIFICATION_ALGS, EndEntityCert, KeyUsage};
use yasna::models::ObjectIdentifier;

/// The media type of a request.
const QUERY: &str = "application/timestamp-query";
/// The maximum size of a response. A typical response contains a few certificates.
pub const MAX_ANSWER: usize = 64 << 10;
/// The timeout for a request to the time-stamping authority.
const TIMEOUT: Duration = Duration::from_secs(15);

const SHA_256: [u64; 9] = [2, 16, 840, 1, 101, 3, 4, 2, 1];
/// The object identifiers id-kp-timeStamping, id-messageDigest and id-ct-TSTInfo, in this order. Each
/// constant holds the content bytes of the DER encoding.
const TIME_STAMPING: &[u8] = b"\x2b\x06\x01\x05\x05\x07\x03\x08";
const MESSAGE_DIGEST: &[u8] = b"\x2a\x86\x48\x86\xf7\x0d\x01\x09\x04";
const TST_INFO: &[u8] = b"\x2a\x86\x48\x86\xf7\x0d\x01\x09\x10\x01\x04";
const SEQUENCE: u8 = 0x30;
const SET: u8 = 0x31;

/// A time-stamping authority.
pub struct Authority<'a> {
    /// The authority's URL, which may contain credentials.
    pub url: Url,
    /// The transport that sends the requests.
    pub transport: &'a dyn Transport,
}

impl Authority<'_> {
    /// Posts a request, and returns the body of a successful answer.
    async fn ask(&self, query: Vec<u8>) -> Result<Vec<u8>, String> {
        let (mut url, mut request) =
            (self.url.clone(), Request::builder().method(Method::POST).header(CONTENT_TYPE, QUERY));
        if !url.username().is_empty() {
            let [user, password] = [url.username(), url.password().unwrap_or_default()]
                .map(|part| percent_decode_str(part).decode_utf8_lossy());
            request = request.header(AUTHORIZATION, basic(&user, &password));
        }
        // Remove the login from the URL, because an error message may repeat the URL.
        let _ = (url.set_username(""), url.set_password(None));
        let request = request.uri(url.as_str()).body(query.into()).map_err(|error| error.to_string())?;
        let to = Destination { authority: authority(&url), certificates: None };
        let answer = tokio::time::timeout(TIMEOUT, self.transport.send(to, request, MAX_ANSWER)).await;
        let answer =
            answer.map_err(|_| format!("it did not answer within {} seconds", TIMEOUT.as_secs()))??;
        match answer.status() {
            status if !status.is_success() => Err(format!("it answered {status}")),
            _ if answer.body().len() > MAX_ANSWER => Err(format!("it sent more than {MAX_ANSWER} bytes")),
            _ => Ok(answer.into_body()),
        }
    }
}

/// The certificates that an auditor trusts. Each is either the time-stamping authority's own certificate, or
/// a certificate higher up in its chain.
#[derive(Debug, Clone)]
pub struct Certificates(Vec<CertificateDer<'static>>);

impl Certificates {
    /// Reads certificates from a PEM or DER file. Returns `None` if the file contains no certificate.
    pub fn read(file: &[u8]) -> Option<Self> {
        let all = CertificateDer::pem_slice_iter(file).map_while(Result::ok).chain([file.to_vec().into()]);
        Some(Self(all.filter(|one| webpki::anchor_from_trusted_cert(one).is_ok()).collect()))
            .filter(|found| !found.0.is_empty())
    }
}

/// Requests a time stamp for these bytes, and returns the authority's response. No nonce is needed, because a
/// replayed response would only prove that the same bytes existed even earlier.
pub(crate) async fn obtain(authority: &Authority<'_>, bytes: &[u8]) -> Result<Vec<u8>, String> {
    let (version, wants_certificate) = (1_u32, true);
    let imprint = ((ObjectIdentifier::from_slice(&SHA_256), ()), digest(&SHA256, bytes).as_ref().to_vec());
    let query = yasna::encode_der(&(version, imprint, wants_certificate));
    let answer = authority.ask(query).await?;
    Stamp::about(bytes, &answer).ok_or("its answer is no time stamp of the request")?;
    Ok(answer)
}

/// A time stamp whose signature is not checked yet.
pub(crate) struct Stamp {
    pub(crate) time: Timestamp,
    /// The signed attributes, which include the digest of the time stamp's `TSTInfo`.
    signed: Vec<u8>,
    signature: Vec<u8>,
    certificates: Vec<CertificateDer<'static>>,
}

impl Stamp {
    /// Parses an authority's response. Returns `None` unless it is a time stamp of `bytes`.
    pub(crate) fn about(bytes: &[u8], answer: &[u8]) -> Option<Self> {
        // Follow the path TimeStampResp → ContentInfo → [0] → SignedData. The last field of SignedData lists
        // the signers.
        let message = items(&at(Some(answer).filter(|answer| answer.len() <= MAX_ANSWER)?, &[1, 1, 0])?);
        let (statement, signer) = (content(message.get(2)?, &[1, 0])?, at(message.last()?, &[0])?);
        let attributes = at(&signer, &[3])?;
        let named = items(&attributes)
            .into_iter()
            .find(|one| content(one, &[0]).as_deref() == Some(MESSAGE_DIGEST))?;
        let is_digest = |found: Vec<u8>, of: &[u8]| {
            [&SHA256, &SHA384, &SHA512].iter().any(|kind| digest(kind, of).as_ref() == found)
        };
        let fits = content(&message[2], &[0])? == TST_INFO
            && is_digest(content(&named, &[1, 0])?, &statement)
            && is_digest(content(&statement, &[2, 1])?, bytes);
        let time = DateTime::strptime("%Y%m%d%H%M%S", content(&statement, &[4])?.get(..14)?).ok()?;
        fits.then_some(Self {
            time: TimeZone::UTC.to_timestamp(time).ok()?,
            signed: retagged(&attributes, SET),
            signature: content(&signer, &[5])?,
            certificates: items(message.get(3)?).into_iter().map(Into::into).collect(),
        })
    }

    /// Verifies the signature, and verifies the certificate chain as of the stamp's time. The error is a
    /// clause that the caller inserts into a sentence.
    pub(crate) fn check(&self, Certificates(trusted): &Certificates) -> Result<(), String> {
        let has_signed = |one: &EndEntityCert<'_>| {
            ALL_VERIFICATION_ALGS
                .iter()
                .any(|kind| one.verify_signature(*kind, &self.signed, &self.signature).is_ok())
        };
        let mut known =
            trusted.iter().chain(&self.certificates).filter_map(|one| EndEntityCert::try_from(one).ok());
        let signer = known
            .find(has_signed)
            .ok_or("its signature is wrong, or of a kind that this program does not know")?;
        if trusted.contains(&signer.der()) {
            return Ok(());
        }
        let anchors: Vec<_> =
            trusted.iter().filter_map(|one| webpki::anchor_from_trusted_cert(one).ok()).collect();
        let time =
            UnixTime::since_unix_epoch(Duration::from_secs(self.time.as_second().try_into().unwrap_or(0)));
        let chain = signer.verify_for_usage(
            ALL_VERIFICATION_ALGS,
            &anchors,
            &self.certificates,
            time,
            KeyUsage::required(TIME_STAMPING),
            None,
            None,
        );
        chain.map(drop).map_err(|error| {
            format!("the certificate that you gave does not vouch for its authority ({error})")
        })
    }
}

fn retagged(value: &[u8], tag: u8) -> Vec<u8> {
    [&[tag], value.get(1..).unwrap_or_default()].concat()
}

fn whole(item: yasna::BERReader<'_, '_>) -> yasna::ASN1Result<Vec<u8>> {
    item.read_der()
}

/// Returns the elements of a constructed DER value, whatever its tag.
fn items(value: &[u8]) -> Vec<Vec<u8>> {
    yasna::parse_der(&retagged(value, SEQUENCE), |reader| reader.collect_sequence_of(whole))
        .unwrap_or_default()
}

/// Returns the nested value at this path of indexes.
fn at(value: &[u8], path: &[usize]) -> Option<Vec<u8>> {
    path.iter().try_fold(value.to_vec(), |value, position| items(&value).into_iter().nth(*position))
}

/// Like `at`, but returns only the value's content, without its tag and length.
fn content(value: &[u8], path: &[usize]) -> Option<Vec<u8>> {
    yasna::parse_der(&at(value, path)?, |reader| Ok(reader.read_tagged_der()?.value().to_vec())).ok()
}
