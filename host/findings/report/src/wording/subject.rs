//! The sentences that explain a requirement's decision for one subject.

use inquisitor_manifest::spec::{InputValue, Variable};
use inquisitor_model::finding::{
    Counted, Decision, Exceedance, ExcludedBy, InstrumentReading, JudgedReading, NoReadingCause, Overload,
    Side, SilentInput, SubjectFinding, SubjectReason,
};
use inquisitor_model::format::{
    counted, elapsed, elapsed_beside, elapsed_in_full, gap_limit, plain, with_unit,
};
use inquisitor_model::units::UnitError;
use inquisitor_values::{Parameter, Setting, TimeSpan, Timestamp};

use super::reader::Reader;
use super::{figures, input, lost, unjudged};
use crate::scale::Scale;

/// Returns the full sentence for each of a subject's reasons.
pub(crate) fn reasons(subject: &SubjectFinding, scale: &Scale, reader: Reader<'_>) -> Vec<String> {
    let writer = Writer { subject, scale, reader };
    let sentences = subject.reasons_details.iter().map(|reason| writer.sentence(reason));
    sentences.map(|sentence| sentence.fact + &sentence.details).collect()
}

/// The decisive facts in a few words, such as `6 h 17 min above 8 °C, peak 13.0 °C`.
pub(super) fn summary(subject: &SubjectFinding, scale: &Scale, reader: Reader<'_>) -> String {
    let reasons = &subject.reasons_details;
    if let Some(SubjectReason::Sentence { text }) = reasons.first() {
        return reader.stored_sentence(subject.summary.as_ref().unwrap_or(text));
    }
    let mut facts = Vec::new();
    if subject.decision == Decision::Conforms
        && let Some((least, greatest)) = subject.least.zip(subject.greatest)
    {
        facts.push(scale.range(least.value, greatest.value));
    }
    let writer = Writer { subject, scale, reader };
    for (position, reason) in reasons.iter().enumerate() {
        let is_decisive = match subject.decision {
            Decision::Conforms => matches!(reason, SubjectReason::PermittedExcursion { .. }),
            Decision::Undecided => position == 0,
            Decision::DoesNotConform => reason.is_failure(),
        };
        if is_decisive {
            facts.push(writer.sentence(reason).fact);
        }
    }
    facts.join("; ")
}

/// Names a point of a sweep, such as `point 7 (setpoint = 7 V)`.
pub fn point(number: usize, variables: &[Variable], texts: &[InputValue]) -> String {
    format!("point {number} ({})", setting(variables, texts))
}

/// Formats all variables of a point, such as `rail = main, setpoint = 7 V`.
pub(crate) fn setting(variables: &[Variable], texts: &[InputValue]) -> String {
    Vec::from_iter(texts.iter().map(input::assignment).chain(variables.iter().map(variable_in_words)))
        .join(", ")
}

/// Formats a variable, such as `setpoint = 5 V`.
pub(crate) fn variable_in_words(variable: &Variable) -> String {
    format!("{} = {}", variable.name, with_unit(&plain(variable.value), &variable.unit))
}

/// A sentence in two parts: a short fact, and the details that follow it in the long form.
struct Sentence {
    fact: String,
    details: String,
}

impl Sentence {
    fn new(fact: impl Into<String>, details: impl Into<String>) -> Self {
        Self { fact: fact.into(), details: details.into() }
    }

    fn fact(fact: impl Into<String>) -> Self {
        Self::new(fact, "")
    }
}

struct Writer<'a> {
    subject: &'a SubjectFinding,
    scale: &'a Scale,
    reader: Reader<'a>,
}

