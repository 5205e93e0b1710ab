//! Diagnostics, which give the problem in a manifest, its location, and a suggested fix.

use std::collections::HashSet;
use std::fmt;
use std::ops::Range;

use inquisitor_values::text::shorten;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::edition::Edition;
use crate::source::{Position, Source, Span};

/// The maximum number of diagnostics that are kept. The rest are only counted. Nobody reads more than this,
/// and a hostile manifest may have a mistake in every byte.
pub const MAX_DIAGNOSTICS: usize = 1000;

/// The maximum length of a message or a help text, in characters. Text quoted from the manifest could
/// otherwise be as long as the manifest.
const MAX_TEXT: usize = 2000;
/// The number of diagnostics after which no more suggestions for misspelt names are computed.
const HELPED: usize = 100;

/// Whether a diagnostic stops a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Severity {
    /// The manifest cannot be run.
    Error,
    /// The manifest can be run, but probably not as its author intended.
    Warning,
}

/// Declares each diagnostic code in one place, with its variant, name, severity and description.
macro_rules! codes {
    ($($(#[doc = $doc:literal])+ $variant:ident = $name:literal, $severity:ident;)+) => {
        /// The kind of mistake that a diagnostic reports. The names are stable, so scripts may rely on them.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        pub enum Code {
            $($(#[doc = $doc])+ #[serde(rename = $name)] $variant,)+
        }

        impl Code {
            /// Every code there is.
            pub const ALL: &'static [Self] = &[$(Self::$variant,)+];

            /// The name, in lower case with hyphens.
            pub fn name(self) -> &'static str {
                match self { $(Self::$variant => $name,)+ }
            }

            /// Returns the severity, which says whether the diagnostic stops a run. Every diagnostic with
            /// this code has the same severity.
            pub fn severity(self) -> Severity {
                match self { $(Self::$variant => Severity::$severity,)+ }
            }
        }
    };
}

codes! {
    /// The text is not UTF-8.
    NotUtf8 = "not-utf8", Error;
    /// The text is larger, or has more nodes, than a host accepts.
    TooLarge = "too-large", Error;
    /// Lists and objects are nested more deeply than a host accepts.
    TooDeep = "too-deep", Error;
    /// The text is not YAML.
    YamlSyntax = "yaml-syntax", Error;
    /// The manifest is empty.
    Empty = "empty", Error;
    /// There is more than one document in the file.
    MultipleDocuments = "multiple-documents", Error;
    /// A key is given twice.
    DuplicateKey = "duplicate-key", Error;
    /// A key is not text.
    InvalidKey = "invalid-key", Error;
    /// The manifest uses the YAML merge key `<<`, which is not supported.
    MergeKey = "merge-key", Error;
    /// The manifest uses a YAML tag that the format does not support.
    UnsupportedTag = "unsupported-tag", Error;
    /// A field that the format does not have.
    UnknownField = "unknown-field", Error;
    /// A required field is missing.
    MissingField = "missing-field", Error;
    /// A value has the wrong type for its field.
    WrongType = "wrong-type", Error;
    /// A number, a length or a count beyond its bounds.
    OutOfRange = "out-of-range", Error;
    /// A value that is not one of the field's allowed keywords.
    UnknownValue = "unknown-value", Error;
    /// A text that does not have the form that the field takes.
    InvalidValue = "invalid-value", Error;
    /// A feature that is part of the format, but that this version of the host does not support.
    Unsupported = "unsupported", Error;
    /// Two fields contradict each other.
    Conflict = "conflict", Error;
    /// A name that must be unique is given twice.
    DuplicateName = "duplicate-name", Error;
    /// The manifest refers to an instrument that it does not declare.
    UnknownInstrument = "unknown-instrument", Error;
    /// `depends_on` names a step that does not exist.
    UnknownDependency = "unknown-dependency", Error;
    /// Steps wait for each other.
    DependencyCycle = "dependency-cycle", Error;
    /// The manifest refers to a state that is not in `belief.states`.
    UnknownState = "unknown-state", Error;
    /// More than one state of the belief has no range of values, so readings cannot tell those states apart.
    UnobservedState = "unobserved-state", Error;
    /// The arbitration method needs more instruments to tolerate `max_faulty` faulty ones.
    TooFewInstruments = "too-few-instruments", Error;
    /// A secret reference starts with `${` but lacks its name or its closing brace.
    MalformedSecret = "malformed-secret", Error;
    /// A secret reference in a field where secret references are not resolved.
    MisplacedSecret = "misplaced-secret", Warning;
    /// A type of step that the host does not know.
    UnknownStepType = "unknown-step-type", Error;
    /// A phase given as a plain name that the host does not know.
    UnknownPhase = "unknown-phase", Error;
    /// A field that has no effect in its context.
    IgnoredField = "ignored-field", Warning;
    /// A step that runs later than its position in the manifest suggests.
    LateStep = "late-step", Warning;
    /// A cleanup that an early end of the inquiry would hold back.
    ConditionalCleanup = "conditional-cleanup", Warning;
    /// No such plugin is installed.
    PluginNotInstalled = "plugin-not-installed", Error;
    /// The host has the plugin but has not loaded it yet.
    PluginNotLoaded = "plugin-not-loaded", Error;
    /// The plugin is installed, but not in the requested version.
    PluginVersionNotInstalled = "plugin-version-not-installed", Error;
    /// More than one installed plugin goes by this name.
    AmbiguousPlugin = "ambiguous-plugin", Error;
    /// The plugin's own JSON Schema cannot be used.
    InvalidPluginSchema = "invalid-plugin-schema", Error;
    /// A parameter that the plugin's JSON Schema refuses.
    InvalidParameter = "invalid-parameter", Error;
    /// The polls of one line cannot fit in their intervals.
    LineTooSlow = "line-too-slow", Warning;
    /// A script that could not be checked before the run.
    ScriptNotChecked = "script-not-checked", Warning;
    /// A script that failed while it ran.
    ScriptFailed = "script-failed", Error;
    /// The plugin needs more memory than `limits.memory` allows.
    NotEnoughMemory = "not-enough-memory", Error;
    /// The plugin requests a capability that the manifest does not grant.
    CapabilityNotAsked = "capability-not-asked", Warning;
    /// No declared instrument measures the quantity.
    UnmeasuredQuantity = "unmeasured-quantity", Warning;
    /// A requirement or a derived quantity needs readings that the instruments can never supply.
    ImpossibleRequirement = "impossible-requirement", Error;
    /// A verdict would rest on simulated readings that nobody asked for.
    UnaskedSimulation = "unasked-simulation", Error;
    /// The history of a continuous inquiry is so short that readings are dropped before the axioms have
    /// judged them.
    HistoryTooShort = "history-too-short", Error;
    /// The manifest does not list the instruments that a requirement covers, and it is unknown which
    /// instruments measure the quantity.
    UnlistedInstruments = "unlisted-instruments", Warning;
    /// No requirement covers a continuously observed instrument.
    UnwatchedInstrument = "unwatched-instrument", Warning;
    /// No requirement judges an instrument, because its `quantity` is misspelt.
    MisspeltQuantity = "misspelt-quantity", Error;
    /// Two instruments read the very same data.
    DuplicateInstrument = "duplicate-instrument", Warning;
    /// An axiom states a limit that was probably meant as a requirement.
    LimitAsAxiom = "limit-as-axiom", Warning;
    /// An input has no default, and no value was given.
    MissingInput = "missing-input", Error;
    /// A value does not fit its input, or the manifest has no such input.
    InvalidInput = "invalid-input", Error;
    /// A placeholder names neither an input nor a variable.
    UnknownPlaceholder = "unknown-placeholder", Warning;
    /// A placeholder would have no value in a command or a limit.
    UnfilledPlaceholder = "unfilled-placeholder", Error;
    /// A broken limit can stop a procedure that has no cleanup.
    NoCleanup = "no-cleanup", Warning;
    /// A number in a formula may repeat the conversion of its units.
    AmbiguousFormula = "ambiguous-formula", Warning;
    /// The file of a calibration is missing or damaged, or is not the certificate of this instrument.
    InvalidCertificate = "invalid-certificate", Error;
    /// The address of a database has an option that the host would not follow.
    UnsupportedOption = "unsupported-option", Error;
    /// A unit that is not a UCUM code.
    InvalidUnit = "invalid-unit", Error;
    /// An expression that cannot be compiled.
    InvalidExpression = "invalid-expression", Error;
    /// The plan would have more steps or more dependencies than a host accepts.
    PlanTooLarge = "plan-too-large", Error;
}

impl Code {
    /// Returns whether a manifest of this edition is valid in spite of this mistake.
    fn is_accepted_in(self, edition: Edition) -> bool {
        edition == Edition::First
            && matches!(
                self,
                Self::UnknownStepType
                    | Self::UnknownPhase
                    | Self::UnaskedSimulation
                    | Self::UnsupportedOption
                    | Self::MisspeltQuantity
            )
    }
}

impl fmt::Display for Code {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.name())
    }
}

