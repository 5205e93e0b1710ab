//! The UCUM codes of the usual engineering units, which OPC UA names by the codes of UNECE Recommendation 20.

use inquisitor_sdk::DeviceUnit;
use inquisitor_units::{Place, code_of};
use opcua_types::EUInformation;

const UNECE: &str = "http://www.opcfoundation.org/UA/units/un/cefact";

pub(crate) fn of(unit: &EUInformation, is_stated: bool) -> DeviceUnit {
    // The id holds the letters of the code, one in each byte. Many servers leave the namespace empty.
    let bytes = unit.unit_id.to_be_bytes();
    let code = str::from_utf8(&bytes).unwrap_or_default().trim_start_matches('\0');
    match ucum(code) {
        Some(ucum) if [UNECE, ""].contains(&unit.namespace_uri.as_ref()) => DeviceUnit::Ucum(ucum),
        _ => named(unit.display_name.text.as_ref(), is_stated),
    }
}

/// A unit that has only a name for display. `is_stated` says whether the manifest names a unit too.
pub(crate) fn named(name: &str, is_stated: bool) -> DeviceUnit {
    let name = name.trim();
    let mut code = match name {
        "" => return DeviceUnit::Unstated,
        "%" => Some("%"),
        _ => code_of(&name.to_lowercase(), Place::Heading),
    };
    // Other names yield to the manifest, which may have an equal unit with another code, such as `hPa` for "mbar".
    if code.is_none() && !is_stated {
        code = code_of(name, Place::File);
    }
    code.map_or_else(|| DeviceUnit::Unknown(format!("the unit {name:.40}")), DeviceUnit::Ucum)
}

fn ucum(code: &str) -> Option<&'static str> {
    Some(match code {
        "CEL" => "Cel",
        "FAH" => "[degF]",
        "KEL" => "K",
        "P1" => "%",
        "59" => "[ppm]",
        "C62" => "1",
        "PAL" => "Pa",
        "A97" => "hPa",
        "KPA" => "kPa",
        "MPA" => "MPa",
        "MBR" => "mbar",
        "BAR" => "bar",
        "PS" => "[psi]",
        "2Z" => "mV",
        "VLT" => "V",
        "KVT" => "kV",
        "4K" => "mA",
        "AMP" => "A",
        "OHM" => "Ohm",
        "WTT" => "W",
        "KWT" => "kW",
        "MAW" => "MW",
        "WHR" => "W.h",
        "KWH" => "kW.h",
        "MWH" => "MW.h",
        "JOU" => "J",
        "KJO" => "kJ",
        "HTZ" => "Hz",
        "KHZ" => "kHz",
        "RPM" | "M46" | "C94" => "1/min",
        "4H" => "um",
        "MMT" => "mm",
        "CMT" => "cm",
        "MTR" => "m",
        "INH" => "[in_i]",
        "FOT" => "[ft_i]",
        "DD" => "deg",
        "C81" => "rad",
        "C16" => "mm/s",
        "MTS" => "m/s",
        "2X" => "m/min",
        "KMH" => "km/h",
        "MSK" => "m/s2",
        "MGM" => "mg",
        "GRM" => "g",
        "KGM" => "kg",
        "TNE" => "t",
        "LBR" => "[lb_av]",
        "KMQ" => "kg/m3",
        "GL" => "g/L",
        "M1" => "mg/L",
        "GP" => "mg/m3",
        "GQ" => "ug/m3",
        "MLT" => "mL",
        "LTR" => "L",
        "MTQ" => "m3",
        "L2" => "L/min",
        "E32" => "L/h",
        "MQH" => "m3/h",
        "MQS" => "m3/s",
        "KGS" => "kg/s",
        "E93" => "kg/h",
        "NEW" => "N",
        "B47" => "kN",
        "NU" => "N.m",
        "LUX" => "lx",
        "C26" => "ms",
        "SEC" => "s",
        "MIN" => "min",
        "HUR" => "h",
        _ => return None,
    })
}
