//! Checks the certificates, headers and logins in `capabilities`.

use super::Rules;
use crate::diagnostic::{Code, quote};
use crate::path::{Key, Path};
use crate::spec::{Certificates, HttpGrant, Network, TcpGrant, header_fault};
use crate::tree::At;

impl Rules<'_> {
    /// Checks the capabilities in the field `key` of the body or of an instrument.
    pub(super) fn capabilities(&mut self, owner: At<'_>, key: Key, path: &Path<'_>) {
        let Some(capabilities) = owner.get(key) else { return };
        let path = path.field(key);
        for (index, grant) in capabilities.items_of(Network::HTTP).enumerate() {
            self.added_headers(grant, &path.field(Network::HTTP).index(index));
            self.login(grant, &path.field(Network::HTTP).index(index));
        }
        for protocol in [Network::HTTP, Network::TCP] {
            for (index, grant) in capabilities.items_of(protocol).enumerate() {
                self.certificates(grant, &path.field(protocol).index(index));
            }
        }
    }

    /// Checks the certificates of a grant. `trust` must hold the certificate itself, not the name of its
    /// file.
    fn certificates(&mut self, grant: At<'_>, path: &Path<'_>) {
        let trust = grant.get(Certificates::TRUST);
        let identity = grant.get(Certificates::IDENTITY);
        if let Some(trust) = trust
            && !trust.text().is_some_and(|text| text.contains("-----BEGIN CERTIFICATE-----"))
        {
            let help = "paste what the file holds, from `-----BEGIN CERTIFICATE-----` on, below `trust: |`"
                .to_owned();
            let message = "`trust` holds no certificate (PEM)".to_owned();
            self.push(trust, Code::InvalidValue, &path.field(Certificates::TRUST), message, Some(help));
        }
        if let Some(tls) = grant.get(TcpGrant::TLS)
            && tls.boolean() == Some(false)
            && trust.or(identity).is_some()
        {
            let message = "certificates are for TLS, and `tls: false` goes without".to_owned();
            let help = "leave one of them out".to_owned();
            self.push(tls, Code::Conflict, &path.field(TcpGrant::TLS), message, Some(help));
        }
    }

    fn login(&mut self, grant: At<'_>, path: &Path<'_>) {
        let mut headers = grant.get(HttpGrant::HEADERS).into_iter().flat_map(At::entries);
        let has_header = headers.any(|header| header.key_text().eq_ignore_ascii_case("authorization"));
        let (at, field, message, help) = match (grant.get(HttpGrant::USER), grant.get(HttpGrant::PASSWORD)) {
            (None, Some(password)) => (
                password,
                HttpGrant::PASSWORD,
                "a password needs a user",
                "add `user: admin`, or the device's name for its user",
            ),
            (Some(user), _) if has_header => (
                user,
                HttpGrant::USER,
                "the header `Authorization` is a login already",
                "leave one of them out",
            ),
            _ => return,
        };
        self.push(at, Code::Conflict, &path.field(field), message.to_owned(), Some(help.to_owned()));
    }

    /// Checks the headers that the host adds to the requests of an HTTP grant. Each value must be one line of
    /// text, and no header may control the framing of the request.
    fn added_headers(&mut self, grant: At<'_>, path: &Path<'_>) {
        let path = path.field(HttpGrant::HEADERS);
        for header in grant.get(HttpGrant::HEADERS).into_iter().flat_map(At::entries) {
            let name = header.key_text();
            let wrong = if let Some(wrong) = header_fault(name) {
                wrong
            } else if header.text().is_none_or(|text| text.contains(char::is_control)) {
                "has a value that is not one line of text"
            } else {
                continue;
            };
            let help = "write it as `Authorization: \"Bearer ${TOKEN}\"`".to_owned();
            let message = format!("the header {} {wrong}", quote(name));
            self.push(header, Code::InvalidValue, &path.key(name), message, Some(help));
        }
    }
}
