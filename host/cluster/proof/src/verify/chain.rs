//! Names the chain of calibrations behind each instrument, and checks the certificates that the auditor
//! supplied against it.
//!
//! A bundle has the numbers and the digest of each certificate, but not the file.

use inquisitor_manifest::ReferenceStandard;
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Calibration;
use inquisitor_model::format::date;

use super::audit::Audit;
use super::auditor::HeldFile;
use crate::layout::PLAN;

/// `held` has the auditor's calibration certificates that are not reports of this finding.
pub(super) fn check(audit: &mut Audit, plan: &Plan, held: &[&HeldFile]) {
    for (id, instrument) in &plan.instruments {
        for calibration in &instrument.calibrations {
            audit.found.chain.extend(links(id, calibration));
        }
    }
    for file in held {
        check_held(audit, plan, file);
    }
    for (path, used) in plan.calibrations_from_files() {
        if held.iter().filter_map(|file| file.calibration.as_ref()).any(|read| sha256(read) == sha256(used)) {
            continue;
        }
        let claim = format!(
            "That the corrections are those of {path}. To check this, give that file after the bundle."
        );
        if !audit.found.not_proved.contains(&claim) {
            audit.found.not_proved.push(claim);
        }
    }
    if plan.calibrations_from_files().next().is_some() {
        let claim = "Who issued a calibration certificate. Only the bundle of that calibration shows it.";
        audit.found.not_proved.push(claim.to_owned());
    }
}

fn check_held(audit: &mut Audit, plan: &Plan, file: &HeldFile) {
    let Some(read) = &file.calibration else { return };
    let name = &file.name;
    let used: Vec<&Calibration> = plan.calibrations_from_files().map(|(_, used)| used).collect();
    let same: Vec<&&Calibration> = used.iter().filter(|used| sha256(used) == sha256(read)).collect();
    let mut references =
        used.iter().filter_map(|used| used.origin.as_ref()).flat_map(|origin| &origin.references);
    if same.iter().any(|used| used.filled_from(read) != ***used) {
        audit.differs(PLAN, format!("its calibration differs from the data of {name}"));
    } else if !same.is_empty() {
        audit.found.proved.push(format!("{name} is the certificate whose corrections were applied."));
    } else if let Some(reference) = references.find(|one| one.sha256.as_deref() == sha256(read)) {
        audit.found.proved.push(format!("{name} is the certificate of the reference {}.", reference.name));
    } else {
        audit.differs(name, "it is neither a report of this finding nor a certificate in its chain");
    }
}

fn sha256(calibration: &Calibration) -> Option<&str> {
    calibration.origin.as_ref().map(|origin| origin.sha256.as_str())
}

/// Returns a line for an instrument's certificate, and a line for each reference behind it.
fn links(id: &str, calibration: &Calibration) -> Vec<String> {
    let Some(number) = &calibration.certificate else { return Vec::new() };
    let mut line = format!("{id}:");
    line.extend(calibration.origin.iter().map(|origin| format!(" {},", origin.item)));
    line.extend(calibration.serial.iter().map(|serial| format!(" serial {serial},")));
    line += &format!(" certificate {number}");
    line.extend(calibration.date.map(|day| format!(" of {}", date(day))));
    let (Some(path), Some(origin)) = (&calibration.file, &calibration.origin) else {
        return vec![format!("{line}, as the manifest states it")];
    };
    let mut lines = vec![format!("{line} by {} ({path}, SHA-256 {})", origin.laboratory, origin.sha256)];
    for (position, reference) in origin.references.iter().enumerate() {
        let subject = if position == 0 { "" } else { "that reference was " };
        lines.push(format!("{id}: {subject}calibrated against {}", reference_in_words(reference)));
    }
    lines
}

fn reference_in_words(reference: &ReferenceStandard) -> String {
    let mut words = format!("{},", reference.name);
    words.extend(reference.serial.iter().map(|serial| format!(" serial {serial},")));
    words += &format!(" certificate {} of {}", reference.certificate, reference.date);
    words.extend(reference.laboratory.iter().map(|name| format!(" by {name}")));
    words.extend(reference.sha256.iter().map(|digest| format!(" (SHA-256 {digest})")));
    words
}
