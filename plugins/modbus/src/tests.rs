mod gaps;
mod gateways;
mod neighbours;
mod numbers;
mod writes;

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use inquisitor_sdk::Value;
use inquisitor_sdk::testing::{Answer, Bench, Json, json};

use super::*;

const ADDRESS: &str = "10.0.0.5:502";

fn bench(registers: Json, device: impl FnMut(&[u8]) -> Answer + 'static) -> Bench<Modbus> {
    Bench::new().parameters(json!({ "address": ADDRESS, "registers": registers })).tcp(ADDRESS, device)
}

/// The answer to a request, with these bytes as register values.
fn answer(request: &[u8], data: &[u8]) -> Vec<u8> {
    let length = u8::try_from(data.len()).unwrap();
    let mut answer = request[..4].to_vec();
    answer.extend([0, length + 3, request[6], request[7], length]);
    answer.extend(data);
    answer
}

fn temperature() -> Json {
    json!([{ "at": 0, "type": "float32", "quantity": "temperature", "unit": "Cel", "accuracy": 0.3 }])
}

#[test]
fn by_default_only_adjacent_registers_are_read_in_one_request() {
    let requests = Rc::new(RefCell::new(Vec::new()));
    let seen = Rc::clone(&requests);
    let registers = json!([
        { "at": 12, "quantity": "far", "unit": "1" },
        { "at": 2, "type": "int16", "scale": 0.1, "quantity": "outside", "unit": "Cel" },
        { "at": 0, "type": "float32", "quantity": "inside", "unit": "Cel" },
        { "at": 3, "type": "uint32", "word_order": "little", "quantity": "count", "unit": "1" },
        { "at": 0, "table": "coil", "quantity": "pump", "unit": "1" },
        { "at": 9, "table": "coil", "quantity": "valve", "unit": "1" },
        { "at": 8, "table": "coil", "quantity": "door", "unit": "1" },
    ]);
    let parameters = json!({ "address": ADDRESS, "registers": registers });
    let bench = Bench::<Modbus>::new().parameters(parameters).tcp(ADDRESS, move |request| {
        seen.borrow_mut().push(request[7..].to_vec());
        match request[9] {
            0 if request[7] == 3 => {
                let mut data = 4.5_f32.to_be_bytes().to_vec();
                data.extend((-15_i16).to_be_bytes());
                data.extend([0, 2, 0, 1]);
                answer(request, &data).into()
            }
            0 => answer(request, &[1]).into(),
            8 => answer(request, &[0b10]).into(),
            _ => answer(request, &[0, 7]).into(),
        }
    });
    let observation = bench.observe(json!({})).unwrap();
    let value = |quantity: &str| {
        let mut readings = observation.readings().iter();
        readings.find(|reading| reading.quantity == quantity).unwrap().value.clone()
    };
    assert_eq!(value("inside"), Value::Number(4.5));
    assert_eq!(value("outside"), Value::Number(-1.5));
    assert_eq!(value("count"), Value::Number(65538.0));
    assert_eq!(value("far"), Value::Number(7.0));
    assert_eq!([value("pump"), value("door"), value("valve")], [true.into(), false.into(), true.into()]);
    let expected = [[3, 0, 0, 0, 5], [3, 0, 12, 0, 1], [1, 0, 0, 0, 1], [1, 0, 8, 0, 2]];
    assert_eq!(*requests.borrow(), expected);
}

#[test]
fn a_request_asks_for_125_registers_at_most() {
    let registers = (0..130).map(|at| place::Place { at, ..place::Place::default() }).collect();
    let counts: Vec<u16> =
        blocks::of(registers, None, |_, _| true).iter().map(|group| group.block.count).collect();
    assert_eq!(counts, [125, 5]);
}

#[test]
fn an_exception_has_its_name_and_leaves_the_others() {
    let registers = json!([
        { "at": 0, "quantity": "level", "unit": "m" },
        { "at": 9, "quantity": "flow", "unit": "m3/h" },
    ]);
    let refuse = |request: &[u8], code: u8| {
        let mut answer = request[..4].to_vec();
        answer.extend([0, 3, request[6], request[7] | 0x80, code]);
        Answer::from(answer)
    };
    let one = bench(registers.clone(), move |request| {
        if request[9] + request[11] > 9 { refuse(request, 2) } else { answer(request, &[0, 5]).into() }
    });
    assert_eq!(one.observe(json!({})).unwrap().len(), 1);
    assert!(one.logs()[0].message.starts_with("no reading of flow: 1 holding register at 9"));
    let all = bench(registers, move |request| refuse(request, 6)).observe(json!({})).unwrap_err();
    assert_eq!(
        all.to_string(),
        "unavailable: 1 holding register at 0 of 10.0.0.5:502: SERVER DEVICE BUSY (exception 6)"
    );
}

