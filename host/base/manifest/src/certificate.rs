//! Calibrations that come from a certificate's file.
//!
//! This crate reads no file. The caller of [`crate::Parsed::with_certificates`] reads each certificate, and
//! the compiler copies its numbers into the plan.

use crate::placeholder;
use crate::plan::Plan;
use crate::spec::{ArtifactKind, Calibration};

/// The maximum number of calibrations with a `file` in one manifest. Each file is read during validation.
pub const MAX_CERTIFICATES: usize = 100;
/// The maximum size of a certificate's file, in MiB. It leaves room for an attached bundle.
pub const MAX_CERTIFICATE_MIB: u64 = 64;

/// Why a file gives no calibration. Each message continues a sentence that begins with the file's name.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CertificateError {
    /// The file is missing, or may not be read. The string gives the reason.
    #[error("cannot be read: {0}")]
    Unreadable(String),
    /// The file exceeds [`MAX_CERTIFICATE_MIB`].
    #[error("is larger than {MAX_CERTIFICATE_MIB} MiB")]
    TooLarge,
    /// The file is not a certificate that Inquisitor wrote.
    #[error("is not a PDF with the data of a certificate that Inquisitor wrote")]
    Foreign,
    /// The file is cut off, or its data are invalid.
    #[error("is damaged")]
    Damaged,
    /// The file states why no certificate was issued. The string gives the first reason.
    #[error("says that no certificate was issued: {0}")]
    NotIssued(String),
    /// A later release wrote the file.
    #[error("has a format that this release cannot read")]
    LaterFormat,
}

impl CertificateError {
    pub(crate) fn help(&self) -> &'static str {
        match self {
            Self::Unreadable(_) => {
                "put the certificate in or below the manifest's folder; `inquisitor submit` then sends it with the manifest"
            }
            Self::TooLarge => "use the certificate without an attached bundle",
            Self::Foreign => {
                "use the original `calibration_certificate.pdf`; for any other certificate, leave out `file` and copy its numbers into `points`"
            }
            Self::Damaged => "get another copy of the original file",
            Self::NotIssued(_) => "remove the cause, and calibrate the instrument again",
            Self::LaterFormat => "update Inquisitor, or copy the certificate's numbers into `points`",
        }
    }
}

impl Calibration {
    /// Returns this calibration with everything that its certificate's file states.
    #[must_use]
    pub fn filled_from(&self, certified: &Self) -> Self {
        Self {
            file: self.file.clone(),
            due: self.due,
            drift_per_year: self.drift_per_year,
            shared: self.shared.clone(),
            ..certified.clone()
        }
    }
}

impl Plan {
    /// Returns whether the inquiry writes a calibration certificate, or uses one from a file.
    pub fn uses_certificates(&self) -> bool {
        self.reporting.artifacts.iter().any(|one| one.kind == ArtifactKind::CalibrationCertificate)
            || self.calibrations_from_files().next().is_some()
    }

    /// Returns each calibration that was read from a file, with the path of the file.
    pub fn calibrations_from_files(&self) -> impl Iterator<Item = (&str, &Calibration)> {
        let calibrations = self.instruments.values().flat_map(|instrument| &instrument.calibrations);
        calibrations.filter_map(|calibration| Some((calibration.file.as_deref()?, calibration)))
    }

    /// Replaces the placeholders of the inputs in a text.
    pub fn fill_inputs(&self, text: &str) -> String {
        placeholder::fill_text(text, &self.inputs)
    }
}
