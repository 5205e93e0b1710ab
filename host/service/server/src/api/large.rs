//! Sends a large response. Such a response occupies a lot of memory until the client has read it.

use axum::body::Body;
use bytes::Bytes;
use futures::{StreamExt as _, stream};
use inquisitor_resources::shares::Share;

/// Returns a body that holds the response slot `turn` until all bytes are sent.
pub(crate) fn body(turn: Share, bytes: Bytes) -> Body {
    // A single frame is enough, because the connection layer splits every response into chunks.
    let whole = stream::unfold((Some(bytes), turn), |(bytes, turn)| async move {
        Some((Ok::<_, !>(bytes?), (None, turn)))
    });
    // Fuse the stream, because the compression layer polls a body again after it has ended.
    Body::from_stream(whole.fuse().boxed())
}

#[cfg(test)]
mod tests {
    use http_body_util::BodyExt as _;
    use inquisitor_resources::shares::Shares;

    use super::*;

    #[tokio::test]
    async fn a_turn_is_kept_until_the_body_is_sent() {
        let slots = Shares::new(1);
        let bytes = Bytes::from(vec![7; 200_000]);
        let mut sent = body(slots.wait(None, 1).await, bytes.clone());
        assert_eq!(slots.taken(), 1);
        assert_eq!((&mut sent).collect().await.unwrap().to_bytes(), bytes);
        assert_eq!(slots.taken(), 0);
        assert!(sent.frame().await.is_none());
    }
}
