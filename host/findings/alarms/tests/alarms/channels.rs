//! Several sensors of one instrument and quantity are judged as if each had its own instrument.

use std::ops::Range;
use std::sync::atomic::AtomicBool;

use inquisitor_decision::channels::{MAX_CHANNELS, MAX_NAME_BYTES};
use inquisitor_decision::revisions::{Combined, Replaced};
use inquisitor_decision::{Carryover, conclude, conclude_period};
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::{Allowance, Derived, Requirement, Subject};
use inquisitor_model::alarm::AlarmCause::{self, Above, NoData};
use inquisitor_model::finding::{Decision, Finding, State, Verdict};
use inquisitor_model::reading::{Observed, Reading, StepFailure, Value};
use inquisitor_model::reserved::{CHANNEL, CHANNEL_COUNT, MISSING};
use inquisitor_model::subject::Instruments as _;

use crate::common::{MINUTE, SECOND, START, fridge, noise, of_readings, plan, rate, reading};
use crate::watch::{Fridge, delayed, pause};

fn unnamed(value: f64) -> Reading {
    Reading { uncertainty: Some(0.1), ..reading("temperature", Value::Number(value), "Cel") }
}

fn named(channel: &str, count: i64, value: f64) -> Reading {
    let mut reading = unnamed(value);
    reading.attributes.insert(CHANNEL.to_owned(), Value::Text(channel.to_owned()));
    reading.attributes.insert(CHANNEL_COUNT.to_owned(), Value::Integer(count));
    reading
}

fn missing(channel: &str) -> Reading {
    let mut reading = Reading {
        value: Value::Text("it is unplugged".to_owned()),
        unit: "1".to_owned(),
        uncertainty: None,
        ..named(channel, 0, 0.0)
    };
    reading.attributes.insert(MISSING.to_owned(), Value::Boolean(true));
    reading
}

fn deliver(watch: &mut Fridge, instrument: &str, minute: u64, readings: Vec<Reading>) {
    let time = START + minute * MINUTE;
    watch.kept.push((time, Observed { time, ..of_readings(instrument, readings) }));
}

fn poll(watch: &mut Fridge, minutes: Range<u64>, readings: &[Reading]) {
    for minute in minutes {
        deliver(watch, "a", minute, readings.to_vec());
        watch.round(minute, &[]);
    }
}

fn open_alarms(watch: &Fridge) -> Vec<(&str, AlarmCause)> {
    let open = watch.watch.standings.iter().filter(|(_, standing)| standing.is_open);
    open.map(|(topic, _)| (topic.subject.as_str(), topic.cause)).collect()
}

fn decisions(finding: &Finding) -> Vec<(&str, Decision)> {
    finding.requirements[0].subjects.iter().map(|one| (one.subject.as_str(), one.decision)).collect()
}

/// All that a watch shows, without the difference between the names `a@[x]` and `x`.
fn shown(watch: &Fridge) -> String {
    let finding = watch.finding.as_ref().unwrap();
    let subjects = finding.requirements[0].subjects.iter();
    let figures =
        Vec::from_iter(subjects.map(|one| (one.present, one.latest, one.out_of_range, one.unassessed)));
    let all = (finding.verdict, decisions(finding), figures, &watch.incidents, &watch.watch.standings);
    format!("{all:?}").replace("\"a@[", "\"").replace("]\"", "\"")
}

#[test]
fn channels_give_the_alarms_and_decisions_of_separate_instruments() {
    compare_with_separate_instruments(6);
}

#[test]
#[ignore = "slow: watches three channels for 24 hours"]
fn channels_are_like_separate_instruments_for_many_seeds() {
    compare_with_separate_instruments(24);
}

