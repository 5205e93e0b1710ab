//! Extracts the data that the gate needs to authenticate a request: the key, the cookie, and the site that
//! caused the request.

pub mod cookie;
mod key;
mod site;

pub use self::cookie::{Cookies, cookie};
pub(crate) use self::key::{PUSH_ROUTES, basic_challenge, bearer, has_key, is_push, route, sent_credentials};
pub use self::site::is_from_other_site;
