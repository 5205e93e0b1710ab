//! The plan, which is a compiled manifest with its instruments resolved. A plan is self-contained: a host can
//! run it without the manifest and without looking up names.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, HashMap};

use inquisitor_values::{
    Digest, InstrumentId, Labels, Parameter, SharedMap, SharedVec, TenantName, TimeSpan, Timestamp, impl_json,
};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::earlier::EarlierVersions;
use crate::edition::Edition;
use crate::named_device::NamedDevice;
use crate::spec::{
    Analysis, Arbitration, Axiom, Belief, Calendar, Calibration, Capabilities, Derived, Execution,
    Expectation, Falsification, Input, InputValue, Limits, Monitoring, Notice, Parameters, Point,
    PreflightCheck, Reporting, Requirement, Route, SETTLING_ROUNDS, SentContent, Stable, Substrate,
};

/// A compiled inquiry.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Plan {
    /// The manifest's id.
    pub manifest_id: String,
    /// The manifest's name.
    pub name: String,
    /// SHA-256 of the manifest's text, lower-case hex.
    pub manifest_digest: String,
    /// The edition in which the manifest's text gives this plan.
    #[serde(default = "Edition::first", skip_serializing_if = "Edition::is_first")]
    pub edition: Edition,
    /// The tenant named in the manifest, if any.
    pub tenant: Option<TenantName>,
    /// The author named in the manifest, if any. Reports print it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub author: Option<String>,
    /// The type of inquiry, if named.
    pub kind: Option<String>,
    /// The site that reads the instruments. This host then calls none of them, and copies the site's log.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub site: Option<String>,
    /// Tags for search.
    pub tags: Vec<String>,
    /// The values of the inputs, in the manifest's order. They are already written into the parameters.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub inputs: Vec<InputValue>,
    /// The points of all phases with `for_each`, in the order in which they run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub points: Vec<Point>,
    /// Instruments by id.
    pub instruments: SharedMap<InstrumentId, PlannedInstrument>,
    /// The names that people see instead of the ids of some instruments. They never affect a finding.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub names: BTreeMap<String, String>,
    /// The manifest's labels. Like the next two fields, they never affect a finding.
    #[serde(default, skip_serializing_if = "Labels::is_empty")]
    pub labels: Labels,
    /// The instruments' own labels, by id.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub instrument_labels: BTreeMap<String, Labels>,
    /// The quantities that the manifest marks as counters, by the id of their instrument.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub counters: BTreeMap<String, Vec<String>>,
    /// Steps in a topological order: a step depends only on steps before it.
    pub steps: SharedVec<PlannedStep>,
    /// The default data source, for instruments that have no source of their own. Use [`Plan::source_of`] to
    /// get an instrument's source.
    pub substrate: Option<Substrate>,
    /// Concurrency, retries, time limits.
    pub execution: Execution,
    /// Checks before the first step.
    pub preflight: Vec<PreflightCheck>,
    /// Axioms that readings must satisfy.
    pub falsification: Falsification,
    /// How readings are combined.
    pub arbitration: Arbitration,
    /// The requirements that the quantities must meet.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub requirements: Vec<Requirement>,
    /// The parameters that advice on a requirement could name, and that a plugin does not have, by the plugin's name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub lacking_parameters: BTreeMap<String, Vec<Parameter>>,
    /// Empty, unless this plan merges several revisions of a manifest. Such a plan is never stored.
    #[serde(skip)]
    pub earlier: EarlierVersions,
    /// Quantities that are calculated from others.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub derived: Vec<Derived>,
    /// The optional model of the system's state over time.
    pub belief: Option<Belief>,
    /// Statistical tests and charts.
    pub analysis: Analysis,
    /// Artifacts to write.
    pub reporting: Reporting,
    /// The targets that are notified of the verdict.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notify: Vec<Notice>,
    /// Receivers, reminders and periods, if the manifest has a field about them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub monitoring: Option<Monitoring>,
    /// The resource limits for each call of an instrument.
    pub limits: Limits,
    /// The capabilities requested for all instruments.
    pub capabilities: Capabilities,
}

