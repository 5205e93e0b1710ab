//! Lists the variables of a server that hold numbers or texts.

use std::collections::{HashSet, VecDeque};

use inquisitor_sdk::{Context, DeviceUnit, Error, Held, Listing, Observation, Offer, log};
use opcua_types::{
    BrowseDescription, BrowseDirection, BrowseNextRequest, BrowseNextResponse, BrowseRequest, BrowseResponse,
    BrowseResultMask, NodeClass, NodeId, ObjectId, ReferenceDescription, ReferenceTypeId, Variant,
};

use crate::encoding::status_name;
use crate::nodes::{self, Node};
use crate::reader::{self, Sample, Wanted};
use crate::session::{Server, Session};
use crate::values::{self, Clock};

/// The most children in one answer.
const PAGE: u32 = 500;
/// The most children of one node that are looked at.
const MAX_CHILDREN: usize = 5000;
/// The most elements of one array in a list that is not narrowed. A spectrum must not crowd out the other variables.
const MAX_ELEMENTS: usize = 32;

struct Lister<'a> {
    listing: Listing<'a>,
    session: Session,
    namespaces: Vec<String>,
    /// The `time` of each entry.
    clock: Clock,
    max_elements: usize,
    /// Whether children or elements were left out. The list goes on with other nodes.
    has_gaps: bool,
}

/// Lists variables, the nearest first. `text` is the node at which the list begins, or a text to search for.
pub(crate) fn offers(
    server: &Server,
    text: &str,
    clock: Clock,
    context: &Context,
) -> Result<Observation, Error> {
    let start = Node::parsed(text);
    let listing = Listing::new(context).search(if start.is_some() { "" } else { text });
    let mut session = Session::open(server, context)?;
    let namespaces = nodes::namespaces(&mut session)?;
    let max_elements = if text.is_empty() { MAX_ELEMENTS } else { usize::MAX };
    let mut lister = Lister { listing, session, namespaces, clock, max_elements, has_gaps: false };
    match start {
        Some(start) => lister.add_from(&start)?,
        None => lister.add_below(ObjectId::ObjectsFolder.into())?,
    }
    if lister.has_gaps {
        lister.listing.cut();
    }
    lister.listing.finish()
}

impl Lister<'_> {
    fn add_from(&mut self, start: &Node) -> Result<(), Error> {
        let id = start.id_in(&self.namespaces);
        let id = id.ok_or_else(|| Error::invalid("/list", "is in no namespace of the server"))?;
        for sample in reader::read(&mut self.session, &mut [&mut Wanted::new(id.clone())])? {
            // A folder has no value.
            if values::content(&sample.data).is_ok() {
                self.add_variable(&id, &start.to_string(), &sample)?;
            }
        }
        self.add_below(id)
    }

    fn add_below(&mut self, start: NodeId) -> Result<(), Error> {
        // The server's own diagnostics are no measurements.
        let mut seen = HashSet::from([start.clone(), ObjectId::Server.into()]);
        let mut parents = VecDeque::from([(start, String::new())]);
        while let Some((parent, path)) = parents.pop_front()
            && !self.listing.is_full()
        {
            let mut variables = Vec::new();
            let mut names = Vec::new();
            let children = children(&mut self.session, &parent)?;
            self.has_gaps |= children.len() >= MAX_CHILDREN;
            for child in children {
                let id = child.node_id.node_id;
                let is_property = child.reference_type_id == ReferenceTypeId::HasProperty;
                if is_property || child.node_id.server_index != 0 || !seen.insert(id.clone()) {
                    continue;
                }
                let name = format!("{path}{}", child.display_name.text.as_ref());
                parents.push_back((id.clone(), format!("{name}/")));
                if child.node_class == NodeClass::Variable {
                    variables.push(Wanted::new(id));
                    names.push(name);
                }
            }
            let samples = reader::read(&mut self.session, &mut Vec::from_iter(&mut variables))?;
            for (place, sample) in samples.iter().enumerate() {
                self.add_variable(&variables[place].id, &names[place], sample)?;
            }
        }
        Ok(())
    }

    fn add_variable(&mut self, id: &NodeId, name: &str, sample: &Sample) -> Result<(), Error> {
        let node = Node::of(id, &self.namespaces).to_string();
        let time = serde_json::to_value(self.clock)?;
        let unit = values::unit(&sample.unit, false);
        let offer_of = |name: String, content: Result<&Variant, String>| {
            let value = match content {
                Ok(content) => match (values::number(content), values::held(content)) {
                    (Some(raw), _) => unit.clone().map(|_| raw),
                    // A text may be the id or the status of another variable.
                    (_, Ok(Held::String(text))) if !text.is_empty() => {
                        Err(format!("holds the text `{text:.60}`"))
                    }
                    _ => return None,
                },
                Err(why) => Err(why),
            };
            let unit = unit.clone().unwrap_or(DeviceUnit::Unstated);
            let mut offer = Offer::new(name, ("node", node.as_str()), value, unit);
            offer.entry.insert("time".to_owned(), time.clone());
            Some(offer)
        };
        let content = values::content(&sample.data);
        if let Ok(Variant::Array(array)) = content {
            for (index, element) in array.values.iter().enumerate() {
                let Some(mut offer) = offer_of(format!("{name}[{index}]"), Ok(element)) else { continue };
                if index >= self.max_elements {
                    self.has_gaps = true;
                    break;
                }
                offer.entry.insert("index".to_owned(), index.into());
                self.listing.add(offer);
            }
        } else if let Some(offer) = offer_of(name.to_owned(), content) {
            self.listing.add(offer);
        }
        Ok(())
    }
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
            log::warn!("{parent} cannot be listed: {}", status_name(page.status_code));
        }
        children.extend(page.references.unwrap_or_default());
        if !page.continuation_point.is_null_or_empty() {
            let request = BrowseNextRequest {
                request_header: session.request_header(),
                release_continuation_points: children.len() >= MAX_CHILDREN,
                continuation_points: Some(vec![page.continuation_point]),
            };
            results = session.channel.call::<BrowseNextResponse>(&request)?.results;
            if request.release_continuation_points {
                break;
            }
        }
    }
    Ok(children)
}
