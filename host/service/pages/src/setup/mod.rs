//! The model behind the sensor forms. The forms keep no configuration of their own: each change is an edit of
//! an ordinary manifest, and goes through `admission`.

mod document;
mod watch;

pub(crate) use self::document::{Document, Readers, Sensor};
pub(crate) use self::watch::{Watch, save, submit, validate};
