//! Links host functions so that their results go through the tape, which records or replays them. During a
//! replay, the host functions themselves are not called.

use std::future::poll_fn;
use std::pin::Pin;
use std::task::Poll;
use std::time::Instant;

use wasmtime::component::{ComponentNamedList, Lift, Linker, LinkerInstance, Lower, Resource, ResourceType};

use crate::ended::Ended;
use crate::guest::Guest;
use crate::seat::wait_without_seat;
use crate::tape::{Optional, Tape, Taped};

/// The return type of a host function. It is converted into either a value for the component or a trap.
pub(crate) trait Returned: 'static {
    type Value: Taped + Send + 'static;

    fn value(self, guest: &mut Guest) -> wasmtime::Result<Self::Value>;
}

impl<T: Taped + Send + 'static> Returned for wasmtime::Result<T> {
    type Value = T;

    fn value(self, _: &mut Guest) -> Self {
        self
    }
}

type Waiting<'a, R> = Pin<Box<dyn Future<Output = R> + Send + 'a>>;

/// The result of a host function, and what the tape gets in its place.
pub(crate) struct Masked<T> {
    pub(crate) real: T,
    pub(crate) recorded: T,
}

/// An interface that is being linked.
pub(crate) struct Interface<'a> {
    instance: LinkerInstance<'a, Guest>,
    tape: fn(&Guest) -> &Tape,
}

impl<'a> Interface<'a> {
    pub(crate) fn new(
        linker: &'a mut Linker<Guest>,
        name: &str,
        tape: fn(&Guest) -> &Tape,
    ) -> wasmtime::Result<Self> {
        Ok(Self { instance: linker.instance(name)?, tape })
    }

    /// Links the host function `live`. Its WIT name is `prefix` followed by `call`, with underscores replaced
    /// by hyphens. `results` converts the return value into the result tuple.
    pub(crate) fn function<P, R, O>(
        &mut self,
        (prefix, call): (&str, &'static str),
        results: fn(R::Value) -> O,
        live: fn(&mut Guest, P) -> R,
    ) -> wasmtime::Result<()>
    where
        P: ComponentNamedList + Lift + 'static,
        R: Returned,
        O: ComponentNamedList + Lower + 'static,
    {
        let tape = self.tape;
        self.instance.func_wrap(&wit_name(prefix, call), move |mut store, parameters| {
            answer(store.data_mut(), tape, call, live, parameters).map(results)
        })
    }

    /// Like [`Self::function`], but for a result with parts that must not be recorded.
    pub(crate) fn masked_function<P, T>(
        &mut self,
        (prefix, call): (&str, &'static str),
        live: fn(&mut Guest, P) -> wasmtime::Result<Masked<T>>,
    ) -> wasmtime::Result<()>
    where
        P: ComponentNamedList + Lift + 'static,
        T: Taped + Lower,
    {
        let tape = self.tape;
        self.instance.func_wrap(&wit_name(prefix, call), move |mut store, parameters: P| {
            let guest = store.data_mut();
            if let Some(played) = tape(guest).play::<T>(call, &parameters) {
                return Ok((played?,));
            }
            let Masked { real, recorded } = live(guest, parameters)?;
            tape(guest).record(call, &recorded);
            Ok((real,))
        })
    }

    /// Like [`Self::function`], but for an async host function.
    pub(crate) fn async_function<P, R, O>(
        &mut self,
        (prefix, call): (&str, &'static str),
        results: fn(R::Value) -> O,
        live: for<'g> fn(&'g mut Guest, P) -> Waiting<'g, R>,
    ) -> wasmtime::Result<()>
    where
        P: ComponentNamedList + Lift + 'static,
        R: Returned,
        O: ComponentNamedList + Lower + 'static,
    {
        let tape = self.tape;
        self.instance.func_wrap_async(&wit_name(prefix, call), move |mut store, parameters| {
            Box::new(async move {
                await_answer(store.data_mut(), tape, call, live, parameters).await.map(results)
            })
        })
    }

    /// Links a resource type. Dropping a resource may trap, so drops also go through the tape.
    pub(crate) fn resource<T: 'static>(
        &mut self,
        name: &str,
        drop: fn(&mut Guest, Resource<T>) -> wasmtime::Result<()>,
    ) -> wasmtime::Result<()> {
        let tape = self.tape;
        self.instance.resource(name, ResourceType::host::<T>(), move |mut store, rep| {
            answer(store.data_mut(), tape, "drop", drop, Resource::new_own(rep))
        })
    }

    /// Like [`Self::resource`], but for a resource whose drop is async.
    pub(crate) fn async_resource<T: 'static>(
        &mut self,
        name: &str,
        drop: for<'g> fn(&'g mut Guest, Resource<T>) -> Waiting<'g, wasmtime::Result<()>>,
    ) -> wasmtime::Result<()> {
        let tape = self.tape;
        self.instance.resource_async(name, ResourceType::host::<T>(), move |mut store, rep| {
            Box::new(async move {
                await_answer(store.data_mut(), tape, "drop", drop, Resource::new_own(rep)).await
            })
        })
    }
}

