//! Sends a site's requests to its centre.

use std::error::Error;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use inquisitor_values::Digest;
use reqwest::{RequestBuilder, StatusCode};
use rustls::CertificateError;
use url::Url;

use crate::membership::{Membership, is_loopback};
use crate::protocol::{
    Delivery, Instructions, Join, Joined, Receipt, Report, VERSION, VERSION_HEADER, pack, unpack,
};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// A link that drops packets is noticed after this time, so a report is tried again soon.
const REPORT_TIMEOUT: Duration = Duration::from_secs(20);
/// The largest delivery needs this long at 30 kbit/s.
const DELIVERY_TIMEOUT: Duration = Duration::from_secs(300);
const PLUGIN_TIMEOUT: Duration = Duration::from_secs(1800);

/// Why a request to the centre failed.
#[derive(Debug, thiserror::Error)]
pub enum LinkError {
    /// The centre has understood the request, and would refuse it again.
    #[error("the centre refuses: {0}")]
    Refused(String),
    /// The centre cannot take the request now.
    #[error("the centre is busy: {0}")]
    Busy(String),
    /// No answer has come.
    #[error("the centre cannot be reached: {0}")]
    Unreachable(String),
    /// Somebody else has answered, such as a proxy or a portal.
    #[error("something between this site and its centre answers in its place, with {0}")]
    Foreign(StatusCode),
    /// The address would expose the site's key.
    #[error(
        "a site reaches its centre only by HTTPS, and {0} is no such address; set --external-url at the centre"
    )]
    NotEncrypted(Url),
}

/// A site's client of its centre. It uses the same proxy and certificate authorities as the rest of the host.
#[derive(Clone)]
pub struct Connection {
    http: reqwest::Client,
    membership: Membership,
}

impl Connection {
    /// Prepares the client, without connecting.
    ///
    /// # Errors
    /// If the centre's address is not encrypted, or TLS cannot be set up.
    pub fn new(membership: Membership) -> Result<Self, LinkError> {
        let mut builder = reqwest::Client::builder()
            .user_agent(concat!("inquisitor/", env!("CARGO_PKG_VERSION")))
            .connect_timeout(CONNECT_TIMEOUT)
            .tls_backend_preconfigured(Arc::unwrap_or_clone(inquisitor_net::authorities::default_trust()))
            .redirect(reqwest::redirect::Policy::none());
        if membership.centre.scheme() != "https" {
            if !is_loopback(&membership.centre) {
                return Err(LinkError::NotEncrypted(membership.centre));
            }
            builder = builder.no_proxy();
        } else if let Some(address) = inquisitor_net::http::proxy_address() {
            let proxy = reqwest::Proxy::https(address).map_err(|error| unreachable(&error))?;
            builder = builder.proxy(proxy.no_proxy(reqwest::NoProxy::from_env()));
        }
        Ok(Self { http: builder.build().map_err(|error| unreachable(&error))?, membership })
    }

    /// Returns the name of the site.
    pub fn site(&self) -> &str {
        &self.membership.name
    }

    /// Tells the centre the digest of the site's key.
    ///
    /// # Errors
    /// If the code was used or has expired, or the request fails.
    pub async fn join(&self, code: &str) -> Result<(), LinkError> {
        let join = Join { code: code.to_owned(), key: Digest::of(&self.membership.key) };
        let (status, answer) =
            self.post("join", serde_json::json!(join).to_string().into_bytes(), REPORT_TIMEOUT).await?;
        match serde_json::from_slice(&answer) {
            Ok(Joined { key }) if key == join.key => Ok(()),
            _ => Err(LinkError::Foreign(status)),
        }
    }

