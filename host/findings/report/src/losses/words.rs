//! The description of a cause, with the fact and the advice kept separate.

/// A cause in words.
pub(super) struct Words {
    pub(super) fact: String,
    /// Advice on what the reader can do about the cause.
    pub(super) advice: Option<String>,
}

impl Words {
    pub(super) fn fact(fact: impl Into<String>) -> Self {
        Self { fact: fact.into(), advice: None }
    }

    pub(super) fn advised(fact: impl Into<String>, advice: impl Into<String>) -> Self {
        Self { fact: fact.into(), advice: Some(advice.into()) }
    }

    /// Prepends `start` to the fact.
    pub(super) fn after(self, start: &str) -> Self {
        Self { fact: format!("{start}{}", self.fact), ..self }
    }

    pub(super) fn sentence(self) -> String {
        match self.advice {
            Some(advice) => format!("{}; {advice}", self.fact),
            None => self.fact,
        }
    }
}