/// Estimates the bytes of memory that a plan, or a part of one, takes when it is decoded from this JSON.
/// Small JSON objects are the most expensive for their size, because each decoded map reserves room for
/// eleven entries.
///
/// Cluster members store the result, so changing this function changes their data format.
pub fn memory_of(json: &[u8]) -> usize {
    let of_pair = |pair: &[u8]| match pair {
        [b'{', b'"'] => 640,
        [b'[', b']'] => 1,
        [b'[', _] => 128,
        [b',', _] => 48,
        _ => 1,
    };
    json.windows(2).map(of_pair).sum()
}

impl_json!(Plan);

impl Plan {
    /// Returns whether the manifest has no `id`, so that each edit gives it another one.
    pub fn has_default_id(&self) -> bool {
        self.manifest_id == crate::defaults::default_id(&self.manifest_digest)
    }

    /// Returns whether the plugin of an instrument is known not to have a parameter.
    pub fn lacks_parameter(&self, id: &str, parameter: Parameter) -> bool {
        let lacking =
            self.instruments.get(id).and_then(|instrument| self.lacking_parameters.get(&instrument.plugin));
        lacking.is_some_and(|lacking| lacking.contains(&parameter))
    }

    /// Returns the name by which people know an instrument. Any other subject is its own name.
    pub fn name_of<'a>(&'a self, id: &'a str) -> &'a str {
        self.names.get(id).map_or(id, String::as_str)
    }

    /// Returns whether the manifest marks a quantity of an instrument as a counter.
    pub fn is_counter(&self, id: &str, quantity: &str) -> bool {
        self.counters.get(id).is_some_and(|counters| counters.iter().any(|counter| counter == quantity))
    }

    /// Returns the names of all secrets that the plan refers to.
    pub fn secret_names(&self) -> std::collections::BTreeSet<String> {
        serde_json::json!(self).as_object().map(crate::secret::names_in).unwrap_or_default()
    }

    /// Returns the source that an instrument reads. This is its own source, or else the plan's default source
    /// (`substrate`).
    pub fn source_of<'a>(&'a self, instrument: &'a PlannedInstrument) -> Option<&'a Substrate> {
        instrument.source.as_ref().or(self.substrate.as_ref())
    }

    /// Returns the nested fields of a source that instruments name as their `time`.
    pub fn nested_times_in<'a>(&'a self, source: &'a Substrate) -> impl Iterator<Item = &'a str> {
        self.instruments.values().filter_map(move |instrument| {
            let name = instrument.parameters.get("time")?.as_str().filter(|name| name.contains('.'))?;
            if self.source_of(instrument) == Some(source) { Some(name) } else { None }
        })
    }

    /// The source of the instrument with this id.
    pub fn source_of_id(&self, id: &str) -> Option<&Substrate> {
        self.instruments.get(id).and_then(|one| one.source.as_ref()).or(self.substrate.as_ref())
    }

    /// The source that a step reads; `None` if it has no instrument, or the instrument has no source.
    pub fn source_of_step(&self, step: &PlannedStep) -> Option<&Substrate> {
        self.source_of_id(step.action.instrument()?)
    }

    /// Returns the capabilities of a step's instrument, which are the plan's plus the instrument's own. A
    /// step without an instrument has none, and neither has one whose instrument runs at a site.
    pub fn capabilities_of_step(&self, step: &PlannedStep) -> Capabilities {
        let instrument = step.action.instrument().and_then(|id| self.instruments.get(id));
        let called_here = instrument.filter(|_| self.site.is_none());
        called_here.map(|own| self.capabilities.and(&own.capabilities)).unwrap_or_default()
    }

    /// Returns all data sources: first the substrate, then each instrument's own source.
    pub fn sources(&self) -> impl Iterator<Item = &Substrate> {
        self.substrate.iter().chain(self.instruments.values().filter_map(|one| one.source.as_ref()))
    }

    /// Like [`Plan::sources`], but returns mutable references.
    pub fn sources_mut(&mut self) -> impl Iterator<Item = &mut Substrate> {
        self.substrate.iter_mut().chain(self.instruments.values_mut().filter_map(|one| one.source.as_mut()))
    }

