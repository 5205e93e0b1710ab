//! From a tree to a manifest. Reports nothing, because [`crate::check`] has already reported every mistake. A wrong
//! value gets its default, so that even a wrong manifest can be compiled and checked further.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde::de::IntoDeserializer;
use serde::de::value::Error as WordError;

use crate::check::{read_duration, read_seconds, read_size};
use crate::pattern::{self, unique};
use crate::shape::Spelling;
use crate::spec::{
    AddedHeaders, AlarmRule, Allowance, Analysis, Arbitration, Artifact, ArtifactFormat, Axiom, Belief,
    Calendar, Calibration, CalibrationPoint, Capabilities, Center, CharacterFormat, DEFAULT_BAUD,
    DEFAULT_REMIND, DEFAULT_RISK, DEFAULT_TRANSITION_TIME, DecisionRule, Derived, Destination, Execution,
    Falsification, FileGrant, Instrument, KineticBound, Limits, MAX_HISTORY, MAX_WORKERS, Manifest, Metadata,
    Monitoring, NamedFile, Notice, Parameters, Phase, Protocol, ProtocolKind, Receiver, Reporting,
    Requirement, Route, SerialPort, StateRange, StatisticalTest, Step, Substrate, Target, Trust,
    Visualization, WarningLimits,
};
use crate::tree::At;
use crate::units;

/// Default of `belief.decide_at`: the probability from which a state counts as decided.
const DEFAULT_DECIDE_AT: f64 = 0.95;

/// The default phases of the Kubernetes spelling. The last two are only used if they have something to do.
const DEFAULT_PHASES: [&str; 4] = ["initialization", "execution", "analysis", "reporting"];

/// Hex digits of the text's digest in the default id of a manifest.
const ID_DIGITS: usize = 12;
/// Instruments that the default name of a manifest lists.
const NAMED_INSTRUMENTS: usize = 3;

/// The manifest of a body. `resource` is the whole document in the Kubernetes spelling, and `digest` that of its text.
pub(crate) fn manifest(body: At<'_>, resource: Option<At<'_>>, digest: &str) -> Manifest {
    let spelling = if resource.is_some() { Spelling::Kubernetes } else { Spelling::Wrapped };
    let resource_metadata = resource.and_then(|resource| resource.get("metadata"));
    let resource_name = resource_metadata.and_then(|metadata| text(metadata, "name"));
    let id = text(body, "id").or_else(|| resource_name.clone());
    let instruments = instruments(body);
    let name = text(body, "name").or(resource_name).or_else(|| id.clone());
    let protocol = protocol(body, spelling);
    let mut manifest = Manifest {
        version: text(body, "version").unwrap_or_else(|| "1.0.0".to_owned()),
        name: name.unwrap_or_else(|| default_name(&instruments)),
        id: id.unwrap_or_else(|| format!("inquiry-{}", digest.get(..ID_DIGITS).unwrap_or(digest))),
        tenant: text(body, "tenant"),
        kind: text(body, "kind"),
        metadata: metadata(body.get("metadata"), resource_metadata),
        execution: execution(body.get("execution"), protocol.kind),
        protocol,
        substrate: body.at(&["substrate", "source"]).and_then(substrate),
        instruments,
        preflight: items(body.at(&["validation", "preflight_checks"])).filter_map(word).collect(),
        falsification: Falsification {
            axioms: items(body.at(&["falsification", "axioms"])).filter_map(axiom).collect(),
        },
        arbitration: arbitration(body.get("arbitration")),
        requirements: requirements(body),
        derived: items(body.get("derived")).filter_map(derived).collect(),
        belief: body.get("belief").and_then(belief),
        analysis: analysis(body.get("analysis")),
        reporting: reporting(body.get("reporting")),
        notify: items(body.get("notify")).filter_map(notice).collect(),
        monitoring: monitoring(body),
        limits: limits(body.get("limits")),
        capabilities: capabilities(body.get("capabilities")),
    };
    if body.at(&["execution", "history"]).is_none() {
        let needed = u32::try_from(manifest.history_needed()).unwrap_or(MAX_HISTORY).min(MAX_HISTORY);
        manifest.execution.history = manifest.execution.history.max(needed);
    }
    manifest
}

