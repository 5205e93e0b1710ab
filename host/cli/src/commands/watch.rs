//! Follows an inquiry on a host to its end, with the same display as `run`.

use std::collections::HashMap;
use std::process::ExitCode;

use inquisitor_api_types::events::{DurableEvent, EndEvent, LogEvent, ProgressEvent};
use inquisitor_api_types::inquiries::{FindingDocument, InquiryDetails, Question, StepKind};
use inquisitor_client::{Client, Following, HostEvent, JsonResponse};
use inquisitor_model::call::LogLevel;
use inquisitor_report::wording::input::accepted;
use inquisitor_report::{Summary, printable, shell_word};
use inquisitor_values::InquiryId;
use jiff::Timestamp;
use serde::de::DeserializeOwned;

use crate::args::{Global, Output};
use crate::progress::{self, Progress};
use crate::{exit, print};

/// The result of following an inquiry until it ended.
pub(crate) struct Ended {
    /// The exit code for the inquiry's verdict.
    pub(crate) code: ExitCode,
    /// The names of the inquiry's reports and charts.
    pub(crate) artifacts: Vec<String>,
    pub(crate) has_finding: bool,
}

/// Follow an inquiry to its end and print its finding.
pub(crate) async fn to_its_end(
    global: &Global,
    client: &Client,
    id: &str,
    quiet: bool,
    view: print::View,
) -> anyhow::Result<Ended> {
    let display = progress::display(quiet);
    let followed = async {
        let details: InquiryDetails = client.get(&["v1", "inquiries", id], &[]).await?.typed()?;
        display.show(&Progress::Started { steps: details.step_details.len(), recorded: 0 });
        if let Some(why) = details.message.as_ref().filter(|_| details.inquiry.queued) {
            display.show(&Progress::Note(why.clone()));
        }
        let mut watched = Watched::default();
        let mut following = Following::new(client, id, None, true);
        while let Some(event) = following.next_event().await? {
            if let Some(progress) = watched.progress(&event) {
                display.show(&progress);
                if let Progress::StepStarted { step } = &progress
                    && details
                        .step_details
                        .iter()
                        .any(|one| one.step.name == *step && one.step.action == StepKind::Ask)
                {
                    let now: InquiryDetails = client.get(&["v1", "inquiries", id], &[]).await?.typed()?;
                    for question in now.questions.iter().filter(|question| question.step == *step) {
                        display.show(&Progress::Note(asked(id, question)));
                    }
                }
            }
        }
        anyhow::Ok(())
    };
    let result = tokio::select! {
        result = followed => result.map(|()| true),
        _ = inquisitor_os::signals::ctrl_c() => Ok(false),
    };
    display.show(&Progress::Ended);
    if !result? {
        print::note(&format!(
            "the inquiry goes on; `inquisitor inquiry events {id} --follow` follows it again, and `inquisitor inquiry cancel {id}` ends it"
        ));
        return Ok(Ended {
            code: ExitCode::from(exit::INTERRUPTED),
            artifacts: Vec::new(),
            has_finding: false,
        });
    }
    let answer = client.get(&["v1", "inquiries", id], &[]).await?;
    let code = conclusion(global, client, &answer, view).await?;
    let details: InquiryDetails = answer.typed()?;
    Ok(Ended { code, has_finding: details.finding.is_some(), artifacts: details.artifacts })
}

/// Print the finding of an ended inquiry, or the reason why it has none.
async fn conclusion(
    global: &Global,
    client: &Client,
    answer: &JsonResponse,
    view: print::View,
) -> anyhow::Result<ExitCode> {
    let details: InquiryDetails = answer.typed()?;
    if global.output != Output::Text {
        show_document(global, answer, &details)?;
    }
    let Some(finding) = &details.finding else {
        if global.output == Output::Text {
            show_failed_cleanups(&details)?;
        }
        let why =
            details.message.as_deref().or(details.inquiry.reason.as_deref()).unwrap_or("no reason is known");
        print::note(&format!("error: there is no finding: {}", printable(why)));
        for step in details.step_details.iter().filter(|step| step.message.is_some()) {
            let message = step.message.as_deref().unwrap_or_default();
            let line = format!("  {}: {message}", step.step.name);
            print::note(&printable(&line));
        }
        return Ok(ExitCode::from(exit::ERROR));
    };
    if global.output == Output::Text {
        let document: FindingDocument =
            client.get(&["v1", "inquiries", &details.inquiry.id, "findings"], &[]).await?.typed()?;
        let checkpoint = &document.provenance.checkpoint;
        let checkpoint = Some((checkpoint.size, checkpoint.root.as_str()));
        show_finding(global, &details, finding, checkpoint, view)?;
    }
    if !details.certificate_refusals.is_empty() {
        details.certificate_refusals.iter().for_each(|why| print::note(&printable(&format!("error: {why}"))));
        return Ok(ExitCode::from(exit::ERROR));
    }
    Ok(unless_cleanup_failed(&details, exit::of(finding.verdict)))
}

/// Returns a question, and the command that answers it.
pub(crate) fn asked(id: &str, question: &Question) -> String {
    let command = format!("inquisitor inquiry answer {id} {}", shell_word(&question.step));
    let how = match &question.answer {
        Some(asked) => format!("answer with {}: {command} --value VALUE", accepted(asked)),
        None => format!("when it is done: {command}"),
    };
    printable(&format!("{}  ({how})", question.question)).into_owned()
}

