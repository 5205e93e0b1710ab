//! Names nodes. A server may renumber its namespaces when it restarts, so a name may give the namespace's URI.

use std::fmt;

use inquisitor_sdk::Error;
use opcua_types::{Identifier, NodeId, VariableId, Variant};

use crate::batches;
use crate::session::Session;

#[derive(Clone)]
pub(crate) struct Node {
    namespace: Namespace,
    identifier: Identifier,
}

#[derive(Clone)]
enum Namespace {
    Index(u16),
    Uri(String),
}

impl Node {
    /// Parses `i=85`, `ns=2;s=Oven` or `nsu=urn:plant;s=Oven`. `pointer` is the place in the parameters.
    pub(crate) fn parse(text: &str, pointer: &str) -> Result<Self, Error> {
        let problem = "must be the id of a node, such as `ns=2;i=7` or `nsu=urn:oven;s=Temperature`";
        Self::parsed(text).ok_or_else(|| Error::invalid(pointer, problem))
    }

    pub(crate) fn parsed(text: &str) -> Option<Self> {
        let (namespace, identifier) = if let Some(rest) = text.strip_prefix("nsu=") {
            let (uri, identifier) = rest.split_once(';')?;
            (Namespace::Uri(uri.replace("%3B", ";")), identifier)
        } else if let Some(rest) = text.strip_prefix("ns=") {
            let (index, identifier) = rest.split_once(';')?;
            (Namespace::Index(index.parse().ok()?), identifier)
        } else {
            (Namespace::Index(0), text)
        };
        // The crate's parser cuts the text after two bytes, which must not be inside a character.
        identifier.get(..2)?;
        Some(Self { namespace, identifier: identifier.parse().ok()? })
    }

    /// The name of a node that outlasts a renumbering.
    pub(crate) fn of(id: &NodeId, namespaces: &[String]) -> Self {
        let namespace = match namespaces.get(usize::from(id.namespace)) {
            Some(uri) if id.namespace > 0 && !uri.is_empty() => Namespace::Uri(uri.clone()),
            _ => Namespace::Index(id.namespace),
        };
        Self { namespace, identifier: id.identifier.clone() }
    }

    pub(crate) fn has_uri(&self) -> bool {
        matches!(self.namespace, Namespace::Uri(_))
    }

    /// Returns `None` if the server lacks the node's namespace.
    pub(crate) fn id_in(&self, namespaces: &[String]) -> Option<NodeId> {
        let namespace = match &self.namespace {
            Namespace::Index(index) => *index,
            Namespace::Uri(uri) => namespaces.iter().position(|known| known == uri)?.try_into().ok()?,
        };
        Some(NodeId { namespace, identifier: self.identifier.clone() })
    }
}

impl fmt::Display for Node {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let identifier = &self.identifier;
        match &self.namespace {
            Namespace::Index(0) => write!(formatter, "{identifier}"),
            Namespace::Index(index) => write!(formatter, "ns={index};{identifier}"),
            Namespace::Uri(uri) => write!(formatter, "nsu={};{identifier}", uri.replace(';', "%3B")),
        }
    }
}

/// The URIs of the server's namespaces, in the order of their indices.
pub(crate) fn namespaces(session: &mut Session) -> Result<Vec<String>, Error> {
    let mut answer = batches::read(session, &[VariableId::Server_NamespaceArray.into()])?;
    let Some(Variant::Array(array)) = answer.pop().and_then(|data| data.value) else { return Ok(Vec::new()) };
    let uri = |value: &Variant| match value {
        Variant::String(uri) => uri.as_ref().to_owned(),
        _ => String::new(),
    };
    Ok(array.values.iter().map(uri).collect())
}
