//! A network between members that can be cut or slowed down: each member reaches each other member through a
//! separate proxy.

use std::collections::HashMap;
use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use inquisitor_conductor::{Address, Resolver, Resolving};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::tcp::{ReadHalf, WriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

/// The state of the route from one member to another: whether it is open, how often its connections were
/// broken, and how fast each of them is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Way {
    is_open: bool,
    breaks: u64,
    bytes_per_second: Option<u32>,
}

#[derive(Default)]
struct State {
    /// The addresses on which the members actually listen, behind the proxies.
    members: HashMap<String, SocketAddr>,
    /// The address and route state of each proxy, keyed by the member that connects and the member that it
    /// leads to.
    proxies: HashMap<(String, String), (SocketAddr, watch::Sender<Way>)>,
}

#[derive(Clone, Default)]
pub(crate) struct Net(Arc<Mutex<State>>);

impl Net {
    /// Returns a resolver that resolves the other members' names to the proxies of the member `from`.
    pub(crate) fn resolver(&self, from: &str) -> Arc<dyn Resolver> {
        Arc::new(From { net: self.clone(), from: from.to_owned() })
    }

    pub(crate) fn listens(&self, name: &str, address: SocketAddr) {
        self.0.lock().unwrap().members.insert(name.to_owned(), address);
    }

    pub(crate) fn is_gone(&self, name: &str) {
        self.0.lock().unwrap().members.remove(name);
    }

    /// Cuts the routes between `name` and each of `others` if `is_cut` is set, and restores them otherwise.
    pub(crate) fn isolate(&self, name: &str, others: &[&str], is_cut: bool) {
        for other in others.iter().filter(|other| **other != name) {
            for (from, to) in [(name, *other), (other, name)] {
                self.way(from, to).send_modify(|way| way.is_open = !is_cut);
            }
        }
    }

    /// Breaks off all existing connections, in both directions.
    pub(crate) fn break_connections(&self, one: &str, other: &str) {
        for (from, to) in [(one, other), (other, one)] {
            self.way(from, to).send_modify(|way| way.breaks += 1);
        }
    }

    /// Limits the speed of each connection between these members. Existing connections break off.
    pub(crate) fn slow_down(&self, members: &[&str], bytes_per_second: u32) {
        for from in members {
            for to in members.iter().filter(|to| *to != from) {
                self.way(from, to).send_modify(|way| way.bytes_per_second = Some(bytes_per_second));
            }
        }
    }

    /// Returns the address of the proxy through which `from` reaches `to`.
    pub(crate) fn address(&self, from: &str, to: &str) -> SocketAddr {
        self.proxy(from, to).0
    }

    fn way(&self, from: &str, to: &str) -> watch::Sender<Way> {
        self.proxy(from, to).1
    }

    fn proxy(&self, from: &str, to: &str) -> (SocketAddr, watch::Sender<Way>) {
        let mut state = self.0.lock().unwrap();
        let key = (from.to_owned(), to.to_owned());
        if let Some(proxy) = state.proxies.get(&key) {
            return proxy.clone();
        }
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        listener.set_nonblocking(true).unwrap();
        let address = listener.local_addr().unwrap();
        let way = watch::Sender::new(Way { is_open: true, breaks: 0, bytes_per_second: None });
        state.proxies.insert(key, (address, way.clone()));
        let (net, to, ways) = (self.clone(), to.to_owned(), way.clone());
        tokio::spawn(async move {
            let listener = TcpListener::from_std(listener).unwrap();
            while let Ok((stream, _)) = listener.accept().await {
                let member = net.0.lock().unwrap().members.get(&to).copied();
                let way = ways.subscribe();
                if let Some(member) = member.filter(|_| way.borrow().is_open) {
                    tokio::spawn(carry(stream, member, way));
                }
            }
        });
        (address, way)
    }
}

/// Copies bytes in both directions until either side closes or the route's state changes.
async fn carry(mut from: TcpStream, member: SocketAddr, mut way: watch::Receiver<Way>) {
    let begun = *way.borrow_and_update();
    let Ok(mut to) = TcpStream::connect(member).await else { return };
    let _ = (from.set_nodelay(true), to.set_nodelay(true));
    let (requests, to_caller) = from.split();
    let (replies, to_member) = to.split();
    let copied = futures::future::try_join(
        copy(requests, to_member, begun.bytes_per_second),
        copy(replies, to_caller, begun.bytes_per_second),
    );
    tokio::select! {
        _ = copied => {}
        _ = way.wait_for(|way| *way != begun) => {}
    }
}

async fn copy(
    mut from: ReadHalf<'_>,
    mut to: WriteHalf<'_>,
    bytes_per_second: Option<u32>,
) -> io::Result<()> {
    let mut buffer = vec![0; 64 << 10];
    loop {
        let count = from.read(&mut buffer).await?;
        if count == 0 {
            return to.shutdown().await;
        }
        if let Some(bytes_per_second) = bytes_per_second {
            tokio::time::sleep(Duration::from_secs(count as u64) / bytes_per_second).await;
        }
        to.write_all(&buffer[..count]).await?;
    }
}

struct From {
    net: Net,
    from: String,
}

impl Resolver for From {
    fn resolve<'a>(&'a self, address: &'a Address) -> Resolving<'a> {
        Box::pin(async move {
            let to = address.host().strip_suffix(".test");
            let to = to.ok_or_else(|| io::Error::other("no host of the tests"))?;
            Ok(vec![self.net.proxy(&self.from, to).0])
        })
    }
}
