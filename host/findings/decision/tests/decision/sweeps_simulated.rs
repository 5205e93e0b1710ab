//! Simulated sweeps with random setpoints, errors, timings and failed steps. The oracle knows what the supply
//! really did, and compares only that with the limits.

use inquisitor_manifest::spec::{Requirement, Subject, Within};
use inquisitor_model::finding::{Decision, Verdict};
use inquisitor_values::{InstrumentId, TimeSpan};

use crate::common::bench::{Procedure, U, between, volts};
use crate::common::{noise, why};

#[derive(Debug, Clone, Copy, PartialEq)]
enum Form {
    /// `for_each`, with fixed limits on `voltage - setpoint`.
    Formula,
    /// `for_each`, with limits around the setpoint.
    Within,
    /// No `for_each`. The supply reports its setpoint.
    Sequence,
}

/// What really happened at a point.
#[derive(Debug)]
struct Truth {
    /// How far the supply's error lies beyond the tolerance. It is negative for a good point.
    excess: f64,
    is_set: bool,
    /// The number of meters that failed or lied.
    faulty: usize,
}

struct World {
    bench: Procedure,
    form: Form,
    tolerated: usize,
    truths: Vec<Truth>,
}

fn world(seed: u64) -> World {
    let mut numbers = noise(seed);
    let mut random = move || numbers.next().unwrap();
    // The Monte Carlo trials of a formula take most of the time, so fewer worlds have one.
    let form = match seed % 16 {
        0 => Form::Formula,
        1 => Form::Sequence,
        _ => Form::Within,
    };
    let meters: &[&str] = if random() < 0.5 { &["a"] } else { &["a", "b", "c"] };
    let tolerated = meters.len() / 2;
    let [bad, failing] = [(); 2].map(|()| if random() < 0.5 { 0.0 } else { 0.15 });
    let set_counts = form == Form::Sequence || random() < 0.3;
    let mut bench = Procedure::new(&[&["supply"], meters].concat());
    let mut truths = Vec::new();
    let mut output = 0.0;
    while truths.len() < 2 || (truths.len() < 12 && random() < 0.8) {
        let setpoint = (random() * 8.0).floor() - 2.0;
        let tolerance = if form == Form::Within { 0.01 * setpoint.abs() + 0.02 } else { 0.05 };
        let excess = if random() < bad { random().powi(3) * 0.3 } else { -tolerance * random() };
        let error = (tolerance + excess) * if random() < 0.5 { 1.0 } else { -1.0 };
        let name = |name: &str| match form {
            Form::Sequence => format!("{name}-{}", truths.len()),
            _ => name.to_owned(),
        };
        if form != Form::Sequence {
            bench.point("sweep", "setpoint", setpoint);
        }
        let is_set = random() >= failing / 2.0;
        // A command may take effect although its step fails.
        if is_set || random() < 0.5 {
            output = setpoint + error;
        }
        let reported = if form == Form::Sequence { &[setpoint][..] } else { &[] };
        bench.step(&name("set"), "supply", set_counts, true, is_set.then(|| volts("setpoint", reported)));
        let mut faulty = 0;
        for (index, id) in meters.iter().enumerate() {
            bench.pace = TimeSpan::from_millis((random().powi(4) * 60_000.0) as u64);
            let fails = random() < failing || (!is_set && !set_counts);
            // Only the last meter lies, and only if the others can outvote it.
            let lies = !fails && faulty < tolerated && index == 2 && random() < 0.3;
            let reading = if lies { setpoint + random() - 0.5 } else { output + U * (3.0 * random() - 1.5) };
            faulty += usize::from(fails || lies);
            bench.read(&name(id), id, "voltage", (!fails).then_some(reading));
        }
        truths.push(Truth { excess, is_set, faulty });
    }
    bench.plan.arbitration.max_faulty = tolerated as u32;
    let of = (tolerated > 0).then_some(Subject::Consensus);
    if form == Form::Within {
        let within =
            Within { percent: Some(1.0), plus: Some(0.02), around: Some("setpoint".into()), of: None };
        bench.require(Requirement {
            of,
            min: None,
            max: None,
            within: Some(within),
            ..between("voltage", 0.0, 0.0)
        });
    } else {
        bench.derive("error", "V", "voltage - setpoint");
        bench.require(Requirement { of, ..between("error", -0.05, 0.05) });
    }
    World { bench, form, tolerated, truths }
}

#[test]
fn no_bad_point_is_verified_and_no_good_sweep_is_falsified() {
    hunt(160);
}

#[test]
#[ignore = "slow: judges 640 sweeps"]
fn no_bad_point_is_verified_in_many_sweeps() {
    hunt(640);
}

fn hunt(seeds: u64) {
    // A combined value may be more certain than one reading, so near a limit the guard band alone decides.
    const CLEAR: f64 = 4.0 * U;
    let mut verified = 0;
    let mut falsified = 0;
    for seed in 0..seeds {
        let World { bench, form, tolerated, truths } = world(seed);
        let finding = bench.finding();
        let context = || format!("seed {seed}, {form:?}: {truths:?}\n{}", why(&finding));
        let slack = if tolerated > 0 { U / 2.0 } else { 0.0 };
        let is_seen = |truth: &Truth| truth.is_set && truth.faulty <= tolerated;
        let is_good = |truth: &Truth| is_seen(truth) && truth.excess <= slack;
        let is_bad = |truth: &Truth| truth.is_set && truth.excess > -slack;
        match finding.verdict {
            Verdict::Verified => assert!(truths.iter().all(is_good), "{}", context()),
            Verdict::Falsified => assert!(truths.iter().any(is_bad), "{}", context()),
            _ => {}
        }
        for (point, truth) in finding.points.iter().zip(&truths) {
            for check in &point.checks {
                assert!(check.decision != Decision::Conforms || is_good(truth), "{}", context());
                assert!(check.decision != Decision::DoesNotConform || is_bad(truth), "{}", context());
            }
        }
        // Where the readings leave no doubt, there is a decision. But a meter that never answered might have
        // read the setpoint as well.
        let has_answered = |id: &InstrumentId| bench.observed.iter().any(|one| one.instrument == *id);
        if form == Form::Sequence && !bench.plan.instruments.keys().all(has_answered) {
            continue;
        }
        if truths.iter().all(|truth| is_seen(truth) && truth.excess < -CLEAR) {
            assert_eq!(finding.verdict, Verdict::Verified, "{}", context());
            verified += 1;
        }
        if truths.iter().all(is_seen) && truths.iter().any(|truth| truth.excess > CLEAR) {
            assert_eq!(finding.verdict, Verdict::Falsified, "{}", context());
            falsified += 1;
        }
    }
    assert!(verified > seeds / 16 && falsified > seeds / 16, "{verified} and {falsified}");
}
