//! Chooses an endpoint, checks the server's certificate, and logs in (OPC 10000-4, 5.5 and 5.7).

use std::time::Duration;

use inquisitor_sdk::{Context, Error};
use opcua_types::{
    ActivateSessionRequest, ActivateSessionResponse, AnonymousIdentityToken, ApplicationDescription,
    ApplicationType, ByteString, CloseSessionRequest, CloseSessionResponse, CreateSessionRequest,
    CreateSessionResponse, EndpointDescription, ExtensionObject, GetEndpointsRequest, GetEndpointsResponse,
    MessageSecurityMode, NodeId, RequestHeader, SignatureData, UserNameIdentityToken, UserTokenPolicy,
    UserTokenType,
};

use crate::certificate::{Certificate, Fingerprint, Identity};
use crate::channel::{Channel, Parties};
use crate::encoding::MAX_MESSAGE;
use crate::policy::{self, NO_POLICY, Policy};
use crate::transport::Transport;

/// How long the server keeps a session without requests. Controllers have few sessions, so one whose connection was
/// lost should end soon. A poll after a longer pause opens a new session.
const SESSION_TIMEOUT_MILLISECONDS: f64 = 120_000.0;
/// How long the plugin waits for the server to end a session.
const CLOSING_TIMEOUT: Duration = Duration::from_secs(1);
const NAME: &str = "Inquisitor";

pub(crate) struct Server {
    pub(crate) url: String,
    pub(crate) address: String,
    pub(crate) timeout: Duration,
    /// `None` for a connection without security.
    pub(crate) security: Option<Security>,
}

pub(crate) struct Security {
    pub(crate) identity: Identity,
    pub(crate) pin: Option<Fingerprint>,
    pub(crate) login: Option<Login>,
}

pub(crate) struct Login {
    pub(crate) user: String,
    pub(crate) password: String,
}

impl Server {
    fn channel(&self, parties: Option<&mut Parties<'_>>, context: &Context) -> Result<Channel, Error> {
        Channel::open(Transport::connect(&self.address, &self.url, self.timeout, context)?, parties, context)
    }

    /// Asks for the server's endpoints, and returns the best one that fits. This request has no security.
    fn endpoint(&self, context: &Context) -> Result<EndpointDescription, Error> {
        let mut channel = self.channel(None, context)?;
        let request = GetEndpointsRequest {
            request_header: channel.request_header(),
            endpoint_url: self.url.as_str().into(),
            ..GetEndpointsRequest::default()
        };
        let endpoints = channel.call::<GetEndpointsResponse>(&request)?.endpoints.unwrap_or_default();
        let fits = |endpoint: &&EndpointDescription| match self.security {
            Some(_) => {
                endpoint.security_mode == MessageSecurityMode::SignAndEncrypt && policy_of(endpoint).is_some()
            }
            None => endpoint.security_mode == MessageSecurityMode::None,
        };
        if let Some(endpoint) = endpoints.iter().filter(fits).max_by_key(|endpoint| policy_of(endpoint)) {
            return Ok(endpoint.clone());
        }
        let offered: Vec<String> = endpoints.iter().map(describe).collect();
        let wanted = match self.security {
            Some(_) => "that signs and encrypts with Basic256Sha256 or a newer policy",
            None => "without security",
        };
        Err(Error::failed(format!("the server has no endpoint {wanted}; it offers: {}", offered.join(", "))))
    }
}

fn policy_of(endpoint: &EndpointDescription) -> Option<Policy> {
    Policy::with_uri(endpoint.security_policy_uri.as_ref())
}

fn describe(endpoint: &EndpointDescription) -> String {
    let policy = endpoint.security_policy_uri.as_ref().trim_start_matches(policy::URI);
    format!("{policy} ({:?})", endpoint.security_mode)
}

impl Security {
    /// Checks the server's certificate against the pin, before anything secret is sent.
    fn parties(&self, endpoint: &EndpointDescription, context: &Context) -> Result<Parties<'_>, Error> {
        let server = Certificate::parse(endpoint.server_certificate.as_ref())
            .map_err(|problem| Error::failed(format!("the server's certificate {problem}")))?;
        if self.pin != Some(server.fingerprint()) {
            let problem = if self.pin.is_some() { "is not the pinned one" } else { "is not pinned yet" };
            return Err(Error::failed(format!(
                "the server's certificate {problem}. Its fingerprint is {}, and its SHA-1 thumbprint is {}. If the \
                 server itself shows one of these, write the fingerprint as `server_fingerprint`",
                server.fingerprint(),
                hex::encode(server.thumbprint())
            )));
        }
        let policy = policy_of(endpoint).ok_or_else(|| Error::failed("the endpoint has no known policy"))?;
        Ok(Parties { policy, own: &self.identity, server, random: self.identity.random(context) })
    }
}

pub(crate) struct Session {
    pub(crate) channel: Channel,
    token: NodeId,
}

