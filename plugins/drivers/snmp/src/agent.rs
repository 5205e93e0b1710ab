//! Sends requests to an agent, and takes only the answers that belong to them.

use std::time::Duration;

use inquisitor_sdk::{Context, Error, log, udp};

use crate::ber::{self, Reader};
use crate::link::Link;
use crate::objects::{Objects, Value};
use crate::oid::{Oid, dotted};
use crate::parameters::{Parameters, Version};
use crate::pdu::{self, Binding, Pdu};
use crate::usm::Usm;

/// `sysObjectID`, which names the device's maker and model.
pub(crate) const MODEL: [u32; 9] = [1, 3, 6, 1, 2, 1, 1, 2, 0];

/// How often a request is sent.
const ATTEMPTS: u32 = 3;
/// How often a request is sent if another kind of request can take its place.
const TRIAL_ATTEMPTS: u32 = 2;

/// The most objects of one walk, and the most bytes of their texts. They bound its memory.
const MAX_OBJECTS: usize = 20_000;
const MAX_TEXT_BYTES: usize = 4 << 20;

pub(crate) struct Agent {
    link: Link,
    version: Version,
    security: Security,
    /// False once the agent has ignored GetBulk.
    has_bulk: bool,
    last_request: u32,
}

enum Security {
    Community(String),
    User(Box<Usm>),
}

pub(crate) struct Walk {
    pub(crate) objects: Objects,
    /// Why the walk ended before the end of its subtree.
    pub(crate) problem: Option<Error>,
}

impl Agent {
    pub(crate) fn open(parameters: &Parameters, context: &Context) -> Result<Self, Error> {
        let timeout = Duration::try_from_secs_f64(parameters.timeout).map_err(Error::failed)?;
        let socket = udp::open(context, &parameters.address, timeout)?;
        let security = match Usm::new(parameters, context) {
            Some(usm) => Security::User(Box::new(usm)),
            None => Security::Community(parameters.community.as_deref().unwrap_or("public").to_owned()),
        };
        let version = parameters.version()?.unwrap_or(Version::V2c);
        let link = Link::new(socket, timeout_hint(version));
        Ok(Self { link, version, security, has_bulk: true, last_request: udp::first_number(context) })
    }

    /// Tries version 2c and then version 1, and goes on with the version that the agent answers.
    pub(crate) fn find_version(&mut self, context: &Context) -> Result<Version, Error> {
        let names = [MODEL.to_vec()];
        if self.try_asking(pdu::GET, &names, context)?.is_none() {
            self.version = Version::V1;
            self.link.hint = timeout_hint(self.version);
            self.ask(pdu::GET, &names, TRIAL_ATTEMPTS, context)?;
        }
        Ok(self.version)
    }

    /// Reads these objects in one request, unless the agent can answer only fewer at a time.
    pub(crate) fn get(&mut self, names: &[Oid], context: &Context) -> Result<Objects, Error> {
        let mut objects = Objects::default();
        let mut wanted = Vec::new();
        for name in names {
            if !wanted.contains(name) {
                wanted.push(name.clone());
            }
        }
        let mut batch = wanted.len();
        while !wanted.is_empty() {
            batch = batch.min(wanted.len());
            let answer = self.ask(pdu::GET, &wanted[..batch], ATTEMPTS, context)?;
            if answer.status == pdu::NO_ERROR {
                // Small agents answer only the first objects of a request.
                let answered = wanted.drain(..answer.bindings.len().clamp(1, batch));
                if !answered.eq(answer.bindings.iter().map(|binding| &binding.name[..])) {
                    let problem = "the agent answered with other objects than those in the request";
                    return Err(Error::unavailable(problem));
                }
                objects.0.extend(answer.bindings.into_iter().map(|binding| (binding.name, binding.value)));
                continue;
            }
            // One object spoils the whole answer, so ask again without it.
            let position = if batch == 1 { 1 } else { answer.error_index as usize };
            if batch > 1 && (answer.status == pdu::TOO_BIG || !(1..=batch).contains(&position)) {
                batch = 1;
            } else if answer.status == pdu::NO_SUCH_NAME {
                objects.0.insert(wanted.remove(position - 1), Value::NoObject);
            } else {
                objects.0.insert(wanted.remove(position - 1), Value::Refused(answer.refusal()));
            }
        }
        Ok(objects)
    }

    /// The object after `last`, or `None` at the end of the agent's objects.
    pub(crate) fn next(&mut self, last: &[u32], context: &Context) -> Result<Option<Binding>, Error> {
        let answer = self.ask(pdu::GET_NEXT, &[last.to_vec()], ATTEMPTS, context)?;
        match answer.status {
            pdu::NO_ERROR => Ok(answer.bindings.into_iter().find(|next| next.value != Value::EndOfView)),
            pdu::NO_SUCH_NAME => Ok(None),
            _ => Err(Error::failed(format!("the list after {} {}", dotted(last), answer.refusal()))),
        }
    }

