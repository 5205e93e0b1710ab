//! What is asked of the readings.

use super::common::{
    ANY_NUMBER, MAX_DECLARATIONS, MAX_REQUIREMENTS, MAX_STATES, NAME, NAME_ITEM, POSITIVE, PROBABILITY,
    PROBABILITY_ITEM, closed, list_of, object, optional, required,
};
use super::monitoring::ALARM;
use crate::shape::{Field, Form, Forms, Object, Shape, TextRule, Words};
use crate::spec::MAX_INSTRUMENTS;

pub(super) static FALSIFICATION: Object = object(
    "falsification",
    "Axioms that readings must satisfy.",
    &[optional("axioms", list_of(&AXIOM_ITEM, MAX_DECLARATIONS), "Axioms.")],
);
static AXIOM_ITEM: Shape = Shape::Forms(&AXIOMS);
static AXIOMS: Forms = Forms {
    what: "an axiom",
    forms: &[
        Form { signs: &["min", "max"], object: &BOUNDS_AXIOM },
        Form { signs: &["max_rate"], object: &RATE_AXIOM },
        Form { signs: &["agree_within"], object: &AGREEMENT_AXIOM },
        Form { signs: &["frozen"], object: &FROZEN_AXIOM },
        Form { signs: &["expression"], object: &EXPRESSION_AXIOM },
    ],
};
const QUANTITY: Field = required("quantity", NAME, "The quantity it speaks of.");
const UNIT: Field =
    optional("unit", Shape::Text(TextRule::Unit), "UCUM code; the reading's own where none is given.");
static BOUNDS_AXIOM: Object = Object {
    name: "bounds-axiom",
    about: "The value lies within bounds.",
    fields: &[
        QUANTITY,
        UNIT,
        optional("min", ANY_NUMBER, "Smallest value."),
        optional("max", ANY_NUMBER, "Largest value."),
    ],
    rest: None,
    one_of: &["min", "max"],
};
static RATE_AXIOM: Object = object(
    "rate-axiom",
    "Readings of one instrument do not change faster.",
    &[
        QUANTITY,
        UNIT,
        required("max_rate", POSITIVE, "Largest change."),
        required("per", Shape::Duration { min: 1 }, "In this time."),
    ],
);
static AGREEMENT_AXIOM: Object = object(
    "agreement-axiom",
    "Instruments agree with each other.",
    &[
        QUANTITY,
        UNIT,
        required("agree_within", POSITIVE, "Largest distance from the centre."),
        optional("of", Shape::Words(&CENTERS), "What the centre is; the median."),
    ],
);
static CENTERS: Words = closed("centre", &["median", "mean"]);
static FROZEN_AXIOM: Object = object(
    "frozen-axiom",
    "A sensor whose value does not change is dead.",
    &[QUANTITY, required("frozen", Shape::Duration { min: 1 }, "The longest time without a change.")],
);
static EXPRESSION_AXIOM: Object = object(
    "expression-axiom",
    "A CEL expression is true.",
    &[required(
        "expression",
        Shape::Text(TextRule::Expression),
        "The expression, over the reading and its neighbours.",
    )],
);

pub(super) static ARBITRATION: Object = object(
    "arbitration",
    "How readings are combined.",
    &[
        optional("method", Shape::Words(&METHODS), "The method; mandel_paule."),
        optional(
            "max_faulty",
            Shape::Integer { min: 0, max: MAX_INSTRUMENTS as u64 },
            "How many instruments may be silent, excluded or wrong; 0.",
        ),
        optional("minimum_confidence", PROBABILITY, "Readings below it do not count; 0."),
        optional("engine", Shape::Words(&ENGINES), "A synonym of the default method."),
        optional(
            "consensus",
            Shape::Words(&CONSENSUS),
            "The finding is committed through the cluster; always so.",
        ),
    ],
);
static METHODS: Words = closed(
    "method",
    &["mandel_paule", "weighted_mean", "median", "huber", "dersimonian_laird", "marzullo", "brooks_iyengar"],
);
static ENGINES: Words = closed("engine", &["hermeneutic"]);
static CONSENSUS: Words = closed("consensus", &["raft"]);

