//! The user-based security model of version 3 (RFC 3414): discovers the agent's engine, and signs and encrypts messages.

use std::time::Duration;

use inquisitor_sdk::{Context, Error, udp};
use rasn::ber;
use rasn::types::OctetString;
use rasn_snmp::v2::{GetRequest, Pdu, Pdus, Report, Response};
use rasn_snmp::v3::{HeaderData, Message, ScopedPdu, ScopedPduData, USMSecurityParameters};
use subtle::ConstantTimeEq as _;

use crate::keys::{Cipher, Hash};
use crate::objects;
use crate::parameters::Parameters;

/// The flags of a message.
const SIGNED: u8 = 1;
const ENCRYPTED: u8 = 2;
const REPORTABLE: u8 = 4;

/// The largest answer that the plugin asks for. It is the most that a datagram holds.
const MAX_MESSAGE: u32 = 65_507;

/// The counters by which a report names its cause, below `usmStats`.
const USM_STATS: [u32; 9] = [1, 3, 6, 1, 6, 3, 15, 1, 1];
const UNSUPPORTED_LEVEL: u32 = 1;
const NOT_IN_TIME_WINDOW: u32 = 2;
const UNKNOWN_USER: u32 = 3;
const UNKNOWN_ENGINE: u32 = 4;
const WRONG_DIGEST: u32 = 5;
const DECRYPTION_ERROR: u32 = 6;

/// The most messages for one request: a restarted agent may correct its engine's id, and then its clock.
const MAX_MESSAGES: usize = 3;

pub(crate) struct Usm {
    user: OctetString,
    context_name: OctetString,
    hash: Hash,
    cipher: Cipher,
    master_keys: Keys,
    engine: Option<Engine>,
    /// Counts the messages. It gives each its id, and the salt of its encryption.
    counter: u64,
}

struct Keys {
    auth: Vec<u8>,
    privacy: Option<Vec<u8>>,
}

/// What the plugin knows about the agent.
struct Engine {
    id: OctetString,
    keys: Keys,
    boots: u32,
    /// The seconds since the agent's start, at the moment `seen` of the monotonic clock.
    time: u32,
    seen: Duration,
}

/// A message that answers the current one.
struct Answer {
    security: USMSecurityParameters,
    /// The flags `SIGNED` and `ENCRYPTED`. A signature has been verified.
    level: u8,
    pdu: Pdus,
}

impl Usm {
    /// Returns `None` if the parameters name no user.
    pub(crate) fn new(parameters: &Parameters, context: &Context) -> Option<Self> {
        let hash = parameters.auth_protocol.unwrap_or_default();
        Some(Self {
            user: parameters.user.as_ref()?.as_bytes().into(),
            context_name: parameters.context.as_deref().unwrap_or_default().as_bytes().into(),
            hash,
            cipher: parameters.privacy_protocol.unwrap_or_default(),
            master_keys: Keys {
                auth: hash.master_key(parameters.auth_password.as_ref()?),
                privacy: parameters.privacy_password.as_ref().map(|password| hash.master_key(password)),
            },
            engine: None,
            // Another run of the manifest gets the same random numbers. With the clock, no salt is used twice, and
            // the signed answers of an earlier run do not fit.
            counter: context.random().u64().wrapping_add_signed(context.now()),
        })
    }

    pub(crate) fn ask(
        &mut self,
        socket: &mut udp::Socket,
        request: &Pdus,
        context: &Context,
    ) -> Result<Pdu, Error> {
        let mut engine = match self.engine.take() {
            Some(engine) => engine,
            None => self.discover(socket, context)?,
        };
        for _ in 0..MAX_MESSAGES {
            self.counter = self.counter.wrapping_add(1);
            let message = self.protect(request, &engine, context)?;
            let answer = socket.ask(message, |datagram| self.accept(datagram, Some(&engine.keys)))?;
            let report = match answer.pdu {
                Pdus::Response(Response(pdu)) => {
                    engine.set_clock(&answer.security, context);
                    self.engine = Some(engine);
                    return Ok(pdu);
                }
                Pdus::Report(Report(report)) => report,
                _ => break,
            };
            let cause = report.variable_bindings.first().map(|binding| &binding.name[..]).unwrap_or_default();
            match cause.strip_prefix(&USM_STATS) {
                Some([UNKNOWN_ENGINE, 0]) => engine = self.engine_of(&answer.security, context),
                // An unsigned report may set the clock too. A wrong time only makes the agent refuse the next message.
                Some([NOT_IN_TIME_WINDOW, 0]) => engine.set_clock(&answer.security, context),
                _ => return Err(refusal(cause)),
            }
        }
        Err(Error::unavailable("the agent does not accept the id or the time of its own engine"))
    }