/// Prints an inquiry as JSON or YAML. Failed cleanups come first, and also go to standard error.
pub(crate) fn show_document(
    global: &Global,
    answer: &JsonResponse,
    details: &InquiryDetails,
) -> anyhow::Result<()> {
    if details.failed_cleanups.is_empty() {
        return print::document(global.output, &answer.value);
    }
    details.failed_cleanups.iter().for_each(|sentence| print::note(&printable(sentence)));
    // The fields of `answer` are sorted by name, but those of `details` keep their order.
    print::document(global.output, details)
}

pub(crate) fn show_failed_cleanups(details: &InquiryDetails) -> anyhow::Result<()> {
    details.failed_cleanups.iter().try_for_each(|sentence| print::text(&printable(sentence)))
}

/// Returns `code`, or the code for an error if a device may still be on.
pub(crate) fn unless_cleanup_failed(details: &InquiryDetails, code: ExitCode) -> ExitCode {
    if details.failed_cleanups.is_empty() { code } else { ExitCode::from(exit::ERROR) }
}

/// Prints the summary of a finding in the same form as `run`.
pub(crate) fn show_finding(
    global: &Global,
    details: &InquiryDetails,
    finding: &inquisitor_model::finding::Finding,
    checkpoint: Option<(u64, &str)>,
    view: print::View,
) -> anyhow::Result<()> {
    let steps = details.step_outcomes();
    print::finding(
        global,
        &Summary {
            inquiry: &InquiryId::new(&details.inquiry.id),
            name: &details.inquiry.name,
            belief: None,
            finding,
            checkpoint,
            steps: &steps,
        },
        view,
    )
}

/// The outcome name of a successful attempt.
const COMPLETED: &str = "completed";

/// State that is kept between the events of an inquiry.
#[derive(Default)]
pub(crate) struct Watched {
    /// When the current attempt of each step began.
    began: HashMap<String, Timestamp>,
}

impl Watched {
    /// The progress to show for an event. `None` for unknown events, which a host of another version may send.
    pub(crate) fn progress(&mut self, event: &HostEvent) -> Option<Progress> {
        match event.kind.as_str() {
            "log" => {
                let LogEvent { step, line } = data(event)?;
                let is_warning = line.level >= LogLevel::Warn;
                Some(Progress::StepLog { step, line: progress::log_line(&line), is_warning })
            }
            "progress" => {
                let ProgressEvent { step, fraction, message } = data(event)?;
                Some(Progress::StepAdvanced { step, fraction, message })
            }
            "end" => {
                let _: EndEvent = data(event)?;
                Some(Progress::Ended)
            }
            kind => self.durable(kind, data(event)?),
        }
    }

    fn durable(&mut self, kind: &str, event: DurableEvent) -> Option<Progress> {
        match kind {
            "step-leased" => {
                let step = event.step?;
                if let Ok(time) = event.time.parse() {
                    self.began.insert(step.clone(), time);
                }
                Some(Progress::StepStarted { step })
            }
            "step-recorded" => {
                let step = event.step?;
                let took_ms =
                    self.began.remove(&step).zip(event.time.parse::<Timestamp>().ok()).and_then(
                        |(began, ended)| u64::try_from(ended.duration_since(began).as_millis()).ok(),
                    );
                let outcome = event.outcome.unwrap_or_default();
                if event.is_final == Some(false) {
                    let attempt = event.attempt.unwrap_or(1);
                    return Some(Progress::StepRetried { step, attempt, failure: outcome, wait_ms: None });
                }
                let readings = usize::try_from(event.readings.unwrap_or(0)).unwrap_or(usize::MAX);
                let failure = (outcome != COMPLETED).then_some(outcome);
                Some(Progress::StepRecorded {
                    step,
                    round: event.round.unwrap_or(0),
                    readings,
                    failure,
                    took_ms,
                })
            }
            "finding-updated" => {
                Some(Progress::Note(format!("the finding so far: {}", event.verdict?.to_uppercase())))
            }
            "inquiry-cancel-requested" => Some(Progress::Note("somebody asked for it to end".to_owned())),
            _ => None,
        }
    }
}

fn data<T: DeserializeOwned>(event: &HostEvent) -> Option<T> {
    T::deserialize(&event.data).ok()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn event(kind: &str, data: serde_json::Value) -> HostEvent {
        HostEvent { index: Some(1), kind: kind.to_owned(), data }
    }

    #[test]
    fn the_time_of_a_step_is_from_its_lease_to_its_record() {
        let mut watched = Watched::default();
        let leased =
            json!({ "index": 1, "time": "2026-11-24T19:00:00.5Z", "step": "a", "attempt": 1, "round": 0 });
        assert_eq!(
            watched.progress(&event("step-leased", leased)),
            Some(Progress::StepStarted { step: "a".to_owned() })
        );
        let recorded = json!({
            "index": 2, "time": "2026-11-24T19:00:01.25Z", "step": "a", "outcome": "completed", "final": true,
            "readings": 3, "round": 0,
        });
        assert_eq!(
            watched.progress(&event("step-recorded", recorded)),
            Some(Progress::StepRecorded {
                step: "a".to_owned(),
                round: 0,
                readings: 3,
                failure: None,
                took_ms: Some(750)
            })
        );
    }

    #[test]
    fn what_this_version_does_not_know_is_left_out() {
        let mut watched = Watched::default();
        for kind in ["something-new", "step-recorded", "log"] {
            assert_eq!(watched.progress(&event(kind, json!({ "index": 1, "time": "t" }))), None);
            assert_eq!(watched.progress(&event(kind, json!("text"))), None);
        }
    }
}
