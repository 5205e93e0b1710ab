//! Shares work on millions of readings with a second thread.

/// The number of readings from which a second thread saves more time than it costs.
pub const MANY_READINGS: usize = 500_000;

/// Runs two computations. They run on two threads if `in_parallel` is set and a thread can be started.
pub fn both<A: Send, B>(
    in_parallel: bool,
    first: impl Fn() -> A + Sync,
    second: impl FnOnce() -> B,
) -> (A, B) {
    std::thread::scope(|scope| {
        let thread =
            in_parallel.then(|| std::thread::Builder::new().spawn_scoped(scope, &first).ok()).flatten();
        let second = second();
        (
            thread.map_or_else(&first, |thread| {
                thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
            }),
            second,
        )
    })
}
