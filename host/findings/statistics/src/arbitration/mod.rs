//! Arbitration: combines the values of several instruments into one estimate.
//!
//! Every method is a pure function from [`Input`]s, one for each instrument, to a [`Combined`] or a
//! [`Refusal`]. No method looks at names, times or units. The result does not depend on the order of the
//! inputs. Shifting or scaling all inputs shifts or scales the result in the same way.
//!
//! # Faulty instruments
//! `max_faulty`, f, is how many of the listed instruments may be silent, excluded or wrong. If s of them are
//! silent or excluded, the result must still tolerate f − s instruments that report arbitrary values
//! ([`Quorum`]).
//!
//! The methods that weight by uncertainty set aside up to f − s instruments, one after the other, for as long
//! as an instrument disagrees with the rest. The remaining instruments are the largest consistent subset (M.
//! G. Cox 2007, "The evaluation of key comparison data: determining the largest consistent subset",
//! Metrologia 44, 187–200). If no instrument states an accuracy, scatter alone cannot show which one is
//! wrong. The median then replaces these methods.
//!
//! The results of the median and of Marzullo (n ≥ 2f + 1) and of Brooks–Iyengar (n ≥ 3f + 1) lie within the
//! range of the instruments that are not faulty, whatever the faulty ones report.
//!
//! # Uncertainty
//! The uncertainty is at least the propagated uncertainty of the instruments, and at least the uncertainty
//! that their scatter implies. However, if all instruments state an accuracy and agree, the interval is never
//! wider than the widest of their own intervals. Errors that instruments share do not average out, and are
//! added at the end (GUM 5.2.2).

pub mod brooks_iyengar;
pub mod heterogeneity;
pub mod huber;
mod intervals;
pub mod marzullo;
pub mod median;
pub mod random_effects;
pub mod weighted_mean;

use std::collections::BTreeMap;

use inquisitor_manifest::spec::{Arbitration, Method};
use inquisitor_model::finding::{Heterogeneity, Refusal, TauSquaredBy, TooFewInstruments};

use crate::arithmetic::{self, Squared, count};
use crate::coverage::Uncertainty;

/// The value and uncertainty that one instrument contributes.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Input {
    /// The instrument's value. It is always finite.
    pub value: f64,
    /// The uncertainty of `value`, excluding any error shared with other instruments. `None` if the
    /// uncertainty is unknown.
    pub uncertainty: Option<Uncertainty>,
    /// Whether `uncertainty` covers systematic errors, and not only the scatter of readings.
    pub states_accuracy: bool,
    /// An error that this input shares with others, as a pair: the number of a calibration reference, and the
    /// standard uncertainty of the error. All inputs with the same reference share that error.
    pub shared: Option<(u32, f64)>,
    /// The instrument's confidence in its value, from 0 to 1. Only the weighted mean uses it, and only if
    /// uncertainties are missing.
    pub confidence: f64,
}

impl Input {
    /// Creates the input of an instrument that states the standard uncertainty `standard`.
    pub fn stated(value: f64, standard: f64) -> Self {
        Self {
            value,
            uncertainty: Some(Uncertainty::known(standard)),
            states_accuracy: true,
            shared: None,
            confidence: 1.0,
        }
    }

    /// Creates an input that has a value but no uncertainty.
    pub fn bare(value: f64) -> Self {
        Self { value, uncertainty: None, states_accuracy: false, shared: None, confidence: 1.0 }
    }

    /// Returns the standard uncertainty if it is usable for weighting, which means that it is known and above
    /// zero.
    fn weighing(&self) -> Option<f64> {
        self.uncertainty.map(|u| u.standard).filter(|u| *u > 0.0)
    }
}

/// The combined value of several instruments.
#[derive(Debug, Clone, PartialEq)]
pub struct Combined {
    /// The estimate.
    pub value: f64,
    /// Its uncertainty.
    pub uncertainty: Uncertainty,
    /// The interval, for methods that compute one directly.
    pub interval: Option<(f64, f64)>,
    /// The weight of each input in the estimate, in the order of the inputs. The weights sum to 1.
    pub weights: Vec<f64>,
}

impl Combined {
    /// Returns the mean of inputs whose uncertainty is unknown. The uncertainty of the mean is unknown too,
    /// so callers must not report an interval for it.
    pub fn unsure(inputs: &[Input]) -> Self {
        let weights = equal(inputs.len());
        Self { value: weighted(inputs, &weights), uncertainty: Uncertainty::NONE, interval: None, weights }
    }
}

