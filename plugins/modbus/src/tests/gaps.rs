//! Requests that read across gaps, and devices that refuse them.

use std::cell::Cell;
use std::collections::BTreeSet;

use super::*;

/// What a device does about a request with a register that it lacks.
#[derive(Debug, Clone, Copy)]
enum Refusal {
    Exception(u8),
    Silence,
    HangUp,
}

/// Each register holds a number that follows from its address, and gaps may be read. Returns the bench, and the number of requests so far.
fn meter(registers: &[Json], missing: BTreeSet<u16>, refusal: Refusal) -> (Bench<Modbus>, Rc<Cell<usize>>) {
    let requests = Rc::new(Cell::new(0));
    let counted = Rc::clone(&requests);
    let bench = bench(json!(registers), move |request| {
        counted.set(counted.get() + 1);
        let first = u16::from_be_bytes([request[8], request[9]]);
        let asked = first..first + u16::from(request[11]);
        match refusal {
            _ if missing.range(asked.clone()).next().is_none() => {
                answer(request, &Vec::from_iter(asked.flat_map(|at| (at % 5).to_be_bytes()))).into()
            }
            Refusal::Exception(code) => {
                [&request[..4], &[0, 3, request[6], request[7] | 0x80, code]].concat().into()
            }
            Refusal::Silence => Answer::silence(),
            Refusal::HangUp => Answer::silence().then_closes(),
        }
    });
    (bench.parameters(json!({ "address": ADDRESS, "registers": registers, "read_gaps": true })), requests)
}

fn register(at: u16, kind: &str) -> Json {
    json!({ "at": at, "type": kind, "quantity": format!("{kind}_at_{at}"), "unit": "1" })
}

fn numbers(bench: &Bench<Modbus>) -> BTreeSet<String> {
    let Ok(observation) = bench.observe(json!({})) else { return BTreeSet::new() };
    observation.readings().iter().map(|one| format!("{} {:?}", one.quantity, one.value)).collect()
}

/// The 30 values of a three-phase meter, in four clusters.
fn thirty_values() -> Vec<Json> {
    let addresses =
        (0..18).map(|n| 4 * n).chain((0..6).map(|n| 200 + 8 * n)).chain([342, 346, 350, 374, 378, 3000]);
    addresses.map(|at| register(at, "uint32")).collect()
}

#[test]
fn a_meter_with_thirty_values_takes_four_requests() {
    let (bench, requests) = meter(&thirty_values(), BTreeSet::new(), Refusal::Exception(2));
    assert_eq!((numbers(&bench).len(), requests.get()), (30, 4));
}

#[test]
fn by_default_no_gap_is_read_even_after_polls_that_did() {
    let (with_gaps, _) = meter(&thirty_values(), BTreeSet::new(), Refusal::Silence);
    numbers(&with_gaps);
    let (bench, requests) = meter(&[], [2].into(), Refusal::Silence);
    let bench = bench.parameters(json!({ "address": ADDRESS, "registers": thirty_values() }));
    assert_eq!((numbers(&bench.state(with_gaps.kept_state().unwrap())).len(), requests.get()), (30, 30));
}

