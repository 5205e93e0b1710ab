//! A private network for tests with real processes: addresses, names, and links that can be cut.
//!
//! A test that needs one runs itself again in its own namespaces ([`isolated`]): of the network, of mounts and of
//! processes. There it creates a [`Network`]: a bridge, which the test itself is connected to, with places for processes.
//! Each place is a network namespace with one address on the bridge. The machine's own links, names and folders do not
//! change. Nothing can be left over, even if the test is killed: the kernel ends all processes of a namespace when its
//! first process ends, that one ends with its parent, and mounts and links vanish with the last process.
//!
//! Root may always do this; other users only if the system allows user namespaces. It needs `unshare`, `nsenter` and
//! `setpriv` (util-linux), `ip` and `bridge` (iproute2) and `nft` (nftables).
//! A test declares all that as [`Need::Namespaces`].

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fs::File;
use std::io::Write as _;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use crate::Need;

/// Set in processes that run in their own namespaces.
const WITHIN: &str = "INQUISITOR_TESTS_WITHIN";
/// Name of the bridge.
const HUB: &str = "hub";
/// Most places of one network, because the last byte of the address numbers them.
const MOST_PLACES: usize = 250;

/// Whether this process already runs in its own namespaces.
pub fn is_within() -> bool {
    std::env::var_os(WITHIN).is_some()
}

/// A command that runs this program in its own namespaces. The program ends with the thread that starts it.
pub fn within(program: impl AsRef<OsStr>) -> Command {
    let mut command;
    // A user who is not root first becomes root of a user namespace. `--pdeathsig` must come after that, because the
    // kernel resets it when privileges change.
    if is_root() {
        command = Command::new("setpriv");
    } else {
        command = Command::new("unshare");
        command.args(["--user", "--map-root-user", "--", "setpriv"]);
    }
    command
        .args(["--pdeathsig", "KILL", "--"])
        .args(["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc", "--"])
        // The first process of a namespace ignores Ctrl-C by default, and must collect orphans. The shell does both
        // for the program.
        .args(["sh", "-c", "ip link set lo up && \"$@\"; exit $?", "sh"])
        .arg(program)
        .env("PATH", path())
        .env(WITHIN, "1");
    command
}

/// Runs the body of a test in its own namespaces. For that, the test starts itself again by its name, which is
/// `module::name` if it is in a module.
///
/// # Panics
/// If the test failed in its namespaces.
pub fn isolated(test: &str, body: impl FnOnce()) {
    Need::Namespaces.assert_declared();
    if is_within() {
        body();
        return;
    }
    let program = std::env::current_exe().unwrap_or_else(|error| panic!("no path of this test: {error}"));
    let mut again = within(program);
    again.args([test, "--exact", "--nocapture", "--include-ignored"]).stdin(Stdio::null());
    let output = again.output().unwrap_or_else(|error| panic!("cannot run the test again: {error}"));
    let said = String::from_utf8_lossy(&output.stdout);
    let complained = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "within its own network:\n{said}\n{complained}");
    // A name that no test has would pass too.
    assert!(said.contains("1 passed"), "there is no test `{test}`:\n{said}\n{complained}");
}

/// A bridge with places on it. The process that creates it is also on the bridge, as `10.213.0.1`, and reaches every place.
pub struct Network {
    folder: tempfile::TempDir,
    places: Vec<Place>,
    /// Pairs of places: packets from the first to the second are dropped.
    cuts: BTreeSet<(usize, usize)>,
}

struct Place {
    name: String,
    address: Ipv4Addr,
}

impl Network {
    /// Address of the process that creates the network, on its bridge.
    pub const OWN_ADDRESS: Ipv4Addr = Ipv4Addr::new(10, 213, 0, 1);

    /// A network without places. A process can have only one at a time.
    ///
    /// # Panics
    /// If this process has no namespaces of its own (see [`isolated`] and [`within`]), or the bridge cannot be created.
    pub fn new() -> Self {
        assert!(is_within(), "networks are made within namespaces; see `netns::isolated`");
        let folder = tempfile::tempdir().unwrap_or_else(|error| panic!("no temporary folder: {error}"));
        let network = Self { folder, places: Vec::new(), cuts: BTreeSet::new() };
        network.ip(&[
            format!("link add {HUB} type bridge"),
            format!("address add {}/24 dev {HUB}", Self::OWN_ADDRESS),
            format!("link set {HUB} up"),
        ]);
        network
    }