/// One thing that is wrong with a manifest.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = ManifestDiagnostic)]
pub struct Diagnostic {
    /// The severity: `error` prevents the manifest from running, and `warning` does not.
    #[schema(value_type = String)]
    pub severity: Severity,
    /// A stable code for the kind of mistake.
    #[schema(value_type = String, example = "unknown-field")]
    pub code: Code,
    /// The name of the file, as the caller gave it. It is `manifest` if the text was received over the
    /// network.
    pub file: String,
    /// The line number, starting at 1.
    pub line: usize,
    /// The column in characters, starting at 1.
    pub column: usize,
    /// The byte range of the text that is wrong.
    pub span: Span,
    /// The path of the field with the mistake. It is empty if the mistake is not in a field.
    #[schema(example = "manifest.protocol.phases[0].steps[1].instrument")]
    pub path: String,
    /// What is wrong.
    pub message: String,
    /// Advice on how to correct the mistake.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub help: Option<String>,
    /// Another location in the text that is relevant to the mistake, such as the first of two duplicates.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub related: Option<Related>,
}

/// Another location in the text that is relevant to a diagnostic.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = RelatedPlace)]
pub struct Related {
    /// A description of the text at this location.
    pub message: String,
    /// The line number, starting at 1.
    pub line: usize,
    /// The column in characters, starting at 1.
    pub column: usize,
    /// The byte range of the location in the text.
    pub span: Span,
}

