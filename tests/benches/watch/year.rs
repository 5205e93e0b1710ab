//! Gives a host a year of readings from ten sensors that were read once a minute.

use std::path::Path;

use inquisitor_codec::archive::{Archive, Provenance};
use inquisitor_conductor::{Conductor, ConductorConfig};
use inquisitor_journal::lineage::{Chunk, ChunkData, LineageChange};
use inquisitor_journal::{Applied, AttemptStore as _, Command, Inquiry, Journal as _};
use inquisitor_model::reading::{Observation, Observed, Series};
use inquisitor_values::{InquiryId, TimeSpan, Timestamp};

/// The id of the inquiry that has the readings.
pub(crate) const ID: &str = "01900000-0000-7000-8000-000000000000";

/// Submits a copy of the inquiry `like` a year ago, and stores a chunk for each day since.
pub(crate) async fn fill(data: &Path, like: &str) {
    let conductor = Conductor::open_existing(ConductorConfig::new(data, "local")).await.unwrap();
    let Inquiry { mut plan, manifest, base_dir, bounds, origin, .. } =
        conductor.inquiry(&InquiryId::new(like)).await.unwrap().unwrap();
    "year".clone_into(&mut plan.manifest_id);
    // Otherwise the host would first close a year of periods.
    plan.monitoring = None;
    let text = String::from_utf8(conductor.blob(&manifest).await.unwrap()).ok();
    let (at, instruments) =
        (Timestamp::now() - TimeSpan::from_days(365), Vec::from_iter(plan.instruments.keys().cloned()));
    let (plan, bounds) = (Box::new(plan), Box::new(bounds));
    let submit = Command::Submit {
        inquiry: ID.into(),
        plan,
        manifest,
        text,
        base_dir,
        bounds,
        origin,
        idempotency_key: None,
        succession: None,
        at,
    };
    assert_eq!(conductor.propose(submit).await.unwrap(), Applied::Done);
    for batch in 0..365 {
        let mut day = Archive::default();
        instruments.iter().for_each(|id| {
            day.add_round(readings(id, at + TimeSpan::from_days(batch)), Provenance::default(), false);
        });
        let bytes = day.encode().unwrap();
        let chunk = Chunk {
            readings: day.readings() as u64,
            bytes: bytes.len() as u64,
            data: ChunkData::DatedBlob(conductor.put_blob(bytes).await.unwrap(), day.span().unwrap()),
        };
        for change in [
            LineageChange::Append { batch, archived: Default::default(), chunk: chunk.clone() },
            LineageChange::Seal { numbers: vec![batch], chunk },
        ] {
            assert_eq!(
                conductor
                    .propose(Command::Lineage { inquiry: ID.into(), change, at: Timestamp::now() })
                    .await
                    .unwrap(),
                Applied::Done
            );
        }
    }
    conductor.shutdown().await;
}

/// One day, with a few milliseconds of jitter and one decimal.
fn readings(instrument: &str, from: Timestamp) -> Observed {
    let reading = |minute: u64| {
        let time = from + TimeSpan::from_mins(minute);
        let noise = time.as_nanos().cast_unsigned().swap_bytes().wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 42;
        (time + TimeSpan::from_nanos(noise), (46 + noise % 8) as f64 / 10.0)
    };
    let (times, values) = (0..1440).map(reading).unzip();
    let series = Series {
        quantity: "temperature".into(),
        unit: "Cel".into(),
        times,
        values,
        uncertainties: vec![0.3 / 3_f64.sqrt()],
        confidence: 1.0,
        attributes: Default::default(),
    };
    Observed {
        instrument: instrument.into(),
        step: format!("execution/{instrument}"),
        time: from + TimeSpan::DAY,
        observation: Observation { readings: Vec::new(), series: vec![series] },
    }
}
