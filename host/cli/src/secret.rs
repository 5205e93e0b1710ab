//! Secret keys from options and files, in a wrapper that prevents printing them by accident.

use std::fmt;
use std::path::Path;
use std::str::FromStr;

use anyhow::{Context as _, bail};
use inquisitor_os::text::{decode, without_byte_order_mark};
use serde::{Deserialize, Serialize, Serializer};

/// Shown in place of a secret.
const STRUCK_OUT: &str = "[secret]";

/// The maximum number of bytes to read from a key file.
const MAX_BYTES: u64 = 4096;

/// A secret key. Its text is available only through [`Secret::expose`].
#[derive(Clone, PartialEq, Eq, Deserialize)]
#[serde(transparent)]
pub(crate) struct Secret(String);

impl Secret {
    pub(crate) fn expose(&self) -> &str {
        &self.0
    }

    /// Returns `given` if it is set, and otherwise reads the secret from `file`.
    ///
    /// # Errors
    /// The same errors as [`Secret::read`].
    pub(crate) fn given_or_read(given: Option<&Self>, file: Option<&Path>) -> anyhow::Result<Option<Self>> {
        given.cloned().map(Ok).or_else(|| file.map(Self::read)).transpose()
    }

    /// Read one key from a file, or from standard input for `-`. Spaces and newlines around it are removed.
    ///
    /// # Errors
    /// If it cannot be read, is empty or too large.
    pub(crate) fn read(path: &Path) -> anyhow::Result<Self> {
        use std::io::Read as _;
        let is_input = path.as_os_str() == "-";
        let named = || match is_input {
            true => "the key in standard input".to_owned(),
            false => format!("the key file {}", path.display()),
        };
        let mut bytes = Vec::new();
        let read = match is_input {
            true => std::io::stdin().lock().take(MAX_BYTES + 1).read_to_end(&mut bytes),
            false => {
                std::fs::File::open(path).and_then(|file| file.take(MAX_BYTES + 1).read_to_end(&mut bytes))
            }
        };
        read.with_context(|| format!("cannot read {}", named()))?;
        if bytes.len() as u64 > MAX_BYTES {
            bail!("{} is larger than {MAX_BYTES} bytes; one key is meant", named());
        }
        let text = decode(bytes).with_context(|| format!("cannot read {}", named()))?;
        match without_byte_order_mark(&text).trim() {
            "" => bail!("{} is empty", named()),
            key => Ok(Self(key.to_owned())),
        }
    }
}

impl FromStr for Secret {
    type Err = !;

    fn from_str(text: &str) -> Result<Self, !> {
        Ok(Self(text.to_owned()))
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(STRUCK_OUT)
    }
}

impl Serialize for Secret {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(STRUCK_OUT)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_is_struck_out_of_everything_that_is_printed() {
        let secret: Secret = "hunter22".parse().unwrap();
        assert_eq!(format!("{secret:?}"), STRUCK_OUT);
        assert_eq!(serde_json::to_string(&secret).unwrap(), format!("\"{STRUCK_OUT}\""));
        assert_eq!(secret.expose(), "hunter22");
    }

    #[test]
    fn a_key_file_loses_its_newline_and_must_not_be_empty() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("key");
        std::fs::write(&file, "inq_abc\r\n").unwrap();
        assert_eq!(Secret::read(&file).unwrap().expose(), "inq_abc");
        std::fs::write(&file, "\n").unwrap();
        assert!(Secret::read(&file).unwrap_err().to_string().ends_with("is empty"));
    }
}