    /// Returns the source whose rows are pushed to the inquiry. If several instruments have a push source,
    /// those sources are all equal. If the plan has a site, they are pushed there and not to this host.
    pub fn pushed_source(&self) -> Option<&Substrate> {
        if self.site.is_some() {
            return None;
        }
        self.sources().find(|source| matches!(source, Substrate::Push { .. }))
    }

    /// Returns whether a step does nothing but turn pushed rows into readings, in each of its rounds. Such a step
    /// needs only the rows that its `where` selects, and needs no round while it has no rows.
    pub fn only_reads_pushed_rows(&self, step: &PlannedStep) -> bool {
        let instrument = step.action.instrument().and_then(|id| self.instruments.get(id));
        instrument.is_some_and(|instrument| instrument.only_reads_rows)
            && self.probe_interval(step).is_some()
            && matches!(self.source_of_step(step), Some(Substrate::Push { .. }))
    }

    /// Returns the plan without what only its site uses: the addresses, folders, sources and secrets of its instruments.
    pub fn at_this_host(&self) -> Cow<'_, Self> {
        if self.site.is_none() {
            return Cow::Borrowed(self);
        }
        let mut own = self.clone();
        own.substrate = None;
        // The grants of receivers and of destinations, such as the certificates to trust, stay.
        own.capabilities = Capabilities { trust: own.capabilities.trust, ..Capabilities::default() };
        for instrument in own.instruments.values_mut() {
            instrument.source = None;
            instrument.parameters.clear();
            instrument.capabilities = Capabilities::default();
        }
        for step in &mut own.steps {
            if let Action::Observe { parameters, .. } = &mut step.action {
                parameters.clear();
            }
        }
        Cow::Owned(own)
    }

    /// Returns the device at which a step takes turns because its plugin asks for that.
    pub fn named_device(&self, step: &PlannedStep) -> Option<NamedDevice> {
        let instrument = self.instruments.get(step.action.instrument()?).filter(|_| self.site.is_none())?;
        instrument.named_device.clone()
    }

    /// Returns the SHA-256 digests of the blobs that are needed to run the plan, in ascending order. These
    /// blobs are the plugin components and the files that were sent with the manifest.
    pub fn blobs(&self) -> BTreeSet<&Digest> {
        let components = self.instruments.values().map(|instrument| &instrument.digest);
        components.chain(self.sources().flat_map(Substrate::blobs)).collect()
    }

    /// The files that came with the manifest, by path.
    pub fn sent_files(&self) -> BTreeMap<String, SentContent> {
        self.sources().flat_map(Substrate::files).filter_map(|file| Some((file.path, file.sent?))).collect()
    }

    /// Returns the calendar that divides a continuous inquiry's time into periods, or `None` if the plan has
    /// no periods.
    pub fn calendar(&self) -> Option<&Calendar> {
        self.monitoring.as_ref()?.calendar.as_ref()
    }

    /// Returns the name of the time zone of the periods and the notices, or `None` if the plan has none.
    pub fn time_zone_name(&self) -> Option<&str> {
        let Monitoring { calendar, time_zone, .. } = self.monitoring.as_ref()?;
        calendar.as_ref().map(|calendar| calendar.time_zone.as_str()).or(time_zone.as_deref())
    }

    /// Returns that time zone, or UTC if the plan has none.
    pub fn time_zone(&self) -> jiff::tz::TimeZone {
        self.time_zone_name().and_then(crate::spec::time_zone_named).unwrap_or(jiff::tz::TimeZone::UTC)
    }

    /// Returns whether the inquiry opens alarms. Every watch that can fail does, with or without receivers.
    pub fn has_alarms(&self) -> bool {
        let can_fail = !self.requirements.is_empty() || self.belief.is_some();
        self.monitoring.is_some() || (can_fail && self.is_continuous())
    }

    /// Returns the routes, which determine who gets notices of alarms and when.
    pub fn receivers(&self) -> &[Route] {
        self.monitoring.as_ref().map_or(&[], |monitoring| &monitoring.receivers)
    }

    /// Returns when each instrument must be calibrated next, if its calibration says so. Only the latest calibration
    /// of each quantity counts.
    pub fn calibrations_due(&self) -> Vec<(InstrumentId, Timestamp)> {
        let mut all = Vec::new();
        for (id, instrument) in &self.instruments {
            let own = &instrument.calibrations;
            let is_latest = |one: &&Calibration| {
                !own.iter().any(|other| other.quantity == one.quantity && other.date > one.date)
            };
            let due = own.iter().filter(is_latest).filter_map(|one| one.due).min();
            all.extend(due.map(|due| (id.clone(), due)));
        }
        all.sort_by_key(|(_, due)| *due);
        all
    }

    /// The longest probe interval, or zero if there is none.
    pub fn longest_interval(&self) -> TimeSpan {
        self.instruments.values().filter_map(|planned| planned.probe_interval).max().unwrap_or(TimeSpan::ZERO)
    }

    /// Returns the settling time. Once this much time has passed since a reading was taken, the reading has
    /// arrived and no axiom can exclude it any more.
    pub fn settling(&self) -> TimeSpan {
        let frozen = self.falsification.axioms.iter().filter_map(|axiom| match axiom {
            Axiom::Frozen { longest, .. } => Some(*longest),
            _ => None,
        });
        frozen.fold(self.longest_interval() * u64::from(SETTLING_ROUNDS), TimeSpan::max)
    }

    /// Returns how long a reading may be on its way from the site while the link is up. Until then, it is not missed.
    pub fn transit(&self) -> TimeSpan {
        if self.site.is_some() { TimeSpan::from_secs(15) } else { TimeSpan::ZERO }
    }

    /// Returns whether any requirement applies to the quantity.
    pub fn is_required(&self, quantity: &str) -> bool {
        self.requirements.iter().any(|asked| asked.quantity == quantity)
    }

    /// Returns whether any instrument is observed repeatedly. Such an inquiry runs until somebody ends it.
    pub fn is_continuous(&self) -> bool {
        self.steps.iter().any(|step| self.probe_interval(step).is_some())
    }

    /// The interval at which a step is observed again; `None` if it is observed once.
    pub fn probe_interval(&self, step: &PlannedStep) -> Option<TimeSpan> {
        let Action::Observe { instrument, .. } = &step.action else { return None };
        if step.is_cleanup {
            return None;
        }
        self.instruments.get(instrument)?.probe_interval.filter(|interval| *interval > TimeSpan::ZERO)
    }

    /// Whether an instrument may reach a device or a service, and so can measure something itself.
    fn reaches_a_network(&self, instrument: &PlannedInstrument) -> bool {
        let asked = self.capabilities.and(&instrument.capabilities);
        !asked.http.is_empty() || asked.may_connect()
    }

    /// Returns whether an instrument reads a data source or a device. Any other instrument generates its
    /// readings itself.
    pub fn reads_something(&self, instrument: &PlannedInstrument) -> bool {
        self.source_of(instrument).is_some() || self.reaches_a_network(instrument)
    }

    /// Returns the ids of the instruments that have a data source and cannot reach any device or service.
    pub fn readers_of_the_source(&self) -> BTreeSet<&str> {
        let readers = self.instruments.iter().filter(|(_, instrument)| !self.reaches_a_network(instrument));
        readers
            .filter(|(_, instrument)| self.source_of(instrument).is_some())
            .map(|(id, _)| id.as_str())
            .collect()
    }

    /// Finds instruments that read the same rows of the data source, or the same device, as another
    /// instrument. Such a duplicate does not count as an independent confirmation. Duplicates have the same
    /// plugin, parameters and steps, apart from parameters about accuracy.
    ///
    /// The result maps the id of each duplicate to the id of the first instrument that reads the same data.
    pub fn duplicates(&self) -> BTreeMap<&str, &str> {
        let mut observed: BTreeMap<&str, Vec<_>> = BTreeMap::new();
        for step in &self.steps {
            if let Action::Observe { instrument, parameters, counts: true } = &step.action {
                observed.entry(instrument).or_default().push(without_accuracy(parameters));
            }
        }
        let mut seen: HashMap<_, Vec<(&str, _)>> = HashMap::new();
        let mut duplicates = BTreeMap::new();
        for (id, steps) in observed {
            let Some(instrument) = self.instruments.get(id) else { continue };
            if !self.reads_something(instrument) {
                continue;
            }
            let parameters = without_accuracy(&instrument.parameters);
            let source = instrument.source.as_ref().filter(|own| Some(*own) != self.substrate.as_ref());
            let alike = seen.entry((&instrument.digest, parameters, steps)).or_default();
            let access = (&instrument.capabilities, source);
            match alike.iter().find(|(_, other)| *other == access) {
                Some((first, _)) => drop(duplicates.insert(id, *first)),
                None => alike.push((id, access)),
            }
        }
        duplicates
    }

    /// Returns all access that the plan requests, for its instruments, data sources, notices and report
    /// destinations.
    pub fn asked(&self) -> Capabilities {
        let own = self.instruments.values().map(|instrument| &instrument.capabilities);
        let own = own.filter(|own| !own.is_empty());
        let mut all = own.fold(self.capabilities.clone(), |all, own| all.and(own));
        let source = self.sources().filter_map(|source| Some((source.authority()?, source.is_of_http())));
        let notices = self.notify.iter().filter_map(|notice| Some((notice.authority()?, true)));
        let stores = self.reporting.destinations.iter().filter_map(|store| Some((store.authority()?, true)));
        let receivers =
            self.receivers().iter().filter_map(Route::inline).flat_map(crate::spec::Receiver::servers);
        for (authority, is_of_http) in source.chain(notices).chain(receivers).chain(stores) {
            all.add_address(crate::spec::NetworkProtocol::of_server(is_of_http), authority);
        }
        all
    }
}

