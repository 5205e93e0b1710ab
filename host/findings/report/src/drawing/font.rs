//! Converts text to glyphs. PDF reports embed the built-in font. Its widths are also used to lay out SVG
//! charts, because Helvetica and Arial have almost the same widths. An [`installed`] font supplies the
//! characters that the built-in font lacks.

use std::sync::LazyLock;

use unicode_bidi::{Level, ParagraphBidiInfo};

pub(crate) use super::face::Font;
use super::face::{Glyph, similar};
use super::installed;

/// How heavy the letters are.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Weight {
    Regular,
    Bold,
}

/// Glyphs of one font, from left to right.
pub(crate) struct Run {
    pub(crate) font: &'static Font,
    pub(crate) glyphs: Vec<Glyph>,
}

static BUILT_IN: LazyLock<[Font; 2]> = LazyLock::new(|| {
    let font = |name: &str, file| Font::new(name, file, 0).expect("the fonts in the binary are valid");
    [
        font("Roboto-Regular", include_bytes!("../../fonts/Roboto-Regular.ttf")),
        font("Roboto-Bold", include_bytes!("../../fonts/Roboto-Bold.ttf")),
    ]
});

impl Weight {
    fn font(self) -> &'static Font {
        &BUILT_IN[self as usize]
    }

    fn has(self, letter: char) -> bool {
        self.font().lookup(similar(letter)).is_some()
    }

    /// Returns whether the text has a character that no font provides.
    pub(crate) fn lacks_some(self, text: &str) -> bool {
        text.chars().any(|letter| !self.has(letter) && installed::with(letter).is_none())
    }

    /// The width of a text at size 1.
    pub(crate) fn width(self, text: &str) -> f64 {
        if text.chars().all(|letter| self.has(letter)) {
            return text.chars().map(|letter| self.font().glyph(letter).advance).sum();
        }
        self.runs(text).iter().flat_map(|run| &run.glyphs).map(|glyph| glyph.advance).sum()
    }

    /// Splits a line of text into runs of glyphs, in visual order from left to right.
    pub(crate) fn runs(self, text: &str) -> Vec<Run> {
        if text.is_empty() {
            return Vec::new();
        }
        let (levels, stretches) = ParagraphBidiInfo::new(text, Some(Level::ltr())).visual_runs(0..text.len());
        let mut runs = Vec::new();
        for stretch in stretches {
            let is_right_to_left = levels[stretch.start].is_rtl();
            let first = runs.len();
            let with_font =
                |letter: char| (letter, (!self.has(letter)).then(|| installed::with(letter)).flatten());
            let letters: Vec<(char, Option<&'static Font>)> = text[stretch].chars().map(with_font).collect();
            for part in letters.chunk_by(|a, b| a.1.map(std::ptr::from_ref) == b.1.map(std::ptr::from_ref)) {
                let letters = part.iter().map(|(letter, _)| *letter);
                let font = part[0].1.unwrap_or(self.font());
                let glyphs = match (part[0].1, is_right_to_left) {
                    (Some(_), _) => font.shaped(&letters.collect::<String>(), is_right_to_left),
                    (None, true) => letters.rev().map(|letter| font.glyph(letter)).collect(),
                    (None, false) => letters.map(|letter| font.glyph(letter)).collect(),
                };
                runs.push(Run { font, glyphs });
            }
            if is_right_to_left {
                runs[first..].reverse();
            }
        }
        runs
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn drawn(weight: Weight, text: &str) -> String {
        weight.runs(text).iter().flat_map(|run| &run.glyphs).map(|glyph| glyph.letter).collect()
    }

    #[test]
    fn the_font_has_the_signs_of_measurement_and_replaces_what_no_font_has() {
        for weight in [Weight::Regular, Weight::Bold] {
            assert!("°±µΩΩτ√×∞≤≥−²³·…“”•ßőșЖї".chars().all(|letter| weight.has(letter)));
            assert!(weight.lacks_some("a\u{378}"));
            assert_eq!(drawn(weight, "a\u{378}"), "a\u{fffd}");
        }
    }

    #[test]
    fn words_that_are_read_from_the_right_keep_their_order() {
        let expected =
            if Weight::Regular.lacks_some("אבג") { "a � 12 �� b" } else { "a ג 12 בא b" };
        assert_eq!(drawn(Weight::Regular, "a אב 12 ג b"), expected);
    }
}
