//! The option that gives values to a manifest's inputs.

use std::collections::BTreeMap;

use anyhow::bail;
use clap::Args;

/// The values of a manifest's inputs.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct Inputs {
    /// The value of one of the manifest's inputs, such as `serial=SN13`. Repeatable.
    #[arg(long = "set", value_name = "NAME=VALUE", value_parser = assignment)]
    assignments: Vec<(String, String)>,
}

fn assignment(text: &str) -> Result<(String, String), String> {
    match text.split_once('=') {
        Some((name, value)) if !name.is_empty() => Ok((name.to_owned(), value.to_owned())),
        _ => Err("write it as NAME=VALUE, such as serial=SN13".to_owned()),
    }
}

impl Inputs {
    /// Returns the values by name.
    ///
    /// # Errors
    /// If an input is given twice.
    pub(crate) fn values(&self) -> anyhow::Result<BTreeMap<String, String>> {
        let mut values = BTreeMap::new();
        for (name, value) in &self.assignments {
            if values.insert(name.clone(), value.clone()).is_some() {
                bail!("--set gives the input `{}` twice", name.escape_debug());
            }
        }
        Ok(values)
    }
}
