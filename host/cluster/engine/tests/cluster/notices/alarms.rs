//! The messages about excursions: which alarms share one, and when one is an all-clear.

use std::time::Duration;

use inquisitor_manifest::spec::ReceiverKind;
use serde_json::Value;

use super::outside::{FINE, Sensor};
use super::site::{PHONE, manifest, play};

fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}

#[test]
fn alarms_that_open_together_are_one_message_and_escalate() {
    play(async |site| {
        site.save_receiver("chat", ReceiverKind::Slack).await;
        site.save_receiver("program", ReceiverKind::Webhook).await;
        site.save_receiver("on-call", ReceiverKind::Ntfy).await;
        let notify = ["receiver: chat", "receiver: program", "receiver: on-call, after: 3min"];
        site.watch(&manifest("Fridge", &[("door", "1h"), ("shelf", "1h")], &notify)).await;
        site.set(&["door", "shelf"], Sensor::Reads(12.0));

        let message = site.until("the message", async |site| site.bodies("chat").pop()).await;
        assert!(text(&message["text"]).starts_with("2 alarms. "), "{message}");
        assert!(site.bodies("on-call").is_empty());

        let escalation = site.until("the escalation", async |site| site.bodies("on-call").pop()).await;
        assert!(text(&escalation["title"]).starts_with("Not acknowledged: 2 alarms. "), "{escalation}");
        assert_eq!(site.bodies("chat").len(), 1);
        assert_eq!(site.bodies("program").len(), 2, "a program gets each alarm");
    });
}

#[test]
fn the_first_message_about_a_past_excursion_is_no_all_clear() {
    play(async |site| {
        site.save_receiver("person", ReceiverKind::Ntfy).await;
        site.watch(&manifest("Fridge", &[("shelf", "1h")], &["receiver: person"])).await;
        site.set_receivers_busy(true);
        for value in [12.0, 1.0, 5.0] {
            site.set(&["shelf"], Sensor::Reads(value));
            site.pass_minutes(2).await;
        }
        site.set_receivers_busy(false);

        let message = site.until("the message", async |site| site.bodies("person").pop()).await;
        let title = text(&message["title"]);
        assert!(title.starts_with("2 alarms. Fridge, shelf: was above 8 °C for "), "{title}");
        assert!(title.contains("back at 1 °C, which is out of limits"), "{title}");
        assert!(text(&message["message"]).contains("back at 5 °C"), "{message}");
        assert_eq!(message["priority"], 5);
    });
}

#[test]
fn an_overload_is_told_in_words_and_ends_with_the_next_value() {
    play(async |site| {
        site.save_receiver("person", ReceiverKind::Ntfy).await;
        site.watch(&manifest("Fridge", &[("shelf", "1h")], &["receiver: person"])).await;
        site.set(&["shelf"], Sensor::Reads(9.9e37));
        let message = site.until("the message", async |site| site.bodies("person").pop()).await;
        assert!(
            text(&message["title"]).starts_with("Fridge, shelf: beyond the measuring range since "),
            "{message}"
        );
        assert!(!message.to_string().contains("e37"), "{message}");

        site.set(&["shelf"], FINE);
        let end = site.until("the end", async |site| site.bodies("person").get(1).cloned()).await;
        assert!(
            text(&end["title"]).contains("reads again, at 5 °C; beyond the measuring range for "),
            "{end}"
        );
    });
}

#[test]
#[ignore = "slow: simulates two days"]
fn a_day_that_is_too_warm_on_average_is_told_when_it_closes() {
    play(async |site| {
        let fridge = manifest("Fridge", &[("shelf", "2h")], &[PHONE])
            .replace("1min", "30min")
            .replace("max: 8", "max: 8, max_mkt: 6");
        site.set(&["shelf"], Sensor::Reads(3.0));
        site.watch(&format!("{fridge}period: day\ntime_zone: UTC\n")).await;
        // The watch begins at eight. Its mean since then stays below the limit, but that of the second day does not.
        for (value, hours) in [(3.0, 16), (6.6, 24), (3.0, 5)] {
            site.set(&["shelf"], Sensor::Reads(value));
            tokio::time::sleep(Duration::from_secs(hours * 3600)).await;
        }
        let message = site.message_with("(mean kinetic temperature)").await;
        assert!(message.contains("above 6 °C"), "{message}");
        assert_eq!(site.messages().len(), 1);
    });
}

#[test]
fn a_replaced_sensor_gives_no_all_clear() {
    play(async |site| {
        let before = manifest("Fridge", &[("shelf", "1h")], &[PHONE]);
        site.set(&["shelf"], Sensor::Reads(12.0));
        site.watch(&before).await;
        site.message_with("above 8 °C").await;

        let after = before.replace("device: shelf", "device: spare");
        site.submit(&after).await;
        site.set(&["shelf"], FINE);
        let end = site.until("the end", async |site| site.messages().get(1).cloned()).await;
        assert!(end.starts_with("Fridge, shelf: alarm ended by a change that"), "{end}");
    });
}
