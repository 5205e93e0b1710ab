use std::collections::BTreeSet;

use inquisitor_codec::archive::{Archive, Provenance};
use inquisitor_codec::seal::{self, Windows};
use inquisitor_conductor::ConductorConfig;
use inquisitor_journal::lineage::ChunkData;
use inquisitor_ledger::{Signer, VerifierKey};
use inquisitor_model::reading::{Observation, Observed, Series};
use inquisitor_policy::{Bounds, Origin};
use inquisitor_values::Digest;
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use super::*;
use crate::protocol::{Content, Holding, Holdings};

const WATCHES: [&str; 2] = ["fridge", "door"];

/// A site whose readings count up from 1, so that each can be traced.
struct Site {
    _folder: tempfile::TempDir,
    conductor: Arc<Conductor>,
    log: SiteLog,
    max_bytes: u64,
    /// The true time, which is the centre's.
    now: Timestamp,
    /// The nanoseconds by which the site's calendar is ahead.
    ahead: i64,
    /// The watch and the true time of each reading.
    taken: Vec<(&'static str, Timestamp)>,
}

#[derive(Clone, Default)]
struct Centre {
    holdings: Holdings,
    rounds: Vec<(String, Round)>,
    deletions: Vec<(String, Deletion, Timestamp)>,
    seals: Vec<(String, Timestamp, String)>,
}

fn signer() -> Signer {
    Signer::key_text(&[7; 32]).parse().unwrap()
}

impl Site {
    async fn new(max_bytes: u64, ahead: i64) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let conductor =
            Arc::new(Conductor::open(ConductorConfig::new(folder.path().join("data"), "a")).await.unwrap());
        for watch in WATCHES {
            let mut plan = inquisitor_testing::plan(", probeInterval: 10s", "");
            plan.manifest_id = watch.to_owned();
            plan.tags = vec!["revision".to_owned()];
            plan.instruments.clear();
            let submit = Command::Submit {
                inquiry: InquiryId::new(watch),
                plan: Box::new(plan),
                manifest: Digest::of(watch),
                text: Some(watch.to_owned()),
                base_dir: None,
                bounds: Box::new(Bounds::of_host()),
                origin: Origin::Declared { file: watch.to_owned() },
                idempotency_key: None,
                succession: None,
                at: Timestamp::now(),
            };
            commit(&conductor, submit).await.unwrap();
        }
        let now = Timestamp::from_secs(1_800_000_000);
        let log = SiteLog::open(conductor.clone(), max_bytes, now.shifted(ahead)).await.unwrap();
        let mut site = Self { _folder: folder, conductor, log, max_bytes, now, ahead, taken: Vec::new() };
        site.log.measure(now, TimeSpan::ZERO);
        site
    }

    async fn wait(&mut self, span: TimeSpan) {
        self.now += span;
        self.log.follow_to(self.now.shifted(self.ahead), span).await.unwrap();
    }

    async fn restart(&mut self) {
        self.log.follow_to(self.now.shifted(self.ahead), TimeSpan::ZERO).await.unwrap();
        self.now += TimeSpan::from_secs(20);
        self.log = SiteLog::open(self.conductor.clone(), self.max_bytes, self.now.shifted(self.ahead))
            .await
            .unwrap();
    }

    /// Appends a block with one round for each number of rows.
    async fn read(&mut self, watch: &'static str, rows: &[usize]) {
        let mut block = Block::default();
        let time = self.now.shifted(self.ahead);
        for (sensor, count) in rows.iter().enumerate() {
            let first = self.taken.len();
            self.taken.resize(first + count, (watch, self.now));
            let series = Series {
                quantity: "temperature".to_owned(),
                unit: "Cel".to_owned(),
                times: vec![time; *count],
                // The fraction keeps the values from compressing to nothing.
                values: (first..first + count)
                    .map(|number| number as f64 + (number as f64).sin().abs() / 2.0)
                    .collect(),
                uncertainties: Vec::new(),
                confidence: 1.0,
                attributes: BTreeMap::new(),
            };
            let observation = Observation { readings: Vec::new(), series: vec![series] };
            let observed = Observed {
                instrument: format!("s{sensor}").into(),
                step: format!("s{sensor}"),
                time,
                observation,
            };
            block.rounds.push(Round::of(observed));
        }
        let readings = block.readings() as u64;
        let bytes = block.encode().unwrap();
        let chunk =
            Chunk { readings, bytes: bytes.len() as u64, data: ChunkData::DatedInline(bytes, (time, time)) };
        commit(
            &self.conductor,
            Command::Append { inquiry: InquiryId::new(watch), block: Some(chunk), calls: Vec::new() },
        )
        .await
        .unwrap();
        self.wait(TimeSpan::ZERO).await;
    }

    /// Returns whether that was all.
    async fn deliver(&mut self, centre: &mut Centre, max_bytes: usize) -> bool {
        self.log.measure(self.now, TimeSpan::ZERO);
        for watch in WATCHES {
            centre
                .holdings
                .entry(watch.to_owned())
                .or_insert(Holding { takes_more: true, ..Holding::default() });
        }
        let (pieces, is_all) = self.log.pieces(&centre.holdings, |_| true, max_bytes).await.unwrap();
        assert!(
            pieces.is_sorted_by(|one, next| one.positions.end >= next.positions.end),
            "the newest come first"
        );
        assert!(postcard::to_stdvec(&pieces).unwrap().len() <= max_bytes);
        for piece in pieces {
            let held = &mut centre.holdings.get_mut(&piece.watch).unwrap().positions;
            assert_eq!(held.missing(piece.positions.clone()), std::slice::from_ref(&piece.positions));
            held.insert(piece.positions);
            match piece.content {
                Content::Deleted(why, until) => centre.deletions.push((piece.watch, why, until)),
                Content::Rounds(bytes) => {
                    centre.rounds.extend(
                        Block::decode(&bytes)
                            .unwrap()
                            .rounds
                            .into_iter()
                            .map(|round| (piece.watch.clone(), round)),
                    );
                }
            }
        }
        is_all
    }