impl Writer<'_> {
    fn sentence(&self, reason: &SubjectReason) -> Sentence {
        let Self { subject, scale, reader } = *self;
        match reason {
            SubjectReason::BeyondLimit { exceedance, permitted } => {
                let mut sentence = self.exceedance(exceedance);
                if let Some(permitted) = permitted {
                    sentence.details += &format!(", where up to {} is permitted", scale.limit(*permitted));
                }
                sentence
            }
            SubjectReason::Excursion { exceedance } => self.exceedance(exceedance),
            SubjectReason::PermittedExcursion { exceedance } => {
                let Sentence { fact, details } = self.exceedance(exceedance);
                Sentence::new(format!("allowances cover {fact}"), details)
            }
            SubjectReason::NearLimit { side, limit, reading, guard_band } => Sentence::new(
                format!(
                    "the {} of {} is within {} of the {} limit",
                    extreme(*side),
                    scale.value(reading.value),
                    scale.difference(reading.value, *guard_band),
                    scale.limit(*limit)
                ),
                format!(" (the guard band){}", self.at(reading.at)),
            ),
            SubjectReason::TooLong { counted, permitted, lasted, is_exact } => {
                let at_least = if *is_exact { "" } else { "at least " };
                let lasted = elapsed_beside(*lasted, *permitted);
                Sentence::fact(too_long(*counted, &format!("{at_least}{lasted}"), *permitted))
            }
            SubjectReason::MayBeTooLong { counted, permitted, lasted, has_repeated_moments } => {
                Sentence::new(
                    too_long(*counted, &between(*lasted, *permitted), *permitted),
                    if *has_repeated_moments {
                        ", because nobody knows how long an extreme lasted"
                    } else {
                        ", depending on the instrument's error"
                    },
                )
            }
            SubjectReason::AmbiguousAllowance { permitted, longest, total } => Sentence::new(
                format!(
                    "`for` does not say whether {} holds per excursion or in total",
                    elapsed_in_full(*permitted)
                ),
                format!(
                    ": the longest excursion lasted {}, and all together {}",
                    between(*longest, *permitted),
                    between(*total, *permitted)
                ),
            ),
            SubjectReason::WindowTooWarm { reached, window, limit, is_certain } => Sentence::new(
                format!(
                    "the mean kinetic temperature reached {} over {}, and the limit is {}",
                    scale.beside(*reached, *limit),
                    elapsed(*window),
                    scale.limit(*limit)
                ),
                if *is_certain { "" } else { ", which is within the guard band" },
            ),
            SubjectReason::MeanTooWarm { reached, limit, is_certain } => Sentence::new(
                format!(
                    "the mean kinetic temperature is {}, and the limit is {}",
                    scale.beside(*reached, *limit),
                    scale.limit(*limit)
                ),
                match (is_certain, subject.unassessed) {
                    (true, _) => "",
                    (false, TimeSpan::ZERO) => ", which is within the guard band",
                    (false, _) => ", but a part of the period was not seen",
                },
            ),
            SubjectReason::NoDuration => {
                Sentence::fact("the readings have no duration, so no allowance for a time can cover them")
            }
            SubjectReason::NoAccuracy => {
                Sentence::new("no accuracy is stated", " for some or all readings, so there is no guard band")
            }
            SubjectReason::NoReading { cause, excluded_by } => {
                Sentence::new(no_reading(cause.as_ref()), self.exclusions(excluded_by.as_ref()))
            }
            SubjectReason::Unseen { max_gap, excluded_by } => self.unseen(*max_gap, excluded_by.as_ref()),
            SubjectReason::Overloaded { first, overload } => self.overloaded(*first, *overload),
            SubjectReason::ExcludedInputs { excluded_by } => Sentence::new(
                format!("{} of its inputs may be true", counted(subject.contradicting, "excluded reading")),
                self.exclusions(excluded_by.as_ref()),
            ),
            SubjectReason::ExcludedBeyondLimits { example, may_be_true } => {
                self.excluded(*example, *may_be_true)
            }
            SubjectReason::HiddenInMean { readings } => Sentence::new(
                self.dissenters(readings),
                ", although the mean of that answer is within the limits",
            ),
            SubjectReason::Contradicted { readings } => Sentence::new(
                "the instruments contradict each other",
                format!(": {}, and too few others outvote this", self.dissenters(readings)),
            ),
            SubjectReason::Outvoted { readings } => {
                Sentence::fact(format!("{}, and was outvoted", self.dissenters(readings)))
            }
            SubjectReason::ConflictingRows { at } => Sentence::new(
                "one instrument has two different rows for one moment",
                format!(
                    ", {}: the record is that of two loggers, or the clock was set back",
                    reader.time(*at)
                ),
            ),
            SubjectReason::UnreadableRows { rows, first } => Sentence::fact(format!(
                "the host could not read {}",
                lost::unreadable_rows(*rows, first.as_ref(), reader)
            )),
            SubjectReason::DataLost { lost } => {
                Sentence::fact(format!("nobody read {}", lost::data(lost, reader)))
            }
            SubjectReason::Unjudged { cause } => Sentence::fact(unjudged::cause(cause, reader)),
            SubjectReason::InstrumentsFailAlone { failing, instruments } => {
                Sentence::fact(format!("{failing} of {instruments} instruments fail alone"))
            }
            SubjectReason::SilentInstruments { instruments } => {
                Sentence::fact(format!("{} gave no usable reading", silent(instruments)))
            }
            SubjectReason::WrongUnit { cause: UnitError::NotComparable { from, to } } if to == "1" => {
                Sentence::fact(format!(
                    "the limits are in `{from}`, but the readings have no unit; state the unit where the instrument names the value"
                ))
            }
            SubjectReason::WrongUnit { cause } => Sentence::fact(cause.to_string()),
            SubjectReason::InvalidFormula { cause } => Sentence::fact(figures::no_result(cause, reader)),
            SubjectReason::TooFewInstruments(too_few) => {
                Sentence::fact(figures::too_few_instruments(too_few, reader))
            }
            SubjectReason::SameData { original } => Sentence::fact(format!(
                "it reads the same data as {original}, so nothing is known of a place of its own; change its parameters"
            )),
            SubjectReason::AmbiguousInput { quantity } => Sentence::fact(format!(
                "several instruments or channels measure {quantity}; write {} or {}",
                reader.setting(&Setting::OfEachInstrument),
                reader.setting(&Setting::OfConsensus)
            )),
            SubjectReason::AtPoint { number, variables, texts, cause } => {
                self.placed(&format!("at {}", point(*number, variables, texts)), cause)
            }
            SubjectReason::AtStep { step, cause } => self.placed(&format!("at step {step}"), cause),
            SubjectReason::OutsidePoints { cause } => self.placed("outside the points", cause),
            SubjectReason::MorePoints { failing, undecided } => Sentence::fact(match (failing, undecided) {
                (_, 0) => format!("{failing} more out of limits"),
                (0, _) => format!("{undecided} more undecided"),
                _ => format!("{failing} more out of limits, and {undecided} undecided"),
            }),
            SubjectReason::Sentence { text } => Sentence::fact(reader.stored_sentence(text)),
        }
    }

    /// Words the reason for the decision at one place. The subject's counts cover all places, so the sentence
    /// does not use them.
    fn placed(&self, place: &str, cause: &SubjectReason) -> Sentence {
        let scale = self.scale;
        let Sentence { fact, details } = match cause {
            SubjectReason::BeyondLimit { exceedance: Exceedance { side, limit, extreme, .. }, .. } => {
                let direction = if *side == Side::Upper { "above" } else { "below" };
                Sentence::fact(format!(
                    "{} is {direction} {}",
                    scale.beside(extreme.value, *limit),
                    scale.limit(*limit)
                ))
            }
            SubjectReason::NearLimit { limit, reading, guard_band, .. } => Sentence::new(
                format!(
                    "{} is within {} of the {} limit",
                    scale.beside(reading.value, *limit),
                    scale.difference(reading.value, *guard_band),
                    scale.limit(*limit)
                ),
                " (the guard band)",
            ),
            SubjectReason::ExcludedInputs { .. } => {
                Sentence::fact("an excluded reading of an input may be true")
            }
            SubjectReason::ExcludedBeyondLimits { example: Some(example), .. } => Sentence::fact(format!(
                "the excluded reading {} lies beyond the limits",
                self.reading(*example)
            )),
            other => self.sentence(other),
        };
        Sentence::new(format!("{place}, {fact}"), details)
    }

    fn exceedance(&self, exceedance: &Exceedance) -> Sentence {
        let amount = if exceedance.duration.is_zero() {
            format!("{} of {}", exceedance.readings, counted(self.subject.readings.unwrap_or(0), "reading"))
        } else {
            elapsed(exceedance.duration)
        };
        let direction = match exceedance.side {
            Side::Upper => "above",
            Side::Lower => "below",
        };
        let limit = self.scale.limit(exceedance.limit);
        let value = self.scale.value(exceedance.extreme.value);
        Sentence::new(
            format!("{amount} {direction} {limit}, {} {value}", extreme(exceedance.side)),
            self.at(exceedance.extreme.at),
        )
    }

    /// Returns " at " followed by the time, or an empty string for rows without times.
    fn at(&self, time: Option<Timestamp>) -> String {
        match time {
            Some(time) => format!(" at {}", self.reader.time(time)),
            None => String::new(),
        }
    }

    fn reading(&self, reading: JudgedReading) -> String {
        self.scale.value(reading.value) + &self.at(reading.at)
    }

    fn unseen(&self, max_gap: Option<TimeSpan>, excluded_by: Option<&ExcludedBy>) -> Sentence {
        let SubjectFinding { assessed, unassessed, gaps, gap_count, .. } = self.subject;
        let fact = format!("{} of {} were not seen", elapsed(*unassessed), elapsed(*assessed + *unassessed));
        let mut details = String::new();
        if let Some(longest) = gaps.iter().max_by_key(|gap| gap.from.abs_diff(gap.until)) {
            let which =
                if *gap_count == 1 { "gap".to_owned() } else { format!("longest of {gap_count} gaps") };
            let length = elapsed(longest.from.abs_diff(longest.until));
            details += &format!("; the {which} lasted {length} from {}", self.reader.time(longest.from));
        }
        if let Some(max_gap) = max_gap {
            details +=
                &format!(", and {} is {}", self.reader.parameter(Parameter::MaxGap), gap_limit(max_gap));
        }
        Sentence::new(fact, details + &self.exclusions(excluded_by))
    }

    /// A clause that names the rule that excluded the most readings, if there is one.
    fn exclusions(&self, excluded_by: Option<&ExcludedBy>) -> String {
        let Some(ExcludedBy { axiom, readings, is_all }) = excluded_by else { return String::new() };
        let readings = if *is_all { "every reading".to_owned() } else { counted(*readings, "reading") };
        match axiom {
            Some(axiom) => {
                let rule = figures::rule(&axiom.rule, self.reader);
                format!("; axiom {} ({rule}) excluded {readings}", axiom.position.saturating_add(1))
            }
            None => format!("; a rule of the host excluded {readings}"),
        }
    }

    fn overloaded(&self, first: Option<Timestamp>, overload: Option<Overload>) -> Sentence {
        let fact = match overload {
            None => "an instrument was overloaded".to_owned(),
            Some(Overload { side, readings, duration }) => {
                let side = if side == Side::Upper { "over" } else { "under" };
                let amount = match duration {
                    Some(duration) => elapsed(duration),
                    None => counted(readings, "reading"),
                };
                format!("the instrument was {side} its range for {amount}")
            }
        };
        let when = first.map(|first| format!(", first at {}", self.reader.time(first))).unwrap_or_default();
        Sentence::new(fact, format!("{when}, so nobody knows how large the value was"))
    }

    fn excluded(&self, example: Option<JudgedReading>, may_be_true: bool) -> Sentence {
        let count = self.subject.contradicting;
        let lie = if count == 1 { "lies" } else { "lie" };
        let example =
            example.map(|example| format!(", such as {}", self.reading(example))).unwrap_or_default();
        let doubt = if may_be_true { ", which may be true" } else { "" };
        Sentence::new(
            format!("{} {lie} beyond the limits", counted(count, "excluded reading")),
            example + doubt,
        )
    }

    fn dissenters(&self, readings: &[InstrumentReading]) -> String {
        let each: Vec<String> = readings
            .iter()
            .map(|one| format!("{} read {}", one.instrument, self.reading(one.reading)))
            .collect();
        each.join(", ")
    }
}

