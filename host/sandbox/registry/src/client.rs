//! Requests to one repository, with logins, tokens and redirects.

use std::collections::BTreeMap;

use bytes::Bytes;
use http::header::{
    ACCEPT, AUTHORIZATION, CONTENT_LENGTH, CONTENT_TYPE, LINK, LOCATION, USER_AGENT, WWW_AUTHENTICATE,
};
use http::{HeaderName, Method, Request, Response, StatusCode};
use inquisitor_net::http::{Destination, Transport, authority};
use inquisitor_values::text::escape;
use serde_json::Value;
use url::{Url, form_urlencoded};

use crate::error::{Error, Result};
use crate::login::{Login, certificates};
use crate::reference::{Reference, is_digest, is_loopback};

pub(crate) const MANIFEST: &str = "application/vnd.oci.image.manifest.v1+json";
const ACCEPTED: &str = "application/vnd.oci.image.manifest.v1+json, application/vnd.oci.image.index.v1+json, \
                        application/vnd.docker.distribution.manifest.v2+json, */*";
/// The maximum size in bytes of any response that is not a component.
pub(crate) const MAX_DOCUMENT: usize = 1 << 20;
const MAX_REDIRECTS: usize = 5;
/// The maximum number of pages of a list.
const MAX_PAGES: usize = 64;

/// A client for the repository of a reference.
pub struct Client<'t> {
    transport: &'t dyn Transport,
    pub(crate) reference: Reference,
    login: Option<Login>,
    /// The `Authorization` header that resulted from the registry's last challenge.
    authorization: Option<String>,
}

/// An optional request body with its media type.
type Body<'b> = Option<(&'b str, Bytes)>;

pub(crate) fn digest(bytes: &[u8]) -> String {
    format!("sha256:{}", inquisitor_manifest::digest(bytes))
}

pub(crate) fn json(bytes: &[u8]) -> Value {
    serde_json::from_slice(bytes).unwrap_or_default()
}

pub(crate) fn header(response: &Response<Vec<u8>>, name: HeaderName) -> &str {
    response.headers().get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
}

fn join(base: &Url, address: &str) -> Result<Url> {
    base.join(address)
        .map_err(|error| Error::Registry(format!("the registry named an invalid address: {error}")))
}

impl<'t> Client<'t> {
    /// Creates a client. It falls back to plain HTTP for a registry on loopback that does not support HTTPS.
    pub async fn open(transport: &'t dyn Transport, reference: Reference, login: Option<Login>) -> Self {
        let mut client = Self { transport, reference, login, authorization: None };
        if let Ok(root) = client.reference.base.join("/v2/")
            && is_loopback(&root)
            && client.once(&Method::GET, &root, None, None, MAX_DOCUMENT).await.is_err()
        {
            let _ = client.reference.base.set_scheme("http");
        }
        client
    }

    async fn once(
        &self,
        method: &Method,
        url: &Url,
        authorization: Option<&String>,
        body: Body<'_>,
        limit: usize,
    ) -> Result<Response<Vec<u8>>> {
        let server = authority(url);
        if url.scheme() != "https" && !(is_loopback(url) && is_loopback(&self.reference.base)) {
            return Err(Error::Registry(format!("the registry leads to {server} without TLS")));
        }
        let mut request = Request::builder()
            .method(method)
            .uri(url.as_str())
            .header(ACCEPT, ACCEPTED)
            .header(USER_AGENT, "inquisitor");
        if let Some(value) = authorization {
            request = request.header(AUTHORIZATION, value);
        }
        if let Some((media_type, bytes)) = &body {
            request = request.header(CONTENT_TYPE, *media_type).header(CONTENT_LENGTH, bytes.len());
        }
        let request =
            request.body(body.unwrap_or_default().1).map_err(|error| Error::Registry(error.to_string()))?;
        let mut failures = Vec::new();
        for certificates in self.authorities_for(&server).await {
            let to = Destination { authority: server.clone(), certificates };
            match self.transport.send(to, request.clone(), limit).await {
                Ok(response) if response.body().len() > limit => {
                    return Err(Error::Content(format!("{server} sent more than {limit} bytes")));
                }
                Ok(response) => return Ok(response),
                Err(why) => failures.push(why.to_string()),
            }
        }
        failures.dedup();
        Err(Error::Registry(format!("cannot reach {server}: {}", failures.join("; "))))
    }

