//! The accept loop.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use axum::Router;
use inquisitor_app::config::ServerConfig;
use inquisitor_peer::Tunnel;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{mpsc, watch};
use tokio_io_timeout::TimeoutWriter;
use tokio_util::io::InspectReader;
use tokio_util::task::TaskTracker;

use super::activity::Activity;
use super::connection;
use super::reset::ResetIfCut;
use super::slots::{Slot, Slots};
use super::tls::Tls;
use super::turns::ReadInTurns;
use crate::error::ServerError;

/// How long a write may wait for the client. Without this limit, a client that never reads would hold its
/// connection for ever.
const WRITE_TIMEOUT: Duration = Duration::from_secs(60);
/// How long the loop waits after it could not accept a connection, for example because the process has no file descriptors
/// left.
const BACKOFF: Duration = Duration::from_millis(100);

/// A listening socket, with the settings for serving its connections.
pub(crate) struct Listening {
    listener: TcpListener,
    /// The bound address. If port 0 was requested, this has the port that the system chose.
    pub(crate) address: SocketAddr,
    pub(crate) tls: Option<Arc<Tls>>,
    connections: usize,
    header_timeout: Duration,
}

/// Binds the HTTP socket, and loads the TLS files if there are any.
///
/// # Errors
/// When the address cannot be listened on, or the files for TLS cannot be used.
pub(crate) async fn bind(config: &ServerConfig) -> Result<Listening, ServerError> {
    let tls = match &config.tls {
        Some(files) => Some(Arc::new(Tls::load(files.clone()).await?)),
        None => None,
    };
    let files = inquisitor_os::process::open_files();
    let connections = config.max_connections.min(files / 4);
    if connections < config.max_connections {
        tracing::warn!(
            files,
            connections,
            "the system lets this host open few files, so it takes fewer connections; raise `nofile`"
        );
    }
    let failed = |source| ServerError::Listen { address: config.http_listen, source };
    let listener = inquisitor_peer::listen(config.http_listen).map_err(failed)?;
    let address = listener.local_addr().map_err(failed)?;
    let scheme = if tls.is_some() { "https" } else { "http" };
    tracing::info!(%address, "listening on {scheme}://{address}");
    Ok(Listening { listener, address, tls, connections, header_timeout: config.header_timeout })
}

/// A new connection.
enum Accepted {
    Client(TcpStream),
    Worker(Box<Tunnel>),
}

/// Accepts client connections and worker tunnels, and serves them until `stop` becomes true. Then closes the
/// socket and waits for requests in progress. Dropping the future ends the connections at once.
pub(crate) async fn run(
    listening: Listening,
    mut tunnels: mpsc::Receiver<Tunnel>,
    router: Router,
    mut stop: watch::Receiver<bool>,
) {
    let Listening { listener, tls, connections, header_timeout, .. } = listening;
    let slots = Arc::new(Slots::new(connections, header_timeout, router));
    let tasks = TaskTracker::new();
    let ended = tokio_util::sync::CancellationToken::new();
    let _ends_with_this = ended.clone().drop_guard();
    while !*stop.borrow() {
        let (from, accepted) = tokio::select! {
            (stream, from) = accept(&listener) => (from, Accepted::Client(stream)),
            Some(tunnel) = tunnels.recv() => (tunnel.from, Accepted::Worker(Box::new(tunnel))),
            _ = stop.changed() => continue,
        };
        let slots = slots.clone();
        let tls = tls.clone();
        let stop = stop.clone();
        let ended = ended.clone();
        tasks.spawn(async move {
            let slot = slots.slot(from).await;
            tokio::select! {
                () = slot.bounds.holder.turns.drive(Box::pin(serve(accepted, tls.as_deref(), &slot, stop))) => {}
                () = slot.bounds.holder.taken_away.cancelled() => {}
                () = ended.cancelled() => {}
            }
        });
    }
    drop((listener, tunnels));
    tasks.close();
    tasks.wait().await;
}

/// Accepts the next connection, and returns it with the client's IP address.
async fn accept(listener: &TcpListener) -> (TcpStream, IpAddr) {
    let mut told = false;
    loop {
        match listener.accept().await {
            Ok((stream, from)) => return (stream, from.ip()),
            // The client disconnected before it was accepted. The listener itself is fine.
            Err(error) if is_of_connection(&error) => {}
            Err(error) => {
                if !told {
                    tracing::error!(%error, "no connection can be accepted; trying again");
                    told = true;
                }
                tokio::time::sleep(BACKOFF).await;
            }
        }
    }
}