/// The difference between an instrument's value and the combined estimate that includes this value.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Difference {
    /// The instrument's value minus the estimate.
    pub value: f64,
    /// The uncertainty of `value`, without any variance between instruments.
    pub uncertainty: Uncertainty,
}

impl Difference {
    /// |d| / U(d); at most 1 if the instrument agrees (ISO 13528, E_n).
    pub fn score(&self) -> f64 {
        let expanded = self.uncertainty.expanded();
        if self.value == 0.0 { 0.0 } else { self.value.abs() / expanded }
    }
}

/// The instruments that measure a quantity, and how many of them may be silent, excluded or wrong.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Quorum {
    /// The number of instruments that measure the quantity.
    pub listed: usize,
    /// The number of instruments that may be silent, excluded or wrong. Formulas call it f.
    pub max_faulty: u32,
}

impl Quorum {
    /// Creates a quorum. If only one instrument is listed, no other can outvote it, so `max_faulty` is set to
    /// 0 and the instrument's value is used as it is. The function `too_few` checks separately whether there
    /// are enough instruments for a consensus.
    pub fn new(listed: usize, max_faulty: u32) -> Self {
        Self { listed, max_faulty: if listed > 1 { max_faulty } else { 0 } }
    }

    /// Returns the number of instruments that must give a usable reading.
    pub fn needed(self) -> usize {
        self.listed.saturating_sub(self.max_faulty as usize)
    }

    /// Returns how many of the `left` remaining instruments may still be wrong, after the missing instruments
    /// are counted against `max_faulty`. If `max_faulty` is 0, no fault tolerance was promised, so missing
    /// instruments are not an error and the rest are combined.
    ///
    /// # Errors
    /// When the method needs more instruments than are listed, or more are missing than may be faulty.
    fn liars(self, method: Method, left: usize) -> Result<usize, Refusal> {
        let f = self.max_faulty as usize;
        if f == 0 {
            return Ok(0);
        }
        let n = self.listed.max(left);
        let needed = usize::try_from(method.instruments_needed(self.max_faulty)).unwrap_or(usize::MAX);
        if n < needed {
            return Err(Refusal::TooFew { method, instruments: n, max_faulty: f, needed });
        }
        f.checked_sub(n - left).ok_or(Refusal::LostQuorum {
            instruments: n,
            missing: n - left,
            max_faulty: f,
        })
    }
}

/// Returns the reason why `listed` instruments are too few for a consensus, or `None` if they can outvote
/// `max_faulty` faulty ones.
pub fn too_few(arbitration: &Arbitration, quantity: &str, listed: usize) -> Option<TooFewInstruments> {
    let Arbitration { method, max_faulty, .. } = arbitration;
    let needed = method.instruments_needed(*max_faulty);
    if *max_faulty == 0 || listed == 0 || u64::try_from(listed).is_ok_and(|listed| listed >= needed) {
        return None;
    }
    Some(TooFewInstruments {
        quantity: quantity.to_owned(),
        instruments: listed,
        max_faulty: *max_faulty,
        needed,
    })
}

/// The coverage factor of the intervals that the methods of Marzullo and Brooks–Iyengar intersect. For normal
/// errors, value ± 2u contains the true value with a probability of about 95 %. These methods assume that the
/// interval of an instrument that is not faulty always contains the true value.
pub const INTERVAL_COVERAGE: f64 = 2.0;

/// Returns the method's name as it is written in manifests.
pub fn method_name(method: Method) -> &'static str {
    match method {
        Method::MandelPaule => "mandel_paule",
        Method::WeightedMean => "weighted_mean",
        Method::Median => "median",
        Method::Huber => "huber",
        Method::DersimonianLaird => "dersimonian_laird",
        Method::Marzullo => "marzullo",
        Method::BrooksIyengar => "brooks_iyengar",
    }
}