fn answer<P: 'static, R: Returned>(
    guest: &mut Guest,
    tape: fn(&Guest) -> &Tape,
    call: &str,
    live: fn(&mut Guest, P) -> R,
    parameters: P,
) -> wasmtime::Result<R::Value> {
    if let Some(played) = tape(guest).play(call, &parameters) {
        return Ok(played?);
    }
    live(guest, parameters).value(guest).inspect(|value| tape(guest).record(call, value))
}

async fn await_answer<P: 'static, R: Returned>(
    guest: &mut Guest,
    tape: fn(&Guest) -> &Tape,
    call: &str,
    live: for<'g> fn(&'g mut Guest, P) -> Waiting<'g, R>,
    parameters: P,
) -> wasmtime::Result<R::Value> {
    if let Some(played) = tape(guest).play(call, &parameters) {
        return Ok(played?);
    }
    let deadline = guest.meter.deadline + guest.limiter.reservation.waited();
    let seated = guest.seat.clone().map(|seat| (seat, guest.footprint()));
    let (value, was_unseated) = {
        let waiting = until(deadline, live(guest, parameters));
        let (returned, was_unseated) = match &seated {
            Some((seat, footprint)) => wait_without_seat(seat.as_ref(), footprint, waiting).await,
            None => (waiting.await, false),
        };
        let Some(returned) = returned else { return Err(Ended(guest.limits.out_of_time()).into()) };
        (returned.value(guest)?, was_unseated)
    };
    tape(guest).record(call, &value);
    if let Some((seat, _)) = seated.filter(|_| was_unseated) {
        seat.take_again().await;
    }
    Ok(value)
}

/// Gives up waiting at the deadline. The guest then ends with an error, to which wasmtime adds the guest's stack.
///
/// No timer is needed, because the timer of the whole call polls the guest at the deadline.
async fn until<R>(deadline: Instant, mut waiting: Waiting<'_, R>) -> Option<R> {
    poll_fn(|context| match waiting.as_mut().poll(context) {
        Poll::Pending if Instant::now() >= deadline => Poll::Ready(None),
        polled => polled.map(Some),
    })
    .await
}

/// Returns the WIT name of a function. For a constructor this is only the prefix, because a constructor has
/// no name of its own in WIT.
fn wit_name(prefix: &str, call: &str) -> String {
    for entry in [Optional::Entropy, Optional::Handover, Optional::SentNothing] {
        debug_assert!(!entry.shares_tag_with(call), "a replay would misread `{call}`");
    }
    if call == "new" { prefix.to_owned() } else { format!("{prefix}{}", call.replace('_', "-")) }
}

/// Links several functions of one trait or module, each of which returns a value. `$view` is the expression
/// for their first argument.
macro_rules! functions {
    ($interface:ident, $prefix:literal, $host:ident, |$guest:ident| $view:expr, $($call:ident($($argument:ident),*)),* $(,)?) => {$(
        $interface.function(($prefix, stringify!($call)), |value| (value,), |$guest, ($($argument,)*)| {
            $host::$call($view, $($argument),*)
        })?;
    )*};
}
pub(crate) use functions;

/// Like [`functions`], but for async functions.
macro_rules! async_functions {
    ($interface:ident, $prefix:literal, $host:ident, |$guest:ident| $view:expr, $($call:ident($($argument:ident),*)),* $(,)?) => {$(
        $interface.async_function(($prefix, stringify!($call)), |value| (value,), |$guest, ($($argument,)*)| {
            Box::pin(async move { $host::$call($view, $($argument),*).await })
        })?;
    )*};
}
pub(crate) use async_functions;
