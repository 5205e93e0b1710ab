//! Lines, areas and texts on a plane. Charts and the pages of a PDF are drawings, so a chart is the same in SVG and in PDF.

mod face;
pub(crate) mod font;
mod installed;
mod svg;

use self::font::Weight;
use crate::text::printable;

/// A position, as distances to the right of and below the top left corner.
pub(crate) type Point = (f64, f64);

/// Shapes in the order in which they are painted.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Drawing {
    pub(crate) width: f64,
    pub(crate) height: f64,
    pub(crate) shapes: Vec<Shape>,
}

#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Shape {
    /// Lines with round ends. A line with a single point is drawn as a dot.
    Lines(Vec<Vec<Point>>, Pen),
    /// Polygons that are filled together, with their colour and opacity.
    Areas(Vec<Vec<Point>>, Ink, f64),
    Text(Text),
}

/// One line of printable text.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Text {
    /// The position of the text, as a point on its baseline.
    pub(crate) at: Point,
    pub(crate) anchor: Anchor,
    /// The rotation in degrees, counterclockwise around `at`.
    pub(crate) angle: f64,
    pub(crate) style: Style,
    pub(crate) text: String,
}

/// The horizontal alignment of a text relative to its position.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Anchor {
    Start,
    Middle,
    End,
}

/// A colour, named for its meaning.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Ink {
    Text,
    Muted,
    /// The colour of data series that need no attention.
    Quiet,
    Grid,
    Paper,
    Good,
    Open,
    Bad,
    /// The colour of the data series with this index.
    Series(usize),
}

/// Colours that remain distinct with any colour vision deficiency (after Okabe and Ito), for light and dark
/// backgrounds. Red is reserved for the limits.
const SERIES: [(u32, u32); 6] = [
    (0x0072b2, 0x58a6ff),
    (0xe69f00, 0xf0b429),
    (0x009e73, 0x2fc79b),
    (0x8e5bb5, 0xc49aed),
    (0x56b4e9, 0xa5dcf8),
    (0x6b4f2a, 0xc9a87c),
];

impl Ink {
    /// The number of distinct colours for data series.
    pub(crate) const SERIES: usize = SERIES.len();

    /// Returns the ink of the series at `position`. The series without a colour of their own are grey.
    pub(crate) fn of_series(position: usize) -> Self {
        if position < Self::SERIES { Self::Series(position) } else { Self::Quiet }
    }

