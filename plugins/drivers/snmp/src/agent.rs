//! Sends requests to an agent, and takes only the answers that belong to them.

use std::time::Duration;

use inquisitor_sdk::{Context, Error, log, udp};
use rasn::types::{ObjectIdentifier, OctetString};
use rasn_snmp::v2::{BulkPdu, GetBulkRequest, GetRequest, Pdu, Pdus, Response, VarBind, VarBindValue};
use rasn_snmp::v2c;

use crate::objects::dotted;
use crate::parameters::Parameters;
use crate::usm::Usm;

/// The number of objects that one request of a walk asks for. An agent sends fewer if they do not fit.
const WALK_STEP: u32 = 20;

pub(crate) struct Agent {
    socket: udp::Socket,
    security: Security,
    last_request: i32,
}

enum Security {
    Community(OctetString),
    User(Box<Usm>),
}

impl Agent {
    pub(crate) fn open(parameters: &Parameters, context: &Context) -> Result<Self, Error> {
        let timeout = Duration::try_from_secs_f64(parameters.timeout).map_err(Error::failed)?;
        let mut socket = udp::open(context, &parameters.address, timeout)?;
        let security = match Usm::new(parameters, context) {
            Some(usm) => Security::User(Box::new(usm)),
            None => {
                Security::Community(parameters.community.as_deref().unwrap_or("public").as_bytes().into())
            }
        };
        socket.set_timeout_hint(match security {
            Security::Community(_) => "an agent also stays silent if the community is wrong",
            Security::User(_) => {
                "an agent may also stay silent if the context or the privacy password or protocol is wrong"
            }
        });
        Ok(Self { socket, security, last_request: udp::first_number(context) as i32 })
    }

    /// The values of these objects. The inner error is the agent's refusal.
    pub(crate) fn get<const N: usize>(
        &mut self,
        names: &[ObjectIdentifier; N],
        context: &Context,
    ) -> Result<Result<[VarBindValue; N], String>, Error> {
        let request_id = self.next_request();
        let variable_bindings = names.iter().cloned().map(unspecified).collect();
        let request = Pdu { request_id, error_status: 0, error_index: 0, variable_bindings };
        let answer = self.ask(request_id, Pdus::GetRequest(GetRequest(request)), context)?;
        if answer.error_status != Pdu::ERROR_STATUS_NO_ERROR {
            return Ok(Err(refusal(answer.error_status)));
        }
        let is_as_asked = answer.variable_bindings.iter().map(|binding| &binding.name).eq(names);
        let values: Vec<_> = answer.variable_bindings.into_iter().map(|binding| binding.value).collect();
        match values.try_into() {
            Ok(values) if is_as_asked => Ok(Ok(values)),
            _ => Err(Error::unavailable("the agent answered with other objects than those in the request")),
        }
    }

    /// Passes each object below `subtree` to `visit`, in order, until `visit` returns false.
    pub(crate) fn walk(
        &mut self,
        subtree: &ObjectIdentifier,
        context: &Context,
        mut visit: impl FnMut(&[u32], &VarBindValue) -> bool,
    ) -> Result<(), Error> {
        let mut last = subtree.clone();
        let mut step = WALK_STEP;
        loop {
            let request_id = self.next_request();
            let variable_bindings = vec![unspecified(last.clone())];
            let request = BulkPdu { request_id, non_repeaters: 0, max_repetitions: step, variable_bindings };
            let answer = self.ask(request_id, Pdus::GetBulkRequest(GetBulkRequest(request)), context)?;
            if answer.error_status != Pdu::ERROR_STATUS_NO_ERROR {
                // One object that the agent cannot read spoils the whole answer, so go on with one at a time.
                if step > 1 {
                    step = 1;
                    continue;
                }
                let problem = format!("the list after {} {}", dotted(&last), refusal(answer.error_status));
                if last == *subtree {
                    return Err(Error::failed(problem));
                }
                log::warn!("{problem}");
                return Ok(());
            }
            if answer.variable_bindings.is_empty() {
                return Ok(());
            }
            for VarBind { name, value } in answer.variable_bindings {
                // An agent that goes backwards would never come to an end.
                let is_next = value != VarBindValue::EndOfMibView && name[..] > last[..];
                if !is_next || !name.starts_with(subtree) || !visit(&name, &value) {
                    return Ok(());
                }
                last = name;
            }
        }
    }

    fn next_request(&mut self) -> i32 {
        self.last_request = self.last_request.wrapping_add(1) & i32::MAX;
        self.last_request
    }

    fn ask(&mut self, request_id: i32, request: Pdus, context: &Context) -> Result<Pdu, Error> {
        let community = match &mut self.security {
            Security::User(usm) => return usm.ask(&mut self.socket, &request, context),
            Security::Community(community) => community.clone(),
        };
        let message = v2c::Message { version: 1.into(), community, data: request };
        let answer = self.socket.ask(rasn::ber::encode(&message).map_err(Error::failed)?, |datagram| {
            let answer: v2c::Message<Response> = rasn::ber::decode(datagram).ok()?;
            let Response(pdu) = answer.data;
            if pdu.request_id == request_id { Some(pdu) } else { None }
        });
        Ok(answer?)
    }
}

fn unspecified(name: ObjectIdentifier) -> VarBind {
    VarBind { name, value: VarBindValue::Unspecified }
}

fn refusal(status: u32) -> String {
    match status {
        Pdu::ERROR_STATUS_NO_SUCH_NAME => "does not exist at the agent".to_owned(),
        Pdu::ERROR_STATUS_NO_ACCESS | Pdu::ERROR_STATUS_AUTHORIZATION_ERROR => {
            "is refused to this login; does the agent demand privacy?".to_owned()
        }
        other => format!("could not be read by the agent (error status {other})"),
    }
}