fn compare_with_separate_instruments(seeds: usize) {
    const SENSORS: [&str; 3] = ["x", "y", "z"];
    let mut alarms = 0;
    for seed in 0..seeds as u64 {
        let mut random = noise(seed);
        let mut below = |end: u64| (random.next().unwrap() * end as f64) as u64;
        let allowance = Allowance {
            up_to: Some(15.0),
            down_to: None,
            per_excursion: Some((1 + below(20)) * MINUTE),
            in_total: None,
            longest: None,
            kinetic: None,
        };
        let asked = Requirement { allow: vec![allowance], max_gap: Some(3 * MINUTE), ..fridge() };
        let mut together = Fridge::new(asked.clone());
        if below(3) == 0 {
            together.plan.falsification.axioms.push(rate("temperature", 12.0, MINUTE));
        }
        let mut apart = Fridge::new(asked);
        let Plan { mut instruments, steps, .. } = plan(&SENSORS);
        for one in instruments.values_mut() {
            one.probe_interval = Some(MINUTE);
            one.quantities = vec!["temperature".to_owned()];
        }
        apart.plan = Plan { instruments, steps, ..together.plan.clone() };

        // The sensors are read at the same moment, or one after another.
        let spacing = below(2) * SECOND;
        let mut values = [5.0; 3];
        for minute in 1..60 {
            let mut readings = Vec::new();
            for (index, sensor) in SENSORS.into_iter().enumerate() {
                if minute > 1 && below(15) == 0 {
                    values[index] = [5.0, 5.0, 3.0, 11.0, 11.0, 0.0, f64::NAN][below(7) as usize];
                }
                let time = Some(START + minute * MINUTE - index as u64 * spacing);
                if !values[index].is_nan() {
                    readings.push(Reading { time, ..named(sensor, 3, values[index]) });
                    deliver(&mut apart, sensor, minute, vec![Reading { time, ..unnamed(values[index]) }]);
                } else if seed % 2 == 0 {
                    readings.push(missing(sensor));
                }
            }
            deliver(&mut together, "a", minute, readings);
            together.round(minute, &[]);
            apart.round(minute, &[]);
            assert_eq!(shown(&together), shown(&apart), "seed {seed}, minute {minute}");
        }
        alarms += together.incidents.len();
    }
    assert!(alarms * 24 > 50 * seeds, "{alarms}");
}

#[test]
fn a_channel_that_never_gives_a_reading_is_a_silence_of_its_instrument() {
    let mut watch = Fridge::new(fridge());
    poll(&mut watch, 0..10, &[named("x", 2, 5.0)]);
    assert_eq!(open_alarms(&watch), [("a", NoData)]);
    assert_eq!(
        decisions(watch.finding.as_ref().unwrap()),
        [("a@[x]", Decision::Conforms), ("a", Decision::Undecided)]
    );
    poll(&mut watch, 10..12, &[named("x", 2, 5.0), named("y", 2, 5.0)]);
    assert_eq!(watch.alarms, [(NoData, 3, Some(10))], "the new channel gets no alarm for the same time");
    assert_eq!(watch.closing_values, [Some(5.0)]);
}

#[test]
fn a_single_channel_goes_by_its_instrument_and_keeps_its_past_when_another_appears() {
    let mut watch = Fridge::new(fridge());
    poll(&mut watch, 0..3, &[named("x", 0, 11.0)]);
    assert_eq!(open_alarms(&watch), [("a", Above)]);
    poll(&mut watch, 3..40, &[named("x", 0, 5.0)]);
    poll(&mut watch, 40..42, &[named("x", 0, 5.0), named("y", 0, 5.0)]);
    let expected = [("a@[x]", Decision::DoesNotConform), ("a@[y]", Decision::Undecided)];
    assert_eq!(decisions(watch.finding.as_ref().unwrap()), expected);
}

#[test]
fn an_edit_does_not_forget_a_silent_channel() {
    let mut watch = Fridge::new(fridge());
    poll(&mut watch, 0..2, &[named("x", 0, 5.0), named("y", 0, 5.0)]);
    poll(&mut watch, 2..30, &[named("x", 0, 5.0)]);
    let mut edited = watch.plan.clone();
    edited.requirements[0].max = Some(9.0);
    edited.instruments.get_mut("a").unwrap().parameters.insert("accuracy".to_owned(), 0.5.into());
    let mut watch = watch.with_plan(30, edited, &[]);
    poll(&mut watch, 30..32, &[named("x", 0, 5.0)]);
    assert_eq!(open_alarms(&watch), [("a@[y]", NoData)]);
}

