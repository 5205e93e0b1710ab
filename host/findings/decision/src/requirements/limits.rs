//! The numeric form of a requirement: its limits, allowances and guard band, converted to the quantity's own
//! unit.

use std::ops::RangeInclusive;

use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::{Allowance, DecisionRule, Requirement};
use inquisitor_model::finding::{Permitted, State};
use inquisitor_model::units::{Converter, UnitError};
use inquisitor_statistics::coverage;
use inquisitor_values::{TimeSpan, Timestamp};

use super::sample::Sample;

/// The limits of a requirement, in the unit of its quantity.
#[derive(Debug)]
pub struct Limits {
    /// The lower limit.
    pub min: Option<f64>,
    /// The upper limit.
    pub max: Option<f64>,
    pub(crate) max_mkt: Option<f64>,
    /// The range of values that raise no warning.
    pub(crate) calm: RangeInclusive<f64>,
    /// The limits of the upper and the lower side. A side without a limit has no entry.
    pub sides: Vec<SideLimits>,
    /// The allowances, in the manifest's order.
    pub(crate) allowances: Vec<Permitted>,
    pub(crate) kinetic: Vec<KineticLimit>,
    /// Converts from the quantity's unit to kelvin. `None` if the quantity is not a temperature.
    kelvin: Option<Converter>,
    /// The accepted risk of a wrong decision, which determines the guard band. `None` if the decision rule is
    /// simple acceptance.
    pub(crate) risk: Option<f64>,
    /// The width of the guard band, as a multiple of the standard uncertainty.
    pub(crate) guard: f64,
    /// How far a value must be back within a limit to close an alarm, if the requirement sets this.
    hysteresis: Option<f64>,
    /// How far an instrument may be from the others without an alarm, if the requirement sets this.
    pub(crate) agree_within: Option<f64>,
}

/// The limits on the upper or the lower side. On the lower side all values are negated, so that a larger
/// value is always worse.
#[derive(Debug)]
pub struct SideLimits {
    /// Whether this is the upper side.
    pub is_upper: bool,
    /// Largest value that conforms.
    pub limit: f64,
    /// Largest value that an allowance covers. It may be infinite.
    pub ceiling: f64,
    /// The limit as the requirement states it: not negated, and without the margin for rounding errors.
    pub(crate) stated_limit: f64,
    /// The ceiling as the requirement states it: not negated, and without the margin for rounding errors.
    pub(crate) stated_ceiling: f64,
    /// The allowances that limit a duration, sorted by threshold, with the one nearest to the limit first.
    pub spells: Vec<SpellLimit>,
}

/// An allowance that limits a duration.
#[derive(Debug, Clone, Copy)]
pub struct SpellLimit {
    /// Position in [`Limits::allowances`].
    pub(crate) allowance: usize,
    /// The threshold. Time spent beyond it counts against the allowance.
    pub beyond: f64,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct KineticLimit {
    /// The largest permitted mean of [`Limits::activity`].
    pub(crate) max: f64,
    /// The largest permitted mean kinetic temperature, as the allowance states it.
    pub(crate) stated_max: f64,
    /// The length of the window.
    pub(crate) window: TimeSpan,
}

/// A reading is clearly on one side of a limit if it is this many standard uncertainties away from it.
pub(super) const CLEAR_MARGIN: f64 = 2.0;

/// ΔH/R in kelvin, for [`ACTIVATION_ENERGY`](inquisitor_model::finding::ACTIVATION_ENERGY).
const ACTIVATION: f64 = 10_000.0;

impl Limits {
    /// Converts a requirement into the quantity's `unit`.
    ///
    /// # Errors
    /// When the requirement's unit does not convert to that of the quantity, or the requirement needs a
    /// temperature and the quantity is not one.
    pub(crate) fn new(asked: &Requirement, unit: &str, is_derived: bool) -> Result<Self, UnitError> {
        let convert = Converter::between(asked.unit.as_deref().unwrap_or(unit), unit)?;
        let value = |limit: Option<f64>| limit.map(|limit| convert.value(limit));
        // Some scales, such as pH, decrease as the quantity increases. Converting them swaps the upper and
        // lower limits.
        let is_turned = convert.value(2.0) < convert.value(1.0);
        let (min, max) = if is_turned { (asked.max, asked.min) } else { (asked.min, asked.max) };
        let warning = asked.warning.unwrap_or_default();
        let (low, high) = if is_turned { (warning.max, warning.min) } else { (warning.min, warning.max) };
        let risk = match asked.decision {
            DecisionRule::GuardBand { risk } => Some(risk),
            DecisionRule::SimpleAcceptance => None,
        };
        let permitted = |one: &Allowance| Permitted {
            up_to: value(if is_turned { one.down_to } else { one.up_to }),
            down_to: value(if is_turned { one.up_to } else { one.down_to }),
            per_excursion: one.per_excursion,
            in_total: one.in_total,
            either: one.longest,
            mean_kinetic_temperature: one.kinetic.map(|bound| (convert.value(bound.max), bound.window)),
            ..Permitted::default()
        };
        let kelvin = Converter::between(unit, "K");
        // Unit conversion may move a limit slightly inwards, so the limits are widened by the rounding error.
        // That error is larger on scales with an offset.
        let zero = kelvin.as_ref().map_or(0.0, |kelvin| kelvin.value(0.0)).abs();
        // A unit of kelvin can mean a temperature or a temperature difference. Only the quantity's name tells
        // the two apart.
        let is_temperature = !is_derived && (zero > 0.0 || asked.quantity.contains("temp"));
        let needs_kelvin = asked.max_mkt.is_some() || asked.allow.iter().any(|one| one.kinetic.is_some());
        // A distance converts without the offset between two units, such as that between °F and °C.
        let distance = |width: f64| {
            let limit = min.or(max).or(asked.max_mkt)?;
            Some((convert.value(limit + width) - convert.value(limit)).abs())
        };
        let mut limits = Self {
            min: value(min),
            max: value(max),
            max_mkt: value(asked.max_mkt),
            calm: value(low).unwrap_or(f64::NEG_INFINITY)..=value(high).unwrap_or(f64::INFINITY),
            sides: Vec::new(),
            allowances: asked.allow.iter().map(permitted).collect(),
            kinetic: Vec::new(),
            kelvin: if needs_kelvin { Some(kelvin?) } else { kelvin.ok().filter(|_| is_temperature) },
            hysteresis: asked.alarm.and_then(|rule| rule.hysteresis).and_then(distance),
            agree_within: asked.agree_within().and_then(distance),
            risk,
            guard: risk.map_or(0.0, |risk| coverage::quantile(1.0 - risk, f64::INFINITY)),
        };
        for (limit, is_upper) in [(limits.max, true), (limits.min, false)] {
            let side = limit.map(|limit| SideLimits::new(is_upper, limit, zero, &mut limits.allowances));
            limits.sides.extend(side);
        }
        let bounds = limits.allowances.iter().filter_map(|one| one.mean_kinetic_temperature);
        limits.kinetic = bounds
            .map(|(max, window)| KineticLimit { max: limits.activity(max), stated_max: max, window })
            .collect();
        Ok(limits)
    }

