//! The axes along which a host grows with use.

/// What a host holds. One watch, `site`, is the subject of most features.
#[derive(Clone, Copy)]
pub(crate) struct Size {
    /// The sensors of `site`.
    pub(crate) sensors: usize,
    /// The readings of each of these sensors, five minutes apart.
    pub(crate) readings: usize,
    /// The edits of `site`.
    pub(crate) edits: usize,
    /// Further watches, with one sensor each.
    pub(crate) watches: usize,
    /// Open alarms, in watches of their own.
    pub(crate) alarms: usize,
    pub(crate) people: usize,
    /// Uploaded plugins.
    pub(crate) plugins: usize,
    /// Sites, with one watch each.
    pub(crate) sites: usize,
}

const SMALL: Size =
    Size { sensors: 10, readings: 288, edits: 1, watches: 1, alarms: 5, people: 1, plugins: 1, sites: 1 };

pub(crate) struct Axis {
    pub(crate) name: &'static str,
    pub(crate) usual: usize,
    /// Returns the host that has this number along the axis.
    pub(crate) size: fn(usize) -> Size,
}

pub(crate) const AXES: [Axis; 8] = [
    Axis { name: "sensors", usual: 100, size: |sensors| Size { sensors, ..SMALL } },
    Axis { name: "watches", usual: 500, size: |watches| Size { watches, ..SMALL } },
    Axis { name: "readings", usual: 30 * 288, size: |readings| Size { readings, ..SMALL } },
    Axis { name: "edits", usual: 20, size: |edits| Size { edits, sensors: 200, ..SMALL } },
    Axis { name: "alarms", usual: 550, size: |alarms| Size { alarms, ..SMALL } },
    Axis { name: "people", usual: 100, size: |people| Size { people, ..SMALL } },
    Axis { name: "plugins", usual: 5, size: |plugins| Size { plugins, ..SMALL } },
    Axis { name: "sites", usual: 20, size: |sites| Size { sites, ..SMALL } },
];
