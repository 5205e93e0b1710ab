//! The figures of a course that no single value shows, as the judge of a watch needs them.

use inquisitor_values::TimeSpan;

/// The totals and the means of one subject, as measured and without a guard band.
#[derive(Default)]
pub struct Usage {
    /// One entry for each allowance with an `in_total`.
    pub totals: Vec<Total>,
    /// The present means, of the whole course and of each allowance's window.
    pub kinetic: Vec<KineticMean>,
}

/// The time that counts against the `in_total` of one allowance.
#[derive(Clone, Copy)]
pub struct Total {
    /// The position of the allowance in the requirement.
    pub allowance: usize,
    /// The time of all excursions together.
    pub used: TimeSpan,
    /// The allowance's `in_total`.
    pub permitted: TimeSpan,
}

/// A mean kinetic temperature and its limit, in the unit of the quantity.
#[derive(Clone, Copy)]
pub struct KineticMean {
    /// The mean kinetic temperature.
    pub value: f64,
    /// Its limit.
    pub max: f64,
}
