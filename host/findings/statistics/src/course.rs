//! The course of an estimate, which is its value at each moment. The moments are stored in columns, and a
//! finding lists only a thinned selection of them.

use inquisitor_model::finding::{Moment, Spot};
use inquisitor_values::{TimeSpan, Timestamp};

use crate::column::Column;

/// The moments at which arbitration produced an estimate, in time order.
#[derive(Debug, Default)]
pub struct Course<'t> {
    /// The times of all moments, arbitrated or not.
    times: Column<'t, Timestamp>,
    /// How many moments could not be arbitrated.
    without: usize,
    /// For each arbitrated moment, the number of earlier moments that could not be arbitrated.
    skipped: Column<'static, usize>,
    value: Column<'t, f64>,
    standard_uncertainty: Column<'static, f64>,
    degrees_of_freedom: Column<'static, f64>,
    instruments: Column<'static, usize>,
}

impl<'t> Course<'t> {
    /// Creates an empty course. The caller then calls [`Self::push`] once for each of `times`.
    pub fn at(times: &'t Column<'_, Timestamp>) -> Self {
        Self { times: times.slice(0..times.len()), ..Self::default() }
    }

    /// Creates a course with these times and values. All other fields of its moments are copied from `first`.
    pub fn like(first: Moment, times: &'t Column<'_, Timestamp>, values: &'t Column<'_, f64>) -> Self {
        let mut course = Self::at(times);
        course.value = values.slice(0..values.len());
        course.skipped.repeat(0, values.len());
        course.standard_uncertainty.repeat(first.standard_uncertainty, values.len());
        course.degrees_of_freedom.repeat(first.degrees_of_freedom.unwrap_or(f64::INFINITY), values.len());
        course.instruments.repeat(first.instruments, values.len());
        course
    }

    /// Adds the moment for the next timestamp. Pass `None` if arbitration produced no estimate at that time.
    pub fn push(&mut self, moment: Option<Moment>) {
        let Some(moment) = moment else {
            self.without += 1;
            return;
        };
        self.skipped.push(self.without);
        self.value.push(moment.value);
        self.standard_uncertainty.push(moment.standard_uncertainty);
        self.degrees_of_freedom.push(moment.degrees_of_freedom.unwrap_or(f64::INFINITY));
        self.instruments.push(moment.instruments);
    }

    /// Returns the number of moments.
    pub fn len(&self) -> usize {
        self.value.len()
    }

    /// Returns whether there are no moments.
    pub fn is_empty(&self) -> bool {
        self.value.is_empty()
    }

    /// How many moments could not be arbitrated.
    pub fn without(&self) -> usize {
        self.without
    }

    /// Returns the moment at a position.
    pub fn moment(&self, i: usize) -> Moment {
        Moment {
            time: self.times[i + self.skipped[i]],
            value: self.value[i],
            standard_uncertainty: self.standard_uncertainty[i],
            degrees_of_freedom: Some(self.degrees_of_freedom[i]).filter(|dof| dof.is_finite()),
            instruments: self.instruments[i],
        }
    }

    /// Time and value of each moment.
    pub fn points(&self) -> impl DoubleEndedIterator<Item = (Timestamp, f64)> {
        (0..self.len()).map(|i| (self.times[i + self.skipped[i]], self.value[i]))
    }

    /// Returns at most `most` moments of this course, selected in the same way as by [`thin`].
    pub fn thin(&self, most: usize) -> Vec<Moment> {
        extremes(self.len(), |i| self.value[i], most).into_iter().map(|i| self.moment(i)).collect()
    }
}

/// Reduces a course to at most `most` moments. The course is divided into equal parts, and the lowest and the
/// highest moment of each part are kept, so that no extreme is lost.
pub fn thin(course: &[Moment], most: usize) -> Vec<Moment> {
    extremes(course.len(), |i| course[i].value, most).into_iter().map(|i| course[i]).collect()
}

