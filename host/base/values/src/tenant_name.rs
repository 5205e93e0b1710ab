//! The name of a tenant.

use crate::text_id::text_id;

text_id! {
    /// The name of a tenant. A value of this type does not prove that the tenant exists.
    TenantName
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_serialized_like_its_text() {
        let name = TenantName::new("acme");
        assert_eq!(serde_json::to_string(&name).unwrap(), r#""acme""#);
        assert_eq!(postcard::to_allocvec(&name).unwrap(), postcard::to_allocvec("acme").unwrap());
    }
}
