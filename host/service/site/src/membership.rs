//! What makes a host a site: its centre, its name and its key.

use std::collections::BTreeSet;
use std::fmt;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::str::FromStr;

use inquisitor_values::{Digest, TenantName};
use serde::{Deserialize, Serialize};
use url::{Host, Url};

use crate::grant::Grant;

const FILE: &str = "membership.json";
const SEED: &str = "seed";

/// The text with which a computer joins, such as `https://centre.example.com/#lab/north/CODE,tcp=10.0.0.7:502`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Invitation {
    /// The centre's address.
    pub centre: Url,
    /// The tenant of the site.
    pub tenant: TenantName,
    /// The name of the site.
    pub name: String,
    /// The code, which works once.
    pub code: String,
    /// What the site's watches and receivers may reach.
    pub grants: BTreeSet<Grant>,
}

impl Invitation {
    /// Returns whether a site on another machine can use the centre's address.
    pub fn is_for_other_machines(&self) -> bool {
        self.centre.scheme() == "https" && !is_loopback(&self.centre)
    }
}

pub(crate) fn is_loopback(url: &Url) -> bool {
    match url.host() {
        Some(Host::Domain(name)) => name == "localhost",
        Some(Host::Ipv4(address)) => address.is_loopback(),
        Some(Host::Ipv6(address)) => address.is_loopback(),
        None => false,
    }
}

impl fmt::Display for Invitation {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}#{}/{}/{}", self.centre, self.tenant, self.name, self.code)?;
        self.grants.iter().try_for_each(|grant| write!(formatter, ",{grant}"))
    }
}

impl FromStr for Invitation {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let advice =
            || "copy the whole text that `inquisitor site add` or the page Sites has shown".to_owned();
        let (address, fragment) = text.trim().split_once('#').ok_or_else(advice)?;
        let centre = Url::parse(address).map_err(|_| advice())?;
        let mut parts = fragment.split(',');
        let site = parts.next().unwrap_or_default();
        let [tenant, name, code] = Vec::from_iter(site.split('/'))[..] else { return Err(advice()) };
        let grants = parts.map(str::parse).collect::<Result<_, _>>()?;
        Ok(Self { centre, tenant: tenant.into(), name: name.to_owned(), code: code.to_owned(), grants })
    }
}

/// What a site keeps in order to reach its centre.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Membership {
    /// The centre's address.
    pub centre: Url,
    /// The site's tenant at the centre.
    pub tenant: TenantName,
    /// The name of the site.
    pub name: String,
    /// The site's key. The centre knows only its digest.
    pub key: String,
    /// The digest of the code with which the site has joined. A service starts with the same code each time.
    pub code: Digest,
    /// The grants of its line that the site's policy has got. One that somebody has removed there must not come back.
    #[serde(default)]
    pub granted: BTreeSet<String>,
}

impl fmt::Debug for Membership {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "the site {} of {}", self.name, self.centre)
    }
}

impl Membership {
    /// Returns the folder in which a site keeps its membership and its watches.
    pub fn folder(data_dir: &Path) -> PathBuf {
        data_dir.join("site")
    }

    /// Returns the folder of the manifests that a site has got from its centre.
    pub fn watches(data_dir: &Path) -> PathBuf {
        Self::folder(data_dir).join("watches")
    }

    /// Returns the membership that an invitation leads to. Its key is the same in each try, because the centre may have
    /// taken the code in a try whose answer was lost.
    ///
    /// # Errors
    /// If the data directory cannot be written.
    pub fn invited(data_dir: &Path, invitation: &Invitation) -> io::Result<Self> {
        let Invitation { centre, tenant, name, code, .. } = invitation.clone();
        inquisitor_os::private::create_folder(&Self::watches(data_dir))?;
        let path = Self::folder(data_dir).join(SEED);
        if !path.exists() {
            write_whole(&path, &rand::random::<[u8; 32]>())?;
        }
        let key = Digest::of([&std::fs::read(path)?, code.as_bytes()].concat()).to_string();
        Ok(Self { centre, tenant, name, key, code: Digest::of(code), granted: BTreeSet::new() })
    }

    /// Returns the membership in a data directory, or `None` if its host is no site.
    ///
    /// # Errors
    /// If the file cannot be read.
    pub fn load(data_dir: &Path) -> io::Result<Option<Self>> {
        match std::fs::read(Self::folder(data_dir).join(FILE)) {
            Ok(bytes) => Ok(Some(serde_json::from_slice(&bytes)?)),
            Err(error) if matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::NotADirectory) => {
                Ok(None)
            }
            Err(error) => Err(error),
        }
    }

    /// Writes the membership to a file that only this user can read.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub fn save(&self, data_dir: &Path) -> io::Result<()> {
        write_whole(&Self::folder(data_dir).join(FILE), &serde_json::to_vec(self)?)
    }
}

/// Replaces a file in a site's folders, so that it is whole after a power cut and only this user can read it.
///
/// # Errors
/// If the file cannot be written.
pub fn write_whole(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let folder = path.parent().ok_or(io::ErrorKind::InvalidInput)?;
    let mut draft = inquisitor_os::private::draft_in(folder)?;
    draft.write_all(bytes)?;
    draft.as_file().sync_all()?;
    inquisitor_os::file::persist(draft, path)?;
    inquisitor_os::file::sync_dir(folder)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_invitation_keeps_the_path_of_a_centre_behind_a_proxy() {
        let text = "https://example.com/inquisitor/#lab/north/abc,tcp=10.0.0.0/24:502,files=a/b";
        assert_eq!(text.parse::<Invitation>().unwrap().to_string(), text);
        assert!("https://example.com/#lab/north".parse::<Invitation>().is_err());
    }
}
