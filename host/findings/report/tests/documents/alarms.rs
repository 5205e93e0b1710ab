//! Alarms, acknowledgements and pauses in the reports.

use inquisitor_manifest::spec::{Artifact, ArtifactFormat, ArtifactKind};
use inquisitor_model::alarm::{Alarm, AlarmCause, Closing, Incident, Pause, Progress, Signature, Topic};
use inquisitor_report::{AlarmLog, ReportInput, render, wording};
use inquisitor_values::{TimeSpan, Timestamp};

use crate::common::fridge;

const HOUR: TimeSpan = TimeSpan::HOUR;

fn report(format: ArtifactFormat) -> Vec<u8> {
    let case = fridge();
    let at = |hours: u64| case.finding.requirements[0].from + hours * HOUR;
    let signature =
        |reason: &str| Signature { key: "k7".into(), name: "Ada".into(), reason: reason.into(), at: at(3) };
    let alarm = |id, cause, limit, closing, acknowledgement| {
        let topic = Topic { requirement: "storage".into(), subject: "shelf".into(), cause };
        let quantity = "temperature".into();
        let unit = "Cel".into();
        let incident =
            Incident { topic, quantity, unit, limit, value: Some(9.4), since: at(1), raised: at(2) };
        Alarm {
            id,
            inquiry: "q".into(),
            opened: at(2),
            incident,
            closing,
            acknowledgement,
            progress: None,
            follow_up: None,
            beyond: None,
        }
    };
    let back = Some(Closing { until: at(3), value: Some(5.0) });
    let log = AlarmLog {
        period: Some("2026-03-29".into()),
        alarms: vec![
            alarm(
                12,
                AlarmCause::Above,
                Some(8.0),
                back,
                Some(signature("Door open\n# <script>alert(1)</script>")),
            ),
            alarm(15, AlarmCause::NoData, None, None, None),
        ],
        notes: Vec::new(),
        pauses: vec![Pause {
            id: 9,
            from: at(4),
            until: at(5),
            subjects: vec!["shelf".into()],
            signature: signature("Calibration"),
        }],
    };
    let artifact = Artifact { kind: ArtifactKind::ComplianceReport, format, parameters: Default::default() };
    render(&artifact, &ReportInput { log: Some(&log), ..case.input() }, &case.numbers()).unwrap()
}

#[test]
fn a_report_says_who_answered_each_alarm_when_and_why() {
    let text = String::from_utf8(report(ArtifactFormat::Markdown)).unwrap();
    assert!(text.lines().next().unwrap().contains(", 2026-03-29"), "{text}");
    let sections =
        text.split("\n## ").filter(|section| section.starts_with("Alarms") || section.starts_with("Pauses"));
    insta::assert_snapshot!(Vec::from_iter(sections).join("\n"));
}

#[test]
fn every_format_has_the_alarms_and_a_reason_stays_text() {
    let html = String::from_utf8(report(ArtifactFormat::Html)).unwrap();
    assert!(html.contains("&lt;script&gt;alert(1)") && !html.contains("<script>alert"));
    let json: serde_json::Value = serde_json::from_slice(&report(ArtifactFormat::Json)).unwrap();
    assert_eq!([&json["period"], &json["alarms"][0]["acknowledgement"]["name"]], ["2026-03-29", "Ada"]);
    assert!(report(ArtifactFormat::Pdf).starts_with(b"%PDF"));
}

#[test]
fn an_alarm_has_the_digits_that_tell_its_reading_from_the_limit() {
    let summary = |cause, value: Option<f64>, progress| {
        let topic = Topic { requirement: "storage".into(), subject: "shelf".into(), cause };
        let limit = value.and(Some(8.0));
        let incident = Incident {
            topic,
            quantity: "temperature".into(),
            unit: "Cel".into(),
            limit,
            value,
            since: Timestamp::EPOCH,
            raised: Timestamp::EPOCH,
        };
        wording::alarm::summary(&Alarm {
            id: 1,
            inquiry: "q".into(),
            opened: Timestamp::EPOCH,
            incident,
            closing: None,
            acknowledgement: None,
            follow_up: None,
            beyond: None,
            progress,
        })
    };
    assert_eq!(summary(AlarmCause::Above, Some(9.0), None), "temperature 9 °C, above 8 °C");
    assert_eq!(summary(AlarmCause::Above, Some(8.0004), None), "temperature 8.0004 °C, above 8 °C");
    assert_eq!(
        summary(AlarmCause::Above, Some(9.0), Some(Progress { latest: 10.0, peak: 12.5 })),
        "temperature 9 °C, above 8 °C; now 10 °C, peak 12.5 °C"
    );
    assert_eq!(summary(AlarmCause::NoData, None, None), "no reading of temperature");
    let breaches = [
        (AlarmCause::Overload, Some(9.9e37), "temperature beyond the measuring range"),
        (AlarmCause::Overload, Some(-9.9e37), "temperature below the measuring range"),
        (
            AlarmCause::AllowanceUsedUp,
            Some(9.0),
            "temperature 9 °C, over the total time allowed for excursions",
        ),
        (AlarmCause::MeanKineticTemperature, Some(8.5), "mean kinetic temperature 8.5 °C, above 8 °C"),
        (AlarmCause::InstrumentsFail, None, "temperature out of limits at too many instruments"),
        (AlarmCause::Belief, Some(9.0), "temperature 9 °C, out of the expected state"),
    ];
    for (cause, value, words) in breaches {
        assert_eq!(summary(cause, value, None), words);
    }
}
