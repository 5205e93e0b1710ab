//! Expands the patterns in sources: each file that a pattern matches becomes an instrument. Also notes which
//! requirements need the zone of their files.

use std::collections::BTreeSet;

use jiff::fmt::temporal::Pieces;

use super::compiler::{Compiler, MAX_PARAMETERS_MIB, Member};
use crate::diagnostic::{Code, quote};
use crate::edition::Edition;
use crate::pattern::{self, MAX_PATTERNS, unique};
use crate::plan::memory_of;
use crate::spec::{
    FileSource, Instrument, MAX_FILES, MAX_INSTRUMENTS, Manifest, NamedFile, Requirement, Substrate,
    WrittenSubstrate,
};

const PATTERN_HELP: &str =
    "a relative path starts at the manifest's folder; `*` and `?` match within the file's name";

/// A source after its file patterns have been expanded.
#[derive(Clone)]
enum Expanded {
    /// The source stays a single source, even if it reads several files.
    One(Substrate),
    /// The source is split into a separate source for each of these files.
    PerFile(Vec<String>),
}

impl Compiler<'_> {
    /// Expands every declared instrument into the instruments of the plan, and stores them in `members`.
    /// Returns the plan's shared data source (`substrate`).
    pub(super) fn expand_sources(&mut self) -> Option<Substrate> {
        let manifest = self.manifest;
        let shared = manifest.substrate.as_ref().and_then(|source| self.expand_source(source, None));
        let mut taken: BTreeSet<String> = manifest.instruments.iter().map(|one| one.id.clone()).collect();
        let mut files_of = Vec::new();
        for (index, instrument) in manifest.instruments.iter().enumerate() {
            let own = instrument.source.as_ref().map(|source| self.expand_source(source, Some(index)));
            let (source, files) = match (own, &shared) {
                (Some(Some(Expanded::One(source))), _) => (Some(source), None),
                (Some(Some(Expanded::PerFile(files))), _) => (None, Some(files)),
                (None, Some(Expanded::PerFile(files))) => (None, Some(files.clone())),
                _ => (None, None),
            };
            self.members.push(vec![Member { id: instrument.id.clone(), source }]);
            files_of.extend(files.map(|files| (index, files)));
            if !self.has_room_for(&files_of) {
                files_of.clear();
            }
        }
        let has_several = files_of.len() > 1;
        for (index, files) in files_of {
            let instrument = &manifest.instruments[index];
            let parameters = manifest.source_of(instrument).map(Substrate::parameters);
            taken.remove(&instrument.id);
            let member = |path: String| {
                let id = match pattern::id_of(&path) {
                    Some(file) if has_several => format!("{}-{file}", instrument.id),
                    file => file.unwrap_or_else(|| instrument.id.clone()),
                };
                let source = Substrate::File { path, parameters: parameters.cloned().unwrap_or_default() };
                Member { id: unique(&id, &mut taken), source: Some(source) }
            };
            self.members[index] = files.into_iter().map(member).collect();
        }
        if manifest.substrate.is_some() && manifest.instruments.iter().all(|one| one.source.is_some()) {
            let message = "`substrate` has no effect: every instrument has its own `source`".to_owned();
            let at = self.field(&[Manifest::SUBSTRATE]);
            self.complain(at, "substrate", Code::IgnoredField, message, Some("leave it out".to_owned()));
            return None;
        }
        match shared? {
            Expanded::One(source) => Some(source),
            Expanded::PerFile(_) => None,
        }
    }

    /// Returns the ids of the plan's instruments that a declared instrument expands to.
    pub(super) fn members_of<'s>(&'s self, id: &'s str) -> Vec<&'s str> {
        let declared = self.manifest.instruments.iter().position(|instrument| instrument.id == id);
        match declared.and_then(|index| self.members.get(index)) {
            Some(members) => members.iter().map(|member| member.id.as_str()).collect(),
            None => vec![id],
        }
    }

    /// Replaces each id of a declared instrument in `ids` with the ids of the instruments that it expands to.
    pub(super) fn expand_ids(&self, ids: &mut Vec<String>) {
        *ids = ids.iter().flat_map(|id| self.members_of(id)).map(str::to_owned).collect();
    }

    /// Sets [`Requirement::has_offset`]. Only the step that opens a file can tell whether its times have a zone.
    pub(super) fn note_offsets(&self, requirements: &mut [Requirement]) {
        let reads_files = self.manifest.sources().any(|source| !source.files().is_empty());
        if self.parsed.edition() != Edition::Current || !reads_files {
            return;
        }
        for (requirement, at) in requirements.iter_mut().zip(self.items(&[Manifest::REQUIREMENTS])) {
            let ends =
                [Requirement::FROM, Requirement::UNTIL].into_iter().filter_map(|key| at.get(key)?.text());
            let mut offsets = ends.filter_map(|text| Pieces::parse(text).ok()?.to_numeric_offset());
            requirement.has_offset = offsets.any(|offset| offset.seconds() != 0);
        }
    }

    /// Expands the patterns of a source. `owner` is the index of the source's instrument. Returns `None` if
    /// an error was reported.
    fn expand_source(&mut self, source: &Substrate, owner: Option<usize>) -> Option<Expanded> {
        let named = source.files();
        let mut paths = Vec::new();
        for NamedFile { path, .. } in &named {
            let (message, help) = match self.parsed.files_of(path) {
                Some(files) if paths.len() + files.len() > MAX_FILES => (
                    format!("the source has more than {MAX_FILES} files"),
                    "write a narrower pattern".to_owned(),
                ),
                Some(files) if !files.is_empty() => {
                    paths.extend(files);
                    continue;
                }
                Some(_) => (
                    format!("no file matches {}", quote(path)),
                    pattern::backslash_help(path).unwrap_or(PATTERN_HELP).to_owned(),
                ),
                None => (
                    format!("the pattern {} cannot be looked up", quote(path)),
                    format!("name the files; a manifest may have {MAX_PATTERNS} different patterns"),
                ),
            };
            self.refuse_source(owner, message, help);
            return None;
        }
        Some(match source {
            Substrate::File { path, .. } if paths != [path.as_str()] => Expanded::PerFile(paths),
            Substrate::Files { parameters, .. } => {
                // A file that two patterns match is read once.
                let mut seen = BTreeSet::new();
                paths.retain(|path| seen.insert(path.clone()));
                let files = paths.into_iter().map(NamedFile::of_host).collect();
                Expanded::One(Substrate::of_files(files, parameters.clone()))
            }
            other => Expanded::One(other.clone()),
        })
    }

    /// Returns whether the plan has room for the instruments in `files_of`, each copied once for each of its
    /// files. If not, reports an error at the last of these instruments.
    fn has_room_for(&mut self, files_of: &[(usize, Vec<String>)]) -> bool {
        let Some((last, files)) = files_of.last().filter(|(last, _)| last + 1 == self.members.len()) else {
            return true;
        };
        let instrument = &self.manifest.instruments[*last];
        let json = serde_json::to_vec(&(instrument, self.manifest.source_of(instrument))).unwrap_or_default();
        self.copied += memory_of(&json).saturating_mul(files.len());
        let added: usize = files_of.iter().map(|(_, files)| files.len() - 1).sum();
        let message = if self.manifest.instruments.len() + added > MAX_INSTRUMENTS {
            format!("with one instrument for each file, there are more than {MAX_INSTRUMENTS}")
        } else if self.copied >> 20 > MAX_PARAMETERS_MIB {
            format!("the instruments of these files would take more than {MAX_PARAMETERS_MIB} MiB of memory")
        } else {
            return true;
        };
        let owner = instrument.source.as_ref().map(|_| *last);
        self.refuse_source(owner, message, "write a narrower pattern".to_owned());
        false
    }

    fn refuse_source(&mut self, owner: Option<usize>, message: String, help: String) {
        let (source, path) = match owner {
            Some(index) => {
                let instrument = self.field(&[Manifest::INSTRUMENTS]).and_then(|list| list.item(index));
                (instrument.and_then(|at| at.get(Instrument::SOURCE)), format!("instruments[{index}]"))
            }
            None => (self.field(&[Manifest::SUBSTRATE, WrittenSubstrate::SOURCE]), "substrate".to_owned()),
        };
        let at = source.map(|at| at.get(FileSource::PATH).unwrap_or(at));
        self.complain(at, &format!("{path}.source"), Code::InvalidValue, message, Some(help));
    }
}
