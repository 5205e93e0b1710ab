//! Determines whether an inquiry was created with a form or with a manifest. Advice on the inquiry's page can
//! then refer to the fields that the reader has seen.

use inquisitor_api_types::inquiries::{InquiryOrigin, InquirySummary};
use inquisitor_report::Audience;

use crate::check;
use crate::setup::Document;

/// Returns the audience for the page of an inquiry with this manifest.
///
/// The sensor forms store nothing but the manifest. A watch is therefore treated as created by these forms
/// whenever they can edit its manifest, no matter who wrote the manifest.
pub(crate) fn of(inquiry: &InquirySummary, manifest: &str) -> Audience {
    if inquiry.tags.iter().any(|tag| tag == check::TAG) {
        return Audience::Form;
    }
    let is_declared = matches!(inquiry.origin, InquiryOrigin::Declared { .. });
    if inquiry.continuous && !is_declared && Document::parse(manifest).is_ok() {
        Audience::SensorForm
    } else {
        Audience::Manifest
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::setup::Sensor;

    fn watch() -> InquirySummary {
        let summary = json!({
            "id": "i", "manifest_id": "lab", "name": "Lab", "manifest_digest": "d", "tenant": "default", "tags": [],
            "origin": InquiryOrigin::Key { key: "k".to_owned() }, "submitted": "2026-03-02T00:00:00Z", "status": "running",
            "steps": 1, "recorded": 0, "continuous": true, "cancel_requested": false, "missed": 0, "queued": false,
        });
        serde_json::from_value(summary).unwrap()
    }

    fn written_by_the_forms() -> String {
        let mut document = Document::new("lab", "Lab", "UTC");
        let sensor = Sensor { instrument: json!({ "type": "table" }), requirement: json!({ "max": 8 }) };
        document.put("Fridge", sensor);
        document.text()
    }

    #[test]
    fn a_watch_is_read_in_the_terms_of_the_forms_while_they_can_edit_it() {
        let manifest = written_by_the_forms();
        assert_eq!(of(&watch(), &manifest), Audience::SensorForm);

        assert_eq!(of(&watch(), &format!("# Approved by Ada\n{manifest}")), Audience::Manifest);
        let origin = InquiryOrigin::Declared { file: "lab.yaml".to_owned() };
        assert_eq!(of(&InquirySummary { origin, ..watch() }, &manifest), Audience::Manifest);
        assert_eq!(of(&InquirySummary { continuous: false, ..watch() }, &manifest), Audience::Manifest);
    }

    #[test]
    fn a_check_of_files_is_read_in_the_terms_of_its_form() {
        let inquiry = InquirySummary { tags: vec![check::TAG.to_owned()], continuous: false, ..watch() };
        assert_eq!(of(&inquiry, ""), Audience::Form);
    }
}
