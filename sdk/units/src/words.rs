//! The words that devices and loggers write in place of a number.

/// The number that stands for a reading beyond a device's range (SCPI-1999, volume 1, 7.2.1.4).
pub const OVERLOAD: f64 = 9.9e37;

/// Texts for a missing reading, in lower case and without spaces. Any run of dashes, stars or question marks is one too.
#[rustfmt::skip]
const PLACEHOLDERS: &[&str] = &[
    "nan", "-nan", "+nan", "na", "n/a", "n.a.", "#n/a", "#nv", "<na>", "nat", "null", "(null)", "none", "nil", "undefined",
    "unavailable", "unknown", "missing", "nodata", "novalue", "nc", "\\n",
];
#[rustfmt::skip]
const TOO_HIGH: &[&str] = &[
    "hi", "high", "ol", "+ol", "o.l", "o.l.", "over", "ovr", "overload", "overrange", "overflow", "outofrange", "inf", "+inf",
    "infinity", "+infinity", "∞", "+∞", "+++", "++++", "+++++", "hhh", "hhhh", "hh.h",
];
#[rustfmt::skip]
const TOO_LOW: &[&str] = &[
    "lo", "low", "-ol", "under", "underrange", "underflow", "-inf", "-infinity", "-∞", "lll", "llll", "ll.l",
];

/// What a text in place of a number stands for.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Word {
    /// A missing reading.
    Placeholder,
    /// A reading beyond the range: [`OVERLOAD`] with its sign.
    Overload(f64),
}

impl Word {
    /// `None` if the text is no usual word. Case, spaces and underscores do not matter.
    pub fn of(text: &str) -> Option<Self> {
        let word = text.trim().to_lowercase().replace([' ', '_'], "");
        if TOO_HIGH.contains(&word.as_str()) {
            Some(Self::Overload(OVERLOAD))
        } else if TOO_LOW.contains(&word.as_str()) {
            Some(Self::Overload(-OVERLOAD))
        } else {
            let is_filler = word.chars().all(|letter| "-*?.,".contains(letter));
            (is_filler || PLACEHOLDERS.contains(&word.as_str())).then_some(Self::Placeholder)
        }
    }
}
