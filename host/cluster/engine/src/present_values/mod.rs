//! The table of present values. It is in the leader's memory, and has a row for each watch.
//!
//! | part of a row | is written |
//! |---|---|
//! | the latest readings and calls | when a block is committed |
//! | the states | after each call of the judge |
//! | the figures | after each finding |
//!
//! The judge's checkpoint has a copy of the latest readings, so they outlast a change of leader.

mod row;
mod view;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use inquisitor_journal::Inquiry;
use inquisitor_journal::present_values::{ValuesRequest, WatchValues};
use inquisitor_manifest::plan::Plan;
use inquisitor_values::{InquiryId, TenantName, Timestamp};
use parking_lot::Mutex;
use tokio::time::Instant;

pub(crate) use self::row::{Row, RowUpdate, hand_over};

/// A row stays for at least this long after its driver has ended, because an edit's driver continues it.
const LINGER: Duration = Duration::from_secs(30);
/// The figures of a tenant are renewed for this long after a reader has asked for them.
const FOLLOWED_FOR: Duration = Duration::from_secs(150);
/// After renewing the figures, the host rests for this many times as long as that took.
const REST_FACTOR: u32 = 20;
const MIN_REST: Duration = Duration::from_secs(2);

#[derive(Default)]
pub(crate) struct Table(Mutex<Tenants>);

#[derive(Default)]
struct Tenants {
    /// By tenant, and then by the manifest's id.
    rows: BTreeMap<TenantName, BTreeMap<String, Entry>>,
    /// For each tenant whose figures are being renewed, when a reader has last asked for them.
    followed: BTreeMap<TenantName, Instant>,
    swept: Option<Instant>,
}

struct Entry {
    row: Arc<Row>,
    had_no_driver: bool,
}

impl Entry {
    fn has_driver(&self) -> bool {
        Arc::strong_count(&self.row) > 1
    }
}

impl Table {
    /// Adds the row of an inquiry whose driver begins. The driver holds the result until it ends.
    pub(crate) fn open(&self, inquiry: &Inquiry, plan: Arc<Plan>, now: Timestamp) -> Arc<Row> {
        let tenant = &inquiry.bounds.tenant;
        let id = &inquiry.plan.manifest_id;
        let earlier = self.0.lock().rows.get(tenant).and_then(|rows| Some(rows.get(id)?.row.clone()));
        let row = Arc::new(Row::new(inquiry, plan, earlier.as_deref(), now));
        // A new leader also drives a replaced inquiry, to end it.
        if earlier.is_none_or(|earlier| earlier.inquiry == inquiry.id || inquiry.cancel_requested.is_none()) {
            let mut tenants = self.0.lock();
            tenants.sweep();
            let entry = Entry { row: row.clone(), had_no_driver: false };
            tenants.rows.entry(tenant.clone()).or_default().insert(id.clone(), entry);
        }
        row
    }

    pub(crate) fn read(&self, request: &ValuesRequest, now: Timestamp) -> Vec<WatchValues> {
        let mut tenants = self.0.lock();
        tenants.sweep();
        let Some(rows) = tenants.rows.get(&request.tenant) else { return Vec::new() };
        let wanted: Vec<Arc<Row>> = match &request.watch {
            Some(id) => rows.get(id).map(|entry| entry.row.clone()).into_iter().collect(),
            None => rows.values().map(|entry| entry.row.clone()).collect(),
        };
        drop(tenants);
        wanted.iter().map(|row| row.values(now)).collect()
    }

    /// Notes that a reader follows a tenant's figures. Returns whether the caller must start [`Self::renew_figures`].
    pub(crate) fn follow(&self, tenant: &TenantName) -> bool {
        self.0.lock().followed.insert(tenant.clone(), Instant::now()).is_none()
    }

    /// Has the tenant's watches compute their findings, one after another and again and again, until no reader follows them.
    pub(crate) async fn renew_figures<Done: Future>(
        &self,
        tenant: &TenantName,
        compute: impl Fn(InquiryId) -> Done,
    ) {
        while let Some(inquiries) = self.followed_inquiries(tenant) {
            let began = Instant::now();
            for id in inquiries {
                compute(id).await;
            }
            tokio::time::sleep((began.elapsed() * REST_FACTOR).max(MIN_REST)).await;
        }
    }

    fn followed_inquiries(&self, tenant: &TenantName) -> Option<Vec<InquiryId>> {
        let mut tenants = self.0.lock();
        if tenants.followed.get(tenant)?.elapsed() > FOLLOWED_FOR {
            tenants.followed.remove(tenant);
            return None;
        }
        let entries = tenants.rows.get(tenant).into_iter().flat_map(BTreeMap::values);
        Some(entries.map(|entry| entry.row.inquiry.clone()).collect())
    }
}

impl Tenants {
    /// Removes the rows that had no driver at the last sweep either.
    fn sweep(&mut self) {
        if self.swept.is_some_and(|swept| swept.elapsed() < LINGER) {
            return;
        }
        self.swept = Some(Instant::now());
        for rows in self.rows.values_mut() {
            rows.retain(|_, entry| entry.has_driver() || !std::mem::replace(&mut entry.had_no_driver, true));
        }
        self.rows.retain(|_, rows| !rows.is_empty());
    }
}
