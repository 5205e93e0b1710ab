//! Tests that no text is interpreted as markup.

use proptest::prelude::*;
use pulldown_cmark::{Event, Options, Parser, Tag};

use super::{Block, Document, Table};
use crate::text::printable;

fn document(title: &str, blocks: Vec<Block>) -> Document {
    Document { kind: "Report", title: title.to_owned(), reference: String::new(), blocks }
}

fn table(text: &str) -> Block {
    Block::Table(Table { header: vec![(text.to_owned(), false)], rows: vec![vec![text.to_owned().into()]] })
}

/// Parses a Markdown document with all extensions except smart punctuation. Returns its text, and all
/// elements other than paragraphs, headings, lists and tables.
fn parsed(markdown: &str) -> (String, Vec<String>) {
    let mut text = String::new();
    let mut foreign = Vec::new();
    for event in Parser::new_ext(markdown, Options::all() - Options::ENABLE_SMART_PUNCTUATION) {
        match event {
            Event::Text(part) => text.push_str(&part),
            Event::Start(
                Tag::Paragraph
                | Tag::Heading { .. }
                | Tag::List(None)
                | Tag::Item
                | Tag::Table(_)
                | Tag::TableHead
                | Tag::TableRow
                | Tag::TableCell,
            )
            | Event::End(_) => {}
            other => foreign.push(format!("{other:?}")),
        }
    }
    (text, foreign)
}

const HOSTILE: &[&str] = &[
    "<script>alert(1)</script>",
    "[a](javascript:alert(1))",
    "![x](http://example.org/x.png)",
    "| a | b |",
    "# heading",
    "- item",
    "1. item",
    "12) item",
    "***",
    "---",
    "===",
    "`code` ~~gone~~ **bold** _slanted_ $x$ ^up^",
    "&lt;b&gt; &amp; \\* \\",
    "<http://example.org> www.example.org a@example.org",
    "> quote",
    "+ plus",
    "[^1]: note",
    "[x]: y",
    "a\n\nb",
    "    indented",
    "{#id .class}",
    "sensor_1_a",
    ": definition",
    "[ ] task",
    "\"quoted\" -- it's",
];

fn assert_plain(text: &str) {
    let blocks = [
        Block::Heading(2, text.to_owned()),
        Block::Paragraph(text.to_owned()),
        Block::List(vec![text.to_owned(), text.to_owned()]),
        table(text),
    ];
    for block in blocks {
        let markdown = document("Title", vec![block]).markdown();
        let (read, foreign) = parsed(&markdown);
        assert!(foreign.is_empty(), "{foreign:?} in {markdown}");
        let shown = printable(text);
        assert!(read.contains(shown.trim()), "{shown:?} is not in {read:?} of {markdown}");
    }
}

#[test]
fn hostile_texts_stay_texts_in_markdown() {
    HOSTILE.iter().for_each(|text| assert_plain(text));
}

#[test]
fn hostile_texts_stay_texts_in_html() {
    let page = |text: &str| {
        let pair = vec![(text.to_owned(), text.to_owned())];
        let blocks = vec![
            Block::Heading(2, text.to_owned()),
            Block::Paragraph(text.to_owned()),
            Block::Code(text.to_owned()),
            Block::Advice(pair.clone()),
            Block::Facts(pair),
            table(text),
        ];
        document(text, blocks).html()
    };
    let tags =
        |page: &str| page.split('<').filter(|tag| !tag.trim_start_matches('/').starts_with("span>")).count();
    for text in HOSTILE {
        assert_eq!(tags(&page(text)), tags(&page("plain")), "{text}");
    }
}

#[test]
fn code_cannot_be_left() {
    let markdown = document("Title", vec![Block::Code("```\n<b>\n\n    # x\n".to_owned())]).markdown();
    let starts = Parser::new(&markdown).filter(|event| matches!(event, Event::Start(_))).count();
    assert_eq!(starts, 2, "only the title and the code: {markdown}");
}

proptest! {
    #[test]
    fn any_text_stays_text(text in "[ -~äß\n]{1,30}") {
        prop_assume!(!printable(&text).trim().is_empty());
        assert_plain(&text);
    }

    #[test]
    fn marks_stay_text(text in "[-+*_`~#>|<!&=.:@()$^{}\\[\\]\\\\a1 \"']{1,12}") {
        prop_assume!(!printable(&text).trim().is_empty());
        assert_plain(&text);
    }
}
