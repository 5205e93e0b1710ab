//! Alarms and periods.

use super::common::{ANY, NAME, NAME_ITEM, NOT_NEGATIVE, closed, list_of, object, optional};
use crate::shape::{Object, Shape, TextRule, Words};
use crate::spec::MAX_RECIPIENTS;

const MAX_RECEIVERS: usize = 8;
/// The shortest time between two reminders, in nanoseconds.
const MIN_REMIND: u64 = 1_000_000_000;

pub(super) static PERIOD_LENGTHS: Words = closed("length of a period", &["day", "week", "month"]);

pub(super) static ALARM: Object = object(
    "alarm",
    "When the alarms of a requirement open and close.",
    &[
        optional(
            "delay",
            Shape::Duration { min: 0 },
            "How long an excursion or a silence lasts before its alarm opens; by default the `per_excursion` of an allowance, or none.",
        ),
        optional(
            "hysteresis",
            NOT_NEGATIVE,
            "How far a value must be back within the limit to close the alarm; by default the guard band.",
        ),
    ],
);

pub(super) static ALARMS: Object = object(
    "alarms",
    "The notices that alarms send.",
    &[
        optional("notify", list_of(&RECEIVER_ITEM, MAX_RECEIVERS), "Who gets the notices."),
        optional(
            "remind",
            Shape::Duration { min: MIN_REMIND },
            "The time between two reminders of an alarm that nobody has acknowledged; 1 h.",
        ),
    ],
);
static RECEIVER_ITEM: Shape = Shape::Object(&RECEIVER);
const WITH_SECRETS: Shape = Shape::Text(TextRule::Key);
static RECEIVER: Object = object(
    "receiver",
    "A person or a system that gets notices of alarms.",
    &[
        optional(
            "receiver",
            NAME,
            "The name of a receiver that the tenant keeps, in place of all fields but `after`.",
        ),
        optional(
            "after",
            Shape::Duration { min: 0 },
            "Tells this receiver only of alarms that nobody has acknowledged after this time.",
        ),
        optional("type", Shape::Words(&RECEIVER_KINDS), "The service; webhook."),
        optional(
            "url",
            WITH_SECRETS,
            "The address of the service, as `smtp://mail.example.com:587` or `https://…`.",
        ),
        optional(
            "secret",
            WITH_SECRETS,
            "The signing key of a webhook, the token for Alertmanager or ntfy, or the integration key for PagerDuty.",
        ),
        optional("user", WITH_SECRETS, "The name for logging in."),
        optional("password", WITH_SECRETS, "The password of `user`, as `${SMTP_PASSWORD}`."),
        optional("from", NAME, "The sender of e-mail."),
        optional("to", list_of(&NAME_ITEM, MAX_RECIPIENTS), "The recipients of e-mail."),
        optional(
            "body",
            WITH_SECRETS,
            "A template for the body of a webhook's requests, with `{{subject}}`.",
        ),
        optional("headers", Shape::Parameters, "Further headers of a webhook's requests."),
        optional("certificates", ANY, "The certificates to trust as the server's, in PEM."),
    ],
);
static RECEIVER_KINDS: Words =
    closed("type of receiver", &["webhook", "alertmanager", "email", "slack", "teams", "ntfy", "pagerduty"]);