/// Combines the inputs into one estimate with `method`.
///
/// # Errors
/// If there are too few inputs, if they lack the uncertainties that the method needs, if they contradict each
/// other more than the method tolerates, or if the result would not be a finite number.
pub fn combine(method: Method, inputs: &[Input], quorum: Quorum) -> Result<Combined, Refusal> {
    if inputs.is_empty() {
        return Err(Refusal::Nothing);
    }
    let liars = quorum.liars(method, inputs.len())?;
    let method = method_for(method, inputs, quorum);
    let inputs = &with_unknown_accuracy(inputs);
    let mut combined = match inputs.as_slice() {
        [only] => alone(only)?,
        _ => match method {
            Method::MandelPaule | Method::WeightedMean | Method::DersimonianLaird => {
                consistent(method, inputs, liars)?
            }
            Method::Median => median::combine(inputs)?,
            Method::Huber => huber::combine(inputs)?,
            Method::Marzullo => marzullo::combine(inputs, liars)?,
            Method::BrooksIyengar => brooks_iyengar::combine(inputs, liars)?,
        },
    };
    bound(inputs, &mut combined);
    combined.uncertainty = combined.uncertainty.and(Uncertainty::known(shared(inputs, &combined.weights)));
    let finite = combined.value.is_finite()
        && combined.uncertainty.standard.is_finite()
        && combined.weights.iter().all(|weight| weight.is_finite())
        && combined.interval.is_none_or(|(lower, upper)| lower.is_finite() && upper.is_finite());
    if finite { Ok(combined) } else { Err(Refusal::OutOfRange) }
}

/// Returns the method that is actually used for these inputs when a plan asks for `method`.
pub fn method_for(method: Method, inputs: &[Input], quorum: Quorum) -> Method {
    let weighs = matches!(method, Method::MandelPaule | Method::WeightedMean | Method::DersimonianLaird);
    let knows_accuracy = inputs.iter().any(|input| input.states_accuracy);
    if weighs && quorum.max_faulty > 0 && !knows_accuracy { Method::Median } else { method }
}

/// Returns how well the inputs agree. If the method's weights use a variance between instruments, that
/// variance is reported as τ².
pub fn agreement(method: Method, inputs: &[Input], weights: &[f64], quorum: Quorum) -> Option<Heterogeneity> {
    let all = heterogeneity::between(inputs)?;
    let filled = with_unknown_accuracy(inputs).into_iter().zip(weights);
    let counting: Vec<Input> = filled.filter(|(_, weight)| **weight > 0.0).map(|(input, _)| input).collect();
    let (tau_squared, by) = match method_for(method, inputs, quorum) {
        Method::MandelPaule => (random_effects::between(&counting).squared(), TauSquaredBy::MandelPaule),
        Method::DersimonianLaird => {
            let tau_squared = heterogeneity::between(&counting).map_or(0.0, |between| between.tau_squared);
            (tau_squared, TauSquaredBy::DersimonianLaird)
        }
        _ => (all.tau_squared, TauSquaredBy::DersimonianLairdUnused),
    };
    if !tau_squared.is_finite() {
        return None;
    }
    Some(Heterogeneity { tau_squared, tau_squared_by_detail: Some(by), ..all })
}

/// Widens the uncertainty of each instrument that states no accuracy, because its systematic error is
/// unknown. If other instruments state an accuracy, such an instrument is treated as no more accurate than
/// the worst of them.
fn with_unknown_accuracy(inputs: &[Input]) -> Vec<Input> {
    let stated = inputs.iter().filter(|input| input.states_accuracy).filter_map(Input::weighing);
    let widest = stated.fold(0.0, f64::max);
    let filled = |input: &Input| {
        if input.states_accuracy || widest == 0.0 {
            return *input;
        }
        let own = input.uncertainty.unwrap_or(Uncertainty::NONE);
        Input { uncertainty: Some(own.and(Uncertainty::known(widest))), ..*input }
    };
    inputs.iter().map(filled).collect()
}

/// Sets aside inputs that disagree with the rest, at most `liars` of them, and combines the largest
/// consistent subset that remains.
fn consistent(method: Method, inputs: &[Input], liars: usize) -> Result<Combined, Refusal> {
    let mut honest: Vec<usize> = (0..inputs.len()).collect();
    while inputs.len() - honest.len() < liars {
        let left: Vec<Input> = honest.iter().map(|i| inputs[*i]).collect();
        if left.len() < 3 || left.iter().any(|input| input.weighing().is_none()) {
            break;
        }
        let mean = weighted_mean::combine(&left)?;
        let scores: Vec<f64> = differences(&left, &mean).iter().map(Difference::score).collect();
        let worst = scores.iter().copied().fold(0.0, f64::max);
        // Instruments that are equally far off are removed together, because two dead sensors may show the
        // same number. If that would remove more instruments than may be wrong, there is no way to choose
        // among them, and all stay.
        let is_worst = |score: f64| score == worst || worst - score <= 1e-9 * worst;
        let are_worst = scores.iter().filter(|score| is_worst(**score)).count();
        if worst <= 1.0 || inputs.len() - honest.len() + are_worst > liars {
            break;
        }
        let mut scores = scores.into_iter();
        honest.retain(|_| !scores.next().is_some_and(is_worst));
    }
    let left: Vec<Input> = honest.iter().map(|i| inputs[*i]).collect();
    let mut combined = match method {
        Method::WeightedMean => weighted_mean::combine(&left)?,
        Method::DersimonianLaird => random_effects::dersimonian_laird(&left)?,
        _ => random_effects::mandel_paule(&left)?,
    };
    if left.len() < inputs.len() {
        // The remaining instruments were selected because they agree, so their scatter understates the
        // uncertainty. Use each instrument's own interval as a lower bound.
        let own = left.iter().filter_map(|input| input.uncertainty);
        combined.uncertainty = own.fold(combined.uncertainty, Uncertainty::wider);
    }
    let mut weights = vec![0.0; inputs.len()];
    for (i, weight) in honest.iter().zip(&combined.weights) {
        weights[*i] = *weight;
    }
    combined.weights = weights;
    Ok(combined)
}

