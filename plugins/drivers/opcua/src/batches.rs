//! Splits a request for many nodes into requests that the server takes.

use inquisitor_sdk::Error;
use opcua_types::{
    DataValue, NodeId, ReadRequest, ReadResponse, ReadValueId, StatusCode, TimestampsToReturn,
};

use crate::channel::Answer;
use crate::encoding::damaged;
use crate::session::Session;
use crate::transport::refusal;

/// The statuses by which a server asks for a smaller request.
const TOO_LARGE: [StatusCode; 4] = [
    StatusCode::BadTooManyOperations,
    StatusCode::BadRequestTooLarge,
    StatusCode::BadResponseTooLarge,
    StatusCode::BadEncodingLimitsExceeded,
];

/// Returns a result for each node. `ask` sends one request.
pub(crate) fn ask_for_each<T>(
    session: &mut Session,
    ids: &[NodeId],
    ask: impl Fn(&mut Session, &[NodeId]) -> Result<Answer<Vec<T>>, Error>,
) -> Result<Vec<T>, Error> {
    let mut results = Vec::new();
    while let Some(batch) = ids[results.len()..].chunks(session.max_nodes).next() {
        match ask(session, batch)? {
            Ok(more) if more.len() == batch.len() => results.extend(more),
            // Some servers cut a request at their limit instead of refusing it.
            Ok(more) if (1..batch.len()).contains(&more.len()) => session.max_nodes = more.len(),
            Ok(_) => return Err(damaged("it has another number of values than the request")),
            Err(status) if TOO_LARGE.contains(&status) && batch.len() > 1 => {
                session.max_nodes = batch.len() / 2
            }
            Err(status) => return Err(refusal(status)),
        }
    }
    Ok(results)
}

/// Reads the values of nodes. The server must not answer from a cache.
pub(crate) fn read(session: &mut Session, ids: &[NodeId]) -> Result<Vec<DataValue>, Error> {
    ask_for_each(session, ids, |session, batch| {
        let request = ReadRequest {
            request_header: session.request_header(),
            max_age: 0.0,
            timestamps_to_return: TimestampsToReturn::Both,
            nodes_to_read: Some(batch.iter().cloned().map(ReadValueId::new_value).collect()),
        };
        let answer = session.channel.ask::<ReadResponse>(&request)?;
        Ok(answer.map(|answer| answer.results.unwrap_or_default()))
    })
}
