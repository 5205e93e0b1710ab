//! Turns drawings into the content of PDF pages, and embeds the glyphs that they use.

use std::collections::{BTreeMap, BTreeSet};

use pdf_writer::types::{CidFontType, FontFlags, LineCapStyle, LineJoinStyle, SystemInfo, UnicodeCmap};
use pdf_writer::writers::Resources;
use pdf_writer::{Chunk, Content, Filter, Name, Rect, Ref, Str};
use subsetter::GlyphRemapper;
use ttf_parser::GlyphId;

use super::deflated;
use crate::ReportError;
use crate::drawing::font::{Font, Run};
use crate::drawing::{Anchor, Drawing, Ink, Point, Shape, Text};

/// The PDF character collection `Adobe-Identity`, in which glyphs are addressed by their numbers in the
/// embedded font.
const IDENTITY: SystemInfo<'_> =
    SystemInfo { registry: Str(b"Adobe"), ordering: Str(b"Identity"), supplement: 0 };

/// Paints pages, and remembers which resources they need.
#[derive(Default)]
pub(super) struct Painter {
    /// The glyphs in use, keyed by font name.
    fonts: BTreeMap<&'static str, Subset>,
    /// The opacities in use, in percent.
    opacities: BTreeSet<u8>,
}

/// The glyphs of one font that the document uses.
struct Subset {
    font: &'static Font,
    numbers: GlyphRemapper,
    /// Maps each glyph number in the subset to its character, so that the text can be searched and copied.
    letters: BTreeMap<u16, char>,
}

impl Painter {
    /// The content stream of a page.
    pub(super) fn page(&mut self, page: &Drawing) -> Vec<u8> {
        let mut content = Content::new();
        // Flip the y axis, because it points down in a drawing and up in a PDF.
        content.transform([1.0, 0.0, 0.0, -1.0, 0.0, rounded(page.height)]);
        content.set_line_cap(LineCapStyle::RoundCap).set_line_join(LineJoinStyle::RoundJoin);
        for shape in &page.shapes {
            content.save_state();
            match shape {
                Shape::Lines(lines, pen) => {
                    let [red, green, blue] = rgb(pen.ink);
                    content.set_stroke_rgb(red, green, blue).set_line_width(rounded(pen.width));
                    if let Some((dash, space)) = pen.dash {
                        content.set_dash_pattern([rounded(dash), rounded(space)], 0.0);
                    }
                    path(&mut content, lines).stroke();
                }
                Shape::Areas(polygons, ink, opacity) => {
                    let ([red, green, blue], percent) = (rgb(*ink), (100.0 * opacity).round() as u8);
                    self.opacities.insert(percent);
                    content
                        .set_parameters(Name(opacity_name(percent).as_bytes()))
                        .set_fill_rgb(red, green, blue);
                    path(&mut content, polygons).fill_nonzero();
                }
                Shape::Text(text) => self.text(&mut content, text),
            }
            content.restore_state();
        }
        content.finish().into_vec()
    }

    fn text(&mut self, content: &mut Content, Text { at, anchor, angle, style, text }: &Text) {
        let mut along = match anchor {
            Anchor::Start => 0.0,
            Anchor::Middle => -style.width(text) / 2.0,
            Anchor::End => -style.width(text),
        };
        let (sin, cos) = angle.to_radians().sin_cos();
        let [red, green, blue] = rgb(style.ink);
        content.set_fill_rgb(red, green, blue).begin_text();
        for Run { font, glyphs } in style.weight.runs(text) {
            let new = || Subset { font, numbers: GlyphRemapper::new(), letters: BTreeMap::new() };
            let subset = self.fonts.entry(&font.name).or_insert_with(new);
            content.set_font(Name(font.name.as_bytes()), rounded(style.size));
            // A viewer advances by each glyph's own width, so only glyphs with a different advance or offset
            // need an explicit position.
            for part in glyphs.chunk_by(|a, b| a.offset == b.offset && a.advance == font.advance(a.id)) {
                let (x, y) = (along + style.size * part[0].offset.0, style.size * part[0].offset.1);
                let mut encoded = Vec::with_capacity(2 * part.len());
                for glyph in part {
                    let number = subset.numbers.remap(glyph.id.0);
                    subset.letters.entry(number).or_insert(glyph.letter);
                    encoded.extend(number.to_be_bytes());
                    along += style.size * glyph.advance;
                }
                let place = (at.0 + x * cos - y * sin, at.1 - x * sin - y * cos);
                content
                    .set_text_matrix([cos, -sin, -sin, -cos, place.0, place.1].map(rounded))
                    .show(Str(&encoded));
            }
        }
        content.end_text();
    }

