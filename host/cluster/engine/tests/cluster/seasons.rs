//! Simulates days and months of readings from four loggers. The clock is simulated, but the cluster is real,
//! and its leaders stop and crash.
//!
//! Each logger reads once a minute, and uploads its readings every hour. If a seed is given,
//! each upload holds back its latest rows, and the manifest is edited about once a day.

#![allow(clippy::print_stdout, reason = "the long run prints what it measured")]

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use inquisitor_engine::{Drive, Engine, Purpose, Revisions, SeriesRange, read_chunk};
use inquisitor_executor::{ExecutorConfig, LocalExecutor};
use inquisitor_journal::events::Silent;
use inquisitor_journal::execution::{Assignment, Executor, Executors as _, Lost, Offer, OnMessage};
use inquisitor_journal::lineage::{Period, Succession, Takeover};
use inquisitor_journal::{Answer, AttemptStore as _, Command, Journal as _, LineageStore as _, StepResult};
use inquisitor_manifest::plan::{Action, Plan};
use inquisitor_model::alarm::AlarmCause;
use inquisitor_model::finding::{Finding, Verdict};
use inquisitor_model::reading::{Observation, Observed, Series};
use inquisitor_runtime::{Runtime, RuntimeConfig};
use inquisitor_values::{InquiryId, TimeSpan, Timestamp};
use tokio::runtime::Handle;
use tokio::time::Instant;

use crate::bridge::{Bridge, on};
use crate::harness::{Cluster, until};
use crate::support::submit;

/// Midnight in Berlin on 27 March 2026. Summer time begins two days later.
pub(crate) const START: Timestamp = Timestamp::from_secs(1_774_566_000);
const LOGGERS: [&str; 4] = ["probe", "b", "c", "d"];
/// The time after which the incidents repeat, in minutes.
const CYCLE: i64 = 4 * 1440;
/// The minutes of each day in which the loggers record a defrost cycle.
const DEFROST: std::ops::Range<i64> = 800..820;
/// The simulated incidents. Each has a logger index, a cause, a first minute and a length in minutes.
const INCIDENTS: [(usize, AlarmCause, i64, i64); 5] = [
    // This incident spans midnight. Its part on each day is shorter than the excursion time that the
    // requirement allows.
    (0, AlarmCause::Above, 1420, 45),
    (1, AlarmCause::Below, 1900, 120),
    // The value hovers around the limit for an hour before it returns to normal.
    (2, AlarmCause::Above, 3000, 100),
    (3, AlarmCause::NoData, 3300, 400),
    (0, AlarmCause::Above, 3900, 600),
];

fn plan() -> Plan {
    let others: String = LOGGERS[1..]
        .iter()
        .map(|id| format!("  - {{ type: gone, id: {id}, probeInterval: 1h }}\n"))
        .collect();
    let questions = "requirements:
  - { quantity: t, unit: Cel, min: 2, max: 8, of: each_instrument, max_gap: 5min, allow: [{ up_to: 15, per_excursion: 30min }] }
period: day
time_zone: Europe/Berlin
execution: { history: 24 }
reporting: { artifacts: [{ type: executive_summary }] }";
    inquisitor_testing::plan(", probeInterval: 1h", &(others + questions))
}

/// The time at which a minute of the simulation begins.
pub(crate) fn time_at(minute: i64) -> Timestamp {
    Timestamp::from_secs(START.as_secs() + 60 * minute)
}

/// The minute of the simulation in which a time lies.
fn minute_of(time: Timestamp) -> i64 {
    (time.as_secs() - START.as_secs()) / 60
}

/// Returns a logger's reading at this minute, with one decimal place. Each logger records a 20-minute defrost
/// cycle once a day, which is shorter than the excursion time that the requirement allows.
fn value(logger: usize, minute: i64) -> Option<f64> {
    let lasts = |(of, _, first, length): &&(usize, AlarmCause, i64, i64)| {
        *of == logger && (*first..first + length).contains(&(minute % CYCLE))
    };
    let noise =
        (((minute * 4 + logger as i64) as u64).pow(2).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 62) as i64;
    let tenths = match INCIDENTS.iter().find(lasts) {
        Some((_, AlarmCause::NoData, ..)) => return None,
        Some((_, AlarmCause::Below, ..)) => -20 + noise,
        Some((2, _, first, _)) if minute % CYCLE >= first + 40 => 79 + 2 * (minute % 2),
        Some(_) => 120 + noise,
        None if DEFROST.contains(&(minute % 1440)) => 100 + noise,
        None => 40 + (minute % 40 - 20).abs() + noise,
    };
    Some(tenths as f64 / 10.0)
}