    /// Returns the colour as 0xRRGGBB, first for a light background and then for a dark one.
    pub(crate) fn colors(self) -> (u32, u32) {
        match self {
            Self::Text => (0x1f2328, 0xe6edf3),
            Self::Muted => (0x59636e, 0x9ea7b3),
            Self::Quiet => (0xaab2bb, 0x5d6670),
            Self::Grid => (0xe1e5e9, 0x2c323a),
            Self::Paper => (0xffffff, 0x15181c),
            Self::Good => (0x1a7f37, 0x4ac26b),
            Self::Open => (0x9a6700, 0xd4a72c),
            Self::Bad => (0xb42318, 0xff8379),
            Self::Series(position) => SERIES[position % SERIES.len()],
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Pen {
    pub(crate) ink: Ink,
    pub(crate) width: f64,
    /// Lengths of a dash and of the space after it.
    pub(crate) dash: Option<(f64, f64)>,
}

impl Pen {
    pub(crate) const fn new(ink: Ink, width: f64) -> Self {
        Self { ink, width, dash: None }
    }

    pub(crate) const fn dashed(self, dash: f64, space: f64) -> Self {
        Self { dash: Some((dash, space)), ..self }
    }
}

/// The size, weight and colour of text.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Style {
    pub(crate) size: f64,
    pub(crate) weight: Weight,
    pub(crate) ink: Ink,
}

impl Style {
    pub(crate) const fn new(size: f64, ink: Ink) -> Self {
        Self { size, weight: Weight::Regular, ink }
    }

    pub(crate) const fn bold(self) -> Self {
        Self { weight: Weight::Bold, ..self }
    }

    pub(crate) const fn with_ink(self, ink: Ink) -> Self {
        Self { ink, ..self }
    }

    pub(crate) fn width(self, text: &str) -> f64 {
        self.size * self.weight.width(text)
    }

    /// Shortens a text to fit into `width` by replacing its middle with an ellipsis. The end is kept because
    /// names often differ only there.
    pub(crate) fn fitted(self, text: &str, width: f64) -> String {
        if self.width(text) <= width {
            return text.to_owned();
        }
        let half = |letters: &mut dyn Iterator<Item = char>| {
            let mut left = (width - self.width("…")) / 2.0;
            let fits = |letter: &char| {
                left -= self.width(letter.encode_utf8(&mut [0; 4]));
                left >= 0.0
            };
            letters.take_while(fits).collect::<Vec<char>>()
        };
        let end = half(&mut text.chars().rev()).into_iter().rev();
        half(&mut text.chars()).into_iter().chain(['…']).chain(end).collect()
    }
}

/// The corners of a rectangle.
pub(crate) fn rectangle((left, top): Point, (right, bottom): Point) -> Vec<Point> {
    vec![(left, top), (right, top), (right, bottom), (left, bottom)]
}

impl Drawing {
    pub(crate) fn new(width: f64, height: f64) -> Self {
        Self { width, height, shapes: Vec::new() }
    }

    pub(crate) fn lines(&mut self, lines: Vec<Vec<Point>>, pen: Pen) {
        if !lines.is_empty() {
            self.shapes.push(Shape::Lines(lines, pen));
        }
    }

    pub(crate) fn line(&mut self, from: Point, to: Point, pen: Pen) {
        self.lines(vec![vec![from, to]], pen);
    }

    pub(crate) fn dots(&mut self, points: impl IntoIterator<Item = Point>, diameter: f64, ink: Ink) {
        self.lines(points.into_iter().map(|point| vec![point]).collect(), Pen::new(ink, diameter));
    }

    pub(crate) fn rings(&mut self, points: &[Point], diameter: f64, ink: Ink) {
        self.dots(points.iter().copied(), diameter, ink);
        self.dots(points.iter().copied(), diameter - 3.5, Ink::Paper);
    }

    pub(crate) fn areas(&mut self, polygons: Vec<Vec<Point>>, ink: Ink, opacity: f64) {
        if !polygons.is_empty() {
            self.shapes.push(Shape::Areas(polygons, ink, opacity));
        }
    }

    pub(crate) fn area(&mut self, top_left: Point, bottom_right: Point, ink: Ink, opacity: f64) {
        self.areas(vec![rectangle(top_left, bottom_right)], ink, opacity);
    }

    /// Covers a rectangle with diagonal lines. All rectangles use the same grid, so their lines align.
    pub(crate) fn hatch(&mut self, (left, top): Point, (right, bottom): Point) {
        const SPACING: f64 = 7.0;
        self.area((left, top), (right, bottom), Ink::Muted, 0.1);
        // The lines run at 45°, so each line is identified by the sum x + y of any of its points.
        let first = ((left + top) / SPACING).ceil() * SPACING;
        let sums = (0..).map(|line: u32| first + f64::from(line) * SPACING);
        let line = |sum: f64| [left.max(sum - bottom), right.min(sum - top)].map(|x| (x, sum - x)).to_vec();
        let lines = sums.take_while(|sum| *sum < right + bottom).map(line).collect();
        self.lines(lines, Pen::new(Ink::Quiet, 0.8));
    }

    pub(crate) fn text(&mut self, at: Point, anchor: Anchor, style: Style, text: &str) {
        self.turned_text(at, anchor, 0.0, style, text);
    }

    pub(crate) fn turned_text(&mut self, at: Point, anchor: Anchor, angle: f64, style: Style, text: &str) {
        if !text.is_empty() {
            self.shapes.push(Shape::Text(Text {
                at,
                anchor,
                angle,
                style,
                text: printable(text).into_owned(),
            }));
        }
    }

    /// Adds another drawing with its top left corner at `at`.
    pub(crate) fn place(&mut self, other: &Self, at: Point, scale: f64) {
        let point = |(x, y): &Point| (at.0 + scale * x, at.1 + scale * y);
        let all = |parts: &[Vec<Point>]| parts.iter().map(|part| part.iter().map(point).collect()).collect();
        self.shapes.extend(other.shapes.iter().map(|shape| match shape {
            Shape::Lines(lines, pen) => {
                let dash = pen.dash.map(|(dash, space)| (scale * dash, scale * space));
                Shape::Lines(all(lines), Pen { width: scale * pen.width, dash, ..*pen })
            }
            Shape::Areas(polygons, ink, opacity) => Shape::Areas(all(polygons), *ink, *opacity),
            Shape::Text(text) => Shape::Text(Text {
                at: point(&text.at),
                style: Style { size: scale * text.style.size, ..text.style },
                ..text.clone()
            }),
        }));
    }
}