fn default_name(instruments: &[Instrument]) -> String {
    let named: Vec<&str> = instruments.iter().take(NAMED_INSTRUMENTS).map(|one| one.id.as_str()).collect();
    match instruments.len() - named.len() {
        0 => named.join(", "),
        more => format!("{} and {more} more", named.join(", ")),
    }
}

fn text(at: At<'_>, key: &str) -> Option<String> {
    at.get(key)?.text().map(str::to_owned)
}

/// A word as the variant of its enumeration.
fn word<T: for<'de> Deserialize<'de>>(at: At<'_>) -> Option<T> {
    let text = at.text()?;
    let deserializer: serde::de::value::StrDeserializer<'_, WordError> = text.into_deserializer();
    T::deserialize(deserializer).ok()
}

fn word_of<T: for<'de> Deserialize<'de>>(at: At<'_>, key: &str) -> Option<T> {
    at.get(key).and_then(word)
}

fn number(at: At<'_>, key: &str) -> Option<f64> {
    at.get(key)?.number()
}

fn items(list: Option<At<'_>>) -> impl Iterator<Item = At<'_>> {
    list.into_iter().flat_map(At::items)
}

fn texts(at: At<'_>, key: &str) -> Vec<String> {
    items(at.get(key)).filter_map(At::text).map(str::to_owned).collect()
}

fn parameters(at: At<'_>) -> Parameters {
    at.get("parameters").map(At::object).unwrap_or_default()
}

fn notice(at: At<'_>) -> Option<Notice> {
    Some(Notice { url: text(at, "url")?, secret: text(at, "secret"), verdicts: texts(at, "verdicts") })
}

fn route(at: At<'_>) -> Route {
    let receiver = Receiver {
        kind: word_of(at, "type").unwrap_or_default(),
        url: text(at, "url").unwrap_or_default(),
        secret: text(at, "secret"),
        user: text(at, "user"),
        password: text(at, "password"),
        from: text(at, "from"),
        to: texts(at, "to"),
        body: text(at, "body"),
        headers: headers(at),
        certificates: text(at, "certificates"),
    };
    let named = text(at, "receiver").map(|receiver| Target::Named { receiver });
    Route {
        target: named.unwrap_or_else(|| Target::Inline(Box::new(receiver.normalized()))),
        after: at.get("after").and_then(read_duration),
    }
}

/// Any field about alarms or periods turns monitoring on.
fn monitoring(body: At<'_>) -> Option<Monitoring> {
    let is_asked = body.get("alarms").or(body.get("period")).is_some()
        || items(body.get("requirements")).any(|at| at.get("alarm").is_some());
    let calendar = word_of(body, "period").zip(text(body, "time_zone"));
    is_asked.then(|| Monitoring {
        remind: body.at(&["alarms", "remind"]).and_then(read_duration).unwrap_or(DEFAULT_REMIND),
        receivers: items(body.at(&["alarms", "notify"])).map(route).collect(),
        calendar: calendar.map(|(length, time_zone)| Calendar { length, time_zone }),
    })
}

fn metadata(body: Option<At<'_>>, resource: Option<At<'_>>) -> Metadata {
    let labels = resource.and_then(|resource| resource.get("labels"));
    Metadata {
        author: body.and_then(|at| text(at, "author")).unwrap_or_default(),
        created: body.and_then(|at| text(at, "created")),
        description: body.and_then(|at| text(at, "description")),
        tags: body.map(|at| texts(at, "tags")).unwrap_or_default(),
        labels: labels
            .into_iter()
            .flat_map(At::entries)
            .filter_map(|entry| Some((entry.key_text().to_owned(), entry.text()?.to_owned())))
            .collect(),
    }
}

fn protocol(body: At<'_>, spelling: Spelling) -> Protocol {
    match body.get("protocol") {
        Some(at) => Protocol {
            kind: word_of(at, "type").unwrap_or(ProtocolKind::Hybrid),
            phases: items(at.get("phases")).filter_map(phase).collect(),
        },
        None if spelling == Spelling::Wrapped => Protocol {
            kind: ProtocolKind::Hybrid,
            phases: vec![Phase { name: "execution".to_owned(), steps: None }],
        },
        None => {
            let wanted = |name: &&str| match *name {
                "analysis" | "reporting" => body.get(name).is_some(),
                _ => true,
            };
            let phases = DEFAULT_PHASES.iter().filter(|name| wanted(name));
            Protocol {
                kind: ProtocolKind::Hybrid,
                phases: phases.map(|name| Phase { name: (*name).to_owned(), steps: None }).collect(),
            }
        }
    }
}

/// Every phase and step keeps its place: one that is neither an object nor a name becomes an empty one. So positions
/// are the same in the manifest and in the tree.
fn phase(at: At<'_>) -> Option<Phase> {
    if at.is_map() {
        let steps = items(at.get("steps")).map(step).collect();
        return Some(Phase { name: text(at, "name").unwrap_or_default(), steps: Some(steps) });
    }
    Some(Phase { name: at.text().unwrap_or_default().to_owned(), steps: None })
}

fn step(at: At<'_>) -> Step {
    Step {
        name: text(at, "name").unwrap_or_default(),
        kind: text(at, "type").unwrap_or_else(|| "measurement".to_owned()),
        instrument: text(at, "instrument"),
        parameters: parameters(at),
        depends_on: texts(at, "depends_on"),
        break_on_failure: at.get("break_on_failure").and_then(At::boolean).unwrap_or(false),
        at_most_once: at.get("repeatable").and_then(At::boolean) == Some(false),
    }
}

fn substrate(at: At<'_>) -> Option<Substrate> {
    if !at.is_map() {
        return files(at, Parameters::new());
    }
    match at.get("type")?.text()? {
        "synthetic" => {
            Some(Substrate::Synthetic { generator: text(at, "generator")?, parameters: parameters(at) })
        }
        "api" => Some(Substrate::Api { url: text(at, "url")?, parameters: parameters(at) }),
        "database" => Some(Substrate::Database { url: text(at, "url")?, parameters: parameters(at) }),
        "stream" => Some(Substrate::Stream { url: text(at, "url")?, parameters: parameters(at) }),
        "push" => Some(Substrate::Push { parameters: parameters(at) }),
        "file" => files(at.get("path")?, parameters(at)),
        _ => None,
    }
}

/// The source of one path, or of a list of paths.
fn files(paths: At<'_>, parameters: Parameters) -> Option<Substrate> {
    let paths = paths.text().into_iter().chain(paths.items().filter_map(At::text));
    let files: Vec<NamedFile> = paths.map(|path| NamedFile::of_host(path.to_owned())).collect();
    (!files.is_empty()).then(|| Substrate::of_files(files, parameters))
}

fn instruments(body: At<'_>) -> Vec<Instrument> {
    let declared = body.get("instruments");
    let mut taken: BTreeSet<String> = items(declared).filter_map(|at| text(at, "id")).collect();
    items(declared)
        .map(|at| {
            let kind = text(at, "type").unwrap_or_default();
            let source = at.get("source").and_then(substrate);
            let file = match &source {
                Some(Substrate::File { path, .. }) if !pattern::is_pattern(path) => pattern::id_of(path),
                _ => None,
            };
            let plugin = || kind.split('@').next().unwrap_or_default().to_owned();
            let id = text(at, "id").unwrap_or_else(|| unique(&file.unwrap_or_else(plugin), &mut taken));
            Instrument {
                kind,
                id,
                source,
                provider: text(at, "provider").unwrap_or_else(|| "internal".to_owned()),
                parameters: parameters(at),
                probe_interval: at.get("probeInterval").and_then(read_duration),
                calibrations: at.get("calibration").map(calibrations).unwrap_or_default(),
                capabilities: capabilities(at.get("capabilities")),
            }
        })
        .collect()
}

fn calibrations(at: At<'_>) -> Vec<Calibration> {
    if at.is_list() { at.items().map(calibration).collect() } else { vec![calibration(at)] }
}

fn calibration(at: At<'_>) -> Calibration {
    let point = |at: At<'_>| {
        Some(CalibrationPoint {
            at: number(at, "at")?,
            correction: number(at, "correction")?,
            expanded_uncertainty: number(at, "U")?,
            coverage_factor: number(at, "k").unwrap_or(2.0),
        })
    };
    let mut points: Vec<CalibrationPoint> = items(at.get("points")).filter_map(point).collect();
    points.sort_by(|a, b| a.at.total_cmp(&b.at));
    Calibration {
        quantity: text(at, "quantity"),
        unit: text(at, "unit"),
        certificate: text(at, "certificate"),
        serial: text(at, "serial"),
        date: instant(at, "date"),
        due: instant(at, "due"),
        points,
        offset: number(at, "offset"),
        drift_per_year: at.get("drift").and_then(At::text).and_then(units::per_year),
        resolution: number(at, "resolution"),
        shared: text(at, "shared"),
    }
}

