//! The one description of the manifest: every object, field, word and range.

mod access;
mod common;
mod monitoring;
mod questions;
mod reports;
mod sources;

use self::access::{CAPABILITIES, LIMITS, NETWORK};
use self::common::{
    ANY, ANY_ITEM, ANY_NUMBER, MAX_DECLARATIONS, MAX_REQUIREMENTS, NAME, NAME_ITEM, NOT_NEGATIVE, POSITIVE,
    closed, list_of, object, optional, required,
};
use self::monitoring::{ALARMS, PERIOD_LENGTHS};
use self::questions::{ARBITRATION, BELIEF, DERIVED_ITEM, FALSIFICATION, REQUIREMENT_ITEM};
use self::reports::{ANALYSIS, REPORTING};
use self::sources::{NOTICE_ITEM, SOURCE, SUBSTRATE};
use crate::shape::{Object, Others, Shape, TextRule, Words};
use crate::spec::{MAX_HISTORY, MAX_INSTRUMENTS, MAX_STEPS, MAX_WORKERS};

/// `apiVersion` of the Kubernetes spelling.
pub const API_VERSION: &str = "apparatus.wadelabs.io/v1";
/// `kind` of the Kubernetes spelling.
pub const RESOURCE_KIND: &str = "InquiryManifest";

/// Shortest interval at which a continuous inquiry may observe an instrument, in nanoseconds (10 ms). Each
/// observation stays in the ledger for ever.
pub const MIN_PROBE_INTERVAL: u64 = 10_000_000;

/// Tags of a manifest. Each list of inquiries shows them.
const MAX_TAGS: usize = 64;
const MAX_CALIBRATION_POINTS: usize = 1000;
/// Quantities that one instrument has calibrations for.
const MAX_CALIBRATIONS: usize = 64;
/// Addresses that are told of a verdict.
const MAX_NOTICES: usize = 8;

/// The file of the wrapped spelling.
pub(crate) static WRAPPER: Object = object(
    "wrapped-manifest",
    "An inquiry manifest.",
    &[required("manifest", Shape::Object(&BODY), "The manifest.")],
);

/// The file of the Kubernetes spelling.
pub(crate) static RESOURCE: Object = object(
    "resource",
    "An inquiry manifest as a Kubernetes resource.",
    &[
        required("apiVersion", Shape::Words(&API_VERSIONS), "Version of the resource."),
        required("kind", Shape::Words(&RESOURCE_KINDS), "Kind of the resource."),
        required("metadata", Shape::Object(&RESOURCE_METADATA), "Name and labels."),
        required("spec", Shape::Object(&BODY), "The manifest's body."),
    ],
);

static API_VERSIONS: Words = closed("version of the resource", &[API_VERSION]);
static RESOURCE_KINDS: Words = closed("kind of resource", &[RESOURCE_KIND]);

static RESOURCE_METADATA: Object = object(
    "resource-metadata",
    "Name and labels of the resource.",
    &[
        required("name", NAME, "The manifest's id, and its name where `spec.name` gives none."),
        optional("labels", Shape::Map { value: &ANY_ITEM, max: MAX_DECLARATIONS }, "Labels for search."),
    ],
);

