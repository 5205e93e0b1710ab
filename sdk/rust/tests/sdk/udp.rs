//! A late or repeated datagram is never taken for the answer.

use std::time::Duration;

use inquisitor_sdk::testing::{Answer, Bench};
use inquisitor_sdk::{About, Context, Error, Instrument, NoParameters, Observation, Reading, udp};
use serde_json::json;

const ADDRESS: &str = "gauge:4000";
const SECOND: Duration = Duration::from_secs(1);

struct Gauge;

impl Instrument for Gauge {
    type Parameters = NoParameters;
    type Step = NoParameters;

    fn about() -> About {
        About::new("gauge").quantity("level", "m", "The level")
    }

    fn open(_: NoParameters, _: &Context) -> Result<Self, Error> {
        Ok(Self)
    }

    fn observe(&mut self, _: NoParameters, context: &Context) -> Result<Observation, Error> {
        let level = udp::open(context, ADDRESS, SECOND)?
            .ask([7], |answer| answer.strip_prefix(&[7])?.first().copied())?;
        let mut observation = context.observation();
        observation.push(Reading::of("level", f64::from(level)).unit("m"))?;
        Ok(observation)
    }
}

fn observe(answers: Vec<Answer>) -> Result<Observation, Error> {
    let mut answers = answers.into_iter();
    Bench::<Gauge>::new().udp(ADDRESS, move |_| answers.next().unwrap_or_default()).observe(json!({}))
}

#[test]
fn a_request_is_repeated_and_other_datagrams_are_dropped() {
    let at_once = observe(vec![[7, 3].into()]).unwrap();
    let troubled =
        observe(vec![Answer::silence(), Answer::from([6, 9]).then_after(Duration::ZERO, [7, 3])]).unwrap();
    assert_eq!(troubled.readings()[0].value, at_once.readings()[0].value);
}

#[test]
fn the_error_tells_of_the_datagrams_that_were_no_answer() {
    let late = Answer::from([6, 9]).then_after(4 * SECOND, [7, 3]);
    let message = "gauge:4000 did not answer within 1 s; datagrams that were no answer to the request: 1";
    assert_eq!(observe(vec![late]).unwrap_err(), Error::unavailable(message));
}
