//! The link from a site to its centre. `docs/design/sites.md` gives the reasons.
//!
//! The [`SiteLog`] has the blocks of all watches of a site, and cuts the pieces that the centre lacks. Its `clock` gives each
//! round its time at the centre. A [`Connection`] sends the messages of the [`protocol`], with the key in the site's
//! [`Membership`].

mod clock;
mod connection;
mod error;
mod format_12;
mod grant;
mod log;
mod membership;
pub mod protocol;
mod rounds;

pub use self::connection::{Connection, LinkError};
pub use self::error::LogError;
pub use self::format_12::convert_outbox;
pub use self::grant::Grant;
pub use self::log::{Backlog, Sealer, SiteLog};
pub use self::membership::{Invitation, Membership, write_whole};
