//! Reads the XML of a device as JSON, so that JSON Pointers can address its values.
//!
//! An element is a member of its parent, and elements with the same name form a list. An element with nothing but text is
//! that text. Otherwise, its attributes are `@NAME` and its text is `#text`. Prefixes of namespaces are dropped. No entity
//! that a document defines is expanded.
//!
//! Used by the host's forms and by the plugin `json`, so it depends on neither.

use std::borrow::Cow;
use std::fmt;

use quick_xml::Reader;
use quick_xml::escape::{resolve_predefined_entity, unescape_with};
use quick_xml::events::{BytesStart, Event};
use serde_json::{Map, Value};

/// The header `Accept` of a client that reads both JSON and XML.
pub const ACCEPT: &str = "application/json, application/xml;q=0.9, */*;q=0.1";
/// The member with the text of an element that also has attributes or children.
const TEXT: &str = "#text";
/// Values are dropped and searched by recursion, so their depth is limited.
const MAX_DEPTH: usize = 50;

/// Why an answer is no document. Its text continues a sentence such as "the answer …".
#[derive(Debug, PartialEq, Eq)]
pub enum Error {
    /// An element is still open at the end.
    EndsEarly,
    /// The root is `html`.
    WebPage,
    /// The answer breaks a rule of XML.
    Malformed(String),
}

impl fmt::Display for Error {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::EndsEarly => write!(formatter, "breaks off within its XML"),
            Self::WebPage => {
                write!(formatter, "is a web page; look for an address such as /values.xml or /status.json")
            }
            Self::Malformed(why) => write!(formatter, "is not well-formed XML: {why}"),
        }
    }
}

impl std::error::Error for Error {}

/// Returns whether a body is meant as XML. Small servers often state a wrong media type.
pub fn is_xml(body: &[u8]) -> bool {
    body.strip_prefix(b"\xef\xbb\xbf").unwrap_or(body).trim_ascii_start().starts_with(b"<")
}

#[derive(Default)]
struct Element {
    name: String,
    members: Map<String, Value>,
    text: String,
}

impl Element {
    fn begin(tag: &BytesStart<'_>) -> Result<Self, Error> {
        let mut element = Self { name: tag.local_name().as_ref().to_owned(), ..Self::default() };
        for attribute in tag.html_attributes() {
            let attribute = attribute.map_err(malformed)?;
            if attribute.key.as_namespace_binding().is_none() {
                let value =
                    unescape_with(&attribute.value, entity).unwrap_or(Cow::Borrowed(&attribute.value));
                let mut name = format!("@{}", attribute.key.local_name().as_ref());
                if element.members.contains_key(&name) {
                    name = format!("@{}", attribute.key.as_ref());
                }
                element.members.insert(name, value.into());
            }
        }
        Ok(element)
    }

    fn add(&mut self, mut child: Self) {
        // The digits on both sides of a child are not one number.
        self.text.push(' ');
        let text = child.text.trim();
        let value = match (child.members.is_empty(), text.is_empty()) {
            (true, true) => Value::Null,
            (true, false) => text.into(),
            (false, true) => child.members.into(),
            (false, false) => {
                child.members.insert(TEXT.to_owned(), text.into());
                child.members.into()
            }
        };
        match self.members.get_mut(&child.name) {
            None => drop(self.members.insert(child.name, value)),
            Some(Value::Array(list)) => list.push(value),
            Some(first) => *first = Value::Array(vec![first.take(), value]),
        }
    }
}

/// Returns the text of an entity of XML, or of the one that thermometers borrow from HTML.
fn entity(name: &str) -> Option<&'static str> {
    if name == "deg" { Some("°") } else { resolve_predefined_entity(name) }
}

fn malformed(why: impl fmt::Display) -> Error {
    Error::Malformed(why.to_string())
}

