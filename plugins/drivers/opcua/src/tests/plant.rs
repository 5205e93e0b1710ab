//! A server for the bench, on a channel without security. `peer` puts its services behind a secure channel.

use std::collections::BTreeMap;

use inquisitor_sdk::testing::Answer;
use opcua_types::*;

use crate::encoding::{decode, encode};
use crate::policy::{NO_POLICY, URI};

/// A self-signed certificate whose private key was thrown away.
pub(super) const CERTIFICATE: &[u8] = include_bytes!("server.der");

#[derive(Default)]
pub(super) struct Plant {
    /// The nodes `ns=1;s=NAME`. `NAME.Unit` is the unit of `NAME`.
    pub(super) variables: BTreeMap<String, DataValue>,
    pub(super) endpoint: EndpointDescription,
    pub(super) nonce: Vec<u8>,
    pub(super) signature: SignatureData,
    pub(super) max_nodes: usize,
    pub(super) cuts_requests: bool,
    pub(super) ignores_reads: bool,
    /// The server falls silent after this many Reads.
    pub(super) most_reads: Option<usize>,
    pub(super) refuses_logins: bool,
    pub(super) open_sessions: usize,
    pub(super) open_channels: usize,
    pub(super) connections: usize,
    pub(super) logins: Vec<ActivateSessionRequest>,
    /// The names in each Read that was answered.
    pub(super) reads: Vec<Vec<String>>,
    sequence_number: u32,
}

fn message(response: &(impl BinaryEncodable + MessageInfo)) -> Vec<u8> {
    [encode(&NodeId::from(response.type_id())), encode(response)].concat()
}

/// Decodes a message if it is of this type.
pub(super) fn request<T: BinaryDecodable + MessageInfo + Default>(mut message: &[u8]) -> Option<T> {
    if decode::<NodeId>(&mut message).unwrap() != T::default().type_id() {
        return None;
    }
    Some(T::decode(&mut message, &ContextOwned::default().context()).unwrap())
}

fn fault(service_result: StatusCode) -> Vec<u8> {
    message(&ServiceFault { response_header: ResponseHeader { service_result, ..Default::default() } })
}

fn name(id: &NodeId) -> String {
    id.to_string().replace("ns=1;s=", "")
}

fn chunk(kind: &[u8], body: &[u8]) -> Vec<u8> {
    [kind, &(body.len() as u32 + 8).to_le_bytes(), body].concat()
}

impl Plant {
    /// A server with anonymous logins, and a fridge at 4.5 °C.
    pub(super) fn new() -> Self {
        let endpoint = EndpointDescription {
            security_mode: MessageSecurityMode::None,
            security_policy_uri: NO_POLICY.into(),
            server_certificate: CERTIFICATE.to_vec().into(),
            user_identity_tokens: Some(vec![UserTokenPolicy::anonymous()]),
            ..Default::default()
        };
        let celsius = EUInformation { unit_id: i32::from_be_bytes(*b"\0CEL"), ..Default::default() };
        Self { endpoint, nonce: vec![7; 32], max_nodes: 100, ..Self::default() }
            .with("Fridge", 4.5)
            .with("Fridge.Unit", ExtensionObject::new(celsius))
    }

    pub(super) fn with(mut self, name: &str, value: impl Into<Variant>) -> Self {
        self.variables.insert(name.to_owned(), DataValue::value_only(value.into()));
        self
    }

    /// Demands a password under one of these policies. An empty name stands for the channel's policy.
    pub(super) fn with_password(mut self, policies: &[&str]) -> Self {
        let token = |policy: &&str| UserTokenPolicy {
            policy_id: (*policy).into(),
            token_type: UserTokenType::UserName,
            security_policy_uri: if policy.is_empty() {
                UAString::null()
            } else {
                format!("{URI}{policy}").into()
            },
            ..Default::default()
        };
        self.endpoint.user_identity_tokens = Some(policies.iter().map(token).collect());
        self
    }

    /// Answers a chunk, and lets `network` change the answer.
    pub(super) fn answer(&mut self, sent: &[u8], network: &mut impl FnMut(Vec<u8>) -> Vec<u8>) -> Answer {
        let sequence_at = match &sent[..3] {
            b"HEL" => return network(self.acknowledge()).into(),
            b"OPN" => 24 + NO_POLICY.len(),
            _ => 16,
        };
        let Some(response) = self.serve(&sent[sequence_at + 8..]) else { return Answer::silence() };
        let request_id = &sent[sequence_at + 4..][..4];
        let body = [&sent[8..sequence_at], &self.next_number().to_le_bytes(), request_id, &response].concat();
        network(chunk(&sent[..4], &body)).into()
    }

