//! Keeps the readings of a call that ends with an error.
//!
//! An author leaves `observe` with `?`, which drops the observation. So a dropped observation hands its content to its
//! context, and the SDK returns that to the host together with the error.

use std::cell::RefCell;
use std::rc::Rc;

use super::Observation;

/// The observations that the running call has dropped.
#[derive(Debug, Default)]
pub(crate) struct Salvage(Option<Rc<RefCell<Option<Box<Observation>>>>>);

impl Salvage {
    pub(crate) fn new() -> Self {
        Self(Some(Rc::default()))
    }

    /// Returns a handle for an observation of the same session.
    pub(crate) fn share(&self) -> Self {
        Self(self.0.clone())
    }

    pub(super) fn is_wanted(&self) -> bool {
        self.0.is_some()
    }

    /// Adds an observation, which must have no handle itself.
    pub(super) fn add(&self, dropped: Observation) {
        let Some(shared) = &self.0 else { return };
        let mut kept = shared.borrow_mut();
        match kept.as_mut() {
            Some(kept) => kept.append(dropped),
            None => *kept = Some(Box::new(dropped)),
        }
    }

    pub(crate) fn take(&self) -> Option<Box<Observation>> {
        self.0.as_ref()?.take()
    }
}

/// The copy of an observation has no handle, so that no reading is kept twice.
impl Clone for Salvage {
    fn clone(&self) -> Self {
        Self::default()
    }
}

/// Observations are equal if their contents are.
impl PartialEq for Salvage {
    fn eq(&self, _other: &Self) -> bool {
        true
    }
}