/// The body that both spellings share.
pub(crate) static BODY: Object = object(
    "manifest",
    "What an inquiry asks for.",
    &[
        optional("version", Shape::Text(TextRule::Version), "Version of the schema, `1.0` or `1.0.0`."),
        optional(
            "id",
            NAME,
            "Identifier, unique among a tenant's manifests; by default made from the digest of the text.",
        ),
        optional("name", NAME, "Name for people; by default the id, or else the ids of the instruments."),
        optional("tenant", NAME, "The tenant that asks; the key's own where none is named."),
        optional(
            "kind",
            NAME,
            "The type of inquiry, which a tenant's policy allows or not, as `COMPLIANCE`.",
        ),
        optional("metadata", Shape::Object(&METADATA), "Author, time, description, tags."),
        optional(
            "protocol",
            Shape::Object(&PROTOCOL),
            "What to do, in which order; by default each instrument is observed once.",
        ),
        optional(
            "substrate",
            Shape::Object(&SUBSTRATE),
            "Where the data come from, unless an instrument has its own `source`.",
        ),
        required(
            "instruments",
            Shape::List { item: &INSTRUMENT_ITEM, min: 1, max: MAX_INSTRUMENTS },
            "The instruments to ask.",
        ),
        optional("execution", Shape::Object(&EXECUTION), "Concurrency, retries, time limits."),
        optional("validation", Shape::Object(&VALIDATION), "Checks before the first step."),
        optional("falsification", Shape::Object(&FALSIFICATION), "Axioms that readings must satisfy."),
        optional("arbitration", Shape::Object(&ARBITRATION), "How readings are combined."),
        optional(
            "requirements",
            list_of(&REQUIREMENT_ITEM, MAX_REQUIREMENTS),
            "What must hold of the quantities: the question that the verdict answers.",
        ),
        optional(
            "derived",
            list_of(&DERIVED_ITEM, MAX_REQUIREMENTS),
            "Quantities that are calculated from others, with their uncertainty.",
        ),
        optional("belief", Shape::Object(&BELIEF), "A question of state over time."),
        optional("analysis", Shape::Object(&ANALYSIS), "Statistical tests and charts."),
        optional("reporting", Shape::Object(&REPORTING), "Artifacts to write."),
        optional("notify", list_of(&NOTICE_ITEM, MAX_NOTICES), "Who is told of the verdict."),
        optional("alarms", Shape::Object(&ALARMS), "Turns alarms on, and says where their notices go."),
        optional(
            "period",
            Shape::Words(&PERIOD_LENGTHS),
            "Gives a continuous inquiry a finding and reports for each day, week or month.",
        ),
        optional(
            "time_zone",
            Shape::Text(TextRule::TimeZone),
            "The time zone of the periods, as `Europe/Berlin`.",
        ),
        optional("limits", Shape::Object(&LIMITS), "Limits of each call of an instrument."),
        optional("capabilities", Shape::Object(&CAPABILITIES), "Access that the instruments get."),
    ],
);

static METADATA: Object = object(
    "metadata",
    "Who made the manifest and what for.",
    &[
        optional("author", NAME, "Author."),
        optional("created", Shape::Text(TextRule::Time), "Time of creation, RFC 3339."),
        optional("description", ANY, "What the inquiry is for."),
        optional("tags", list_of(&NAME_ITEM, MAX_TAGS), "Tags for search."),
    ],
);

static PROTOCOL: Object = object(
    "protocol",
    "The order of work.",
    &[
        required("type", Shape::Words(&PROTOCOL_KINDS), "How phases and steps are ordered."),
        required(
            "phases",
            Shape::List { item: &PHASE_ITEM, min: 1, max: MAX_STEPS },
            "Phases: plain names, or names with steps.",
        ),
    ],
);
static PROTOCOL_KINDS: Words = closed("protocol type", &["sequential", "parallel", "dag", "hybrid"]);
static PHASE_ITEM: Shape = Shape::TextOr(TextRule::Name, &PHASE, "a name, or an object with name and steps");
static PHASE: Object = object(
    "phase",
    "A phase with steps.",
    &[
        required("name", NAME, "The phase's name."),
        required("steps", Shape::List { item: &STEP_ITEM, min: 1, max: MAX_STEPS }, "Its steps."),
    ],
);
static STEP_ITEM: Shape = Shape::Object(&STEP);
static STEP: Object = object(
    "step",
    "A step of a phase.",
    &[
        required("name", NAME, "Unique in the manifest."),
        required("type", Shape::Words(&STEP_KINDS), "What the step is for."),
        optional("instrument", NAME, "Id of the instrument; without it every declared one."),
        optional("parameters", Shape::Parameters, "Parameters of the step, checked by the plugin's schema."),
        optional("depends_on", list_of(&NAME_ITEM, MAX_STEPS), "Names of steps that must be done before."),
        optional(
            "break_on_failure",
            Shape::Boolean,
            "Whether the failure of this step ends the inquiry; false.",
        ),
        optional(
            "repeatable",
            Shape::Boolean,
            "Whether the step may run again after an attempt failed or was lost with its host; true.",
        ),
    ],
);
static STEP_KINDS: Words = Words {
    what: "step type",
    known: &["measurement", "diagnostic", "calibration", "analysis", "reporting", "cleanup"],
    others: Others::Warned,
};

