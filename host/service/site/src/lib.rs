//! The link from a site to its centre. `docs/design/sites.md` gives the reasons.
//!
//! The site's recorded [`Round`]s go into its [`Outbox`], which packs them into numbered deliveries. The `clock` of the
//! outbox gives each reading its time at the centre. A [`Connection`] sends the messages of the [`protocol`], with the
//! key in the site's [`Membership`].

mod clock;
mod connection;
mod delivery;
mod membership;
mod outbox;
pub mod protocol;
mod round;
mod sealing;
mod store;

pub use self::connection::{Connection, LinkError};
pub use self::membership::{Invitation, Membership, write_whole};
pub use self::outbox::{Backlog, Cursors, Outbox};
pub use self::round::Round;
pub use self::sealing::Sealer;
pub use self::store::StoreError;