#[test]
fn a_step_of_the_clock_changes_no_delay_of_single_readings() {
    for is_dated in [false, true] {
        let mut watch = Fridge::new(delayed(5));
        for minute in 0..=6 {
            watch.clock_error = if minute < 2 { 0 } else { -600 };
            let time = watch.calendar(minute);
            let value = if minute < 6 { 11.0 } else { 5.0 };
            let reading = Reading { time: is_dated.then_some(time), ..unnamed(value) };
            watch.kept.push((time, Observed { time, ..of_readings("a", vec![reading]) }));
            watch.round(minute, &[]);
            assert_eq!(watch.is_open(Above), minute == 5, "{minute}");
            assert_eq!(watch.latest_time(), Some(time));
        }
    }
}

#[test]
fn a_pause_covers_one_channel_or_all_of_an_instrument() {
    for (paused, open) in [("a", vec![]), ("a@[x]", vec![("a@[y]", Above)])] {
        let mut watch = Fridge::new(fridge());
        watch.watch.pauses.push(pause(0, 10, &[paused]));
        poll(&mut watch, 0..3, &[named("x", 2, 11.0), named("y", 2, 11.0)]);
        assert_eq!(open_alarms(&watch), open);
    }
}

#[test]
fn the_mean_of_readings_without_channels_hides_no_alarm() {
    let mut watch = Fridge::new(delayed(3));
    poll(&mut watch, 0..5, &[unnamed(7.7), unnamed(8.1)]);
    assert_eq!(open_alarms(&watch), [], "the scatter of repeated measurements is no excursion");
    poll(&mut watch, 5..10, &[unnamed(11.0), unnamed(3.0)]);
    assert_eq!(open_alarms(&watch), [("a", Above)]);
    assert_eq!(watch.state(), (State::Alarm, Some(11.0)));
}

#[test]
fn each_channel_is_a_member_of_a_consensus() {
    let mut plan = plan(&["a", "b", "c"]);
    plan.requirements = vec![Requirement { of: Some(Subject::Consensus), ..fridge() }];
    plan.arbitration.max_faulty = 1;
    for (warm, verdict) in [(1, Verdict::Verified), (2, Verdict::Inconclusive)] {
        let channels =
            (0..2).map(|index| named(&index.to_string(), 2, if index < warm { 11.0 } else { 5.0 }));
        let observed = [
            of_readings("a", channels.collect()),
            of_readings("b", vec![unnamed(5.0)]),
            of_readings("c", vec![unnamed(5.0)]),
        ];
        assert_eq!(conclude(&plan, &observed, &[]).verdict, verdict);
    }
}

#[test]
fn channels_beyond_the_limits_never_conform() {
    let mut plan = plan(&["a"]);
    plan.requirements = vec![fridge()];
    let verdict = |names: Vec<String>| {
        let readings = names.iter().map(|name| named(name, 0, 5.0)).collect();
        conclude(&plan, &[of_readings("a", readings)], &[]).verdict
    };
    let numbered = |last| (0..=last).map(|index: usize| index.to_string()).collect();
    assert_eq!(verdict(numbered(MAX_CHANNELS)), Verdict::Verified);
    assert_eq!(verdict(numbered(MAX_CHANNELS + 1)), Verdict::Inconclusive);
    let long = "y".repeat(MAX_NAME_BYTES + 1);
    assert_eq!(verdict(vec!["x".to_owned(), long.clone()]), Verdict::Inconclusive);
    assert_eq!(verdict(vec![long, "x".to_owned()]), Verdict::Inconclusive);
}

/// Judges 100 minutes, in the middle of which the instrument's parameters were edited.
fn across_an_edit(before: &[Reading], after: &[Reading], expected: &Carryover) -> Verdict {
    let old =
        Fridge::new(Requirement { from: Some(START), until: Some(START + 99 * MINUTE), ..fridge() }).plan;
    let mut new = old.clone();
    new.instruments.get_mut("a").unwrap().parameters.insert("values".to_owned(), "others".into());
    let question = Combined::of(&new, &[Replaced { plan: old, until: START + 50 * MINUTE }]);
    let round = |minute: u64| {
        let readings = if minute < 50 { before } else { after };
        Observed { time: START + minute * MINUTE, ..of_readings("a", readings.to_vec()) }
    };
    let observed = Vec::from_iter((0..100).map(round));
    conclude_period(&AtomicBool::new(false), &question, &observed, &observed, expected).unwrap().verdict
}

