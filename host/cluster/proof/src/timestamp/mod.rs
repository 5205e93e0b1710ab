//! RFC 3161 time stamps. A time-stamping authority signs a digest together with the current time, and returns
//! the result as a CMS message (RFC 5652).

mod algorithms;
mod message;
mod stamp;

use std::time::Duration;

use cms::cert::x509::spki::AlgorithmIdentifierOwned;
use der::Encode as _;
use der::asn1::{Any, OctetString};
use der::oid::db::rfc5912::ID_SHA_256;
use http::header::{AUTHORIZATION, CONTENT_TYPE};
use http::{Method, Request};
use inquisitor_net::http::{Destination, Transport, authority, basic};
use percent_encoding::percent_decode_str;
use ring::digest::{SHA256, digest};
use rustls_pki_types::CertificateDer;
use rustls_pki_types::pem::PemObject as _;
use url::Url;

use self::message::{Imprint, Query};
pub(crate) use self::stamp::{Fault, Stamp};

/// The media type of a request.
const QUERY: &str = "application/timestamp-query";
/// The maximum size of a response. A typical response contains a few certificates.
pub const MAX_ANSWER: usize = 64 << 10;
/// The timeout for a request to the time-stamping authority.
const TIMEOUT: Duration = Duration::from_secs(15);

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
    let answer = authority.ask(query(bytes).map_err(|error| error.to_string())?).await?;
    match Stamp::of(bytes, "the request", &answer) {
        Ok(_) => Ok(answer),
        Err(Fault::Wrong(why) | Fault::CannotCheck(why)) => {
            Err(format!("its answer is of no use, because {why}"))
        }
    }
}

fn query(bytes: &[u8]) -> der::Result<Vec<u8>> {
    let imprint = Imprint {
        algorithm: AlgorithmIdentifierOwned { oid: ID_SHA_256, parameters: Some(Any::null()) },
        digest: OctetString::new(digest(&SHA256, bytes).as_ref())?,
    };
    Query { version: 1, imprint, wants_certificate: true }.to_der()
}