    /// Returns the certificate authorities with which to try a server, where `None` means the public ones. The server
    /// for a registry's tokens or blobs may have a certificate of the registry's private authority, or a public one.
    async fn authorities_for(&self, server: &str) -> Vec<Option<String>> {
        if let Some(own) = certificates(server).await {
            return vec![Some(own)];
        }
        match certificates(&self.reference.authority()).await {
            Some(of_registry) => vec![Some(of_registry), None],
            None => vec![None],
        }
    }

    /// Sends a request, and returns the response if it is successful. `address` is relative to the
    /// repository. The login is sent only to the registry itself, never to a blob store that it redirects to.
    pub(crate) async fn send(
        &mut self,
        method: Method,
        address: &str,
        body: Body<'_>,
        limit: usize,
    ) -> Result<Response<Vec<u8>>> {
        let mut url = join(&self.reference.base, address)?;
        let mut was_challenged = false;
        for _ in 0..=MAX_REDIRECTS {
            let is_own = url.origin() == self.reference.base.origin();
            let response = self
                .once(&method, &url, self.authorization.as_ref().filter(|_| is_own), body.clone(), limit)
                .await?;
            match response.status() {
                status if status.is_success() => return Ok(response),
                status if status.is_redirection() => url = join(&url, header(&response, LOCATION))?,
                StatusCode::UNAUTHORIZED if is_own && !was_challenged => {
                    (self.authorization, was_challenged) =
                        (self.authorize(header(&response, WWW_AUTHENTICATE), &method).await?, true);
                }
                StatusCode::NOT_FOUND => return Err(Error::Missing(self.reference.to_string())),
                _ => return Err(self.refusal(&response)),
            }
        }
        Err(Error::Registry(format!("the registry redirected more than {MAX_REDIRECTS} times")))
    }

    fn refusal(&self, response: &Response<Vec<u8>>) -> Error {
        let status = response.status();
        let registry = &self.reference.registry;
        let said = json(response.body())["errors"][0]["message"]
            .as_str()
            .map(|text| format!(" ({})", escape(text, 200)));
        let help = match (status.as_u16(), &self.login) {
            (401 | 403, None) => format!(
                "; no login was sent; store one with `docker login {registry}`, and pass it to a host with --with-login"
            ),
            (401 | 403, Some(_)) => "; the login is wrong, or lacks the right to this repository".to_owned(),
            _ => String::new(),
        };
        Error::Registry(format!("{registry} answered {status}{}{help}", said.unwrap_or_default()))
    }

    /// Returns the `Authorization` header for an authentication challenge. For a Bearer challenge, it
    /// requests a token from the server that the challenge names. Otherwise it uses the login directly.
    async fn authorize(&self, challenge: &str, method: &Method) -> Result<Option<String>> {
        let basic = self.login.as_ref().map(Login::basic);
        let Some((_, rest)) =
            challenge.split_once(' ').filter(|(scheme, _)| scheme.eq_ignore_ascii_case("bearer"))
        else {
            return Ok(basic);
        };
        let parts = Vec::from_iter(rest.split('"'));
        let named = BTreeMap::from_iter(
            parts.as_chunks::<2>().0.iter().map(|pair| (pair[0].trim_matches([',', ' ', '=']), pair[1])),
        );
        let mut realm = join(&self.reference.base, named.get("realm").unwrap_or(&""))?;
        let scope = format!(
            "repository:{}:pull{}",
            self.reference.repository,
            if method == Method::GET { "" } else { ",push" }
        );
        let pairs = [("service", *named.get("service").unwrap_or(&"")), ("scope", &scope)];
        let response = match self.login.as_ref().and_then(Login::refresh_token) {
            Some(token) => {
                let grant =
                    [("grant_type", "refresh_token"), ("client_id", "inquisitor"), ("refresh_token", token)];
                let form = form_urlencoded::Serializer::new(String::new())
                    .extend_pairs(pairs)
                    .extend_pairs(grant)
                    .finish();
                self.once(
                    &Method::POST,
                    &realm,
                    None,
                    Some(("application/x-www-form-urlencoded", form.into())),
                    MAX_DOCUMENT,
                )
                .await?
            }
            None => {
                realm.query_pairs_mut().extend_pairs(pairs);
                self.once(&Method::GET, &realm, basic.as_ref(), None, MAX_DOCUMENT).await?
            }
        };
        let answer = json(response.body());
        let token = answer["token"]
            .as_str()
            .or(answer["access_token"].as_str())
            .ok_or_else(|| self.refusal(&response))?;
        Ok(Some(format!("Bearer {token}")))
    }