    /// Writes the fonts, and writes the resources that all pages share as the object `id`.
    pub(super) fn finish(self, pdf: &mut Chunk, id: Ref, next: &mut Ref) -> Result<(), ReportError> {
        let mut fonts = Vec::new();
        for (name, subset) in &self.fonts {
            fonts.push((Name(name.as_bytes()), subset.embed(pdf, next)?));
        }
        let mut resources = pdf.indirect(id).start::<Resources<'_>>();
        resources.fonts().pairs(fonts);
        let mut states = resources.ext_g_states();
        for percent in self.opacities {
            let mut state = states.insert(Name(opacity_name(percent).as_bytes())).dict();
            state.pair(Name(b"ca"), f32::from(percent) / 100.0);
        }
        Ok(())
    }
}

impl Subset {
    fn embed(&self, pdf: &mut Chunk, next: &mut Ref) -> Result<Ref, ReportError> {
        let [font, glyphs, descriptor, to_unicode, file] = [(); 5].map(|()| next.bump());
        let name = format!("{}+{}", self.tag(), self.font.name);
        let name = Name(name.as_bytes());
        pdf.type0_font(font)
            .base_font(name)
            .encoding_predefined(Name(b"Identity-H"))
            .descendant_font(glyphs)
            .to_unicode(to_unicode);
        let widths =
            self.numbers.remapped_gids().map(|glyph| rounded(1000.0 * self.font.advance(GlyphId(glyph))));
        let face: &ttf_parser::Face<'_> = &self.font.face;
        let is_true_type = face.tables().glyf.is_some();
        {
            let mut font = pdf.cid_font(glyphs);
            font.subtype(if is_true_type { CidFontType::Type2 } else { CidFontType::Type0 });
            font.base_font(name).system_info(IDENTITY).font_descriptor(descriptor);
            if is_true_type {
                font.cid_to_gid_map_predefined(Name(b"Identity"));
            }
            font.widths().consecutive(0, widths);
        }
        let scaled = |units: i16| 1000.0 * f32::from(units) / f32::from(face.units_per_em());
        let bounds = face.global_bounding_box();
        pdf.font_descriptor(descriptor)
            .name(name)
            .flags(FontFlags::SYMBOLIC)
            .bbox(Rect::new(
                scaled(bounds.x_min),
                scaled(bounds.y_min),
                scaled(bounds.x_max),
                scaled(bounds.y_max),
            ))
            .italic_angle(0.0)
            .ascent(scaled(face.ascender()))
            .descent(scaled(face.descender()))
            .cap_height(scaled(face.capital_height().unwrap_or(face.ascender())))
            // PDF requires this entry, but viewers use it only to choose a substitute for a font that is not
            // embedded.
            .stem_v(f32::from(face.weight().to_number()) / 4.0)
            .pair(Name(if is_true_type { b"FontFile2" } else { b"FontFile3" }), file);
        let mut map = UnicodeCmap::new(Name(b"Custom"), IDENTITY);
        self.letters.iter().for_each(|(number, letter)| map.pair(*number, *letter));
        pdf.stream(to_unicode, &deflated(&map.finish())?).filter(Filter::FlateDecode);
        let subset = subsetter::subset(self.font.file, self.font.index, &self.numbers)
            .map_err(|error| ReportError::Pdf(error.to_string()))?;
        let packed = deflated(&subset)?;
        let mut stream = pdf.stream(file, &packed);
        stream.filter(Filter::FlateDecode);
        match is_true_type {
            true => stream.pair(Name(b"Length1"), subset.len() as i32),
            false => stream.pair(Name(b"Subtype"), Name(b"OpenType")),
        };
        Ok(font)
    }

    /// Returns six capital letters that distinguish this subset from others, for programs that merge PDF
    /// files.
    fn tag(&self) -> String {
        let digest = inquisitor_manifest::digest(self.letters.values().collect::<String>().as_bytes());
        digest.bytes().take(6).map(|digit| char::from(b'A' + digit % 26)).collect()
    }
}

fn path<'c>(content: &'c mut Content, parts: &[Vec<Point>]) -> &'c mut Content {
    // Round to a tenth of a point, which is finer than a printer's dot. The lines of charts make up much of a
    // file's size.
    let rounded = |value: f64| rounded((10.0 * value).round() / 10.0);
    for part in parts {
        let Some((x, y)) = part.first() else { continue };
        content.move_to(rounded(*x), rounded(*y));
        // A single point is drawn as a line of zero length, which appears as a dot.
        for (x, y) in &part[usize::from(part.len() > 1)..] {
            content.line_to(rounded(*x), rounded(*y));
        }
    }
    content
}

fn opacity_name(percent: u8) -> String {
    format!("Opacity{percent}")
}

fn rgb(ink: Ink) -> [f32; 3] {
    let [_, red, green, blue] = ink.colors().0.to_be_bytes();
    [red, green, blue].map(|part| rounded(f64::from(part) / 255.0))
}

/// Rounds a number to three decimal places, because more digits would only make the file larger. A number
/// that is not finite becomes 0, because a PDF cannot represent it.
pub(super) fn rounded(value: f64) -> f32 {
    if value.is_finite() { ((1000.0 * value.clamp(-1e5, 1e5)).round() / 1000.0) as f32 } else { 0.0 }
}
