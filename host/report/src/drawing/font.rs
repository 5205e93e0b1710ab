//! The font that PDF reports embed. Its widths also lay out SVG charts: Helvetica and Arial have almost the same.

use std::sync::LazyLock;

use ttf_parser::{Face, GlyphId};

/// How heavy the letters are.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Weight {
    Regular,
    Bold,
}

static FACES: LazyLock<[Face<'static>; 2]> = LazyLock::new(|| {
    Weight::ALL.map(|weight| Face::parse(weight.file(), 0).expect("the fonts in the binary are valid"))
});

impl Weight {
    pub(crate) const ALL: [Self; 2] = [Self::Regular, Self::Bold];

    /// The font's PostScript name.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Regular => "Roboto-Regular",
            Self::Bold => "Roboto-Bold",
        }
    }

    pub(crate) fn file(self) -> &'static [u8] {
        match self {
            Self::Regular => include_bytes!("../../fonts/Roboto-Regular.ttf"),
            Self::Bold => include_bytes!("../../fonts/Roboto-Bold.ttf"),
        }
    }

    pub(crate) fn face(self) -> &'static Face<'static> {
        &FACES[self as usize]
    }

    /// The character that is drawn for `letter`, and its glyph. A character that the font lacks becomes U+FFFD.
    pub(crate) fn glyph(self, letter: char) -> (char, GlyphId) {
        let similar = match letter {
            '✓' => '√',
            '✗' => '×',
            other => other,
        };
        let drawn = |letter: char| Some((letter, self.face().glyph_index(letter)?));
        drawn(similar).or_else(|| drawn(char::REPLACEMENT_CHARACTER)).unwrap_or((letter, GlyphId(0)))
    }

    /// The width of a glyph at size 1.
    pub(crate) fn advance(self, glyph: GlyphId) -> f64 {
        f64::from(self.face().glyph_hor_advance(glyph).unwrap_or(0)) / f64::from(self.face().units_per_em())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_font_has_the_signs_of_measurement_and_replaces_what_it_lacks() {
        for weight in Weight::ALL {
            for letter in "°±µΩΩτ√×∞≤≥−²³·…“”•ßőșЖї".chars() {
                assert_eq!(weight.glyph(letter).0, letter);
            }
            assert_eq!(weight.glyph('冷').0, char::REPLACEMENT_CHARACTER);
        }
    }
}
