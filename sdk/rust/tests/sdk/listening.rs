//! A listener and the adapter for `std::io` return a device's bytes, however these arrive.

use std::io::{Read as _, Write as _};
use std::time::Duration;

use inquisitor_sdk::testing::{Answer, Bench, json};
use inquisitor_sdk::{About, Context, Error, Instrument, NoParameters, Observation, Reading, Value, tcp};
use rand_chacha::ChaCha8Rng;
use rand_core::{Rng as _, SeedableRng as _};

const SECOND: Duration = Duration::from_secs(1);

/// Logs in through the adapter, and then returns each line as a reading.
struct Lines(tcp::Listener);

impl Instrument for Lines {
    type Parameters = NoParameters;
    type Step = NoParameters;

    fn about() -> About {
        About::new("lines").quantity("line", "1", "A line")
    }

    fn open(_: NoParameters, context: &Context) -> Result<Self, Error> {
        let mut connection = tcp::connect(context, "wire", 2 * SECOND)?;
        connection.as_io().write_all(b"hi")?;
        let mut greeting = [0; 8];
        connection.as_io().read_exact(&mut greeting)?;
        assert_eq!(&greeting, b"name? hi");
        Ok(Self(connection.listen()))
    }

    fn observe(&mut self, _: NoParameters, context: &Context) -> Result<Observation, Error> {
        let mut observation = context.observation();
        for line in self.0.lines()? {
            observation.push(Reading::of("line", line.text()).at(line.time))?;
        }
        Ok(observation)
    }
}

#[test]
fn each_line_but_the_first_is_read_once_with_the_time_of_its_end() {
    for seed in 0..200 {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let mut sent = Answer::from("name? ").then_after(SECOND, "");
        let mut expected = Vec::new();
        let mut second = 1;
        for number in 0..30 {
            let text = format!("line {number}");
            let ending = ["\n", "\r", "\r\n", "\n\n"][random.next_u32() as usize % 4];
            for (position, byte) in text.bytes().chain(ending.bytes()).enumerate() {
                let delay = (random.next_u32() % 20).saturating_sub(16);
                second += i64::from(delay);
                sent = sent.then_after(delay * SECOND, [byte]);
                if position == text.len() {
                    expected.push((Value::Text(text.clone()), second));
                }
            }
        }
        let bench = Bench::<Lines>::new()
            .clock(0)
            .sends("wire", sent.then_closes())
            .tcp("wire", |heard| heard.into());
        let mut session = bench.open().unwrap();
        let mut read = Vec::new();
        while let Ok(observation) = session.observe(json!({})) {
            read.extend(
                observation
                    .readings()
                    .iter()
                    .map(|one| (one.value.clone(), one.time.unwrap() / 1_000_000_000)),
            );
            session.wait(random.next_u32() % 9 * SECOND);
        }
        assert_eq!(read, expected[1..], "seed {seed}");
    }
}
