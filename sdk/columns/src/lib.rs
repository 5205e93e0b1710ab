//! Finds the column that a user means: by its name, or by the quantity that it measures.
//!
//! The instruments `table`, `thermal` and `humidity` and the command `inquisitor check` share these rules.
//!
//! The modules [`labels`], [`sensors`] and [`notes`] read what a row says beside its values.

pub mod labels;
pub mod notes;
pub mod sensors;
#[cfg(feature = "sdk")]
pub mod substrate;

/// The position of the column called `wanted`. An exact name comes first. Otherwise case and spaces are ignored, and then
/// also a unit after the name, as in `Temp (°C)`. `None` if no column fits, or several fit equally well.
///
/// ```
/// let names = ["Time", "Temp (°C)", "RH, %"];
/// assert_eq!(inquisitor_columns::named(&names, "temp"), Some(1));
/// ```
pub fn named(names: &[&str], wanted: &str) -> Option<usize> {
    let plain = |name: &str| name.split_whitespace().collect::<String>().to_lowercase();
    let without_unit = |name: &str| plain(name.split(['(', '[', ',']).next().unwrap_or_default());
    let fitting = |form: &dyn Fn(&str) -> String| -> Vec<usize> {
        (0..names.len()).filter(|at| form(names[*at]) == plain(wanted)).collect()
    };
    names.iter().position(|name| *name == wanted).or_else(|| {
        let found = [fitting(&plain), fitting(&without_unit)].into_iter().find(|found| !found.is_empty())?;
        (found.len() == 1).then(|| found[0])
    })
}

/// What is known about the unit of a column.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Unit {
    /// The column states no unit.
    Unknown,
    /// Its unit converts to the one that is wanted.
    Fits,
    /// Its unit is of another kind.
    Differs,
}

/// How well a numeric column fits what is wanted. The best columns have the greatest value.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fit {
    /// It measures something else, or is a row number, a limit or a calculated value.
    No,
    /// Nothing speaks for it or against it.
    Possible,
    /// Its unit or its name says that it measures the quantity.
    Stated,
}

/// How well the column with this name and unit fits `quantity`. `None` accepts any quantity.
pub fn fit(name: &str, unit: Unit, quantity: Option<&str>) -> Fit {
    let words = Words::of(name);
    let mentioned: Vec<&str> = words.quantities().collect();
    let is_named = quantity.map_or(!mentioned.is_empty(), |quantity| mentioned.contains(&quantity));
    // `Pressure sensor (°C)` is a temperature, but the percent of `Battery (%)` is not a humidity.
    let unit_settles = unit == Unit::Fits && quantity != Some("humidity");
    let is_other = quantity.is_some() && !mentioned.is_empty() && !is_named && !unit_settles;
    if unit == Unit::Differs || is_other || is_limit(name) || is_calculated(name) {
        Fit::No
    } else if unit == Unit::Fits || is_named {
        Fit::Stated
    } else if is_counter(name) {
        Fit::No
    } else {
        Fit::Possible
    }
}

/// The positions of the columns that fit best. Empty if none fits.
pub fn best(fits: &[Fit]) -> Vec<usize> {
    let best = fits.iter().max().filter(|best| **best > Fit::No);
    (0..fits.len()).filter(|at| Some(&fits[*at]) == best).collect()
}

/// The quantity that a name mentions, such as `temperature` for `Temp. 2`.
pub fn quantity_in(name: &str) -> Option<&'static str> {
    Words::of(name).quantities().next()
}

/// Whether a column with this name usually says which sensor a row is from.
pub fn names_sensors(name: &str) -> bool {
    Words::of(name).has(&SENSORS)
}

/// Whether a column with this name usually holds a limit, a set point or the state of an alarm.
pub fn is_limit(name: &str) -> bool {
    Words::of(name).has(&LIMITS)
}

/// Whether a column with this name usually holds a value that a logger calculates from its readings, such as a dew point.
pub fn is_calculated(name: &str) -> bool {
    Words::of(name).has(&CALCULATED)
}

/// Whether a column with this name usually holds a row number or a serial number.
pub fn is_counter(name: &str) -> bool {
    Words::of(name).has(&COUNTERS) || name.trim() == "#"
}

/// Signs of a meaning in a name.
struct Signs {
    /// These count anywhere in the name, with everything but letters removed.
    parts: &'static [&'static str],
    /// These count only as whole words.
    words: &'static [&'static str],
}

