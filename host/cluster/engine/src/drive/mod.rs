//! Takes one inquiry from its current state to its end.

mod driver;
mod ending;
mod preflight;
mod recovery;
mod sessions;

pub use self::driver::Drive;
pub(crate) use self::driver::Driver;
