//! Decides whether an answer with a 2xx status is the service's own receipt. A proxy, a captive portal or a login page
//! may answer with 200 in its place, and some services report their errors with 200.

use http::StatusCode;
use inquisitor_manifest::spec::{Receiver, ReceiverKind};
use serde_json::Value;

/// The tags of which a web page has at least one.
const PAGE_TAGS: [&str; 5] = ["<!doctype html", "<html", "<head>", "<body", "<meta "];

pub(super) fn is_receipt(receiver: &Receiver, status: StatusCode, body: &[u8]) -> bool {
    let text = String::from_utf8_lossy(body);
    let text = text.trim_start_matches('\u{feff}').trim();
    let json: Value = serde_json::from_str(text).unwrap_or_default();
    if is_web_page(text) {
        return asks_for_pages(receiver);
    }
    match receiver.kind {
        ReceiverKind::Slack => is_of_slack(status, text, &json),
        // A workflow answers 202. A connector answers with the number of messages, or with a copy of the inner answer.
        ReceiverKind::Teams => {
            status == StatusCode::ACCEPTED
                || json.as_u64().is_some_and(|messages| messages > 0)
                || json["isSuccessStatusCode"] == true
        }
        ReceiverKind::Pagerduty => status == StatusCode::ACCEPTED || json["status"] == "success",
        // ntfy answers with the message that it has published.
        ReceiverKind::Ntfy => json["event"] == "message",
        ReceiverKind::Alertmanager => text.is_empty(),
        // Healthchecks.io answers a ping that it has ignored with a body such as `OK (not found)`.
        ReceiverKind::Heartbeat => !text.starts_with("OK (") && json["ok"] != false,
        ReceiverKind::Webhook | ReceiverKind::Email => match receiver.authority().as_deref() {
            Some("api.twilio.com:443") => status == StatusCode::CREATED,
            Some("api.telegram.org:443" | "slack.com:443") => json["ok"] == true,
            Some("hooks.slack.com:443") => is_of_slack(status, text, &json),
            _ => json["ok"] != false,
        },
    }
}

/// Slack and Mattermost answer `ok`. The other answers are those of Slack's workflows, Rocket.Chat and Discord.
fn is_of_slack(status: StatusCode, text: &str, json: &Value) -> bool {
    text == "ok" || json["ok"] == true || json["success"] == true || status == StatusCode::NO_CONTENT
}

/// The header `Content-Type` does not tell, because Slack and many web frameworks call any text HTML.
fn is_web_page(text: &str) -> bool {
    if !text.starts_with('<') {
        return false;
    }
    let text = text.to_ascii_lowercase();
    // XML may have an element `Body` too, as Twilio's answer has.
    let is_xml = text.starts_with("<?xml") && !text.contains("<html");
    !is_xml && PAGE_TAGS.iter().any(|tag| text.contains(tag))
}

/// Some SMS gateways answer with a page. Their webhook says so with the header `Accept`.
fn asks_for_pages(receiver: &Receiver) -> bool {
    receiver
        .headers
        .iter()
        .any(|(name, value)| name.eq_ignore_ascii_case("accept") && value.contains("text/html"))
}

#[cfg(test)]
mod tests {
    use ReceiverKind::{Alertmanager, Heartbeat, Ntfy, Pagerduty, Slack, Teams, Webhook};

    use super::*;

    const ANY: &str = "https://hooks.example.com/a";
    const TWILIO: &str = "https://api.twilio.com/2010-04-01/Accounts/AC1/Messages";
    const TELEGRAM: &str = "https://api.telegram.org/bot1/sendMessage";
    const BLOCK_PAGE: &str = "\n<!DOCTYPE html>\n<HTML><title>Access denied</title></HTML>";

    const OWN_ANSWERS: [(ReceiverKind, &str, u16, &str); 14] = [
        (Slack, ANY, 200, "ok"),
        (Slack, ANY, 200, r#"{"ok":true}"#),
        (Teams, ANY, 202, ""),
        (Teams, ANY, 200, "1"),
        (Pagerduty, ANY, 202, r#"{"status":"success","message":"Event processed","dedup_key":"a"}"#),
        (Ntfy, ANY, 200, r#"{"id":"a","time":1,"event":"message","topic":"lab","message":"<html>"}"#),
        (Alertmanager, ANY, 200, ""),
        (Heartbeat, ANY, 200, "OK"),
        (Heartbeat, ANY, 200, r#"{"ok":true}"#),
        (Webhook, ANY, 204, ""),
        (Webhook, ANY, 200, "Accepted"),
        (Webhook, TWILIO, 201, r#"{"sid":"SM1","status":"queued"}"#),
        (
            Webhook,
            TWILIO,
            201,
            "<?xml version='1.0'?><TwilioResponse><Message><Body>Hot</Body></Message></TwilioResponse>",
        ),
        (Webhook, TELEGRAM, 200, r#"{"ok":true,"result":{}}"#),
    ];

    fn accepts(kind: ReceiverKind, url: &str, status: u16, body: &str) -> bool {
        let receiver = Receiver { kind, url: url.to_owned(), ..Receiver::default() };
        is_receipt(&receiver, StatusCode::from_u16(status).unwrap(), body.as_bytes())
    }

    #[test]
    fn the_answer_of_a_service_is_a_receipt_and_a_block_page_is_none() {
        for (kind, url, status, body) in OWN_ANSWERS {
            assert!(accepts(kind, url, status, body), "{kind:?}: {body}");
            assert!(!accepts(kind, url, 200, BLOCK_PAGE), "{kind:?} at {url}");
        }
    }

    #[test]
    fn a_known_service_needs_its_own_words() {
        for (kind, url) in [
            (Slack, ANY),
            (Teams, ANY),
            (Pagerduty, ANY),
            (Ntfy, ANY),
            (Webhook, TWILIO),
            (Webhook, TELEGRAM),
        ] {
            for body in ["", "Blocked by policy", "{}"] {
                assert!(!accepts(kind, url, 200, body), "{kind:?} at {url}: {body}");
            }
        }
        assert!(!accepts(Alertmanager, ANY, 200, "Blocked by policy"));
    }

    #[test]
    fn an_error_with_the_status_200_is_no_receipt() {
        assert!(!accepts(Teams, ANY, 200, "Microsoft Teams endpoint returned HTTP error 429"));
        assert!(!accepts(Heartbeat, ANY, 200, "OK (not found)"));
        assert!(!accepts(Webhook, ANY, 200, r#"{"ok":false,"error":"channel_not_found"}"#));
    }

    #[test]
    fn a_webhook_that_asks_for_a_page_takes_one() {
        let mut receiver = Receiver { url: ANY.to_owned(), ..Receiver::default() };
        receiver.headers.insert("Accept".to_owned(), "text/html".to_owned());
        assert!(is_receipt(&receiver, StatusCode::OK, b"<html>Sent</html>"));
    }
}
