//! Several sensors of one instrument and quantity are judged as if each had its own instrument.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::atomic::AtomicBool;

use inquisitor_findings::alarm::AlarmCause::{self, Above, NoData};
use inquisitor_findings::channels::{
    Instruments as _, MAX_CHANNELS, MAX_NAME_BYTES, belongs_to, subject_name,
};
use inquisitor_findings::finding::{Decision, Finding, State, Verdict};
use inquisitor_findings::reading::{CHANNEL, CHANNEL_COUNT, MISSING, Observed, Reading, StepFailure, Value};
use inquisitor_findings::revisions::{Combined, Replaced};
use inquisitor_findings::{Carryover, conclude, conclude_period};
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::{Allowance, Derived, Requirement, Subject};

use crate::common::watch::{Fridge, delayed, pause};
use crate::common::{MINUTE, SECOND, START, fridge, noise, of_readings, plan, rate, reading};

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
    const SENSORS: [&str; 3] = ["x", "y", "z"];
    let mut alarms = 0;
    for seed in 0..24 {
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
    assert!(alarms > 50, "{alarms}");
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
    let mut watch = watch.edited(30, Requirement { max: Some(9.0), ..fridge() }, &[]);
    poll(&mut watch, 30..32, &[named("x", 0, 5.0)]);
    assert_eq!(open_alarms(&watch), [("a@[y]", NoData)]);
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
        let failure = StepFailure {
            instrument: id.to_owned(),
            step: "again".to_owned(),
            message: "no answer".to_owned(),
        };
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

#[test]
fn any_id_and_channel_are_found_again_in_their_subject() {
    const PIECES: [&str; 6] = ["a", "ä", "@", "[", "]", "@["];
    let mut pieces = noise(1).map(|random| PIECES[(random * PIECES.len() as f64) as usize]);
    for _ in 0..300 {
        let id: String = pieces.by_ref().take(4).collect();
        let channel: String = pieces.by_ref().take(4).collect();
        let instruments = BTreeMap::from([(id.clone(), ())]);
        let subject = subject_name(&id, &channel);
        assert_eq!(instruments.split_subject(&id), (id.as_str(), None));
        assert_eq!(instruments.split_subject(&subject), (id.as_str(), Some(channel.as_str())));
        assert!(belongs_to(&subject, &id), "{subject}");
    }
}