/// Returns the positions that [`thin`] keeps out of `len` values.
fn extremes(len: usize, value: impl Fn(usize) -> f64, most: usize) -> Vec<usize> {
    if len <= most {
        return (0..len).collect();
    }
    let stretches = (most / 2).max(1);
    let mut kept = Vec::with_capacity(2 * stretches);
    for stretch in 0..stretches {
        let part = || (stretch * len / stretches..(stretch + 1) * len / stretches).map(|i| (i, value(i)));
        let by_value = |a: &(usize, f64), b: &(usize, f64)| a.1.total_cmp(&b.1);
        if let (Some((a, _)), Some((b, _))) = (part().min_by(by_value), part().max_by(by_value)) {
            kept.push(a.min(b));
            if a != b {
                kept.push(a.max(b));
            }
        }
    }
    kept
}

/// Thins a course incrementally, by keeping the lowest and the highest value in each of several equal time
/// intervals.
pub struct Thinning {
    from: Timestamp,
    /// The length of one interval.
    length: TimeSpan,
    kept: Vec<[Spot; 2]>,
}

impl Thinning {
    /// Divides the time from `from` until `until` into `stretches` equal parts.
    pub fn over(from: Timestamp, until: Timestamp, stretches: usize) -> Self {
        Self {
            from,
            length: from.abs_diff(until) / stretches.max(1) as u64 + TimeSpan::NANOSECOND,
            kept: Vec::new(),
        }
    }

    /// Adds the next value.
    pub fn add(&mut self, spot: Spot) {
        let stretch = |spot: &Spot| spot.time.abs_diff(self.from).as_nanos() / self.length.as_nanos();
        match self.kept.last_mut().filter(|[low, _]| stretch(low) == stretch(&spot)) {
            Some([low, _]) if spot.value < low.value => *low = spot,
            Some([_, high]) if spot.value > high.value => *high = spot,
            Some(_) => {}
            None => self.kept.push([spot; 2]),
        }
    }

    /// Returns the kept points in time order.
    pub fn spots(self) -> Vec<Spot> {
        let mut spots = self.kept.concat();
        spots.sort_by_key(|spot| spot.time);
        spots.dedup();
        spots
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn moment(time: Timestamp, value: f64) -> Moment {
        Moment { time, value, standard_uncertainty: 0.1, degrees_of_freedom: None, instruments: 1 }
    }

    #[test]
    fn thinning_keeps_extremes_and_order() {
        let mut course: Vec<Moment> = (0..10_000).map(|i| moment(Timestamp::from_nanos(i), 5.0)).collect();
        course[4321].value = 50.0;
        course[8765].value = -50.0;
        let thinned = thin(&course, 100);
        assert!(thinned.len() <= 100);
        assert!(thinned.iter().any(|m| m.value == 50.0) && thinned.iter().any(|m| m.value == -50.0));
        assert!(thinned.windows(2).all(|pair| pair[0].time < pair[1].time));
        assert_eq!(thin(&course[..100], 100), course[..100]);
    }

    #[test]
    fn a_course_of_like_moments_has_each_time_and_value() {
        let times = Column::from_iter([10, 20].map(Timestamp::from_nanos));
        let values = Column::from_iter([1.0, 2.0]);
        let course = Course::like(moment(Timestamp::from_nanos(10), 1.0), &times, &values);
        assert_eq!(
            course.thin(10),
            [moment(Timestamp::from_nanos(10), 1.0), moment(Timestamp::from_nanos(20), 2.0)]
        );
    }

    #[test]
    fn moments_keep_their_times_when_others_are_missing() {
        let last = Moment {
            degrees_of_freedom: Some(3.0),
            instruments: 2,
            ..moment(Timestamp::from_nanos(40), 2.0)
        };
        let times = Column::from_iter([10, 20, 30, 40].map(Timestamp::from_nanos));
        let mut course = Course::at(&times);
        for moment in [None, Some(moment(Timestamp::from_nanos(20), 1.0)), None, Some(last)] {
            course.push(moment);
        }
        assert_eq!(course.thin(10), [moment(Timestamp::from_nanos(20), 1.0), last]);
        assert_eq!(course.without(), 2);
    }
}
