//! The result of parsing a manifest's text. It holds as much as the parser could understand.

use std::collections::{BTreeMap, BTreeSet};

use sha2::{Digest, Sha256};

use crate::certificate::{CertificateError, MAX_CERTIFICATES};
use crate::check::Checker;
use crate::diagnostic::{Code, Diagnostic, Diagnostics};
use crate::document::{Layout, Spelling};
use crate::edition::Edition;
use crate::path::Path;
use crate::rules::Rules;
use crate::shape::{Form, Object, Shape};
use crate::source::{Source, Span};
use crate::spec::{Calibration, Instrument, LAYOUT, Manifest, Phase, Protocol, SerialPort, Step, Substrate};
use crate::tree::{At, Document, Tree};
use crate::{pattern, secret, targets, yaml};

/// A manifest's text with its parsed content and its diagnostics.
#[derive(Debug, Clone)]
pub struct Parsed {
    /// The parsed manifest, or `None` if the text has no structure at all. If there are errors, the manifest
    /// is partial: each invalid value is replaced by its default or left out. [`Parsed::valid`] returns the
    /// manifest only if there are no errors.
    pub manifest: Option<Manifest>,
    /// The errors and warnings, in the order of the text.
    pub diagnostics: Diagnostics,
    /// SHA-256 of the text, lower-case hex.
    pub digest: String,
    edition: Edition,
    source: Source,
    tree: Tree,
    layout: Layout,
    /// The files that each pattern matches, in order.
    matches: BTreeMap<String, Vec<String>>,
    /// The result of reading each certificate, by its path.
    certificates: BTreeMap<String, Result<Calibration, CertificateError>>,
    /// The values of the inputs, as they were typed.
    given_inputs: BTreeMap<String, String>,
    /// Whether an input without a value is a mistake.
    needs_inputs: bool,
    /// The serial ports of the host.
    serial_ports: Vec<SerialPort>,
}

/// A location in a manifest's text.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Location {
    /// Line, from 1.
    pub line: usize,
    /// Column in characters, from 1.
    pub column: usize,
    /// The byte range in the text.
    pub span: Span,
}

/// A secret that a manifest refers to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SecretReference {
    /// The secret's name.
    pub name: String,
    /// The field that refers to it.
    pub path: String,
    /// The location of that field.
    pub location: Location,
}

/// SHA-256 of a manifest's text, lower-case hex.
pub fn digest(text: &[u8]) -> String {
    hex::encode(Sha256::digest(text))
}

/// Parse a manifest from bytes, like [`parse`]. If they are not UTF-8, the result has a diagnostic.
pub fn parse_bytes(name: &str, bytes: &[u8]) -> Parsed {
    parse_stored(name, bytes, Edition::Current)
}

/// Parses a manifest like [`parse_bytes`], with the defaults and refusals of the edition that accepted it.
pub fn parse_stored(name: &str, bytes: &[u8], edition: Edition) -> Parsed {
    match std::str::from_utf8(bytes) {
        Ok(text) => parse_text(name, text, edition),
        Err(error) => {
            let (right, wrong) = bytes.split_at(error.valid_up_to());
            // The text before the invalid byte is enough to compute the byte's location.
            let text = std::str::from_utf8(right).unwrap_or_default();
            let source = Source::new(name, text);
            let at = Span { start: text.len(), end: text.len() };
            let byte = wrong.first().copied().unwrap_or_default();
            let mut diagnostics = Diagnostics::default();
            diagnostics.push(
                Diagnostic::new(
                    &source,
                    Code::NotUtf8,
                    at,
                    "",
                    format!("the byte 0x{byte:02x} is not UTF-8 text"),
                )
                .help("save the file as UTF-8"),
            );
            Parsed::failed(source, digest(bytes), diagnostics)
        }
    }
}

/// Parses a manifest in YAML or JSON, whether it is a plain manifest or a Kubernetes resource. `name` is the
/// file name that diagnostics show.
pub fn parse(name: &str, text: &str) -> Parsed {
    parse_text(name, text, Edition::Current)
}

