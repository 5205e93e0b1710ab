//! Any bytes as a logger's export. Nothing panics, and the parameters that were detected read the file in the same way.
#![no_main]

use std::io::Write as _;
use std::sync::Arc;

use inquisitor_manifest::spec::Parameters;
use inquisitor_substrate::OpenError;
use inquisitor_substrate::batch::{Batch, Selection, Source};
use inquisitor_substrate::file::{Opened, Origin};
use libfuzzer_sys::fuzz_target;

fuzz_target!(|bytes: &[u8]| {
    let Ok(source) = open(bytes, Parameters::new()) else { return };
    let detected = source.description().unwrap().parameters;
    let again = open(bytes, detected.clone()).unwrap_or_else(|error| panic!("{error} with {detected:?}"));
    assert_eq!(source.columns(), again.columns(), "{detected:?}");
    assert_eq!(rows(&*source), rows(&*again), "{detected:?}");
});

fn open(bytes: &[u8], parameters: Parameters) -> Result<Arc<dyn Source>, OpenError> {
    let mut file = tempfile::tempfile().unwrap();
    file.write_all(bytes).unwrap();
    inquisitor_substrate::read(Opened::new(file, "export", Origin::Finished), &parameters, None)
}

/// The batches before the end or the first error, and whether there was an error.
fn rows(source: &dyn Source) -> (Vec<Batch>, bool) {
    let mut reader = source.open(&Selection::default()).unwrap();
    let mut batches = Vec::new();
    loop {
        match reader.next(1000) {
            Ok(Some(batch)) => batches.push(batch),
            end => return (batches, end.is_err()),
        }
    }
}