    /// Fetches a JSON document that may not exist. Returns `null` if the document is missing.
    pub(crate) async fn document(&mut self, address: &str) -> Result<Value> {
        match self.send(Method::GET, address, None, MAX_DOCUMENT).await {
            Err(Error::Missing(_)) => Ok(Value::Null),
            answer => Ok(json(answer?.body())),
        }
    }

    /// Fetches the list `manifests` of an index from all its pages. A missing index has an empty list.
    pub(crate) async fn index(&mut self, address: &str) -> Result<Vec<Value>> {
        let mut all = Vec::new();
        let mut address = address.to_owned();
        for _ in 0..MAX_PAGES {
            let page = match self.send(Method::GET, &address, None, MAX_DOCUMENT).await {
                Err(Error::Missing(_)) => return Ok(all),
                page => page?,
            };
            all.extend(json(page.body())["manifests"].as_array().into_iter().flatten().cloned());
            // The header is `Link: <ADDRESS>; rel="next"`.
            let Some((next, _)) = header(&page, LINK).trim_start_matches('<').split_once('>') else {
                return Ok(all);
            };
            address = join(&join(&self.reference.base, &address)?, next)?.into();
        }
        Err(Error::Content(format!("the list of attachments has more than {MAX_PAGES} pages")))
    }

    /// Downloads a manifest or a blob, and verifies its digest. `kind` is `manifests` or `blobs`.
    pub(crate) async fn fetch(&mut self, kind: &str, expected: &Value, limit: usize) -> Result<Vec<u8>> {
        let expected = expected
            .as_str()
            .filter(|text| is_digest(text))
            .ok_or_else(|| Error::Content("the OCI manifest has a digest that is no SHA-256".into()))?;
        let bytes = self.send(Method::GET, &format!("{kind}/{expected}"), None, limit).await?.into_body();
        match digest(&bytes) {
            found if found == expected => Ok(bytes),
            found => Err(Error::Content(format!(
                "the content was changed: the registry sent bytes with the digest {found} for {expected}"
            ))),
        }
    }
}

#[cfg(test)]
mod tests {
    use inquisitor_net::http::Exchange;

    use super::*;

    /// A fake registry that works like the large public ones: tokens come from a second server, and blobs
    /// from a third.
    struct Hosted(&'static str);

    impl Transport for Hosted {
        fn send(&self, to: Destination, request: Request<Bytes>, _: usize) -> Exchange<'_> {
            let login = request.headers().get(AUTHORIZATION).map(|value| value.to_str().unwrap());
            let head = Response::builder();
            let (head, body) = match (to.authority.as_str(), login, request.uri().query()) {
                ("r.example:443", Some("Bearer t"), _) => (head.status(307).header(LOCATION, self.0), ""),
                ("auth.example:443", Some("Basic YTpi"), Some("service=r&scope=repository%3Ax%3Apull")) => {
                    (head, r#"{"token":"t"}"#)
                }
                ("auth.example:443", None, None) if request.body().ends_with(b"refresh_token=b") => {
                    (head, r#"{"access_token":"t"}"#)
                }
                ("store.example:443", None, _) => (head, "blob"),
                _ => (
                    head.status(401).header(
                        WWW_AUTHENTICATE,
                        r#"Bearer scope="a,b",realm="https://auth.example/", service="r""#,
                    ),
                    "",
                ),
            };
            Box::pin(async move { Ok(head.body(body.into()).unwrap()) })
        }
    }

    #[tokio::test]
    async fn a_login_buys_a_token_that_follows_no_redirect() {
        for (user, store, outcome) in [
            ("a", "https://store.example", "blob"),
            ("<token>", "https://store.example", "blob"),
            ("other", "https://store.example", "the login is wrong"),
            ("a", "http://store.example", "without TLS"),
            ("a", "https://r.example", "more than 5 times"),
        ] {
            let registry = Hosted(store);
            let mut client = Client::open(
                &registry,
                "oci://r.example/x:1".parse().unwrap(),
                Some(Login(user.into(), "b".into())),
            )
            .await;
            let fetched = client.fetch("blobs", &digest(b"blob").into(), 4).await;
            let told =
                fetched.map_or_else(|error| error.to_string(), |bytes| String::from_utf8(bytes).unwrap());
            assert!(told.contains(outcome), "{told}");
        }
    }
}
