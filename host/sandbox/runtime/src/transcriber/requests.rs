//! Follows the HTTP requests of a replay.

use std::any::Any;
use std::collections::HashMap;

use inquisitor_net::conversation::{Exchange, Recorder};
use inquisitor_values::text::cut;
use wasmtime::component::Resource;
use wasmtime_wasi::p2::{DynInputStream, DynOutputStream};
use wasmtime_wasi_http::p2::bindings::http::types::{
    ErrorCode, Fields, FutureIncomingResponse, IncomingBody, IncomingResponse, Method, OutgoingBody,
    OutgoingRequest, RequestOptions, Scheme,
};

use super::host_call::{Handle, HostCall};

/// The most bytes that are kept of a method's name. The plugin chooses that name.
const MAX_METHOD: usize = 32;

#[derive(Default)]
pub(super) struct Requests {
    all: Vec<Request>,
    /// For each resource, the position of its request in `all`.
    positions: HashMap<Handle, usize>,
}

#[derive(Default)]
struct Request {
    method: Option<String>,
    is_plain_http: bool,
    authority: String,
    path: String,
    is_sent: bool,
    exchange: Exchange,
}

impl Requests {
    /// Returns `None` if the call is about something else.
    pub(super) fn see(&mut self, call: HostCall<'_>) -> Option<()> {
        self.see_request(call).or_else(|| self.see_response(call))
    }

    fn see_request(&mut self, call: HostCall<'_>) -> Option<()> {
        if let Some((stream, bytes)) = call.written() {
            self.of(stream)?.exchange.send.0.extend(bytes);
            return Some(());
        }
        match call.name {
            "new" => {
                self.positions.insert(call.answer::<Resource<OutgoingRequest>>()?.rep(), self.all.len());
                self.all.push(Request::default());
            }
            "set_method" => {
                let (request, method) = call.this_and::<OutgoingRequest, Method>()?;
                let method: ::http::Method = method.clone().try_into().ok()?;
                self.of(request)?.method = Some(cut(method.as_str(), MAX_METHOD));
            }
            "set_scheme" => {
                let (request, scheme) = call.this_and::<OutgoingRequest, Option<Scheme>>()?;
                self.of(request)?.is_plain_http = matches!(scheme, Some(Scheme::Http));
            }
            "set_authority" => {
                let (request, authority) = call.part_of_url()?;
                self.of(request)?.authority = authority.to_owned();
            }
            "set_path_with_query" => {
                let (request, path) = call.part_of_url()?;
                self.of(request)?.path = path.to_owned();
            }
            "body" => self.follow::<OutgoingRequest, OutgoingBody>(call)?,
            "write" => self.follow::<OutgoingBody, DynOutputStream>(call)?,
            "handle" => {
                let (request, _) = call.this_and::<OutgoingRequest, Option<Resource<RequestOptions>>>()?;
                self.of(request)?.is_sent = true;
                self.derive(request, call.success::<Resource<FutureIncomingResponse>, ErrorCode>()?.rep())?;
            }
            _ => return None,
        }
        Some(())
    }

    fn see_response(&mut self, call: HostCall<'_>) -> Option<()> {
        type Awaited = Option<Result<Result<Resource<IncomingResponse>, ErrorCode>, ()>>;
        match call.name {
            "get" => {
                let Some(Ok(Ok(response))) = call.answer::<Awaited>()? else { return None };
                self.derive(call.this::<FutureIncomingResponse>()?, response.rep())?;
            }
            "status" => self.of(call.this::<IncomingResponse>()?)?.exchange.status = Some(*call.answer()?),
            "headers" => {
                self.derive(call.this::<IncomingResponse>()?, call.answer::<Resource<Fields>>()?.rep())?;
            }
            "entries" => {
                let headers = &mut self.of(call.this::<Fields>()?)?.exchange.headers;
                for (name, value) in call.answer::<Vec<(String, Vec<u8>)>>()? {
                    headers.insert(name.clone(), String::from_utf8_lossy(value).into());
                }
            }
            "consume" => self.follow::<IncomingResponse, IncomingBody>(call)?,
            "stream" => self.follow::<IncomingBody, DynInputStream>(call)?,
            _ => {
                let (stream, read) = call.read()?;
                self.of(stream)?.exchange.receive.0.extend(read.as_ref().ok()?);
            }
        }
        Some(())
    }

    fn of(&mut self, handle: Handle) -> Option<&mut Request> {
        self.all.get_mut(*self.positions.get(&handle)?)
    }

    /// Notes that a new resource belongs to the same request as its parent.
    fn derive(&mut self, parent: Handle, child: Handle) -> Option<()> {
        self.positions.insert(child, *self.positions.get(&parent)?);
        Some(())
    }

    /// Follows a method of `Parent` that returns a `Child`.
    fn follow<Parent: Any, Child: Any>(&mut self, call: HostCall<'_>) -> Option<()> {
        self.derive(call.this::<Parent>()?, call.success::<Resource<Child>, ()>()?.rep())
    }

    pub(super) fn write_to(self, recorder: &Recorder) {
        for sent in self.all.into_iter().filter(|request| request.is_sent) {
            let method = sent.method.as_deref().unwrap_or("GET");
            let scheme = if sent.is_plain_http { "http" } else { "https" };
            let path = sent.path.strip_prefix('/').unwrap_or(&sent.path);
            let request = format!("{method} {scheme}://{}/{path}", sent.authority);
            recorder.exchange(Exchange { request, ..sent.exchange });
        }
    }
}
