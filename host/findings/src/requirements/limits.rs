//! A requirement in figures: its limits, what it permits beyond them, and the risk it allows, in the quantity's own unit.

use inquisitor_manifest::spec::{DecisionRule, Requirement};

use crate::coverage;
use crate::units::{Converter, UnitError, is_comparable};

#[derive(Debug)]
pub(super) struct Limits {
    pub(super) min: Option<f64>,
    pub(super) max: Option<f64>,
    /// The upper and the lower side, if they have a limit.
    pub(super) sides: Vec<SideLimits>,
    pub(super) kinetic: Vec<KineticLimit>,
    /// From the quantity's unit to kelvin; only set if there is a kinetic limit.
    kelvin: Option<Converter>,
    /// The unit that the limits were written in, if it is a temperature scale with another zero point than the
    /// quantity's.
    pub(super) other_scale: Option<String>,
    /// `None` is simple acceptance.
    pub(super) risk: Option<f64>,
}

/// Limits on one side. On the lower side all values are negated, so that more is always worse.
#[derive(Debug)]
pub(super) struct SideLimits {
    pub(super) is_upper: bool,
    /// Largest value that conforms.
    pub(super) limit: f64,
    /// Largest value that an excursion may have.
    pub(super) ceiling: f64,
    /// How long the course may stay beyond a value.
    pub(super) spells: Vec<SpellLimit>,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct SpellLimit {
    pub(super) beyond: f64,
    /// Nanoseconds.
    pub(super) longest: u64,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct KineticLimit {
    /// The largest mean of [`activity`].
    pub(super) max: f64,
    /// Nanoseconds.
    pub(super) window: u64,
}

impl Limits {
    /// # Errors
    /// When the requirement's unit does not convert to that of the quantity, or a temperature is needed and the
    /// quantity is none.
    pub(super) fn new(asked: &Requirement, unit: &str) -> Result<Self, UnitError> {
        let written = asked.unit.as_deref().unwrap_or(unit);
        let convert = Converter::between(written, unit)?;
        let zero_differs = is_comparable(unit, "K") && convert.value(0.0) != 0.0;
        // Some scales run backwards, as pH does.
        let is_turned = convert.value(2.0) < convert.value(1.0);
        let value = |limit: Option<f64>| limit.map(|limit| convert.value(limit));
        // Converting may move a limit slightly inwards, so the rounding error is added. Scales with an offset lose more
        // digits.
        let zero = Converter::between("K", unit).map_or(0.0, |kelvin| kelvin.value(0.0).abs());
        let rounding = |limit: f64| 16.0 * f64::EPSILON * limit.abs().max(zero);
        let (min, max) = (value(asked.min), value(asked.max));
        let mut sides = Vec::new();
        for (limit, is_max) in [(max, true), (min, false)] {
            let Some(limit) = limit else { continue };
            let is_upper = is_max != is_turned;
            let sign = if is_upper { 1.0 } else { -1.0 };
            let permitted = |one: &inquisitor_manifest::spec::Allowance| {
                let bound = if is_max { one.up_to } else { one.down_to };
                value(bound).map(|bound| (sign * bound + rounding(bound), one.longest))
            };
            let mut permitted: Vec<(f64, Option<u64>)> = asked.allow.iter().filter_map(permitted).collect();
            permitted.sort_by(|a, b| a.0.total_cmp(&b.0));
            let limit = sign * limit + rounding(limit);
            let ceiling = permitted.last().map_or(limit, |(bound, _)| *bound);
            // Each allowance limits the time beyond the next lower bound.
            let starts = std::iter::once(limit).chain(permitted.iter().map(|(bound, _)| *bound));
            let spells = starts
                .zip(&permitted)
                .filter_map(|(beyond, (_, longest))| Some(SpellLimit { beyond, longest: (*longest)? }))
                .collect();
            sides.push(SideLimits { is_upper, limit, ceiling, spells });
        }
        let mut limits = Self {
            min: if is_turned { max } else { min },
            max: if is_turned { min } else { max },
            sides,
            kinetic: Vec::new(),
            kelvin: None,
            other_scale: asked.unit.clone().filter(|_| zero_differs),
            risk: match asked.decision {
                DecisionRule::GuardBand { risk } => Some(risk),
                DecisionRule::SimpleAcceptance => None,
            },
        };
        for bound in asked.allow.iter().filter_map(|one| one.kinetic) {
            let kelvin = Converter::between(unit, "K")?;
            let max = activity(kelvin.value(convert.value(bound.max)));
            limits.kinetic.push(KineticLimit { max, window: bound.window });
            limits.kelvin = Some(kelvin);
        }
        Ok(limits)
    }

    /// Every limit, and every ceiling of a permitted excursion.
    pub(super) fn values(&self) -> Vec<f64> {
        self.sides.iter().flat_map(|side| [side.turned(side.limit), side.turned(side.ceiling)]).collect()
    }

    /// How far a value lies beyond the limits; `None` if it lies within.
    pub(super) fn beyond(&self, value: f64) -> Option<f64> {
        self.sides.iter().map(|side| side.turned(value) - side.limit).find(|beyond| *beyond > 0.0)
    }

    /// Whether a value, less a margin, lies within the limits or a permitted excursion.
    pub(super) fn permits(&self, value: f64, margin: f64) -> bool {
        self.sides.iter().all(|side| side.turned(value) - margin <= side.ceiling)
    }

    /// Whether excursions beyond the limits are permitted at all.
    pub(super) fn has_allowances(&self) -> bool {
        self.sides.iter().any(|side| side.ceiling > side.limit)
    }

    /// Whether a value, less a margin, lies within the limits themselves.
    pub(super) fn includes(&self, value: f64, margin: f64) -> bool {
        self.sides.iter().all(|side| side.turned(value) - margin <= side.limit)
    }

    /// [`activity`] of a value in the quantity's unit.
    pub(super) fn activity(&self, value: f64) -> f64 {
        self.kelvin.as_ref().map_or(0.0, |kelvin| activity(kelvin.value(value)))
    }

    /// The temperature of a mean of [`activity`], in the quantity's unit.
    pub(super) fn temperature(&self, activity: f64, unit: &str) -> Option<f64> {
        let kelvin = -ACTIVATION / activity.ln();
        Some(Converter::between("K", unit).ok()?.value(kelvin)).filter(|value| value.is_finite())
    }

    /// Whether readings between `least` and `greatest` may be differences of temperatures. A difference of 3 K is no 3 K
    /// above absolute zero, and nothing but its distance from the limits tells: one is the temperature of a room, and
    /// the other that of liquid helium.
    pub(super) fn may_be_differences(&self, least: f64, greatest: f64, unit: &str) -> bool {
        let Some(kelvin) = self.other_scale.as_ref().and_then(|_| Converter::between(unit, "K").ok()) else {
            return false;
        };
        let is_far = |reading: f64, limit: f64| {
            let (reading, limit) = (kelvin.value(reading), kelvin.value(limit));
            reading.min(limit) < DEEP_COLD && (reading - limit).abs() > DEEP_COLD
        };
        self.values().into_iter().all(|limit| is_far(least, limit) && is_far(greatest, limit))
    }

    /// How many standard uncertainties a value must keep from a limit.
    pub(super) fn guard(&self, degrees_of_freedom: f64) -> f64 {
        self.risk.map_or(0.0, |risk| coverage::quantile(1.0 - risk, degrees_of_freedom))
    }
}

impl SideLimits {
    pub(super) fn turned(&self, value: f64) -> f64 {
        if self.is_upper { value } else { -value }
    }
}

/// Half the way from absolute zero to 0 °C, in kelvin.
const DEEP_COLD: f64 = 273.15 / 2.0;

/// ΔH/R in kelvin, for an activation energy of 83.144 kJ/mol, which USP <1079.2> takes for all drug products.
const ACTIVATION: f64 = 10_000.0;

/// exp(−ΔH/RT), which is proportional to the speed of decay. A mean kinetic temperature is the temperature of its mean.
fn activity(kelvin: f64) -> f64 {
    if kelvin > 0.0 { (-ACTIVATION / kelvin).exp() } else { 0.0 }
}

#[cfg(test)]
mod tests {
    use inquisitor_manifest::spec::{Allowance, KineticBound};

    use super::*;

    fn storage() -> Requirement {
        Requirement {
            id: "storage".to_owned(),
            quantity: "temperature".to_owned(),
            unit: Some("Cel".to_owned()),
            min: Some(2.0),
            max: Some(8.0),
            of: None,
            instruments: Vec::new(),
            from: None,
            until: None,
            period: Default::default(),
            max_gap: None,
            allow: vec![Allowance {
                up_to: Some(15.0),
                down_to: None,
                longest: Some(5),
                kinetic: Some(KineticBound { max: 8.0, window: 7 }),
            }],
            decision: DecisionRule::GuardBand { risk: 0.05 },
        }
    }

    #[test]
    fn limits_are_converted() {
        let limits = Limits::new(&storage(), "K").unwrap();
        let [upper, lower] = limits.sides.as_slice() else { panic!("two sides") };
        assert!((upper.limit - 281.15).abs() < 1e-9 && (upper.ceiling - 288.15).abs() < 1e-9);
        assert!((lower.limit + 275.15).abs() < 1e-9 && lower.limit == lower.ceiling);
        assert!((upper.spells[0].beyond - 281.15).abs() < 1e-9);
        assert_eq!(limits.beyond(280.0), None);
        assert!((limits.beyond(275.0).unwrap() - 0.15).abs() < 1e-9);
        assert!((limits.temperature(limits.kinetic[0].max, "Cel").unwrap() - 8.0).abs() < 1e-9);
        assert!(Limits::new(&storage(), "m").is_err());
    }

    #[test]
    fn differences_of_temperatures_are_told_from_temperatures() {
        let asked = |unit: &str, max: f64| Requirement {
            unit: Some(unit.to_owned()),
            min: None,
            max: Some(max),
            allow: Vec::new(),
            ..storage()
        };
        let is_doubted = |written: &str, max: f64, least: f64, greatest: f64, unit: &str| {
            let limits = Limits::new(&asked(written, max), unit).unwrap();
            limits.may_be_differences(least, greatest, unit)
        };
        assert!(is_doubted("Cel", 5.0, 30.0, 31.0, "K"));
        assert!(is_doubted("K", 5.0, 3.0, 3.1, "Cel"));
        assert!(is_doubted("[degF]", 9.0, 3.0, 3.1, "K"));
        // A refrigerator, liquid nitrogen, a furnace, and nitrogen that has boiled away.
        assert!(!is_doubted("Cel", 8.0, 276.0, 280.0, "K"));
        assert!(!is_doubted("Cel", -150.0, 78.0, 90.0, "K"));
        assert!(!is_doubted("Cel", 1500.0, 1200.0, 1300.0, "K"));
        assert!(!is_doubted("K", 120.0, -190.0, 20.0, "Cel"));
        // One unit leaves no doubt.
        assert!(!is_doubted("K", 300.0, 4.0, 4.1, "K"));
    }
}
