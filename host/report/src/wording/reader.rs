//! The reader of a sentence, who decides how times and settings are written.

use inquisitor_findings::{format, legacy};
use inquisitor_values::{Parameter, Setting, Timestamp};

use crate::audience::Audience;
use crate::times::Times;

/// Whom a sentence is worded for.
#[derive(Debug, Clone, Copy)]
pub struct Reader<'a> {
    /// How the reader asked the question.
    pub audience: Audience,
    /// `None` writes times in RFC 3339.
    pub(super) times: Option<&'a Times>,
}

impl<'a> Reader<'a> {
    /// The reader of the sentences that a finding stores: the author of a manifest, with times in RFC 3339.
    pub const STORED: Self = Self { audience: Audience::Manifest, times: None };

    /// A person who reads times as `times` writes them.
    pub fn new(audience: Audience, times: &'a Times) -> Self {
        Self { audience, times: Some(times) }
    }

    pub(crate) fn time(self, time: Timestamp) -> String {
        match self.times {
            Some(times) => times.at(time),
            None => format::time(time),
        }
    }

    pub(crate) fn parameter(self, parameter: Parameter) -> String {
        self.audience.parameter(parameter)
    }

    pub(crate) fn setting(self, setting: &Setting) -> String {
        self.audience.setting(setting)
    }

    /// A sentence that was stored without its details, as far as possible in the reader's terms.
    pub(crate) fn stored_sentence(self, sentence: &str) -> String {
        if self.times.is_none() {
            return sentence.to_owned();
        }
        self.audience.words(&legacy::findings::replace_times(sentence, |time| self.time(time)))
    }
}
