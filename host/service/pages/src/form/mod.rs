//! Forms: their fields, the values that browsers send, and the page that consists of one form.

mod field;
mod page;
mod values;

pub(super) use self::field::{Field, Group, Kind, Preset};
pub(super) use self::page::FormPage;
pub(super) use self::values::{Form, own_path};
