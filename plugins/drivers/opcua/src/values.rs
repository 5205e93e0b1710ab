//! Reads variables with their status, time stamps and engineering units.

use inquisitor_sdk::{DeviceUnit, Error, Raw};
use opcua_types::{
    BrowsePath, DataValue, EUInformation, NodeId, QualifiedName, ReadRequest, ReadResponse, ReadValueId,
    ReferenceTypeId, RelativePath, RelativePathElement, StatusCode, StatusCodeLimit, SubStatusCode,
    TimestampsToReturn, TranslateBrowsePathsToNodeIdsRequest, TranslateBrowsePathsToNodeIdsResponse, Variant,
};
use schemars::JsonSchema;
use serde::Deserialize;

use crate::encoding::{damaged, status_name, unix_nanoseconds};
use crate::session::Session;
use crate::units;

/// The most nodes in one request. Small controllers take no more.
const BATCH: usize = 50;

/// The clock that dates a reading.
#[derive(Clone, Copy, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Clock {
    #[default]
    Source,
    Server,
    Host,
}

/// What a server said about a variable.
pub(crate) struct Sample {
    /// The value, or why it is no measurement.
    pub(crate) value: Result<Raw, String>,
    pub(crate) unit: DeviceUnit,
    /// Whether the server gave a good value of another type, such as a text or an array.
    pub(crate) is_other_type: bool,
    source_time: Option<i64>,
    server_time: Option<i64>,
}

impl Sample {
    fn missing(why: String) -> Self {
        Self {
            value: Err(why),
            unit: DeviceUnit::Unstated,
            is_other_type: false,
            source_time: None,
            server_time: None,
        }
    }

    fn of(data: &DataValue, unit: DeviceUnit) -> Self {
        let status = data.status.unwrap_or(StatusCode::Good);
        if let Some(problem) = problem_of(status) {
            return Self { unit, ..Self::missing(problem) };
        }
        let number = data.value.as_ref().and_then(number);
        Self {
            value: number.ok_or_else(|| "holds no single number".to_owned()),
            unit,
            is_other_type: number.is_none(),
            source_time: data.source_timestamp.and_then(unix_nanoseconds),
            server_time: data.server_timestamp.and_then(unix_nanoseconds),
        }
    }

    /// The time by this clock. If the server gave none, the next clock takes its place; `None` stands for the host's.
    pub(crate) fn time(&self, clock: Clock) -> Option<i64> {
        match clock {
            Clock::Source => self.source_time.or(self.server_time),
            Clock::Server => self.server_time,
            Clock::Host => None,
        }
    }
}

/// Why a value with this status is no measurement.
fn problem_of(status: StatusCode) -> Option<String> {
    if !status.is_good() || status.sub_code() == SubStatusCode::GoodLocalOverride {
        return Some(format!("has the status {}", status_name(status)));
    }
    match status.limit() {
        // The true value may lie anywhere beyond.
        StatusCodeLimit::Low | StatusCodeLimit::High => Some("is held at an end of its range".to_owned()),
        _ => None,
    }
}

fn number(value: &Variant) -> Option<Raw> {
    Some(match *value {
        Variant::Boolean(value) => Raw::whole(value.into()),
        Variant::SByte(value) => Raw::whole(value.into()),
        Variant::Byte(value) => Raw::whole(value.into()),
        Variant::Int16(value) => Raw::whole(value.into()),
        Variant::UInt16(value) => Raw::whole(value.into()),
        Variant::Int32(value) => Raw::whole(value.into()),
        Variant::UInt32(value) => Raw::whole(value.into()),
        Variant::Int64(value) => Raw::whole(value as f64),
        Variant::UInt64(value) => Raw::whole(value as f64),
        Variant::Float(value) => Raw::Single(value),
        Variant::Double(value) => Raw::Double(value),
        _ => return None,
    })
}

/// The node that holds a variable's unit.
enum UnitNode {
    /// The server has not said yet, for example because it does not know the variable.
    Unknown(StatusCode),
    Absent,
    At(NodeId),
}

/// Reads the same variables again and again in one session.
pub(crate) struct Reader {
    /// `None` stands for a variable whose namespace the server lacks.
    variables: Vec<Option<(NodeId, UnitNode)>>,
}

impl Reader {
    pub(crate) fn new(ids: impl Iterator<Item = Option<NodeId>>) -> Self {
        let unknown = |id| (id, UnitNode::Unknown(StatusCode::BadNoData));
        Self { variables: ids.map(|id| id.map(unknown)).collect() }
    }

