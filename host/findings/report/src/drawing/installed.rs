//! The fonts installed on this machine. They are scanned the first time that a text contains a character that
//! the built-in font lacks.

use std::collections::HashMap;
use std::sync::{LazyLock, OnceLock};

use fontdb::{Database, FaceInfo, ID, Style, Weight};
use ttf_parser::{Face, Permissions};

use super::face::Font;

struct Installed {
    database: Database,
    /// The installed fonts, with regular styles and weights first. Each font is loaded on first use and then
    /// stays in memory.
    fonts: Vec<(ID, OnceLock<Option<Font>>)>,
    /// Maps each code point to the index in `fonts` of the first font that contains it.
    first_with: HashMap<u32, usize>,
}

static INSTALLED: LazyLock<Installed> = LazyLock::new(|| {
    let mut database = Database::new();
    database.load_system_fonts();
    let mut faces: Vec<&FaceInfo> =
        database.faces().filter(|face| !face.post_script_name.contains("LastResort")).collect();
    faces.sort_by_key(|face| {
        let name = &face.post_script_name;
        let boldness = face.weight.0.abs_diff(Weight::NORMAL.0);
        (
            face.style != Style::Normal,
            boldness,
            face.monospaced,
            !name.contains("Sans"),
            name.len(),
            name.clone(),
        )
    });
    let mut first_with = HashMap::new();
    for (position, face) in faces.iter().enumerate() {
        database.with_face_data(face.id, |file, index| {
            each_character(file, index, |code| _ = first_with.entry(code).or_insert(position));
        });
    }
    let fonts = faces.iter().map(|face| (face.id, OnceLock::new())).collect();
    Installed { database, fonts, first_with }
});

/// Calls `visit` with each code point of a font. Does nothing if the font has no outlines, is a colour font,
/// or may not be embedded.
fn each_character(file: &[u8], index: u32, mut visit: impl FnMut(u32)) {
    let Ok(face) = Face::parse(file, index) else { return };
    let tables = face.tables();
    let has_outlines = (tables.glyf.is_some() || tables.cff.is_some()) && tables.colr.is_none();
    if !has_outlines || face.permissions() == Some(Permissions::Restricted) {
        return;
    }
    for table in
        tables.cmap.into_iter().flat_map(|map| map.subtables).filter(ttf_parser::cmap::Subtable::is_unicode)
    {
        table.codepoints(|code| {
            if table.glyph_index(code).is_some_and(|glyph| glyph.0 != 0) {
                visit(code);
            }
        });
    }
}

/// Returns an installed font that contains `letter`, if there is one.
pub(super) fn with(letter: char) -> Option<&'static Font> {
    let Installed { database, fonts, first_with } = &*INSTALLED;
    let (id, font) = &fonts[*first_with.get(&u32::from(letter))?];
    let load = || {
        let name =
            database.face(*id)?.post_script_name.replace(|letter: char| !letter.is_ascii_alphanumeric(), "-");
        database.with_face_data(*id, |file, index| Font::new(&name, file.to_vec().leak(), index))?
    };
    font.get_or_init(load).as_ref()
}
