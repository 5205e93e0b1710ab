//! Test fixtures: a real component, a plan whose plugin is not installed, a planned instrument, and an
//! observer that records all events.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

use inquisitor_journal::events::{Event, Observer};
use inquisitor_manifest::plan::{Plan, PlannedInstrument};
use inquisitor_manifest::{PluginInfo, PluginReference, ResolveError};
use inquisitor_values::InquiryId;

/// Returns the test component `plain` with `mark` appended. The mark changes the component's digest and
/// nothing else.
pub fn component(mark: u8) -> Vec<u8> {
    let target = std::env::var_os("CARGO_TARGET_DIR")
        .map_or_else(|| Path::new(env!("CARGO_MANIFEST_DIR")).join("../../target"), PathBuf::from);
    let path = target.join("test-components/plain.wasm");
    let mut bytes = std::fs::read(&path)
        .unwrap_or_else(|error| panic!("run `cargo xtask plugins` first: {}: {error}", path.display()));
    // Append a WebAssembly custom section that is named `m` and contains the single byte `mark`.
    bytes.extend([0, 3, 1, b'm', mark]);
    bytes
}

/// Returns a plan with one instrument. `instrument` holds further fields of that instrument, and `more` holds
/// further sections of the manifest.
pub fn plan(instrument: &str, more: &str) -> Plan {
    struct Any;
    impl inquisitor_manifest::Catalogue for Any {
        fn resolve(&self, reference: &PluginReference) -> Result<Arc<PluginInfo>, ResolveError> {
            let quantity = inquisitor_manifest::Quantity { name: "t".into(), unit: "K".into() };
            Ok(Arc::new(PluginInfo::assumed(&reference.name, quantity)))
        }
        fn check_unit(&self, _: &str) -> Result<(), String> {
            Ok(())
        }
        fn check_expression(&self, _: &str) -> Result<(), String> {
            Ok(())
        }
    }
    let text = format!(
        "version: \"1.0\"\nid: it\nname: It\nmetadata: {{ author: Tests }}\nprotocol: {{ type: sequential, phases: [initialization, execution, analysis, cleanup] }}\ninstruments:\n  - {{ type: gone, id: probe{instrument} }}\n{more}\n"
    );
    let validated = inquisitor_manifest::validate("it.yaml", &text, &Any);
    validated.plan.unwrap_or_else(|| panic!("{:?}", validated.diagnostics))
}

/// An instrument that runs the component with this digest. It has no parameters and no probe interval.
pub fn thermometer(digest: &str) -> PlannedInstrument {
    PlannedInstrument {
        source: None,
        plugin: "thermometer".into(),
        version: "1.0.0".into(),
        digest: digest.into(),
        parameters: Default::default(),
        only_reads_rows: false,
        named_device: None,
        signer: None,
        script_line: None,
        probe_interval: None,
        calibrations: Vec::new(),
        quantities: Vec::new(),
        capabilities: Default::default(),
    }
}

#[derive(Default)]
pub struct Heard(pub Mutex<Vec<Event>>);

impl Observer for Heard {
    fn event(&self, _: &InquiryId, event: Event) {
        self.0.lock().unwrap().push(event);
    }
}
