//! Warns if the polls of the `modbus` instruments on one line cannot fit in their intervals.
//!
//! The time is a lower bound. It leaves out what the manifest does not show, such as the time that a device takes to answer.

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_values::TimeSpan;
use serde::Deserialize;

use super::compiler::Compiler;
use crate::diagnostic::Code;
use crate::plan::Plan;
use crate::show_duration;
use crate::spec::{Manifest, Parity, SerialPort};

/// The seconds of silence that the driver keeps around each request of Modbus RTU.
const SILENCE: f64 = 0.035;
/// The seconds between two instruments at a serial port.
const HANDOVER: f64 = 0.02;
/// The bytes of a request of Modbus RTU, and of its answer without the values.
const FRAMES: u32 = 8 + 5;

/// The parameters of `modbus` that cost time.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Polled {
    registers: Vec<Register>,
    framing: Option<String>,
    pause_after_connect: f64,
    pause_between_requests: f64,
    max_registers: Option<u32>,
    read_gaps: bool,
}

#[derive(Deserialize)]
struct Register {
    at: u16,
    table: Option<String>,
    #[serde(rename = "type")]
    kind: Option<String>,
}

impl Compiler<'_> {
    pub(super) fn warn_of_slow_lines(&mut self, plan: &Plan) {
        let mut lines: BTreeMap<&str, Vec<(TimeSpan, Polled)>> = BTreeMap::new();
        for instrument in plan.instruments.values().filter(|one| one.plugin == "modbus") {
            if let (Some(device), Some(interval)) = (&instrument.named_device, instrument.probe_interval)
                && let Ok(polled) = serde_json::from_value(instrument.parameters.clone().into())
            {
                lines.entry(&device.address).or_default().push((interval, polled));
            }
        }
        if lines.is_empty() {
            return;
        }
        let asked = plan.asked();
        // A site has ports of its own.
        let of_host = if plan.site.is_some() { &[] } else { self.parsed.serial_ports() };
        for (address, polls) in lines {
            let port = asked.serial_devices.iter().chain(of_host).find(|port| port.name == address);
            let is_serial = asked.serial.iter().any(|name| name == address);
            // Returns the seconds in which each instrument is read once, and the share of the time that the line is busy.
            let cost = |all_read_gaps: bool| {
                let mut round = 0.0;
                let mut load = 0.0;
                for (interval, polled) in &polls {
                    let mut seconds = polled.seconds(is_serial, port, polled.read_gaps || all_read_gaps);
                    if is_serial && polls.len() > 1 {
                        seconds += HANDOVER + SILENCE + polled.pause_after_connect;
                    }
                    round += seconds;
                    load += seconds / interval.as_secs_f64();
                }
                (round, load)
            };
            let (round, load) = cost(false);
            if load <= 1.0 {
                continue;
            }
            let speed = port.map(|port| format!(" at {} baud", port.baud)).unwrap_or_default();
            let message = format!(
                "the polls of `{address}` cannot keep their intervals: reading each of its instruments once takes at least {round:.2} s{speed}"
            );
            let enough = show_duration(TimeSpan::from_secs((2.0 * round).ceil() as u64));
            let mut help = format!(
                "the devices also need time to answer, so poll every {enough} or less often, or use a faster line"
            );
            let (with_gaps, _) = cost(true);
            if with_gaps < round {
                help += &format!(
                    "; if reading the registers between the listed ones has no effect, write `read_gaps: true`, which takes {with_gaps:.2} s"
                );
            }
            let at = self.field(&[Manifest::INSTRUMENTS]);
            self.complain(at, "instruments", Code::LineTooSlow, message, Some(help));
        }
    }
}

impl Polled {
    /// Returns the time of the requests of one poll. Without the `port`, the bytes count as taking no time.
    fn seconds(&self, is_serial: bool, port: Option<&SerialPort>, read_gaps: bool) -> f64 {
        let for_a_byte = port.map_or(0.0, |SerialPort { baud, format, .. }| {
            let bits = 1 + format.data_bits + u8::from(format.parity != Parity::None) + format.stop_bits;
            f64::from(bits) / f64::from(*baud)
        });
        let is_rtu = self.framing.as_ref().map_or(is_serial, |framing| framing == "rtu");
        let mut seconds = 0.0;
        for bytes in self.answers(read_gaps) {
            seconds += self.pause_between_requests;
            if is_rtu {
                seconds += SILENCE + f64::from(FRAMES + bytes) * for_a_byte;
            }
        }
        seconds
    }

    /// Returns the bytes of the values in each answer, if the device refuses no request.
    fn answers(&self, read_gaps: bool) -> Vec<u32> {
        let mut tables: BTreeMap<&str, BTreeSet<(u32, u32)>> = BTreeMap::new();
        for Register { at, table, kind } in &self.registers {
            let words = match kind.as_deref() {
                Some("uint32" | "int32" | "float32") => 2,
                Some("uint64" | "int64" | "float64") => 4,
                _ => 1,
            };
            let at = u32::from(*at);
            tables.entry(table.as_deref().unwrap_or("holding")).or_default().insert((at, at + words));
        }
        let mut answers = Vec::new();
        for (table, values) in tables {
            let has_bits = matches!(table, "coil" | "discrete");
            let most = self.max_registers.unwrap_or(u32::MAX).min(if has_bits { 2000 } else { 125 });
            let mut requests: Vec<(u32, u32)> = Vec::new();
            for (at, end) in values {
                match requests.last_mut() {
                    Some((first, last)) if end - *first <= most && (at <= *last || read_gaps) => {
                        *last = end.max(*last);
                    }
                    _ => requests.push((at, end)),
                }
            }
            let bytes = |(first, end): (u32, u32)| {
                if has_bits { (end - first).div_ceil(8) } else { 2 * (end - first) }
            };
            answers.extend(requests.into_iter().map(bytes));
        }
        answers
    }
}
