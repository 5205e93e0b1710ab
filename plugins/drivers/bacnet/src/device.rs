//! Reads properties of a device's objects.

use bacnet_services::read_property::ReadPropertyRequest;
use bacnet_services::rpm::ReadPropertyMultipleRequest;
use bacnet_types::constructed::{PropertyReference, ReadAccessSpecification};
use bacnet_types::enums::{ConfirmedServiceChoice, ObjectType, PropertyIdentifier};
use bacnet_types::primitives::{ObjectIdentifier, PropertyValue};
use bytes::BytesMut;
use inquisitor_sdk::{Context, Error};

use crate::link::{ATTEMPTS, Link, Refusal};
use crate::properties::{self, ABSENT, Address, Answer, Properties, Property};

/// The instance by which most devices understand themselves.
const THIS_DEVICE: u32 = 4_194_303;

pub(crate) struct Device {
    link: Link,
    /// The device's own object, if the manifest names it.
    expected: Option<ObjectIdentifier>,
    /// Small devices read only one property for each request. `None` until the device has shown its kind.
    reads_several: Option<bool>,
    /// The properties that objects do not have. Some devices refuse a whole request because of one of them.
    absent: Vec<Address>,
}

impl Device {
    pub(crate) fn new(link: Link, expected: Option<ObjectIdentifier>) -> Self {
        Self { link, expected, reads_several: None, absent: Vec::new() }
    }

    /// Checks that the expected device answers, and not another one that has got its address.
    pub(crate) fn check_identity(&mut self, context: &Context) -> Result<(), Error> {
        let Some(expected) = self.expected else { return Ok(()) };
        match self.read(expected, PropertyIdentifier::OBJECT_IDENTIFIER, None, context)? {
            Ok(PropertyValue::ObjectIdentifier(own)) if own == expected => Ok(()),
            _ => Err(Error::failed(format!(
                "the device at this address does not confirm that it is device {}",
                expected.instance_number()
            ))),
        }
    }

    /// Finds the device's own object.
    pub(crate) fn identify(&mut self, context: &Context) -> Result<ObjectIdentifier, Error> {
        if let Some(expected) = self.expected {
            return Ok(expected);
        }
        let wildcard = ObjectIdentifier::new(ObjectType::DEVICE, THIS_DEVICE).map_err(Error::failed)?;
        match self.read(wildcard, PropertyIdentifier::OBJECT_IDENTIFIER, None, context)? {
            Ok(PropertyValue::ObjectIdentifier(own)) => Ok(own),
            _ => self.link.who_is(context).map_err(|_| {
                Error::failed("the device does not tell its instance number; write it as `device`")
            }),
        }
    }

    /// Reads one property, or one element of an array.
    pub(crate) fn read(
        &mut self,
        object: ObjectIdentifier,
        property: PropertyIdentifier,
        index: Option<u32>,
        context: &Context,
    ) -> Result<Property, Error> {
        let mut request = BytesMut::new();
        ReadPropertyRequest {
            object_identifier: object,
            property_identifier: property,
            property_array_index: index,
        }
        .encode(&mut request);
        let answer =
            self.link.ask(ConfirmedServiceChoice::READ_PROPERTY, request.freeze(), context, |result| {
                let answer = properties::single(result)?;
                // A device that is asked by the wildcard answers with its own instance.
                let is_object = answer.address.object == object || object.instance_number() == THIS_DEVICE;
                let is_element = answer.index.is_none() || answer.index == index.map(u64::from);
                if is_object && is_element && answer.address.property == property {
                    Some(answer.value)
                } else {
                    None
                }
            })?;
        Ok(answer.flatten())
    }

    pub(crate) fn reads_several(&self) -> bool {
        self.reads_several != Some(false)
    }

    /// Reads properties in one request, so that they belong to the same moment. If the device cannot do that, they are
    /// read in their order, and an address that occurs twice is read twice.
    pub(crate) fn read_all(&mut self, addresses: &[Address], context: &Context) -> Result<Properties, Error> {
        let mut answers = Vec::new();
        let mut remaining = addresses.to_vec();
        if self.reads_several() {
            let mut wanted = remaining.clone();
            wanted.retain(|address| !self.absent.contains(address));
            if let Some(together) = self.read_together(&wanted, context)? {
                answers = together;
                // A property may appear later, such as the reliability of a probe that has failed.
                remaining.retain(|address| !wanted.contains(address));
            }
        }
        self.absent.retain(|address| !remaining.contains(address));
        for address in remaining {
            if self.absent.contains(&address) {
                continue;
            }
            let value = self.read(address.object, address.property, None, context)?;
            if value == Err(ABSENT) {
                self.absent.push(address);
            }
            answers.push(Answer { address, index: None, value });
        }
        Ok(Properties(answers))
    }

    /// Returns `None` unless one answer has a result for each address.
    fn read_together(
        &mut self,
        addresses: &[Address],
        context: &Context,
    ) -> Result<Option<Vec<Answer>>, Error> {
        let Some(first) = addresses.first() else { return Ok(None) };
        let mut request = BytesMut::new();
        request_for(addresses).encode(&mut request).map_err(Error::failed)?;
        let service = ConfirmedServiceChoice::READ_PROPERTY_MULTIPLE;
        match self.link.ask(service, request.freeze(), context, |result| Some(properties::multiple(result))) {
            Ok(Ok(answers)) => {
                self.reads_several = Some(true);
                if addresses.iter().all(|address| answers.iter().any(|answer| answer.address == *address)) {
                    return Ok(Some(answers));
                }
            }
            Ok(Err(Refusal::Reject(_))) => self.reads_several = Some(false),
            // The device lacks one of the properties, or the answer is too long for it.
            Ok(Err(_)) => {}
            // Some devices ignore a service that they do not know.
            Err(_) if self.reads_several.is_none() && self.answers(*first, context) => {
                self.reads_several = Some(false)
            }
            Err(error) => return Err(error),
        }
        Ok(None)
    }

    /// Whether the device answers a request for one property. It is sent only once, because the device is probably off.
    fn answers(&mut self, address: Address, context: &Context) -> bool {
        self.link.attempts = 1;
        let answer = self.read(address.object, address.property, None, context);
        self.link.attempts = ATTEMPTS;
        answer.is_ok()
    }
}

fn request_for(addresses: &[Address]) -> ReadPropertyMultipleRequest {
    let mut objects: Vec<ReadAccessSpecification> = Vec::new();
    for (place, address) in addresses.iter().enumerate() {
        if addresses[..place].contains(address) {
            continue;
        }
        let reference =
            PropertyReference { property_identifier: address.property, property_array_index: None };
        match objects.iter_mut().find(|known| known.object_identifier == address.object) {
            Some(known) => known.list_of_property_references.push(reference),
            None => objects.push(ReadAccessSpecification {
                object_identifier: address.object,
                list_of_property_references: vec![reference],
            }),
        }
    }
    ReadPropertyMultipleRequest { list_of_read_access_specs: objects }
}
