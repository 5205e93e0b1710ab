//! Everything that depends on the world `inquisitor:instrument/instrument-plugin@1.0.0`. Another world gets a module of
//! its own beside this one, with the same few entry points: [`link`], [`provides`], [`missing_exports`] and [`Pre`].

mod arrivals;
#[allow(missing_docs, unreachable_pub)]
pub(crate) mod bindings;
mod convert;
mod imports;
mod large;
mod located;
mod reader;
mod substrate;

use inquisitor_model::reading::Observation;
use inquisitor_values::Failure;
use wasmtime::Store;
use wasmtime::component::{HasSelf, InstancePre, Linker, ResourceAny};

use self::located::Located;
use crate::contract;
use crate::description::{Calibration, Description};
use crate::guest::Guest;
use crate::inspect::Inspection;
use crate::version::serves;
use bindings::exports::inquisitor::instrument::instrument::Step;
use bindings::inquisitor::instrument as own;

/// Inquisitor's own interfaces, under the names by which a component imports them.
const IMPORTS: [&str; 5] = [
    "inquisitor:input/arrivals",
    "inquisitor:instrument/context",
    "inquisitor:instrument/state",
    "inquisitor:instrument/substrate",
    "inquisitor:instrument/types",
];
/// The interfaces that every instrument must export.
const EXPORTS: [&str; 2] = ["inquisitor:instrument/instrument", "inquisitor:instrument/metadata"];
/// The version of the world that this module implements. Components built for a later 1.x version also load,
/// unless they use something that was added in that version.
const VERSION: (u64, u64) = (1, 0);

pub(crate) fn interfaces() -> impl Iterator<Item = String> {
    IMPORTS.iter().map(|interface| format!("{interface}@1.0.0"))
}

/// Returns whether `import` is one of Inquisitor's own interfaces, in a supported version.
pub(crate) fn provides(import: &str) -> bool {
    IMPORTS.iter().any(|interface| serves(import, interface, VERSION))
}

/// Returns the required exports that are missing from `exports`.
pub(crate) fn missing_exports(exports: &[String]) -> Vec<String> {
    EXPORTS
        .iter()
        .filter(|interface| !exports.iter().any(|export| serves(export, interface, VERSION)))
        .map(|interface| format!("`{interface}@1.0.0`"))
        .collect()
}

pub(crate) fn link(linker: &mut Linker<Guest>) -> wasmtime::Result<()> {
    fn ours(guest: &mut Guest) -> &mut Guest {
        guest
    }
    own::types::add_to_linker::<Guest, HasSelf<Guest>>(linker, ours)?;
    own::context::add_to_linker::<Guest, HasSelf<Guest>>(linker, ours)?;
    own::state::add_to_linker::<Guest, HasSelf<Guest>>(linker, ours)?;
    arrivals::link(linker)?;
    substrate::link(linker)
}

/// A component whose imports are linked and whose exports have been looked up. It is ready to be
/// instantiated.
pub(crate) struct Pre(bindings::InstrumentPluginPre<Guest>);

pub(crate) struct Instance(bindings::InstrumentPlugin);

/// The result of a call into the guest. The outer error is a trap, and the inner error is a failure of the
/// instrument.
type GuestResult<T> = wasmtime::Result<Result<T, Failure>>;

impl Pre {
    /// # Errors
    /// When an export is missing or has another type.
    pub(crate) fn new(pre: InstancePre<Guest>) -> wasmtime::Result<Self> {
        Ok(Self(bindings::InstrumentPluginPre::new(pre)?))
    }

    pub(crate) async fn instantiate(&self, store: &mut Store<Guest>) -> wasmtime::Result<Instance> {
        Ok(Instance(self.0.instantiate_async(store).await?))
    }
}

impl Instance {
    /// Calls `describe` and validates the instrument's description. The inner error explains why the
    /// description is invalid.
    pub(crate) async fn describe(
        &self,
        store: &mut Store<Guest>,
        found: &Inspection,
    ) -> wasmtime::Result<Result<Description, String>> {
        let described = self.0.inquisitor_instrument_metadata().call_describe(store).await?;
        Ok(convert::description(described, found))
    }

    pub(crate) async fn open(&self, store: &mut Store<Guest>, parameters: &str) -> GuestResult<ResourceAny> {
        let open = *self.0.inquisitor_instrument_instrument().session().func_open().func();
        let (opened,): (Located<Result<ResourceAny, own::types::Error>>,) =
            open.typed(&*store)?.call_async(&mut *store, (parameters,)).await?;
        store.data_mut().addresses.memory = opened.memory;
        Ok(opened.value.map_err(convert::error))
    }

    pub(crate) async fn calibrate(
        &self,
        store: &mut Store<Guest>,
        session: ResourceAny,
    ) -> GuestResult<Calibration> {
        let calls = self.0.inquisitor_instrument_instrument().session();
        Ok(match calls.call_calibrate(store, session).await? {
            Ok(calibration) => convert::attributes(calibration.attributes, || "calibration".to_owned())
                .map(|attributes| Calibration { valid_until: calibration.valid_until, attributes }),
            Err(error) => Err(convert::error(error)),
        })
    }

    pub(crate) async fn observe(
        &self,
        store: &mut Store<Guest>,
        session: ResourceAny,
        name: &str,
        parameters: String,
        description: &Description,
    ) -> GuestResult<Observation> {
        let calls = self.0.inquisitor_instrument_instrument().session();
        let step = Step { name: name.to_owned(), parameters };
        let observed = match store.data().packed {
            Some(_) => Box::pin(large::observe(*calls.func_observe().func(), store, session, &step)).await?,
            None => calls.call_observe(&mut *store, session, &step).await?,
        };
        let readings = store.data().limits.readings;
        let observed = observed.map_err(convert::error);
        Ok(observed.and_then(|observation| {
            let mut observation = convert::observation(observation, readings)?;
            let guest = store.data_mut();
            let mut failure = convert::take_failure(&mut observation);
            if guest.is_overdue() {
                failure = Some(guest.limits.out_of_time());
            }
            // A packed observation is checked later, after its series have been unpacked.
            if guest.packed.is_none() {
                contract::check_observation(&observation, description)?;
            }
            let Some(failure) = failure else { return Ok(observation) };
            guest.salvage(observation);
            Err(failure)
        }))
    }

    pub(crate) async fn checkpoint(
        &self,
        store: &mut Store<Guest>,
        session: ResourceAny,
    ) -> GuestResult<Vec<u8>> {
        let calls = self.0.inquisitor_instrument_instrument().session();
        Ok(calls.call_checkpoint(store, session).await?.map_err(convert::error))
    }

    pub(crate) async fn restore(
        &self,
        store: &mut Store<Guest>,
        session: ResourceAny,
        checkpoint: &[u8],
    ) -> GuestResult<()> {
        let calls = self.0.inquisitor_instrument_instrument().session();
        Ok(calls.call_restore(store, session, checkpoint).await?.map_err(convert::error))
    }
}
