//! Reads properties of a device's objects.

use bacnet_encoding::primitives::decode_application_value;
use bacnet_services::read_property::{ReadPropertyACK, ReadPropertyRequest};
use bacnet_services::rpm::{ReadPropertyMultipleACK, ReadPropertyMultipleRequest};
use bacnet_types::constructed::{PropertyReference, ReadAccessSpecification};
use bacnet_types::enums::{ConfirmedServiceChoice, ErrorCode, ObjectType, PropertyIdentifier};
use bacnet_types::primitives::{ObjectIdentifier, PropertyValue};
use bytes::BytesMut;
use inquisitor_sdk::{Context, Error};

use crate::link::{Link, Refusal};

/// The instance by which most devices understand themselves.
const THIS_DEVICE: u32 = 4_194_303;

/// The value of a property, or why the device gave none.
pub(crate) type Property = Result<PropertyValue, Refusal>;

pub(crate) struct Device {
    link: Link,
    /// The device's own object, if the manifest names it.
    expected: Option<ObjectIdentifier>,
    /// Small devices read only one property for each request.
    reads_several: bool,
}

impl Device {
    pub(crate) fn new(link: Link, expected: Option<ObjectIdentifier>) -> Self {
        Self { link, expected, reads_several: true }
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
                let ack = ReadPropertyACK::decode(result).ok()?;
                // A device that is asked by the wildcard answers with its own instance.
                let is_object = ack.object_identifier == object || object.instance_number() == THIS_DEVICE;
                let is_as_asked =
                    is_object && ack.property_identifier == property && ack.property_array_index == index;
                if is_as_asked { Some(value_in(&ack.property_value)) } else { None }
            })?;
        Ok(answer.flatten())
    }

    /// Reads properties of one object in one request, so that they belong to the same moment. Returns `None` if the
    /// device cannot do that.
    pub(crate) fn read_together<const N: usize>(
        &mut self,
        object: ObjectIdentifier,
        properties: [PropertyIdentifier; N],
        context: &Context,
    ) -> Result<Option<[Property; N]>, Error> {
        if !self.reads_several {
            return Ok(None);
        }
        let references = properties
            .map(|property| PropertyReference { property_identifier: property, property_array_index: None });
        let specification = ReadAccessSpecification {
            object_identifier: object,
            list_of_property_references: references.to_vec(),
        };
        let mut request = BytesMut::new();
        ReadPropertyMultipleRequest { list_of_read_access_specs: vec![specification] }
            .encode(&mut request)
            .map_err(Error::failed)?;
        let service = ConfirmedServiceChoice::READ_PROPERTY_MULTIPLE;
        let answer = self
            .link
            .ask(service, request.freeze(), context, |result| properties_in(result, object, properties))?;
        if let Err(Refusal::Reject(_)) = answer {
            self.reads_several = false;
        }
        // Some devices refuse the whole request if they lack one of its properties.
        Ok(answer.ok())
    }
}

fn properties_in<const N: usize>(
    result: &[u8],
    object: ObjectIdentifier,
    properties: [PropertyIdentifier; N],
) -> Option<[Property; N]> {
    let [result] =
        ReadPropertyMultipleACK::decode(result).ok()?.list_of_read_access_results.try_into().ok()?;
    let answered = result.list_of_results.iter().map(|element| element.property_identifier);
    if result.object_identifier != object || !answered.eq(properties) {
        return None;
    }
    let mut values = Vec::new();
    for element in result.list_of_results {
        values.push(match element.error {
            Some((_, code)) => Err(Refusal::Error(code)),
            None => value_in(&element.property_value?),
        });
    }
    values.try_into().ok()
}

/// Decodes a property that holds exactly one plain value.
fn value_in(bytes: &[u8]) -> Property {
    match decode_application_value(bytes, 0) {
        Ok((value, end)) if end == bytes.len() => Ok(value),
        _ => Err(Refusal::Error(ErrorCode::INVALID_DATA_TYPE)),
    }
}
