//! Shares the processors fairly between tenants, regardless of how many calls each tenant runs.
//!
//! The sandbox makes a CPU-bound call yield every few milliseconds. If all calls then waited in one queue, a
//! tenant with a hundred calls would get a hundred times as much processor time as a tenant with one call.
//! Tenants therefore take turns.

use std::pin::Pin;
use std::task::{Context, Poll, ready};

use crate::shares::{Share, Shares};

/// A future that polls `work` only while it holds a processor. It releases the processor whenever the work is
/// interrupted or waits.
pub(crate) struct InTurns<W> {
    processors: Shares,
    tenant: String,
    /// The pending request for a processor.
    turn: Option<Pin<Box<dyn Future<Output = Share> + Send>>>,
    work: Pin<Box<W>>,
}

impl<W> InTurns<W> {
    pub(crate) fn new(processors: &Shares, tenant: &str, work: W) -> Self {
        Self { processors: processors.clone(), tenant: tenant.to_owned(), turn: None, work: Box::pin(work) }
    }
}

impl<W: Future> Future for InTurns<W> {
    type Output = W::Output;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<W::Output> {
        let Self { processors, tenant, turn, work } = &mut *self;
        let waits = turn.get_or_insert_with(|| {
            let (processors, tenant) = (processors.clone(), tenant.clone());
            Box::pin(async move { processors.wait(Some(&tenant), 1).await })
        });
        let _processor = ready!(waits.as_mut().poll(context));
        *turn = None;
        work.as_mut().poll(context)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::{Arc, Mutex};

    use super::*;

    /// Yields once, like a CPU-bound call that the sandbox interrupts and that is immediately ready to
    /// continue.
    async fn interrupted() {
        let mut is_first = true;
        let once = std::future::poll_fn(|context| match std::mem::take(&mut is_first) {
            true => {
                context.waker().wake_by_ref();
                Poll::Pending
            }
            false => Poll::Ready(()),
        });
        once.await;
    }

    #[tokio::test]
    async fn a_tenant_with_many_calls_gets_no_more_turns() {
        let processors = Shares::new(1);
        let order = Arc::new(Mutex::new(Vec::new()));
        let work = |tenant: &'static str| {
            let order = order.clone();
            let work = async move {
                for _ in 0..3 {
                    order.lock().unwrap().push(tenant);
                    interrupted().await;
                }
            };
            tokio::spawn(InTurns::new(&processors, tenant, work))
        };
        let held = processors.take(None, 1, "").unwrap();
        let mut all: Vec<_> = (0..20).map(|_| work("many")).collect();
        all.push(work("one"));
        tokio::task::yield_now().await;
        drop(held);
        for one in all {
            one.await.unwrap();
        }
        let order = order.lock().unwrap();
        let last = order.iter().rposition(|tenant| *tenant == "one").unwrap();
        assert!(last < 10, "{order:?}");
        assert_eq!(order.len(), 63);
    }
}