    /// Sends an empty request without a user. The agent refuses it with a report that describes its engine.
    fn discover(&mut self, socket: &mut udp::Socket, context: &Context) -> Result<Engine, Error> {
        self.counter = self.counter.wrapping_add(1);
        let request = Pdu {
            request_id: self.message_id(),
            error_status: 0,
            error_index: 0,
            variable_bindings: Vec::new(),
        };
        let scoped = ScopedPdu {
            engine_id: OctetString::default(),
            name: OctetString::default(),
            data: Pdus::GetRequest(GetRequest(request)),
        };
        let message = self.encode(0, &no_security(), ScopedPduData::CleartextPdu(scoped))?;
        let answer = socket.ask(message, |datagram| self.accept(datagram, None))?;
        Ok(self.engine_of(&answer.security, context))
    }

    fn engine_of(&self, security: &USMSecurityParameters, context: &Context) -> Engine {
        let id = security.authoritative_engine_id.clone();
        let keys = Keys {
            auth: self.hash.local_key(&self.master_keys.auth, &id),
            privacy: self.master_keys.privacy.as_ref().map(|key| self.hash.local_key(key, &id)),
        };
        let mut engine = Engine { id, keys, boots: 0, time: 0, seen: Duration::ZERO };
        engine.set_clock(security, context);
        engine
    }

    fn message_id(&self) -> i32 {
        self.counter as i32 & i32::MAX
    }

    fn level(&self) -> u8 {
        if self.master_keys.privacy.is_some() { SIGNED | ENCRYPTED } else { SIGNED }
    }

    /// The signed and perhaps encrypted message of a request.
    fn protect(&self, request: &Pdus, engine: &Engine, context: &Context) -> Result<Vec<u8>, Error> {
        let elapsed = context.monotonic().saturating_sub(engine.seen).as_secs();
        let mut security = USMSecurityParameters {
            authoritative_engine_id: engine.id.clone(),
            authoritative_engine_boots: engine.boots.into(),
            authoritative_engine_time: (u64::from(engine.time) + elapsed).into(),
            user_name: self.user.clone(),
            // The signature covers the message with zeros in its own place.
            authentication_parameters: vec![0; self.hash.signature_bytes()].into(),
            privacy_parameters: OctetString::default(),
        };
        let scoped = ScopedPdu {
            engine_id: engine.id.clone(),
            name: self.context_name.clone(),
            data: request.clone(),
        };
        let data = match &engine.keys.privacy {
            None => ScopedPduData::CleartextPdu(scoped),
            Some(key) => {
                security.privacy_parameters = self.counter.to_be_bytes().to_vec().into();
                let plain = ber::encode(&scoped).map_err(Error::failed)?;
                let encrypted = vector(&security).and_then(|vector| self.cipher.encrypt(key, &vector, plain));
                let encrypted =
                    encrypted.ok_or_else(|| Error::unavailable("the agent's clock is out of range"))?;
                ScopedPduData::EncryptedPdu(encrypted.into())
            }
        };
        let unsigned = self.encode(self.level(), &security, data.clone())?;
        security.authentication_parameters = self.hash.signature(&engine.keys.auth, &unsigned)?.into();
        self.encode(self.level(), &security, data)
    }

    fn encode(
        &self,
        level: u8,
        security: &USMSecurityParameters,
        data: ScopedPduData,
    ) -> Result<Vec<u8>, Error> {
        let message = Message {
            version: 3.into(),
            global_data: HeaderData {
                message_id: self.message_id().into(),
                max_size: MAX_MESSAGE.into(),
                flags: vec![level | REPORTABLE].into(),
                security_model: 3.into(),
            },
            security_parameters: ber::encode(security).map_err(Error::failed)?.into(),
            scoped_data: data,
        };
        ber::encode(&message).map_err(Error::failed)
    }

