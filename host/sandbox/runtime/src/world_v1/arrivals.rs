//! Implements the optional import `inquisitor:input/arrivals`.

use wasmtime::component::Linker;

use crate::guest::Guest;
use crate::linking::Interface;

pub(super) fn link(linker: &mut Linker<Guest>) -> wasmtime::Result<()> {
    let mut arrivals = Interface::new(linker, "inquisitor:input/arrivals@1.0.0", |guest| &guest.tape)?;
    arrivals.function(("", "of_latest_read"), |parts| (parts,), of_latest_read)
}

fn of_latest_read(guest: &mut Guest, (): ()) -> wasmtime::Result<Vec<(u32, i64)>> {
    let arrivals = guest.wasi.inputs.listen().into_iter();
    arrivals.map(|part| Ok((u32::try_from(part.length)?, part.time.as_nanos()))).collect()
}