    pub(super) fn acknowledge(&mut self) -> Vec<u8> {
        self.connections += 1;
        chunk(b"ACKF", &[0, 8192, 8192, 0, 0].map(u32::to_le_bytes).concat())
    }

    pub(super) fn next_number(&mut self) -> u32 {
        self.sequence_number += 1;
        self.sequence_number
    }

    /// The response to a whole message.
    pub(super) fn serve(&mut self, sent: &[u8]) -> Option<Vec<u8>> {
        let server_nonce = ByteString::from(self.nonce.clone());
        if request::<OpenSecureChannelRequest>(sent).is_some() {
            self.open_channels += 1;
            let security_token = ChannelSecurityToken {
                channel_id: 3,
                token_id: 5,
                revised_lifetime: 600_000,
                ..Default::default()
            };
            Some(message(&OpenSecureChannelResponse { security_token, server_nonce, ..Default::default() }))
        } else if request::<CloseSecureChannelRequest>(sent).is_some() {
            self.open_channels -= 1;
            None
        } else if request::<GetEndpointsRequest>(sent).is_some() {
            Some(message(&GetEndpointsResponse {
                endpoints: Some(vec![self.endpoint.clone()]),
                ..Default::default()
            }))
        } else if request::<CreateSessionRequest>(sent).is_some() {
            self.open_sessions += 1;
            let server_signature = self.signature.clone();
            Some(message(&CreateSessionResponse { server_nonce, server_signature, ..Default::default() }))
        } else if let Some(login) = request(sent) {
            self.logins.push(login);
            if self.refuses_logins {
                return Some(fault(StatusCode::BadUserAccessDenied));
            }
            Some(message(&ActivateSessionResponse::default()))
        } else if request::<CloseSessionRequest>(sent).is_some() {
            self.open_sessions -= 1;
            Some(message(&CloseSessionResponse::default()))
        } else if let Some(TranslateBrowsePathsToNodeIdsRequest { browse_paths, .. }) = request(sent) {
            let results = Some(browse_paths?.iter().map(|path| self.unit_of(&path.starting_node)).collect());
            Some(message(&TranslateBrowsePathsToNodeIdsResponse { results, ..Default::default() }))
        } else if let Some(BrowseRequest { nodes_to_browse, .. }) = request(sent) {
            let results = Some(vec![self.children(&nodes_to_browse?[0].node_id)]);
            Some(message(&BrowseResponse { results, ..Default::default() }))
        } else if self.ignores_reads || self.most_reads == Some(self.reads.len()) {
            None
        } else {
            Some(self.read(&request::<ReadRequest>(sent)?.nodes_to_read?))
        }
    }

    fn read(&mut self, nodes: &[ReadValueId]) -> Vec<u8> {
        if nodes.len() > self.max_nodes && !self.cuts_requests {
            return fault(StatusCode::BadTooManyOperations);
        }
        let names = Vec::from_iter(nodes.iter().take(self.max_nodes).map(|node| name(&node.node_id)));
        let value = |name: &String| match self.variables.get(name) {
            Some(value) => value.clone(),
            None if name == "i=2255" => DataValue::value_only(vec!["urn:standard", "urn:plant"]),
            None => DataValue { status: Some(StatusCode::BadNodeIdUnknown), ..DataValue::null() },
        };
        let results = Some(names.iter().map(value).collect());
        self.reads.push(names);
        message(&ReadResponse { results, ..Default::default() })
    }

    fn unit_of(&self, variable: &NodeId) -> BrowsePathResult {
        let unit = format!("{}.Unit", name(variable));
        if !self.variables.contains_key(&unit) {
            return BrowsePathResult { status_code: StatusCode::BadNoMatch, targets: None };
        }
        let target =
            BrowsePathTarget { target_id: NodeId::new(1, unit).into(), remaining_path_index: u32::MAX };
        BrowsePathResult { status_code: StatusCode::Good, targets: Some(vec![target]) }
    }

    fn children(&self, parent: &NodeId) -> BrowseResult {
        if *parent != ObjectId::ObjectsFolder {
            return BrowseResult::default();
        }
        let child = |name: &String| ReferenceDescription {
            node_id: NodeId::new(1, name.clone()).into(),
            display_name: name.as_str().into(),
            node_class: NodeClass::Variable,
            ..Default::default()
        };
        BrowseResult { references: Some(self.variables.keys().map(child).collect()), ..Default::default() }
    }
}
