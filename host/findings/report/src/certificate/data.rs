//! The file `certificate.json` that is attached to a certificate, and the reader that gets it back.
//!
//! A host reads uploaded certificates in its own process, so the reader does not parse the PDF. It searches the
//! bytes for attached files, inflates a bounded number of bytes, and parses them as JSON. The checksum of the
//! compressed stream reveals damage.

use std::io::{self, Read, Write as _};

use flate2::Compression;
use flate2::bufread::ZlibDecoder;
use flate2::write::ZlibEncoder;
use inquisitor_manifest::spec::{Calibration, CalibrationPoint, MAX_POINTS};
use inquisitor_manifest::{
    CertificateError, CertificateOrigin, MAX_CERTIFICATE_MIB, ReferenceStandard, digest,
};
use inquisitor_model::format;
use inquisitor_model::units::check_unit;
use inquisitor_statistics::coverage;
use inquisitor_values::Timestamp;
use memchr::memmem::{find, find_iter, rfind};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::content::Certificate;
use super::point::Compared;
use crate::ReportError;
use crate::document::Attachment;
use crate::text::printable;

pub(super) const NAME: &str = "certificate.json";
const MEDIA_TYPE: &str = "application/json";
/// The description of the attachment. It is not compressed, so it also identifies a damaged certificate.
const DESCRIPTION: &str = "The data of the calibration certificate";
/// The key with which the data begin. Its value is the version of the format.
const KEY: &str = "inquisitor_calibration_certificate";
const VERSION: u32 = 1;

/// The maximum size of the data. A certificate with the most points needs less than half of it.
const MAX_DATA_BYTES: u64 = 2 << 20;
/// The maximum size of the texts that are copied into a plan, as JSON.
const MAX_TEXT_BYTES: usize = 64 << 10;
/// The number of places in a file at which the reader looks for the data.
const MAX_CANDIDATES: usize = 8;
/// The maximum distance in bytes from the type of an attached file to its content.
const MAX_DICTIONARY_BYTES: usize = 1024;
/// The number of bytes at the end of a PDF that must contain its end marker.
const TAIL_BYTES: usize = 1024;

/// The part of the data that a later inquiry uses.
#[derive(Serialize, Deserialize)]
struct Certified {
    number: String,
    /// The time of the last reading, in RFC 3339.
    calibrated: String,
    laboratory: String,
    item: String,
    serial: String,
    quantity: String,
    unit: String,
    resolution: f64,
    references: Vec<ReferenceStandard>,
    corrections: Vec<CalibrationPoint>,
}

/// The data as they are written. The version comes first, so that the reader recognizes them.
#[derive(Serialize)]
struct Written<T> {
    inquisitor_calibration_certificate: u32,
    #[serde(flatten)]
    certified: Option<Certified>,
    #[serde(flatten)]
    rest: T,
}

/// The fields that tell whether the other fields can be read.
#[derive(Deserialize)]
struct Head {
    inquisitor_calibration_certificate: u32,
    #[serde(default)]
    not_issued: Vec<String>,
}

pub(super) fn issued(certificate: &Certificate<'_>) -> Result<Attachment, ReportError> {
    let options = certificate.options;
    let particulars = &options.particulars;
    let certified = Certified {
        number: certificate.number.clone(),
        calibrated: format::time(certificate.until),
        laboratory: particulars.laboratory.clone(),
        item: particulars.item.clone(),
        serial: particulars.serial.clone(),
        quantity: options.quantity.clone(),
        unit: options.unit.clone(),
        resolution: options.resolution,
        references: certificate.references.clone(),
        corrections: certificate.corrections.clone(),
    };
    let mut results: Vec<Value> = certificate.comparison.points.iter().map(result).collect();
    for result in &mut results[..certificate.comparison.as_found] {
        result["as_found"] = true.into();
    }
    let rest = json!({
        "inquiry": certificate.input.inquiry,
        "customer": particulars.customer,
        "coverage_probability": coverage::LEVEL,
        "results": results,
    });
    attachment(Some(certified), &rest)
}

fn result(point: &Compared) -> Value {
    let uncertainty = point.uncertainty();
    let budget = &point.budget;
    json!({
        "point": point.number,
        "reference": point.reference,
        "indication": point.indication,
        "readings": point.readings,
        "error": point.error(),
        "standard_uncertainty": uncertainty.standard,
        // JSON writes an infinite number as null.
        "degrees_of_freedom": uncertainty.degrees_of_freedom,
        "coverage_factor": point.coverage_factor(),
        "expanded_uncertainty": uncertainty.expanded(),
        "budget": {
            "reference": budget.reference.standard,
            "scatter_of_reference": budget.scatter_of_reference.standard,
            "repeatability": budget.repeatability.standard,
            "resolution": budget.resolution.standard,
            "others": budget.others.standard,
        },
    })
}

pub(super) fn not_issued(reasons: &[String]) -> Result<Attachment, ReportError> {
    attachment(None, &json!({ "not_issued": &reasons[..reasons.len().min(MAX_POINTS)] }))
}

