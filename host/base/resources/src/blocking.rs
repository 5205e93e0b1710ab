//! Runs blocking work on another thread.
//!
//! The compiler generates a separate copy of tokio's task code for each closure type. This module boxes the
//! closure and its result, so that all callers share one copy.

use std::any::Any;
use std::marker::PhantomData;
use std::pin::Pin;
use std::task::{Context, Poll};

use tokio::runtime::Handle;
use tokio::task::{JoinError, JoinHandle};

type Boxed = Box<dyn Any + Send>;

/// Blocking work that has started. As with a [`JoinHandle`], dropping it does not stop the work.
pub struct Blocking<T> {
    task: JoinHandle<Boxed>,
    result: PhantomData<fn() -> T>,
}

/// Starts blocking work on the caller's runtime.
pub fn spawn_blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Blocking<T> {
    Blocking::on(&Handle::current(), work)
}

impl<T: Send + 'static> Blocking<T> {
    pub(crate) fn on(runtime: &Handle, work: impl FnOnce() -> T + Send + 'static) -> Self {
        Self { task: spawn_boxed(runtime, Box::new(move || Box::new(work()))), result: PhantomData }
    }
}

fn spawn_boxed(runtime: &Handle, work: Box<dyn FnOnce() -> Boxed + Send>) -> JoinHandle<Boxed> {
    runtime.spawn_blocking(work)
}

impl<T: 'static> Future for Blocking<T> {
    type Output = Result<T, JoinError>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        Pin::new(&mut self.task)
            .poll(context)
            .map_ok(|result| *result.downcast().expect("the work returns a T"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_caller_gets_the_result_or_the_panic() {
        assert_eq!(spawn_blocking(|| vec![1, 2]).await.unwrap(), [1, 2]);
        let panic = spawn_blocking::<u8>(|| panic!("broken")).await.unwrap_err().into_panic();
        assert_eq!(panic.downcast_ref(), Some(&"broken"));
    }
}
