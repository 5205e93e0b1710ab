//! The binary encoding of OPC UA's types, and their status codes and times.

use std::io::Read;
use std::sync::LazyLock;

use inquisitor_sdk::Error;
use opcua_types::type_loader::{FallbackTypeLoader, binary_decode_to_enc};
use opcua_types::{
    BinaryDecodable, BinaryEncodable, Context, ContextOwned, DateTime, DecodingOptions, DynEncodable,
    EUInformation, EncodingResult, NamespaceMap, NodeId, ObjectId, StatusCode, TypeLoader,
    TypeLoaderCollection,
};

/// The largest message in bytes that the plugin takes.
pub(crate) const MAX_MESSAGE: usize = 4 << 20;
/// The longest array in a message.
const MAX_ARRAY: usize = 20_000;

/// The Unix epoch in OPC UA's ticks, which are 100 ns since the year 1601.
const UNIX_EPOCH_TICKS: i64 = 116_444_736_000_000_000;

/// Knows the one structure that the plugin reads from a variable. The crate's own context knows hundreds, which would
/// make the component several times larger.
struct UnitLoader;

impl TypeLoader for UnitLoader {
    fn load_from_binary(
        &self,
        node_id: &NodeId,
        stream: &mut dyn Read,
        context: &Context<'_>,
        _length: Option<usize>,
    ) -> Option<EncodingResult<Box<dyn DynEncodable>>> {
        if *node_id != ObjectId::EUInformation_Encoding_DefaultBinary {
            return None;
        }
        Some(binary_decode_to_enc::<EUInformation>(stream, context))
    }
}

static CONTEXT: LazyLock<ContextOwned> = LazyLock::new(|| {
    let mut loaders = TypeLoaderCollection::new_empty();
    loaders.add_type_loader(UnitLoader);
    loaders.add_type_loader(FallbackTypeLoader);
    let options = DecodingOptions {
        max_message_size: MAX_MESSAGE,
        max_string_length: MAX_MESSAGE,
        max_byte_string_length: MAX_MESSAGE,
        max_array_length: MAX_ARRAY,
        ..DecodingOptions::default()
    };
    ContextOwned::new(NamespaceMap::new(), loaders, options)
});

pub(crate) fn encode(value: &impl BinaryEncodable) -> Vec<u8> {
    value.encode_to_vec(&CONTEXT.context())
}

/// Decodes a value, and advances `bytes` beyond it.
pub(crate) fn decode<T: BinaryDecodable>(bytes: &mut &[u8]) -> Result<T, Error> {
    T::decode(bytes, &CONTEXT.context()).map_err(|error| damaged(&error.to_string()))
}

pub(crate) fn damaged(how: &str) -> Error {
    Error::unavailable(format!("a message of the server is damaged: {how}"))
}

pub(crate) fn status_name(status: StatusCode) -> &'static str {
    status.sub_code().name()
}

pub(crate) fn date_time(unix_nanoseconds: i64) -> DateTime {
    DateTime::from(unix_nanoseconds / 100 + UNIX_EPOCH_TICKS)
}

/// Returns `None` for the year 1601, which stands for no time, and for other times that no clock shows.
pub(crate) fn unix_nanoseconds(time: DateTime) -> Option<i64> {
    time.ticks().checked_sub(UNIX_EPOCH_TICKS)?.checked_mul(100)
}
