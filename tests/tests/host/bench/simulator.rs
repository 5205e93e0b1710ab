//! A simulated supply, and a meter on its output. Both speak SCPI on loopback.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Condvar, Mutex, MutexGuard};
use std::time::Duration;

/// How long a test waits for the bench to reach a state.
const PATIENCE: Duration = Duration::from_secs(120);

/// Serves a SCPI device, and returns its address. `answer` gets each command, and returns `None` for silence.
pub(crate) fn device(answer: impl Fn(&str) -> Option<String> + Send + Sync + 'static) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let answer = Arc::new(answer);
    std::thread::spawn(move || {
        for connection in listener.incoming().flatten() {
            let answer = answer.clone();
            std::thread::spawn(move || serve(&connection, answer.as_ref()));
        }
    });
    address
}

fn serve(mut connection: &TcpStream, answer: &dyn Fn(&str) -> Option<String>) {
    for line in BufReader::new(connection).lines().map_while(Result::ok) {
        let text = match line.trim() {
            "*IDN?" => Some("Example,Device,1,1.0".to_owned()),
            "SYST:ERR?" => Some("+0,\"No error\"".to_owned()),
            "*OPC?" => Some("1".to_owned()),
            command => answer(command),
        };
        if text.is_some_and(|text| connection.write_all(format!("{text}\n").as_bytes()).is_err()) {
            return;
        }
    }
}

#[derive(Debug, Default)]
pub(crate) struct State {
    pub(crate) volts: f64,
    pub(crate) is_on: bool,
    /// The supply's error at some setpoints, as (setpoint, error).
    pub(crate) errors: Vec<(f64, f64)>,
    /// Every command that the supply or the meter has received, in order.
    pub(crate) commands: Vec<String>,
    /// The command with this index in `commands` takes effect, but its device then stays silent until the field is cleared.
    pub(crate) stall_at: Option<usize>,
    /// Whether the connection that stalls is dead for good, so that its later commands never arrive.
    pub(crate) is_stall_final: bool,
}

/// The supply understands `VOLT x`, `OUTP ON`, `OUTP OFF` and `VOLT?`. The meter understands `READ?`.
pub(crate) struct Bench {
    pub(crate) supply: String,
    pub(crate) meter: String,
    shared: Arc<(Mutex<State>, Condvar)>,
}

impl Bench {
    pub(crate) fn new() -> Self {
        let shared = Arc::new((Mutex::default(), Condvar::new()));
        let [supply, meter] =
            [shared.clone(), shared.clone()].map(|shared| device(move |command| handle(&shared, command)));
        Self { supply, meter, shared }
    }

    /// Reads or changes the state.
    pub(crate) fn with<T>(&self, change: impl FnOnce(&mut State) -> T) -> T {
        let result = change(&mut self.shared.0.lock().unwrap());
        self.shared.1.notify_all();
        result
    }

    /// Waits until the state meets a condition.
    pub(crate) fn until(&self, what: &str, condition: impl Fn(&State) -> bool) {
        let state = self.shared.0.lock().unwrap();
        let (state, waited) =
            self.shared.1.wait_timeout_while(state, PATIENCE, |state| !condition(state)).unwrap();
        assert!(!waited.timed_out(), "never {what}: {state:?}");
    }

    /// Returns the section `instruments` of a manifest, with `supply` and `meter`. The meter reads `voltage`.
    pub(crate) fn instruments(&self) -> String {
        let Self { supply, meter, .. } = self;
        format!(
            r#"instruments:
  - {{ id: supply, type: scpi, parameters: {{ address: "{supply}" }}, capabilities: {{ tcp: ["{supply}"] }} }}
  - id: meter
    type: scpi
    parameters: {{ address: "{meter}", queries: [{{ ask: "READ?", quantity: voltage, unit: V, accuracy: 0.001 }}] }}
    capabilities: {{ tcp: ["{meter}"] }}
"#
        )
    }
}

fn handle((state, changed): &(Mutex<State>, Condvar), command: &str) -> Option<String> {
    let mut state: MutexGuard<'_, State> = state.lock().unwrap();
    let index = state.commands.len();
    state.commands.push(command.to_owned());
    if let Some(volts) = command.strip_prefix("VOLT ") {
        state.volts = volts.parse().unwrap();
    }
    if let Some(output) = command.strip_prefix("OUTP ") {
        state.is_on = output == "ON";
    }
    changed.notify_all();
    if state.stall_at == Some(index) && state.is_stall_final {
        drop(state);
        loop {
            std::thread::park();
        }
    }
    let state = changed.wait_while(state, |state| state.stall_at == Some(index)).unwrap();
    let error = state
        .errors
        .iter()
        .find(|(at, _)| at.total_cmp(&state.volts).is_eq())
        .map_or(0.0, |(_, error)| *error);
    match command {
        "VOLT?" => Some(state.volts.to_string()),
        "READ?" if state.is_on => Some((state.volts + error).to_string()),
        "READ?" => Some("0".to_owned()),
        _ => None,
    }
}
