//! Finds the next page in `Link` headers (RFC 8288).

use http::HeaderMap;
use http::header::LINK;

/// The two names of the link relation `next`: the short name, and the URL that Atom uses (RFC 4287, 4.2.7.2).
const NEXT: [&str; 2] = ["next", "http://www.iana.org/assignments/relation/next"];

/// The address of the next page, which may be relative.
pub(super) fn next_page(headers: &HeaderMap) -> Option<String> {
    // A link's `title` parameter may contain non-ASCII bytes.
    headers.get_all(LINK).iter().find_map(|links| next_in(&String::from_utf8_lossy(links.as_bytes())))
}

/// Returns whether `relations`, the value of a link's `rel` parameter, includes `next`.
pub(super) fn has_next(relations: &str) -> bool {
    let mut names = relations.split([' ', '\t', ',', '\'']);
    names.any(|name| NEXT.iter().any(|next| name.eq_ignore_ascii_case(next)))
}

fn next_in(mut rest: &str) -> Option<String> {
    loop {
        rest = rest.trim_start_matches([' ', '\t', ',']);
        if rest.is_empty() {
            return None;
        }
        // Some servers omit the angle brackets around the URL.
        let (target, parameters) = match rest.strip_prefix('<') {
            Some(bracketed) => bracketed.split_once('>')?,
            None => until(rest, &[';', ',']),
        };
        rest = parameters;
        let (mut relations, mut is_of_fragment) = (None, false);
        while let Some(parameter) = rest.trim_start().strip_prefix(';') {
            let (name, after) = until(parameter, &['=', ';', ',']);
            let (text, after) = after.strip_prefix('=').map_or((String::new(), after), value);
            rest = after;
            match name.trim().to_ascii_lowercase().as_str() {
                // Only the first `rel` counts (section 3.3).
                "rel" if relations.is_none() => relations = Some(text),
                "anchor" => is_of_fragment = text.starts_with('#'),
                _ => {}
            }
        }
        if !is_of_fragment && relations.as_deref().is_some_and(has_next) {
            return Some(target.trim().to_owned());
        }
    }
}

/// Splits `text` before the first character that is in `ends`.
fn until<'t>(text: &'t str, ends: &[char]) -> (&'t str, &'t str) {
    text.split_at(text.find(ends).unwrap_or(text.len()))
}

/// Parses a token or a quoted string. Returns its value and the remaining text.
fn value(text: &str) -> (String, &str) {
    let Some(quoted) = text.trim_start().strip_prefix('"') else {
        let (token, rest) = until(text, &[';', ',']);
        return (token.trim().to_owned(), rest);
    };
    let (mut unquoted, mut characters) = (String::new(), quoted.chars());
    while let Some(character) = characters.next() {
        match character {
            '"' => break,
            '\\' => unquoted.extend(characters.next()),
            other => unquoted.push(other),
        }
    }
    (unquoted, characters.as_str())
}

#[cfg(test)]
mod tests {
    use http::HeaderValue;

    use super::*;

    #[test]
    fn every_spelling_of_the_next_link_is_found() {
        for links in [
            "</2>; rel=next",
            "</2>;REL=\"Next\"",
            "</2> ;\trel = \"next\" ",
            "</2>; rel='next'",
            "/2; rel=next",
            "</2>; rel=\"last  next\", </9>; rel=last",
            "</1>; rel=prev,,</2>; crossorigin; rel=next",
            r#"</1>; title="a, </3>; rel=next; \"b\""; rel=prev, </2>; title="<;>"; rel="n\ext""#,
            "</3>; rel=next; anchor=\"#notes\", </2>; rel=next",
        ] {
            assert_eq!(next_in(links).as_deref(), Some("/2"), "{links}");
        }
        assert_eq!(next_in("</2?fields=a,b;c>; rel=next").as_deref(), Some("/2?fields=a,b;c"));
    }

    #[test]
    fn other_links_are_no_next_page() {
        for links in ["", ";", "nonsense", "</1", "</1>; rel=next-archive", "</1>; rel=prev; rel=next"] {
            assert_eq!(next_in(links), None, "{links}");
        }
    }

    #[test]
    fn all_headers_are_searched() {
        let mut headers = HeaderMap::new();
        headers.append(LINK, HeaderValue::from_static("</1>; rel=prev"));
        headers.append(LINK, HeaderValue::from_bytes(b"</2>; title=\"n\xe4chste\"; rel=next").unwrap());
        assert_eq!(next_page(&headers).as_deref(), Some("/2"));
    }
}