fn instant(at: At<'_>, key: &str) -> Option<i64> {
    at.get(key).and_then(At::text).and_then(units::instant)
}

fn execution(at: Option<At<'_>>, protocol: ProtocolKind) -> Execution {
    // A protocol that runs steps side by side implies more than one worker.
    let max_workers = if protocol == ProtocolKind::Sequential { 1 } else { MAX_WORKERS };
    let default = Execution { max_workers, ..Execution::default() };
    let Some(at) = at else { return default };
    let small =
        |keys: &[&str]| at.at(keys).and_then(At::unsigned).and_then(|value| u32::try_from(value).ok());
    Execution {
        max_workers: small(&["concurrency", "max_workers"]).unwrap_or(default.max_workers),
        max_attempts: small(&["retry_policy", "max_attempts"]).unwrap_or(default.max_attempts),
        backoff_factor: at
            .at(&["retry_policy", "backoff_factor"])
            .and_then(At::number)
            .unwrap_or(default.backoff_factor),
        attempt_timeout: at.at(&["retry_policy", "timeout"]).and_then(read_seconds),
        timeout: at.get("timeout").and_then(read_seconds),
        history: small(&["history"]).unwrap_or(default.history),
    }
}

fn axiom(at: At<'_>) -> Option<Axiom> {
    if let Some(expression) = text(at, "expression") {
        return Some(Axiom::Expression { expression });
    }
    let (quantity, unit) = (text(at, "quantity")?, text(at, "unit"));
    if let Some(max_rate) = number(at, "max_rate") {
        return Some(Axiom::Rate { quantity, unit, max_rate, per: read_duration(at.get("per")?)? });
    }
    if let Some(agree_within) = number(at, "agree_within") {
        let of = word_of(at, "of").unwrap_or(Center::Median);
        return Some(Axiom::Agreement { quantity, unit, agree_within, of });
    }
    if let Some(longest) = at.get("frozen").and_then(read_duration) {
        return Some(Axiom::Frozen { quantity, longest });
    }
    Some(Axiom::Bounds { quantity, unit, min: number(at, "min"), max: number(at, "max") })
}