    /// The guard band of a sample.
    pub fn band(&self, sample: &Sample) -> f64 {
        self.guard * sample.uncertainty
    }

    /// Returns the side whose limit `value` exceeds, or `None` if the value is within the limits.
    pub fn beyond(&self, value: f64) -> Option<&SideLimits> {
        self.sides.iter().find(|side| side.turned(value) > side.limit)
    }

    /// Returns the state of a value whose allowances have not run out.
    pub fn state_of(&self, value: f64) -> State {
        match self.beyond(value) {
            None if self.calm.contains(&value) => State::Ok,
            Some(side) if side.turned(value) > side.ceiling => State::Alarm,
            _ => State::Warning,
        }
    }

    /// Returns how long an excursion to `value` may last. This is the `per_excursion` of the allowance that
    /// covers the value and whose range ends nearest to the limit, unless a milder tier runs out before it.
    pub fn permitted_time(&self, side: &SideLimits, value: f64) -> TimeSpan {
        let begun = || side.spells.iter().filter(|spell| spell.beyond < side.turned(value));
        let level =
            begun().map(|spell| spell.beyond).reduce(f64::max).filter(|_| side.turned(value) <= side.ceiling);
        let longest = |spell: &SpellLimit| {
            let allowance = &self.allowances[spell.allowance];
            allowance.per_excursion.or(allowance.either)
        };
        let covering = begun().filter(|spell| Some(spell.beyond) == level).filter_map(longest).min();
        begun().filter_map(longest).fold(covering.unwrap_or(TimeSpan::ZERO), TimeSpan::min)
    }

    /// Returns whether the time at `value` counts against the allowance at this position.
    pub fn counts_against(&self, allowance: usize, value: f64) -> bool {
        self.sides.iter().any(|side| {
            side.spells.iter().any(|spell| spell.allowance == allowance && spell.beyond < side.turned(value))
        })
    }

    /// Whether a sample is far enough within a limit to close an alarm.
    pub fn is_back(&self, side: &SideLimits, sample: &Sample) -> bool {
        side.turned(sample.value) - side.limit + self.hysteresis_at(sample) <= 0.0
    }

    /// Returns how far a sample must be within a limit to close an alarm. By default that is the guard band, but the
    /// middle half of the permitted range always closes an alarm.
    pub fn hysteresis_at(&self, sample: &Sample) -> f64 {
        let widest = self.min.zip(self.max).map_or(f64::INFINITY, |(min, max)| (max - min) / 4.0);
        self.hysteresis.unwrap_or_else(|| self.band(sample).min(widest))
    }

    /// Whether a sample is inside the limits by at least its guard band.
    pub(crate) fn is_inside(&self, sample: &Sample) -> bool {
        self.sides.iter().all(|side| side.turned(sample.value) + self.band(sample) <= side.limit)
    }

