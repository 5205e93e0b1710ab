//! The message about a silence names its cause, so that nobody looks for a dead sensor in vain.

use inquisitor_manifest::spec::ReceiverKind;
use inquisitor_values::TimeSpan;

use super::outside::Sensor;
use super::site::{PHONE, manifest, play};

#[test]
fn the_notice_of_a_silence_says_why_the_last_round_failed() {
    play(async |site| {
        site.set(&["shelf"], Sensor::Fails("the gateway answered 403"));
        site.watch(&manifest("Fridge", &[("shelf", "3min")], &[PHONE])).await;
        let message = site.message_with("no reading").await;
        let error = message.lines().find(|line| line.starts_with("Last error: "));
        assert!(error.is_some_and(|line| line.ends_with("the gateway answered 403")), "{message}");
    });
}

#[test]
fn a_silence_names_a_wrong_clock_and_a_value_that_ends_it_out_of_limits() {
    play(async |site| {
        // The allowance keeps the warm value from raising an alarm of its own.
        let with_allowance = manifest("Fridge", &[("shelf", "3min")], &[PHONE])
            .replace("max: 8", "max: 8, allow: [{ up_to: 15, per_excursion: 1h }]");
        site.set(&["shelf"], Sensor::ClockBehind(TimeSpan::from_hours(1)));
        site.watch(&with_allowance).await;
        let silence = site.message_with("since").await;
        assert!(silence.lines().next().unwrap().ends_with("so check the clock"), "{silence}");

        site.set(&["shelf"], Sensor::Reads(12.0));
        let end = site.message_with("reads again").await;
        assert!(end.contains("at 12 °C, which is out of limits"), "{end}");
    });
}

#[test]
fn silences_that_end_out_of_limits_together_are_no_all_clear() {
    play(async |site| {
        site.save_receiver("person", ReceiverKind::Ntfy).await;
        let with_allowance =
            manifest("Fridge", &[("door", "3min"), ("shelf", "3min")], &["receiver: person"])
                .replace("max: 8", "max: 8, allow: [{ up_to: 15, per_excursion: 1h }]");
        site.watch(&with_allowance).await;
        site.set(&["door", "shelf"], Sensor::Silent);
        site.until("the silence", async |site| site.bodies("person").pop()).await;

        site.set_receivers_busy(true);
        site.set(&["door", "shelf"], Sensor::Reads(12.0));
        site.pass_minutes(2).await;
        site.set_receivers_busy(false);
        let end = site.until("its end", async |site| site.bodies("person").get(1).cloned()).await;
        assert!(end["title"].as_str().unwrap().starts_with("2 alarms. Fridge, "), "{end}");
    });
}

/// The old readings change neither the verdict nor a state. The finding must be stored all the same, because the notice
/// takes their age from it. The escalation comes long before an unchanged finding is stored again.
#[test]
fn a_silence_names_a_wrong_clock_whose_readings_begin_after_the_alarm_has_opened() {
    play(async |site| {
        let on_call = format!("{PHONE}, after: 5min");
        site.watch(&manifest("Fridge", &[("shelf", "3min")], &[&on_call])).await;
        site.set(&["shelf"], Sensor::Silent);
        site.alarm_of("shelf").await;
        site.pass_minutes(2).await;

        site.set(&["shelf"], Sensor::ClockBehind(TimeSpan::from_hours(1)));
        let message = site.message_with("since").await;
        assert!(message.contains("so check the clock"), "{message}");
    });
}
