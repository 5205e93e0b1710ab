//! A row that is sent again is no news.

use inquisitor_alarms::without_repeats;
use inquisitor_model::reading::{Observed, Reading, Series, Value};

use crate::common::{START, fridge, logger, of_readings, of_series, plan, reading};
use crate::watch::pushed;

fn rows_kept(rounds: &[Observed]) -> Vec<usize> {
    without_repeats(&pushed(fridge()).plan, rounds).iter().map(|round| round.observation.len()).collect()
}

#[test]
fn a_pushed_row_counts_once_unless_its_value_differs() {
    let rounds = [logger("a", 1, &[5.0, 6.0]), logger("a", 1, &[5.0, 7.0, 6.0])];
    assert_eq!(rows_kept(&rounds), [2, 2]);
    assert_eq!(*without_repeats(&plan(&["a"]), &rounds), rounds, "a polled instrument has measured again");
}

#[test]
fn single_readings_repeat_by_their_date_and_their_value() {
    let door = |word: &str, time| {
        of_readings("a", vec![Reading { time, ..reading("door", Value::Text(word.into()), "1") }])
    };
    let dated = ["on", "no", "on"].map(|word| door(word, Some(START)));
    assert_eq!(rows_kept(&dated), [1, 1, 0]);
    assert_eq!(rows_kept(&[door("on", None), door("on", None)]), [1, 1]);
}

#[test]
fn the_rows_beside_a_repeat_keep_their_uncertainties() {
    let series = logger("a", 1, &[5.0, 6.0, 7.0]).observation.series.remove(0);
    for (sent, expected) in [(vec![0.1, 0.2, 0.3], vec![0.2, 0.3]), (vec![0.1], vec![0.1])] {
        let rounds =
            [logger("a", 1, &[5.0]), of_series("a", Series { uncertainties: sent, ..series.clone() })];
        assert_eq!(
            without_repeats(&pushed(fridge()).plan, &rounds)[1].observation.series[0].uncertainties,
            expected
        );
    }
}