/// An instrument whose plugin has been resolved to a specific component.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PlannedInstrument {
    /// The plugin's own name.
    pub plugin: String,
    /// The plugin's version.
    pub version: String,
    /// SHA-256 of the component, lower-case hex.
    pub digest: Digest,
    /// The signer of the plugin, as verified by the host. Only set if the tenant's policy requires a signer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub signer: Option<String>,
    /// The instrument's own data source, which overrides [`Plan::substrate`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source: Option<Substrate>,
    /// Parameters of the session. May hold secret references, never secrets.
    pub parameters: Parameters,
    /// The line of the manifest on which the instrument's script begins, if the instrument has a script.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub script_line: Option<usize>,
    /// The interval at which a continuous inquiry observes the instrument.
    pub probe_interval: Option<TimeSpan>,
    /// The known measurement errors of the instrument.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub calibrations: Vec<Calibration>,
    /// The quantities that the plugin declares, or `*` if its parameters determine them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub quantities: Vec<String>,
    /// The capabilities of this instrument alone, in addition to [`Plan::capabilities`].
    #[serde(default, skip_serializing_if = "Capabilities::is_empty")]
    pub capabilities: Capabilities,
    /// Whether the plugin declares that it only turns rows into readings, and those rows are pushed or come from a broker.
    /// It then needs only the rows that its `where` selects. Without this field it gets all, with the same readings.
    #[serde(default, rename = "only_reads_pushed_rows", skip_serializing_if = "std::ops::Not::not")]
    pub only_reads_rows: bool,
    /// Read it through [`Plan::named_device`]. A member that does not know this field takes no turns, as its release never
    /// did. So it needs no data format.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub named_device: Option<NamedDevice>,
}