fn arbitration(at: Option<At<'_>>) -> Arbitration {
    let default = Arbitration::default();
    let Some(at) = at else { return default };
    Arbitration {
        method: word_of(at, "method").unwrap_or(default.method),
        max_faulty: at
            .get("max_faulty")
            .and_then(At::unsigned)
            .and_then(|value| u32::try_from(value).ok())
            .unwrap_or(default.max_faulty),
        minimum_confidence: number(at, "minimum_confidence").unwrap_or(default.minimum_confidence),
    }
}

fn requirements(body: At<'_>) -> Vec<Requirement> {
    let declared = body.get("requirements");
    let mut taken: BTreeSet<String> = items(declared).filter_map(|at| text(at, "id")).collect();
    items(declared).filter_map(|at| requirement(at, &mut taken)).collect()
}

fn requirement(at: At<'_>, taken: &mut BTreeSet<String>) -> Option<Requirement> {
    let quantity = text(at, "quantity")?;
    Some(Requirement {
        id: text(at, "id").unwrap_or_else(|| unique(&quantity, taken)),
        quantity,
        unit: text(at, "unit"),
        min: number(at, "min"),
        max: number(at, "max"),
        max_mkt: number(at, "max_mkt"),
        warning: at.get("warning").map(|at| WarningLimits { min: number(at, "min"), max: number(at, "max") }),
        alarm: at.get("alarm").map(|at| AlarmRule {
            delay: at.get("delay").and_then(read_duration),
            hysteresis: number(at, "hysteresis"),
        }),
        of: word_of(at, "of"),
        instruments: texts(at, "instruments"),
        from: instant(at, "from"),
        until: instant(at, "until"),
        period: word_of(at, "period").unwrap_or_default(),
        max_gap: at.get("max_gap").and_then(read_duration),
        max_loss: at.get("max_loss").and_then(read_duration),
        allow: items(at.get("allow")).map(allowance).collect(),
        decision: decision(at.get("decision")),
    })
}