#[test]
fn a_profile_may_allow_gaps_and_its_offers_then_say_so() {
    let entry = json!({ "at": 0, "status": { "5": [0] }, "quantity": "level", "unit": "m" });
    for (read_gaps, expected) in [(false, 3), (true, 1)] {
        let (bench, requests) = meter(&[], BTreeSet::new(), Refusal::Silence);
        let profile =
            json!({ "name": "Box", "read_gaps": read_gaps, "values": [{ "name": "Level", "entry": entry }] });
        let listed = bench
            .parameters(json!({ "address": ADDRESS }))
            .observe(json!({ "list": "", "profile": profile }));
        let needed = ("inquisitor:offer-parameters".to_owned(), r#"{"read_gaps":true}"#.into());
        assert_eq!(
            (listed.unwrap().readings()[0].attributes.contains(&needed), requests.get()),
            (read_gaps, expected)
        );
    }
}

#[test]
fn a_dead_device_costs_one_request_once_it_has_answered() {
    let (alive, _) = meter(&thirty_values(), BTreeSet::new(), Refusal::Silence);
    numbers(&alive);
    for (state, expected) in [(Vec::new(), 2), (alive.kept_state().unwrap(), 1)] {
        let (dead, requests) = meter(&thirty_values(), (0..4000).collect(), Refusal::Silence);
        assert!(numbers(&dead.state(state)).is_empty());
        assert_eq!(requests.get(), expected);
    }
}

#[test]
fn a_split_request_is_tried_whole_again_after_a_day() {
    let (refusing, _) = meter(&thirty_values(), [2].into(), Refusal::Silence);
    let refusing = refusing.clock(0);
    assert_eq!(numbers(&refusing).len(), 30);
    for (hours, expected) in [(23, 30), (25, 4)] {
        let (mended, requests) = meter(&thirty_values(), BTreeSet::new(), Refusal::Silence);
        numbers(&mended.state(refusing.kept_state().unwrap()).clock(hours * 3_600_000_000_000));
        assert_eq!(requests.get(), expected);
    }
}

#[test]
fn any_map_on_any_device_gives_the_values_of_single_reads() {
    for seed in 1..300_u64 {
        let mut state = seed;
        let mut below = |bound: u16| {
            state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            (state >> 40) as u16 % bound
        };
        let refusal = [
            Refusal::Exception(1),
            Refusal::Exception(2),
            Refusal::Exception(4),
            Refusal::Exception(11),
            Refusal::Silence,
            Refusal::HangUp,
        ][usize::from(below(6))];
        let mut registers = Vec::new();
        let mut wanted = BTreeSet::new();
        let mut at = 0;
        for _ in 0..=below(30) {
            let widest = [2, 3, 8, 90][usize::from(below(4))];
            at += 1 + below(widest);
            let (kind, words) = [("uint16", 1), ("uint32", 2), ("int64", 4)][usize::from(below(3))];
            let mut entry = register(at, kind);
            wanted.extend(at..at + words);
            if below(6) == 0 {
                let distance = 4 + below(20);
                entry["exponent_at"] = format!("+{distance}").into();
                wanted.insert(at + distance);
            }
            registers.push(entry);
        }
        // A device that does not answer for a wanted register fails the poll, as it would in any order of requests.
        let has_bad_values = matches!(refusal, Refusal::Exception(2 | 4));
        let rarity = [1, 4, 40][usize::from(below(3))];
        let missing = BTreeSet::from_iter((0..at + 30).filter(|at| match wanted.contains(at) {
            true => has_bad_values && below(25) == 0,
            false => below(rarity) == 0,
        }));

        let single = |entry| numbers(&meter(std::slice::from_ref(entry), missing.clone(), refusal).0);
        let expected = BTreeSet::from_iter(registers.iter().flat_map(single));
        let (bench, requests) = meter(&registers, missing.clone(), refusal);
        let mut costs = Vec::new();
        for _ in 0..3 {
            let read = numbers(&bench);
            assert_eq!(
                read,
                expected,
                "seed {seed}: {:?}",
                Vec::from_iter(read.symmetric_difference(&expected))
            );
            costs.push(requests.take());
        }
        assert!(costs[1] <= costs[0] && costs[1] == costs[2], "seed {seed}: {costs:?}");

        // By default, a device that lacks every unwanted register never notices.
        let unwanted = (0..at + 30).filter(|at| !wanted.contains(at)).collect();
        let (bench, requests) = meter(&[], unwanted, Refusal::HangUp);
        let bench = bench.parameters(json!({ "address": ADDRESS, "registers": registers }));
        assert!(
            bench.observe(json!({})).is_ok()
                && bench.logs().iter().all(|line| !line.message.contains("gaps")),
            "seed {seed}"
        );
        assert!(requests.get() > 0);
    }
}

#[test]
fn a_wanted_register_for_which_the_device_stays_silent_is_named() {
    let (bench, _) = meter(&[register(0, "uint16"), register(400, "uint32")], [400].into(), Refusal::Silence);
    let error = bench.observe(json!({})).unwrap_err().to_string();
    assert!(
        error.starts_with("unavailable: the request for 2 holding registers at 400 has failed"),
        "{error}"
    );
}