#[test]
fn a_reading_outlives_a_later_request_that_fails() {
    let registers = json!([
        { "at": 0, "quantity": "level", "unit": "m" },
        { "at": 1, "status": { "50": [0] }, "quantity": "unconfirmed", "unit": "m" },
        { "at": 9, "quantity": "flow", "unit": "m3/h" },
    ]);
    let bench = bench(registers, |request| match request[9] {
        0 => answer(request, &[0, 92, 0, 5]).into(),
        50 => answer(request, &[0, 0]).into(),
        _ => Answer::silence(),
    });
    assert!(matches!(bench.observe(json!({})), Err(Error::Unavailable { .. })));
    let salvaged = bench.salvaged().unwrap();
    assert_eq!(
        Vec::from_iter(salvaged.readings().iter().map(|reading| reading.value.as_f64())),
        [Some(92.0)]
    );
}

#[test]
fn an_answer_that_does_not_belong_to_the_request_is_none() {
    type Forge = fn(&mut Vec<u8>);
    let forgeries: [(Forge, &str); 7] = [
        (|answer| answer[..2].copy_from_slice(&[0, 9]), "answered transaction 9 and was asked"),
        (|answer| answer[2] = 9, "does not speak Modbus TCP"),
        (|answer| answer[4] = 255, "does not speak Modbus TCP"),
        (|answer| answer[6] = 2, "answered for device 2 and not for 1"),
        (|answer| answer[7] = 4, "gave other data than the 2 holding registers"),
        (|answer| answer[8] = 2, "gave other data than the 2 holding registers"),
        (|answer| answer.truncate(8), "did not complete its answer within 5 s"),
    ];
    for (forge, expected) in forgeries {
        let forged = bench(temperature(), move |request| {
            let mut answer = answer(request, &4.5_f32.to_be_bytes());
            forge(&mut answer);
            answer.into()
        });
        let error = forged.observe(json!({})).unwrap_err().to_string();
        assert!(error.starts_with("unavailable: 10.0.0.5:502 ") && error.contains(expected), "{error}");
    }
    let nan = bench(temperature(), |request| answer(request, &f32::NAN.to_be_bytes()).into());
    assert_eq!(nan.observe(json!({})).unwrap_err(), Error::failed("register 0 holds no value"));
}

#[test]
fn wrong_parameters_say_what_to_write() {
    let cases = [
        (json!({ "at": 65535, "type": "float32" }), "at", "no room"),
        (json!({ "table": "coil", "type": "int16" }), "table", "single bits"),
        (json!({ "accuracy": { "percent_of_range": 1 } }), "accuracy", "`range: 10`"),
        (json!({ "type": "float" }), "type", "`float32`"),
    ];
    for (change, field, text) in cases {
        let mut register = json!({ "at": 0, "quantity": "level", "unit": "m" });
        register.as_object_mut().unwrap().extend(change.as_object().unwrap().clone());
        match bench(json!([register]), |_| Answer::silence()).open().err() {
            Some(Error::InvalidParameters { pointer, message }) => {
                assert_eq!(pointer, format!("/registers/0/{field}"), "{message}");
                assert!(message.contains(text), "{message}");
            }
            other => panic!("{other:?}"),
        }
    }
}

#[test]
fn a_mark_for_no_value_is_known_in_32_bits() {
    let mut registers = temperature();
    registers[0]["invalid"] = json!([-999.9]);
    assert!(
        bench(registers, |request| answer(request, &(-999.9_f32).to_be_bytes()).into())
            .observe(json!({}))
            .is_err()
    );
}

#[test]
fn a_value_is_the_decimal_that_the_device_means() {
    let float = |number: f32| number.to_be_bytes().to_vec();
    for (kind, data, scale, offset, expected) in [
        ("float32", float(8.1), 1.0, 0.0, 8.1),
        ("float32", float(8.100_001), 1.0, 0.0, 8.100_001),
        ("float32", float(-1.1e-30), 1.0, 0.0, -1.1e-30),
        ("float32", float(281.35), 1.0, -273.15, 8.2),
        ("float32", float(f32::INFINITY), 0.1, 0.0, 9.9e37),
        ("float64", (0.1_f64 + 0.2).to_be_bytes().to_vec(), 1.0, 0.0, 0.1 + 0.2),
        ("int16", vec![0, 82], 0.1, 0.0, 8.2),
        ("uint16", vec![1, 226], 0.1, -40.0, 8.2),
    ] {
        let register = json!({ "at": 0, "type": kind, "scale": scale, "offset": offset, "quantity": "level", "unit": "m" });
        let observation =
            bench(json!([register]), move |request| answer(request, &data).into()).observe(json!({}));
        assert_eq!(observation.unwrap().readings()[0].value, Value::Number(expected), "{register}");
    }
}