fn parse_text(name: &str, text: &str, edition: Edition) -> Parsed {
    let source = Source::new(name, text);
    let digest = digest(text.as_bytes());
    let mut diagnostics = Diagnostics::of_edition(edition);
    let written = yaml::read(&source, &mut diagnostics);
    let Some(tree) = written.and_then(|tree| targets::expand(&source, tree, &mut diagnostics)) else {
        return Parsed::failed(source, digest, diagnostics);
    };
    let Some(root) = (Document { source: &source, tree: &tree }).root() else {
        return Parsed::failed(source, digest, diagnostics);
    };
    let layout = Layout::of(root);
    Checker { diagnostics: &mut diagnostics }.check(root, &Path::Root, layout.shape());
    let manifest = layout.read(root, &digest);
    if let Some(manifest) = &manifest
        && let Some(body) = layout.body(root)
    {
        Rules { manifest, diagnostics: &mut diagnostics }.check(body, &layout.body_path());
    }
    diagnostics.sort();
    Parsed {
        manifest,
        diagnostics,
        digest,
        edition,
        source,
        tree,
        layout,
        matches: BTreeMap::new(),
        certificates: BTreeMap::new(),
        given_inputs: BTreeMap::new(),
        needs_inputs: true,
        serial_ports: Vec::new(),
    }
}

impl Parsed {
    fn failed(source: Source, digest: String, mut diagnostics: Diagnostics) -> Self {
        diagnostics.sort();
        let tree = Tree::default();
        let matches = BTreeMap::new();
        Self {
            manifest: None,
            diagnostics,
            digest,
            edition: Edition::Current,
            source,
            tree,
            layout: Layout::Bare,
            matches,
            certificates: BTreeMap::new(),
            given_inputs: BTreeMap::new(),
            needs_inputs: true,
            serial_ports: Vec::new(),
        }
    }

    /// Sets the values of the manifest's inputs. They are checked when the manifest is compiled.
    #[must_use]
    pub fn with_inputs(mut self, given: BTreeMap<String, String>) -> Self {
        self.given_inputs = given;
        self
    }

    /// Allows inputs without a value, so that a manifest can be validated before anybody has a unit to test. The
    /// plan then keeps their placeholders, so it must not be run.
    #[must_use]
    pub fn allow_missing_inputs(mut self) -> Self {
        self.needs_inputs = false;
        self
    }

    /// Returns the edition whose defaults and refusals apply.
    pub fn edition(&self) -> Edition {
        self.edition
    }

    pub(crate) fn given_inputs(&self) -> &BTreeMap<String, String> {
        &self.given_inputs
    }

    pub(crate) fn needs_inputs(&self) -> bool {
        self.needs_inputs
    }

    /// Finds the files that the manifest's patterns match. Unless this method is called, no pattern matches
    /// any file.
    ///
    /// The callback `list` returns the names of the files in a folder. It receives the folder's path as
    /// written in the manifest. That path is either empty or ends with a slash.
    #[must_use]
    pub fn with_files(mut self, mut list: impl FnMut(&str) -> Vec<String>) -> Self {
        let mut folders: BTreeMap<String, Vec<String>> = BTreeMap::new();
        let files = self.manifest.iter().flat_map(Manifest::sources).flat_map(Substrate::files);
        let patterns: BTreeSet<String> =
            files.map(|file| file.path).filter(|path| pattern::is_pattern(path)).collect();
        for path in patterns.into_iter().take(pattern::MAX_PATTERNS) {
            let folder = pattern::folder_of(&path);
            let names = folders.entry(folder.to_owned()).or_insert_with(|| list(folder));
            let matching = pattern::matching(&path, names);
            self.matches.insert(path, matching);
        }
        self
    }

    /// Reads the certificates that the manifest's calibrations name. Unless this method is called, a
    /// calibration with a `file` is a mistake.
    ///
    /// The callback `read` receives the path as written in the manifest.
    #[must_use]
    pub fn with_certificates(
        mut self,
        mut read: impl FnMut(&str) -> Result<Calibration, CertificateError>,
    ) -> Self {
        let paths: BTreeSet<String> = self.certificate_files().take(MAX_CERTIFICATES).cloned().collect();
        for path in paths {
            let result = read(&path);
            self.certificates.insert(path, result);
        }
        self
    }

    /// Returns whether a source has the parameter `layout`.
    pub fn names_layout(&self) -> bool {
        self.manifest.iter().flat_map(Manifest::sources).any(|source| source.layout().is_some())
    }

    /// Sets the serial ports of the host, whose speeds tell whether polls fit in their intervals.
    #[must_use]
    pub fn with_serial_ports(mut self, ports: Vec<SerialPort>) -> Self {
        self.serial_ports = ports;
        self
    }

    pub(crate) fn serial_ports(&self) -> &[SerialPort] {
        &self.serial_ports
    }

