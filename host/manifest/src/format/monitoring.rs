//! Alarms and periods.

use super::common::{NOT_NEGATIVE, closed, list_of, object, optional, required};
use crate::shape::{Object, Shape, TextRule, Words};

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
        optional("notify", list_of(&RECEIVER_ITEM, MAX_RECEIVERS), "The systems that get the notices."),
        optional(
            "remind",
            Shape::Duration { min: MIN_REMIND },
            "The time between two reminders of an alarm that nobody has acknowledged; 1 h.",
        ),
    ],
);
static RECEIVER_ITEM: Shape = Shape::Object(&RECEIVER);
static RECEIVER: Object = object(
    "receiver",
    "A system that gets notices of alarms.",
    &[
        optional("type", Shape::Words(&RECEIVER_KINDS), "The protocol; webhook."),
        required("url", Shape::Text(TextRule::Url), "The address of the webhook, or of Alertmanager."),
        optional(
            "secret",
            Shape::Text(TextRule::Key),
            "The signing key of the webhook, or the bearer token for Alertmanager, as `${HOOK_KEY}`.",
        ),
    ],
);
static RECEIVER_KINDS: Words = closed("type of receiver", &["webhook", "alertmanager"]);
