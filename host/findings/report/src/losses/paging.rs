//! Explains why pages of an API response may be missing. The advice is for manifest authors, because only a
//! manifest can use an API as a source.

use inquisitor_model::cause::{Excerpt, PagingProblem};

use super::words::Words;

const ALL_AT_ONCE: &str = "request all rows at once";
const ONE_PAGE: &str = "write `next: false` to read only the first page";

pub(super) fn problem(problem: &PagingProblem) -> Words {
    let usual = |fact: String| Words::advised(fact, format!("{ALL_AT_ONCE}, or {ONE_PAGE}"));
    match problem {
        PagingProblem::TooFewRows { sign, announced, read } => {
            usual(format!("{} announces {announced} rows, and the host read {read}", named(sign)))
        }
        PagingProblem::TooFewPages { sign, announced, read } => {
            usual(format!("{} announces {announced} pages, and the host read {read}", named(sign)))
        }
        PagingProblem::Unreachable { sign } => {
            usual(format!("{} announces another page, which the host cannot request", named(sign)))
        }
        PagingProblem::NotFollowed { sign, is_address, next } => {
            not_followed(sign, *is_address, next.as_deref())
        }
        PagingProblem::NoNext { next, similar } => {
            let mut fact = format!("the answer has nothing at `{next}`, which `next` names");
            if !similar.is_empty() {
                fact += &format!(" (similar members: `{}`)", similar.join("`, `"));
            }
            Words::advised(fact, format!("correct `next`, or {ONE_PAGE}"))
        }
        PagingProblem::NextIsNoAddress => usual("the member that `next` names is no address".to_owned()),
        PagingProblem::WrongAddress { address, message } => {
            Words::fact(format!("the next page `{address}`: {message}"))
        }
        PagingProblem::OtherScheme { address, scheme } => {
            Words::fact(format!("the next page `{address}` is not reached over {scheme}, as this one"))
        }
        PagingProblem::TokenIgnored { header } => usual(format!(
            "the header `{header}` announces another page, and the server ignores the host's request for it"
        )),
        PagingProblem::Loop => usual("the answer leads back to a page that the host has read".to_owned()),
        PagingProblem::EmptyPages { count } => {
            usual(format!("the answer announces another page after {count} empty ones"))
        }
        PagingProblem::TooManyPages { max_pages } => Words::advised(
            format!("there are more than {max_pages} pages"),
            "request fewer rows, or larger pages",
        ),
        PagingProblem::CannotJoin => Words::advised(
            "there is a next page, but the host can join only pages of text, and none in UTF-16",
            format!("request JSON or CSV, or {ONE_PAGE}"),
        ),
        PagingProblem::Partial { message } => usual(format!("the answer may be partial, and {message}")),
        PagingProblem::DamagedJson { page, message } => {
            Words::fact(format!("{page}: the JSON is damaged, so rows or pages may be missing: {message}"))
        }
    }
}

fn not_followed(sign: &str, is_address: bool, next: Option<&str>) -> Words {
    let fact = match next {
        None => format!("the answer announces another page at `{sign}`"),
        Some(next) => format!("the answer has nothing at `{next}`, which `next` names, but it has `{sign}`"),
    };
    let advice = if is_address {
        format!("write `next: {}` to follow it", as_yaml(sign))
    } else {
        format!("the host can follow only the address of a page, so {ALL_AT_ONCE}")
    };
    Words::advised(fact, format!("{advice}, or {ONE_PAGE}"))
}

fn as_yaml(pointer: &str) -> String {
    let is_plain = pointer.chars().all(|letter| letter.is_ascii_alphanumeric() || "/_-.@~".contains(letter));
    if is_plain { pointer.to_owned() } else { Excerpt::of(pointer).to_string() }
}

fn named(sign: &str) -> String {
    if sign.starts_with('/') { format!("the member `{sign}`") } else { format!("the header `{sign}`") }
}
