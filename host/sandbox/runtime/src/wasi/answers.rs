//! The result types of WASI, and their encoding on a tape. The order of cases and fields must never change.

use wasmtime_wasi::TrappableError;
use wasmtime_wasi::p2::StreamError;
use wasmtime_wasi::p2::bindings::clocks::wall_clock::Datetime;
use wasmtime_wasi::p2::bindings::filesystem::types::{self as files, DescriptorFlags};
use wasmtime_wasi::p2::bindings::io::streams;
use wasmtime_wasi::p2::bindings::sockets::{network, udp};
use wasmtime_wasi_http::p2::bindings::http::types as http;
use wasmtime_wasi_http::p2::{HeaderError, HttpError};

use crate::guest::Guest;
use crate::linking::Returned;
use crate::tape::{Reader, Taped, Writer, fields, variants};

/// Implements [`Returned`] for results with one of wasmtime's error types. Such an error holds either an
/// error code for the component or a trap.
macro_rules! code_or_trap {
    ($error:ty => $code:ty, $convert:expr) => {
        impl<T: Taped + Send + 'static> Returned for Result<T, $error> {
            type Value = Result<T, $code>;

            fn value(self, guest: &mut Guest) -> wasmtime::Result<Self::Value> {
                let convert: fn(&mut Guest, $error) -> wasmtime::Result<$code> = $convert;
                self.map(Ok).or_else(|error| convert(guest, error).map(Err))
            }
        }
    };
}
code_or_trap!(StreamError => streams::StreamError, |guest, error| {
    streams::Host::convert_stream_error(&mut guest.table, error)
});
code_or_trap!(TrappableError<files::ErrorCode> => files::ErrorCode, |_, error| error.downcast());
code_or_trap!(TrappableError<network::ErrorCode> => network::ErrorCode, |_, error| error.downcast());
code_or_trap!(HttpError => http::ErrorCode, |_, error| error.downcast());
code_or_trap!(HeaderError => http::HeaderError, |_, error| error.downcast());

fields!(Datetime: seconds, nanoseconds);
variants!(streams::StreamError: LastOperationFailed(value), Closed);

fields! {
    files::DescriptorStat:
    type_, link_count, size, data_access_timestamp, data_modification_timestamp, status_change_timestamp,
}
fields!(files::DirectoryEntry: type_, name);
fields!(files::MetadataHashValue: lower, upper);
variants! {
    files::DescriptorType:
    Unknown, BlockDevice, CharacterDevice, Directory, Fifo, SymbolicLink, RegularFile, Socket,
}
variants! {
    files::ErrorCode:
    Access, WouldBlock, Already, BadDescriptor, Busy, Deadlock, Quota, Exist, FileTooLarge,
    IllegalByteSequence, InProgress, Interrupted, Invalid, Io, IsDirectory, Loop, TooManyLinks,
    MessageSize, NameTooLong, NoDevice, NoEntry, NoLock, InsufficientMemory, InsufficientSpace,
    NotDirectory, NotEmpty, NotRecoverable, Unsupported, NoTty, NoSuchDevice, Overflow, NotPermitted,
    Pipe, ReadOnly, InvalidSeek, TextFileBusy, CrossDevice,
}

const FLAGS: [DescriptorFlags; 6] = [
    DescriptorFlags::READ,
    DescriptorFlags::WRITE,
    DescriptorFlags::FILE_INTEGRITY_SYNC,
    DescriptorFlags::DATA_INTEGRITY_SYNC,
    DescriptorFlags::REQUESTED_WRITE_SYNC,
    DescriptorFlags::MUTATE_DIRECTORY,
];

impl Taped for DescriptorFlags {
    fn write(&self, to: &mut Writer) {
        FLAGS.iter().for_each(|flag| self.contains(*flag).write(to));
    }

    fn read(from: &mut Reader) -> Option<Self> {
        FLAGS
            .iter()
            .try_fold(Self::empty(), |set, flag| Some(if bool::read(from)? { set | *flag } else { set }))
    }
}

fields!(network::Ipv4SocketAddress: port, address);
fields!(network::Ipv6SocketAddress: port, flow_info, address, scope_id);
fields!(udp::IncomingDatagram: data, remote_address);
variants!(network::IpAddress: Ipv4(value), Ipv6(value));
variants!(network::IpAddressFamily: Ipv4, Ipv6);
variants!(network::IpSocketAddress: Ipv4(value), Ipv6(value));
variants! {
    network::ErrorCode:
    Unknown, AccessDenied, NotSupported, InvalidArgument, OutOfMemory, Timeout, ConcurrencyConflict,
    NotInProgress, WouldBlock, InvalidState, NewSocketLimit, AddressNotBindable, AddressInUse,
    RemoteUnreachable, ConnectionRefused, ConnectionReset, ConnectionAborted, DatagramTooLarge,
    NameUnresolvable, TemporaryResolverFailure, PermanentResolverFailure,
}

fields!(http::DnsErrorPayload: rcode, info_code);
fields!(http::FieldSizePayload: field_name, field_size);
fields!(http::TlsAlertReceivedPayload: alert_id, alert_message);
variants!(http::HeaderError: InvalidSyntax, Forbidden, Immutable);
variants!(http::Method: Get, Head, Post, Put, Delete, Connect, Options, Trace, Patch, Other(value));
variants!(http::Scheme: Http, Https, Other(value));
variants! {
    http::ErrorCode:
    DnsTimeout, DnsError(value), DestinationNotFound, DestinationUnavailable, DestinationIpProhibited,
    DestinationIpUnroutable, ConnectionRefused, ConnectionTerminated, ConnectionTimeout,
    ConnectionReadTimeout, ConnectionWriteTimeout, ConnectionLimitReached, TlsProtocolError,
    TlsCertificateError, TlsAlertReceived(value), HttpRequestDenied, HttpRequestLengthRequired,
    HttpRequestBodySize(value), HttpRequestMethodInvalid, HttpRequestUriInvalid, HttpRequestUriTooLong,
    HttpRequestHeaderSectionSize(value), HttpRequestHeaderSize(value),
    HttpRequestTrailerSectionSize(value), HttpRequestTrailerSize(value), HttpResponseIncomplete,
    HttpResponseHeaderSectionSize(value), HttpResponseHeaderSize(value), HttpResponseBodySize(value),
    HttpResponseTrailerSectionSize(value), HttpResponseTrailerSize(value),
    HttpResponseTransferCoding(value), HttpResponseContentCoding(value), HttpResponseTimeout,
    HttpUpgradeFailed, HttpProtocolError, LoopDetected, ConfigurationError, InternalError(value),
}
