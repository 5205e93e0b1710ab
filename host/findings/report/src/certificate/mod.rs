//! The calibration certificate, which compares an instrument (the item) with a reference at each point of a
//! sweep.
//!
//! `options` reads the artifact's parameters. `comparison` computes the error and its uncertainty at each `point`,
//! or finds the `obstacle`s to a certificate. `content` collects what the certificate says, and `pages` lays it
//! out. `data` is the attachment from which [`read`] gets the calibration back, and `corrections` computes the
//! numbers for it from the points after the last `adjustment`.

mod adjustment;
mod comparison;
mod content;
mod corrections;
mod data;
mod obstacle;
mod options;
mod pages;
mod point;
#[cfg(test)]
mod tests;

use inquisitor_decision::numbers::Numbers;
use inquisitor_manifest::ParameterProblem;
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::{Artifact, ArtifactKind, Manifest};
use inquisitor_model::finding::Finding;

use self::comparison::Comparison;
use self::content::Certificate;
pub use self::data::read;
use self::options::Options;
use crate::document::{Block, Properties};
use crate::times::Times;
use crate::{ReportError, ReportInput, StepOutcome, failed_cleanups};

/// Writes the certificate as a PDF. If there are obstacles, the PDF lists them, and has no number and no
/// results.
pub(crate) fn render(
    artifact: &Artifact,
    input: &ReportInput<'_>,
    numbers: &Numbers<'_>,
) -> Result<Vec<u8>, ReportError> {
    let options = Options::filled(&artifact.parameters, input.plan).map_err(ReportError::Parameters)?;
    let times = Times::of_report(input, options.time_zone.clone());
    let (mut document, attachment) = match Comparison::of(&options, input.plan, input.finding, input.steps) {
        Ok(comparison) => {
            let certificate = Certificate::new(&options, &comparison, input, numbers, &times);
            (certificate.document(), data::issued(&certificate)?)
        }
        Err(obstacles) => {
            let reasons: Vec<String> = obstacles.iter().map(ToString::to_string).collect();
            (pages::not_issued(&reasons, input.inquiry), data::not_issued(&reasons)?)
        }
    };
    document.blocks.splice(0..0, failed_cleanups(input.steps).into_iter().map(Block::Warning));
    let author = input.plan.author.as_deref();
    document.pdf(&Properties { author, created: input.submitted, attachments: &[attachment] })
}

/// Returns the problems with a certificate's parameters.
pub(crate) fn check(artifact: &Artifact) -> Vec<ParameterProblem> {
    Options::written(&artifact.parameters).err().unwrap_or_default()
}

/// Returns the reasons why a manifest can never give this artifact, if the artifact is a certificate.
pub fn check_setup(artifact: &Artifact, manifest: &Manifest) -> Vec<ParameterProblem> {
    if artifact.kind != ArtifactKind::CalibrationCertificate {
        return Vec::new();
    }
    let Ok(options) = Options::written(&artifact.parameters) else { return Vec::new() };
    let problem = |obstacle: obstacle::Obstacle| ParameterProblem {
        pointer: format!("/{}", obstacle.parameter()),
        message: obstacle.to_string(),
    };
    obstacle::in_manifest(&options, manifest).into_iter().map(problem).collect()
}

/// Returns a sentence for each certificate that the plan asks for and that was not issued.
pub fn refusals(plan: &Plan, finding: &Finding, steps: &[StepOutcome]) -> Vec<String> {
    let mut sentences = Vec::new();
    for artifact in &plan.reporting.artifacts {
        if artifact.kind == ArtifactKind::CalibrationCertificate
            && let Ok(options) = Options::filled(&artifact.parameters, plan)
            && let Err(obstacles) = Comparison::of(&options, plan, finding, steps)
            && let Some(first) = obstacles.first()
        {
            sentences
                .push(format!("no calibration certificate was issued for `{}`: {first}", options.instrument));
        }
    }
    sentences
}
