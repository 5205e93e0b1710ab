//! Reads variables, each in one request with its engineering unit and its neighbours.

use std::collections::{BTreeMap, HashMap};
use std::rc::Rc;

use inquisitor_sdk::Error;
use opcua_types::{
    BrowsePath, DataValue, NodeId, QualifiedName, ReferenceTypeId, RelativePath, RelativePathElement,
    StatusCode, TranslateBrowsePathsToNodeIdsRequest, TranslateBrowsePathsToNodeIdsResponse,
};

use crate::batches;
use crate::session::Session;

/// The nodes of one variable. Their ids are valid for one session.
pub(crate) struct Wanted {
    pub(crate) id: NodeId,
    /// The neighbours by their addresses in the parameters.
    pub(crate) neighbours: BTreeMap<String, NodeId>,
    unit: UnitNode,
}

/// The node that holds a variable's unit.
enum UnitNode {
    /// The server has not said yet, for example because it does not know the variable.
    Unknown(StatusCode),
    Absent,
    At(NodeId),
}

/// What a server said about a variable. The entries that read one array share it.
pub(crate) struct Sample {
    pub(crate) data: Rc<DataValue>,
    /// Empty if the variable has no unit.
    pub(crate) unit: Rc<DataValue>,
    pub(crate) neighbours: BTreeMap<String, Rc<DataValue>>,
}

impl Wanted {
    pub(crate) fn new(id: NodeId) -> Self {
        Self { id, neighbours: BTreeMap::new(), unit: UnitNode::Unknown(StatusCode::BadNoData) }
    }

    fn ids(&self) -> Vec<&NodeId> {
        let mut ids = vec![&self.id];
        ids.extend(self.neighbours.values());
        if let UnitNode::At(unit) = &self.unit {
            ids.push(unit);
        }
        ids
    }

    fn sample(&self, answers: &HashMap<NodeId, Rc<DataValue>>) -> Sample {
        let answer = |id| Rc::clone(&answers[id]);
        let unit = match &self.unit {
            UnitNode::Unknown(status) => Rc::new(DataValue { status: Some(*status), ..DataValue::null() }),
            UnitNode::Absent => Rc::new(DataValue::null()),
            UnitNode::At(id) => answer(id),
        };
        let neighbours = self.neighbours.iter().map(|(address, id)| (address.clone(), answer(id))).collect();
        Sample { data: answer(&self.id), unit, neighbours }
    }
}

/// Reads each variable. Its unit is read too each time, because an operator may change it.
pub(crate) fn read(session: &mut Session, variables: &mut [&mut Wanted]) -> Result<Vec<Sample>, Error> {
    let mut samples = Vec::new();
    read_into(&mut samples, session, variables)?;
    Ok(samples)
}

/// Like [`read`]. `samples` is empty at first. After an error, it has the samples of the first variables.
pub(crate) fn read_into(
    samples: &mut Vec<Sample>,
    session: &mut Session,
    variables: &mut [&mut Wanted],
) -> Result<(), Error> {
    find_units(session, variables)?;
    while samples.len() < variables.len() {
        let max_nodes = session.max_nodes;
        let mut batch = Vec::new();
        let mut ids = Vec::new();
        for variable in &variables[samples.len()..] {
            let mut more = variable.ids();
            more.retain(|id| !ids.contains(*id));
            if !batch.is_empty() && ids.len() + more.len() > max_nodes {
                break;
            }
            ids.extend(more.into_iter().cloned());
            batch.push(variable);
        }
        // Only a variable that does not fit in any request is split from its neighbours.
        let values = if ids.len() > max_nodes {
            Some(batches::read(session, &ids)?)
        } else {
            batches::read_at_once(session, &ids)?
        };
        let Some(values) = values else { continue };
        let answers = ids.into_iter().zip(values.into_iter().map(Rc::new)).collect();
        samples.extend(batch.iter().map(|variable| variable.sample(&answers)));
    }
    Ok(())
}

fn find_units(session: &mut Session, variables: &mut [&mut Wanted]) -> Result<(), Error> {
    let unknown = Vec::from_iter(variables.iter_mut().filter(|one| matches!(one.unit, UnitNode::Unknown(_))));
    let ids = Vec::from_iter(unknown.iter().map(|variable| variable.id.clone()));
    let results = batches::ask_for_each(session, &ids, |session, batch| {
        let request = TranslateBrowsePathsToNodeIdsRequest {
            request_header: session.request_header(),
            browse_paths: Some(batch.iter().map(path_to_unit).collect()),
        };
        let answer = session.channel.ask::<TranslateBrowsePathsToNodeIdsResponse>(&request)?;
        Ok(answer.map(|answer| answer.results.unwrap_or_default()))
    })?;
    for (variable, result) in unknown.into_iter().zip(results) {
        let status = result.status_code;
        variable.unit = match result.targets.unwrap_or_default().pop() {
            Some(target) if status.is_good() => UnitNode::At(target.target_id.node_id),
            _ if status.is_good() || status == StatusCode::BadNoMatch => UnitNode::Absent,
            _ if status.is_bad() => UnitNode::Unknown(status),
            _ => UnitNode::Unknown(StatusCode::BadNoData),
        };
    }
    Ok(())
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
