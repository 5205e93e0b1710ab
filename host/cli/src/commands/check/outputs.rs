//! The output files of `check`, and the paths that its manifest uses for the logger exports.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail};
use inquisitor_check::{Input, is_report};
use inquisitor_os::path::with_slashes;
use inquisitor_report::printable;

use crate::args::check::Check;
use crate::earlier_file::move_aside;
use crate::new_file::is_bundle;

/// Moves the report and the bundle of an earlier check aside, so that a check that asks or fails leaves neither under its
/// name. A file that is also among the arguments stays until the new one replaces it.
pub(super) fn move_earlier_aside(args: &Check) -> anyhow::Result<()> {
    let report = args.report.as_deref().filter(|path| is_report(path));
    let bundle = args.bundle.as_deref().filter(|path| path.is_file() && is_bundle(path));
    for path in report.into_iter().chain(bundle) {
        let real = path.canonicalize().ok();
        if !args.files.iter().any(|file| file.canonicalize().ok() == real) {
            move_aside(path)?;
        }
    }
    Ok(())
}

/// The output paths. They are validated first, so that a long check does not fail at its end.
pub(super) struct Outputs {
    /// The report's file, and its `format` in the manifest.
    pub(super) report: Option<(PathBuf, &'static str)>,
    /// The folder against which the manifest's relative paths are resolved.
    pub(super) folder: PathBuf,
}

impl Outputs {
    pub(super) fn new(args: &Check, files: &[PathBuf]) -> anyhow::Result<Self> {
        let outputs = [("--report", &args.report), ("--save", &args.save), ("--bundle", &args.bundle)];
        for (position, (option, path)) in outputs.into_iter().enumerate() {
            if let Some((other, _)) =
                outputs[..position].iter().find(|(_, other)| path.is_some() && *other == path)
            {
                bail!("{other} and {option} name the same file");
            }
            let Some(path) = path else { continue };
            if !folder_of(path)?.is_dir() || path.is_dir() {
                bail!("{option} {}: name a file in a folder that exists", path.display());
            }
            let real = |path: &Path| std::fs::canonicalize(path).ok();
            let is_input = real(path)
                .is_some_and(|output| args.files.iter().any(|input| real(input).as_ref() == Some(&output)));
            // An output may overwrite an input only if that input is an earlier report and there are other
            // files to check. In that case, the check skips the earlier report instead of reading it.
            if is_input && (files.len() == 1 || !is_report(path)) {
                bail!("{option} {} would overwrite one of the files to check", path.display());
            }
        }
        let is_other_file =
            |path: &&PathBuf| path.metadata().is_ok_and(|there| there.len() > 0) && !is_report(path);
        if let Some(path) = args.report.as_ref().filter(is_other_file) {
            bail!(
                "--report would overwrite {}, which is no report of Inquisitor; choose another name",
                path.display()
            );
        }
        let report =
            args.report.as_ref().map(|path| anyhow::Ok((path.clone(), format_of(path)?))).transpose()?;
        Ok(Self { report, folder: folder_of(args.save.as_deref().unwrap_or(Path::new("manifest")))? })
    }

    /// Returns the input for an export. Its path in the manifest is relative if the file is in or below the
    /// manifest's folder.
    pub(super) fn input(&self, file: &Path) -> anyhow::Result<Input> {
        let Some(name) = file.to_str() else {
            bail!("{}: the name is not UTF-8; rename the file", printable(&file.to_string_lossy()));
        };
        let absolute = std::path::absolute(file)?;
        let path = absolute.strip_prefix(&self.folder).unwrap_or(&absolute);
        let path = path.to_str().with_context(|| format!("the path {} is not UTF-8", path.display()))?;
        Ok(Input { file: file.to_owned(), name: with_slashes(name), path_in_manifest: with_slashes(path) })
    }
}

fn folder_of(file: &Path) -> anyhow::Result<PathBuf> {
    let absolute = std::path::absolute(file).with_context(|| format!("cannot find {}", file.display()))?;
    Ok(absolute.parent().unwrap_or(&absolute).to_owned())
}

fn format_of(report: &Path) -> anyhow::Result<&'static str> {
    let extension = report.extension().unwrap_or_default().to_string_lossy().to_lowercase();
    Ok(match extension.as_str() {
        "html" | "htm" => "html",
        "md" | "markdown" => "markdown",
        "json" => "json",
        "pdf" => "pdf",
        _ => bail!("--report {}: the name must end in .pdf, .html, .md or .json", report.display()),
    })
}
