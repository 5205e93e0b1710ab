//! Orders of bytes, and numbers that stand for no value.

use super::*;

const OVERLOAD: f64 = 9.9e37;

fn read(mut register: Json, data: &[u8]) -> Result<f64, String> {
    register["at"] = 0.into();
    register["quantity"] = "power".into();
    register["unit"] = "W".into();
    let data = data.to_vec();
    let observed = bench(json!([register]), move |request| answer(request, &data).into()).observe(json!({}));
    Ok(observed.map_err(|error| error.to_string())?.readings()[0].value.as_f64().unwrap())
}

#[test]
fn each_order_of_bytes_is_read_and_written() {
    for (word_order, byte_order, data) in [
        ("big", "big", [1, 2, 3, 4]),
        ("little", "big", [3, 4, 1, 2]),
        ("big", "little", [2, 1, 4, 3]),
        ("little", "little", [4, 3, 2, 1]),
    ] {
        let mut entry =
            json!({ "at": 0, "type": "uint32", "word_order": word_order, "byte_order": byte_order });
        assert_eq!(read(entry.clone(), &data), Ok(f64::from(0x0102_0304)), "{entry}");

        entry["value"] = 0x0102_0304.into();
        let device = bench(json!([]), move |request| {
            assert_eq!(request[13..], data);
            [&request[..4], &[0, 6], &request[6..12]].concat().into()
        });
        device.observe(json!({ "commands": [entry] })).unwrap();
    }
    assert_eq!(read(json!({ "type": "int16", "byte_order": "little" }), &[0xfe, 0xff]), Ok(-2.0));
}

#[test]
fn the_ends_of_each_type_are_overloads() {
    for (bits, bytes) in [(16, 2), (32, 4), (64, 8)] {
        let number = |first: u8, others: u8| [vec![first], vec![others; bytes - 1]].concat();
        let signed = json!({ "type": format!("int{bits}") });
        let unsigned = json!({ "type": format!("uint{bits}") });
        assert_eq!(read(signed.clone(), &number(0x80, 0)), Ok(-OVERLOAD));
        assert_eq!(read(signed.clone(), &number(0x7f, 0xff)), Ok(OVERLOAD));
        assert_eq!(read(unsigned.clone(), &number(0xff, 0xff)), Ok(OVERLOAD));
        assert_eq!(read(signed, &number(0xff, 0xff)), Ok(-1.0));
        assert_eq!(read(unsigned.clone(), &number(0, 0)), Ok(0.0));
        assert_eq!(read(unsigned, &number(0x80, 0)), Ok(2_f64.powi(bits - 1)));
    }
    assert_eq!(read(json!({ "full_range": true }), &[0xff, 0xff]), Ok(65535.0));
    assert_eq!(read(json!({ "bit": 3 }), &[0xff, 0xff]), Ok(1.0));
}

#[test]
fn a_subnormal_number_points_to_a_wrong_order() {
    let swapped = [0, 0, 0x26, 0x42];
    assert!(read(json!({ "type": "float32" }), &swapped).unwrap_err().contains("`byte_order`"));
    assert!(read(json!({ "type": "float64" }), &1_u64.to_be_bytes()).is_err());
    assert_eq!(
        read(json!({ "type": "float32", "word_order": "little", "byte_order": "little" }), &swapped),
        Ok(41.5)
    );
    assert_eq!(read(json!({ "type": "float32" }), &[0; 4]), Ok(0.0));
    assert!(read(json!({ "type": "float32", "full_range": true }), &swapped).is_ok());
}
