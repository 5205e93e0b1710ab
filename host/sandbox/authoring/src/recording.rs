//! Records a call with real devices, and reads and writes the files of recordings.

use std::path::Path;
use std::sync::Arc;

use anyhow::{Context as _, ensure};
use futures::future::LocalBoxFuture;
use inquisitor_captures::{Recording, Schemas};
use inquisitor_net::conversation::{Recorder, Tap};
use inquisitor_runtime::request::Report;
use inquisitor_values::Timestamp;

use crate::callable::{CallOptions, CallParameters, Callable};

/// Fails if writing to `file` would overwrite anything other than a recording or an empty file.
pub fn check_place(file: &Path) -> anyhow::Result<()> {
    let Ok(about) = file.metadata() else { return Ok(()) };
    let is_free = about.is_file() && (about.len() == 0 || read(file).is_ok());
    ensure!(is_free, "{} exists and is no recording; name another file", file.display());
    Ok(())
}

/// A call whose traffic was recorded.
pub struct RecordedCall<'a> {
    /// The result of the call.
    pub report: Report,
    schemas: &'a Schemas,
    recording: Recording,
}

impl<'a> RecordedCall<'a> {
    /// Calls the plugin once, and records the call in memory.
    pub fn make(
        callable: &'a Callable,
        options: &'a CallOptions,
        given: CallParameters,
    ) -> LocalBoxFuture<'a, anyhow::Result<Self>> {
        Box::pin(async move {
            let recorder = Arc::<Recorder>::default();
            let began = Timestamp::now();
            let report =
                callable.call_tapped(options, given.clone(), Some(Tap::Recorder(recorder.clone()))).await?;
            let mut recording = Recording::new(given.instrument, given.step, recorder.conversation());
            recording.substrate = options.portable_substrate();
            recording.seed = if options.seed == 0 { None } else { Some(options.seed) };
            recording.expect(&report.result, &(began..=Timestamp::now()));
            Ok(Self { report, schemas: &callable.schemas, recording })
        })
    }

    /// Writes the call to `file`, with its secrets hidden. Returns the names of those secrets.
    pub fn write(mut self, file: &Path) -> anyhow::Result<Vec<String>> {
        let secrets = self.recording.hide_secrets(self.schemas);
        write(file, &self.recording.to_text()?)?;
        Ok(secrets)
    }
}

pub(crate) fn read(file: &Path) -> anyhow::Result<Recording> {
    let text = inquisitor_os::text::read(file).with_context(|| format!("cannot read {}", file.display()))?;
    serde_saphyr::from_str(&text).with_context(|| format!("{} is not a recording", file.display()))
}

/// Writes the text of a recording, and makes its folder if necessary.
pub fn write(file: &Path, text: &str) -> anyhow::Result<()> {
    inquisitor_component_build::write_if_changed(file, text.as_bytes())?;
    Ok(())
}
