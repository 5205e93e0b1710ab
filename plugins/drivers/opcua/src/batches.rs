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
        results.extend(ask_once(session, batch, &ask)?.unwrap_or_default());
    }
    Ok(results)
}

/// Sends one request. Returns `None` if that was too large, and then lowers the session's limit.
fn ask_once<T>(
    session: &mut Session,
    batch: &[NodeId],
    ask: impl Fn(&mut Session, &[NodeId]) -> Result<Answer<Vec<T>>, Error>,
) -> Result<Option<Vec<T>>, Error> {
    match ask(session, batch)? {
        Ok(results) if results.len() == batch.len() => return Ok(Some(results)),
        // Some servers cut a request at their limit instead of refusing it.
        Ok(results) if (1..batch.len()).contains(&results.len()) => session.max_nodes = results.len(),
        Ok(_) => return Err(damaged("it has another number of values than the request")),
        Err(status) if TOO_LARGE.contains(&status) && batch.len() > 1 => session.max_nodes = batch.len() / 2,
        Err(status) => return Err(refusal(status)),
    }
    Ok(None)
}

/// Reads the values of nodes.
pub(crate) fn read(session: &mut Session, ids: &[NodeId]) -> Result<Vec<DataValue>, Error> {
    ask_for_each(session, ids, request_values)
}

/// Like [`read`], in one request. Returns `None` if that was too large, and then lowers the session's limit.
pub(crate) fn read_at_once(session: &mut Session, ids: &[NodeId]) -> Result<Option<Vec<DataValue>>, Error> {
    ask_once(session, ids, request_values)
}

/// The server must not answer from a cache.
fn request_values(session: &mut Session, ids: &[NodeId]) -> Result<Answer<Vec<DataValue>>, Error> {
    let request = ReadRequest {
        request_header: session.request_header(),
        max_age: 0.0,
        timestamps_to_return: TimestampsToReturn::Both,
        nodes_to_read: Some(ids.iter().cloned().map(ReadValueId::new_value).collect()),
    };
    let answer = session.channel.ask::<ReadResponse>(&request)?;
    Ok(answer.map(|answer| answer.results.unwrap_or_default()))
}