fn allowance(at: At<'_>) -> Allowance {
    let kinetic = at.get("mean_kinetic_temperature").and_then(|at| {
        Some(KineticBound { max: number(at, "max")?, window: read_duration(at.get("window")?)? })
    });
    Allowance {
        up_to: number(at, "up_to"),
        down_to: number(at, "down_to"),
        longest: at.get("for").and_then(read_duration),
        per_excursion: at.get("per_excursion").and_then(read_duration),
        in_total: at.get("in_total").and_then(read_duration),
        kinetic,
    }
}

fn decision(at: Option<At<'_>>) -> DecisionRule {
    let word = |key| at.and_then(|at| at.get(key)).and_then(At::text);
    if word("rule") == Some("simple_acceptance") {
        return DecisionRule::SimpleAcceptance;
    }
    DecisionRule::GuardBand { risk: at.and_then(|at| number(at, "risk")).unwrap_or(DEFAULT_RISK) }
}

fn derived(at: At<'_>) -> Option<Derived> {
    Some(Derived {
        quantity: text(at, "quantity")?,
        unit: text(at, "unit")?,
        expression: text(at, "expression")?,
    })
}

fn belief(at: At<'_>) -> Option<Belief> {
    let observe = at.get("observe")?;
    let ranges = observe.entries().filter(|entry| entry.key_text() != "quantity").map(|entry| {
        let range =
            StateRange { min: number(entry, "min"), max: number(entry, "max"), unit: text(entry, "unit") };
        (entry.key_text().to_owned(), range)
    });
    let rows = at.get("transition").into_iter().flat_map(At::entries).map(|row| {
        let row_values = row.entries().filter_map(|to| Some((to.key_text().to_owned(), to.number()?)));
        (row.key_text().to_owned(), row_values.collect::<BTreeMap<_, _>>())
    });
    Some(Belief {
        states: texts(at, "states"),
        quantity: text(observe, "quantity")?,
        ranges: ranges.collect(),
        transition: rows.collect(),
        per: at.get("per").and_then(read_duration).unwrap_or(DEFAULT_TRANSITION_TIME),
        decide_at: number(at, "decide_at").unwrap_or(DEFAULT_DECIDE_AT),
        max_loss: at.get("max_loss").and_then(read_duration),
    })
}

fn analysis(at: Option<At<'_>>) -> Analysis {
    let Some(at) = at else { return Analysis::default() };
    Analysis {
        statistical: items(at.get("statistical"))
            .filter_map(|at| {
                Some(StatisticalTest {
                    test: word_of(at, "test")?,
                    groups: texts(at, "groups"),
                    parameters: parameters(at),
                })
            })
            .collect(),
        visualizations: items(at.get("visualizations"))
            .filter_map(|at| Some(Visualization { kind: word_of(at, "type")?, parameters: parameters(at) }))
            .collect(),
    }
}