    /// Replaces the name in each source's `layout` parameter by the layout itself, so that the plan keeps its meaning
    /// when somebody changes the layout. A name for which `find` returns `None` stays, and is a mistake.
    #[must_use]
    pub fn with_layouts(mut self, mut find: impl FnMut(&str) -> Option<serde_json::Value>) -> Self {
        let Some(manifest) = &mut self.manifest else { return self };
        let of_instruments = manifest.instruments.iter_mut().filter_map(|one| one.source.as_mut());
        for source in manifest.substrate.iter_mut().chain(of_instruments) {
            let files = source.files();
            let name = source.layout().and_then(serde_json::Value::as_str).filter(|_| !files.is_empty());
            if let Some(layout) = name.and_then(&mut find) {
                let mut parameters = source.parameters().clone();
                parameters.insert(LAYOUT.to_owned(), layout);
                *source = Substrate::of_files(files, parameters);
            }
        }
        self
    }

    pub(crate) fn certificate_files(&self) -> impl Iterator<Item = &String> {
        let instruments = self.manifest.iter().flat_map(|manifest| &manifest.instruments);
        instruments.flat_map(|instrument| &instrument.calibrations).filter_map(|one| one.file.as_ref())
    }

    pub(crate) fn certificate(&self, path: &str) -> Option<&Result<Calibration, CertificateError>> {
        self.certificates.get(path)
    }

    /// Returns the files that `path` matches if it is a pattern, or else the path itself. Returns `None` for
    /// a pattern that [`Parsed::with_files`] has not looked up.
    pub(crate) fn files_of(&self, path: &str) -> Option<Vec<String>> {
        if pattern::is_pattern(path) { self.matches.get(path).cloned() } else { Some(vec![path.to_owned()]) }
    }

    /// The path of every file that the manifest's sources and calibrations read.
    pub fn files(&self) -> BTreeSet<String> {
        let named = self.manifest.iter().flat_map(Manifest::sources).flat_map(Substrate::files);
        let named = named.map(|file| file.path).filter(|path| !pattern::is_pattern(path));
        named.chain(self.matched_files().chain(self.certificate_files()).cloned()).collect()
    }

    /// The paths of the files that the manifest's patterns match.
    pub fn matched_files(&self) -> impl Iterator<Item = &String> {
        self.matches.values().flatten()
    }

    /// The manifest, if it has no errors. Warnings are allowed.
    pub fn valid(&self) -> Option<&Manifest> {
        self.manifest.as_ref().filter(|_| !self.diagnostics.has_errors())
    }

    /// Returns whether the text is a plain manifest or a Kubernetes resource.
    pub fn spelling(&self) -> Spelling {
        self.layout.spelling()
    }

    /// The text that was parsed.
    pub fn text(&self) -> &str {
        self.source.text()
    }

    /// Returns the file name that the caller gave.
    pub fn name(&self) -> &str {
        self.source.name()
    }

    pub(crate) fn source(&self) -> &Source {
        &self.source
    }

    /// The whole document as JSON, without its comments.
    pub fn json(&self) -> serde_json::Value {
        self.written_root().map(At::json).unwrap_or_default()
    }

    /// Returns the manifest's body as JSON, without the wrapper of its form, and with one entry for each target.
    pub fn body_json(&self) -> serde_json::Value {
        self.body().map(At::json).unwrap_or_default()
    }