fn readings(logger: usize, minutes: std::ops::RangeInclusive<i64>) -> Observation {
    let (times, values) =
        minutes.filter_map(|minute| Some((time_at(minute), value(logger, minute)?))).unzip();
    let series = Series {
        quantity: "t".into(),
        unit: "Cel".into(),
        times,
        values,
        uncertainties: vec![0.1],
        confidence: 1.0,
        attributes: Default::default(),
    };
    Observation {
        readings: Vec::new(),
        series: Vec::from_iter((!series.values.is_empty()).then_some(series)),
    }
}

/// Returns a pseudo-random number below `end` that depends only on `seed` and `occasion`.
pub(crate) fn drawn(seed: u64, occasion: i64, end: i64) -> i64 {
    let mixed = (seed << 32 | occasion as u64).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    ((mixed ^ mixed >> 29).wrapping_mul(0xbf58_476d_1ce4_e5b9) >> 33) as i64 % end
}

/// Returns the minute of the last row in the upload at this minute.
fn last_sent(seed: Option<u64>, minute: i64) -> i64 {
    minute - seed.map_or(0, |seed| 1 + drawn(seed, minute, 45))
}

/// Returns the alarms that open before the minute `end`. Each has its first minute, its logger and its cause.
fn expected_alarms(seed: Option<u64>, end: i64) -> Vec<(i64, &'static str, AlarmCause)> {
    let mut alarms = Vec::new();
    for cycle in (0..end).step_by(CYCLE as usize) {
        alarms.extend(INCIDENTS.map(|(logger, cause, first, _)| (cycle + first, LOGGERS[logger], cause)));
    }
    // The last reading stands until the next. So if an upload ends within a defrost cycle, the allowed time runs
    // out before the next upload can show that the cycle has ended.
    for upload in (0..end).step_by(60) {
        let last = last_sent(seed, upload);
        if !DEFROST.contains(&(last % 1440)) {
            continue;
        }
        let first = last - last % 1440 + DEFROST.start;
        for (logger, name) in LOGGERS.into_iter().enumerate() {
            if value(logger, last).is_some() {
                alarms.push((first, name, AlarmCause::Above));
            }
        }
    }
    alarms.retain(|(first, ..)| *first <= end);
    alarms.sort_unstable();
    alarms
}

/// Simulated loggers. They derive the rows of an upload from the inquiry's id and the round. This works because
/// the id of an inquiry that an edit created is the hour of its first round.
struct Loggers {
    plan: Plan,
    seed: Option<u64>,
    /// The instant at which the simulated clock showed `START`.
    start: Instant,
}

#[async_trait]
impl Executor for Loggers {
    async fn run(&self, assignment: &Assignment, _: OnMessage) -> Result<Answer, Lost> {
        let minute = 60 * (assignment.inquiry.parse().unwrap_or(0) + i64::from(assignment.round));
        let observation = match &self.plan.steps[assignment.step].action {
            Action::Observe { instrument, .. } => readings(
                LOGGERS.iter().position(|id| instrument == id).unwrap(),
                (last_sent(self.seed, minute - 60) + 1).max(0)..=last_sent(self.seed, minute),
            ),
            _ => Observation::default(),
        };
        let time = START + self.start.elapsed().into();
        Ok(Answer::without_call(StepResult::Inline(observation), time, time))
    }
}

async fn leader(real: &Handle, cluster: Cluster) -> (Cluster, String) {
    on(real, async move {
        let leader = cluster.leader().await;
        // On a busy machine, a new leader may need longer to apply its log than one read waits.
        until("the leader has applied its log", || async {
            cluster.member(&leader).linearize().await.is_ok()
        })
        .await;
        (cluster, leader)
    })
    .await
}

