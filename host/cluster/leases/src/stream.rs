//! Both ends of the stream of an attempt. The stream carries a heartbeat every second, the instrument's
//! messages, and finally the record.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use inquisitor_journal::Answer;
use inquisitor_journal::execution::{InstrumentMessage, Lost, OnMessage};
use inquisitor_peer::{Body, Payload};
use inquisitor_values::json::Json as _;
use tokio::sync::mpsc;
use tokio::time::timeout;

use crate::STEP_LEASE;
use crate::frame::{Frame, Frames, MAX_FRAME_BYTES};

/// How often each side sends a heartbeat.
pub(crate) const BEAT: Duration = Duration::from_secs(1);

/// The maximum number of frames that wait to be sent. When the queue is full, the instrument's messages are
/// dropped, but the record waits for space.
const MAX_WAITING: usize = 64;

/// The executor's end of the stream.
pub struct Sender(mpsc::Sender<Frame>);

/// Opens a stream. Returns the executor's end, and the request body that is sent to the leader.
pub fn open() -> (Sender, Payload) {
    let (frames, waiting) = mpsc::channel(MAX_WAITING);
    let body = futures::stream::unfold(Some(waiting), |waiting| async {
        let mut waiting = waiting?;
        let frame = timeout(BEAT, waiting.recv()).await.unwrap_or(Some(Frame::Beat))?;
        let rest = matches!(frame, Frame::Beat | Frame::Message(_)).then_some(waiting);
        Some((frame.encode().map_err(std::io::Error::other), rest))
    });
    (Sender(frames), Payload::stream(body))
}

impl Sender {
    /// Returns a callback that forwards the instrument's messages while the queue has room. Dropping messages
    /// is harmless, because they are only for people to read.
    pub fn on_message(&self) -> OnMessage {
        let frames = self.0.clone();
        Arc::new(move |said| {
            if let Ok(json) = serde_json::to_vec(&said)
                && json.len() <= MAX_FRAME_BYTES
            {
                let _ = frames.try_send(Frame::Message(json.into()));
            }
        })
    }

    /// Runs the attempt and sends its outcome. The attempt is dropped if the leader closes the stream first.
    pub async fn send(self, attempt: impl Future<Output = Result<Answer, Lost>>) {
        let last = tokio::select! {
            done = attempt => match done.and_then(|answer| encode(&answer)) {
                Ok(answer) => Frame::Record(answer),
                Err(lost) => Frame::Lost(lost.reason),
            },
            () = self.0.closed() => return,
        };
        // Fails only if the stream has ended.
        let _ = self.0.send(last).await;
    }
}

fn encode(answer: &Answer) -> Result<Bytes, Lost> {
    let json = answer.to_json().map_err(|error| Lost::new(error.to_string()))?;
    if json.len() > MAX_FRAME_BYTES {
        let bytes = json.len();
        return Err(Lost::new(format!(
            "its record has {bytes} bytes, where at most {MAX_FRAME_BYTES} go back to the leader"
        )));
    }
    Ok(json.into())
}

/// Reads the stream up to its record. Returns the record and the length of its JSON.
///
/// # Errors
/// If the executor abandons the attempt, stops sending, or sends data that are not valid frames.
pub async fn receive(body: &mut Body, on_message: &OnMessage) -> Result<(Answer, usize), Lost> {
    let malformed =
        |problem: &dyn std::fmt::Display| Lost::new(format!("its answer cannot be read: {problem}"));
    let mut frames = Frames::default();
    loop {
        while let Some(frame) = frames.next().map_err(|problem| malformed(&problem))? {
            match frame {
                Frame::Beat => {}
                Frame::Message(json) => match serde_json::from_slice::<InstrumentMessage>(&json) {
                    Ok(said) => on_message(said),
                    Err(error) => tracing::debug!(%error, "what an instrument said cannot be read"),
                },
                Frame::Record(json) => {
                    return Ok((Answer::from_json(&json).map_err(|error| malformed(&error))?, json.len()));
                }
                Frame::Lost(reason) => return Err(Lost::new(reason)),
            }
        }
        match timeout(STEP_LEASE, body.chunk()).await {
            Ok(Ok(Some(piece))) => frames.push(&piece),
            Ok(Ok(None)) => return Err(Lost::silently("its answer ended without a record")),
            Ok(Err(error)) => return Err(Lost::silently(error.to_string())),
            Err(_) => return Err(Lost::silently(format!("it was silent for {STEP_LEASE:?}"))),
        }
    }
}
