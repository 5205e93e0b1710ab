//! One font file, and its glyphs.

use std::sync::OnceLock;

use rustybuzz::{Direction, Face, UnicodeBuffer};
use ttf_parser::GlyphId;

/// The characters below this code have their lookups cached. They are Latin-1, and nearly all of a report's text.
const CACHED_CHARACTERS: usize = 256;

pub(crate) struct Font {
    /// The font's PostScript name.
    pub(crate) name: String,
    pub(crate) file: &'static [u8],
    /// The font's index within a file that contains several fonts.
    pub(crate) index: u32,
    pub(crate) face: Face<'static>,
    /// The results of [`Font::lookup`], by character. A layout measures each letter several times.
    cache: Vec<OnceLock<Option<(GlyphId, f64)>>>,
}

/// A positioned glyph. Its lengths are for a font of size 1.
pub(crate) struct Glyph {
    pub(crate) id: GlyphId,
    /// The character that this glyph represents when the text is searched or copied.
    pub(crate) letter: char,
    pub(crate) advance: f64,
    /// The displacement to the right and upwards, as needed for an accent.
    pub(crate) offset: (f64, f64),
}

impl Font {
    pub(super) fn new(name: &str, file: &'static [u8], index: u32) -> Option<Self> {
        let face = Face::from_slice(file, index)?;
        Some(Self {
            name: name.to_owned(),
            file,
            index,
            face,
            cache: vec![OnceLock::new(); CACHED_CHARACTERS],
        })
    }

    /// Returns the glyph of a character and its width at size 1, if the font has the character.
    pub(super) fn lookup(&self, letter: char) -> Option<(GlyphId, f64)> {
        let read = || self.face.glyph_index(letter).map(|id| (id, self.advance(id)));
        match self.cache.get(letter as usize) {
            Some(cached) => *cached.get_or_init(read),
            None => read(),
        }
    }

    /// The width of a glyph at size 1.
    pub(crate) fn advance(&self, glyph: GlyphId) -> f64 {
        self.scaled(self.face.glyph_hor_advance(glyph).unwrap_or(0).into())
    }

    fn scaled(&self, units: i32) -> f64 {
        f64::from(units) / f64::from(self.face.units_per_em())
    }

    /// Returns the glyph for a single character, without text shaping. A character that the font lacks
    /// becomes U+FFFD.
    pub(super) fn glyph(&self, letter: char) -> Glyph {
        let drawn = |letter: char| Some((letter, self.lookup(letter)?));
        let (letter, (id, advance)) = drawn(similar(letter))
            .or_else(|| drawn(char::REPLACEMENT_CHARACTER))
            .unwrap_or_else(|| (letter, (GlyphId(0), self.advance(GlyphId(0)))));
        Glyph { id, letter, advance, offset: (0.0, 0.0) }
    }

    /// Shapes a text in a script whose letters may join or be reordered.
    pub(super) fn shaped(&self, text: &str, is_right_to_left: bool) -> Vec<Glyph> {
        let mut buffer = UnicodeBuffer::new();
        buffer.push_str(text);
        buffer.set_direction(if is_right_to_left { Direction::RightToLeft } else { Direction::LeftToRight });
        let shaped = rustybuzz::shape(&self.face, &[], buffer);
        let glyph = |(info, at): (&rustybuzz::GlyphInfo, &rustybuzz::GlyphPosition)| Glyph {
            id: GlyphId(u16::try_from(info.glyph_id).unwrap_or(0)),
            letter: text.get(info.cluster as usize..).and_then(|rest| rest.chars().next()).unwrap_or(' '),
            advance: self.scaled(at.x_advance),
            offset: (self.scaled(at.x_offset), self.scaled(at.y_offset)),
        };
        shaped.glyph_infos().iter().zip(shaped.glyph_positions()).map(glyph).collect()
    }
}

/// Replaces `✓` and `✗`, which the terminal summary uses, with similar characters that the built-in font has.
pub(super) fn similar(letter: char) -> char {
    match letter {
        '✓' => '√',
        '✗' => '×',
        other => other,
    }
}