impl Diagnostic {
    /// A diagnostic for a part of the text.
    pub(crate) fn new(
        source: &Source,
        code: Code,
        span: Span,
        path: impl fmt::Display,
        message: impl Into<String>,
    ) -> Self {
        let Position { line, column } = source.position(span.start);
        Self {
            severity: code.severity(),
            code,
            file: source.name().to_owned(),
            line,
            column,
            span,
            path: path.to_string(),
            message: shorten(&message.into(), MAX_TEXT),
            help: None,
            related: None,
        }
    }

    /// Adds a suggested fix.
    pub(crate) fn help(mut self, help: impl Into<String>) -> Self {
        self.help = Some(shorten(&help.into(), MAX_TEXT));
        self
    }

    pub(crate) fn maybe_help(self, help: Option<String>) -> Self {
        match help {
            Some(help) => self.help(help),
            None => self,
        }
    }

    /// Adds a related location.
    pub(crate) fn related(mut self, source: &Source, span: Span, message: impl Into<String>) -> Self {
        let Position { line, column } = source.position(span.start);
        self.related = Some(Related { message: shorten(&message.into(), MAX_TEXT), line, column, span });
        self
    }
}

/// A list of diagnostics. It keeps at most [`MAX_DIAGNOSTICS`] of them, but counts all of them.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Diagnostics {
    kept: Vec<Diagnostic>,
    errors: usize,
    warnings: usize,
    /// The mistakes that this edition accepts are left out.
    #[serde(skip)]
    edition: Edition,
}

impl Diagnostics {
    /// Returns an empty list for a manifest of this edition.
    pub(crate) fn of_edition(edition: Edition) -> Self {
        Self { edition, ..Self::default() }
    }

    /// The diagnostics that were kept, in the order of the text.
    pub fn as_slice(&self) -> &[Diagnostic] {
        &self.kept
    }

