//! Object stores that speak S3, such as Amazon's, MinIO and Ceph. The HTTP source reads from them, and reports are delivered to them.

mod address;
mod keys;
mod sign;

pub(crate) use self::address::path_style;
pub use self::keys::Keys;
pub use self::sign::{signed_get, signed_put};