fn reporting(at: Option<At<'_>>) -> Reporting {
    let Some(at) = at else { return Reporting::default() };
    Reporting {
        artifacts: items(at.get("artifacts"))
            .filter_map(|at| {
                Some(Artifact {
                    kind: word_of(at, "type")?,
                    format: word_of(at, "format").unwrap_or(ArtifactFormat::Markdown),
                    parameters: parameters(at),
                })
            })
            .collect(),
        destinations: items(at.get("destinations"))
            .filter_map(|at| {
                let (path, parameters) = (text(at, "path")?, parameters(at));
                match at.get("type")?.text()? {
                    "file" => Some(Destination::File { path, parameters }),
                    "s3" => Some(Destination::S3 { path, parameters }),
                    _ => None,
                }
            })
            .collect(),
    }
}

fn limits(at: Option<At<'_>>) -> Limits {
    let Some(at) = at else { return Limits::default() };
    Limits {
        memory: at.get("memory").and_then(read_size),
        fuel: at.get("fuel").and_then(At::unsigned),
        wall: at.get("wall").and_then(read_duration),
    }
}

fn headers(at: At<'_>) -> BTreeMap<String, String> {
    let entries = at.get("headers").into_iter().flat_map(At::entries);
    entries.filter_map(|at| Some((at.key_text().to_owned(), at.text()?.to_owned()))).collect()
}

fn added_headers(at: At<'_>) -> Option<AddedHeaders> {
    let headers = headers(at);
    (!headers.is_empty()).then_some(AddedHeaders { to: text(at, "to")?, headers })
}

/// How TLS is done with this authority; `None` if the manifest leaves that to the defaults.
fn trust(at: At<'_>) -> Option<Trust> {
    let (certificates, identity) = (text(at, "trust"), text(at, "identity"));
    let is_asked =
        certificates.is_some() || identity.is_some() || at.get("tls").and_then(At::boolean) == Some(true);
    is_asked.then_some(Trust {
        to: text(at, "to")?,
        certificates: certificates.unwrap_or_default(),
        identity,
    })
}

/// The port that an item of `serial` describes; `None` if the item is only a name.
fn serial_device(at: At<'_>) -> Option<SerialPort> {
    let baud = at.get("baud").and_then(At::unsigned).and_then(|baud| u32::try_from(baud).ok());
    Some(SerialPort {
        name: text(at, "name")?,
        device: text(at, "device")?,
        baud: baud.unwrap_or(DEFAULT_BAUD),
        format: at.get("format").and_then(At::written).and_then(CharacterFormat::parse).unwrap_or_default(),
        flow_control: word_of(at, "flow_control").unwrap_or_default(),
    })
}

fn capabilities(at: Option<At<'_>>) -> Capabilities {
    let Some(at) = at else { return Capabilities::default() };
    let authorities = |name| {
        let items = items(at.get(name)).filter_map(|at| at.text().or_else(|| at.get("to")?.text()));
        items.map(str::to_owned).collect()
    };
    Capabilities {
        http: authorities("http"),
        headers: items(at.get("http")).filter_map(added_headers).collect(),
        trust: items(at.get("http")).filter_map(trust).collect(),
        tcp: authorities("tcp"),
        tls: items(at.get("tcp")).filter_map(trust).collect(),
        exclusive: items(at.get("tcp"))
            .filter(|at| at.get("exclusive").and_then(At::boolean) == Some(true))
            .filter_map(|at| text(at, "to"))
            .collect(),
        serial: items(at.get("serial"))
            .filter_map(|at| at.text().or_else(|| at.get("name")?.text()))
            .map(str::to_owned)
            .collect(),
        serial_devices: items(at.get("serial")).filter_map(serial_device).collect(),
        files: items(at.get("files"))
            .filter_map(|at| {
                let read_only = at.get("read_only").and_then(At::boolean).unwrap_or(true);
                Some(FileGrant { path: text(at, "path")?, read_only })
            })
            .collect(),
    }
}
