//! The HTTP client for a host's API. A client uses one connection and one key, and has one error type.
//!
//! Responses are kept as they were received ([`JsonResponse`]), so `--output json` prints every field of the
//! host's document. Text output is built from the API types that the server uses.
//!
//! The crate prints nothing and reads no settings. Start reading at [`Client`], and at [`Following`] for events.

mod error;
mod events;
mod late;
mod patience;

use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use futures::future::BoxFuture;
use inquisitor_values::text::cut;
use reqwest::header::{AUTHORIZATION, CONTENT_TYPE, HeaderMap, HeaderName, HeaderValue, RETRY_AFTER};
use reqwest::{Certificate, Method, RequestBuilder, Response, StatusCode, Url};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

pub use error::{ClientError, ConnectFailure, ProxyRefusal, explained};
pub use events::{Following, HostEvent};

/// The maximum size of a response that is read into memory, in bytes. Pages of readings are the largest
/// responses. A malicious response may take fifty times its size once it is parsed.
const MAX_ANSWER: usize = 32 << 20;
/// The maximum total size of all pages of a list, in bytes.
const MAX_LIST: usize = 128 << 20;
/// How many bytes of a response are shown if the server is not an Inquisitor host.
const MAX_STRANGE: usize = 200;
/// The maximum number of items that are requested for one page.
const PAGE: u64 = 500;
/// The maximum number of items when a whole list is fetched. For a longer list, the user must give a limit.
const MAX_ITEMS: usize = 250_000;
/// The client stops paging after this many consecutive empty pages. A filtered list can legitimately have
/// empty pages.
const MAX_EMPTY: u32 = 10_000;
/// How long connecting may take, name resolution and TLS included.
const CONNECT: Duration = Duration::from_secs(10);
/// How long to wait for a host that is still loading its plugins. The host compiles them on its first start.
const UNTIL_LOADED: Duration = Duration::from_secs(300);

/// How a [`Client`] reaches its host.
pub struct ClientOptions<'a> {
    /// The address of the host.
    pub server: Url,
    /// The key that each request carries.
    pub key: Option<&'a str>,
    /// A PEM file with the only certificate authorities to trust.
    pub ca_file: Option<&'a Path>,
    /// The reason that the audit trail records for each change.
    pub reason: Option<&'a str>,
    /// The timeout for one response.
    pub timeout: Duration,
    /// How long an idempotent request is retried.
    pub retry_for: Duration,
    /// Is called before the first retry of a request, with the error and the time for which the client keeps trying.
    pub on_retry: fn(&ClientError, Duration),
}

/// A client for one host.
pub struct Client {
    http: reqwest::Client,
    server: Url,
    /// The server's address as it is shown.
    shown: String,
    timeout: Duration,
    retry_for: Duration,
    on_retry: fn(&ClientError, Duration),
}

/// A request that can be sent again.
pub struct Request {
    method: Method,
    url: Url,
    headers: HeaderMap,
    body: Vec<u8>,
    /// Whether the request is idempotent, so that sending it twice has the same effect as sending it once.
    again: bool,
}

impl Request {
    /// Adds a header.
    ///
    /// # Errors
    /// If the value is not allowed in a header.
    pub fn header(mut self, name: HeaderName, value: &str) -> anyhow::Result<Self> {
        let value =
            HeaderValue::from_str(value).with_context(|| format!("`{value}` cannot go into {name}"))?;
        self.headers.insert(name, value);
        Ok(self)
    }

    /// Sets the body and its media type.
    pub fn body(mut self, content_type: &'static str, body: Vec<u8>) -> Self {
        self.headers.insert(CONTENT_TYPE, HeaderValue::from_static(content_type));
        self.body = body;
        self
    }

    /// Marks the request as idempotent, so that it may be retried.
    pub fn safe_to_repeat(mut self) -> Self {
        self.again = true;
        self
    }
}

/// A successful response with a JSON body.
pub struct JsonResponse {
    /// The HTTP status.
    pub status: StatusCode,
    /// The headers.
    pub headers: HeaderMap,
    /// The JSON body, or null if the body is empty.
    pub value: Value,
    /// Size of the document in bytes, as received.
    bytes: usize,
    url: Url,
}