/// Caps the combined uncertainty at the widest uncertainty of a contributing instrument. The cap applies only
/// if all instruments with a positive weight state an accuracy and agree.
fn bound(inputs: &[Input], combined: &mut Combined) {
    let counting = || inputs.iter().zip(&combined.weights).filter(|(_, weight)| **weight > 0.0);
    if counting().count() < 2 || !counting().all(|(input, _)| input.states_accuracy) {
        return;
    }
    let own = counting().filter_map(|(input, _)| input.uncertainty);
    let Some(widest) = own.reduce(Uncertainty::wider) else { return };
    if combined.uncertainty.expanded() <= widest.expanded() {
        return;
    }
    let differences = differences(inputs, combined);
    let agree =
        differences.iter().zip(&combined.weights).all(|(d, weight)| *weight == 0.0 || d.score() <= 1.0);
    if agree {
        combined.uncertainty = widest;
    }
}

/// Returns the degree of equivalence of each input, which is its difference dᵢ from the estimate. Because the
/// input is itself part of the estimate, u²(dᵢ) = (1 − 2wᵢ) uᵢ² + Σ wⱼ² uⱼ² (M. G. Cox 2002, "The evaluation
/// of key comparison data", Metrologia 39, 589–595). The common part of any shared error cancels out.
pub fn differences(inputs: &[Input], combined: &Combined) -> Vec<Difference> {
    let known = |input: &Input| input.uncertainty.unwrap_or(Uncertainty::NONE);
    let pairs = || inputs.iter().zip(&combined.weights);
    let squares = arithmetic::sum(pairs().map(|(input, w)| (w * known(input).standard).squared()));
    let fourths =
        |standard: f64, dof: f64| if dof.is_finite() { standard.squared().squared() / dof } else { 0.0 };
    let all_fourths = arithmetic::sum(
        pairs().map(|(input, w)| fourths(w * known(input).standard, known(input).degrees_of_freedom)),
    );
    let shared = shared_by_reference(inputs, &combined.weights);
    let shared_squares = arithmetic::sum(shared.values().map(|part| part * part));
    pairs()
        .map(|(input, weight)| {
            let own = known(input);
            let dof = own.degrees_of_freedom;
            let variance = squares + (1.0 - 2.0 * weight) * own.standard.squared();
            let fourth = all_fourths - fourths(weight * own.standard, dof)
                + fourths((1.0 - weight) * own.standard, dof);
            let common = match input.shared {
                Some((reference, part)) => {
                    let whole = shared.get(&reference).copied().unwrap_or_default();
                    shared_squares - whole * whole + (part - whole).squared()
                }
                None => shared_squares,
            };
            let variance = variance.max(0.0) + common.max(0.0);
            let degrees_of_freedom = if fourth > 0.0 { variance * variance / fourth } else { f64::INFINITY };
            Difference {
                value: input.value - combined.value,
                uncertainty: Uncertainty { standard: variance.sqrt(), degrees_of_freedom },
            }
        })
        .collect()
}

/// Returns the uncertainty of Σ wᵢ xᵢ from the inputs' own uncertainties and their shared errors. The scatter
/// between the inputs is ignored.
pub fn as_stated(inputs: &[Input], weights: &[f64]) -> Uncertainty {
    propagated(inputs, weights).unwrap_or(Uncertainty::NONE).and(Uncertainty::known(shared(inputs, weights)))
}

/// The standard uncertainty of Σ wᵢ xᵢ that comes from errors that inputs share.
fn shared(inputs: &[Input], weights: &[f64]) -> f64 {
    arithmetic::sum(shared_by_reference(inputs, weights).values().map(|part| part * part)).sqrt()
}