impl PlannedInstrument {
    /// Returns the parameters that decide what the instrument reads. They lack its accuracy, and that of each listed value.
    fn selection(&self) -> Parameters {
        let mut parameters = self.parameters.clone();
        for name in ACCURACY_PARAMETERS {
            parameters.remove(name);
            let listed = parameters.values_mut().filter_map(Value::as_array_mut).flatten();
            for value in listed.filter_map(Value::as_object_mut) {
                value.remove(name);
            }
        }
        parameters
    }

    /// Whether the parameters of both instruments are the same, apart from their accuracies.
    pub fn selects_alike(&self, other: &Self) -> bool {
        self.parameters == other.parameters || self.selection() == other.selection()
    }

    /// Whether the instrument declares this quantity.
    pub fn declares(&self, quantity: &str) -> bool {
        self.quantities.iter().any(|declared| declared == quantity)
    }

    /// Whether the instrument can measure any quantity, depending on its parameters.
    pub fn measures_anything(&self) -> bool {
        self.declares(ANY_QUANTITY)
    }
}

/// The wildcard quantity. A plugin declares it if the quantities that it measures depend on its parameters.
pub const ANY_QUANTITY: &str = "*";

/// A step of the plan.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct PlannedStep {
    /// The step's name, which is unique in the plan.
    pub name: String,
    /// The phase that the step belongs to.
    pub phase: String,
    /// The action that the step performs.
    pub action: Action,
    /// The indices in [`Plan::steps`] of the steps that must finish before this one. They are in ascending
    /// order, and all are smaller than this step's index.
    pub after: Vec<usize>,
    /// The steps of `after` that the manifest names in `depends_on`. If one of them fails or is skipped, this step is
    /// skipped. A failure of any other step in `after` does not stop it.
    pub needs: Vec<usize>,
    /// Whether the failure of this step ends the inquiry.
    pub break_on_failure: bool,
    /// Whether the step is attempted at most once per round. It follows from the step's `repeatable` and its commands.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub at_most_once: bool,
    /// The index in [`Plan::points`] of the point that the step belongs to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub point: Option<usize>,
    /// The index in [`Plan::steps`] of the same step at the first point of the phase. For `read[3]`, that is `read[1]`.
    /// `None` at the first point, and outside of points.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub repeats: Option<usize>,
    /// How long to wait before the step's first round.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wait: Option<TimeSpan>,
    /// The condition until which the step is repeated.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stable: Option<Stable>,
    /// Whether the step leaves a device safe. Such a step runs last, however the inquiry ends. Its action is an
    /// [`Action::Observe`] whose readings do not count.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_cleanup: bool,
    /// Whether the step is a question that is asked only after the cleanup has succeeded.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub follows_cleanup: bool,
    /// The value that a question asks for, if it needs more than a confirmation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub answer: Option<Input>,
    /// The step's own limits, by quantity.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub expect: Vec<(String, Expectation)>,
    /// The names of the earlier readings in each parameter. Their placeholders are filled when the step begins.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub sends: BTreeMap<String, BTreeSet<String>>,
}