impl JsonResponse {
    /// Parses the document into its type.
    ///
    /// # Errors
    /// If the document has a different shape, because the host runs a different version.
    pub fn typed<T: DeserializeOwned>(&self) -> Result<T, ClientError> {
        T::deserialize(&self.value).map_err(|error| ClientError::NotUnderstood {
            url: self.url.to_string(),
            reason: error.to_string(),
        })
    }

    /// A header; `None` if it is missing or not text.
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name)?.to_str().ok()
    }
}

impl Client {
    /// Creates a client. The client connects on its first request.
    ///
    /// # Errors
    /// If the key is not allowed in a header, or the certificates cannot be read.
    pub fn new(options: ClientOptions<'_>) -> anyhow::Result<Self> {
        let mut headers = HeaderMap::new();
        headers.insert(inquisitor_api_types::late::ALLOW, HeaderValue::from_static("1"));
        if let Some(key) = options.key {
            let mut value = HeaderValue::try_from(format!("Bearer {key}"))
                .context("the key holds characters that no key has")?;
            value.set_sensitive(true);
            headers.insert(AUTHORIZATION, value);
        }
        if let Some(reason) = options.reason {
            let encoded = percent_encoding::utf8_percent_encode(reason, percent_encoding::NON_ALPHANUMERIC);
            headers.insert("inquisitor-reason", HeaderValue::try_from(encoded.to_string())?);
        }
        let mut builder = reqwest::Client::builder()
            .user_agent(concat!("inquisitor/", env!("CARGO_PKG_VERSION")))
            .default_headers(headers)
            .connect_timeout(CONNECT)
            // Do not follow redirects, because the key must be sent only to the host that the user named.
            .redirect(reqwest::redirect::Policy::none())
            .no_proxy();
        if let Some(file) = options.ca_file {
            let pem = std::fs::read(file).with_context(|| format!("cannot read {}", file.display()))?;
            let certificates = Certificate::from_pem_bundle(&pem)
                .with_context(|| format!("{} holds no certificates (PEM)", file.display()))?;
            if certificates.is_empty() {
                anyhow::bail!("{} holds no certificates (PEM)", file.display());
            }
            builder = builder.tls_certs_only(certificates);
        } else if options.server.scheme() == "http" {
            // Plain HTTP needs no certificates, not even root certificates of the machine.
            builder = builder.tls_certs_only([]);
        }
        let http = builder.build().context("cannot set up TLS; --ca-file names the authorities to trust")?;
        Ok(Self {
            http,
            shown: options.server.as_str().trim_end_matches('/').to_owned(),
            server: options.server,
            timeout: options.timeout,
            retry_for: options.retry_for,
            on_retry: options.on_retry,
        })
    }

    /// Waits this much longer for each response, for requests that the host works on for a long time.
    #[must_use]
    pub fn waiting_longer(self, more: Duration) -> Self {
        Self { timeout: self.timeout.saturating_add(more), ..self }
    }

    /// Returns the host's address in the form that messages show.
    pub fn server(&self) -> &str {
        &self.shown
    }

    /// Builds a request. Each element of `path` becomes exactly one URL segment, so it cannot change the rest
    /// of the path.
    ///
    /// # Errors
    /// If a segment is not allowed in a path.
    pub fn request(
        &self,
        method: Method,
        path: &[&str],
        query: &[(&str, String)],
    ) -> Result<Request, ClientError> {
        let again = matches!(method, Method::GET | Method::PUT | Method::DELETE);
        Ok(Request {
            url: self.url(path, query)?,
            method,
            headers: HeaderMap::new(),
            body: Vec::new(),
            again,
        })
    }

    /// Returns the URL of a path on the host. See [`Client::request`].
    pub fn url(&self, path: &[&str], query: &[(&str, String)]) -> Result<Url, ClientError> {
        let mut url = self.server.clone();
        if let Some(segment) = path.iter().find(|segment| matches!(**segment, "" | "." | "..")) {
            return Err(ClientError::BadName((*segment).to_owned()));
        }
        if let Ok(mut segments) = url.path_segments_mut() {
            segments.pop_if_empty().extend(path);
        }
        if !query.is_empty() {
            url.query_pairs_mut().extend_pairs(query);
        }
        Ok(url)
    }