    /// Returns whether a sample and a value are on opposite sides of a limit, with the sample more than twice
    /// its uncertainty away from that limit.
    pub(crate) fn separates(&self, sample: &Sample, value: f64) -> bool {
        self.sides.iter().any(|side| {
            let own = side.turned(sample.value);
            let margin = CLEAR_MARGIN * sample.uncertainty;
            if side.turned(value) > side.limit {
                own + margin <= side.limit
            } else {
                own - margin > side.limit
            }
        })
    }

    /// Returns exp(−ΔH/RT), which is proportional to the rate of degradation. Returns zero if the quantity is
    /// not a temperature.
    pub(crate) fn activity(&self, value: f64) -> f64 {
        let kelvin = self.kelvin.as_ref().map_or(0.0, |kelvin| kelvin.value(value));
        if kelvin > 0.0 { libm::exp(-ACTIVATION / kelvin) } else { 0.0 }
    }
}

/// Returns how far before the start of a period the evaluation begins, so that excursions and windows that
/// cross the start are measured in full. The result is twice the plan's longest allowance duration, window or
/// settling time, but at least one day and the longest `max_gap`. It is 0 for a plan without periods.
pub fn lead_in(plan: &Plan) -> TimeSpan {
    let allowances = plan.requirements.iter().flat_map(|asked| &asked.allow);
    let durations =
        allowances.flat_map(|one| [one.per_excursion, one.longest, one.kinetic.map(|bound| bound.window)]);
    let longest = durations.flatten().fold(plan.settling(), TimeSpan::max);
    // The last reading of a sensor that reports only changes may be that old.
    let longest_gap =
        plan.requirements.iter().filter_map(|asked| asked.max_gap).fold(TimeSpan::DAY, TimeSpan::max);
    plan.calendar().map_or(TimeSpan::ZERO, |_| (longest * 2).max(longest_gap))
}

/// The mean kinetic temperature for a mean of [`Limits::activity`], in the given unit.
pub(crate) fn kinetic_temperature(activity: f64, unit: &str) -> Option<f64> {
    let kelvin = Some(-ACTIVATION / libm::log(activity)).filter(|kelvin| *kelvin > 0.0)?;
    Some(Converter::between("K", unit).ok()?.value(kelvin)).filter(|value| value.is_finite())
}

impl SideLimits {
    /// Returns whichever of the two values lies farther out on this side.
    pub fn worse(&self, a: f64, b: f64) -> f64 {
        if self.is_upper { a.max(b) } else { a.min(b) }
    }

    /// Creates the limits of one side. Also stores in each allowance its threshold: time spent beyond this
    /// value counts against the allowance.
    fn new(is_upper: bool, limit: f64, zero: f64, allowances: &mut [Permitted]) -> Self {
        let sign = if is_upper { 1.0 } else { -1.0 };
        let lenient = |level: f64| level + 16.0 * f64::EPSILON * level.abs().max(zero);
        let bound = |(position, one): (usize, &Permitted)| match (one.up_to, one.down_to) {
            (None, None) => Some((f64::INFINITY, position)),
            (up_to, down_to) => Some((sign * if is_upper { up_to } else { down_to }?, position)),
        };
        let mut bounds: Vec<(f64, usize)> = allowances.iter().enumerate().filter_map(bound).collect();
        bounds.sort_by(|a, b| a.0.total_cmp(&b.0));
        let mut spells = Vec::new();
        let mut level = sign * limit;
        // The allowances form nested bands outside the limit. Each allowance limits the time spent beyond the
        // outer bound of the previous band, or beyond the limit itself for the first band.
        for equal in bounds.chunk_by(|a, b| a.0 == b.0) {
            for (_, position) in equal {
                let one = &mut allowances[*position];
                *(if is_upper { &mut one.above } else { &mut one.below }) = Some(sign * level);
                if one.per_excursion.or(one.in_total).or(one.either).is_some() {
                    spells.push(SpellLimit { allowance: *position, beyond: lenient(level) });
                }
            }
            level = equal[0].0;
        }
        Self {
            is_upper,
            limit: lenient(sign * limit),
            ceiling: lenient(level),
            stated_limit: limit,
            stated_ceiling: sign * level,
            spells,
        }
    }

    /// Returns when the straight line between two samples crosses the limit.
    pub fn crossing(&self, from: Sample, to: Sample) -> Timestamp {
        from.time_of_zero(self.turned(from.value) - self.limit, to, self.turned(to.value) - self.limit)
    }

    /// Returns a value as this side sees it, so that a larger one is worse.
    pub fn turned(&self, value: f64) -> f64 {
        if self.is_upper { value } else { -value }
    }

    /// Returns how far a sample lies beyond the ceiling, in multiples of the sample's uncertainty. The result
    /// is positive or negative infinity if the sample has no uncertainty.
    pub(crate) fn excess(&self, sample: &Sample) -> f64 {
        match self.turned(sample.value) - self.ceiling {
            distance if sample.uncertainty > 0.0 => distance / sample.uncertainty,
            distance if distance > 0.0 => f64::INFINITY,
            _ => f64::NEG_INFINITY,
        }
    }
}
