//! Converts the identifiers and the values of an agent's objects.

use inquisitor_sdk::{Error, Raw};
use rasn::types::ObjectIdentifier;
use rasn_smi::v2::{ApplicationSyntax, ObjectSyntax, SimpleSyntax};
use rasn_snmp::v2::VarBindValue;

/// The most numbers in an identifier (RFC 2578, 3.5).
const MAX_ARCS: usize = 128;

/// Parses an identifier such as `1.3.6.1.2.1.1.3.0`. `pointer` is its place in the parameters.
pub(crate) fn identifier(text: &str, pointer: &str) -> Result<ObjectIdentifier, Error> {
    let arcs: Result<Vec<u32>, _> = text.trim().trim_start_matches('.').split('.').map(str::parse).collect();
    match arcs {
        Ok(arcs) if matches!(arcs[..], [0..=2, 0..=39, ..]) && arcs.len() <= MAX_ARCS => {
            Ok(below(&arcs, &[]))
        }
        _ => Err(Error::invalid(
            pointer,
            "must be an identifier in numbers, such as 1.3.6.1.2.1.1.3.0; `snmptranslate -On NAME` gives them",
        )),
    }
}

pub(crate) fn below(parent: &[u32], arcs: &[u32]) -> ObjectIdentifier {
    ObjectIdentifier::new_unchecked([parent, arcs].concat().into())
}

pub(crate) fn dotted(arcs: &[u32]) -> String {
    arcs.iter().map(u32::to_string).collect::<Vec<_>>().join(".")
}

pub(crate) fn integer(value: &VarBindValue) -> Option<i64> {
    match value {
        VarBindValue::Value(ObjectSyntax::Simple(SimpleSyntax::Integer(integer))) => integer.try_into().ok(),
        _ => None,
    }
}

pub(crate) fn text(value: &VarBindValue) -> Option<String> {
    match value {
        VarBindValue::Value(ObjectSyntax::Simple(SimpleSyntax::String(bytes))) => {
            Some(String::from_utf8_lossy(bytes).trim_matches(['\0', ' ', '\r', '\n', '\t']).to_owned())
        }
        _ => None,
    }
}

/// The number that a value holds. The error continues a sentence that begins with the value's name.
pub(crate) fn number(value: &VarBindValue) -> Result<Raw, String> {
    if let Some(integer) = integer(value) {
        return Ok(Raw::whole(integer as f64));
    }
    if let Some(text) = text(value) {
        return decimal(&text).ok_or_else(|| format!("is the text {text:.40?}, which is not a number"));
    }
    let no_number = || "is not a number".to_owned();
    match value {
        VarBindValue::Value(ObjectSyntax::ApplicationWide(value)) => match value {
            ApplicationSyntax::Counter(counter) => Ok(Raw::whole(counter.0.into())),
            ApplicationSyntax::BigCounter(counter) => Ok(Raw::whole(counter.0 as f64)),
            ApplicationSyntax::Unsigned(gauge) => Ok(Raw::whole(gauge.0.into())),
            ApplicationSyntax::Ticks(ticks) => Ok(Raw::whole(ticks.0.into())),
            ApplicationSyntax::Arbitrary(opaque) => float(opaque.as_ref()).ok_or_else(no_number),
            ApplicationSyntax::Address(_) => Err(no_number()),
        },
        VarBindValue::NoSuchInstance => {
            Err("is no instance at the agent; a single value ends in .0, and a table's row in its index"
                .to_owned())
        }
        VarBindValue::NoSuchObject | VarBindValue::EndOfMibView => {
            Err("does not exist at the agent, or this login may not see it".to_owned())
        }
        VarBindValue::Value(ObjectSyntax::Simple(_)) | VarBindValue::Unspecified => Err(no_number()),
    }
}

/// SNMP has no type for fractions, so many probes send a text such as `4.5`.
fn decimal(text: &str) -> Option<Raw> {
    let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
    if !fraction.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    let digits = format!("{whole}{fraction}").parse().ok()?;
    Some(Raw::decimal(digits, -i32::try_from(fraction.len()).ok()?))
}

/// The floating-point numbers that Net-SNMP wraps in an opaque value.
fn float(opaque: &[u8]) -> Option<Raw> {
    match opaque {
        [0x9f, 0x78, 4, bytes @ ..] => Some(Raw::Single(f32::from_be_bytes(bytes.try_into().ok()?))),
        [0x9f, 0x79, 8, bytes @ ..] => Some(Raw::Double(f64::from_be_bytes(bytes.try_into().ok()?))),
        _ => None,
    }
}