    /// Sends a GET request, and returns the JSON response.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn get(&self, path: &[&str], query: &[(&str, String)]) -> Result<JsonResponse, ClientError> {
        self.answer(&self.request(Method::GET, path, query)?).await
    }

    /// Sends `document` as the JSON body of a request, and returns the response.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn send<T: Serialize>(
        &self,
        method: Method,
        path: &[&str],
        document: &T,
    ) -> anyhow::Result<JsonResponse> {
        let body = serde_json::to_vec(document).context("encoding the request")?;
        Ok(self.answer(&self.request(method, path, &[])?.body("application/json", body)).await?)
    }

    /// Fetches the items of a list, page by page. Returns all items, or only the first `limit` items.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub fn items<'a>(
        &'a self,
        path: &'a [&'a str],
        query: &'a [(&'a str, String)],
        limit: Option<u64>,
    ) -> BoxFuture<'a, Result<Items, ClientError>> {
        Box::pin(async move {
            let mut items: Vec<Value> = Vec::new();
            let mut cursor: Option<String> = None;
            let mut empty = 0;
            let mut bytes = 0;
            loop {
                let missing = limit.map_or(PAGE, |limit| limit - items.len() as u64);
                let mut query = query.to_vec();
                query.push(("limit", missing.min(PAGE).to_string()));
                query.extend(cursor.take().map(|cursor| ("cursor", cursor)));
                let answer = self.get(path, &query).await?;
                let page: inquisitor_api_types::page::Page<Value> = answer.typed()?;
                empty = if page.items.is_empty() { empty + 1 } else { 0 };
                bytes += answer.bytes;
                items.extend(page.items);
                if empty > MAX_EMPTY || bytes > MAX_LIST || (limit.is_none() && items.len() > MAX_ITEMS) {
                    let reason = format!(
                        "it names page after page, and {} items came; --limit takes the first of a list",
                        items.len()
                    );
                    return Err(ClientError::NotUnderstood { url: answer.url.to_string(), reason });
                }
                match page.next {
                    Some(next) if limit.is_none_or(|limit| (items.len() as u64) < limit) => {
                        cursor = Some(next);
                    }
                    next => return Ok(Items { items, more: next.is_some(), url: answer.url }),
                }
            }
        })
    }

    /// Sends a request and reads the whole response.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub fn answer<'a>(&'a self, request: &'a Request) -> BoxFuture<'a, Result<JsonResponse, ClientError>> {
        Box::pin(async move {
            let response = self.open(request).await?;
            let status = response.status();
            let headers = response.headers().clone();
            let body = self.whole(response).await?;
            let url = request.url.clone();
            let value = if body.is_empty() {
                Value::Null
            } else {
                serde_json::from_slice(&body).map_err(|_| strange(&url, status, &body))?
            };
            Ok(JsonResponse { status, headers, value, bytes: body.len(), url })
        })
    }

    /// Sends a request and returns the response before its body is read. Retries if that is safe and may
    /// help.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub fn open<'a>(&'a self, request: &'a Request) -> BoxFuture<'a, Result<Response, ClientError>> {
        Box::pin(async move {
            let began = Instant::now();
            let mut failures = 0;
            loop {
                let error = match self.once(request).await {
                    Ok(response) => return Ok(response),
                    Err(error) => error,
                };
                failures += 1;
                let patience = self.patience(&error.error);
                let Some(wait) = (request.again && is_passing(&error.error))
                    .then(|| patience::wait(failures, began.elapsed(), patience, error.retry_after))
                    .flatten()
                else {
                    return Err(error.error);
                };
                if failures == 1 {
                    (self.on_retry)(&error.error, patience);
                }
                tokio::time::sleep(wait).await;
            }
        })
    }

    /// Returns how long to keep retrying after this error. A host that is loading its plugins gets more time,
    /// unless retries are switched off.
    fn patience(&self, error: &ClientError) -> Duration {
        match error {
            ClientError::Problem(problem) if problem.is_loading() && !self.retry_for.is_zero() => {
                self.retry_for.max(UNTIL_LOADED)
            }
            _ => self.retry_for,
        }
    }

    /// Sends a request once, with `patience` as its time limit.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub fn open_within<'a>(
        &'a self,
        request: &'a Request,
        patience: Duration,
    ) -> BoxFuture<'a, Result<Response, ClientError>> {
        Box::pin(async move { self.once_within(request, patience).await.map_err(|failed| failed.error) })
    }

    async fn once(&self, request: &Request) -> Result<Response, Failed> {
        self.once_within(request, self.timeout).await
    }

    async fn once_within(&self, request: &Request, patience: Duration) -> Result<Response, Failed> {
        let builder = self.http.request(request.method.clone(), request.url.clone());
        self.exchange(builder.headers(request.headers.clone()).body(request.body.clone()), patience).await
    }

    /// Sends a request, and waits at most `patience` for the status of its answer.
    async fn exchange(&self, request: RequestBuilder, patience: Duration) -> Result<Response, Failed> {
        let answered = async {
            let response =
                request.send().await.map_err(|error| ClientError::of_transport(&self.shown, &error))?;
            late::unwrapped(&self.shown, response).await
        };
        let timed_out = |_| ClientError::TimedOut { server: self.shown.clone(), after: patience };
        self.checked(tokio::time::timeout(patience, answered).await.map_err(timed_out)??).await
    }

    /// Returns the response if its status is a success. Otherwise returns the error that the response
    /// reports.
    async fn checked(&self, response: Response) -> Result<Response, Failed> {
        let status = response.status();
        let url = response.url().clone();
        if status.is_success() {
            return Ok(response);
        }
        let retry_after = response
            .headers()
            .get(RETRY_AFTER)
            .and_then(|value| value.to_str().ok()?.parse().ok())
            .map(Duration::from_secs);
        let body = self.whole(response).await?;
        let error = match serde_json::from_slice(&body) {
            Ok(problem) => ClientError::Problem(Box::new(problem)),
            // A host that lacks the memory for an answer sends only its status.
            Err(_) if body.is_empty() && retry_after.is_some() => strange(&url, status, &body),
            Err(_) => match ProxyRefusal::of(status.as_u16()) {
                Some(refusal) => {
                    ClientError::Proxy { server: self.shown.clone(), status: status.as_u16(), refusal }
                }
                None => strange(&url, status, &body),
            },
        };
        Err(Failed { error, retry_after })
    }

    /// Sends a body that is too large for memory. Does not retry.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub fn upload(
        &self,
        request: Request,
        body: reqwest::Body,
        patience: Duration,
    ) -> BoxFuture<'_, Result<JsonResponse, ClientError>> {
        Box::pin(async move {
            let url = request.url.clone();
            let builder = self.http.request(request.method, request.url).headers(request.headers).body(body);
            let response = self.exchange(builder, patience).await.map_err(|failed| failed.error)?;
            let status = response.status();
            let headers = response.headers().clone();
            let body = self.whole(response).await?;
            let value = serde_json::from_slice(&body).map_err(|_| strange(&url, status, &body))?;
            Ok(JsonResponse { status, headers, value, bytes: body.len(), url })
        })
    }

    /// Returns the next chunk of a response's body, or `None` at the end of the body.
    ///
    /// # Errors
    /// Fails if the connection breaks, or if no chunk arrives within the time limit.
    pub async fn chunk(&self, response: &mut Response) -> Result<Option<bytes::Bytes>, ClientError> {
        match tokio::time::timeout(self.timeout, response.chunk()).await {
            Err(_) => Err(ClientError::TimedOut { server: self.shown.clone(), after: self.timeout }),
            Ok(Err(error)) => Err(ClientError::of_transport(&self.shown, &error)),
            Ok(Ok(chunk)) => Ok(chunk),
        }
    }

    /// Reads the whole body of a response.
    ///
    /// # Errors
    /// If the connection breaks, or the body is larger than 32 MiB.
    pub fn whole(&self, mut response: Response) -> BoxFuture<'_, Result<Vec<u8>, ClientError>> {
        Box::pin(async move {
            let mut body = Vec::new();
            while let Some(chunk) = self.chunk(&mut response).await? {
                if body.len() + chunk.len() > MAX_ANSWER {
                    return Err(ClientError::NotUnderstood {
                        url: response.url().to_string(),
                        reason: format!("it is larger than {}", in_mebibytes(MAX_ANSWER)),
                    });
                }
                body.extend_from_slice(&chunk);
            }
            Ok(body)
        })
    }
}

