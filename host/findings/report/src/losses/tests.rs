//! Tests the wording of every cause for every audience.

use inquisitor_model::cause::Cause;
use inquisitor_model::legacy::losses::stored_sentence;
use serde_json::{Value, json};

use super::cause;
use crate::audience::Audience;

/// Every untrusted text in these tests contains this word, so that a test can check whether redaction removed
/// it.
const FOREIGN: &str = "foreign";

/// Returns one cause for each code. Each JSON object has the fields of all variants of its type, and
/// deserialization picks only the fields that a variant needs.
fn all_causes() -> Vec<Cause> {
    let excerpt = |name: &str| json!({ "text": format!("{FOREIGN} {name}") });
    let text = |name: &str| format!("{FOREIGN}-{name}");
    let variants = |codes: &str, fields: Value| {
        let with_code = |code: &str| {
            let mut variant = fields.clone();
            variant["code"] = code.into();
            variant
        };
        codes.split_whitespace().map(with_code).collect::<Vec<Value>>()
    };

    let mut faults = variants(
        "repeated_field nested_value wrong_escape too_few_fields wrong_field_count unclosed_quote unclosed_list too_deep \
         broken_json no_object no_text no_column no_header repeated_without_time too_large start refused",
        json!({
            "column": excerpt("column"), "text": excerpt("row"), "fields": 3, "usual": 4, "columns": 2,
            "decimal_comma": "maybe", "max_levels": 128, "time_column": text("time"), "max_bytes": 65536,
            "message": text("error"), "problem": { "code": "skipped_time", "zone": text("zone") },
        }),
    );
    for problem in variants(
        "no_number impossible no_boolean no_integer has_comma has_point other_unit second_quantity unexpected_unit no_time \
         time_out_of_range other_pattern no_offset skipped_time repeated_time counted_time unknown_time_form no_date no_day \
         no_date_order no_base64",
        json!({
            "unit": excerpt("unit"), "usual": excerpt("usual"), "pattern": text("pattern"), "zone": text("zone"),
            "order": FOREIGN,
        }),
    ) {
        faults.push(json!({ "code": "cell", "column": excerpt("column"), "text": excerpt("cell"), "problem": problem }));
    }
    for problem in variants(
        "no_measurement broken_tag repeated_tag broken_field no_comma unclosed_quote inside_string wrong_value wrong_time \
         too_late too_early",
        json!({ "field": excerpt("field"), "count": 99_999_999_999_i64, "time": 1_700_000_000 }),
    ) {
        faults.push(json!({ "code": "point", "text": excerpt("point"), "problem": problem }));
    }

    let mut causes = variants(
        "unreadable_row failed reported driver_changed watch_stopped damaged stopped_while_listening instrument_failed setting_failed no_room \
         input_overflow input_unread not_connected queue_full burst kept_by_broker expired site_store_full site_has_deleted site_clock_unknown sentence",
        json!({
            "file": text("file"), "channel": { "code": "broker", "topic": excerpt("topic") },
            "place": { "line": 6, "item": 2 }, "reading": excerpt("reading"), "fault": { "code": "unclosed_list" },
            "device": text("device"), "message": text("error"), "step": text("step"), "max_queued": 1000, "expiry": 60_000_000_000_u64, "text": text("sentence"),
        }),
    );
    for fault in faults {
        causes.push(json!({ "code": "unreadable_row", "fault": fault }));
    }
    for problem in variants(
        "too_large rows_too_large values_too_large broken_gzip no_text broken_json",
        json!({ "max_bytes": 1 << 20, "message": text("error"), "text": text("json") }),
    ) {
        causes.push(json!({ "code": "unreadable_message", "topic": text("topic"), "problem": problem }));
    }
    for problem in variants(
        "too_few_rows too_few_pages unreachable not_followed no_next next_is_no_address wrong_address other_scheme \
         token_ignored loop empty_pages too_many_pages cannot_join partial damaged_json",
        json!({
            "sign": text("sign"), "announced": 9, "read": 5, "is_address": true, "next": text("next"),
            "similar": [text("similar")], "address": text("address"), "message": text("error"), "scheme": text("scheme"),
            "header": text("header"), "count": 100, "max_pages": 1000, "page": text("page"),
        }),
    ) {
        causes.push(json!({ "code": "missing_pages", "problem": problem }));
    }
    causes.into_iter().map(|cause| serde_json::from_value(cause).unwrap()).collect()
}

/// Lists, for each cause, the sentence that is stored for it, followed by any wordings for an audience that
/// differ from it. The stored sentences must never change.
#[test]
fn causes_in_words() {
    let mut lines = Vec::new();
    for one in all_causes() {
        let mut last = stored_sentence(&one);
        lines.push(format!("stored: {last}"));
        for audience in [Audience::Manifest, Audience::Flags, Audience::Form] {
            let words = cause(&one, audience);
            if words != last {
                lines.push(format!("  {}: {words}", audience.name()));
            }
            last = words;
        }
    }
    insta::assert_snapshot!(lines.join("\n"));
}

#[test]
fn redaction_reaches_every_text_of_a_cause() {
    for mut one in all_causes() {
        for text in one.texts() {
            *text = text.replace(FOREIGN, "[secret]");
        }
        let everything =
            format!("{} {} {}", json!(one), stored_sentence(&one), cause(&one, Audience::Manifest));
        assert!(!everything.contains(FOREIGN), "{everything}");
    }
}
