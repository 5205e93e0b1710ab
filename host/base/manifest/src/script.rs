//! Locates the scripts that are parameters in a manifest, and builds diagnostics for them.
//!
//! The schema of a plugin's parameters marks a script with `contentMediaType: text/x-…`. The plugin's
//! messages about a script begin with `line N: `. This module turns N into a line of the manifest.

use std::sync::Arc;

use crate::catalogue::{Catalogue, PluginInfo, PluginReference};
use crate::diagnostic::{Code, Diagnostic};
use crate::parameters_schema::ParametersSchema;
use crate::parsed::Parsed;
use crate::source::Span;
use crate::spec::{Instrument, Manifest};
use crate::tree::At;

/// The prefix of `contentMediaType` that marks a parameter as a script.
const MEDIA_TYPE: &str = "text/x-";

/// An instrument whose plugin runs a script from the manifest.
#[derive(Debug, Clone)]
pub struct Script<'a> {
    /// The instrument that contains the script.
    pub instrument: &'a Instrument,
    /// The plugin that runs the script.
    pub plugin: Arc<PluginInfo>,
    index: usize,
    parameter: String,
}

impl ParametersSchema {
    /// Returns the name of the parameter that holds a script, if there is one.
    pub fn script(&self) -> Option<&str> {
        let is_script = |schema: &serde_json::Value| {
            schema.get("contentMediaType")?.as_str().map(|media_type| media_type.starts_with(MEDIA_TYPE))
        };
        let properties = self.get("properties")?.as_object()?;
        properties.iter().find(|(_, schema)| is_script(schema) == Some(true)).map(|(name, _)| name.as_str())
    }
}

impl Parsed {
    /// Returns the instruments that run scripts. Instruments whose plugin is not installed are omitted.
    pub fn scripts(&self, catalogue: &dyn Catalogue) -> Vec<Script<'_>> {
        let instruments = self.manifest.iter().flat_map(|manifest| &manifest.instruments).enumerate();
        instruments
            .filter_map(|(index, instrument)| {
                let plugin = catalogue.resolve(&instrument.kind.parse::<PluginReference>().ok()?).ok()?;
                let parameter = plugin.parameters_schema.script()?.to_owned();
                instrument.parameters.get(&parameter)?.as_str()?;
                Some(Script { instrument, plugin, index, parameter })
            })
            .collect()
    }

    /// Converts an error that a plugin reported about a script into a diagnostic. If `pointer` names a
    /// parameter other than the script, the diagnostic points to that parameter.
    pub fn script_mistake(&self, script: &Script<'_>, pointer: &str, message: &str) -> Diagnostic {
        let own = pointer == format!("/{}", script.parameter);
        let first = self.script_line(script.index, &script.parameter).filter(|_| own);
        let (span, message) = match (line_and_rest(message), first) {
            (Some((line, rest)), Some(first)) => (self.source().text_of_line(first + line - 1), rest),
            _ => (
                self.parameters(script.index).map(|at| at.pointer(pointer).span()).unwrap_or_default(),
                message,
            ),
        };
        self.in_script(Code::InvalidParameter, span, script.index, pointer, message)
    }

    /// The warning that a script was not checked, with the reason.
    pub fn script_not_checked(&self, script: &Script<'_>, why: &str) -> Diagnostic {
        let pointer = format!("/{}", script.parameter);
        let span = self.parameters(script.index).map(|at| at.pointer(&pointer).span()).unwrap_or_default();
        let message = format!("the script was not checked: {why}");
        self.in_script(Code::ScriptNotChecked, span, script.index, &pointer, &message)
    }

    /// Returns a diagnostic at the line where a running script failed. `message` is the step's message, which
    /// has the name of the failure followed by `line N: …`. N is a line of the manifest. Returns `None` if N
    /// is not a line of this instrument's script.
    pub fn script_failure(&self, instrument: &str, message: &str) -> Option<Diagnostic> {
        let (line, rest) = line_and_rest(&message[message.find("line ")?..])?;
        let instruments = &self.manifest.as_ref()?.instruments;
        let index = instruments.iter().position(|one| one.id == instrument)?;
        let (pointer, first, lines) = instruments[index].parameters.iter().find_map(|(name, value)| {
            Some((format!("/{name}"), self.script_line(index, name)?, value.as_str()?.lines().count()))
        })?;
        if !(first..first + lines).contains(&line) {
            return None;
        }
        Some(self.in_script(Code::ScriptFailed, self.source().text_of_line(line), index, &pointer, rest))
    }

    /// Returns the manifest line on which a script begins. Returns `None` if the script's lines do not
    /// correspond to lines of the manifest, as in a quoted string.
    pub(crate) fn script_line(&self, index: usize, parameter: &str) -> Option<usize> {
        let at = self.parameters(index)?.entry(parameter)?;
        let lines: Vec<&str> = at.text()?.lines().map(str::trim).collect();
        let blank = lines.iter().take_while(|line| line.is_empty()).count();
        let (begins, _) = self.source().line(at.span().start);
        // If a YAML block scalar begins with blank lines, the start position that the parser reports is
        // unreliable. So try the likely first lines, and compare the script's lines with the manifest's text
        // at each.
        let is_here = |first: &usize| {
            lines.iter().enumerate().all(|(line, text)| {
                let span = self.source().text_of_line(first + line);
                self.source().slice(span) == *text
            })
        };
        [begins, begins.saturating_sub(blank), begins + 1].into_iter().find(is_here)
    }

    fn parameters(&self, index: usize) -> Option<At<'_>> {
        self.body()?.get(Manifest::INSTRUMENTS)?.item(index)?.get(Instrument::PARAMETERS)
    }

    fn in_script(&self, code: Code, span: Span, index: usize, pointer: &str, message: &str) -> Diagnostic {
        let path = format!("instruments[{index}].parameters{}", pointer.replace('/', "."));
        Diagnostic::new(self.source(), code, span, self.path_of(&path), message)
    }
}

/// Splits a message that begins with `line N: ` into the line number N and the rest of the message.
pub fn line_and_rest(message: &str) -> Option<(usize, &str)> {
    let (line, rest) = message.strip_prefix("line ")?.split_once(": ")?;
    let line = line.parse().ok().filter(|line| *line > 0)?;
    Some((line, rest))
}