/// The items of a list, from all pages that were fetched.
pub struct Items {
    /// The items as the host sent them.
    pub items: Vec<Value>,
    /// Whether the list has further items.
    pub more: bool,
    url: Url,
}

impl Items {
    /// Parses the items into their type.
    ///
    /// # Errors
    /// If an item has a different shape, because the host runs a different version.
    pub fn typed<T: DeserializeOwned>(&self) -> Result<Vec<T>, ClientError> {
        let items = self.items.iter().map(T::deserialize).collect::<Result<_, _>>();
        items.map_err(|error| ClientError::NotUnderstood {
            url: self.url.to_string(),
            reason: error.to_string(),
        })
    }
}

/// A failed request, and how long the host wants us to wait before the next one.
struct Failed {
    error: ClientError,
    retry_after: Option<Duration>,
}

impl From<ClientError> for Failed {
    fn from(error: ClientError) -> Self {
        Self { error, retry_after: None }
    }
}

/// Whether a retry may succeed soon.
fn is_passing(error: &ClientError) -> bool {
    match error {
        ClientError::Problem(problem) => {
            // A 429 is temporary only if it comes from a rate limit. In that case the host says when to
            // retry.
            problem.status == 503 || (problem.status == 429 && problem.retry_after.is_some())
        }
        ClientError::NotAHost { status, .. } => *status == 503,
        ClientError::Proxy { refusal, .. } => *refusal != ProxyRefusal::TooLarge,
        ClientError::Unreachable { cause, .. } => !cause.is_of_certificate(),
        ClientError::Broken { .. } => true,
        ClientError::TimedOut { .. } | ClientError::BadName(_) | ClientError::NotUnderstood { .. } => false,
    }
}