#[rustfmt::skip]
const QUANTITIES: [(&str, Signs); 7] = [
    (
        "temperature",
        Signs {
            parts: &["temper", "tempér", "celsius", "fahrenheit", "teplota", "температ", "lämpötila", "hőmérs", "sıcaklık", "温度",
                "溫度", "気温", "온도"],
            words: &["temp", "tempc", "tempf", "tmp", "t", "tc", "tt", "tmin", "tmax", "tavg", "mintemp", "maxtemp", "tempmin", "tempmax"],
        },
    ),
    (
        "humidity",
        Signs {
            parts: &["umid", "humed", "feucht", "vocht", "влажн", "kosteus", "fukt", "fugt", "wilgot", "vlhk", "湿度", "濕度", "습도"],
            words: &["hum", "humi", "rh", "rf"],
        },
    ),
    ("pressure", Signs { parts: &["pressure", "pression", "druck"], words: &["press", "pres", "baro"] }),
    ("mass", Signs { parts: &["weight", "gewicht"], words: &["mass", "masse"] }),
    ("voltage", Signs { parts: &["voltage", "spannung"], words: &["volt", "volts"] }),
    ("battery", Signs { parts: &["batt"], words: &["bat"] }),
    ("signal_strength", Signs { parts: &["rssi", "linkquality", "signalstrength"], words: &[] }),
];

const LIMITS: Signs =
    Signs { parts: &["alarm", "limit", "threshold", "setpoint", "sollwert", "grenz"], words: &[] };

const CALCULATED: Signs = Signs {
    parts: &["dewp", "taupunkt", "heatindex", "wetbulb", "windchill", "feelslike"],
    words: &["dew", "mkt", "vpd", "uncertainty", "std", "stdev", "stddev"],
};

const COUNTERS: Signs = Signs {
    parts: &["serial", "index", "nummer"],
    words: &["id", "idx", "no", "nr", "num", "number", "record", "row", "seq", "sample", "sn"],
};

const SENSORS: Signs = Signs {
    parts: &[
        "sensor", "logger", "device", "probe", "channel", "entity", "serial", "location", "position",
        "station",
    ],
    words: &["id", "name", "room", "tag", "quantity", "measurement", "parameter", "variable", "field"],
};

/// The lower-case words of a name. A word ends at anything but a letter, and before a capital that follows a small letter.
struct Words(Vec<String>);

impl Words {
    fn of(name: &str) -> Self {
        let mut spaced = String::new();
        let mut follows_small = false;
        for letter in name.chars() {
            if !letter.is_alphabetic() || (follows_small && letter.is_uppercase()) {
                spaced.push(' ');
            }
            if letter.is_alphabetic() {
                spaced.extend(letter.to_lowercase());
            }
            follows_small = letter.is_lowercase();
        }
        Self(spaced.split_whitespace().map(str::to_owned).collect())
    }

    fn has(&self, signs: &Signs) -> bool {
        let joined = self.0.concat();
        signs.parts.iter().any(|part| joined.contains(part))
            || self.0.iter().any(|word| signs.words.contains(&word.as_str()))
    }

    fn quantities(&self) -> impl Iterator<Item = &'static str> {
        QUANTITIES.iter().filter(|(_, signs)| self.has(signs)).map(|(quantity, _)| *quantity)
    }
}

#[cfg(test)]
mod tests {
    use super::Unit::{Differs, Fits, Unknown};
    use super::*;

    fn chosen<'a>(quantity: &str, columns: &[(&'a str, Unit)]) -> Vec<&'a str> {
        let fits: Vec<Fit> = columns.iter().map(|(name, unit)| fit(name, *unit, Some(quantity))).collect();
        best(&fits).into_iter().map(|at| columns[at].0).collect()
    }

    #[test]
    fn a_name_matches_without_case_spaces_or_unit() {
        let names = ["Temp", "temp", "Air  Temp (°C)", "RH, %", "Ch [V]", "Ch [A]"];
        let found = ["temp", "TEMP", "air temp", "rh", "Ch", "ch[a]"].map(|wanted| named(&names, wanted));
        assert_eq!(found, [Some(1), None, Some(2), Some(3), None, Some(5)]);
    }

    #[test]
    fn limits_counters_and_calculated_values_are_not_readings() {
        let columns = [
            ("#", Unknown),
            ("Celsius(°C)", Fits),
            ("High Alarm", Unknown),
            ("DewPt, °F", Fits),
            ("Heat Index (°F)", Fits),
            ("RH, %", Differs),
            ("Serial Number", Unknown),
        ];
        assert_eq!(chosen("temperature", &columns), ["Celsius(°C)"]);
    }

    #[test]
    fn a_column_without_a_telling_name_is_taken_only_if_no_other_has_one() {
        assert_eq!(chosen("temperature", &[("Index", Unknown), ("state", Unknown)]), ["state"]);
        assert_eq!(chosen("temperature", &[("AirTemp_Avg", Unknown), ("state", Unknown)]), ["AirTemp_Avg"]);
        assert!(chosen("temperature", &[("Humidity", Unknown)]).is_empty());
    }

    #[test]
    fn equally_good_columns_are_all_returned() {
        assert_eq!(chosen("temperature", &[("T1", Unknown), ("Ch 2 (°C)", Fits)]), ["T1", "Ch 2 (°C)"]);
    }

    #[test]
    fn a_percentage_is_not_always_a_humidity() {
        assert_eq!(chosen("humidity", &[("Battery (%)", Fits), ("Ch 2 (%)", Fits)]), ["Ch 2 (%)"]);
    }
}
