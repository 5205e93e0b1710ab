//! Checks the calibrations that name a file, and the artifacts that are calibration certificates.

use super::Rules;
use crate::certificate::MAX_CERTIFICATES;
use crate::declare::Declared;
use crate::diagnostic::Code;
use crate::path::Path;
use crate::placeholder;
use crate::spec::{Artifact, ArtifactFormat, ArtifactKind, Calibration, Manifest, Reporting};
use crate::text_rule::suggest;
use crate::tree::At;

impl Rules<'_> {
    pub(super) fn calibration_certificates(&mut self, body: At<'_>, path: &Path<'_>) {
        let calibrations = self.manifest.instruments.iter().flat_map(|one| &one.calibrations);
        if calibrations.filter(|one| one.file.is_some()).count() > MAX_CERTIFICATES
            && let Some(at) = body.get(Manifest::INSTRUMENTS)
        {
            let message = format!("more than {MAX_CERTIFICATES} calibrations have a `file`");
            let help = "split the manifest, or copy the certificates' numbers into `points`".to_owned();
            self.push(at, Code::OutOfRange, &path.field(Manifest::INSTRUMENTS), message, Some(help));
        }
        let Some(artifacts) = body.at(&[Manifest::REPORTING, Reporting::ARTIFACTS]) else { return };
        let path = path.field(Manifest::REPORTING);
        let path = path.field(Reporting::ARTIFACTS);
        for (index, at) in artifacts.items().enumerate() {
            if at.get(Artifact::KIND).and_then(ArtifactKind::read)
                == Some(ArtifactKind::CalibrationCertificate)
            {
                self.certificate(at, &path.index(index));
            }
        }
    }

    fn certificate(&mut self, artifact: At<'_>, path: &Path<'_>) {
        if let Some(at) = artifact.get(Artifact::FORMAT)
            && ArtifactFormat::read(at).is_some_and(|format| format != ArtifactFormat::Pdf)
        {
            let message = "a calibration certificate is always a PDF".to_owned();
            let help = "leave `format` out; the PDF has its data attached as JSON".to_owned();
            self.push(at, Code::Conflict, &path.field(Artifact::FORMAT), message, Some(help));
        }
        let inputs = &self.manifest.inputs;
        let path = path.field(Artifact::PARAMETERS);
        for parameter in artifact.get(Artifact::PARAMETERS).into_iter().flat_map(At::entries) {
            for (_, name) in placeholder::find(parameter.text().unwrap_or_default()) {
                if inputs.iter().any(|(declared, _)| declared == name) {
                    continue;
                }
                let help = if inputs.is_empty() {
                    "declare it under `inputs`".to_owned()
                } else {
                    suggest(name, inputs.iter().map(|(declared, _)| declared.as_str()))
                };
                let message =
                    format!("`{{{{{name}}}}}` is not an input, so the certificate would print it as it is");
                self.push(
                    parameter,
                    Code::InvalidParameter,
                    &path.key(parameter.key_text()),
                    message,
                    Some(help),
                );
            }
        }
    }

    /// Checks that a calibration with a `file` has no field that the file states too.
    pub(super) fn calibration_from_file(&mut self, calibration: At<'_>, path: &Path<'_>) {
        let stated = [
            Calibration::UNIT,
            Calibration::CERTIFICATE,
            Calibration::DATE,
            Calibration::POINTS,
            Calibration::OFFSET,
            Calibration::RESOLUTION,
        ];
        for key in stated {
            let Some(at) = calibration.get(key) else { continue };
            let message = format!(
                "`{key}` does not go with `file`, because the certificate has the calibration's data"
            );
            self.push(at, Code::Conflict, &path.field(key), message, Some("leave it out".to_owned()));
        }
    }
}
