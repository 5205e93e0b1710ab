//! Puts the blocks of a document on A4 pages.

use super::blocks::{self, SMALL, Strips};
use super::columns::WIDTH;
use crate::document::{Block, Document};
use crate::drawing::{Anchor, Drawing, Ink, Pen, Shape};

/// The width and height of an A4 page, in points.
const PAGE: (f64, f64) = (595.28, 841.89);
const LEFT: f64 = (PAGE.0 - WIDTH) / 2.0;
const TOP: f64 = 46.0;
const BOTTOM: f64 = PAGE.1 - 62.0;

/// An entry of the PDF outline, which viewers show beside the pages. It points to a heading.
pub(super) struct Bookmark<'a> {
    pub(super) title: &'a str,
    pub(super) page: usize,
    pub(super) top: f64,
}

pub(super) struct Pages<'a> {
    pub(super) pages: Vec<Drawing>,
    pub(super) bookmarks: Vec<Bookmark<'a>>,
    /// The vertical position of the next strip on the last page.
    top: f64,
}

impl<'a> Pages<'a> {
    pub(super) fn of(document: &'a Document) -> Self {
        let mut pages = Self { pages: Vec::new(), bookmarks: Vec::new(), top: TOP };
        pages.begin_page();
        let (warnings, body) = document.warnings_and_body();
        for warning in warnings {
            pages.add(&blocks::of(warning), None);
        }
        pages.add(&blocks::title(document), None);
        // A heading stays on the same page as the block after it, and signatures stay with the block before
        // them.
        let together =
            |a: &Block, b: &Block| matches!(a, Block::Heading(..)) || matches!(b, Block::Signatures(_));
        for group in body.chunk_by(together) {
            let all: Vec<Strips> = group.iter().map(blocks::of).collect();
            let before_last = all.iter().rev().skip(1).map(|one| one.margin + height(&one.strips));
            let last = all.last().map_or(0.0, |last| {
                last.margin + height(&last.header) + height(&last.strips[..last.strips.len().min(2)])
            });
            pages.make_room(before_last.sum::<f64>() + last);
            for (block, strips) in group.iter().zip(&all) {
                let title = if let Block::Heading(2, title) = block { Some(title.as_str()) } else { None };
                pages.add(strips, title);
            }
        }
        pages.add_footers(document);
        pages
    }

    fn begin_page(&mut self) {
        self.pages.push(Drawing::new(PAGE.0, PAGE.1));
        self.top = TOP;
    }

    /// Starts a new page if content of this `height` does not fit on the current page.
    fn make_room(&mut self, height: f64) {
        if self.top + height > BOTTOM && self.top > TOP {
            self.begin_page();
        }
    }

    fn add(&mut self, block: &Strips, title: Option<&'a str>) {
        if self.top > TOP {
            self.top += block.margin;
        }
        self.bookmarks.extend(title.map(|title| Bookmark {
            title,
            page: self.pages.len() - 1,
            top: self.top,
        }));
        for (position, strip) in block.strips.iter().enumerate() {
            self.make_room(strip.height + if position == 0 { height(&block.header) } else { 0.0 });
            if position == 0 || self.top == TOP {
                block.header.iter().for_each(|header| self.place(header));
            }
            self.place(strip);
        }
    }

    fn place(&mut self, strip: &Drawing) {
        if let Some(page) = self.pages.last_mut() {
            page.place(strip, (LEFT, self.top), 1.0);
        }
        self.top += strip.height;
    }

    fn add_footers(&mut self, document: &Document) {
        let (count, right, y) = (self.pages.len(), LEFT + WIDTH, BOTTOM + 26.0);
        let title = SMALL.fitted(&document.title, 0.85 * WIDTH - SMALL.width(&document.reference));
        for (number, page) in (1_usize..).zip(&mut self.pages) {
            page.line((LEFT, y - 12.0), (right, y - 12.0), Pen::new(Ink::Grid, 0.5));
            page.text((LEFT, y), Anchor::Start, SMALL, &format!("{title} · {}", document.reference));
            page.text((right, y), Anchor::End, SMALL, &format!("Page {number} of {count}"));
            if page.shapes.iter().any(lacks_letters) {
                let note = "\u{fffd} stands for a character that no installed font has. The attachments have the full names.";
                page.text((LEFT, y + 11.0), Anchor::Start, SMALL, note);
            }
        }
    }
}

fn height(strips: &[Drawing]) -> f64 {
    strips.iter().map(|strip| strip.height).sum()
}

fn lacks_letters(shape: &Shape) -> bool {
    let Shape::Text(text) = shape else { return false };
    text.style.weight.lacks_some(&text.text)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::document::Table;

    #[test]
    fn a_long_table_repeats_its_header_and_no_text_leaves_the_page() {
        let row =
            |number: usize| vec![format!("row-{number}").into(), "wide".repeat(number * number / 8).into()];
        let table = Table {
            header: vec![("Number".to_owned(), false), ("Text".to_owned(), true)],
            rows: (0..120).map(row).collect(),
        };
        let blocks = vec![Block::Heading(2, "Rows".to_owned()), Block::Table(table)];
        let document = Document { kind: "Report", title: "T".repeat(300), reference: String::new(), blocks };
        let Pages { pages, .. } = Pages::of(&document);
        assert!(pages.len() > 2);
        let mut rows = 0;
        for page in &pages {
            let texts = page
                .shapes
                .iter()
                .filter_map(|shape| if let Shape::Text(text) = shape { Some(text) } else { None });
            assert_eq!(texts.clone().filter(|text| text.text == "Number").count(), 1);
            for text in texts {
                let width = text.style.width(&text.text);
                let left = if text.anchor == Anchor::End { text.at.0 - width } else { text.at.0 };
                assert!(left > LEFT - 0.1 && left + width < LEFT + WIDTH + 0.1, "{text:?}");
                assert!(text.at.1 <= BOTTOM || text.style == SMALL, "{text:?}");
                rows += usize::from(text.text.starts_with("row-"));
            }
        }
        assert_eq!(rows, 120);
    }
}
