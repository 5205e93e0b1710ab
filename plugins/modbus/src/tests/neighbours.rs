//! Bits, neighbours and profiles.

use super::*;

/// A device with these holding registers.
fn holding(words: &[u16]) -> impl FnMut(&[u8]) -> Answer + use<> {
    let bytes = Vec::from_iter(words.iter().flat_map(|word| word.to_be_bytes()));
    move |request| {
        answer(request, &bytes[2 * usize::from(request[9])..][..2 * usize::from(request[11])]).into()
    }
}

fn read(mut register: Json, device: impl FnMut(&[u8]) -> Answer + 'static) -> Result<f64, String> {
    register["quantity"] = "temperature".into();
    register["unit"] = "Cel".into();
    let observation =
        bench(json!([register]), device).observe(json!({})).map_err(|error| error.to_string())?;
    Ok(observation.readings()[0].value.as_f64().unwrap())
}

#[test]
fn a_single_bit_is_a_value_or_a_status() {
    let device = || holding(&[45, 0b0100]);
    assert_eq!(read(json!({ "at": 1, "bit": 2 }), device()), Ok(1.0));
    assert_eq!(read(json!({ "at": 0, "type": "uint32", "bit": 17 }), device()), Ok(0.0));
    assert_eq!(read(json!({ "at": 0, "status": { "holding 1 bit 3": [0] } }), device()), Ok(45.0));
    assert!(
        read(json!({ "at": 0, "status": { "+1 bit 2": [0] } }), device()).unwrap_err().contains("status `1`")
    );
    assert!(read(json!({ "at": 0, "bit": 16 }), device()).unwrap_err().contains("bits 0 to 15"));
    assert!(
        read(json!({ "at": 0, "status": { "-1": [0] } }), device()).unwrap_err().contains("is no address")
    );
}

#[test]
fn a_scale_factor_counts_only_if_it_stays_the_same_around_the_value() {
    // The two registers are too far apart for one request.
    let register = json!({ "at": 0, "exponent_at": "200" });
    let device = |value, exponent| holding(&[&[value][..], &[0; 199], &[exponent]].concat());
    assert_eq!(read(register.clone(), device(82, 0xffff)), Ok(8.2));
    assert!(read(register.clone(), device(82, 0x8000)).is_err());
    for changes_after in [1, 2] {
        let mut requests = 0;
        let switching = move |request: &[u8]| {
            requests += 1;
            if requests > changes_after { device(820, 0xfffe)(request) } else { device(82, 0xffff)(request) }
        };
        assert!(read(register.clone(), switching).unwrap_err().contains("changed while"));
    }
}

#[test]
fn a_listed_probe_is_found_again_in_another_row() {
    let entry = json!({ "at": 2, "rows": { "count": 2, "step": 2 }, "scale": 0.1, "quantity": "temperature", "unit": "Cel" });
    let profile = json!({ "name": "Box", "when": { "0": [7] }, "values": [{ "name": "Probe *", "id_at": ["-1"], "entry": entry }] });
    let list = |words: &[u16]| {
        bench(json!([]), holding(words)).observe(json!({ "list": "probe 2", "profile": profile }))
    };
    assert!(list(&[8]).unwrap_err().message().contains("does not fit the device: `0` holds `8`"));

    let listed = list(&[7, 501, 45, 502, 61]).unwrap();
    let [offer] = listed.readings() else { panic!("{listed:?}") };
    let entry = offer.attributes.iter().find(|(name, _)| name == "inquisitor:offer");
    let Some((_, Value::Text(entry))) = entry else { panic!("{offer:?}") };
    assert_eq!(read(entry.parse().unwrap(), holding(&[7, 502, 62, 501, 45])), Ok(6.2));
    assert!(
        read(entry.parse().unwrap(), holding(&[7, 0, 0, 501, 45]))
            .unwrap_err()
            .contains("no entry has `502`")
    );
}