/// Converts a document. Bytes that are not UTF-8 are read as Latin-1, in which many devices write `°`.
///
/// # Errors
/// If the body is no whole document.
pub fn to_json(body: &[u8]) -> Result<Value, Error> {
    let text = match std::str::from_utf8(body) {
        Ok(text) => Cow::Borrowed(text),
        Err(_) => Cow::Owned(body.iter().copied().map(char::from).collect()),
    };
    let mut reader = Reader::from_str(text.trim_start_matches('\u{feff}'));
    reader.config_mut().expand_empty_elements = true;
    reader.config_mut().allow_dangling_amp = true;
    let mut parents: Vec<Element> = Vec::new();
    let mut present = Element::default();
    loop {
        let event = reader.read_event().map_err(|error| match error {
            quick_xml::Error::Syntax(_) => Error::EndsEarly,
            other => malformed(format!("{other}, at byte {}", reader.error_position())),
        })?;
        match event {
            Event::Start(_) if parents.len() == MAX_DEPTH => {
                return Err(malformed(format!("it is nested more than {MAX_DEPTH} deep")));
            }
            Event::Start(tag)
                if parents.is_empty() && tag.local_name().as_ref().eq_ignore_ascii_case("html") =>
            {
                return Err(Error::WebPage);
            }
            Event::Start(tag) => parents.push(std::mem::replace(&mut present, Element::begin(&tag)?)),
            Event::End(_) => {
                let parent = parents.pop().ok_or_else(|| malformed("it has an end tag too many"))?;
                let child = std::mem::replace(&mut present, parent);
                present.add(child);
            }
            Event::Text(text) => present.text += text.as_ref(),
            Event::CData(text) => present.text += text.as_ref(),
            Event::GeneralRef(name) => match (name.resolve_char_ref(), entity(name.as_ref())) {
                (Ok(Some(character)), _) => present.text.push(character),
                (_, Some(text)) => present.text += text,
                _ => present.text += &format!("&{};", name.as_ref()),
            },
            Event::Eof if parents.is_empty() && !present.members.is_empty() => {
                return Ok(present.members.into());
            }
            Event::Eof => return Err(Error::EndsEarly),
            Event::Comment(_) | Event::Decl(_) | Event::PI(_) | Event::DocType(_) | Event::Empty(_) => {}
        }
    }
}

/// Makes a list of each single element that `pointer` treats as one. XML does not show that an element may repeat, and
/// a device with several probes may have only one left.
pub fn fit_lists(document: &mut Value, pointer: &str) {
    let Some(rest) = pointer.strip_prefix('/') else { return };
    let (part, rest) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
    // No name in XML begins like this.
    if !part.starts_with(|first: char| first == '*' || first.is_ascii_digit()) {
        if let Some(member) = document.get_mut(part) {
            fit_lists(member, rest);
        }
        return;
    }
    if !document.is_array() {
        *document = Value::Array(vec![document.take()]);
    }
    for entry in document.as_array_mut().into_iter().flatten() {
        fit_lists(entry, rest);
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn elements_attributes_and_lists_have_pointers() {
        let body = b"<?xml version='1.0' encoding='iso-8859-1'?><!-- probes -->
            <val:Root xmlns:val='urn:x'><Name>R&amp;D &#49; & <![CDATA[<lab>]]></Name>
              <Entry id='1' unit='\xb0C'>5.5</Entry><Entry id=2><Value/></Entry></val:Root>";
        let entries = json!([{ "@id": "1", "@unit": "°C", "#text": "5.5" }, { "@id": "2", "Value": null }]);
        assert!(is_xml(body));
        assert_eq!(to_json(body).unwrap(), json!({ "Root": { "Name": "R&D 1 & <lab>", "Entry": entries } }));
    }

    #[test]
    fn no_entity_of_the_document_is_expanded() {
        let body = br#"<!DOCTYPE t [<!ENTITY a "5"><!ENTITY b SYSTEM "secret.txt">]><t u="&a;">&a;&b;</t>"#;
        assert_eq!(to_json(body).unwrap(), json!({ "t": { "@u": "&a;", "#text": "&a;&b;" } }));
    }

    #[test]
    fn a_part_of_a_document_is_none() {
        let whole = b"<values><t unit='C'>12.5</t></values>";
        for length in 1..whole.len() {
            assert_eq!(to_json(&whole[..length]), Err(Error::EndsEarly), "{length}");
        }
        assert_eq!(to_json(b"<!DOCTYPE html><html><br></html>"), Err(Error::WebPage));
        assert!(matches!(to_json(b"<a><b></a>"), Err(Error::Malformed(_))));
        assert!(matches!(to_json("<a>".repeat(10_000).as_bytes()), Err(Error::Malformed(_))));
    }

    #[test]
    fn a_single_element_is_a_list_if_a_pointer_says_so() {
        let mut document = to_json(b"<all><probe><t>5</t></probe></all>").unwrap();
        fit_lists(&mut document, "/all/probe/*/t");
        assert_eq!(document.pointer("/all/probe/0/t"), Some(&json!("5")));
    }
}