    /// Returns the answer in a datagram, if the datagram is sound and belongs to the current message. Only a report
    /// may have less protection than the request, because a report gives no value.
    fn accept(&self, datagram: &[u8], keys: Option<&Keys>) -> Option<Answer> {
        let answer = self.decode(datagram, keys)?;
        match answer.pdu {
            Pdus::Report(_) => Some(answer),
            Pdus::Response(_) if answer.level == self.level() => Some(answer),
            _ => None,
        }
    }

    fn decode(&self, datagram: &[u8], keys: Option<&Keys>) -> Option<Answer> {
        let message: Message = ber::decode(datagram).ok()?;
        if message.global_data.message_id != self.message_id().into() {
            return None;
        }
        let security: USMSecurityParameters = ber::decode(&message.security_parameters).ok()?;
        let level = message.global_data.flags.first()? & (SIGNED | ENCRYPTED);
        if level != 0 && !self.is_signed(datagram, &security.authentication_parameters, &keys?.auth) {
            return None;
        }
        let scoped = match message.scoped_data {
            ScopedPduData::CleartextPdu(scoped) if level & ENCRYPTED == 0 => scoped,
            ScopedPduData::EncryptedPdu(bytes) if level & ENCRYPTED != 0 => {
                let plain =
                    self.cipher.decrypt(keys?.privacy.as_ref()?, &vector(&security)?, bytes.to_vec())?;
                ber::decode(&plain).ok()?
            }
            _ => return None,
        };
        Some(Answer { security, level, pdu: scoped.data })
    }

    fn is_signed(&self, datagram: &[u8], signature: &[u8], key: &[u8]) -> bool {
        let length = self.hash.signature_bytes();
        // BER has several encodings of one message, so the check must use the bytes as they came.
        let Some(at) = datagram.windows(length).position(|bytes| bytes == signature) else { return false };
        let mut unsigned = datagram.to_vec();
        unsigned[at..at + length].fill(0);
        self.hash.signature(key, &unsigned).is_ok_and(|expected| expected.ct_eq(signature).into())
    }
}

impl Engine {
    fn set_clock(&mut self, security: &USMSecurityParameters, context: &Context) {
        self.boots = u32::try_from(&security.authoritative_engine_boots).unwrap_or_default();
        self.time = u32::try_from(&security.authoritative_engine_time).unwrap_or_default();
        self.seen = context.monotonic();
    }
}

fn no_security() -> USMSecurityParameters {
    USMSecurityParameters {
        authoritative_engine_id: OctetString::default(),
        authoritative_engine_boots: 0.into(),
        authoritative_engine_time: 0.into(),
        user_name: OctetString::default(),
        authentication_parameters: OctetString::default(),
        privacy_parameters: OctetString::default(),
    }
}

/// The initialization vector of a message's cipher (RFC 3826, 3.1.2.1).
fn vector(security: &USMSecurityParameters) -> Option<Vec<u8>> {
    let boots = u32::try_from(&security.authoritative_engine_boots).ok()?;
    let time = u32::try_from(&security.authoritative_engine_time).ok()?;
    Some([&boots.to_be_bytes()[..], &time.to_be_bytes(), &security.privacy_parameters].concat())
}

fn refusal(cause: &[u32]) -> Error {
    Error::failed(match cause.strip_prefix(&USM_STATS) {
        Some([UNKNOWN_USER, 0]) => "the agent does not know this `user`".to_owned(),
        Some([WRONG_DIGEST, 0]) => {
            "the agent refused the login; check `auth_password` and `auth_protocol`".to_owned()
        }
        Some([DECRYPTION_ERROR, 0]) => {
            "the agent could not decrypt the request; check `privacy_password` and `privacy_protocol`"
                .to_owned()
        }
        Some([UNSUPPORTED_LEVEL, 0]) => {
            "this user has another level of security at the agent; add or remove `privacy_password`"
                .to_owned()
        }
        _ => format!("the agent refused the request with the report {}", objects::dotted(cause)),
    })
}