/// Drives the inquiry for `days` days and a few hours more. Every 29 hours its driver stops, and every second
/// stop is a crash of the leader.
async fn live(real: &Handle, days: i64, seed: Option<u64>) -> (Cluster, Bridge) {
    let cache = tempfile::tempdir().unwrap();
    let runtime = Runtime::new(RuntimeConfig::new(cache.path())).unwrap();
    let (mut cluster, mut name) = leader(real, on(real, Cluster::three()).await).await;
    let bridge = |cluster: &Cluster, name: &str| Bridge {
        real: real.clone(),
        member: cluster.members[name].clone(),
        wiretap: None,
    };
    let mut plan = plan();
    let blob = bridge(&cluster, &name).put_blob(b"manifest and component".to_vec()).await.unwrap();
    plan.instruments.values_mut().for_each(|instrument| instrument.digest.clone_from(&blob));
    let mut submission = submit("it", &blob, plan.clone());
    if let Command::Submit { at, .. } = &mut submission {
        *at = START;
    }
    bridge(&cluster, &name).propose(submission).await.unwrap();
    let start = Instant::now();
    let mut id = InquiryId::new("it");
    let end = start + Duration::from_secs(days as u64 * 86_400 + 12 * 3600);
    for is_crash in [false, true].into_iter().cycle().take_while(|_| Instant::now() < end) {
        let journal = Arc::new(bridge(&cluster, &name));
        let config = ExecutorConfig { takes_steps: false, ..ExecutorConfig::new(&name) };
        let executor = LocalExecutor::new(journal.clone(), runtime.clone(), Arc::default(), config);
        let engine =
            Engine::simulated(journal.clone(), Arc::new(executor), move || START + start.elapsed().into());
        let loggers = Loggers { plan: plan.clone(), seed, start };
        engine.pool().offer("loggers", Arc::new(loggers), Offer { slots: 100, busy: 0 });
        let hours = start.elapsed().as_secs() / 3600;
        let edit = seed.map(|seed| hours + 2 + drawn(seed, hours as i64, 24) as u64);
        if let Some(hour) = edit.filter(|hour| *hour < days as u64 * 24) {
            // The takeover happens just before the predecessor's round of that hour.
            let after = Duration::from_secs(hour * 3600) - Duration::from_millis(hour);
            let ending = Drive::continuous();
            let mut submission = submit(&hour.to_string(), &blob, plan.clone());
            if let Command::Submit { at, succession, .. } = &mut submission {
                *at = START + after.into();
                *succession =
                    Some(Succession::Takeover(Takeover { predecessor: id.clone(), changes: Vec::new() }));
            }
            let replace = async {
                tokio::time::sleep_until(start + after).await;
                journal.propose(submission).await.unwrap();
                ending.end.cancel();
            };
            tokio::join!(engine.drive(&id, Arc::new(Silent), ending.clone()), replace).0.unwrap();
            id = InquiryId::new(hour.to_string());
            check_range(&engine, &id, hour as i64).await;
        }
        let drive = Drive::continuous();
        let stop = async {
            // Stop on the full hour, when rounds are in progress.
            let hours = hours + 29;
            tokio::time::sleep_until(end.min(start + Duration::from_secs(hours * 3600))).await;
            if !is_crash {
                drive.hand_back.cancel();
                std::future::pending::<()>().await;
            }
        };
        tokio::select! {
            biased;
            driven = engine.drive(&id, Arc::new(Silent), drive.clone()) => drop(driven.unwrap()),
            () = stop => {}
        }
        drop((engine, journal));
        if is_crash {
            let replace = async move {
                cluster.kill(&name);
                cluster.leader().await;
                cluster.start(&name).await;
                cluster.formed().await;
                cluster
            };
            (cluster, name) = leader(real, on(real, replace).await).await;
        }
        tokio::time::sleep(Duration::from_secs(300)).await;
        if std::env::var_os("INQUISITOR_SHOW_MEMORY").is_some() {
            let status = std::fs::read_to_string("/proc/self/status").unwrap();
            println!(
                "day {}: {}",
                start.elapsed().as_secs() / 86_400,
                status.lines().find(|line| line.starts_with("VmRSS")).unwrap()
            );
        }
    }
    let last = bridge(&cluster, &name);
    (cluster, last)
}

/// Returns the finding that `inquisitor run` would compute from all readings, with the requirement limited to
/// the period's `from` and `until`.
fn as_run(record: &[Observed], period: &Period) -> Finding {
    let mut plan = plan();
    (plan.requirements[0].from, plan.requirements[0].until) =
        (Some(period.from), Some(period.until - TimeSpan::NANOSECOND));
    inquisitor_report::word(inquisitor_decision::conclude(&plan, record, &[]))
}

fn record(minutes: i64) -> Vec<Observed> {
    let observed = |(logger, id): (usize, &str)| Observed {
        instrument: id.into(),
        step: format!("execution/{id}"),
        time: time_at(minutes),
        observation: readings(logger, 0..=minutes - 1),
    };
    LOGGERS.into_iter().enumerate().map(observed).collect()
}