    /// Add a place and return its address. Places do not know any names until [`Network::set_hosts`].
    ///
    /// # Panics
    /// If the name is taken, or the place cannot be created.
    pub fn add(&mut self, name: &str) -> Ipv4Addr {
        let number = self.places.len();
        assert!(number < MOST_PLACES, "a network has at most {MOST_PLACES} places");
        assert!(self.places.iter().all(|place| place.name != name), "there is a place `{name}`");
        let last = u8::try_from(number + 2).unwrap_or(u8::MAX);
        let address = Ipv4Addr::new(10, 213, 0, last);
        self.places.push(Place { name: name.to_owned(), address });
        self.set_hosts(name, "");
        let namespace = self.namespace(number);
        File::create(&namespace).unwrap_or_else(|error| panic!("no file for a namespace: {error}"));
        done(Command::new("unshare").arg(option("--net", &namespace)).arg("true"), "");
        self.ip(&[
            format!("link add port-{number} type veth peer name eth0 netns {}", namespace.display()),
            format!("link set port-{number} master {HUB} up"),
        ]);
        let inside = format!("link set lo up\naddress add {address}/24 dev eth0\nlink set eth0 up\n");
        done(self.enter(number).args(["ip", "-batch", "-"]), &inside);
        address
    }

    /// The address of a place.
    ///
    /// # Panics
    /// If there is no place of this name.
    pub fn address(&self, name: &str) -> Ipv4Addr {
        self.places[self.number(name)].address
    }

    /// Set the content of `/etc/hosts` for processes of this place, after the line for `localhost`. Running processes
    /// see the change too, because the file itself stays the same.
    ///
    /// # Panics
    /// If the file cannot be written.
    pub fn set_hosts(&self, name: &str, lines: &str) {
        let text = format!("127.0.0.1 localhost\n{lines}");
        std::fs::write(self.hosts(self.number(name)), text)
            .unwrap_or_else(|error| panic!("no hosts file for {name}: {error}"));
    }

    /// A command that runs this program at a place. It also has its own mounts. The id of the started process is that
    /// of the program.
    ///
    /// # Panics
    /// If there is no place of this name.
    pub fn command(&self, name: &str, program: impl AsRef<OsStr>) -> Command {
        let number = self.number(name);
        let mut command = self.enter(number);
        command
            .args(["unshare", "--mount", "--", "sh", "-c", "mount --bind \"$0\" /etc/hosts && exec \"$@\""])
            .arg(self.hosts(number))
            .arg(program);
        command
    }

    /// Drop all packets from one place to another. The opposite direction stays open, and so do the links to the
    /// process that created the network. The sender is not told.
    ///
    /// # Panics
    /// If there is no place of that name, or the rules cannot be set.
    pub fn cut(&mut self, from: &str, to: &str) {
        let cut = (self.number(from), self.number(to));
        self.cuts.insert(cut);
        self.apply_cuts();
    }

    /// [`Network::cut`] in both directions between one place and all others. The process that created the network
    /// still reaches it.
    ///
    /// # Panics
    /// If there is no place of that name, or the rules cannot be set.
    pub fn isolate(&mut self, name: &str) {
        let alone = self.number(name);
        for other in (0..self.places.len()).filter(|other| *other != alone) {
            self.cuts.extend([(alone, other), (other, alone)]);
        }
        self.apply_cuts();
    }

    /// Drop all packets from and to a place, including those of the process that created the network. The place does
    /// not notice: its link stays up.
    ///
    /// # Panics
    /// If there is no place of that name, or the state cannot be set.
    pub fn unplug(&mut self, name: &str) {
        self.set_port(self.number(name), "disabled");
    }

    /// Undo [`Network::unplug`] and every cut from or to this place.
    ///
    /// # Panics
    /// If there is no place of that name, or the rules cannot be set.
    pub fn rejoin(&mut self, name: &str) {
        let number = self.number(name);
        self.cuts.retain(|(from, to)| *from != number && *to != number);
        self.apply_cuts();
        self.set_port(number, "forwarding");
    }

