//! Silences with one cause are one message, and need one acknowledgement.

use inquisitor_manifest::spec::ReceiverKind;

use super::outside::{FINE, Sensor};
use super::site::{PHONE, Site, manifest, play};

/// A receiver that gets an event for each alarm.
const PROGRAM: &str = "url: 'http://program.invalid/'";

#[test]
fn a_dead_gateway_is_one_message_and_one_acknowledgement_across_a_restart() {
    play(async |site| {
        let sensors = [("a", "4min"), ("b", "4min"), ("c", "9min"), ("d", "11min")];
        site.watch(&manifest("North", &sensors, &[PROGRAM, PHONE])).await;
        site.set(&["a", "b", "c", "d"], Sensor::Silent);
        let message = site.message_with("no reading").await;
        assert!(
            message.starts_with("North: no reading of any sensor behind the gateway since "),
            "{message}"
        );
        assert!(message.contains(": a; b; c; d\nAcknowledge all: "), "{message}");
        site.acknowledge_all("Power cut").await;

        site.crash_for(0).await;
        site.alarm_of("d").await;
        site.pass_minutes(1).await;
        assert_eq!(site.alarm_of("d").await.acknowledgement.unwrap().reason, "Power cut");

        for sensor in ["a", "b", "c"] {
            site.set(&[sensor], FINE);
            site.pass_minutes(1).await;
        }
        site.set(&["d"], FINE);
        let end = site.message_with("arrive again").await;
        assert!(
            end.starts_with("North: readings of 4 sensors behind the gateway arrive again: a; b; c; d"),
            "{end}"
        );
        assert_eq!(site.messages(), [message, end]);
        let events = site.bodies("program");
        let closings = events.iter().filter(|event| event["type"] == "alarm.closed");
        assert_eq!(closings.count(), 4, "a program gets each alarm");
    });
}

#[test]
fn the_subject_of_two_outages_names_both_places() {
    play(async |site| {
        site.save_receiver("person", ReceiverKind::Ntfy).await;
        site.watch(&manifest("North", &[("a", "4min"), ("b", "4min")], &["receiver: person"])).await;
        site.watch(&manifest("South", &[("c", "4min"), ("d", "4min")], &["receiver: person"])).await;
        site.set_receivers_busy(true);
        site.set(&["a", "b", "c", "d"], Sensor::Silent);
        site.pass_minutes(7).await;
        site.set_receivers_busy(false);
        let message = site.until("the message", async |site| site.bodies("person").pop()).await;
        let subject = message["title"].as_str().unwrap();
        assert!(subject.contains("North") && subject.contains("South"), "{subject}");
    });
}

/// Lets a gateway with three sensors die, and waits for the message about that.
async fn lose_the_gateway(site: &mut Site) {
    site.watch(&manifest("North", &[("a", "4min"), ("b", "4min"), ("c", "1h")], &[PHONE])).await;
    site.set(&["a", "b", "c"], Sensor::Silent);
    site.message_with("no reading of any sensor").await;
}

/// Lets all sensors but `a` come back, and checks that `a` needs a person again.
async fn come_back_without_a(site: &mut Site) {
    site.set(&["b", "c"], FINE);
    let anew = site.message_with("North, a: no reading since").await;
    assert!(anew.contains("Other sensors behind the gateway are back"), "{anew}");
    site.message_with("arrive again: b; c\n").await;
    assert_eq!(site.alarm_of("a").await.acknowledgement, None);
}

#[test]
fn a_sensor_that_stays_silent_after_an_outage_is_told_anew() {
    play(async |site| {
        lose_the_gateway(site).await;
        come_back_without_a(site).await;
    });
}

#[test]
fn the_acknowledgement_of_an_outage_ends_for_a_sensor_that_stays_silent() {
    play(async |site| {
        lose_the_gateway(site).await;
        site.acknowledge_all("Power cut").await;
        come_back_without_a(site).await;
    });
}

#[test]
fn an_escalation_is_one_message_and_an_excursion_does_not_wait_for_the_outage() {
    play(async |site| {
        let on_call = format!("{PHONE}, after: 1min");
        let sensors = [("a", "4min"), ("b", "4min"), ("c", "8min")];
        site.watch(&manifest("North", &sensors, &[PROGRAM, &on_call])).await;
        site.set(&["a", "b", "c"], Sensor::Silent);
        site.message_with("a; b; c").await;

        let last_alarm = site.alarm_of("c").await;
        site.pass_minutes(3).await;
        assert_eq!(site.count_told(&last_alarm), 2);
        assert_eq!(site.messages().len(), 1);

        site.set(&["c"], Sensor::Reads(12.0));
        site.message_with("North, c: 12 °C, above 8 °C").await;
    });
}

#[test]
fn a_message_covers_neither_a_second_gateway_nor_a_name_that_was_cut_off() {
    play(async |site| {
        let names = ["a", "b", "c"].map(|letter| letter.repeat(40));
        let [first, second, third] = names.each_ref().map(String::as_str);
        let sensors = [(first, "5min"), (second, "5min"), (third, "9min"), ("other", "5min")];
        site.watch(&manifest("North", &sensors, &[&format!("{PHONE}, max_length: 160")])).await;
        site.set(&[first, second, third], Sensor::Silent);

        let message = site.message_with("no reading of 3 sensors behind the gateway").await;
        assert!(message.contains(second) && !message.contains(third), "{message}");
        site.message_with(third).await;
        assert_eq!(site.messages().len(), 2);
    });
}

#[test]
fn a_flat_battery_after_a_gateway_that_keeps_dropping_is_news() {
    play(async |site| {
        site.watch(&manifest("North", &[("a", "3min"), ("b", "3min")], &[PHONE])).await;
        for drops in 1..=3 {
            site.set(&["a", "b"], Sensor::Silent);
            let is_told = async |site: &Site| (site.count_messages_with("no reading") >= drops).then_some(());
            site.until("the message about this drop", is_told).await;
            site.set(&["a", "b"], FINE);
            site.pass_minutes(2).await;
        }
        site.set(&["a"], Sensor::Silent);
        site.message_with("North, a: no reading since").await;
    });
}

#[test]
fn the_silences_of_all_watches_during_a_crash_are_one_message() {
    play(async |site| {
        site.submit(&manifest("North", &[("a", "4min")], &[PHONE])).await;
        site.watch(&manifest("South", &[("b", "4min")], &[PHONE])).await;
        site.set(&["a", "b"], Sensor::Silent);
        site.crash_for(6).await;

        let message = site.message_with("no reading").await;
        assert!(message.starts_with("The host was down until 08:08 UTC"), "{message}");
        assert!(message.contains("North, a") && message.contains("South, b"), "{message}");
        assert_eq!(site.messages(), [message]);
    });
}
