//! The secure channel and the logins against async-opcua, which does all of the server's cryptography.

use std::path::Path;
use std::sync::{Arc, LazyLock};

use inquisitor_sdk::testing::{Bench, Json, damaged, json};
use opcua_core::comms::message_chunk::{MessageChunk, MessageChunkType, MessageIsFinalType};
use opcua_core::comms::secure_channel::{Role, SecureChannel};
use opcua_core::comms::security_header::SecurityHeader;
use opcua_crypto::{CertificateStore, PrivateKey, X509, X509Data};
use opcua_types::{
    ActivateSessionRequest, ByteString, ContextOwned, CreateSessionRequest, MessageSecurityMode,
    OpenSecureChannelRequest, UserNameIdentityToken,
};

use super::plant::{Plant, request};
use super::support::{ADDRESS, PASSWORD, assert_outcome, entry, login, merged, parameters};
use crate::Opcua;
use crate::policy::URI;

const POLICIES: [&str; 3] = ["Aes128_Sha256_RsaOaep", "Basic256Sha256", "Aes256_Sha256_RsaPss"];
/// The most bytes of a message in one of the server's chunks.
const PART_BYTES: usize = 3000;

static SHORT: LazyLock<Party> = LazyLock::new(|| Party::new(2048));
/// Its padding has a second byte for the length.
static LONG: LazyLock<Party> = LazyLock::new(|| Party::new(4096));

struct Party {
    certificate: X509,
    key: PrivateKey,
}

impl Party {
    fn new(key_size: u32) -> Self {
        let (certificate, key) = X509::cert_and_pkey(&X509Data {
            key_size,
            common_name: "Test".to_owned(),
            organization: "Test".to_owned(),
            organizational_unit: "Test".to_owned(),
            country: "DE".to_owned(),
            state: "Test".to_owned(),
            alt_host_names: X509Data::alt_host_names("urn:test", None, false, false, false),
            certificate_duration_days: 1,
        })
        .unwrap();
        Self { certificate, key }
    }

    /// The parameters with which the plugin is this party.
    fn as_client(&self) -> Json {
        let pem = |der: &[u8]| {
            format!("-----BEGIN-----{}-----END-----", ByteString::from(der.to_vec()).as_base64())
        };
        let certificate = pem(&self.certificate.to_der().unwrap());
        let key = pem(self.key.to_der().unwrap().as_bytes());
        json!({ "security": "encrypted", "certificate": certificate, "private_key": key })
    }

    fn channel(&self) -> SecureChannel {
        let store = CertificateStore::new(Path::new("no-such-folder"));
        let mut channel = SecureChannel::new(
            Arc::new(store.into()),
            Role::Server,
            Arc::new(ContextOwned::default().into()),
        );
        channel.set_cert(Some(self.certificate.clone()));
        channel.set_private_key(Some(self.key.clone()));
        channel
    }
}

struct Peer {
    plant: Plant,
    own: &'static Party,
    /// The key with which the server signs a new session.
    session_key: &'static PrivateKey,
    channel: SecureChannel,
    /// The parts of the current request.
    received: Vec<u8>,
}

impl Peer {
    fn new(own: &'static Party, policy: &str, password_policy: &str) -> Self {
        let mut plant = Plant::new().with_password(&[password_policy]);
        plant.endpoint.server_certificate = own.certificate.as_byte_string();
        plant.endpoint.security_policy_uri = format!("{URI}{policy}").into();
        if policy != "None" {
            plant.endpoint.security_mode = MessageSecurityMode::SignAndEncrypt;
        }
        Self { plant, own, session_key: &own.key, channel: own.channel(), received: Vec::new() }
    }

    fn bench(self, more: &Json) -> Bench<Opcua> {
        self.bench_behind(more, |answer| answer)
    }

    /// `network` may change each encrypted answer.
    fn bench_behind(
        mut self,
        more: &Json,
        mut network: impl FnMut(Vec<u8>) -> Vec<u8> + 'static,
    ) -> Bench<Opcua> {
        let more = merged(login(&self.own.certificate.to_der().unwrap()), more);
        Bench::new().parameters(parameters(&more)).tcp(ADDRESS, move |sent| {
            let answer = self.answer(sent);
            if self.is_encrypted() { network(answer).into() } else { answer.into() }
        })
    }

    fn is_encrypted(&self) -> bool {
        self.channel.security_mode() == MessageSecurityMode::SignAndEncrypt
    }

    fn answer(&mut self, sent: &[u8]) -> Vec<u8> {
        assert!(sent.len() <= 8192);
        assert!(!sent.windows(PASSWORD.len()).any(|bytes| bytes == PASSWORD.as_bytes()));
        if sent.starts_with(b"HEL") {
            assert_eq!(self.plant.open_channels, 0);
            self.channel = self.own.channel();
            return self.plant.acknowledge();
        }
        let chunk = self.channel.verify_and_remove_security_server(sent.to_vec().into()).unwrap();
        let info = chunk.chunk_info(&self.channel).unwrap();
        self.received.extend(&chunk.data[info.body_offset..][..info.body_length]);
        if info.message_header.is_final != MessageIsFinalType::Final {
            return Vec::new();
        }
        let message = std::mem::take(&mut self.received);
        if let SecurityHeader::Asymmetric(header) = &info.security_header {
            self.open(&request(&message).unwrap(), &header.sender_certificate);
        } else if let Some(create) = request(&message) {
            self.sign(&create);
        } else if let Some(activate) = request(&message) {
            self.check_login(&activate);
        } else if sent.starts_with(b"CLO") && !self.plant.logins.is_empty() {
            assert_eq!(self.plant.open_sessions, 0);
        }
        let response = self.plant.serve(&message).unwrap_or_default();
        self.seal(&response, info.message_header.message_type, info.sequence_header.request_id)
    }