fn attachment(certified: Option<Certified>, rest: &Value) -> Result<Attachment, ReportError> {
    let written = Written { inquisitor_calibration_certificate: VERSION, certified, rest };
    let json = serde_json::to_vec_pretty(&written).map_err(|error| ReportError::Json(error.to_string()))?;
    let mut encoder = ZlibEncoder::new(Vec::new(), Compression::default());
    let deflated = encoder.write_all(&json).and_then(|()| encoder.finish());
    Ok(Attachment {
        name: NAME,
        media_type: MEDIA_TYPE,
        description: DESCRIPTION,
        size: json.len() as u64,
        deflated: deflated.map_err(|error| ReportError::Pdf(error.to_string()))?,
    })
}

/// Reads the calibration from a certificate. The file is untrusted.
///
/// # Errors
/// If the file is not an intact certificate that Inquisitor issued.
pub fn read(file: impl Read) -> Result<Calibration, CertificateError> {
    let limit = MAX_CERTIFICATE_MIB << 20;
    let mut pdf = Vec::new();
    let unreadable = |error: io::Error| CertificateError::Unreadable(error.to_string());
    if file.take(limit + 1).read_to_end(&mut pdf).map_err(unreadable)? as u64 > limit {
        return Err(CertificateError::TooLarge);
    }
    if !pdf.starts_with(b"%PDF-") {
        return Err(CertificateError::Foreign);
    }
    if rfind(&pdf[pdf.len().saturating_sub(TAIL_BYTES)..], b"%%EOF").is_none() {
        return Err(CertificateError::Damaged);
    }
    let mut candidates = find_iter(&pdf, b"/EmbeddedFile").take(MAX_CANDIDATES);
    let Some(json) = candidates.find_map(|start| inflated(&pdf[start..])) else {
        let is_ours = find(&pdf, DESCRIPTION.as_bytes()).is_some();
        return Err(if is_ours { CertificateError::Damaged } else { CertificateError::Foreign });
    };
    let head: Head = serde_json::from_slice(&json).map_err(|_| CertificateError::Damaged)?;
    if head.inquisitor_calibration_certificate != VERSION {
        return Err(CertificateError::LaterFormat);
    }
    if let Some(reason) = head.not_issued.first() {
        return Err(CertificateError::NotIssued(printable(reason).into_owned()));
    }
    let certified: Certified = serde_json::from_slice(&json).map_err(|_| CertificateError::Damaged)?;
    // The same certificate may come with or without its bundle, so the digest leaves the bundle out.
    let report = crate::appendix::Attached::find(&pdf).map_or(pdf.as_slice(), |attached| attached.report);
    certified.into_calibration(digest(report)).ok_or(CertificateError::Damaged)
}

/// Returns the content of the first stream in `object`, if it is intact and has a certificate's data.
fn inflated(object: &[u8]) -> Option<Vec<u8>> {
    let keyword = b"stream";
    let start = find(&object[..object.len().min(MAX_DICTIONARY_BYTES)], keyword)? + keyword.len();
    let mut content = ZlibDecoder::new(object[start..].trim_ascii_start()).take(MAX_DATA_BYTES);
    let beginning = format!("{{\n  \"{KEY}\"");
    let mut json = vec![0; beginning.len()];
    content.read_exact(&mut json).ok()?;
    if json != beginning.as_bytes() {
        return None;
    }
    content.read_to_end(&mut json).ok()?;
    // At the limit, the decoder has not reached the checksum.
    if content.limit() == 0 { None } else { Some(json) }
}

impl Certified {
    /// Returns `None` if a value is one that a manifest could not have either.
    fn into_calibration(self, sha256: String) -> Option<Calibration> {
        let texts =
            (&self.number, &self.laboratory, &self.item, &self.serial, &self.quantity, &self.references);
        let is_usable = |one: &CalibrationPoint| one.expanded_uncertainty > 0.0 && one.coverage_factor > 0.0;
        let is_valid = (1..=MAX_POINTS).contains(&self.corrections.len())
            && self.corrections.iter().all(is_usable)
            && self.corrections.is_sorted_by(|a, b| a.at < b.at)
            && self.resolution > 0.0
            && check_unit(&self.unit).is_ok()
            && !self.references.is_empty()
            && serde_json::to_vec(&texts).is_ok_and(|json| json.len() <= MAX_TEXT_BYTES);
        if !is_valid {
            return None;
        }
        let origin = CertificateOrigin {
            sha256,
            item: self.item,
            laboratory: self.laboratory,
            references: self.references,
        };
        Some(Calibration {
            quantity: Some(self.quantity),
            unit: Some(self.unit),
            certificate: Some(self.number),
            serial: Some(self.serial),
            date: Some(Timestamp::from_jiff(self.calibrated.parse().ok()?)?),
            points: self.corrections,
            resolution: Some(self.resolution),
            origin: Some(origin),
            ..Calibration::default()
        })
    }
}