/// What a step does.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(tag = "action", rename_all = "snake_case")]
pub enum Action {
    /// Open and calibrate the instrument, to check that it is able to measure.
    SelfTest {
        /// Id of the instrument.
        instrument: InstrumentId,
    },
    /// Open the instrument, calibrate it and take readings.
    Observe {
        /// Id of the instrument.
        instrument: InstrumentId,
        /// Parameters of the step.
        parameters: Parameters,
        /// Whether the step's readings are used in the finding. Readings of diagnostic and calibration steps
        /// are only recorded.
        counts: bool,
    },
    /// Ask the operator to do something, and wait for the answer.
    Ask {
        /// The request, with its placeholders replaced.
        question: String,
    },
    /// Run the analysis section; its result is part of the finding.
    Analyze,
    /// Write the artifacts.
    Report,
    /// Close the instruments. Sessions already end with their step, so this action only marks the phase in
    /// the ledger.
    #[default]
    Close,
}

impl Action {
    /// Id of the instrument that the step needs, if any.
    pub fn instrument(&self) -> Option<&str> {
        match self {
            Self::SelfTest { instrument } | Self::Observe { instrument, .. } => Some(instrument),
            Self::Ask { .. } | Self::Analyze | Self::Report | Self::Close => None,
        }
    }
}

/// The parameters that only say how good the readings are.
const ACCURACY_PARAMETERS: [&str; 3] = ["accuracy", "uncertainty", "confidence"];

/// Returns the parameters, except those that only describe the accuracy of the readings.
fn without_accuracy(parameters: &Parameters) -> Vec<(&String, &Value)> {
    parameters.iter().filter(|(name, _)| !ACCURACY_PARAMETERS.contains(&name.as_str())).collect()
}