    async fn deliver_all(&mut self, centre: &mut Centre) {
        while !self.deliver(centre, 1 << 20).await {}
        for (watch, holding) in &mut centre.holdings {
            while let Some(new) = self
                .log
                .seals(watch, holding.seals, Sealer { site: "north", signer: &signer() }, 1 << 20)
                .await
                .unwrap()
            {
                holding.seals = new.mark;
                centre.seals.extend(
                    new.signatures.into_iter().map(|(from, signature)| (watch.clone(), from, signature)),
                );
            }
        }
    }
}

impl Centre {
    /// Returns the numbers of the readings that are lacking. Checks that no other came twice, or with another watch or time.
    fn lacking(&self, site: &Site) -> BTreeSet<usize> {
        let mut lacking = BTreeSet::from_iter(0..site.taken.len());
        for (watch, round) in &self.rounds {
            for series in &round.observed.observation.series {
                for (time, value) in series.times.iter().zip(&series.values) {
                    assert!(lacking.remove(&(*value as usize)));
                    assert_eq!(site.taken[*value as usize], (watch.as_str(), *time));
                }
            }
        }
        lacking
    }

    fn has_seal_for_each_window(&self, watch: &str) -> bool {
        let mut archive = Archive::default();
        for (_, round) in self.rounds.iter().filter(|(own, _)| own == watch) {
            archive.add_round(round.observed.clone(), Provenance::default(), false);
        }
        let mut windows = Windows::new();
        seal::add(&mut windows, &archive);
        let key: VerifierKey = signer().verifier_keys().next().unwrap().to_string().parse().unwrap();
        windows.iter().all(|(from, readings)| {
            let text = seal::statement("north", watch, *from, readings);
            self.seals
                .iter()
                .any(|(_, at, signature)| at == from && key.open(&format!("{text}\n{signature}\n")).is_ok())
        })
    }
}

#[tokio::test]
async fn each_reading_arrives_once_and_sealed_through_restarts_restores_and_small_bodies() {
    for seed in 0..4 {
        let mut dice = ChaCha8Rng::seed_from_u64(seed);
        let mut site = Site::new(u64::from(u32::MAX), [0, 3_600_000_000_000][seed as usize % 2]).await;
        let mut centre = Centre::default();
        let mut backup = centre.clone();
        for _ in 0..150 {
            site.wait(TimeSpan::from_secs(dice.random_range(1..200))).await;
            match dice.random_range(0..40) {
                0 => site.restart().await,
                1 => backup = centre.clone(),
                2 => centre = backup.clone(),
                3 => site.deliver_all(&mut centre).await,
                4 => site.read(WATCHES[0], &[dice.random_range(1..22_000)]).await,
                5..10 => site.log.keep_up(Some(&centre.holdings)).await.unwrap(),
                10..18 => drop(site.deliver(&mut centre, dice.random_range(400..3000)).await),
                _ => site.read(WATCHES[dice.random_range(0..2)], &[1, 1, dice.random_range(1..9)]).await,
            }
        }
        site.wait(TimeSpan::HOUR).await;
        site.deliver_all(&mut centre).await;
        assert_eq!(centre.lacking(&site), BTreeSet::new(), "seed {seed}");
        assert!(WATCHES.iter().all(|watch| centre.has_seal_for_each_window(watch)), "seed {seed}");
        assert_eq!(site.log.backlog(&centre.holdings).readings, 0);
        site.conductor.shutdown().await;
    }
}

#[tokio::test]
async fn a_full_log_gives_up_its_oldest_rounds_and_says_so() {
    let mut site = Site::new(20_000, 0).await;
    for _ in 0..100 {
        site.wait(TimeSpan::MINUTE).await;
        site.read("fridge", &[100]).await;
        site.log.keep_up(None).await.unwrap();
    }
    let mut centre = Centre::default();
    site.deliver_all(&mut centre).await;
    let lacking = centre.lacking(&site);
    let last = *lacking.last().unwrap();
    assert!(lacking.len() == last + 1 && last < 9000, "only the oldest {last} are lost");
    assert_eq!(centre.deletions, [("fridge".to_owned(), Deletion::Full, site.taken[last].1)]);
    site.conductor.shutdown().await;
}

#[tokio::test]
async fn confirmed_rounds_stay_for_thirty_days_and_others_for_longer() {
    let mut site = Site::new(u64::from(u32::MAX), 0).await;
    let mut centre = Centre::default();
    for day in 0..40 {
        site.wait(TimeSpan::DAY + TimeSpan::SECOND).await;
        for watch in WATCHES {
            site.read(watch, &[1]).await;
        }
        if day == 0 {
            site.deliver_all(&mut centre).await;
            centre.holdings.get_mut("door").unwrap().takes_more = false;
        }
        site.deliver_all(&mut centre).await;
        site.log.keep_up(Some(&centre.holdings)).await.unwrap();
    }
    let mut restored = Centre::default();
    site.deliver_all(&mut restored).await;
    let lacking = Vec::from_iter(restored.lacking(&site).into_iter().map(|number| site.taken[number].0));
    assert_eq!(WATCHES.map(|watch| lacking.iter().filter(|own| **own == watch).count()), [10, 1]);
    assert!(restored.deletions.iter().all(|(_, why, _)| *why == Deletion::Expired));
    site.conductor.shutdown().await;
}
