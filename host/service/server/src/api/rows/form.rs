//! Reads the fields of an HTML form as one row. Weather stations and small gateways send their readings so.

use bytes::Bytes;
use inquisitor_substrate::message::without_final_zero;
use serde_json::json;

pub(super) const TYPE: &str = "application/x-www-form-urlencoded";

/// Converts the fields to a JSON object. Returns `None` for any other body.
pub(super) fn as_json(body: &[u8]) -> Option<Bytes> {
    let body = without_final_zero(body).trim_ascii();
    let is_encoded = body.iter().all(|byte| byte.is_ascii_graphic() && !b"{\"".contains(byte));
    if !is_encoded || !body.contains(&b'=') {
        return None;
    }
    // A repeated name stays repeated, so that its value counts as unreadable.
    let members =
        url::form_urlencoded::parse(body).map(|(name, text)| format!("{}:{}", json!(name), json!(text)));
    Some(format!("{{{}}}", Vec::from_iter(members).join(",")).into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_form_fields_become_a_row() {
        assert_eq!(
            as_json(b"t=4.5&unit=%C2%B0F&site=a+b\n").unwrap(),
            r#"{"t":"4.5","unit":"°F","site":"a b"}"#
        );
        for other in [r#"{"t":"a=b"}"#, "time,t", "fridge t=4.5", ""] {
            assert_eq!(as_json(other.as_bytes()), None, "{other}");
        }
    }
}
