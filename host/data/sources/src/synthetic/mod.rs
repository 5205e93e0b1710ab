//! Seeded generators of rows. The same parameters and the same seed give the same bytes on every machine and in every
//! version: the algorithms on this page are part of the format, and tests pin their output.
//!
//! **Randomness.** Draws come from ChaCha with 12 rounds, keyed with the 32 bytes of the seed. A `seed`
//! parameter (an integer) is the first 8 bytes of the key in little-endian order and the rest are zero;
//! without it the key is the seed that the inquiry gives. Each purpose has its own random stream, so adding a
//! sensor or a fault does not change any other sensor's or fault's values. A *uniform* draw is the top 53
//! bits of the next 64, times 2^-53. A *normal* draw takes two uniform ones, `u` and `v`:
//! `sqrt(-2 ln(1 - u)) · cos(2π v)` (Box and Muller 1958), with the functions of the `libm` crate, which give
//! the same bits everywhere.
//!
//! **Time.** Moment `i` of `samples` is `start + i · interval`; `start` is 2026-01-01T00:00:00Z unless given.
//! **Sensors.** `sensors` is a number (`sensor-1` …) or a list of names; every moment has a row for each, in order.
//!
//! | generator | parameters (default) | columns |
//! |---|---|---|
//! | `echo` | `prefix` (`echo_`), `count` (1) | `index`, `message`: the prefix followed by the index, from 0 |
//! | `gaussian` | `mean` (0), `stddev` (1), `unit`, `samples` (100), `interval` (1 s), `start` | `time`, `value` |
//! | `temperature_simulator` | `baseline` or `mean` (20), `amplitude` (0), `period` (24 h), `noise` or `stddev` (0.1), `humidity` (50), `humidity_noise` (0.5), `samples` (100), `interval` (1 min), `start`, `sensors` (1), `faults` | `time`, `sensor`, `temperature` in Cel, `humidity` in % |
//! | `random_walk` | `initial` (0), `step` (1), `drift` (0), `min`, `max`, `noise` (0), `shared` (true), `unit`, `samples` (100), `interval` (1 s), `start`, `sensors` (1), `faults` | `time`, `sensor`, `value` |
//!
//! All take `seed`. Each generator's module documents its formula, and the `fault` module documents `faults`.

mod echo;
mod fault;
mod gaussian;
mod generator;
mod random;
mod temperature;
mod timeline;
mod walk;

pub(crate) use self::generator::open;

use async_trait::async_trait;
use inquisitor_manifest::ParameterProblem;
use inquisitor_manifest::spec::Substrate;

use crate::connector::{Connector, Kind, Output, Registration};
use crate::context::{Context, Request, Wanted};
use crate::data::Data;
use crate::failure::{ReadError, unavailable};
use crate::seed::seed;

#[derive(Default)]
struct Synthetic;

inventory::submit!(Registration::of::<Synthetic>());

#[async_trait]
impl Connector for Synthetic {
    fn kind() -> Kind {
        Kind::Synthetic
    }

    fn check(source: &Substrate) -> Result<(), Vec<ParameterProblem>> {
        generator::check(name(source), source.parameters())
    }

    async fn read(&self, context: &mut Context<'_>) -> Result<Output, ReadError> {
        let Request { inquiry, source, wanted, .. } = context.request;
        let round = match wanted {
            Wanted::Rows(round) => round,
            Wanted::Access => 0,
        };
        let seed = seed(&inquiry.plan.manifest_digest, "", "substrate", round);
        let rows = open(name(source), &context.parameters()?, seed).map_err(unavailable)?;
        Ok(Output::Parsed(Data::new(rows)))
    }
}

fn name(source: &Substrate) -> &str {
    if let Substrate::Synthetic { generator, .. } = source { generator } else { "" }
}