/// Returns the part of the standard uncertainty of Σ wᵢ xᵢ that comes from shared errors, separately for each
/// calibration reference.
pub fn shared_by_reference(inputs: &[Input], weights: &[f64]) -> BTreeMap<u32, f64> {
    let mut parts = BTreeMap::new();
    for (input, weight) in inputs.iter().zip(weights) {
        if let Some((reference, standard)) = input.shared {
            *parts.entry(reference).or_insert(0.0) += weight * standard;
        }
    }
    parts
}

fn alone(input: &Input) -> Result<Combined, Refusal> {
    // Reject an uncertainty of zero unless the instrument states an accuracy. Readings that are all equal say
    // nothing about the uncertainty.
    let uncertainty = input
        .uncertainty
        .filter(|u| input.states_accuracy || u.standard > 0.0)
        .ok_or(Refusal::NoUncertainty)?;
    Ok(Combined { value: input.value, uncertainty, interval: None, weights: vec![1.0] })
}

/// Returns the uncertainty of Σ wᵢ xᵢ for independent inputs (GUM 5.1.2), or `None` if the uncertainty of any
/// input is unknown.
fn propagated(inputs: &[Input], weights: &[f64]) -> Option<Uncertainty> {
    let parts = inputs.iter().zip(weights).map(|(input, w)| input.uncertainty.map(|u| u.scaled(*w)));
    Some(Uncertainty::combined(parts.collect::<Option<Vec<_>>>()?))
}

/// Returns the uncertainty of `value` from the scatter of the inputs: √(Σ wᵢ (xᵢ − x̂)² / (n − 1)) for
/// weights that sum to 1. For equal weights this is s/√n. For inverse-variance weights it is Birge's formula.
fn scattered(inputs: &[Input], weights: &[f64], value: f64) -> Uncertainty {
    let free = count(inputs.len() - 1);
    let squares = arithmetic::sum(inputs.iter().zip(weights).map(|(i, w)| w * (i.value - value).squared()));
    Uncertainty { standard: (squares / free).sqrt(), degrees_of_freedom: free }
}

/// Returns the wider of the two uncertainties. Fails if the propagated uncertainty is unknown and the inputs
/// have no scatter.
fn at_least(propagated: Option<Uncertainty>, scattered: Uncertainty) -> Result<Uncertainty, Refusal> {
    match propagated {
        Some(propagated) => Ok(propagated.wider(scattered)),
        None if scattered.standard > 0.0 => Ok(scattered),
        None => Err(Refusal::NoUncertainty),
    }
}

/// Returns the inverse variances 1 / (uᵢ² + `between`²), scaled so that they sum to 1. `between` is the
/// standard deviation between instruments. Returns `None` if any input lacks a positive uncertainty.
fn precisions(inputs: &[Input], between: f64) -> Option<Vec<f64>> {
    let totals: Vec<f64> =
        inputs.iter().map(|input| Some(libm::hypot(input.weighing()?, between))).collect::<Option<_>>()?;
    // Scale by the smallest uncertainty, so that the squares neither overflow nor underflow.
    let smallest = totals.iter().copied().fold(f64::INFINITY, f64::min);
    Some(normalized(&totals.iter().map(|u| (smallest / u).squared()).collect::<Vec<_>>()))
}

/// Weights scaled so that they sum to 1; equal weights if their sum is zero or infinite.
fn normalized(weights: &[f64]) -> Vec<f64> {
    let total = arithmetic::sum(weights.iter().copied());
    if total > 0.0 && total.is_finite() {
        weights.iter().map(|weight| weight / total).collect()
    } else {
        equal(weights.len())
    }
}

fn equal(n: usize) -> Vec<f64> {
    vec![1.0 / count(n); n]
}

/// Returns Σ wᵢ xᵢ, clamped to the range of the inputs. The sum is calculated relative to the smallest value,
/// so that a common offset costs no precision.
fn weighted(inputs: &[Input], weights: &[f64]) -> f64 {
    let Some(origin) = inputs.iter().map(|input| input.value).min_by(f64::total_cmp) else {
        return f64::NAN;
    };
    let top = inputs.iter().map(|input| input.value).fold(origin, f64::max);
    let shift = arithmetic::sum(inputs.iter().zip(weights).map(|(input, w)| w * (input.value - origin)));
    (origin + shift).clamp(origin, top)
}

#[cfg(test)]
mod properties;
#[cfg(test)]
mod tests;
