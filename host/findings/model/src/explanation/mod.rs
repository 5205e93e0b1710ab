//! A message about a data file. The advice in the message is stored as typed values instead of text.

pub mod legacy;

use std::fmt;

use inquisitor_values::{Parameter, Setting};
use serde::{Deserialize, Serialize};

use crate::cause::Cause;
use crate::legacy::losses::sentence;

/// A message from the file reader that describes an error or an assumption. `Display` formats it for the
/// author of a manifest. The `report` crate formats it for other audiences.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Explanation(Vec<Piece>);

/// A part of an [`Explanation`].
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Piece {
    /// Text that is the same for every audience.
    Text(String),
    /// Advice that only the author of a manifest can follow. It is omitted for other audiences.
    ForManifest(String),
    /// A parameter with a value.
    Setting(Setting),
    /// The name of a parameter.
    Parameter(Parameter),
    /// Why a row cannot be read.
    Cause(Cause),
}

impl Explanation {
    /// Returns this explanation with `more` appended.
    #[must_use]
    pub fn then(mut self, more: impl Into<Self>) -> Self {
        for piece in more.into().0 {
            // Merge adjacent texts, so that equality does not depend on how an explanation was built.
            match (self.0.last_mut(), piece) {
                (_, Piece::Text(text)) if text.is_empty() => {}
                (Some(Piece::Text(last)), Piece::Text(text)) => last.push_str(&text),
                (_, piece) => self.0.push(piece),
            }
        }
        self
    }

    /// Returns this explanation with `text`, such as a file name, prepended.
    #[must_use]
    pub fn after(self, text: impl Into<String>) -> Self {
        Self::from(text.into()).then(self)
    }

    /// The parts in their order.
    pub fn pieces(&self) -> &[Piece] {
        &self.0
    }

    /// Returns whether the explanation has any piece other than plain text, so that its wording may depend on
    /// the audience.
    pub fn has_advice(&self) -> bool {
        self.0.iter().any(|piece| !matches!(piece, Piece::Text(_)))
    }
}

impl fmt::Display for Explanation {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        for piece in &self.0 {
            match piece {
                Piece::Text(text) | Piece::ForManifest(text) => formatter.write_str(text)?,
                Piece::Setting(setting) => write!(formatter, "`{setting}`")?,
                Piece::Parameter(parameter) => write!(formatter, "`{parameter}`")?,
                Piece::Cause(cause) => formatter.write_str(&sentence(cause))?,
            }
        }
        Ok(())
    }
}

impl From<Piece> for Explanation {
    fn from(piece: Piece) -> Self {
        Self(vec![piece])
    }
}

impl From<String> for Explanation {
    fn from(text: String) -> Self {
        Piece::Text(text).into()
    }
}

impl From<&str> for Explanation {
    fn from(text: &str) -> Self {
        text.to_owned().into()
    }
}

impl From<Setting> for Explanation {
    fn from(setting: Setting) -> Self {
        Piece::Setting(setting).into()
    }
}

impl From<Parameter> for Explanation {
    fn from(parameter: Parameter) -> Self {
        Piece::Parameter(parameter).into()
    }
}

impl From<Cause> for Explanation {
    fn from(cause: Cause) -> Self {
        Piece::Cause(cause).into()
    }
}