fn extreme(side: Side) -> &'static str {
    match side {
        Side::Upper => "peak",
        Side::Lower => "low",
    }
}

fn too_long(counted: Counted, lasted: &str, permitted: TimeSpan) -> String {
    let permitted = elapsed_in_full(permitted);
    match counted {
        Counted::PerExcursion => {
            format!("an excursion lasted {lasted}, and {permitted} is permitted per excursion")
        }
        Counted::InTotal => format!("excursions lasted {lasted}, and {permitted} is permitted in total"),
    }
}

fn between((least, most): (TimeSpan, TimeSpan), permitted: TimeSpan) -> String {
    let least = elapsed_beside(least, permitted);
    let most = elapsed_beside(most, permitted);
    if least == most { least } else { format!("{least} to {most}") }
}

fn no_reading(cause: Option<&NoReadingCause>) -> String {
    match cause {
        None => "no usable reading".to_owned(),
        Some(NoReadingCause::SilentInstruments { instruments }) => {
            format!("no usable reading of {}", silent(instruments))
        }
        Some(NoReadingCause::AllAfterPeriod) => {
            "no usable reading: all readings are dated after the period; is a clock ahead?".to_owned()
        }
        Some(NoReadingCause::NoneInPeriod) => "no usable reading in the period".to_owned(),
        Some(NoReadingCause::TooFewAtOnce) => {
            "no usable reading: at no moment did enough instruments give a value".to_owned()
        }
    }
}

fn silent(instruments: &[SilentInput]) -> String {
    let name = |one: &SilentInput| match &one.quantity {
        Some(quantity) => format!("{} ({quantity})", one.instrument),
        None => one.instrument.clone(),
    };
    instruments.iter().map(name).collect::<Vec<_>>().join(", ")
}
