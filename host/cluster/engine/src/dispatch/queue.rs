//! The queue of inquiries that are waiting to run. Tenants take turns.

use std::collections::{BTreeMap, HashMap, VecDeque};

use inquisitor_values::{InquiryId, TenantName};

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Waiting {
    pub(super) inquiry: InquiryId,
    pub(super) tenant: TenantName,
    /// The number of times that driving the inquiry has failed.
    pub(super) failures: u32,
    /// The number of slots that the inquiry needs.
    pub(super) slots: usize,
}

/// The waiting inquiries, with one first-in, first-out queue for each tenant. Tenants take turns.
#[derive(Debug, Default)]
pub(super) struct Queue {
    by_tenant: BTreeMap<TenantName, VecDeque<Waiting>>,
    /// The tenants that have waiting inquiries, in the order in which they get their turn.
    turns: VecDeque<TenantName>,
    /// The tenant of each waiting inquiry.
    tenants: HashMap<InquiryId, TenantName>,
}

impl Queue {
    pub(super) fn len(&self) -> usize {
        self.tenants.len()
    }

    /// Returns the number of inquiries that the tenant has in the queue.
    pub(super) fn of(&self, tenant: &TenantName) -> usize {
        self.by_tenant.get(tenant).map_or(0, VecDeque::len)
    }

    pub(super) fn contains(&self, inquiry: &InquiryId) -> bool {
        self.tenants.contains_key(inquiry)
    }

    /// Adds an inquiry to the end of its tenant's queue. An inquiry that is already queued keeps its
    /// position.
    pub(super) fn push(&mut self, waiting: Waiting) {
        if self.contains(&waiting.inquiry) {
            return;
        }
        self.tenants.insert(waiting.inquiry.clone(), waiting.tenant.clone());
        let line = self.by_tenant.entry(waiting.tenant.clone()).or_default();
        if line.is_empty() {
            self.turns.push_back(waiting.tenant.clone());
        }
        line.push_back(waiting);
    }

    /// Finds the first tenant in turn order for which `may` returns true, and removes and returns that
    /// tenant's next inquiry.
    pub(super) fn pop(&mut self, may: impl Fn(&TenantName) -> bool) -> Option<Waiting> {
        let turn = self.turns.iter().position(may)?;
        let tenant = self.turns.remove(turn)?;
        let line = self.by_tenant.get_mut(&tenant)?;
        let waiting = line.pop_front()?;
        if line.is_empty() {
            self.by_tenant.remove(&tenant);
        } else {
            self.turns.push_back(tenant);
        }
        self.tenants.remove(&waiting.inquiry);
        Some(waiting)
    }

    /// Removes the given inquiry from the queue, whatever its position.
    pub(super) fn take(&mut self, inquiry: &InquiryId) -> Option<Waiting> {
        let tenant = self.tenants.remove(inquiry)?;
        let line = self.by_tenant.get_mut(&tenant)?;
        let position = line.iter().position(|waiting| waiting.inquiry == *inquiry)?;
        let waiting = line.remove(position);
        if line.is_empty() {
            self.by_tenant.remove(&tenant);
            self.turns.retain(|turn| *turn != tenant);
        }
        waiting
    }

    pub(super) fn clear(&mut self) {
        *self = Self::default();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn queue(inquiries: &[(&str, &str)]) -> Queue {
        let mut queue = Queue::default();
        for (tenant, inquiry) in inquiries {
            queue.push(Waiting {
                inquiry: InquiryId::new((*inquiry).to_owned()),
                tenant: (*tenant).into(),
                failures: 0,
                slots: 1,
            });
        }
        queue
    }

    fn drain(queue: &mut Queue) -> Vec<String> {
        std::iter::from_fn(|| queue.pop(|_| true)).map(|waiting| waiting.inquiry.into()).collect()
    }

    #[test]
    fn tenants_take_turns_and_each_keeps_its_order() {
        let mut queue =
            queue(&[("a", "a1"), ("a", "a2"), ("a", "a3"), ("b", "b1"), ("c", "c1"), ("c", "c2")]);
        assert_eq!(drain(&mut queue), ["a1", "b1", "c1", "a2", "c2", "a3"]);
        assert_eq!((queue.len(), queue.turns.len(), queue.by_tenant.len()), (0, 0, 0));
    }

    #[test]
    fn a_tenant_that_may_not_keeps_its_turn() {
        let mut queue = queue(&[("a", "a1"), ("b", "b1"), ("b", "b2")]);
        assert_eq!(queue.pop(|tenant| tenant != "a").unwrap().inquiry, "b1");
        assert_eq!(queue.pop(|tenant| tenant == "c"), None);
        assert_eq!(drain(&mut queue), ["a1", "b2"]);
    }

    #[test]
    fn one_waits_once_and_can_be_taken_out() {
        let mut queue = queue(&[("a", "a1"), ("a", "a1"), ("b", "b1")]);
        assert_eq!(queue.len(), 2);
        assert_eq!(queue.take(&InquiryId::new("a1")).map(|waiting| waiting.inquiry).as_deref(), Some("a1"));
        assert_eq!(queue.take(&InquiryId::new("a1")), None);
        assert_eq!(drain(&mut queue), ["b1"]);
    }
}