    fn open(&mut self, request: &OpenSecureChannelRequest, certificate: &ByteString) {
        self.channel.set_security_mode(request.security_mode);
        self.channel.set_secure_channel_id(3);
        self.channel.set_token_id(5);
        self.channel.set_token_lifetime(600_000);
        if self.is_encrypted() {
            assert_eq!(
                self.channel.security_policy().to_uri(),
                self.plant.endpoint.security_policy_uri.as_ref()
            );
            self.channel.set_remote_cert_from_byte_string(certificate).unwrap();
            self.channel.validate_secure_channel_nonce_length(&request.client_nonce).unwrap();
            self.channel.set_remote_nonce(request.client_nonce.as_ref());
            self.channel.set_local_nonce(&self.plant.nonce);
            self.channel.derive_keys();
        }
    }

    fn sign(&mut self, request: &CreateSessionRequest) {
        if self.is_encrypted() {
            let CreateSessionRequest { client_certificate, client_nonce, .. } = request;
            let policy = self.channel.security_policy();
            self.plant.signature = opcua_crypto::create_signature_data(
                self.session_key,
                policy,
                client_certificate,
                client_nonce,
            )
            .unwrap();
        }
    }

    fn check_login(&self, request: &ActivateSessionRequest) {
        let nonce = &self.plant.nonce;
        if let Some(client) = self.channel.remote_cert() {
            let policy = self.channel.security_policy();
            let signature = &request.client_signature;
            opcua_crypto::verify_signature_data(signature, policy, &client, &self.own.certificate, nonce)
                .unwrap();
        }
        let token: &UserNameIdentityToken = request.user_identity_token.inner_as().unwrap();
        let password = opcua_crypto::legacy_decrypt_secret(token, nonce, &self.own.key).unwrap();
        assert_eq!(password.as_ref(), PASSWORD.as_bytes());
    }

    fn seal(&mut self, response: &[u8], kind: MessageChunkType, request_id: u32) -> Vec<u8> {
        let mut sealed = Vec::new();
        let mut parts = response.chunks(PART_BYTES).peekable();
        while let Some(part) = parts.next() {
            let place = if parts.peek().is_some() {
                MessageIsFinalType::Intermediate
            } else {
                MessageIsFinalType::Final
            };
            let number = self.plant.next_number();
            let chunk = MessageChunk::new(number, request_id, kind, place, &self.channel, part).unwrap();
            let mut buffer = [0; 8192];
            let length = self.channel.apply_security(&chunk, &mut buffer).unwrap();
            sealed.extend(&buffer[..length]);
        }
        sealed
    }
}

#[test]
fn each_policy_works_with_short_and_long_keys_and_messages_of_several_chunks() {
    let name = "Curve".repeat(4000);
    let values = json!({ "values": [entry(&name, &json!({ "index": 1999 }))] });
    for policy in POLICIES {
        for (client, server) in [(&SHORT, &LONG), (&LONG, &SHORT)] {
            let mut peer = Peer::new(server, policy, "");
            peer.plant = peer.plant.with(&name, Vec::from_iter(0..2000));
            assert_outcome(&peer.bench(&merged(client.as_client(), &values)), "1999 1");
        }
    }
}

#[test]
fn the_server_can_decrypt_the_password_under_each_policy_in_both_kinds_of_channel() {
    for policy in POLICIES.into_iter().chain(["Basic256", "Basic128Rsa15"]) {
        assert_outcome(&Peer::new(&SHORT, "None", policy).bench(&json!({})), "4.5 Cel");
        assert_outcome(&Peer::new(&SHORT, "Basic256Sha256", policy).bench(&SHORT.as_client()), "4.5 Cel");
    }
    assert_outcome(&Peer::new(&SHORT, "Basic256Sha256", "None").bench(&SHORT.as_client()), "4.5 Cel");
}

#[test]
fn a_session_that_is_signed_with_another_key_is_refused() {
    let mut peer = Peer::new(&SHORT, "Basic256Sha256", "");
    peer.session_key = &LONG.key;
    assert_outcome(&peer.bench(&SHORT.as_client()), "is not signed with the key of the server's certificate");
}

#[test]
fn a_damaged_answer_never_gives_another_reading() {
    for seed in 0..90 {
        let mut answers = 0;
        let network = move |answer: Vec<u8>| {
            answers += 1;
            if answers == 1 + seed % 5 { damaged(&answer, seed) } else { answer }
        };
        let peer = Peer::new(&SHORT, POLICIES[seed as usize % 3], "None");
        if let Ok(observation) = peer.bench_behind(&SHORT.as_client(), network).observe(json!({})) {
            assert_eq!(observation.readings()[0].value.as_f64(), Some(4.5), "{seed}");
        }
    }
}
