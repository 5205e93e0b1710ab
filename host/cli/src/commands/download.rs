//! Downloads reports and readings from a host, into files or to standard output.

use std::path::{Path, PathBuf};

use anyhow::bail;
use inquisitor_client::{Client, Request};
use inquisitor_report::printable;
use reqwest::Method;

use crate::new_file::NewFile;
use crate::{print, progress};

/// The maximum size of a downloaded artifact, in bytes.
const MAX_ARTIFACT: u64 = 1 << 30;

/// Returns whether a name that came from a host is a plain file name. The name must not lead to another
/// folder. It must not name a hidden file either, because programs load some hidden files automatically, such
/// as `.bashrc`.
fn is_plain_name(name: &str) -> bool {
    Path::new(name).file_name() == Some(name.as_ref())
        && !name.starts_with('.')
        && !name.contains(['/', '\\'])
        && printable(name) == name
}

/// Joins `dir` and a file name that came from a host. Fails if `name` is not a plain file name.
pub(super) fn within(dir: &Path, name: &str) -> anyhow::Result<PathBuf> {
    if !is_plain_name(name) {
        bail!("the host has an artifact `{}`, which is no name of a file", printable(name));
    }
    Ok(dir.join(name))
}

/// Downloads the response of an API route to `path`. The file appears only when it is complete.
pub(super) async fn to_file(client: &Client, route: &[&str], path: &Path) -> anyhow::Result<()> {
    into(client, route, &[], NewFile::begin(path)?).await
}

/// Like [`to_file`], but writes to a [`NewFile`] that the caller has already created.
pub(super) async fn into(
    client: &Client,
    route: &[&str],
    query: &[(&str, String)],
    mut file: NewFile,
) -> anyhow::Result<()> {
    let request = client.request(Method::GET, route, query)?;
    let mut response = progress::waiting(client.open(&request)).await?;
    let mut size = 0;
    while let Some(chunk) = client.chunk(&mut response).await? {
        size += chunk.len() as u64;
        if size > MAX_ARTIFACT {
            bail!("the file would be larger than {}", print::bytes(MAX_ARTIFACT));
        }
        file.write(&chunk)?;
    }
    file.finish()
}

/// Prints the response as it arrives.
pub(super) async fn to_stdout(client: &Client, request: &Request) -> anyhow::Result<()> {
    let mut response = progress::waiting(client.open(request)).await?;
    while let Some(chunk) = client.chunk(&mut response).await? {
        print::strangers(&chunk)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_artifact_is_a_file_in_the_folder_and_no_other() {
        for name in ["report.md", "Übersicht 1.svg", "-x"] {
            assert!(is_plain_name(name), "{name}");
        }
        for name in ["", ".", "..", "../a", "/a", "a/b", "a/", "a\\b", ".bashrc", "a\u{1b}[2J", "a\nb", "a\0"]
        {
            assert!(!is_plain_name(name), "{name:?}");
        }
    }
}