#[test]
fn a_channel_that_an_edit_adds_or_removes_answers_for_its_own_time() {
    let two = ["x", "y"].map(|name| named(name, 2, 5.0));
    let three = ["x", "y", "z"].map(|name| named(name, 3, 5.0));
    for (one, other, verdict) in [
        (&two[..], &three[..], Verdict::Verified),
        (&[unnamed(5.0)], &two, Verdict::Verified),
        (&[unnamed(11.0)], &two, Verdict::Falsified),
        (&three[..2], &three, Verdict::Inconclusive),
        (&[unnamed(5.0)], &three[..2], Verdict::Inconclusive),
        (&[], &three, Verdict::Inconclusive),
    ] {
        assert_eq!(across_an_edit(one, other, &Carryover::default()), verdict, "{one:?}");
        assert_eq!(across_an_edit(other, one, &Carryover::default()), verdict, "{one:?}");
    }
}

#[test]
fn a_period_misses_a_channel_that_the_watch_has_heard_before_its_end() {
    let alive = [named("x", 0, 5.0)];
    for (heard, verdict) in [(0, Verdict::Inconclusive), (200, Verdict::Verified)] {
        let mut watch = Fridge::new(fridge());
        poll(&mut watch, heard..heard + 1, &[named("x", 0, 5.0), named("y", 0, 5.0)]);
        let mut expected = Carryover::default();
        expected.expect_channels_of(&watch.memory, START + 100 * MINUTE);
        assert_eq!(across_an_edit(&alive, &alive, &expected), verdict);
    }
}

#[test]
fn an_id_with_brackets_is_no_channel() {
    // An edit may have removed the instrument.
    for known in [plan(&["export[1]"]), plan(&["other"])] {
        assert_eq!(known.instrument_of("export[1]"), "export[1]");
        assert_eq!(known.instrument_of("export[1]@[x@[2]]"), "export[1]");
    }
    for id in ["export[1]", "export@[1]"] {
        let plan = Plan { requirements: vec![fridge()], ..plan(&[id]) };
        let failure =
            StepFailure { instrument: id.into(), step: "again".to_owned(), message: "no answer".to_owned() };
        let finding = conclude(&plan, &[of_readings(id, vec![unnamed(5.0)])], &[failure]);
        assert_eq!(decisions(&finding), [(id, Decision::Undecided)]);
    }
}

#[test]
fn a_formula_is_judged_for_an_id_that_looks_like_a_channel() {
    let id = "export@[1]";
    let mut plan = plan(&[id]);
    plan.derived = vec![Derived {
        quantity: "core".to_owned(),
        unit: "Cel".to_owned(),
        expression: "temperature".to_owned(),
    }];
    plan.requirements =
        vec![Requirement { quantity: "core".to_owned(), of: Some(Subject::EachInstrument), ..fridge() }];
    let readings = (0..3).map(|minute: u64| Reading { time: Some(START + minute * MINUTE), ..unnamed(11.0) });
    let finding = conclude(&plan, &[of_readings(id, readings.collect())], &[]);
    assert_eq!(decisions(&finding), [(id, Decision::DoesNotConform)]);
}

/// Ids that look like the names which the host makes for the channels and the earlier versions of `a`.
const LOOKALIKES: [&str; 7] =
    ["a", "a@[x]", "a@'[x]", "a@[x]@[y]", "a (imported)", "a (before edit 1)", "a (before edit 1)@[x]"];

/// A sensor that stays at a value of its own, by which a test recognises it.
#[derive(Debug)]
struct Probe {
    instrument: &'static str,
    channel: Option<&'static str>,
    value: f64,
}

