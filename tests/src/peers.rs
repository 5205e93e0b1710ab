//! Third-party programs that tests and benchmarks run beside the host.
#![allow(clippy::unwrap_used, reason = "a test ends there")]

use std::fs::File;
use std::net::{TcpListener, TcpStream};
use std::os::unix::fs::PermissionsExt as _;
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::Mutex;

use crate::Need;
use crate::polling::until;

/// A running program. It ends with the test.
pub struct Peer(Child);

impl Drop for Peer {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Start a program without input and output.
///
/// # Panics
/// If it cannot be run.
pub fn start(command: &mut Command) -> Peer {
    let started = command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).spawn();
    Peer(started.unwrap_or_else(|error| panic!("cannot run {command:?}: {error}")))
}

/// Reserves a port until the test's process ends, for programs that cannot choose a free port themselves.
///
/// A program may take seconds to bind its port. So the port lies below the range from which Linux serves a bind to port 0,
/// and a lock file keeps other tests from choosing it.
///
/// # Panics
/// If there is none.
pub fn free_port() -> u16 {
    static LOCKS: Mutex<Vec<File>> = Mutex::new(Vec::new());
    let folder = crate::target().join("tmp/ports");
    std::fs::create_dir_all(&folder).unwrap();
    // Each process begins elsewhere, so that a port is seldom used again while its last connections linger.
    let ports = 20_000_u16..26_000;
    let first = std::process::id() as usize * 16 % ports.len();
    for port in ports.clone().skip(first).chain(ports) {
        let lock = File::create(folder.join(port.to_string())).unwrap();
        if lock.try_lock().is_ok() && TcpListener::bind(("127.0.0.1", port)).is_ok() {
            LOCKS.lock().unwrap().push(lock);
            return port;
        }
    }
    panic!("no free port")
}

/// Wait until a program listens on this port.
///
/// # Panics
/// If none does in time.
pub fn wait_for(port: u16) {
    until(&format!("a listener on port {port}"), || TcpStream::connect(("127.0.0.1", port)).is_ok());
}

/// Start a PostgreSQL server and run these statements. Its user `reader` has the password `hunter22`.
///
/// # Panics
/// If it does not start, or refuses a statement.
pub fn postgres(folder: &Path, statements: &str) -> (Peer, u16) {
    Need::PostgreSql.assert_declared();
    let versions = std::fs::read_dir("/usr/lib/postgresql").unwrap().flatten();
    let programs = versions.map(|version| version.path().join("bin")).find(|bin| bin.is_dir()).unwrap();
    // PostgreSQL refuses to run as root.
    const NOBODY: u32 = 65534;
    let is_root = rustix::process::geteuid().is_root();
    let program = |name: &str| {
        let mut command = Command::new(programs.join(name));
        if is_root {
            command.uid(NOBODY).gid(NOBODY);
        }
        command.current_dir("/");
        command
    };
    let data = folder.join("data");
    std::fs::create_dir(&data).unwrap();
    std::fs::set_permissions(folder, std::fs::Permissions::from_mode(0o755)).unwrap();
    std::fs::write(folder.join("password"), "hunter22").unwrap();
    if is_root {
        std::os::unix::fs::chown(&data, Some(NOBODY), Some(NOBODY)).unwrap();
    }
    let made = program("initdb")
        .args(["--username", "reader", "--auth", "scram-sha-256", "--no-sync", "--pwfile"])
        .arg(folder.join("password"))
        .arg(&data)
        .output()
        .unwrap();
    assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stderr));
    let port = free_port();
    let options = ["-h", "127.0.0.1", "-p", &port.to_string(), "-c", "unix_socket_directories=", "-F", "-D"];
    let server = start(program("postgres").args(options).arg(&data));
    let asks = ["-q", "-h", "127.0.0.1", "-p", &port.to_string()];
    until("the database", || {
        Command::new(programs.join("pg_isready")).args(asks).status().unwrap().success()
    });
    let filled = Command::new(programs.join("psql"))
        .env("PGPASSWORD", "hunter22")
        .args(["-h", "127.0.0.1", "-p", &port.to_string(), "-U", "reader"])
        .args(["-v", "ON_ERROR_STOP=1", "postgres", "-c"])
        .arg(statements)
        .output()
        .unwrap();
    assert!(filled.status.success(), "{}", String::from_utf8_lossy(&filled.stderr));
    (server, port)
}