impl Session {
    pub(crate) fn open(server: &Server, context: &Context) -> Result<Self, Error> {
        let endpoint = server.endpoint(context)?;
        let mut parties =
            server.security.as_ref().map(|security| security.parties(&endpoint, context)).transpose()?;
        let mut channel = server.channel(parties.as_mut(), context)?;
        let created = create(&mut channel, server, parties.as_mut())?;
        let mut session = Self { channel, token: created.authentication_token };

        let nonce = created.server_nonce.as_ref();
        let tokens = endpoint.user_identity_tokens.unwrap_or_default();
        let login = server.security.as_ref().and_then(|security| security.login.as_ref());
        let mut request = ActivateSessionRequest {
            request_header: session.request_header(),
            user_identity_token: match (login, &mut parties) {
                (Some(login), Some(parties)) => user_token(login, &tokens, nonce, parties)?,
                _ => anonymous_token(&tokens)?,
            },
            ..ActivateSessionRequest::default()
        };
        if let Some(Parties { policy, own, server, random }) = &mut parties {
            let signature = policy.sign(&own.key, &[&server.der, nonce].concat(), random)?;
            request.client_signature =
                SignatureData { algorithm: policy.signature_uri().into(), signature: signature.into() };
        }
        session.channel.call::<ActivateSessionResponse>(&request)?;
        Ok(session)
    }

    pub(crate) fn request_header(&self) -> RequestHeader {
        RequestHeader { authentication_token: self.token.clone(), ..self.channel.request_header() }
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        self.channel.set_timeout(CLOSING_TIMEOUT);
        let request =
            CloseSessionRequest { request_header: self.request_header(), delete_subscriptions: true };
        // If this fails, the session ends by its timeout.
        let _ = self.channel.call::<CloseSessionResponse>(&request);
    }
}

fn create(
    channel: &mut Channel,
    server: &Server,
    mut parties: Option<&mut Parties<'_>>,
) -> Result<CreateSessionResponse, Error> {
    let certificate = parties.as_ref().map(|parties| &parties.own.certificate);
    let uri = certificate.and_then(|certificate| certificate.uri.as_deref()).unwrap_or("urn:inquisitor");
    // Some servers demand a nonce even without security, where it protects nothing.
    let nonce = parties.as_mut().map_or_else(|| vec![0; 32], |parties| parties.nonce());
    let request = CreateSessionRequest {
        request_header: channel.request_header(),
        client_description: ApplicationDescription {
            application_uri: uri.into(),
            application_name: NAME.into(),
            application_type: ApplicationType::Client,
            ..ApplicationDescription::default()
        },
        endpoint_url: server.url.as_str().into(),
        session_name: NAME.into(),
        client_nonce: nonce.clone().into(),
        client_certificate: certificate.map(|own| ByteString::from(own.der.clone())).unwrap_or_default(),
        requested_session_timeout: SESSION_TIMEOUT_MILLISECONDS,
        max_response_message_size: MAX_MESSAGE as u32,
        ..CreateSessionRequest::default()
    };
    let created: CreateSessionResponse = channel.call(&request)?;
    if let Some(Parties { policy, own, server, .. }) = parties {
        let signed = [&own.certificate.der[..], &nonce].concat();
        policy.verify(&server.key, &signed, created.server_signature.signature.as_ref())?;
    }
    Ok(created)
}

fn anonymous_token(tokens: &[UserTokenPolicy]) -> Result<ExtensionObject, Error> {
    let token = tokens.iter().find(|token| token.token_type == UserTokenType::Anonymous);
    let token = token
        .ok_or_else(|| Error::failed("the server allows no anonymous login; add `user` and `password`"))?;
    Ok(ExtensionObject::new(AnonymousIdentityToken { policy_id: token.policy_id.clone() }))
}

/// The server says how a password is encrypted once more, inside the encrypted channel.
fn user_token(
    login: &Login,
    tokens: &[UserTokenPolicy],
    nonce: &[u8],
    parties: &mut Parties<'_>,
) -> Result<ExtensionObject, Error> {
    for token in tokens.iter().filter(|token| token.token_type == UserTokenType::UserName) {
        let mut identity = UserNameIdentityToken {
            policy_id: token.policy_id.clone(),
            user_name: login.user.as_str().into(),
            password: login.password.as_bytes().to_vec().into(),
            ..UserNameIdentityToken::default()
        };
        let policy = match token.security_policy_uri.as_ref() {
            NO_POLICY => return Ok(ExtensionObject::new(identity)),
            "" => Some(parties.policy),
            uri => Policy::with_uri(uri),
        };
        let Some(policy) = policy else { continue };
        let length = u32::try_from(login.password.len() + nonce.len())?;
        let plain = [&length.to_le_bytes(), login.password.as_bytes(), nonce].concat();
        identity.password = policy.encrypt(&parties.server.key, &plain, &mut parties.random)?.into();
        identity.encryption_algorithm = policy.encryption_uri().into();
        return Ok(ExtensionObject::new(identity));
    }
    Err(Error::failed("the server offers no login by password with Basic256Sha256 or a newer policy"))
}
