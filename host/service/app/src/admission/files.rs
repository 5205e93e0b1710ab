//! The data files and certificates that a client sends with a manifest.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use bytes::Bytes;
use inquisitor_access::error::{AppError, Result, shortened};
use inquisitor_api_types::inquiries::BroughtFile;
use inquisitor_folder::confine::substrate_file;
use inquisitor_manifest::CertificateError;
use inquisitor_manifest::pattern::{folder_of, name_of};
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::{Calibration, SentContent, Substrate};
use inquisitor_report::certificate;
use inquisitor_sources::blob_of_tenant;
use inquisitor_values::{Digest, TenantName};
use sha2::{Digest as _, Sha256};

/// The content of each file, by its path.
#[derive(Clone, Default)]
pub struct SentFiles(pub BTreeMap<String, Bytes>);

impl SentFiles {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the names of the sent files in `folder`, which is a path as written in the manifest.
    pub fn names_in(&self, folder: &str) -> Vec<String> {
        self.0.keys().filter(|path| folder_of(path) == folder).map(|path| name_of(path).to_owned()).collect()
    }

    /// Reads a certificate. If it was not sent, it must be a file of the host that the tenant may read.
    pub(super) fn certificate(
        &self,
        path: &str,
        base_dir: Option<&Path>,
        allowed: &BTreeSet<String>,
    ) -> std::result::Result<Calibration, CertificateError> {
        if let Some(content) = self.0.get(path) {
            return certificate::read(content.as_ref());
        }
        let why = "it did not come with the manifest, and the host has no such file that the tenant may read";
        let file = substrate_file(path, base_dir, Some(allowed));
        certificate::read(file.map_err(|_| CertificateError::Unreadable(why.to_owned()))?)
    }

    /// Makes the plan read these files instead of the files on the host. Returns, for each file, the bytes to
    /// store before the plan is submitted, and the file's description for the client.
    pub(super) fn attach(
        mut self,
        plan: &mut Plan,
        tenant: &TenantName,
    ) -> Result<Vec<(Vec<u8>, BroughtFile)>> {
        let named: BTreeSet<String> =
            plan.sources().flat_map(Substrate::files).map(|file| file.path).collect();
        // A certificate is not stored, because the plan has its numbers and its digest.
        for (path, _) in plan.calibrations_from_files().filter(|(path, _)| !named.contains(*path)) {
            self.0.remove(path);
        }
        if let Some(other) = self.0.keys().find(|path| !named.contains(*path)) {
            let other = shortened(other);
            return Err(AppError::invalid(match named.first() {
                None => format!("`{other}` came with a manifest whose substrate is no file"),
                Some(path) => format!(
                    "the manifest names the file `{}`, and `{other}` came with it; `filename` is the path as written there",
                    shortened(path)
                ),
            }));
        }
        let mut sent = BTreeMap::new();
        let mut brought = Vec::new();
        for (path, content) in self.0 {
            let kept = blob_of_tenant(tenant, &content);
            let sha256 = hex::encode(Sha256::digest(&content));
            let blob = Digest::of(&kept);
            sent.insert(path.clone(), SentContent { sha256: sha256.clone(), blob });
            brought.push((kept, BroughtFile { path, sha256, size: content.len() }));
        }
        for source in plan.sources_mut() {
            let mut files = source.files();
            if !files.is_empty() {
                files.iter_mut().for_each(|file| file.sent = sent.get(&file.path).cloned());
                *source = Substrate::of_files(files, source.parameters().clone());
            }
        }
        Ok(brought)
    }
}
