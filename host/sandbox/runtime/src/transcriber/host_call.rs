//! One call of the host in a replay.

use std::any::Any;

use wasmtime::component::Resource;
use wasmtime_wasi::p2::bindings::io::streams::StreamError;
use wasmtime_wasi::p2::bindings::sockets::udp::{OutgoingDatagram, OutgoingDatagramStream};
use wasmtime_wasi::p2::{DynInputStream, DynOutputStream};
use wasmtime_wasi_http::p2::bindings::http::types::OutgoingRequest;

/// The number of a resource. It is unique among the resources of all types.
pub(super) type Handle = u32;

/// Many functions share a name, and differ in their types. So each method returns `None` if the types do not fit.
#[derive(Clone, Copy)]
pub(super) struct HostCall<'a> {
    pub(super) name: &'a str,
    pub(super) arguments: &'a dyn Any,
    pub(super) answer: &'a dyn Any,
}

impl<'a> HostCall<'a> {
    pub(super) fn arguments<T: Any>(self) -> Option<&'a T> {
        self.arguments.downcast_ref()
    }

    pub(super) fn answer<T: Any>(self) -> Option<&'a T> {
        self.answer.downcast_ref()
    }

    /// Returns the answer if it is a successful result.
    pub(super) fn success<T: Any, E: Any>(self) -> Option<&'a T> {
        self.answer::<Result<T, E>>()?.as_ref().ok()
    }

    /// Returns the resource of a method that has no other argument.
    pub(super) fn this<T: Any>(self) -> Option<Handle> {
        self.arguments::<(Resource<T>,)>().map(|(this,)| this.rep())
    }

    /// Returns the resource of a method, and its one argument.
    pub(super) fn this_and<T: Any, A: Any>(self) -> Option<(Handle, &'a A)> {
        self.arguments::<(Resource<T>, A)>().map(|(this, argument)| (this.rep(), argument))
    }

    /// Returns the stream and the bytes of a write.
    pub(super) fn written(self) -> Option<(Handle, &'a Vec<u8>)> {
        self.this_and::<DynOutputStream, _>()
    }

    /// Returns the stream and the result of a read.
    pub(super) fn read(self) -> Option<(Handle, &'a Result<Vec<u8>, StreamError>)> {
        let (stream, _length) = self.this_and::<DynInputStream, u64>()?;
        Some((stream, self.answer()?))
    }

    /// Returns the stream and the datagram of a send. The host sends only the first datagram of a list.
    pub(super) fn datagram(self) -> Option<(Handle, &'a OutgoingDatagram)> {
        let (stream, offered) = self.this_and::<OutgoingDatagramStream, Vec<OutgoingDatagram>>()?;
        Some((stream, offered.first()?))
    }

    /// Returns the request and the text of a call that sets a part of a URL.
    pub(super) fn part_of_url(self) -> Option<(Handle, &'a str)> {
        let (request, text) = self.this_and::<OutgoingRequest, Option<String>>()?;
        Some((request, text.as_deref().unwrap_or_default()))
    }

    pub(super) fn sent_bytes(self) -> usize {
        self.written().map_or(0, |(_, bytes)| bytes.len())
            + self.datagram().map_or(0, |(_, datagram)| datagram.data.len())
            + self.part_of_url().map_or(0, |(_, text)| text.len())
    }
}