#[test]
fn a_whole_number_is_no_more_accurate_than_its_step() {
    let registers = json!([{ "at": 0, "quantity": "temperature", "unit": "Cel", "accuracy": 0.2 }]);
    let observation = bench(registers, |request| answer(request, &[0, 7]).into()).observe(json!({})).unwrap();
    assert_eq!(observation.readings()[0].uncertainty, Some(1.0 / 12.0_f64.sqrt()));
}

#[test]
fn a_slow_device_gets_pauses_and_small_requests() {
    let registers: Vec<Json> = (0..5)
        .map(|at| json!({ "at": 2 * at, "type": "uint32", "quantity": "count", "unit": "1" }))
        .collect();
    let mut parameters = json!({
        "address": ADDRESS, "registers": registers, "max_registers": 5, "pause_after_connect": 1, "pause_between_requests": 0.25,
    });
    let bench = bench(json!([]), |request| {
        assert!(matches!(request[11], 2 | 4), "a value is never split");
        answer(request, &vec![0; 2 * usize::from(request[11])]).into()
    })
    .parameters(parameters.clone());
    let mut session = bench.open().unwrap();
    for _ in 0..2 {
        assert_eq!(session.observe(json!({})).unwrap().len(), 5);
    }
    let pauses: Vec<u128> = bench.sleeps().iter().map(Duration::as_millis).collect();
    assert_eq!(pauses, [1000, 250, 250, 250, 250, 250]);
    parameters["max_registers"] = json!(1);
    assert!(
        bench.parameters(parameters).observe(json!({})).unwrap_err().to_string().contains("`max_registers`")
    );
}

/// Holding register 0 of device 1 on a serial port.
fn on_the_bus(answer: impl Into<Answer>) -> Result<Option<f64>, String> {
    let answer = answer.into();
    let parameters =
        json!({ "address": "bus", "registers": [{ "at": 0, "quantity": "level", "unit": "m" }] });
    let bench = Bench::<Modbus>::new().parameters(parameters).tcp("bus:1", move |request| {
        assert_eq!(request, REQUEST);
        answer.clone()
    });
    bench.observe(json!({})).map(|read| read.readings()[0].value.as_f64()).map_err(|error| error.to_string())
}

const REQUEST: &[u8] = &[1, 3, 0, 0, 0, 1, 0x84, 0x0a];

#[test]
fn an_rtu_answer_is_found_among_echoes_noise_and_other_devices() {
    let (own, other) = (rtu::with_crc(&[1, 3, 2, 0, 7]), rtu::with_crc(&[2, 3, 2, 0, 9]));
    for bytes in [
        own.clone(),
        [REQUEST, &own].concat(),
        [&[0][..], &own, &[0xff]].concat(),
        [&other[..], &own].concat(),
    ] {
        assert_eq!(on_the_bus(&bytes), Ok(Some(7.0)), "{bytes:?}");
        let at_1200_baud = |answer: Answer, byte: &u8| answer.then_after(Duration::from_millis(9), [*byte]);
        assert_eq!(
            on_the_bus(bytes.iter().fold(Answer::silence(), at_1200_baud)),
            Ok(Some(7.0)),
            "{bytes:?}"
        );
    }
}

#[test]
fn a_wrong_rtu_answer_is_no_reading() {
    let own = rtu::with_crc(&[1, 3, 2, 0, 7]);
    let cases: [(Answer, &str); 9] = [
        (rtu::with_crc(&[1, 0x83, 2]).into(), "ILLEGAL DATA ADDRESS"),
        ([1, 3, 2, 0, 7, 0, 0].into(), "wrong CRC: `01 03 02 00 07 00 00`"),
        (rtu::with_crc(&[2, 3, 2, 0, 7]).into(), "answered for device 2 and not for 1"),
        (rtu::with_crc(&[1, 4, 2, 0, 7]).into(), "gave other data"),
        (REQUEST.into(), "check `device`"),
        (Answer::from(&own[..4]), "it sent `01 03 02 00`"),
        ("hello".into(), "does not speak Modbus RTU"),
        (Answer::from(&own).then_after(Duration::from_millis(20), &own), "more than one answer"),
        (Answer::silence().then_after(Duration::from_secs(7), &own), "raise `timeout`"),
    ];
    for (answer, expected) in cases {
        let error = on_the_bus(answer).unwrap_err();
        assert!(error.contains(expected), "{error}");
    }
}