/// Checks that a range that spans closed periods, edits and the latest rounds is judged in the same way as
/// the whole record.
async fn check_range(engine: &Engine, id: &InquiryId, hour: i64) {
    let minutes = (hour * 60 - 3333).max(0)..hour * 60 - 110;
    let times = time_at(minutes.start)..time_at(minutes.end);
    let revisions = Revisions::of(engine.journal().as_ref(), id, &times).await.unwrap();
    let (drawn, _) = engine
        .range(revisions, SeriesRange { name: String::new(), times, instrument: None }, Purpose::Finding)
        .await
        .unwrap();
    assert_eq!(
        drawn.finding.requirements,
        as_run(&record(minutes.end), &drawn.period).requirements,
        "hour {hour}"
    );
}

async fn check(journal: &Bridge, days: i64, seed: Option<u64>) -> Vec<Period> {
    let mut periods =
        journal.periods(&InquiryId::new("it"), Timestamp::EPOCH..Timestamp::MAX, usize::MAX).await.unwrap();
    periods.reverse();
    assert_eq!(periods.len() as i64, days);
    assert!(periods[0].from == START && periods.windows(2).all(|pair| pair[0].until == pair[1].from));
    assert_eq!(
        (periods[2].name.as_str(), periods[2].until.since(periods[2].from)),
        ("2026-03-29", TimeSpan::from_hours(23))
    );

    let minutes = minute_of(periods.last().unwrap().until);
    let record = record(minutes);
    let mut stored = 0;
    for period in &periods {
        let json = journal.period_finding(&InquiryId::new("it"), period.until).await.unwrap().unwrap().json;
        let (finding, expected): (Finding, _) =
            (serde_json::from_str(&json).unwrap(), as_run(&record, period));
        assert_eq!(
            (finding.verdict, &finding.requirements),
            (expected.verdict, &expected.requirements),
            "{}",
            period.name
        );
        let chunk = journal.period_readings(&InquiryId::new("it"), period.until).await.unwrap().unwrap();
        assert_eq!(
            read_chunk(journal, &chunk, None).await.unwrap().unwrap().readings() as u64,
            period.readings
        );
        stored += period.readings_bytes.unwrap();
    }
    let count: u64 = periods.iter().map(|period| period.readings).sum();
    assert_eq!(
        count,
        record.iter().map(|one| one.observation.len() as u64).sum::<u64>(),
        "each reading is in one period"
    );
    assert!(stored < 4 * count);
    let reports: u64 = periods.iter().map(|period| period.report_bytes).sum();
    println!("{count} readings in {stored} bytes; {reports} bytes of findings and reports");

    let (alarms, _) = journal.log(&InquiryId::new("it"), START, time_at(minutes)).await.unwrap();
    let mut found: Vec<_> = alarms
        .iter()
        .map(|alarm| &alarm.incident)
        .map(|one| (minute_of(one.since) + 1, one.topic.subject.as_str(), one.topic.cause))
        .collect();
    found.sort_unstable();
    assert_eq!(found, expected_alarms(seed, minutes), "one alarm for each incident");
    periods
}

fn simulate(days: i64, seed: Option<u64>) -> Vec<Period> {
    let real = tokio::runtime::Runtime::new().unwrap();
    let paused =
        tokio::runtime::Builder::new_current_thread().enable_all().start_paused(true).build().unwrap();
    paused.block_on(async {
        let (cluster, journal) = live(real.handle(), days, seed).await;
        let periods = check(&journal, days, seed).await;
        on(real.handle(), async move { cluster.agree().await }).await;
        periods
    })
}

#[test]
#[ignore = "slow: simulates five days on a cluster"]
fn five_days_have_five_findings_and_one_alarm_for_each_incident() {
    use Verdict::{Falsified, Verified};
    let verdicts: Vec<Verdict> = simulate(5, None).iter().map(|period| period.verdict).collect();
    assert_eq!(verdicts[..4], [Verified, Falsified, Falsified, Falsified]);
}

#[test]
#[ignore = "slow: simulates five days on a cluster"]
fn five_days_with_late_rows_and_edits_have_the_expected_alarms() {
    assert_eq!(simulate(5, Some(1)).len(), 5);
}

#[test]
#[ignore = "slow: simulates ninety days on a cluster"]
fn ninety_days_have_ninety_findings_and_one_alarm_for_each_incident() {
    let periods = simulate(90, Some(1));
    assert_eq!(periods[89].name, "2026-06-24");
}
