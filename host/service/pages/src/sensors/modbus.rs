//! The section of the sensor forms that connects to a Modbus device.

use std::sync::Arc;

use inquisitor_access::gate::Principal;
use inquisitor_app::App;
use inquisitor_app::admission::{Draft, forms};
use inquisitor_manifest::Code;
use inquisitor_manifest::secret::escape;
use inquisitor_server::problem::{HttpError, Result};
use inquisitor_values::TenantName;
use serde_json::{Value, json};

use super::address::device;
use super::json::{number, set};
use super::listing::{self, PROFILE};
use crate::form::{Field, Form};

/// The fields that describe a register, and are empty at first. A profile takes their place.
const OF_REGISTER: [&str; 9] =
    ["at", "scale", "word_order", "byte_order", "full_range", "invalid", "bit", "status_at", "good"];

/// Returns the fields that are always shown, and those that are rarely needed.
pub(super) fn fields(form: &mut Form) -> (Vec<Field>, Vec<Field>) {
    // While a dead unit is being asked, the other sensors of its gateway wait.
    form.suggest("timeout", "2 s");
    let types = ["int16", "uint16", "int32", "uint32", "float32", "float64"].map(|name| (name, name));
    let usual = vec![
        Field::new("url", "Address", "Such as 10.0.0.5:502, or serial:NAME for a serial port of this host")
            .required(true),
        Field::new("device", "Unit identifier", "Of a device behind a gateway or on a bus. Empty: 1"),
        Field::new("at", "Register", "Counted from 0: both 40001 and 30001 in a manual are 0"),
        Field::new("table", "Table", "")
            .choice([("holding", "Holding registers (4…)"), ("input", "Input registers (3…)")]),
        Field::new("type", "Type", "").choice(types),
        Field::new("scale", "Scale", "0.1 if the register holds tenths. Empty: 1"),
    ];
    let rare = vec![
        Field::new("word_order", "Word order", "")
            .choice([("", "High word first"), ("little", "Low word first")]),
        Field::new("byte_order", "Byte order", "Within each register")
            .choice([("", "High byte first"), ("little", "Low byte first")]),
        Field::new("full_range", "Ends of the type", "Such as 65535 or -32768")
            .choice([("", "Mean a fault"), ("true", "Are real values, as in a counter")]),
        Field::new("bit", "Single bit", "Counted from 0, the lowest. Empty: the whole number"),
        Field::new("invalid", "Raw value of a broken sensor", "Such as -32768"),
        Field::new("status_at", "Where the status is", "Such as holding 7, or input 7 bit 3"),
        Field::new("good", "Good statuses", "Such as 0, or 1, 2"),
        Field::new("framing", "Framing", "").choice([("", "The usual one"), ("rtu", "RTU over TCP")]),
        Field::new("timeout", "Wait for an answer", "Such as 2 s"),
        listing::profile_field(),
    ];
    (usual, rare)
}

/// Builds the manifest's entry for `instruments`. With a profile, its entry in `registers` is empty.
pub(super) fn instrument(form: &Form) -> Result<Value> {
    let (capability, address) = device(form, "url")?;
    let mut parameters = json!({ "address": address, "registers": [register(form)?] });
    set(&mut parameters, "device", form.number("device")?.map(number));
    set(&mut parameters, "framing", form.filled("framing").map(escape));
    let timeout = form.duration("timeout")?.map(std::time::Duration::from);
    set(&mut parameters, "timeout", timeout.map(|timeout| number(timeout.as_secs_f64())));
    Ok(json!({ "type": "modbus", "parameters": parameters, "capabilities": { capability: [address] } }))
}

fn register(form: &Form) -> Result<Value> {
    if form.filled(PROFILE).is_some() {
        return match OF_REGISTER.into_iter().find(|name| form.filled(name).is_some()) {
            Some(name) => Err(HttpError::bad_request(format!(
                "`{name}` must be empty, because the profile describes the registers"
            ))),
            None => Ok(json!({})),
        };
    }
    if form.filled("at").is_none() {
        return Err(HttpError::bad_request("`at` is needed, unless you give a profile"));
    }
    let mut register = json!({ "quantity": "value", "unit": "1" });
    for name in ["table", "type", "word_order", "byte_order"] {
        set(&mut register, name, form.filled(name).map(escape));
    }
    for name in ["at", "scale", "bit"] {
        set(&mut register, name, form.number(name)?.map(number));
    }
    set(&mut register, "full_range", form.filled("full_range").map(|choice| choice == "true"));
    set(&mut register, "invalid", form.number("invalid")?.map(|raw| [number(raw)]));
    match (form.filled("status_at"), form.filled("good")) {
        (Some(address), Some(good)) => {
            register["status"][address] = good.split(',').map(|code| escape(code.trim())).collect();
        }
        (None, None) => {}
        _ => return Err(HttpError::bad_request("`status_at` and `good` need each other")),
    }
    Ok(register)
}

/// Refuses a new sensor whose line could not keep its intervals with it. `others` are the instruments that stay in the watch.
pub(super) async fn check_line(
    app: &Arc<App>,
    principal: &Principal,
    tenant: &TenantName,
    (mut new, site): (Value, Option<&str>),
    mut others: Vec<Value>,
) -> Result<()> {
    others.retain(|other| {
        other["type"] == "modbus" && other["parameters"]["address"] == new["parameters"]["address"]
    });
    // With a profile, the register is not chosen yet.
    new["parameters"]["registers"] = json!([{ "at": 0, "quantity": "value", "unit": "1" }]);
    others.push(new);
    for (number, instrument) in others.iter_mut().enumerate() {
        instrument["id"] = format!("sensor-{number}").into();
    }
    let mut manifest = json!({ "instruments": others });
    set(&mut manifest, "site", site);
    let validation = forms::validate(app, principal, tenant, Draft::new(manifest.to_string().into())).await?;
    match validation.validated.diagnostics.as_slice().iter().find(|one| one.code == Code::LineTooSlow) {
        Some(slow) => Err(HttpError::bad_request(format!(
            "`interval` is too short, because {}; {}",
            slow.message,
            slow.help.as_deref().unwrap_or_default()
        ))),
        None => Ok(()),
    }
}
