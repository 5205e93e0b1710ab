//! Sends requests over BACnet/IP, and takes only the answers that belong to them.

use std::time::Duration;

use bacnet_encoding::apdu::{Apdu, ConfirmedRequest, UnconfirmedRequest, decode_apdu, encode_apdu};
use bacnet_encoding::npdu::view::{NetworkMessageType, NetworkPriority};
use bacnet_encoding::npdu::{Npdu, NpduAddress, decode_npdu, encode_npdu};
use bacnet_services::who_is::IAmRequest;
use bacnet_types::enums::{
    AbortReason, ConfirmedServiceChoice, ErrorCode, RejectReason, UnconfirmedServiceChoice,
};
use bacnet_types::primitives::ObjectIdentifier;
use bytes::{Bytes, BytesMut};
use inquisitor_sdk::{Context, Error, udp};

/// The first bytes of a BACnet/IP datagram to one device. Its length follows in two bytes (ASHRAE 135, J.2.11).
const UNICAST: [u8; 2] = [0x81, 0x0a];
/// The longest answer that BACnet/IP carries without segments.
const MAX_ANSWER: u16 = 1476;
/// How often a request is sent.
pub(crate) const ATTEMPTS: u32 = 3;

/// Why a device gave no result.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Refusal {
    Error(ErrorCode),
    Reject(RejectReason),
    Abort(AbortReason),
    /// The result is malformed, or no plain value.
    Unreadable,
}

pub(crate) struct Link {
    address: String,
    route: Option<NpduAddress>,
    timeout: Duration,
    pub(crate) attempts: u32,
    /// A request's id has only 256 values. A socket is replaced before it would use one again, so that an answer
    /// that comes very late finds no request with its id.
    socket: Option<udp::Socket>,
    next_id: u8,
    /// The id at which the socket is replaced.
    first_id: u8,
}

impl Link {
    pub(crate) fn new(
        address: String,
        route: Option<NpduAddress>,
        timeout: Duration,
        context: &Context,
    ) -> Self {
        let first_id = udp::first_number(context) as u8;
        Self { address, route, timeout, attempts: ATTEMPTS, socket: None, next_id: first_id, first_id }
    }

    /// Sends a request, and returns its result. `decode` returns `None` for a result that does not fit the request.
    pub(crate) fn ask<T>(
        &mut self,
        service: ConfirmedServiceChoice,
        request: Bytes,
        context: &Context,
        decode: impl Fn(&[u8]) -> Option<T>,
    ) -> Result<Result<T, Refusal>, Error> {
        let id = self.next_id;
        self.next_id = id.wrapping_add(1);
        if id == self.first_id {
            self.socket = None;
        }
        let request = Apdu::ConfirmedRequest(ConfirmedRequest {
            segmented: false,
            more_follows: false,
            segmented_response_accepted: false,
            max_segments: None,
            max_apdu_length: MAX_ANSWER,
            invoke_id: id,
            sequence_number: None,
            proposed_window_size: None,
            service_choice: service,
            service_request: request,
        });
        self.exchange(&request, context, |answer| result_in(answer, id, service, &decode))
    }

    /// Asks the device who it is. Many devices answer by a broadcast, which the sandbox does not hear.
    pub(crate) fn who_is(&mut self, context: &Context) -> Result<ObjectIdentifier, Error> {
        let service_choice = UnconfirmedServiceChoice::WHO_IS;
        let request =
            Apdu::UnconfirmedRequest(UnconfirmedRequest { service_choice, service_request: Bytes::new() });
        self.exchange(&request, context, |answer| match answer {
            Apdu::UnconfirmedRequest(answer) if answer.service_choice == UnconfirmedServiceChoice::I_AM => {
                Some(IAmRequest::decode(&answer.service_request).ok()?.object_identifier)
            }
            _ => None,
        })
    }

    /// Sends a message, and returns the first answer of the device that `accept` takes.
    fn exchange<T>(
        &mut self,
        request: &Apdu,
        context: &Context,
        accept: impl Fn(Apdu) -> Option<T>,
    ) -> Result<T, Error> {
        let mut socket = match self.socket.take() {
            Some(socket) => socket,
            None => udp::open(context, &self.address, self.timeout)?,
        };
        socket.set_attempts(self.attempts);
        if self.route.is_some() {
            socket.set_timeout_hint("a router also stays silent if `network` or `mac` is wrong");
        }
        let answer = socket.ask(self.datagram(request)?, |datagram| {
            let packet = packet_in(datagram)?;
            if packet.message_type == Some(NetworkMessageType::REJECT_MESSAGE_TO_NETWORK) {
                return Some(Err(Error::unavailable("the router cannot reach this `network`")));
            }
            if packet.is_network_message() || packet.source != self.route {
                return None;
            }
            accept(decode_apdu(packet.payload).ok()?).map(Ok)
        })?;
        self.socket = Some(socket);
        answer
    }

    fn datagram(&self, request: &Apdu) -> Result<Vec<u8>, Error> {
        let mut payload = BytesMut::new();
        encode_apdu(&mut payload, request).map_err(Error::failed)?;
        let packet = Npdu {
            expecting_reply: matches!(request, Apdu::ConfirmedRequest(_)),
            priority: NetworkPriority::Normal,
            destination: self.route.clone(),
            source: None,
            hop_count: u8::MAX,
            message_type: None,
            vendor_id: None,
            payload: payload.freeze(),
        };
        let mut bytes = BytesMut::new();
        encode_npdu(&mut bytes, &packet).map_err(Error::failed)?;
        let length = u16::try_from(bytes.len() + 4)?;
        Ok([&UNICAST[..], &length.to_be_bytes(), &bytes].concat())
    }
}

/// Like bacnet-stack, this ignores the stated length. A truncated result lacks its closing tag, so it gives no value.
fn packet_in(datagram: &[u8]) -> Option<Npdu> {
    let packet = match datagram {
        // A unicast or a broadcast.
        [0x81, 0x0a | 0x0b, _, _, packet @ ..] => packet,
        // A forwarded message, as from behind NAT, begins with its sender's address.
        [0x81, 0x04, _, _, rest @ ..] => rest.get(6..)?,
        _ => return None,
    };
    decode_npdu(Bytes::copy_from_slice(packet)).ok()
}

/// The result in an answer, if it answers the request with this id.
fn result_in<T>(
    answer: Apdu,
    id: u8,
    service: ConfirmedServiceChoice,
    decode: impl Fn(&[u8]) -> Option<T>,
) -> Option<Result<T, Refusal>> {
    match answer {
        Apdu::ComplexAck(ack) if ack.invoke_id == id && ack.service_choice == service && !ack.segmented => {
            decode(&ack.service_ack).map(Ok)
        }
        Apdu::Error(error) if error.invoke_id == id => Some(Err(Refusal::Error(error.error_code))),
        Apdu::Reject(reject) if reject.invoke_id == id => Some(Err(Refusal::Reject(reject.reject_reason))),
        Apdu::Abort(abort) if abort.invoke_id == id => Some(Err(Refusal::Abort(abort.abort_reason))),
        _ => None,
    }
}