    /// Reads the objects below `subtree`. `has_enough` gets their number so far, before each request.
    pub(crate) fn walk(
        &mut self,
        subtree: &[u32],
        context: &Context,
        has_enough: impl FnMut(usize) -> bool,
    ) -> Walk {
        let mut objects = Objects::default();
        let problem = self.walk_into(&mut objects, subtree, context, has_enough).err();
        Walk { objects, problem }
    }

    /// Reads a column to look for a row. If the agent refuses a part of it, the other rows still serve.
    pub(crate) fn column(&mut self, column: &[u32], context: &Context) -> Result<Objects, Error> {
        let walk = self.walk(column, context, |_| false);
        match walk.problem {
            Some(error @ Error::Unavailable { .. }) => return Err(error),
            Some(error) if walk.objects.0.is_empty() => return Err(error),
            Some(error) => log::warn!("{}", error.message()),
            None => {}
        }
        Ok(walk.objects)
    }

    fn walk_into(
        &mut self,
        objects: &mut Objects,
        subtree: &[u32],
        context: &Context,
        mut has_enough: impl FnMut(usize) -> bool,
    ) -> Result<(), Error> {
        let mut last = subtree.to_vec();
        let mut uses_bulk = self.has_bulk && self.version != Version::V1;
        let mut text_bytes = 0;
        while objects.0.len() < MAX_OBJECTS && text_bytes < MAX_TEXT_BYTES && !has_enough(objects.0.len()) {
            let mut bindings = if uses_bulk { self.bulk(&last, context)? } else { Vec::new() };
            if bindings.is_empty() {
                uses_bulk = false;
                let Some(next) = self.next(&last, context)? else { return Ok(()) };
                bindings.push(next);
            }
            for Binding { name, value } in bindings {
                let is_end = value == Value::EndOfView || (value.is_absent() && name == last);
                if is_end || !name.starts_with(subtree) {
                    return Ok(());
                }
                if let Value::Octets(bytes) = &value {
                    text_bytes += bytes.len();
                }
                // Some agents do not sort their rows, so only an object that comes twice shows a circle.
                if objects.0.insert(name.clone(), value).is_some() {
                    return Err(Error::failed(format!(
                        "the agent's list repeats itself at {}",
                        dotted(&name)
                    )));
                }
                last = name;
            }
        }
        Err(Error::failed(format!("the objects after {} were not read", dotted(&last))))
    }

    /// The objects after `last`. There are none if the agent ignores GetBulk, or one object has spoiled the answer.
    fn bulk(&mut self, last: &[u32], context: &Context) -> Result<Vec<Binding>, Error> {
        let answer = self.try_asking(pdu::GET_BULK, &[last.to_vec()], context)?;
        self.has_bulk = answer.is_some();
        match answer {
            Some(answer) if answer.status == pdu::NO_ERROR => Ok(answer.bindings),
            _ => Ok(Vec::new()),
        }
    }

    /// Sends a request that the agent may ignore.
    fn try_asking(&mut self, kind: u8, names: &[Oid], context: &Context) -> Result<Option<Pdu>, Error> {
        match self.ask(kind, names, TRIAL_ATTEMPTS, context) {
            Err(Error::Unavailable { .. }) => Ok(None),
            answer => answer.map(Some),
        }
    }

    fn ask(&mut self, kind: u8, names: &[Oid], attempts: u32, context: &Context) -> Result<Pdu, Error> {
        let id = self.last_request.wrapping_add(1) & pdu::MAX_ID;
        self.last_request = id;
        self.link.socket.set_attempts(attempts);
        let request = pdu::request(kind, id, names);
        let community = match &mut self.security {
            Security::User(usm) => return usm.ask(&mut self.link, &request, context),
            Security::Community(community) => ber::octets(community.as_bytes()),
        };
        let version = ber::integer(if self.version == Version::V1 { 0 } else { 1 });
        self.link.ask(&ber::sequence(&[version, community, request]), |datagram| {
            let mut message = Reader(datagram).sequence()?;
            // Some agents answer with another version or community than they were asked with.
            message.unsigned()?;
            message.body(ber::OCTETS)?;
            let answer = Pdu::decode(&mut message)?;
            if answer.kind == pdu::RESPONSE && answer.id == id { Some(answer) } else { None }
        })
    }
}

fn timeout_hint(version: Version) -> &'static str {
    match version {
        Version::V1 => {
            "an agent also stays silent if the community is wrong; if it has several addresses, use the one \
             from which it answers"
        }
        Version::V2c => {
            "an agent also stays silent if the community is wrong, or if it needs `version: 1`; if it has \
             several addresses, use the one from which it answers"
        }
        Version::V3 => {
            "an agent may also stay silent if the context or the privacy password or protocol is wrong"
        }
    }
}
