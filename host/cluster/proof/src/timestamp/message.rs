//! The messages of RFC 3161. The crate `cms` has the types of their envelope.

use cms::cert::x509::der::asn1::{Any, ObjectIdentifier, OctetString};
use cms::cert::x509::spki::AlgorithmIdentifierOwned;
use cms::content_info::ContentInfo;
use der::{Decode, DecodeValue, FixedTag, Header, Reader, Sequence, Tag};

pub(super) const TST_INFO: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.2.840.113549.1.9.16.1.4");

/// `TimeStampReq`, without its optional fields.
#[derive(Sequence)]
pub(super) struct Query {
    pub(super) version: u8,
    pub(super) imprint: Imprint,
    pub(super) wants_certificate: bool,
}

/// `MessageImprint`: the digest that is stamped.
#[derive(Sequence)]
pub(super) struct Imprint {
    pub(super) algorithm: AlgorithmIdentifierOwned,
    pub(super) digest: OctetString,
}

/// `TimeStampResp` of a request that was granted.
#[derive(Sequence)]
pub(super) struct Answer {
    status: Any,
    pub(super) token: ContentInfo,
}

/// The fields of `TSTInfo` that say what was stamped, and when.
pub(super) struct Statement {
    pub(super) imprint: Imprint,
    /// A `GeneralizedTime`. The type of that name refuses fractions of a second, which many authorities write.
    pub(super) time: Any,
}

impl FixedTag for Statement {
    const TAG: Tag = Tag::Sequence;
}

impl<'a> DecodeValue<'a> for Statement {
    fn decode_value<R: Reader<'a>>(reader: &mut R, header: Header) -> der::Result<Self> {
        reader.read_nested(header.length, |fields| {
            let _version = u8::decode(fields)?;
            let _policy = Any::decode(fields)?;
            let imprint = Imprint::decode(fields)?;
            let _serial_number = Any::decode(fields)?;
            let time = Any::decode(fields)?;
            let _optional_fields = fields.read_slice(fields.remaining_len())?;
            Ok(Self { imprint, time })
        })
    }
}
