//! Asks the person at the terminal the questions of `operator` steps.

use std::io::IsTerminal as _;
use std::sync::mpsc;

use anyhow::Context as _;
use inquisitor_conductor::Conductor;
use inquisitor_journal::events::{Event, Observer};
use inquisitor_journal::{
    AttemptStore as _, Command, Inquiry, Journal as _, OpenQuestion, OperatorAnswer, open_questions,
};
use inquisitor_manifest::spec::{Input, InputKind};
use inquisitor_report::wording::input::accepted;
use inquisitor_values::InquiryId;
use tokio::sync::{Notify, oneshot};

use crate::progress::Display;

/// The line that ends the inquiry at a question for a value, where `n` is an answer.
const STOP: &str = "stop";

/// A piece of work for the thread that writes to the terminal.
type Output = Box<dyn FnOnce(&Display) + Send>;

/// Shows the progress of an inquiry, and notices when the inquiry asks a question.
///
/// A thread of its own does the writing. A full pipe or Ctrl-S blocks every write, and must not keep the inquiry
/// from its cleanup.
pub(super) struct Operator {
    outputs: mpsc::Sender<Output>,
    asked: Notify,
}

impl Observer for Operator {
    fn event(&self, inquiry: &InquiryId, event: Event) {
        if matches!(event, Event::Asked { .. }) {
            self.asked.notify_one();
        }
        let inquiry = inquiry.clone();
        self.write(move |display| display.event(&inquiry, event));
    }
}

impl Operator {
    pub(super) fn new(display: Display) -> Self {
        let (outputs, waiting) = mpsc::channel::<Output>();
        std::thread::spawn(move || waiting.into_iter().for_each(|output| output(&display)));
        Self { outputs, asked: Notify::new() }
    }

    fn write(&self, output: impl FnOnce(&Display) + Send + 'static) {
        // This fails only if the thread has panicked, and the inquiry goes on without its progress then.
        let _ = self.outputs.send(Box::new(output));
    }

    /// Shows a line even if progress is not shown.
    pub(super) fn announce(&self, line: &str) {
        let line = line.to_owned();
        self.write(move |display| display.announce(&line));
    }

    /// Waits until everything so far has been written.
    pub(super) async fn flush(&self) {
        // Dropping the sender wakes the receiver.
        let (sender, written) = oneshot::channel::<()>();
        self.write(move |_| drop(sender));
        let _ = written.await;
    }

    /// Asks each question of an inquiry, and records the answer. Returns only if the journal fails.
    pub(super) async fn serve(&self, conductor: &Conductor, id: &InquiryId) -> anyhow::Error {
        loop {
            self.asked.notified().await;
            if let Err(error) = self.ask_open_questions(conductor, id).await {
                return error;
            }
        }
    }

    async fn ask_open_questions(&self, conductor: &Conductor, id: &InquiryId) -> anyhow::Result<()> {
        let inquiry = conductor.inquiry(id).await?.with_context(|| format!("there is no inquiry {id}"))?;
        for question in open_questions(&inquiry) {
            let answer = self.ask(&inquiry, &question).await?;
            // The journal refuses the answer only if the inquiry has ended, and then it no longer matters.
            conductor.propose(answer).await?;
        }
        Ok(())
    }

    /// Returns the command that records the person's answer. The end of standard input counts as a refusal.
    async fn ask(&self, inquiry: &Inquiry, question: &OpenQuestion<'_>) -> anyhow::Result<Command> {
        let is_terminal = std::io::stdin().is_terminal();
        if is_terminal {
            // Discard keys that were pressed earlier, such as a scanner's Enter. They answer no question.
            let _ = inquisitor_os::process::discard_typed_input();
        }
        let by = inquisitor_os::user::name().unwrap_or_else(|| "the operator".to_owned());
        loop {
            self.announce(&format!("{} [{}]", question.question, choices(question.answer)));
            let Some(line) = read_line().await else {
                self.announce("standard input has ended, so nobody can answer");
                break;
            };
            let value = match (question.answer, line.trim().to_lowercase().as_str()) {
                _ if line.trim() == STOP => break,
                (Some(_), _) => Some(line),
                (None, "" | "y" | "yes") => None,
                (None, "n" | "no") => break,
                (None, _) => continue,
            };
            match Command::answer(inquiry, question, OperatorAnswer { is_done: true, value, by: by.clone() })
            {
                Ok(command) => return Ok(command),
                Err(error) => self.announce(&error.to_string()),
            }
            // The next line of a pipe was written for the next question.
            if !is_terminal {
                break;
            }
        }
        Ok(Command::answer(inquiry, question, OperatorAnswer { is_done: false, value: None, by })?)
    }
}

/// Says what the person can type.
fn choices(asked: Option<&Input>) -> String {
    let Some(asked) = asked else { return "Enter: done, n: stop".to_owned() };
    let values = if asked.kind == InputKind::Boolean { "y: yes, n: no".to_owned() } else { accepted(asked) };
    format!("{values}, {STOP}: end the test")
}

/// Reads a line of standard input. A plain thread does the reading, because Tokio would wait for a blocked task of
/// its own before the process can exit.
async fn read_line() -> Option<String> {
    let (sender, line) = oneshot::channel();
    std::thread::spawn(move || sender.send(std::io::stdin().lines().next().and_then(Result::ok)));
    line.await.ok().flatten()
}