    /// Undo every cut and every [`Network::unplug`].
    ///
    /// # Panics
    /// If the rules cannot be set.
    pub fn heal(&mut self) {
        self.cuts.clear();
        self.apply_cuts();
        for number in 0..self.places.len() {
            self.set_port(number, "forwarding");
        }
    }

    fn set_port(&self, number: usize, state: &str) {
        // As a number, because older versions of `bridge` do not know every state by name.
        let code = if state == "disabled" { "0" } else { "3" };
        done(
            Command::new("bridge").args(["link", "set", "dev", &format!("port-{number}"), "state", code]),
            "",
        );
    }

    /// Apply the rules for all cuts at once. Only IP packets are dropped. Places must still find each other's
    /// hardware addresses; otherwise a cut in one direction would soon block both.
    fn apply_cuts(&self) {
        // Naming the table first makes sure that deleting it never fails.
        let mut rules = String::from("table bridge cuts\ndelete table bridge cuts\n");
        if !self.cuts.is_empty() {
            rules.push_str(
                "table bridge cuts {\nchain forward {\ntype filter hook forward priority 0; policy accept;\n",
            );
            for (from, to) in &self.cuts {
                rules.push_str(&format!(
                    "iifname \"port-{from}\" oifname \"port-{to}\" ether type {{ ip, ip6 }} drop\n"
                ));
            }
            rules.push_str("}\n}\n");
        }
        done(Command::new("nft").args(["-f", "-"]), &rules);
    }

    fn number(&self, name: &str) -> usize {
        let number = self.places.iter().position(|place| place.name == name);
        number.unwrap_or_else(|| panic!("there is no place `{name}`"))
    }

    fn enter(&self, number: usize) -> Command {
        let mut command = Command::new("nsenter");
        command.arg(option("--net", &self.namespace(number))).arg("--");
        command
    }

    fn ip(&self, lines: &[String]) {
        done(Command::new("ip").args(["-batch", "-"]), &format!("{}\n", lines.join("\n")));
    }

    fn namespace(&self, number: usize) -> PathBuf {
        self.folder.path().join(format!("namespace-{number}"))
    }

    fn hosts(&self, number: usize) -> PathBuf {
        self.folder.path().join(format!("hosts-{number}"))
    }
}

impl Default for Network {
    fn default() -> Self {
        Self::new()
    }
}

impl Drop for Network {
    fn drop(&mut self) {
        // Clean up for the next network of this process. Anything that is left vanishes with the process.
        let mut commands =
            vec![vec!["ip".to_owned(), "link".to_owned(), "delete".to_owned(), HUB.to_owned()]];
        for number in 0..self.places.len() {
            commands.push(["ip", "link", "delete", &format!("port-{number}")].map(str::to_owned).to_vec());
            commands.push(vec!["umount".to_owned(), self.namespace(number).display().to_string()]);
        }
        commands.push(["nft", "delete", "table", "bridge", "cuts"].map(str::to_owned).to_vec());
        for command in commands {
            let _ = Command::new(&command[0]).args(&command[1..]).stderr(Stdio::null()).status();
        }
    }
}

/// Run a command to its end, with this text as standard input.
fn done(command: &mut Command, input: &str) {
    let shown = format!("{command:?}");
    let mut child = command
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap_or_else(|error| panic!("cannot run {shown}: {error}"));
    // The pipe is closed at the end of this statement, which ends the input.
    let written = child.stdin.take().map(|mut pipe| pipe.write_all(input.as_bytes()));
    let output = child.wait_with_output().unwrap_or_else(|error| panic!("cannot wait for {shown}: {error}"));
    assert!(
        output.status.success() && written.is_none_or(|written| written.is_ok()),
        "{shown} failed ({}):\n{}{input}",
        output.status,
        String::from_utf8_lossy(&output.stderr)
    );
}

fn option(name: &str, path: &Path) -> String {
    format!("{name}={}", path.display())
}

/// The path for programs. Those of the administrator are not on every user's path.
fn path() -> String {
    let path = std::env::var("PATH").unwrap_or_default();
    format!("{path}:/usr/local/sbin:/usr/sbin:/sbin")
}

fn is_root() -> bool {
    // The owner of a process's own folder is its effective user.
    use std::os::unix::fs::MetadataExt as _;
    std::fs::metadata("/proc/self").is_ok_and(|metadata| metadata.uid() == 0)
}