pub(super) static REQUIREMENT_ITEM: Shape = Shape::Object(&REQUIREMENT);
static REQUIREMENT: Object = Object {
    name: "requirement",
    about: "What must hold of a quantity over a period.",
    fields: &[
        optional("id", NAME, "Unique in the manifest; by default the name of the quantity."),
        QUANTITY,
        UNIT,
        optional("min", ANY_NUMBER, "Smallest value that conforms."),
        optional("max", ANY_NUMBER, "Largest value that conforms."),
        optional(
            "max_mkt",
            ANY_NUMBER,
            "Largest mean kinetic temperature of the whole period that conforms.",
        ),
        optional(
            "warning",
            Shape::Object(&WARNING),
            "Inner limits for the present state of a continuous inquiry.",
        ),
        optional("alarm", Shape::Object(&ALARM), "When its alarms open and close."),
        optional(
            "of",
            Shape::Words(&SUBJECTS),
            "`each_instrument`: they stand at different places. `consensus`: they measure the same.",
        ),
        optional(
            "instruments",
            list_of(&NAME_ITEM, MAX_INSTRUMENTS),
            "Ids of the instruments; all that measure the quantity.",
        ),
        optional("from", Shape::Text(TextRule::Date), "Beginning of the period; the first reading."),
        optional("until", Shape::Text(TextRule::Date), "End of the period; the last reading, or now."),
        optional(
            "period",
            Shape::Words(&PERIODS),
            "The period where `from` or `until` is missing. `whole`: from the first reading of any instrument to the last. `recorded`: each instrument is judged over its own record.",
        ),
        optional(
            "max_gap",
            Shape::Duration { min: 1 },
            "Longest time between two readings that counts as seen; three times each instrument's usual interval.",
        ),
        MAX_LOSS,
        optional("allow", list_of(&ALLOWANCE_ITEM, MAX_REQUIREMENTS), "Excursions that are permitted."),
        optional("decision", Shape::Object(&DECISION), "How measurement uncertainty enters the decision."),
    ],
    rest: None,
    one_of: &["min", "max", "max_mkt"],
};
static WARNING: Object = Object {
    name: "warning",
    about: "Inner limits, beyond which the present state is a warning.",
    fields: &[
        optional("min", ANY_NUMBER, "Smallest value without a warning."),
        optional("max", ANY_NUMBER, "Largest value without a warning."),
    ],
    rest: None,
    one_of: &["min", "max"],
};
static SUBJECTS: Words = closed("subject of a requirement", &["each_instrument", "consensus"]);
static PERIODS: Words = closed("period", &["whole", "recorded"]);
static ALLOWANCE_ITEM: Shape = Shape::Object(&ALLOWANCE);
static ALLOWANCE: Object = Object {
    name: "allowance",
    about: "An excursion that is permitted.",
    fields: &[
        optional("up_to", ANY_NUMBER, "Largest value during the excursion."),
        optional("down_to", ANY_NUMBER, "Smallest value during the excursion."),
        optional(
            "per_excursion",
            Shape::Duration { min: 1 },
            "Longest duration of each excursion, such as an alarm delay or a defrost.",
        ),
        optional(
            "in_total",
            Shape::Duration { min: 1 },
            "Longest duration of all excursions together, such as a stability budget.",
        ),
        optional(
            "for",
            Shape::Duration { min: 1 },
            "A duration that decides only if `per_excursion` and `in_total` would give the same answer.",
        ),
        optional(
            "mean_kinetic_temperature",
            Shape::Object(&KINETIC_BOUND),
            "Bound of the mean kinetic temperature.",
        ),
    ],
    rest: None,
    one_of: &["up_to", "down_to", "per_excursion", "in_total"],
};
static KINETIC_BOUND: Object = object(
    "kinetic-bound",
    "A bound of the mean kinetic temperature.",
    &[
        required("max", ANY_NUMBER, "Largest mean kinetic temperature."),
        required(
            "window",
            Shape::Duration { min: MIN_KINETIC_WINDOW },
            "Over every period of this length; at least 1 h.",
        ),
    ],
);
/// Shorter windows would be made of too few five-minute means.
const MIN_KINETIC_WINDOW: u64 = 3_600_000_000_000;
static DECISION: Object = object(
    "decision",
    "How measurement uncertainty enters the decision (JCGM 106).",
    &[
        optional("rule", Shape::Words(&DECISION_RULES), "The rule; guard_band."),
        optional(
            "risk",
            Shape::Number { min: 0.0, max: 0.5, above: true },
            "Largest probability of a false statement, for the guard band; 0.05.",
        ),
    ],
);
static DECISION_RULES: Words = closed("decision rule", &["guard_band", "simple_acceptance"]);

pub(super) static DERIVED_ITEM: Shape = Shape::Object(&DERIVED);
static DERIVED: Object = object(
    "derived",
    "A quantity that is calculated from others.",
    &[
        required("quantity", NAME, "Its name."),
        required("unit", Shape::Text(TextRule::Unit), "UCUM code of the result."),
        required(
            "expression",
            Shape::Text(TextRule::Expression),
            "Formula over the names of other quantities, as `mass / volume`.",
        ),
    ],
);

const MAX_LOSS: Field = optional(
    "max_loss",
    Shape::Duration { min: 1 },
    "The longest loss of data that is tolerated. By default, any loss prevents VERIFIED.",
);

pub(super) static BELIEF: Object = object(
    "belief",
    "A question of state over time.",
    &[
        required(
            "states",
            Shape::List { item: &NAME_ITEM, min: 2, max: MAX_STATES },
            "The states; the first is the one that the inquiry asserts.",
        ),
        required(
            "observe",
            Shape::Object(&OBSERVE),
            "The quantity, and its range in each state but at most one.",
        ),
        optional(
            "transition",
            Shape::Map { value: &TRANSITION_ROW, max: MAX_STATES },
            "Probability of going from one state to another within `per`.",
        ),
        optional("per", Shape::Duration { min: 1 }, "The time that `transition` speaks of; 1 h."),
        optional(
            "decide_at",
            Shape::Number { min: 0.5, max: 1.0, above: true },
            "Probability from which a state counts as decided; 0.95.",
        ),
        MAX_LOSS,
    ],
);
static OBSERVE: Object = Object {
    name: "observe",
    about: "The quantity, and its range by state.",
    fields: &[QUANTITY],
    rest: Some(&STATE_RANGE_ITEM),
    one_of: &[],
};
static STATE_RANGE_ITEM: Shape = Shape::Object(&STATE_RANGE);
static STATE_RANGE: Object = Object {
    name: "state-range",
    about: "The range of the quantity in a state.",
    fields: &[
        optional("min", ANY_NUMBER, "Smallest value."),
        optional("max", ANY_NUMBER, "Largest value."),
        UNIT,
    ],
    rest: None,
    one_of: &["min", "max"],
};
static TRANSITION_ROW: Shape = Shape::Map { value: &PROBABILITY_ITEM, max: MAX_STATES };
