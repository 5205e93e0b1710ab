//! HTTP through `wasi:http`.

use wasip2::http::outgoing_handler::handle;
use wasip2::http::types::{
    ErrorCode, Fields, IncomingResponse, Method, OutgoingBody, OutgoingRequest, Scheme,
};
use wasip2::io::streams::{OutputStream, StreamError};

use super::waiting::Until;
use crate::duration::Words;
use crate::error::Error;
use crate::http_message::{MAX_BODY, Request, Response};

/// Bytes that are requested at once.
const CHUNK: u64 = 64 << 10;

/// Send a request and wait for the whole answer.
pub(crate) fn request(request: &Request) -> Result<Response, Error> {
    let until = Until::after(request.timeout);
    let (scheme, authority, path) = parts(&request.url)?;
    let outgoing = outgoing(request, scheme, authority, path)?;
    let has_body = request.method != "GET" || !request.body.is_empty();
    let body = has_body
        .then(|| outgoing.body())
        .transpose()
        .map_err(|()| Error::failed("the request has no body"))?;
    let future = handle(outgoing, None).map_err(|code| refused(request, authority, &code))?;
    if let Some(body) = body {
        let output = body.write().map_err(|()| Error::failed("the body of the request cannot be written"))?;
        if !write(&output, &request.body, until) {
            return Err(silent(request));
        }
        drop(output);
        OutgoingBody::finish(body, None).map_err(|code| refused(request, authority, &code))?;
    }
    let response = loop {
        match future.get() {
            Some(Ok(response)) => break response.map_err(|code| refused(request, authority, &code))?,
            Some(Err(())) => return Err(Error::failed("the answer was taken before")),
            None if until.ready(&future.subscribe()) => {}
            None => return Err(silent(request)),
        }
    };
    read(request, &response, until)
}

fn outgoing(
    request: &Request,
    scheme: Scheme,
    authority: &str,
    path: &str,
) -> Result<OutgoingRequest, Error> {
    let headers = Fields::new();
    for (name, value) in &request.headers {
        headers
            .append(name, value.as_bytes())
            .map_err(|error| Error::failed(format!("the header `{name}` cannot be sent: {error:?}")))?;
    }
    if !request.body.is_empty() {
        let length = request.body.len().to_string();
        headers
            .set("content-length", &[length.into_bytes()])
            .map_err(|error| Error::failed(format!("the length cannot be sent: {error:?}")))?;
    }
    let outgoing = OutgoingRequest::new(headers);
    let method = match request.method.as_str() {
        "GET" => Method::Get,
        "HEAD" => Method::Head,
        "POST" => Method::Post,
        "PUT" => Method::Put,
        "DELETE" => Method::Delete,
        "PATCH" => Method::Patch,
        "OPTIONS" => Method::Options,
        other => Method::Other(other.to_owned()),
    };
    outgoing
        .set_method(&method)
        .and_then(|()| outgoing.set_scheme(Some(&scheme)))
        .and_then(|()| outgoing.set_authority(Some(authority)))
        .and_then(|()| outgoing.set_path_with_query(Some(path)))
        .map_err(|()| Error::failed(format!("`{} {}` is no request", request.method, request.url)))?;
    Ok(outgoing)
}

/// Scheme, authority and the rest of a URL, without its fragment.
fn parts(url: &str) -> Result<(Scheme, &str, &str), Error> {
    let (scheme, rest) = if let Some(rest) = url.strip_prefix("http://") {
        (Scheme::Http, rest)
    } else if let Some(rest) = url.strip_prefix("https://") {
        (Scheme::Https, rest)
    } else {
        return Err(Error::failed(format!("`{url}` does not begin with http:// or https://")));
    };
    let rest = rest.split('#').next().unwrap_or(rest);
    let (authority, path) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
    Ok((scheme, authority, if path.is_empty() { "/" } else { path }))
}

/// Send a body. Returns false if the time is over. If the server stops reading, that is not an error: it may have
/// answered already.
fn write(output: &OutputStream, mut bytes: &[u8], until: Until) -> bool {
    while !bytes.is_empty() {
        let Ok(room) = output.check_write() else { return true };
        let (now, later) = bytes.split_at(usize::try_from(room).unwrap_or(usize::MAX).min(bytes.len()));
        if now.is_empty() && !until.ready(&output.subscribe()) {
            return false;
        }
        if output.write(now).is_err() {
            return true;
        }
        bytes = later;
    }
    let _ = output.flush();
    true
}

fn read(request: &Request, response: &IncomingResponse, until: Until) -> Result<Response, Error> {
    let headers = response.headers().entries().into_iter();
    let headers = headers.map(|(name, value)| (name, String::from_utf8_lossy(&value).into_owned())).collect();
    let mut answer = Response::new(response.status(), Vec::new());
    answer.headers = headers;
    let incoming = response.consume().map_err(|()| Error::failed("the answer was taken before"))?;
    let stream = incoming.stream().map_err(|()| Error::failed("the answer was taken before"))?;
    loop {
        match stream.read(CHUNK) {
            Ok(bytes) if bytes.is_empty() => {
                if !until.ready(&stream.subscribe()) {
                    return Err(silent(request));
                }
            }
            Ok(bytes) if answer.body.len() + bytes.len() > MAX_BODY => {
                return Err(Error::failed(format!("{} sent more than {MAX_BODY} bytes", request.url)));
            }
            Ok(bytes) => answer.body.extend_from_slice(&bytes),
            Err(StreamError::Closed) => return Ok(answer),
            Err(StreamError::LastOperationFailed(error)) => {
                let got = answer.body.len();
                let message =
                    format!("{} broke off after {got} bytes: {}", request.url, error.to_debug_string());
                return Err(Error::unavailable(message));
            }
        }
    }
}

fn silent(request: &Request) -> Error {
    Error::unavailable(format!("{} did not answer within {}", request.url, Words(request.timeout)))
}

/// The reason why there is no answer, in words.
fn refused(request: &Request, authority: &str, code: &ErrorCode) -> Error {
    let url = &request.url;
    let why = match code {
        ErrorCode::HttpRequestDenied => {
            return Error::failed(format!(
                "{url} was not granted; add `capabilities: {{ http: [\"{authority}\"] }}` to the instrument"
            ));
        }
        ErrorCode::TlsCertificateError => "its certificate is not one that this host trusts".to_owned(),
        ErrorCode::ConnectionRefused => "the connection was refused".to_owned(),
        ErrorCode::DnsError(_) | ErrorCode::DnsTimeout => "its name could not be looked up".to_owned(),
        ErrorCode::ConnectionTimeout | ErrorCode::ConnectionReadTimeout | ErrorCode::HttpResponseTimeout => {
            "it did not answer in time".to_owned()
        }
        ErrorCode::HttpResponseIncomplete | ErrorCode::ConnectionTerminated => {
            "it closed the connection before its answer was complete".to_owned()
        }
        ErrorCode::HttpProtocolError => {
            "it closed the connection in mid-answer, or does not answer as HTTP says".to_owned()
        }
        ErrorCode::InternalError(Some(words)) => words.clone(),
        other => format!("{other:?}").trim_start_matches("ErrorCode::").to_owned(),
    };
    Error::unavailable(format!("{url}: {why}"))
}