fn is_of_connection(error: &std::io::Error) -> bool {
    use std::io::ErrorKind::{ConnectionAborted, ConnectionRefused, ConnectionReset};
    matches!(error.kind(), ConnectionAborted | ConnectionRefused | ConnectionReset)
}

async fn serve(accepted: Accepted, tls: Option<&Tls>, slot: &Slot, stop: watch::Receiver<bool>) {
    let router = slot.router.clone();
    let bounds = &slot.bounds;
    let activity = Arc::new(Activity::default());
    let stream = match accepted {
        Accepted::Client(stream) => stream,
        Accepted::Worker(tunnel) => {
            bounds.holder.is_tunnel.store(true, Ordering::Relaxed);
            return connection::serve(
                watched(tunnel.stream, activity.clone()),
                activity,
                router,
                bounds,
                stop,
            )
            .await;
        }
    };
    // Disable Nagle's algorithm, because responses are small and clients wait for them.
    if let Err(error) = stream.set_nodelay(true) {
        tracing::debug!(%error, "TCP_NODELAY cannot be set");
    }
    let (reading, writing) = stream.into_split();
    let writing = ResetIfCut::new(writing, activity.clone());
    let stream = tokio::io::join(ReadInTurns(reading, bounds.holder.turns.clone()), writing);
    let stream = watched(stream, activity.clone());
    let Some(tls) = tls else { return connection::serve(stream, activity, router, bounds, stop).await };
    match tokio::time::timeout(bounds.header_timeout, tls.accept(stream)).await {
        Ok(Ok(stream)) => connection::serve(stream, activity, router, bounds, stop).await,
        Ok(Err(error)) => tracing::debug!(%error, "a TLS handshake failed"),
        Err(_) => tracing::debug!("a TLS handshake did not come to its end in time"),
    }
}

/// Wraps the stream with a write timeout, and notifies `activity` whenever the client sends bytes.
fn watched(
    stream: impl AsyncRead + AsyncWrite,
    activity: Arc<Activity>,
) -> impl AsyncRead + AsyncWrite + Unpin {
    let mut stream = TimeoutWriter::new(stream);
    stream.set_timeout(Some(WRITE_TIMEOUT));
    InspectReader::new(Box::pin(stream), move |bytes| {
        if !bytes.is_empty() {
            activity.read();
        }
    })
}

#[cfg(test)]
mod tests {
    use axum::body::Body;
    use futures::{StreamExt as _, stream};
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::sync::Notify;

    use super::*;

    /// Reads a streamed response over HTTP/1.0. Its `last` part follows when the client has got the first byte.
    async fn read_stream(last: Result<&'static str, &'static str>) -> std::io::Result<String> {
        let has_begun = Arc::new(Notify::new());
        let begun = has_begun.clone();
        let router = Router::new().fallback(move || async move {
            let last = async move {
                begun.notified().await;
                last
            };
            Body::from_stream(stream::iter([Ok("first ")]).chain(stream::once(last)))
        });
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let address = listener.local_addr()?;
        let listening =
            Listening { listener, address, tls: None, connections: 64, header_timeout: WRITE_TIMEOUT };
        let (_stopper, stop) = watch::channel(false);
        tokio::spawn(run(listening, mpsc::channel(1).1, router, stop));

        let mut client = TcpStream::connect(address).await?;
        client.write_all(b"GET / HTTP/1.0\r\n\r\n").await?;
        client.read_u8().await?;
        has_begun.notify_one();
        let mut text = String::new();
        client.read_to_string(&mut text).await?;
        Ok(text)
    }

    #[tokio::test]
    async fn a_client_of_http_1_0_can_tell_a_whole_response_from_half_of_one() {
        assert!(read_stream(Ok("last")).await.unwrap().ends_with("first last"));
        let cut = read_stream(Err("the disk has failed")).await;
        assert_eq!(cut.unwrap_err().kind(), std::io::ErrorKind::ConnectionReset);
    }

    #[tokio::test(start_paused = true)]
    async fn a_client_that_reads_nothing_is_given_up() {
        let (ours, _theirs) = tokio::io::duplex(16);
        let began = tokio::time::Instant::now();
        let error = watched(ours, Arc::default()).write_all(&[0; 64]).await.unwrap_err();
        assert_eq!((error.kind(), began.elapsed()), (std::io::ErrorKind::TimedOut, WRITE_TIMEOUT));
    }
}
