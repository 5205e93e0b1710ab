//! How much a course scatters from one sample to the next.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::numeric;

/// A histogram of the magnitudes of second differences, in classes of a quarter of an octave. It is enough to know
/// their quartile.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub(super) struct Roughness(BTreeMap<i16, u64>);

impl Roughness {
    /// Classes per octave. Zero falls into the lowest class.
    const CLASSES: f64 = 4.0;
    const MOST: usize = 100;

    pub(super) fn add(&mut self, difference: f64) {
        // Within the exponents of a double.
        #[allow(clippy::cast_possible_truncation)]
        let class = (Self::CLASSES * difference.abs().max(f64::MIN_POSITIVE).log2()).round() as i16;
        *self.0.entry(class).or_default() += 1;
        if self.0.len() > Self::MOST
            && let Some((_, smallest)) = self.0.pop_first()
            && let Some(mut next) = self.0.first_entry()
        {
            *next.get_mut() += smallest;
        }
    }

    pub(super) fn count(&self) -> u64 {
        self.0.values().sum()
    }

    /// The lower quartile of the magnitudes. If there are fewer than `least`, the others count as zero.
    pub(super) fn quartile(&self, least: u64) -> f64 {
        let missing = least.saturating_sub(self.count());
        let mut left = self.count().max(least).div_ceil(4);
        if missing >= left {
            return 0.0;
        }
        left -= missing;
        let class = self.0.iter().find(|(_, times)| {
            let is_reached = **times >= left;
            left = left.saturating_sub(**times);
            is_reached
        });
        class.map_or(0.0, |(class, _)| Self::magnitude(*class))
    }

    /// The root of the mean square. Larger magnitudes count as `most`.
    pub(super) fn root_mean_square(&self, most: f64) -> f64 {
        let count = |times: u64| numeric::count(usize::try_from(times).unwrap_or(usize::MAX));
        let squares =
            self.0.iter().map(|(class, times)| count(*times) * Self::magnitude(*class).min(most).powi(2));
        (numeric::sum(squares) / count(self.count().max(1))).sqrt()
    }

    fn magnitude(class: i16) -> f64 {
        (f64::from(class) / Self::CLASSES).exp2()
    }
}