/// Makes up instruments with and without channels. Each probe is either fine or far too warm.
fn probes(random: &mut impl Iterator<Item = f64>) -> Vec<Probe> {
    let mut probes = Vec::new();
    for instrument in LOOKALIKES {
        if instrument != "a" && random.next().unwrap() < 0.3 {
            continue;
        }
        let has_channels = random.next().unwrap() < 0.5;
        let channels = if has_channels { vec![Some("x"), Some("y"), Some("x]@[y")] } else { vec![None] };
        for channel in channels {
            let base = if random.next().unwrap() < 0.5 { 4.0 } else { 20.0 };
            probes.push(Probe { instrument, channel, value: base + probes.len() as f64 / 16.0 });
        }
    }
    probes
}

fn plan_for(probes: &[Probe]) -> Plan {
    let mut ids = Vec::from_iter(probes.iter().map(|probe| probe.instrument));
    ids.dedup();
    let mut plan = Plan { requirements: vec![fridge()], ..plan(&ids) };
    for (number, instrument) in plan.instruments.values_mut().enumerate() {
        instrument.probe_interval = Some(MINUTE);
        instrument.parameters.insert("address".to_owned(), number.into());
    }
    plan
}

fn readings_of(probes: &[Probe], instrument: &str) -> Vec<Reading> {
    let own = probes.iter().filter(|probe| probe.instrument == instrument);
    own.map(|probe| probe.channel.map_or(unnamed(probe.value), |name| named(name, 3, probe.value))).collect()
}

#[test]
fn no_pause_alarm_or_reading_reaches_an_instrument_with_a_similar_id() {
    for seed in 0..40 {
        let mut random = noise(seed);
        let probes = probes(&mut random);
        let paused = probes[(random.next().unwrap() * probes.len() as f64) as usize].instrument;
        let mut watch = Fridge::new(fridge());
        watch.plan = plan_for(&probes);
        watch.watch.pauses = vec![pause(0, 60, &[paused])];
        let ids = Vec::from_iter(watch.plan.instruments.keys().cloned());
        for minute in 0..4 {
            for id in &ids {
                deliver(&mut watch, id, minute, readings_of(&probes, id));
            }
            watch.round(minute, &[]);
        }

        let subjects = &watch.finding.as_ref().unwrap().requirements[0].subjects;
        assert_eq!(subjects.len(), probes.len(), "seed {seed}");
        for probe in &probes {
            let own = subjects.iter().find(|subject| subject.latest == Some(probe.value));
            let own = own.unwrap_or_else(|| panic!("seed {seed}: no subject shows {probe:?}"));
            assert!(probe.channel.is_some() || own.subject == probe.instrument, "seed {seed}: {probe:?}");
            let alarms = watch.incidents.iter().filter(|incident| incident.topic.subject == own.subject);
            let values = Vec::from_iter(alarms.map(|incident| incident.value));
            let is_told = probe.value > 8.0 && probe.instrument != paused;
            let expected = if is_told { vec![Some(probe.value)] } else { Vec::new() };
            assert_eq!(values, expected, "seed {seed}: {probe:?}, with a pause of {paused}");
        }
    }
}

#[test]
fn no_earlier_version_takes_the_place_of_an_instrument_with_a_similar_id() {
    for seed in 0..40 {
        let probes = probes(&mut noise(seed));
        let before = plan_for(&probes);
        let mut after = before.clone();
        after.instruments.get_mut("a").unwrap().probe_interval = Some(MINUTE * 2);
        let replaced = [Replaced { plan: before, until: START + MINUTE * 20 }];
        let combined = Combined::with_import(&after, &replaced, &["a"].into(), START + MINUTE * 10);

        for (id, declared) in &after.instruments {
            assert_eq!(&combined.plan.instruments[id], declared, "seed {seed}: {id}");
            assert_eq!(combined.plan.earlier.instrument(id), id.as_str(), "seed {seed}");
        }
        for (id, _, name) in &combined.renamed {
            assert!(!after.instruments.contains_key(name.as_str()), "seed {seed}: {name}");
            assert_eq!(combined.plan.earlier.instrument(name), id, "seed {seed}");
        }
    }
}