    /// Reads each variable. Its unit is read too each time, because an operator may change it.
    pub(crate) fn read(&mut self, session: &mut Session) -> Result<Vec<Sample>, Error> {
        self.find_units(session)?;
        let mut ids = Vec::new();
        for (id, unit) in self.variables.iter().flatten() {
            ids.push(id.clone());
            if let UnitNode::At(unit) = unit {
                ids.push(unit.clone());
            }
        }
        let mut answers = read(session, ids)?.into_iter();
        let mut samples = Vec::new();
        for variable in &self.variables {
            let Some((_, unit_node)) = variable else {
                samples.push(Sample::missing("is in a namespace that the server does not have".to_owned()));
                continue;
            };
            let data = answers.next().unwrap_or_default();
            let unit = match unit_node {
                UnitNode::Absent => Ok(DeviceUnit::Unstated),
                UnitNode::At(_) => unit_in(answers.next().unwrap_or_default()),
                UnitNode::Unknown(status) => Err(*status),
            };
            let mut sample = Sample::of(&data, unit.clone().unwrap_or(DeviceUnit::Unstated));
            if let (Ok(_), Err(status)) = (&sample.value, unit) {
                sample.value = Err(format!("has a unit that could not be read: {}", status_name(status)));
            }
            samples.push(sample);
        }
        Ok(samples)
    }

    fn find_units(&mut self, session: &mut Session) -> Result<(), Error> {
        let mut unknown: Vec<_> = self
            .variables
            .iter_mut()
            .flatten()
            .filter(|(_, unit)| matches!(unit, UnitNode::Unknown(_)))
            .collect();
        for batch in unknown.chunks_mut(BATCH) {
            let request = TranslateBrowsePathsToNodeIdsRequest {
                request_header: session.request_header(),
                browse_paths: Some(batch.iter().map(|(id, _)| path_to_unit(id)).collect()),
            };
            let answer: TranslateBrowsePathsToNodeIdsResponse = session.channel.call(&request)?;
            for ((_, unit), result) in batch.iter_mut().zip(answer.results.unwrap_or_default()) {
                *unit = match result.targets.unwrap_or_default().pop() {
                    Some(target) if result.status_code.is_good() => UnitNode::At(target.target_id.node_id),
                    _ if result.status_code == StatusCode::BadNoMatch => UnitNode::Absent,
                    _ => UnitNode::Unknown(result.status_code),
                };
            }
        }
        Ok(())
    }
}

fn path_to_unit(variable: &NodeId) -> BrowsePath {
    let property = RelativePathElement {
        reference_type_id: ReferenceTypeId::HasProperty.into(),
        is_inverse: false,
        include_subtypes: true,
        target_name: QualifiedName::new(0, "EngineeringUnits"),
    };
    BrowsePath {
        starting_node: variable.clone(),
        relative_path: RelativePath { elements: Some(vec![property]) },
    }
}

fn unit_in(data: DataValue) -> Result<DeviceUnit, StatusCode> {
    match (data.status, data.value) {
        (Some(status), _) if status.is_bad() => Err(status),
        (_, Some(Variant::ExtensionObject(object))) => {
            Ok(object.inner_as::<EUInformation>().map_or(DeviceUnit::Unstated, units::of))
        }
        // Some servers give the unit as a text.
        (_, Some(Variant::String(name))) => Ok(units::named(name.as_ref())),
        _ => Ok(DeviceUnit::Unstated),
    }
}

/// Reads the values of nodes. The server must not answer from a cache.
pub(crate) fn read(session: &mut Session, ids: Vec<NodeId>) -> Result<Vec<DataValue>, Error> {
    let wanted: Vec<ReadValueId> = ids.into_iter().map(ReadValueId::new_value).collect();
    let mut values = Vec::new();
    for batch in wanted.chunks(BATCH) {
        let request = ReadRequest {
            request_header: session.request_header(),
            max_age: 0.0,
            timestamps_to_return: TimestampsToReturn::Both,
            nodes_to_read: Some(batch.to_vec()),
        };
        let results = session.channel.call::<ReadResponse>(&request)?.results.unwrap_or_default();
        if results.len() != batch.len() {
            return Err(damaged("it has another number of values than the request"));
        }
        values.extend(results);
    }
    Ok(values)
}