fn in_mebibytes(bytes: usize) -> String {
    format!("{:.2} MiB", bytes as f64 / f64::from(1 << 20))
}

/// Returns the error for an answer that is not a host's. It quotes the beginning of the body, unless that is markup.
fn strange(url: &Url, status: StatusCode, body: &[u8]) -> ClientError {
    let text = String::from_utf8_lossy(body);
    let body = if text.trim_start().starts_with('<') { String::new() } else { cut(text.trim(), MAX_STRANGE) };
    ClientError::NotAHost { url: url.to_string(), status: status.as_u16(), body }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[expect(deprecated, reason = "ring lacks post-quantum key exchange, but needs no C build tools")]
    fn client(server: &str) -> Client {
        // Building a TLS client needs a process-wide crypto provider. The first test installs the provider.
        // Later calls fail, which is harmless.
        let _ = rustls::crypto::ring::default_provider().install_default();
        let options = ClientOptions {
            server: server.parse().unwrap(),
            key: None,
            ca_file: None,
            reason: None,
            timeout: Duration::from_secs(30),
            retry_for: Duration::ZERO,
            on_retry: |_, _| {},
        };
        Client::new(options).unwrap()
    }

    #[test]
    fn no_name_leads_to_another_path() {
        let client = client("http://127.0.0.1:8000/behind/");
        let url = |segment| client.url(&["v1", "plugins", segment], &[]).map(|url| url.path().to_owned());
        assert_eq!(url("a/../b?c#d").unwrap(), "/behind/v1/plugins/a%2F..%2Fb%3Fc%23d");
        assert_eq!(url("echo@1.0.0").unwrap(), "/behind/v1/plugins/echo@1.0.0");
        for bad in ["", ".", ".."] {
            assert!(matches!(url(bad), Err(ClientError::BadName(_))), "{bad}");
        }
    }

    #[test]
    fn what_may_pass_is_told_from_what_does_not() {
        let problem = |status, retry_after| {
            let value = serde_json::json!({
                "type": "t", "title": "t", "status": status, "detail": "", "retry_after": retry_after,
            });
            ClientError::Problem(Box::new(serde_json::from_value(value).unwrap()))
        };
        assert!(is_passing(&problem(503, None)));
        assert!(is_passing(&problem(429, Some(1))));
        assert!(!is_passing(&problem(429, None)));
        assert!(!is_passing(&problem(404, None)));
    }

    #[tokio::test]
    async fn nobody_there_says_what_to_try() {
        // The port is free: it was bound and closed again.
        let free = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
        let client = client(&format!("http://{free}"));
        let error = client.get(&["health"], &[]).await.err().unwrap().to_string();
        assert!(error.starts_with(&format!("cannot reach http://{free}: Connection refused")), "{error}");
        assert!(error.contains("INQUISITOR_SERVER"), "{error}");
    }
}