static INSTRUMENT_ITEM: Shape = Shape::Object(&INSTRUMENT);
static INSTRUMENT: Object = object(
    "instrument",
    "An instrument to ask.",
    &[
        required(
            "type",
            Shape::Text(TextRule::Plugin),
            "An installed plugin: `name`, `name@version` or `name@sha256:…`.",
        ),
        optional(
            "id",
            NAME,
            "Unique in the manifest; by default the name of its file, or else of its plugin.",
        ),
        optional("source", SOURCE, "Where its data come from, in place of `substrate.source`."),
        optional("provider", Shape::Text(TextRule::Provider), "Where the plugin comes from; `internal`."),
        optional(
            "parameters",
            Shape::Parameters,
            "Parameters of the session, checked by the plugin's schema.",
        ),
        optional(
            "probeInterval",
            Shape::Duration { min: MIN_PROBE_INTERVAL },
            "Makes the inquiry continuous: the instrument is observed at this interval until the inquiry is stopped.",
        ),
        optional(
            "calibration",
            Shape::OneOrMany { item: &CALIBRATION_ITEM, max: MAX_CALIBRATIONS },
            "What its calibration certificate says; a list where it measures several quantities.",
        ),
        optional(
            "capabilities",
            Shape::Object(&NETWORK),
            "What it may reach, and no other instrument by this.",
        ),
    ],
);
static CALIBRATION_ITEM: Shape = Shape::Object(&CALIBRATION);
static CALIBRATION: Object = object(
    "calibration",
    "The calibration of an instrument for a quantity.",
    &[
        optional("quantity", NAME, "The quantity; every one of the instrument where none is named."),
        optional(
            "unit",
            Shape::Text(TextRule::Unit),
            "UCUM code of the points, the drift and the resolution; the reading's own where none is given.",
        ),
        optional("certificate", NAME, "Number of the certificate."),
        optional("serial", NAME, "Serial number of the instrument."),
        optional("date", Shape::Text(TextRule::Date), "When it was calibrated."),
        optional("due", Shape::Text(TextRule::Date), "When the next calibration is due."),
        optional(
            "points",
            list_of(&CALIBRATION_POINT_ITEM, MAX_CALIBRATION_POINTS),
            "Corrections by reading.",
        ),
        optional("offset", ANY_NUMBER, "What is added to every reading, beside the corrections of `points`."),
        optional(
            "drift",
            Shape::Text(TextRule::Drift),
            "How far the error may move since the calibration, as `0.05/a` for 0.05 a year.",
        ),
        optional(
            "resolution",
            POSITIVE,
            "The step of the display, if the stated accuracy does not include it.",
        ),
        optional(
            "shared",
            NAME,
            "The reference it was calibrated against; instruments that name the same one share its error.",
        ),
    ],
);
static CALIBRATION_POINT_ITEM: Shape = Shape::Object(&CALIBRATION_POINT);
static CALIBRATION_POINT: Object = object(
    "calibration-point",
    "One line of a calibration certificate.",
    &[
        required("at", ANY_NUMBER, "What the instrument showed."),
        required("correction", ANY_NUMBER, "What must be added to the reading."),
        required("U", NOT_NEGATIVE, "Expanded uncertainty of the correction."),
        optional("k", POSITIVE, "Coverage factor of `U`; 2."),
    ],
);

static EXECUTION: Object = object(
    "execution",
    "How steps are run.",
    &[
        optional("concurrency", Shape::Object(&CONCURRENCY), "How many at once."),
        optional("retry_policy", Shape::Object(&RETRY_POLICY), "What of a failed attempt."),
        optional("timeout", Shape::Seconds, "Time limit of the whole inquiry in seconds."),
        optional(
            "history",
            Shape::Integer { min: 1, max: MAX_HISTORY as u64 },
            "Observations of each step of a continuous inquiry that are kept and weighed; 256, or what `frozen` needs.",
        ),
    ],
);
static CONCURRENCY: Object = object(
    "concurrency",
    "How many steps run at once.",
    &[optional(
        "max_workers",
        Shape::Integer { min: 1, max: MAX_WORKERS as u64 },
        "Steps at once; 1 in a sequential protocol, else as many as can be.",
    )],
);
static RETRY_POLICY: Object = object(
    "retry-policy",
    "What of a failed attempt.",
    &[
        optional("max_attempts", Shape::Integer { min: 1, max: 10 }, "Attempts for a step; 1."),
        optional(
            "backoff_factor",
            Shape::Number { min: 0.1, max: 10.0, above: false },
            "Attempt n + 1 waits backoff_factor · 2^(n-1) seconds; 1.0.",
        ),
        optional("timeout", Shape::Seconds, "Time limit of one attempt in seconds."),
    ],
);

static VALIDATION: Object = object(
    "validation",
    "Checks before the first step.",
    &[optional("preflight_checks", list_of(&PREFLIGHT_ITEM, MAX_DECLARATIONS), "Checks to make.")],
);
static PREFLIGHT_ITEM: Shape = Shape::Words(&PREFLIGHT_CHECKS);
static PREFLIGHT_CHECKS: Words =
    closed("preflight check", &["instrument_availability", "substrate_accessibility", "rate_limit_capacity"]);
