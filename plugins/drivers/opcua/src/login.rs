//! The token by which the plugin logs in (OPC 10000-4, UserIdentityToken).

use inquisitor_sdk::{Context, Error};
use opcua_types::{
    AnonymousIdentityToken, EndpointDescription, ExtensionObject, UserNameIdentityToken, UserTokenPolicy,
    UserTokenType,
};
use rsa::PublicKey;

use crate::certificate::secret_random;
use crate::policy::{NO_POLICY, Padding, Policy};

/// The shortest nonce of any policy. Without a nonce, a listener could log in with a copy of the encrypted password.
const MIN_NONCE_BYTES: usize = 16;

pub(crate) struct Login {
    pub(crate) user: String,
    pub(crate) password: String,
}

/// A way to log in that an endpoint offers.
pub(crate) struct Method<'a> {
    token: &'a UserTokenPolicy,
    /// How the password itself is encrypted. `None` only in an encrypted channel, or without a password.
    padding: Option<Padding>,
    is_channel_encrypted: bool,
}

impl<'a> Method<'a> {
    /// Chooses the best method. `channel` is the policy that the plugin really uses, whatever the endpoint claims.
    pub(crate) fn choose(
        endpoint: &'a EndpointDescription,
        login: Option<&Login>,
        channel: Option<Policy>,
    ) -> Result<Self, Error> {
        let is_channel_encrypted = channel.is_some();
        let kind = if login.is_some() { UserTokenType::UserName } else { UserTokenType::Anonymous };
        let mut problem = match login {
            Some(_) => "offers no login by password with a policy that the plugin knows",
            None => "allows no anonymous login; add `user` and `password`",
        };
        let mut best: Option<Self> = None;
        for token in endpoint.user_identity_tokens.iter().flatten().filter(|token| token.token_type == kind) {
            if login.is_none() {
                return Ok(Self { token, padding: None, is_channel_encrypted });
            }
            let padding = match token.security_policy_uri.as_ref() {
                NO_POLICY => None,
                "" => channel.map(Policy::padding),
                uri => match Padding::for_password(uri) {
                    None => continue,
                    known => known,
                },
            };
            if padding.is_none() && !is_channel_encrypted {
                problem = "asks for the password unencrypted, so the plugin has not sent it; encrypt the connection, \
                           or give the server's logins a security policy";
            } else if best.as_ref().is_none_or(|best| best.padding < padding) {
                best = Some(Self { token, padding, is_channel_encrypted });
            }
        }
        best.ok_or_else(|| Error::failed(format!("the server {problem}")))
    }

    pub(crate) fn anonymous_token(&self) -> ExtensionObject {
        ExtensionObject::new(AnonymousIdentityToken { policy_id: self.token.policy_id.clone() })
    }

    pub(crate) fn user_token(
        &self,
        login: &Login,
        pinned_key: &PublicKey,
        nonce: &[u8],
        context: &Context,
    ) -> Result<ExtensionObject, Error> {
        if !self.is_channel_encrypted && nonce.len() < MIN_NONCE_BYTES {
            return Err(Error::failed(
                "the server gave no usable nonce for the password, so the plugin has not sent it; encrypt the connection",
            ));
        }
        let password = login.password.as_bytes();
        let mut token = UserNameIdentityToken {
            policy_id: self.token.policy_id.clone(),
            user_name: login.user.as_str().into(),
            password: password.to_vec().into(),
            ..UserNameIdentityToken::default()
        };
        if let Some(padding) = self.padding {
            let length = u32::try_from(password.len() + nonce.len())?;
            let plain = [&length.to_le_bytes(), password, nonce].concat();
            token.password =
                padding.encrypt(pinned_key, &plain, &mut secret_random(password, context))?.into();
            token.encryption_algorithm = padding.uri().into();
        }
        Ok(ExtensionObject::new(token))
    }
}