    /// Iterates over [`Self::as_slice`].
    pub fn iter(&self) -> std::slice::Iter<'_, Diagnostic> {
        self.kept.iter()
    }

    /// Returns the total number of errors, including those that were not kept in the list.
    pub fn errors(&self) -> usize {
        self.errors
    }

    /// Returns the total number of warnings, including those that were not kept in the list.
    pub fn warnings(&self) -> usize {
        self.warnings
    }

    /// Whether there is an error: the manifest cannot be run.
    pub fn has_errors(&self) -> bool {
        self.errors > 0
    }

    /// Whether one of the kept diagnostics has this code.
    pub fn has(&self, code: Code) -> bool {
        self.kept.iter().any(|found| found.code == code)
    }

    /// Returns whether there are no errors and no warnings.
    pub fn is_empty(&self) -> bool {
        self.errors + self.warnings == 0
    }

    /// Returns the number of diagnostics that were counted but not kept.
    pub fn omitted(&self) -> usize {
        self.errors + self.warnings - self.kept.len()
    }

    /// Returns the counts in words, such as `2 errors, 1 warning`.
    pub fn summary(&self) -> String {
        let counted = |count: usize, word: &str| match count {
            1 => format!("1 {word}"),
            _ => format!("{count} {word}s"),
        };
        let mut summary = match (self.errors, self.warnings) {
            (0, 0) => "no errors".to_owned(),
            (errors, 0) => counted(errors, "error"),
            (0, warnings) => counted(warnings, "warning"),
            (errors, warnings) => format!("{}, {}", counted(errors, "error"), counted(warnings, "warning")),
        };
        if self.omitted() > 0 {
            summary.push_str(&format!(" (the first {} are shown)", self.kept.len()));
        }
        summary
    }

    /// Whether there are so many diagnostics that computing further suggestions is not worth the time.
    pub(crate) fn are_many(&self) -> bool {
        self.kept.len() >= HELPED
    }

    /// Adds a diagnostic. If the list is full, an error replaces a warning.
    pub(crate) fn push(&mut self, diagnostic: Diagnostic) {
        if diagnostic.code.is_accepted_in(self.edition) {
            return;
        }
        match diagnostic.severity {
            Severity::Error => self.errors += 1,
            Severity::Warning => self.warnings += 1,
        }
        if self.kept.len() < MAX_DIAGNOSTICS {
            self.kept.push(diagnostic);
        } else if diagnostic.severity == Severity::Error
            && let Some(warning) = self.kept.iter_mut().rev().find(|kept| kept.severity == Severity::Warning)
        {
            *warning = diagnostic;
        }
    }

    /// Adds a diagnostic, and returns the sorted list.
    pub fn with(mut self, diagnostic: Diagnostic) -> Self {
        self.push(diagnostic);
        self.sort();
        self
    }

    /// Sorts the diagnostics by their position in the text.
    pub(crate) fn sort(&mut self) {
        self.kept.sort_by_key(|kept| (kept.span, kept.severity, kept.code));
        // An entry with targets makes each of its mistakes once for every target.
        let mut seen = HashSet::new();
        self.kept.retain(|kept| {
            let is_new = seen.insert((kept.span.start, kept.code, kept.message.clone()));
            match kept.severity {
                Severity::Error => self.errors -= usize::from(!is_new),
                Severity::Warning => self.warnings -= usize::from(!is_new),
            }
            is_new
        });
    }

    /// Merges `others` into these diagnostics, and sorts the result by position in the text.
    pub fn merged(mut self, others: Self) -> Self {
        let errors = self.errors + others.errors;
        let warnings = self.warnings + others.warnings;
        for diagnostic in others.kept {
            self.push(diagnostic);
        }
        self.errors = errors;
        self.warnings = warnings;
        self.sort();
        self
    }
}

impl<'a> IntoIterator for &'a Diagnostics {
    type Item = &'a Diagnostic;
    type IntoIter = std::slice::Iter<'a, Diagnostic>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

/// Returns the candidate that the author most likely meant by `word`.
pub(crate) fn nearest<'a>(word: &str, candidates: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    similar(word, candidates).first().copied()
}

/// Returns the candidates that the author may have meant by `word`, the most similar first.
pub(crate) fn similar<'a>(word: &str, candidates: impl IntoIterator<Item = &'a str>) -> Vec<&'a str> {
    /// The maximum length of a word that is compared. Names are short, so a longer word is not a misspelt
    /// name. The limit also bounds the time for the edit distance, which grows with the product of the two
    /// lengths.
    const LONGEST: usize = 64;
    /// The maximum number of candidates that are compared. Longer lists come from generated manifests, which
    /// have no typos.
    const COMPARED: usize = 500;
    let fold = |word: &str| {
        word.chars().filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase).collect::<String>()
    };
    if word.len() > LONGEST {
        return Vec::new();
    }
    let folded = fold(word);
    let allowed = (folded.chars().count() / 3).max(1);
    let mut similar: Vec<(usize, &str)> = candidates
        .into_iter()
        .take(COMPARED)
        .filter(|candidate| candidate.len() <= LONGEST)
        .map(|candidate| (strsim::osa_distance(&folded, &fold(candidate)), candidate))
        .filter(|(distance, _)| *distance <= allowed)
        .collect();
    similar.sort_by_key(|(distance, _)| *distance);
    similar.into_iter().map(|(_, candidate)| candidate).collect()
}

/// Joins words as alternatives: `a, b or c`.
pub(crate) fn list<'a>(words: impl IntoIterator<Item = &'a str>) -> String {
    join(words, "or")
}

/// Joins words with "and": `a, b and c`.
pub(crate) fn list_all<'a>(words: impl IntoIterator<Item = &'a str>) -> String {
    join(words, "and")
}

