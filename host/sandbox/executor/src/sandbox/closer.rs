//! Lets each session that ends be closed by its plugin. A server may keep a login after its connection has ended, and
//! allow only a few.

use inquisitor_resources::memory::MemoryPool;
use inquisitor_resources::threads::Threads;
use inquisitor_runtime::{Session, reserve};
use inquisitor_values::TenantName;
use tokio::task::JoinHandle;
use tokio_util::task::TaskTracker;

/// Closes sessions in the background. Clones share the tasks.
#[derive(Clone)]
pub(super) struct Closer {
    memory: MemoryPool,
    threads: Threads,
    closing: TaskTracker,
}

impl Closer {
    pub(super) fn new(memory: MemoryPool, threads: Threads) -> Self {
        let closing = TaskTracker::new();
        // A closed tracker still takes tasks, and can be waited for at any time.
        closing.close();
        Self { memory, threads, closing }
    }

    /// Begins to close a session. The returned task ends when the session's connections are closed, and goes on if it
    /// is dropped.
    pub(super) fn close(&self, tenant: &TenantName, session: Session) -> JoinHandle<()> {
        let memory = self.memory.clone();
        let threads = self.threads.clone();
        let tenant = tenant.clone();
        let closing = async move {
            // The plugin's destructor is a call like any other, with its memory and its turns at the processor.
            let limits = session.limits().clone();
            let reservation = reserve(&memory, &tenant, session.linear_memory(), &limits).await;
            threads.in_turns(&tenant, session.close(reservation)).await;
        };
        self.closing.spawn_on(closing, &self.threads.handle())
    }

    /// Waits until no session is being closed.
    pub(super) async fn finished(&self) {
        self.closing.wait().await;
    }
}
