//! Wakes the driver of a site's watch when a block was copied to its log. Any member may have proposed that block.

use std::collections::HashMap;
use std::sync::{Arc, Weak};

use inquisitor_values::InquiryId;
use parking_lot::Mutex;
use tokio::sync::Notify;

/// A signal for each inquiry that somebody waits for. With one signal for all, each delivery would wake every driver.
#[derive(Default)]
pub(crate) struct CopySignals(Mutex<HashMap<InquiryId, Weak<Notify>>>);

impl CopySignals {
    pub(crate) fn of(&self, inquiry: &InquiryId) -> Arc<Notify> {
        let mut signals = self.0.lock();
        if let Some(signal) = signals.get(inquiry).and_then(Weak::upgrade) {
            return signal;
        }
        signals.retain(|_, signal| signal.strong_count() > 0);
        let signal = Arc::default();
        signals.insert(inquiry.clone(), Arc::downgrade(&signal));
        signal
    }

    pub(crate) fn send(&self, inquiry: &InquiryId) {
        if let Some(signal) = self.0.lock().get(inquiry).and_then(Weak::upgrade) {
            signal.notify_waiters();
        }
    }
}
