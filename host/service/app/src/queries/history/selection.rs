//! The times and the labels that a query selects.

use inquisitor_access::error::Result;
use inquisitor_values::Timestamp;

use super::protocol::{Label, Matcher, Query};
use crate::queries::measurements::{COUNTER_NAME, READING_NAME};

/// What one query asks for.
pub(super) struct Selection {
    matchers: Vec<Matcher>,
    pub(super) start: Timestamp,
    /// The last moment, which is included. It is not in the future.
    pub(super) end: Timestamp,
}

impl Selection {
    pub(super) fn of(Query { start, end, matchers }: Query) -> Result<Self> {
        let time = |milliseconds: i64| Timestamp::from_nanos(milliseconds.saturating_mul(1_000_000));
        let matchers = matchers.into_iter().map(Matcher::of).collect::<Result<_>>()?;
        Ok(Self { matchers, start: time(start), end: time(end).min(Timestamp::now()) })
    }

    pub(super) fn passes(&self, label: &str, value: &str) -> bool {
        self.matchers.iter().filter(|one| one.name == label).all(|one| one.passes(value))
    }

    pub(super) fn only(&self, label: &str) -> Option<&str> {
        self.matchers.iter().filter(|one| one.name == label).find_map(Matcher::only)
    }

    /// Whether the query may select any series of a tenant.
    pub(super) fn passes_tenant(&self, tenant: &str) -> bool {
        self.passes("tenant", tenant)
            && [READING_NAME, COUNTER_NAME].iter().any(|name| self.passes("__name__", name))
            && ["job", "instance"].iter().all(|label| self.passes(label, ""))
    }

    /// Whether the query selects the series with exactly these labels.
    pub(super) fn passes_series(&self, labels: &[Label]) -> bool {
        self.matchers.iter().all(|matcher| {
            matcher.passes(
                labels.iter().find(|label| label.name == matcher.name).map_or("", |label| &label.value),
            )
        })
    }
}
