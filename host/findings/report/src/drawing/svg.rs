//! Writes a drawing as SVG. Texts are escaped.

use std::fmt::{self, Write as _};

use super::font::Weight;
use super::{Anchor, Drawing, Ink, Point, Shape, Text};
use crate::text::escape_html;

/// The number of pixels per drawing unit when the SVG is displayed on its own.
const ZOOM: f64 = 4.0 / 3.0;

impl Drawing {
    /// Returns the drawing as an SVG document. `title` is the text for screen readers.
    pub(crate) fn svg(&self, title: &str) -> String {
        let mut svg = String::new();
        // Writing to a string cannot fail.
        let _ = self.write_svg(title, &mut svg);
        svg
    }

    fn write_svg(&self, title: &str, svg: &mut String) -> fmt::Result {
        let Self { width, height, .. } = self;
        writeln!(
            svg,
            "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {width:.0} {height:.0}\" width=\"{:.0}\" height=\"{:.0}\" role=\"img\" \
             font-family=\"Roboto,Helvetica,Arial,sans-serif\" stroke-linecap=\"round\" stroke-linejoin=\"round\">",
            ZOOM * width,
            ZOOM * height
        )?;
        writeln!(svg, "<title>{}</title>\n<style>{}</style>", escape_html(title), style())?;
        writeln!(
            svg,
            "<rect width=\"100%\" height=\"100%\" class=\"{}\" fill=\"currentColor\"/>",
            class(Ink::Paper)
        )?;
        for shape in &self.shapes {
            match shape {
                Shape::Lines(lines, pen) => {
                    write!(svg, "<path class=\"{}\" fill=\"none\" stroke=\"currentColor\"", class(pen.ink))?;
                    write!(svg, " stroke-width=\"{}\"", pen.width)?;
                    if let Some((dash, space)) = pen.dash {
                        write!(svg, " stroke-dasharray=\"{dash} {space}\"")?;
                    }
                    path(svg, lines)?;
                }
                Shape::Areas(polygons, ink, opacity) => {
                    write!(
                        svg,
                        "<path class=\"{}\" fill=\"currentColor\" fill-opacity=\"{opacity}\"",
                        class(*ink)
                    )?;
                    path(svg, polygons)?;
                }
                Shape::Text(one) => text(svg, one)?,
            }
        }
        writeln!(svg, "</svg>")
    }
}

/// Writes the points of a `path` element as its `d` attribute, and closes the element.
fn path(svg: &mut String, parts: &[Vec<Point>]) -> fmt::Result {
    svg.push_str(" d=\"");
    for part in parts {
        for (position, (x, y)) in part.iter().enumerate() {
            write!(svg, "{}{x:.1},{y:.1}", if position == 0 { 'M' } else { ' ' })?;
        }
        if part.len() == 1 {
            svg.push_str("h0");
        }
    }
    writeln!(svg, "\"/>")
}

fn text(svg: &mut String, Text { at: (x, y), anchor, angle, style, text }: &Text) -> fmt::Result {
    write!(svg, "<text x=\"{x:.1}\" y=\"{y:.1}\" class=\"{}\" fill=\"currentColor\"", class(style.ink))?;
    write!(svg, " font-size=\"{}\"", style.size)?;
    if style.weight == Weight::Bold {
        svg.push_str(" font-weight=\"bold\"");
    }
    svg.push_str(match anchor {
        Anchor::Start => "",
        Anchor::Middle => " text-anchor=\"middle\"",
        Anchor::End => " text-anchor=\"end\"",
    });
    if *angle != 0.0 {
        write!(svg, " transform=\"rotate({} {x:.1} {y:.1})\"", -angle)?;
    }
    writeln!(svg, ">{}</text>", escape_html(text))
}

fn class(ink: Ink) -> String {
    match ink {
        Ink::Series(position) => format!("ink-{}", position % Ink::SERIES),
        named => format!("ink-{named:?}").to_lowercase(),
    }
}

fn style() -> String {
    let named = [Ink::Text, Ink::Muted, Ink::Quiet, Ink::Grid, Ink::Paper, Ink::Good, Ink::Open, Ink::Bad];
    let rules = |color: fn(Ink) -> u32| {
        let inks = named.into_iter().chain((0..Ink::SERIES).map(Ink::Series));
        inks.map(|ink| format!(".{}{{color:#{:06x}}}", class(ink), color(ink))).collect::<String>()
    };
    format!(
        "{}@media screen and (prefers-color-scheme:dark){{{}}}",
        rules(|ink| ink.colors().0),
        rules(|ink| ink.colors().1)
    )
}
