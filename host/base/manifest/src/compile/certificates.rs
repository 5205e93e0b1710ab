//! Copies the numbers of certificates into the calibrations that name their files, and checks that each
//! certificate fits its instrument.

use std::collections::BTreeSet;

use super::compiler::Compiler;
use super::instruments::Resolved;
use crate::catalogue::PluginInfo;
use crate::diagnostic::{Code, list_all, quote};
use crate::parsed::Parsed;
use crate::plan::ANY_QUANTITY;
use crate::spec::{Calibration, Instrument, Manifest, named_quantities};

/// A mistake in a calibration with a `file`, as a message and a help text.
type Mistake = (String, String);

/// Fills in each calibration whose certificate was read.
pub(super) fn fill(manifest: &mut Manifest, parsed: &Parsed) {
    for calibration in manifest.instruments.iter_mut().flat_map(|one| &mut one.calibrations) {
        if let Some(Ok(certified)) = calibration.file.as_deref().and_then(|path| parsed.certificate(path)) {
            *calibration = calibration.filled_from(certified);
        }
    }
}

impl Compiler<'_> {
    pub(super) fn check_certificates(&mut self, resolved: &Resolved) {
        let Some(written) = &self.parsed.manifest else { return };
        for (index, instrument) in written.instruments.iter().enumerate() {
            for (position, calibration) in instrument.calibrations.iter().enumerate() {
                let Some((message, help)) = self.mistake(index, calibration, resolved[index].as_deref())
                else {
                    continue;
                };
                let mut at = self.items(&[Manifest::INSTRUMENTS]).nth(index);
                at = at.and_then(|at| at.get(Instrument::CALIBRATIONS));
                let mut path = format!("instruments[{index}].calibration");
                if let Some(item) = at.and_then(|list| list.item(position)) {
                    at = Some(item);
                    path = format!("{path}[{position}]");
                }
                at = at.and_then(|at| at.get(Calibration::FILE));
                self.complain(at, &format!("{path}.file"), Code::InvalidCertificate, message, Some(help));
            }
        }
    }

    /// Returns the first mistake of a calibration of the instrument at `index`. `written` is the calibration as
    /// the manifest has it.
    fn mistake(&self, index: usize, written: &Calibration, plugin: Option<&PluginInfo>) -> Option<Mistake> {
        let path = written.file.as_deref()?;
        let file = quote(path);
        let certified = match self.parsed.certificate(path) {
            Some(Ok(certified)) => certified,
            Some(Err(error)) => return Some((format!("{file} {error}"), error.help().to_owned())),
            // The parser has reported the cause, such as too many files.
            None if self.parsed.diagnostics.has_errors() => return None,
            None => {
                let help = "copy the certificate's numbers into `points`".to_owned();
                return Some((format!("{file} cannot be looked up"), help));
            }
        };
        let instrument = &self.manifest.instruments[index];
        let id = quote(&instrument.id);
        let quantity = certified.quantity.as_deref()?;
        let serial = certified.serial.as_deref()?;
        let other_certificate = || "use the certificate of this instrument".to_owned();
        if let Some(wanted) = written.serial.as_deref().filter(|wanted| *wanted != serial) {
            let message = format!("{file} is for the serial number {}, not {}", quote(serial), quote(wanted));
            return Some((message, other_certificate()));
        }
        if let Some(wanted) = written.quantity.as_deref().filter(|wanted| *wanted != quantity) {
            let message = format!("{file} is for the quantity {}, not {}", quote(quantity), quote(wanted));
            return Some((message, other_certificate()));
        }
        if instrument.calibrations.iter().filter(|one| one.quantity.as_deref() == Some(quantity)).count() > 1
        {
            let message =
                format!("{file} is for {}, and {id} has another calibration for it", quote(quantity));
            return Some((message, "give one calibration for each quantity".to_owned()));
        }
        if self.members[index].len() > 1 {
            let message =
                format!("{file} is for one instrument, and the file pattern of {id} matches several");
            return Some((message, "declare each instrument with its own certificate".to_owned()));
        }
        let measured = self.known_quantities(instrument, plugin?);
        if !measured.is_empty() && !measured.contains(quantity) {
            let measured = list_all(measured);
            let message =
                format!("{file} is for the quantity {}, and {id} measures {measured}", quote(quantity));
            let help =
                format!("use the certificate of this instrument, or call its quantity {}", quote(quantity));
            return Some((message, help));
        }
        None
    }

    /// Returns the quantities that an instrument measures. The set is empty if the manifest does not tell them.
    pub(super) fn known_quantities<'s>(
        &'s self,
        instrument: &'s Instrument,
        plugin: &'s PluginInfo,
    ) -> BTreeSet<&'s str> {
        let declared: BTreeSet<&str> = plugin.quantities.iter().map(|one| one.name.as_str()).collect();
        if !declared.contains(ANY_QUANTITY) {
            return declared;
        }
        let mut named = BTreeSet::new();
        // A script may give any quantity, whatever its parameters are called.
        if plugin.parameters_schema.script().is_some() {
            return named;
        }
        let steps = self.manifest.protocol.phases.iter().flat_map(|phase| phase.steps.iter().flatten());
        let own = steps.filter(|step| step.instrument.as_ref().is_none_or(|id| *id == instrument.id));
        for parameters in own.map(|step| &step.parameters).chain([&instrument.parameters]) {
            named.extend(named_quantities(parameters));
        }
        named
    }
}
