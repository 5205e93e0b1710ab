//! Checks the options after `?` in the address of a database.
//!
//! The host takes its settings from the source's parameters. An option such as `options=-csearch_path=archive` would
//! be lost, and the query would then read other tables than its author has meant.

use super::Rules;
use crate::diagnostic::{Code, quote};
use crate::path::Path;
use crate::spec::{Instrument, Manifest, Substrate, WrittenSubstrate};
use crate::tree::At;

impl Rules<'_> {
    pub(super) fn database_options(&mut self, body: At<'_>, path: &Path<'_>) {
        let manifest = self.manifest;
        if let Some(source) = &manifest.substrate
            && let Some(at) = body.at(&[Manifest::SUBSTRATE, WrittenSubstrate::SOURCE])
        {
            self.options_of(source, at, &path.field(Manifest::SUBSTRATE).field(WrittenSubstrate::SOURCE));
        }
        let path = path.field(Manifest::INSTRUMENTS);
        for (index, (instrument, at)) in
            manifest.instruments.iter().zip(body.items_of(Manifest::INSTRUMENTS)).enumerate()
        {
            if let Some((source, at)) = instrument.source.as_ref().zip(at.get(Instrument::SOURCE)) {
                self.options_of(source, at, &path.index(index).field(Instrument::SOURCE));
            }
        }
    }

    fn options_of(&mut self, source: &Substrate, at: At<'_>, path: &Path<'_>) {
        let Substrate::Database { url, parameters } = source else { return };
        let Some((_, options)) = url.split_once('?') else { return };
        let has_tls = parameters.get("tls").and_then(serde_json::Value::as_bool) != Some(false);
        for option in options.split('&').filter(|option| !option.is_empty()) {
            let (name, value) = option.split_once('=').unwrap_or((option, ""));
            if let Some(help) = remedy(name, &value.to_ascii_lowercase(), has_tls) {
                // The message leaves out the value, which may be a password.
                let message = format!("the host cannot follow the option {} in `url`", quote(name));
                let at = at.get(Substrate::URL).unwrap_or(at);
                self.push(
                    at,
                    Code::UnsupportedOption,
                    &path.field(Substrate::URL),
                    message,
                    Some(help.to_owned()),
                );
            }
        }
    }
}

/// Returns what to write in place of an option. Returns `None` if the option changes no row, and asks for no more
/// protection than the host gives. Providers put such options into the addresses that people copy.
fn remedy(name: &str, value: &str, has_tls: bool) -> Option<&'static str> {
    match name.to_ascii_lowercase().replace(['_', '-'], "").as_str() {
        "applicationname" | "connecttimeout" | "parsetime" | "pgbouncer" => None,
        "charset" | "clientencoding" | "characterencoding" if value.starts_with("utf") => None,
        "sslmode" | "ssl" | "usessl" | "tls" => {
            let permits_plain_text =
                ["disable", "disabled", "allow", "prefer", "preferred", "false"].contains(&value);
            if has_tls || permits_plain_text {
                None
            } else {
                Some("it asks for TLS, which `tls: false` turns off; leave out one of the two")
            }
        }
        "user" | "password" => Some("write `user` and `password` among the parameters"),
        "sslrootcert" | "sslca" | "sslcert" | "sslkey" => {
            Some("write `certificates` and `identity` among the parameters")
        }
        "timezone" | "servertimezone" | "loc" => Some("write `time_zone` among the parameters"),
        "host" | "hostaddr" | "port" | "dbname" => {
            Some("write the address as `postgres://host:port/database`")
        }
        "options" | "schema" | "currentschema" | "searchpath" => {
            Some("leave it out, and name each table with its schema in `query`, as in `plant.levels`")
        }
        _ => Some("leave it out; the host takes its settings from the parameters"),
    }
}
