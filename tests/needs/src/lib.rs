//! The programs and permissions that some tests need.
//!
//! Such a test begins with a call of [`needs`], and fails if the machine lacks something. `cargo xtask test` finds these
//! calls in the sources. It does not start the tests that cannot run, and names them in its summary.
//!
//! A simulation gets its seeds from [`seeds`], so that `cargo xtask test` can divide them among processes.

mod machine;
mod need;
mod seeds;

use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};

pub use self::machine::{Program, no_root, no_target};
pub use self::need::Need;
pub use self::seeds::seeds;

/// The needs that this process has declared. nextest gives each test its own process.
static DECLARED: Mutex<Vec<Need>> = Mutex::new(Vec::new());

/// Declares what a test needs. The call must be the test's first statement.
///
/// # Panics
/// If this machine lacks one of the needs.
#[track_caller]
pub fn needs(needs: &[Need]) {
    let obstacles = Vec::from_iter(needs.iter().filter_map(|need| need.obstacle()));
    assert!(
        obstacles.is_empty(),
        "this test cannot run here: {}\n`cargo xtask test` leaves such tests out, and names them.",
        obstacles.join("; ")
    );
    DECLARED.lock().unwrap_or_else(PoisonError::into_inner).extend(needs);
}

impl Need {
    /// Whether [`needs`] was called with this need.
    pub fn is_declared(self) -> bool {
        DECLARED.lock().unwrap_or_else(PoisonError::into_inner).contains(&self)
    }

    /// Lets shared code insist that its caller has declared this need.
    ///
    /// # Panics
    /// If the need was not declared, even if this machine meets it.
    #[track_caller]
    pub fn assert_declared(self) {
        assert!(self.is_declared(), "begin this test with `needs(&[Need::{self:?}]);`");
    }

    /// The path of this need's main program.
    ///
    /// # Panics
    /// If the need was not declared, or is not a program.
    #[track_caller]
    pub fn program(self) -> PathBuf {
        self.assert_declared();
        self.find_program().unwrap_or_else(|| panic!("`Need::{self:?}` has no program"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[should_panic(expected = "begin this test with `needs(&[Need::Curl]);`")]
    fn an_undeclared_program_is_refused() {
        Need::Curl.program();
    }

    #[test]
    fn a_missing_program_is_named_with_its_package() {
        let absent = Program { name: "no-such-program", package: "tools" };
        assert_eq!(absent.obstacle().unwrap(), "`no-such-program` is missing (Debian's package tools)");
        assert_eq!(Program { name: env!("CARGO"), package: "cargo" }.obstacle(), None);
    }
}
