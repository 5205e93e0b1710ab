//! Distinguishes requests from the host's own pages from requests that another site caused.

use axum::extract::Request;
use http::header;
use url::Url;

/// Returns whether the browser's headers show that another site caused the request. Other clients do not send
/// these headers.
///
/// Browsers send `Sec-Fetch-Site` only to HTTPS and loopback addresses, and `Origin` with every request that
/// changes something. If a proxy replaces the `Host` header, the host recognizes its own origin by
/// `external_url`.
pub fn is_from_other_site(request: &Request, external_url: Option<&Url>) -> bool {
    let headers = request.headers();
    if let Some(site) = headers.get("sec-fetch-site") {
        return site != "same-origin" && site != "none";
    }
    let is_own = |origin: &str| {
        origin.split_once("://").is_some_and(|(_, site)| Some(site) == host(request))
            || external_url.is_some_and(|url| url.origin().ascii_serialization() == origin)
    };
    !headers.get_all(header::ORIGIN).iter().all(|origin| origin.to_str().is_ok_and(is_own))
}

/// Returns whether the request names a loopback host and does not come from another site's page. Both checks
/// are needed: a browser lets other sites' pages call a loopback host, and a foreign host name can resolve to
/// loopback (DNS rebinding). Following a link is allowed, because the linking site cannot see the response.
pub(super) fn is_of_this_machine(request: &Request) -> bool {
    let is_link = request.method().is_safe()
        && request.headers().get("sec-fetch-dest").is_some_and(|dest| dest == "document");
    (is_link || !is_from_other_site(request, None)) && host(request).is_some_and(is_loopback_name)
}

fn host(request: &Request) -> Option<&str> {
    // HTTP/2 carries the host name in the URI.
    let in_uri = request.uri().authority().map(http::uri::Authority::as_str);
    in_uri.or_else(|| request.headers().get(header::HOST)?.to_str().ok())
}

fn is_loopback_name(authority: &str) -> bool {
    let Ok(authority) = authority.parse::<http::uri::Authority>() else { return false };
    let name = authority.host().trim_start_matches('[').trim_end_matches(']').trim_end_matches('.');
    name.eq_ignore_ascii_case("localhost")
        || name.parse::<std::net::IpAddr>().is_ok_and(|address| address.is_loopback())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn request(method: &str, headers: &[(&str, &str)]) -> Request {
        let builder = Request::builder().method(method).header("host", "localhost:8000");
        headers
            .iter()
            .fold(builder, |builder, (name, value)| builder.header(*name, *value))
            .body(().into())
            .unwrap()
    }

    #[test]
    fn a_request_is_foreign_if_the_browser_says_so() {
        let external = "http://lab.example/".parse().unwrap();
        for (header, is_foreign) in [
            (("accept", "*/*"), false),
            (("sec-fetch-site", "same-origin"), false),
            (("sec-fetch-site", "none"), false),
            (("sec-fetch-site", "same-site"), true),
            (("sec-fetch-site", "cross-site"), true),
            (("origin", "http://localhost:8000"), false),
            (("origin", "http://lab.example"), false),
            (("origin", "http://localhost:3000"), true),
            (("origin", "null"), true),
        ] {
            assert_eq!(
                is_from_other_site(&request("POST", &[header]), Some(&external)),
                is_foreign,
                "{header:?}"
            );
        }
    }

    #[test]
    fn another_site_may_link_to_an_open_host_and_do_nothing_else() {
        let from_afar =
            |method, dest| request(method, &[("sec-fetch-site", "cross-site"), ("sec-fetch-dest", dest)]);
        assert!(is_of_this_machine(&from_afar("GET", "document")));
        for (method, dest) in [("POST", "document"), ("GET", "iframe"), ("GET", "image"), ("GET", "empty")] {
            assert!(!is_of_this_machine(&from_afar(method, dest)), "{method} {dest}");
        }
    }

    fn request_with(pairs: &[(&'static str, &'static str)]) -> Request {
        let mut request = Request::default();
        for (name, value) in pairs {
            request.headers_mut().append(*name, value.parse().unwrap());
        }
        request
    }

    #[test]
    fn pages_of_other_sites_are_not_of_this_machine() {
        let ours = [
            &[("host", "127.0.0.1:8000")][..],
            &[("host", "localhost:8000"), ("origin", "http://localhost:8000")],
            &[("host", "[::1]:8000")],
        ];
        for pairs in ours {
            assert!(is_of_this_machine(&request_with(pairs)), "{pairs:?}");
        }
        let theirs = [
            &[("host", "rebound.example:8000")][..],
            &[("host", "localhost:8000"), ("origin", "https://evil.example")],
            &[("host", "localhost:8000"), ("origin", "null")],
            &[("host", "localhost.evil.example")],
            &[],
        ];
        for pairs in theirs {
            assert!(!is_of_this_machine(&request_with(pairs)), "{pairs:?}");
        }
    }
}
