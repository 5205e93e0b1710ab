//! The user-based security model of version 3 (RFC 3414): discovers the agent's engine, and signs and encrypts messages.

use std::time::Duration;

use inquisitor_sdk::{Context, Error};
use subtle::ConstantTimeEq as _;

use crate::ber::{self, Reader};
use crate::keys::{Cipher, Hash};
use crate::link::Link;
use crate::oid;
use crate::parameters::Parameters;
use crate::pdu::{self, Pdu};

/// The numbers by which a message names its version and this security model.
const VERSION: u32 = 3;
const SECURITY_MODEL: u32 = 3;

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
    user: Vec<u8>,
    context_name: Vec<u8>,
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
    id: Vec<u8>,
    keys: Keys,
    boots: u32,
    /// The seconds since the agent's start, at the moment `seen` of the monotonic clock.
    time: u32,
    seen: Duration,
}

/// A message that answers the current one.
struct Answer {
    security: Security,
    /// The flags `SIGNED` and `ENCRYPTED`. A signature has been verified.
    level: u8,
    pdu: Pdu,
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

    pub(crate) fn ask(&mut self, link: &mut Link, request: &[u8], context: &Context) -> Result<Pdu, Error> {
        let mut engine = match self.engine.take() {
            Some(engine) => engine,
            None => self.discover(link, context)?,
        };
        for _ in 0..MAX_MESSAGES {
            self.counter = self.counter.wrapping_add(1);
            let message = self.protect(request, &engine, context)?;
            let answer = link.ask(&message, |datagram| self.accept(datagram, Some(&engine.keys)))?;
            if answer.pdu.kind == pdu::RESPONSE {
                engine.set_clock(&answer.security, context);
                self.engine = Some(engine);
                return Ok(answer.pdu);
            }
            let cause = answer.pdu.bindings.first().map(|binding| &binding.name[..]).unwrap_or_default();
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
    fn discover(&mut self, link: &mut Link, context: &Context) -> Result<Engine, Error> {
        self.counter = self.counter.wrapping_add(1);
        let request = pdu::request(pdu::GET, self.message_id(), &[]);
        let scoped = ber::sequence(&[ber::octets(&[]), ber::octets(&[]), request]);
        let message = self.encode(0, &Security::default(), scoped);
        let answer = link.ask(&message, |datagram| self.accept(datagram, None))?;
        Ok(self.engine_of(&answer.security, context))
    }

    fn engine_of(&self, security: &Security, context: &Context) -> Engine {
        let id = security.engine_id.clone();
        let keys = Keys {
            auth: self.hash.local_key(&self.master_keys.auth, &id),
            privacy: self.master_keys.privacy.as_ref().map(|key| self.hash.local_key(key, &id)),
        };
        let mut engine = Engine { id, keys, boots: 0, time: 0, seen: Duration::ZERO };
        engine.set_clock(security, context);
        engine
    }

    fn message_id(&self) -> u32 {
        self.counter as u32 & pdu::MAX_ID
    }

    fn level(&self) -> u8 {
        if self.master_keys.privacy.is_some() { SIGNED | ENCRYPTED } else { SIGNED }
    }

    /// The signed and perhaps encrypted message of a request.
    fn protect(&self, request: &[u8], engine: &Engine, context: &Context) -> Result<Vec<u8>, Error> {
        let elapsed = context.monotonic().saturating_sub(engine.seen).as_secs();
        let mut security = Security {
            engine_id: engine.id.clone(),
            boots: engine.boots,
            time: u32::try_from(u64::from(engine.time) + elapsed)
                .map_err(|_| Error::unavailable("the agent's clock is out of range"))?,
            user: self.user.clone(),
            // The signature covers the message with zeros in its own place.
            signature: vec![0; self.hash.signature_bytes()],
            salt: Vec::new(),
        };
        let mut scoped =
            ber::sequence(&[ber::octets(&engine.id), ber::octets(&self.context_name), request.to_vec()]);
        if let Some(key) = &engine.keys.privacy {
            security.salt = self.counter.to_be_bytes().to_vec();
            let encrypted = self.cipher.encrypt(key, &security.vector(), scoped);
            scoped =
                ber::octets(&encrypted.ok_or_else(|| Error::failed("the key is too short for the cipher"))?);
        }
        let unsigned = self.encode(self.level(), &security, scoped.clone());
        security.signature = self.hash.signature(&engine.keys.auth, &unsigned)?;
        Ok(self.encode(self.level(), &security, scoped))
    }

    fn encode(&self, level: u8, security: &Security, scoped: Vec<u8>) -> Vec<u8> {
        let header = ber::sequence(&[
            ber::integer(self.message_id()),
            ber::integer(MAX_MESSAGE),
            ber::octets(&[level | REPORTABLE]),
            ber::integer(SECURITY_MODEL),
        ]);
        ber::sequence(&[ber::integer(VERSION), header, ber::octets(&security.encode()), scoped])
    }

    /// Returns the answer in a datagram, if the datagram is sound and belongs to the current message. Only a report
    /// may have less protection than the request, because a report gives no value.
    fn accept(&self, datagram: &[u8], keys: Option<&Keys>) -> Option<Answer> {
        let answer = self.decode(datagram, keys)?;
        match answer.pdu.kind {
            pdu::REPORT => Some(answer),
            pdu::RESPONSE if answer.level == self.level() => Some(answer),
            _ => None,
        }
    }

    fn decode(&self, datagram: &[u8], keys: Option<&Keys>) -> Option<Answer> {
        let mut padding = Reader(datagram);
        let mut message = padding.sequence()?;
        let signed = &datagram[..datagram.len() - padding.0.len()];
        let version = message.unsigned()?;
        let mut header = message.sequence()?;
        if version != VERSION || header.unsigned()? != self.message_id() {
            return None;
        }
        let _max_size = header.item()?;
        let level = header.body(ber::OCTETS)?.first()? & (SIGNED | ENCRYPTED);
        let security = Security::decode(message.body(ber::OCTETS)?)?;
        if level != 0 && !self.is_signed(signed, &security.signature, &keys?.auth) {
            return None;
        }
        let plain = if level & ENCRYPTED == 0 {
            message.0.to_vec()
        } else {
            let encrypted = message.body(ber::OCTETS)?.to_vec();
            self.cipher.decrypt(keys?.privacy.as_ref()?, &security.vector(), encrypted)?
        };
        let mut scoped = Reader(&plain).sequence()?;
        let _engine_id = scoped.item()?;
        let _context_name = scoped.item()?;
        Some(Answer { security, level, pdu: Pdu::decode(&mut scoped)? })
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
    fn set_clock(&mut self, security: &Security, context: &Context) {
        self.boots = security.boots;
        self.time = security.time;
        self.seen = context.monotonic();
    }
}

/// The security parameters of a message (RFC 3414, 2.4).
#[derive(Default)]
struct Security {
    engine_id: Vec<u8>,
    boots: u32,
    time: u32,
    user: Vec<u8>,
    signature: Vec<u8>,
    salt: Vec<u8>,
}

impl Security {
    fn encode(&self) -> Vec<u8> {
        ber::sequence(&[
            ber::octets(&self.engine_id),
            ber::integer(self.boots),
            ber::integer(self.time),
            ber::octets(&self.user),
            ber::octets(&self.signature),
            ber::octets(&self.salt),
        ])
    }

    fn decode(bytes: &[u8]) -> Option<Self> {
        let mut fields = Reader(bytes).sequence()?;
        Some(Self {
            engine_id: fields.body(ber::OCTETS)?.to_vec(),
            boots: fields.unsigned()?,
            time: fields.unsigned()?,
            user: fields.body(ber::OCTETS)?.to_vec(),
            signature: fields.body(ber::OCTETS)?.to_vec(),
            salt: fields.body(ber::OCTETS)?.to_vec(),
        })
    }

    /// The initialization vector of the message's cipher (RFC 3826, 3.1.2.1).
    fn vector(&self) -> Vec<u8> {
        [&self.boots.to_be_bytes()[..], &self.time.to_be_bytes(), &self.salt].concat()
    }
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
        _ => format!("the agent refused the request with the report {}", oid::dotted(cause)),
    })
}