    /// Sends a report.
    ///
    /// # Errors
    /// If the request fails, or the answer is not the centre's.
    pub async fn report(&self, report: &mut Report) -> Result<Instructions, LinkError> {
        report.nonce = rand::random();
        let packed = pack(report).map_err(|error| LinkError::Unreachable(error.to_string()))?;
        let (status, answer) = self.post("reports", packed, REPORT_TIMEOUT).await?;
        match unpack::<Instructions>(&answer) {
            Ok(instructions) if instructions.nonce == report.nonce => Ok(instructions),
            _ => Err(LinkError::Foreign(status)),
        }
    }

    /// Sends a delivery.
    ///
    /// # Errors
    /// If the request fails, or the answer is not the centre's. The centre may still have taken it.
    pub async fn deliver(&self, delivery: &mut Delivery) -> Result<Receipt, LinkError> {
        delivery.nonce = rand::random();
        let encoded = delivery.encode().map_err(|error| LinkError::Unreachable(error.to_string()))?;
        let (status, answer) = self.post("deliveries", encoded, DELIVERY_TIMEOUT).await?;
        match unpack::<Receipt>(&answer) {
            Ok(receipt) if receipt.nonce == delivery.nonce => Ok(receipt),
            _ => Err(LinkError::Foreign(status)),
        }
    }

    /// Fetches the component of a plugin.
    ///
    /// # Errors
    /// If the request fails, or the bytes have another digest.
    pub async fn plugin(&self, digest: &Digest) -> Result<Vec<u8>, LinkError> {
        let request = self.http.get(self.url(&format!("plugins/{digest}"))).timeout(PLUGIN_TIMEOUT);
        let (_, bytes) = self.send(request).await?;
        if Digest::of(&bytes) != *digest {
            return Err(LinkError::Unreachable(format!("the plugin {digest} arrived damaged")));
        }
        Ok(bytes)
    }

    fn url(&self, path: &str) -> String {
        let Membership { centre, tenant, name, .. } = &self.membership;
        format!("{}/v1/link/{tenant}/{name}/{path}", centre.as_str().trim_end_matches('/'))
    }

    async fn post(
        &self,
        path: &str,
        body: Vec<u8>,
        timeout: Duration,
    ) -> Result<(StatusCode, Vec<u8>), LinkError> {
        let request = self.http.post(self.url(path)).header("content-type", "application/octet-stream");
        self.send(request.body(body).timeout(timeout)).await
    }

    async fn send(&self, request: RequestBuilder) -> Result<(StatusCode, Vec<u8>), LinkError> {
        let request = request.bearer_auth(&self.membership.key).header(VERSION_HEADER, VERSION);
        let response = request.send().await.map_err(|error| unreachable(&error))?;
        let status = response.status();
        let body = response.bytes().await.map_err(|error| unreachable(&error))?;
        if status.is_success() {
            return Ok((status, body.into()));
        }
        let problem = serde_json::from_slice::<serde_json::Value>(&body).unwrap_or_default();
        Err(match problem["detail"].as_str() {
            Some(detail) if status.is_client_error() && status != StatusCode::TOO_MANY_REQUESTS => {
                LinkError::Refused(detail.to_owned())
            }
            Some(detail) => LinkError::Busy(detail.to_owned()),
            None => LinkError::Foreign(status),
        })
    }
}

/// Only the innermost cause says what is wrong.
fn unreachable(error: &reqwest::Error) -> LinkError {
    let mut cause: &(dyn Error + 'static) = error;
    // The source of an I/O error skips the error that it wraps.
    while let Some(inner) =
        cause.downcast_ref::<io::Error>().and_then(|io| Some(io.get_ref()? as _)).or(cause.source())
    {
        cause = inner;
    }
    LinkError::Unreachable(match cause.downcast_ref() {
        Some(rustls::Error::InvalidCertificate(CertificateError::UnknownIssuer)) => {
            "nobody whom this host trusts has signed its certificate; name the certificate authority's file in SSL_CERT_FILE or `ssl-cert-file`"
                .to_owned()
        }
        _ => cause.to_string(),
    })
}
