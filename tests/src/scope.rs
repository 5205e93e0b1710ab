//! A simulated oscilloscope, for the test and the benchmark of waveforms.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::{TcpListener, TcpStream};

/// The samples of the scope's waveform.
pub const SAMPLES: usize = 100_000;

/// Starts a scope on loopback, and returns a manifest that reads and judges its waveform.
///
/// The waveform has 16-bit samples that are 0.5 ns apart. It rises evenly from 0 V to 3.2 V in 1,000 samples, so its
/// rise time is 400 ns. Noise and a scale without a short decimal form make it hard to compress, as a real one is.
///
/// # Panics
/// If no port is free.
pub fn manifest() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap_or_else(|error| panic!("cannot listen: {error}"));
    let address = listener.local_addr().unwrap_or_else(|error| panic!("cannot listen: {error}"));
    std::thread::spawn(move || {
        let block = block();
        for connection in listener.incoming().flatten() {
            serve(&connection, &block);
        }
    });
    format!(
        r#"id: edge
instruments:
  - id: scope
    type: scpi
    parameters:
      address: "{address}"
      queries:
        - ask: ":WAV:DATA?"
          quantity: voltage
          unit: V
          accuracy: {{ percent_of_reading: 0.1, absolute: 0.001 }}
          waveform: {{ format: i16, scale: ":WAV:YINC?", sample_interval: ":WAV:XINC?" }}
    capabilities: {{ tcp: ["{address}"] }}
derived:
  - {{ quantity: swing, unit: V, expression: peak_to_peak(voltage) }}
  - {{ quantity: level, unit: V, expression: rms(voltage) }}
  - {{ quantity: edge, unit: s, expression: rise_time(voltage) }}
requirements:
  - {{ quantity: swing, unit: V, min: 3.15, max: 3.3 }}
  - {{ quantity: level, unit: V, min: 2.2, max: 2.3 }}
  - {{ quantity: edge, unit: s, min: 3.8e-7, max: 4.2e-7 }}
"#
    )
}

fn serve(mut connection: &TcpStream, block: &[u8]) {
    for line in BufReader::new(connection).lines().map_while(Result::ok) {
        let answer: &[u8] = match line.as_str() {
            "*IDN?" => b"Example,Scope,1,1.0\n",
            ":WAV:DATA?" => block,
            ":WAV:XINC?" => b"+5.0E-10\n",
            ":WAV:YINC?" => b"+1.2207031E-04\n",
            _ => b"+0,\"No error\"\n",
        };
        if connection.write_all(answer).is_err() {
            return;
        }
    }
}

fn block() -> Vec<u8> {
    let mut block = format!("#8{:08}", 2 * SAMPLES).into_bytes();
    let mut random = 1_u64;
    for index in 0..SAMPLES {
        random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        let noise = (random >> 56) as i16 - 128;
        let level = index.saturating_sub(SAMPLES / 2).min(1000) * 26_214 / 1000;
        block.extend((level as i16 + noise).to_be_bytes());
    }
    block.push(b'\n');
    block
}
