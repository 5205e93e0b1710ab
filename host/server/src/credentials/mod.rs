//! Reads from a request what the gate needs: its key, its cookie, and the site that has caused it.

pub mod cookie;
mod key;
mod site;

pub use self::cookie::{Cookies, cookie};
pub(crate) use self::key::{PUSH_ROUTES, basic_challenge, has_key, is_push, route, sent_credentials};
pub use self::site::is_from_other_site;
