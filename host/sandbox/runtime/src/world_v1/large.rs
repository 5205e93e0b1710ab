//! Copies millions of readings out of a guest. The guest and the host both hold a result until the session
//! ends, so the host keeps the times and values packed until then.

use std::marker::PhantomData;

use inquisitor_codec::packed::{pack_times, pack_values};
use inquisitor_values::Timestamp;
use wasmtime::Store;
use wasmtime::component::__internal::{CanonicalAbiInfo, InstanceType, InterfaceType, LiftContext};
use wasmtime::component::{ComponentType, Func, Lift, ResourceAny};

use super::bindings::exports::inquisitor::instrument::instrument::Step;
use super::bindings::inquisitor::instrument::types;
use crate::guest::Guest;

#[derive(ComponentType, Lift)]
#[component(record)]
struct Observation {
    readings: Vec<types::Reading>,
    series: Vec<Series>,
}

#[derive(ComponentType, Lift)]
#[component(record)]
struct Series {
    quantity: String,
    unit: String,
    times: Packed<i64>,
    values: Packed<f64>,
    uncertainties: Vec<f64>,
    confidence: f64,
    attributes: Vec<types::Attribute>,
}

/// A list that is converted to its packed form as soon as it has been read from the guest's memory.
struct Packed<T>(Vec<u8>, PhantomData<T>);

impl From<Vec<i64>> for Packed<i64> {
    fn from(times: Vec<i64>) -> Self {
        // Both types have the same size, so this reuses the memory.
        let times: Vec<Timestamp> = times.into_iter().map(Timestamp::from_nanos).collect();
        Self(pack_times(&times), PhantomData)
    }
}

impl From<Vec<f64>> for Packed<f64> {
    fn from(values: Vec<f64>) -> Self {
        Self(pack_values(&values), PhantomData)
    }
}

// SAFETY: the layout and the type check are the same as for `Vec<T>`. The `Lift` implementation below
// delegates all reads of the guest's memory to `Vec<T>`.
#[allow(unsafe_code)]
unsafe impl<T: ComponentType> ComponentType for Packed<T> {
    type Lower = <Vec<T> as ComponentType>::Lower;
    const ABI: CanonicalAbiInfo = Vec::<T>::ABI;
    const MAY_REQUIRE_REALLOC: bool = Vec::<T>::MAY_REQUIRE_REALLOC;

    fn typecheck(kind: &InterfaceType, types: &InstanceType<'_>) -> wasmtime::Result<()> {
        Vec::<T>::typecheck(kind, types)
    }
}

// SAFETY: the layout is the same as for `Vec<T>`, and all reads of the guest's memory are delegated to
// `Vec<T>`.
#[allow(unsafe_code)]
unsafe impl<T: Lift> Lift for Packed<T>
where
    Self: From<Vec<T>>,
{
    fn linear_lift_from_flat(
        context: &mut LiftContext<'_>,
        kind: InterfaceType,
        flat: &Self::Lower,
    ) -> wasmtime::Result<Self> {
        Vec::<T>::linear_lift_from_flat(context, kind, flat).map(Self::from)
    }

    fn linear_lift_from_memory(
        context: &mut LiftContext<'_>,
        kind: InterfaceType,
        bytes: &[u8],
    ) -> wasmtime::Result<Self> {
        Vec::<T>::linear_lift_from_memory(context, kind, bytes).map(Self::from)
    }
}

/// Calls `observe`. The times and values of the series go to [`Guest::packed`] instead of the observation.
pub(super) async fn observe(
    function: Func,
    store: &mut Store<Guest>,
    session: ResourceAny,
    step: &Step,
) -> wasmtime::Result<Result<types::Observation, types::Error>> {
    let (observed,): (Result<Observation, types::Error>,) =
        function.typed(&*store)?.call_async(&mut *store, (session, step)).await?;
    let packed = store.data_mut().packed.insert(Vec::new());
    let emptied = |Series { quantity, unit, times, values, uncertainties, confidence, attributes }| {
        packed.push([times.0, values.0]);
        types::Series {
            quantity,
            unit,
            times: Vec::new(),
            values: Vec::new(),
            uncertainties,
            confidence,
            attributes,
        }
    };
    Ok(observed.map(|Observation { readings, series }| types::Observation {
        readings,
        series: series.into_iter().map(emptied).collect(),
    }))
}
