use std::io::{self, Write as _};
use std::net::{TcpListener, TcpStream};
use std::time::Duration;

/// Sends ten frames a second. Every 25th has a peak.
fn send(mut client: TcpStream) -> io::Result<()> {
    for count in (1..=25).cycle() {
        let tenths: u16 = if count == 25 { 4000 } else { 120 };
        let [high, low] = tenths.to_be_bytes();
        client.write_all(&[0xAA, high, low, high.wrapping_add(low)])?;
        std::thread::sleep(Duration::from_millis(100));
    }
    Ok(())
}

fn main() -> io::Result<()> {
    for client in TcpListener::bind("127.0.0.1:5030")?.incoming() {
        std::thread::spawn(|| send(client?));
    }
    Ok(())
}
