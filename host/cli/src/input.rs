//! Reads input that the user names: files, standard input, JSON on the command line.

use std::io::Read;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail};
use inquisitor_folder::Folder;
use inquisitor_manifest::spec::{Calibration, Parameters};
use inquisitor_manifest::{CertificateError, Parsed};
use inquisitor_os::text::{decode, normalize, without_byte_order_mark};
use inquisitor_report::certificate;

/// The maximum number of bytes to read from a file or from standard input.
const MAX_TEXT_BYTES: u64 = 64 << 20;

/// An input text, with its name for messages and the folder against which its relative paths are resolved.
pub(crate) struct Text {
    pub(crate) name: String,
    pub(crate) text: String,
    pub(crate) folder: PathBuf,
}

impl Text {
    /// Parses the text as a manifest. The manifest's file patterns are matched against the files on this
    /// machine, and its certificates are read.
    pub(crate) fn parsed(&self) -> Parsed {
        let names = |folder: &str| Folder::open(&self.folder.join(folder)).and_then(|folder| folder.names());
        inquisitor_manifest::parse(&self.name, &self.text)
            .with_files(|folder| names(folder).unwrap_or_default())
            .with_certificates(|path| self.certificate(path))
    }

    /// Reads a certificate. Like a data file, it must be in or below the manifest's folder.
    fn certificate(&self, path: &str) -> Result<Calibration, CertificateError> {
        match Folder::open(&self.folder).and_then(|folder| folder.file(Path::new(path))) {
            Ok(file) => certificate::read(file),
            Err(error) => Err(CertificateError::Unreadable(format!("it {error}"))),
        }
    }
}

/// Read a text file, or standard input for `-`.
///
/// # Errors
/// If it cannot be read, is too large, or is neither UTF-8 nor UTF-16.
pub(crate) fn text(path: &Path) -> anyhow::Result<Text> {
    let current = std::env::current_dir().context("the current folder is gone")?;
    if path == Path::new("-") {
        let text = read(std::io::stdin().lock()).context("cannot read standard input")?;
        return Ok(Text { name: "<stdin>".to_owned(), text, folder: current });
    }
    let name = path.display().to_string();
    let file = std::fs::File::open(path).with_context(|| format!("cannot read {name}"))?;
    let text = read(file).with_context(|| format!("cannot read {name}"))?;
    let folder = current.join(path.parent().unwrap_or(Path::new("")));
    Ok(Text { name, text, folder })
}

/// Like [`text`], for a manifest. The rows of its files of targets become a part of its text. Like a data file, such a file
/// must be in or below the manifest's folder.
///
/// # Errors
/// As for [`text`], and if a file of targets cannot be read.
pub(crate) fn manifest(path: &Path) -> anyhow::Result<Text> {
    let written = text(path)?;
    let read_targets = |path: &str| {
        let file = Folder::open(&written.folder).and_then(|folder| folder.file(Path::new(path)));
        read(file.map_err(|error| format!("it {error}"))?).map_err(|error| error.to_string())
    };
    match inquisitor_manifest::inline_targets(&written.text, read_targets) {
        Ok(None) => Ok(written),
        Ok(Some(text)) => Ok(Text { text, ..written }),
        Err(message) => bail!("{}, {message}", written.name),
    }
}

/// Like [`text`], for a file that Inquisitor has printed. Drops the byte order mark and the carriage returns that a shell
/// on Windows adds.
///
/// # Errors
/// As for [`text`].
pub(crate) fn printed_text(path: &Path) -> anyhow::Result<Text> {
    let saved = text(path)?;
    Ok(Text { text: normalize(&saved.text), ..saved })
}

/// Reads a file as it is, or standard input for `-`.
///
/// # Errors
/// If it cannot be read, or is too large.
pub(crate) fn bytes(path: &Path) -> anyhow::Result<Vec<u8>> {
    if path == Path::new("-") {
        return read_bytes(std::io::stdin().lock()).context("cannot read standard input");
    }
    let file = std::fs::File::open(path).map_err(anyhow::Error::from);
    file.and_then(read_bytes).with_context(|| format!("cannot read {}", path.display()))
}

fn read_bytes(reader: impl Read) -> anyhow::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    reader.take(MAX_TEXT_BYTES + 1).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > MAX_TEXT_BYTES {
        bail!("it is larger than {} MiB", MAX_TEXT_BYTES >> 20);
    }
    Ok(bytes)
}

fn read(reader: impl Read) -> anyhow::Result<String> {
    Ok(decode(read_bytes(reader)?)?)
}

/// Parses parameters that are given as JSON, or as `@FILE` for a file with JSON.
///
/// # Errors
/// If the file cannot be read, or the text is not a JSON object.
pub(crate) fn parameters(option: &str, given: &str) -> anyhow::Result<Parameters> {
    let text = match given.strip_prefix('@') {
        Some(path) => text(Path::new(path))?.text,
        None => given.to_owned(),
    };
    match serde_json::from_str(without_byte_order_mark(&text)) {
        Ok(serde_json::Value::Object(parameters)) => Ok(parameters),
        Ok(other) => bail!("{option}: a JSON object is meant, as {{\"name\": 1}}; this is {other}"),
        Err(error) => bail!("{option}: not valid JSON: {error}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parameters_must_be_an_object() {
        let error = parameters("--params", "[1]").unwrap_err().to_string();
        assert!(error.starts_with("--params: a JSON object is meant"), "{error}");
        assert!(parameters("--params", "{").unwrap_err().to_string().contains("not valid JSON"));
        assert_eq!(parameters("--params", r#"{"a": 1}"#).unwrap()["a"], 1);
    }

    #[test]
    fn files_are_read_as_powershell_saves_them() {
        assert_eq!(read(&b"\xff\xfe\xb0\0C\0"[..]).unwrap(), "°C");
        assert_eq!(parameters("--params", "\u{feff}{\"a\": 1}\r\n").unwrap()["a"], 1);
    }
}
