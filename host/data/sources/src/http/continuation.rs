//! Builds the request for the next page from a response header that contains the page's URL or a continuation
//! token.
//!
//! No standard defines where a request must put the token. This module follows the usual convention for each
//! header. The `paging` module detects a server that ignores the token.

use http::{HeaderMap, HeaderName, HeaderValue};
use url::Url;

use super::signs::{is_next, is_no_token};

/// Suffixes of header names, each with the query parameter that carries the header's value in the next
/// request.
const PARAMETERS: &[(&str, &str)] = &[
    // Azure Table Storage.
    ("x-ms-continuation-nextpartitionkey", "NextPartitionKey"),
    ("x-ms-continuation-nextrowkey", "NextRowKey"),
    ("x-ms-continuation-nexttablename", "NextTableName"),
    // Salesforce Bulk API.
    ("sforce-locator", "locator"),
    // GitLab and many others.
    ("next-page", "page"),
    ("next-cursor", "cursor"),
    ("next-offset", "offset"),
];
/// Suffixes of the names of headers that are sent back unchanged in the next request, as Azure Cosmos DB
/// requires.
const REPEATED: &[&str] = &["continuation", "continuation-token"];

/// The way to request the next page, as given by the current page's response headers.
pub(super) enum Continuation {
    /// The URL of the next page, which may be relative.
    Address(String),
    Token {
        /// The header that has the token.
        name: HeaderName,
        url: Url,
        /// The value to send back in the same header of the next request, if the token is passed that way.
        repeated: Option<HeaderValue>,
    },
}

/// Finds the continuation in a page's headers. `url` is the address of that page.
pub(super) fn of(headers: &HeaderMap, url: &Url) -> Option<Continuation> {
    let values = || {
        let texts =
            headers.iter().filter_map(|(name, value)| Some((name, value, value.to_str().ok()?.trim())));
        // Azure's continuation keys may be any text. So for a header whose name ends in `key`, accept every
        // value that is not empty.
        texts.filter(|(name, _, text)| {
            !is_no_token(text) || (!text.is_empty() && name.as_str().ends_with("key"))
        })
    };
    let address = values().find(|(name, _, text)| {
        let name = name.as_str().replace(['-', '_'], "");
        // A value that begins with a slash is not a relative URL if the header's name suggests a token,
        // because a token in Base64 may begin with a slash.
        let is_relative =
            text.starts_with(['/', '?']) && !["cursor", "token", "key"].iter().any(|end| name.ends_with(end));
        name.rfind("next").is_some_and(|at| is_next(&name[at..]))
            && (is_relative || text.starts_with("http://") || text.starts_with("https://"))
    });
    if let Some((.., address)) = address {
        return Some(Continuation::Address(address.to_owned()));
    }
    let tokens: Vec<_> = values()
        .filter_map(|(name, _, text)| {
            let (_, parameter) = PARAMETERS.iter().find(|(end, _)| name.as_str().ends_with(end))?;
            Some((name, *parameter, text))
        })
        .collect();
    if let Some((name, ..)) = tokens.first() {
        // Azure omits the row key at the start of a partition. The previous row key must then be removed from
        // the query.
        let is_replaced = |key: &str| {
            tokens.iter().any(|(_, parameter, _)| {
                *parameter == key || (*parameter, key) == ("NextPartitionKey", "NextRowKey")
            })
        };
        let pairs = url.query().unwrap_or_default().split('&');
        let kept: Vec<&str> = pairs
            .filter(|pair| !pair.is_empty() && !is_replaced(pair.split('=').next().unwrap_or_default()))
            .collect();
        let mut next = url.clone();
        next.set_query(Some(&kept.join("&")));
        next.query_pairs_mut().extend_pairs(tokens.iter().map(|(_, parameter, text)| (parameter, text)));
        return Some(Continuation::Token { name: (*name).clone(), url: next, repeated: None });
    }
    let (name, value, _) =
        values().find(|(name, ..)| REPEATED.iter().any(|end| name.as_str().ends_with(end)))?;
    Some(Continuation::Token { name: name.clone(), url: url.clone(), repeated: Some(value.clone()) })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_goes_where_its_server_expects_it() {
        let url = Url::parse("https://a.example/?$filter=a%20b&page=1&NextRowKey=r").unwrap();
        for (name, value, expected) in [
            ("x-next-page", "2", "$filter=a%20b&NextRowKey=r&page=2"),
            ("x-next-cursor", "/a+b=", "$filter=a%20b&page=1&NextRowKey=r&cursor=%2Fa%2Bb%3D"),
            ("x-ms-continuation-nextpartitionkey", "p", "$filter=a%20b&page=1&NextPartitionKey=p"),
            ("x-ms-continuation", "{\"token\":1}", "{\"token\":1}"),
            ("x-next-page", "/rows?p=2", "/rows?p=2"),
            ("sforce-locator", "null", "none"),
            ("x-next-page", "", "none"),
        ] {
            let found =
                match of(&HeaderMap::from_iter([(name.parse().unwrap(), value.parse().unwrap())]), &url) {
                    Some(Continuation::Address(address)) => address,
                    Some(Continuation::Token { repeated: Some(value), .. }) => {
                        value.to_str().unwrap().to_owned()
                    }
                    Some(Continuation::Token { url, .. }) => url.query().unwrap().to_owned(),
                    None => "none".to_owned(),
                };
            assert_eq!(found, expected, "{name}");
        }
    }
}
