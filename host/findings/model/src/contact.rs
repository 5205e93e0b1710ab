//! The unit of a contact, such as `{(0=closed,1=open)}`. It is a UCUM annotation, so the numbers carry their meaning
//! into every report and export.

/// The words that gateways send for a contact that they cannot reach.
const NO_STATE: [&str; 3] = ["unknown", "unavailable", "offline"];

/// The two words that a contact sends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ContactWords<'a> {
    /// The word that is recorded as 0.
    pub zero: &'a str,
    /// The word that is recorded as 1.
    pub one: &'a str,
}

impl<'a> ContactWords<'a> {
    /// Returns the words that a unit names, if it is the unit of a contact.
    pub fn of_unit(unit: &'a str) -> Option<Self> {
        let (zero, one) = unit.strip_prefix("{(0=")?.strip_suffix(")}")?.split_once(",1=")?;
        Some(Self { zero, one })
    }

    /// Returns the unit that names these words.
    pub fn unit(self) -> String {
        format!("{{(0={},1={})}}", self.zero, self.one)
    }

    /// Returns the word of a recorded number.
    pub fn word(self, number: f64) -> &'a str {
        if number < 0.5 { self.zero } else { self.one }
    }

    /// Returns the number of a word, whatever its case. A contact that sends only changes may say nothing more for a day,
    /// so a third state, such as `ajar`, counts as 1 too. Returns `None` if the word says that the state is unknown.
    pub fn number(self, word: &str) -> Option<f64> {
        let is = |other: &str| word.trim().eq_ignore_ascii_case(other);
        if is(self.zero) {
            Some(0.0)
        } else if is(self.one) || !NO_STATE.into_iter().any(is) {
            Some(1.0)
        } else {
            None
        }
    }
}
