//! Strangers who reach the port for members but are not members.

use std::io::{Read as _, Write as _};
use std::net::{Shutdown, TcpStream};
use std::time::{Duration, Instant};

use inquisitor_tests::server::PATIENCE;
use inquisitor_tests::stranger::{greeted, told};
use rustls::pki_types::PrivateKeyDer;
use rustls::version::{TLS12, TLS13};

use super::Attack;
use super::By::Peer;
use super::host::Host;
use super::requests::held;

pub(crate) const ATTACKS: &[Attack] = &[
    (Peer, "members' port answers requests in the clear", |host| {
        for said in [
            "GET /raft/status HTTP/1.1\r\nHost: x\r\n\r\n",
            "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\u{4}\0\0\0\0\0",
            "\n",
            "stats\r\n",
        ] {
            let told = said_in_the_clear(host, said.as_bytes());
            // At most a TLS alert of seven bytes.
            assert!(told.len() <= 7, "{said:?}: {told:?}");
        }
    }),
    (Peer, "half a handshake is held by hundreds", |host| {
        held(host, &host.peers.to_string(), 500, &[0x16, 3, 1, 2, 0, 1, 0, 1, 0xfc, 3, 3]);
    }),
    (Peer, "a record says that it is larger than any", |host| {
        let record = [&[0x16, 3, 3, 0xff, 0xff, 1, 0xff, 0xff, 0xff][..], &[0; 1 << 20]].concat();
        assert!(said_in_the_clear(host, &record).len() <= 7);
        // A TLS handshake of 16 MiB, in records of the largest allowed size.
        let mut long = Vec::new();
        for part in 0..1024 {
            long.extend([0x16, 3, 3, 0x40, 0]);
            long.extend(if part == 0 { [1, 0xff, 0xff, 0xff] } else { [0; 4] });
            long.extend([0; 0x3ffc]);
        }
        assert!(said_in_the_clear(host, &long).len() <= 7);
    }),
    (Peer, "who takes any certificate is let in without the secret", |host| {
        let mut stream = greeted(host.peers, &TLS13, None).unwrap();
        let preface = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0";
        assert_eq!(told(&mut stream, preface), b"", "no proof came before it");
    }),
    (Peer, "a proof is guessed", |host| {
        for tag in [0, 0xff] {
            let mut stream = greeted(host.peers, &TLS13, None).unwrap();
            // Longer than any valid introduction with its tag.
            assert_eq!(told(&mut stream, &[tag; 4096]), b"");
        }
    }),
    (Peer, "a certificate of one's own making is one of a member", |host| {
        let made = rcgen::generate_simple_self_signed(vec!["only".to_owned()]).unwrap();
        let key = PrivateKeyDer::try_from(made.signing_key.serialize_der()).unwrap();
        let shown = Some((made.cert.der().clone(), key));
        if let Some(mut stream) = greeted(host.peers, &TLS13, shown) {
            assert_eq!(told(&mut stream, &[0; 4096]), b"");
        }
    }),
    (Peer, "an older TLS is spoken, which binds no proof", |host| {
        assert!(greeted(host.peers, &TLS12, None).is_none());
    }),
    (Peer, "those who never prove themselves keep all places", |host| {
        let held: Vec<_> = (0..200).filter_map(|_| greeted(host.peers, &TLS13, None)).collect();
        assert!(held.len() > 100, "the attack is too weak: {}", held.len());
        host.neighbour_is_well();
        // There is still room for others.
        assert!(greeted(host.peers, &TLS13, None).is_some());
    }),
    (Peer, "a proof comes byte by byte, each in time", |host| {
        let mut stream = greeted(host.peers, &TLS13, None).unwrap();
        let began = Instant::now();
        while stream.write_all(&[1]).and_then(|()| stream.flush()).is_ok() {
            assert!(began.elapsed() < Duration::from_secs(15), "it may go on for ever");
            std::thread::sleep(Duration::from_millis(50));
        }
    }),
];

/// Send without TLS. Returns what comes back until the host closes.
fn said_in_the_clear(host: &Host, said: &[u8]) -> Vec<u8> {
    let mut stream = TcpStream::connect(host.peers).unwrap();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    let _ = stream.write_all(said);
    let _ = stream.shutdown(Shutdown::Write);
    let mut answer = Vec::new();
    let _ = stream.read_to_end(&mut answer);
    answer
}
