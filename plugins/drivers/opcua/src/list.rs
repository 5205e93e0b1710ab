//! Lists the variables of a server that hold a number.

use std::collections::{HashSet, VecDeque};

use inquisitor_sdk::{Context, Error, Listing, Observation, Offer};
use opcua_types::{
    BrowseDescription, BrowseDirection, BrowseNextRequest, BrowseNextResponse, BrowseRequest, BrowseResponse,
    BrowseResultMask, NodeClass, NodeId, ObjectId, ReferenceDescription, ReferenceTypeId,
};

use crate::encoding::status_name;
use crate::nodes::{self, Node};
use crate::session::{Server, Session};
use crate::values::Reader;

/// The most children in one answer.
const PAGE: u32 = 500;
/// The most children of one node that are looked at.
const MAX_CHILDREN: usize = 5000;

/// Lists the variables below the node `start`, the nearest first. An empty text stands for the server's objects.
pub(crate) fn offers(server: &Server, start: &str, context: &Context) -> Result<Observation, Error> {
    let mut listing = Listing::new(context);
    let start = Node::parse(if start.is_empty() { "i=85" } else { start }, "/list")?;
    let mut session = Session::open(server, context)?;
    let namespaces = nodes::namespaces(&mut session)?;
    let start = start
        .id_in(&namespaces)
        .ok_or_else(|| Error::invalid("/list", "is in no namespace of the server"))?;

    // The server's own diagnostics are no measurements.
    let mut seen = HashSet::from([start.clone(), ObjectId::Server.into()]);
    let mut parents = VecDeque::from([(start, String::new())]);
    while let Some((parent, path)) = parents.pop_front()
        && !listing.is_full()
    {
        let mut variables = Vec::new();
        for child in children(&mut session, &parent)? {
            let id = child.node_id.node_id;
            let is_property = child.reference_type_id == ReferenceTypeId::HasProperty;
            if is_property || child.node_id.server_index != 0 || !seen.insert(id.clone()) {
                continue;
            }
            let name = format!("{path}{}", child.display_name.text.as_ref());
            parents.push_back((id.clone(), format!("{name}/")));
            if child.node_class == NodeClass::Variable {
                variables.push((id, name));
            }
        }
        let samples = Reader::new(variables.iter().map(|(id, _)| Some(id.clone()))).read(&mut session)?;
        for ((id, name), sample) in variables.into_iter().zip(samples) {
            if !sample.is_other_type {
                let node = Node::of(&id, &namespaces).to_string();
                listing.add(Offer::new(name, ("node", node), sample.value, sample.unit));
            }
        }
    }
    listing.finish()
}

fn children(session: &mut Session, parent: &NodeId) -> Result<Vec<ReferenceDescription>, Error> {
    let request = BrowseRequest {
        request_header: session.request_header(),
        requested_max_references_per_node: PAGE,
        nodes_to_browse: Some(vec![BrowseDescription {
            node_id: parent.clone(),
            browse_direction: BrowseDirection::Forward,
            reference_type_id: ReferenceTypeId::HierarchicalReferences.into(),
            include_subtypes: true,
            node_class_mask: NodeClass::Object as u32 | NodeClass::Variable as u32,
            result_mask: BrowseResultMask::All as u32,
        }]),
        ..BrowseRequest::default()
    };
    let mut results = session.channel.call::<BrowseResponse>(&request)?.results;
    let mut children = Vec::new();
    while let Some(page) = results.take().and_then(|mut results| results.pop()) {
        if page.status_code.is_bad() {
            inquisitor_sdk::log::warn!("{parent} cannot be listed: {}", status_name(page.status_code));
        }
        children.extend(page.references.unwrap_or_default());
        if !page.continuation_point.is_null_or_empty() {
            let request = BrowseNextRequest {
                request_header: session.request_header(),
                release_continuation_points: children.len() >= MAX_CHILDREN,
                continuation_points: Some(vec![page.continuation_point]),
            };
            results = session.channel.call::<BrowseNextResponse>(&request)?.results;
        }
    }
    Ok(children)
}
