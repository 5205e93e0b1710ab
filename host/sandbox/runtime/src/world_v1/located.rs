//! Finds out where a guest's linear memory lies. wasmtime shows that of a component only to code that reads a result.

use std::ops::Range;

use wasmtime::component::__internal::{CanonicalAbiInfo, InstanceType, InterfaceType, LiftContext};
use wasmtime::component::{ComponentType, Lift};

/// A result of the guest, with the addresses of the memory from which it was read.
pub(super) struct Located<T> {
    pub(super) value: T,
    pub(super) memory: Range<usize>,
}

impl<T> Located<T> {
    fn new(value: T, context: &LiftContext<'_>) -> Self {
        let start = context.memory().as_ptr().addr();
        Self { value, memory: start..start + context.memory().len() }
    }
}

// SAFETY: the layout and the type check are those of `T`.
#[allow(unsafe_code)]
unsafe impl<T: ComponentType> ComponentType for Located<T> {
    type Lower = T::Lower;
    const ABI: CanonicalAbiInfo = T::ABI;
    const MAY_REQUIRE_REALLOC: bool = T::MAY_REQUIRE_REALLOC;

    fn typecheck(kind: &InterfaceType, types: &InstanceType<'_>) -> wasmtime::Result<()> {
        T::typecheck(kind, types)
    }
}

// SAFETY: `T` does all reads of the guest's memory.
#[allow(unsafe_code)]
unsafe impl<T: Lift> Lift for Located<T> {
    fn linear_lift_from_flat(
        context: &mut LiftContext<'_>,
        kind: InterfaceType,
        flat: &Self::Lower,
    ) -> wasmtime::Result<Self> {
        Ok(Self::new(T::linear_lift_from_flat(context, kind, flat)?, context))
    }

    fn linear_lift_from_memory(
        context: &mut LiftContext<'_>,
        kind: InterfaceType,
        bytes: &[u8],
    ) -> wasmtime::Result<Self> {
        Ok(Self::new(T::linear_lift_from_memory(context, kind, bytes)?, context))
    }
}
