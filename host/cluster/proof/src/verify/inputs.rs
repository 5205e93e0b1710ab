//! Lists each data source, and reports whether the verification reproduced its rows by parsing the original
//! files.

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Substrate;
use inquisitor_model::format::counted;

use super::verification::Verification;

/// The input files of all attempts, divided by whether the replays have parsed them.
#[derive(Default)]
pub(super) struct Files {
    /// The path and the SHA-256 of each file from which a replay has read.
    pub(super) parsed: BTreeSet<(String, String)>,
    /// The paths of the files whose readings were not reproduced by parsing them.
    pub(super) unparsed: BTreeSet<String>,
}

pub(super) fn tell(found: &mut Verification, plan: &Plan, Files { mut parsed, unparsed }: Files) {
    parsed.retain(|(path, _)| !unparsed.contains(path));
    let mut readers: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for id in plan.instruments.keys() {
        plan.source_of_id(id)
            .into_iter()
            .flat_map(Substrate::files)
            .for_each(|file| readers.entry(file.path).or_default().push(id));
    }
    let mut lines = BTreeSet::from_iter(parsed.iter().map(|(path, digest)| {
        format!(
            "{path}, SHA-256 {digest}, for {}",
            readers.get(path).map(|ids| ids.join(", ")).unwrap_or_default()
        )
    }));
    for source in plan.sources() {
        let others =
            source.files().into_iter().filter(|file| parsed.iter().all(|(path, _)| *path != file.path));
        lines.extend(
            others.map(|file| format!("{}, NOT CHECKED: only the signer says what it held", file.path)),
        );
        lines.extend(match source {
            Substrate::Synthetic { generator, .. } => Some(format!("the generator {generator}")),
            Substrate::Push { .. } => Some("pushed rows, as the host recorded them".to_owned()),
            _ => source.url().map(|url| format!("{url}, as the host recorded it")),
        });
    }
    for granted in plan.instruments.values().map(|one| &one.capabilities).chain([&plan.capabilities]) {
        let devices = granted
            .all_addresses()
            .chain(&granted.serial)
            .chain(granted.files.iter().map(|folder| &folder.path));
        lines.extend(devices.map(|device| format!("{device}, as the host recorded it")));
    }
    lines.retain(|line| !found.inputs.contains(line));
    found.inputs.extend(lines);
    if !parsed.is_empty() {
        found.proved.push(format!(
            "The rows come from the files in inputs/: {} parsed again.",
            counted(parsed.len(), "file")
        ));
    }
    // Report each file that came with the submission but was not parsed again. The plan has the file's
    // digest, so a reader might otherwise assume that the rows were verified against the file.
    found.gaps.extend(plan.sent_files().into_keys().filter(|path| unparsed.contains(path)).map(|path| {
        format!("That the rows are those of {path}. A bundle lacks a database, a file with other sensors or one that may hold a secret, and a step without a recording reads none.")
    }));
}