    pub(crate) fn root(&self) -> Option<At<'_>> {
        Document { source: &self.source, tree: &self.tree }.root()
    }

    pub(crate) fn written_root(&self) -> Option<At<'_>> {
        Document { source: &self.source, tree: &self.tree }.written_root()
    }

    /// Returns the node of the manifest's body.
    pub(crate) fn body(&self) -> Option<At<'_>> {
        self.layout.body(self.root()?)
    }

    /// The full path of a field, given its path within the body.
    pub(crate) fn path_of(&self, rest: &str) -> String {
        match self.layout.body_path() {
            Path::Root => rest.to_owned(),
            body => format!("{body}.{rest}"),
        }
    }

    /// Returns the location of a value in an instrument's parameters, for messages from its plugin. `pointer`
    /// is a JSON Pointer (RFC 6901). If the value does not exist, the result is the location of its nearest
    /// existing ancestor. Returns `None` if there is no such instrument.
    pub fn instrument_parameter(&self, id: &str, pointer: &str) -> Option<Location> {
        let instrument = self.instrument(id)?;
        Some(self.location(instrument.get(Instrument::PARAMETERS).unwrap_or(instrument).pointer(pointer)))
    }

    /// Returns where the object with an instrument's parameters begins: at its brace, or else at its first key.
    pub fn start_of_parameters(&self, id: &str) -> Option<Location> {
        let parameters = self.instrument(id)?.get(Instrument::PARAMETERS)?;
        let mut span = parameters.whole_span();
        if !self.source.slice(span).starts_with('{') {
            span = parameters.entries().next()?.key_span();
        }
        let position = self.source.position(span.start);
        Some(Location { line: position.line, column: position.column, span })
    }

    fn instrument(&self, id: &str) -> Option<At<'_>> {
        let index = self.manifest.as_ref()?.instruments.iter().position(|instrument| instrument.id == id)?;
        self.body()?.get(Manifest::INSTRUMENTS)?.item(index)
    }

    /// Like [`Self::instrument_parameter`], for the parameters of a step.
    pub fn step_parameter(&self, name: &str, pointer: &str) -> Option<Location> {
        let phases = self.body()?.at(&[Manifest::PROTOCOL, Protocol::PHASES])?;
        let mut steps = phases.items().filter_map(|phase| phase.get(Phase::STEPS)).flat_map(At::items);
        let step = steps.find(|step| step.get(Step::NAME).and_then(At::text) == Some(name))?;
        Some(self.location(step.get(Step::PARAMETERS).unwrap_or(step).pointer(pointer)))
    }

    fn location(&self, at: At<'_>) -> Location {
        let span = at.span();
        let position = self.source.position(span.start);
        Location { line: position.line, column: position.column, span }
    }

    /// Every secret reference of the manifest, in the order of the text.
    pub fn secrets(&self) -> Vec<SecretReference> {
        let mut found = Vec::new();
        if let Some(body) = self.body() {
            self.gather_secrets(body, &self.layout.body_path(), Layout::Bare.shape(), &mut found);
        }
        found
    }

    fn gather_secrets(&self, at: At<'_>, path: &Path<'_>, shape: &Shape, found: &mut Vec<SecretReference>) {
        match shape {
            Shape::Parameters => self.gather_all(at, path, found),
            Shape::Text(rule) if rule.resolves_secrets() => self.gather_all(at, path, found),
            Shape::Object(object) | Shape::TextOr(_, object, _) => {
                self.gather_in_fields(at, path, object, found);
            }
            Shape::Tagged(tagged) => {
                if let Some(object) =
                    at.get(tagged.tag).and_then(At::text).and_then(|word| tagged.object(word))
                {
                    self.gather_in_fields(at, path, object, found);
                }
            }
            Shape::Shorthand { short, long } => {
                self.gather_secrets(at, path, if at.is_map() { long } else { short }, found);
            }
            Shape::OneOrMany { item, .. } if !at.is_list() => self.gather_secrets(at, path, item, found),
            Shape::List { item, .. } | Shape::OneOrMany { item, .. } => {
                for (index, at) in at.items().enumerate() {
                    self.gather_secrets(at, &path.index(index), item, found);
                }
            }
            Shape::Map { value, .. } => {
                for entry in at.entries() {
                    self.gather_secrets(entry, &path.key(entry.key_text()), value, found);
                }
            }
            Shape::Forms(forms) => {
                let has_form = |form: &&Form| form.signs.iter().any(|sign| at.get(*sign).is_some());
                if let Some(form) = forms.forms.iter().find(has_form) {
                    self.gather_in_fields(at, path, &form.object, found);
                }
            }
            Shape::Text(_) | Shape::Words(_) | Shape::Integer { .. } | Shape::Number { .. } => {}
            Shape::OrPlaceholder(_)
            | Shape::Boolean
            | Shape::Size
            | Shape::Duration { .. }
            | Shape::Seconds => {}
        }
    }

    fn gather_in_fields(
        &self,
        at: At<'_>,
        path: &Path<'_>,
        object: &Object,
        found: &mut Vec<SecretReference>,
    ) {
        for entry in at.entries() {
            let name = entry.key_text();
            if let Some(shape) = object.field(name).map(|field| &field.shape).or(object.rest.as_deref()) {
                self.gather_secrets(entry, &path.key(name), shape, found);
            }
        }
    }

    fn gather_all(&self, at: At<'_>, path: &Path<'_>, found: &mut Vec<SecretReference>) {
        for entry in at.entries() {
            self.gather_all(entry, &path.key(entry.key_text()), found);
        }
        for (index, item) in at.items().enumerate() {
            self.gather_all(item, &path.index(index), found);
        }
        for name in at.text().into_iter().flat_map(secret::names) {
            let location = self.location(at);
            found.push(SecretReference { name: name.to_owned(), path: path.to_string(), location });
        }
    }
}