fn join<'a>(words: impl IntoIterator<Item = &'a str>, conjunction: &str) -> String {
    /// The maximum number of words to list. A longer list would not help the reader.
    const MOST: usize = 40;
    let words: Vec<&str> = words.into_iter().take(MOST + 1).collect();
    match words.as_slice() {
        [] => "nothing".to_owned(),
        [word] => (*word).to_owned(),
        words if words.len() > MOST => format!("{}, …", words[..MOST].join(", ")),
        [first @ .., last] => format!("{} {conjunction} {last}", first.join(", ")),
    }
}

/// Quotes a word of the manifest for a message, in backquotes. A long word is truncated.
pub(crate) fn quote(word: &str) -> String {
    const MOST: usize = 80;
    format!("`{}`", shorten(&without_logins(word), MOST))
}

/// Writes `*` for each byte of the user and the password in the addresses of a text, so that positions stay the same.
/// An address that is refused may be no valid URL, so this does not parse it.
pub(crate) fn without_logins(text: &str) -> String {
    let mut hidden = String::with_capacity(text.len());
    for word in text.split_inclusive(|one: char| one.is_whitespace() || one == '"') {
        let Some(login) = login_in(word) else {
            hidden.push_str(word);
            continue;
        };
        hidden.push_str(&word[..login.start]);
        hidden.push_str(&"*".repeat(login.len()));
        hidden.push_str(&word[login.end..]);
    }
    hidden
}

fn login_in(word: &str) -> Option<Range<usize>> {
    let end = word.rfind('@')?;
    let start = word[..end].find("://").map_or(0, |scheme| scheme + "://".len());
    let login = &word[start..end];
    let (user, password) = login.split_once(':').unwrap_or((login, ""));
    // A password may have a slash, but in `host:443/a@b` the `@` belongs to the path.
    let has_path = user.contains(['/', '?', '#'])
        || password.split_once('/').is_some_and(|(port, _)| port.parse::<u16>().is_ok());
    let is_address = start > 0 || (!password.is_empty() && !user.ends_with("mailto"));
    if is_address && !has_path { Some(start..end) } else { None }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn diagnostic(code: Code) -> Diagnostic {
        Diagnostic::new(&Source::new("f", "a: b"), code, Span { start: 0, end: 1 }, "a", "m")
    }

    #[test]
    fn only_the_login_of_an_address_is_hidden() {
        for (text, expected) in [
            ("url: mqtt://bo:p@s/é@host/a", "url: mqtt://*********@host/a"),
            ("nats://token@host", "nats://*****@host"),
            (r#"["bo:pw@host:1"]"#, r#"["*****@host:1"]"#),
        ] {
            assert_eq!(without_logins(text), expected);
        }
        for text in
            ["to: a@example.com", "mailto:a@example.com", "table@sha256:ab", "oci://host:5000/a@sha256:ab"]
        {
            assert_eq!(without_logins(text), text);
        }
    }

    #[test]
    fn names_are_kebab_case_and_serialize() {
        for code in Code::ALL {
            assert!(
                code.name().bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'-' || byte == b'8')
            );
            assert_eq!(serde_json::to_value(code).unwrap(), code.name());
        }
    }

    #[test]
    fn what_is_beyond_the_bound_is_counted_and_errors_win() {
        let many = |name: &str| {
            let mut diagnostics = Diagnostics::default();
            diagnostics.push(diagnostic(Code::LateStep));
            for number in 0..MAX_DIAGNOSTICS + 4 {
                diagnostics.push(Diagnostic {
                    message: format!("{name} {number}"),
                    ..diagnostic(Code::UnknownField)
                });
            }
            diagnostics
        };
        let diagnostics = many("first");
        assert_eq!(diagnostics.as_slice().len(), MAX_DIAGNOSTICS);
        assert_eq!(diagnostics.omitted(), 5);
        assert!(diagnostics.iter().all(|kept| kept.severity == Severity::Error));
        assert_eq!(diagnostics.summary(), "1004 errors, 1 warning (the first 1000 are shown)");
        let both = diagnostics.merged(many("second"));
        assert_eq!((both.errors(), both.warnings(), both.omitted()), (2008, 2, 1010));
    }

    #[test]
    fn a_list_changes_none_of_its_words() {
        assert_eq!(list(["a", "b", "c"]), "a, b or c");
        assert_eq!(list_all(["open or ajar", "shut"]), "open or ajar and shut");
    }

    #[test]
    fn the_nearest_word_forgives_case_separators_and_swaps() {
        let known = ["max_workers", "retry_policy", "timeout"];
        assert_eq!(nearest("maxWorkers", known), Some("max_workers"));
        assert_eq!(nearest("tiemout", known), Some("timeout"));
        assert_eq!(nearest("colour", known), None);
        assert_eq!(nearest(&"x".repeat(100_000), known), None);
    }
}
