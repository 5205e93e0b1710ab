//! The rules that a layout must follow, so that this reader can use it.

use super::limits::MAX_COLUMNS;
use super::origin::Origin;
use crate::layout::{FileLayout, LayoutColumn, PARAMETERS, QUANTITIES, check_name};
use crate::parameters::{one_of, shown};
use crate::units::ucum_of;

/// The maximum number of patterns in `contains`. Each is compared with the first lines of every file.
const MAX_PATTERNS: usize = 8;

impl FileLayout {
    /// Parses and checks the YAML of a layout.
    ///
    /// # Errors
    /// Returns the first mistake.
    pub fn parse(text: &str) -> Result<Self, String> {
        let layout: Self = serde_saphyr::from_str(text).map_err(|error| error.to_string())?;
        layout.check()?;
        Ok(layout)
    }

    /// Checks what the types do not.
    ///
    /// # Errors
    /// Returns the first mistake.
    pub fn check(&self) -> Result<(), String> {
        check_name(&self.name)?;
        match (&self.header, &self.rows) {
            (Some(_), Some(_)) => return Err("a layout has either `header` or `rows`".to_owned()),
            (None, None) if self.contains.is_empty() => {
                return Err(
                    "a layout needs `header`, `rows` or `contains`, by which it is recognized".to_owned()
                );
            }
            _ => {}
        }
        if self.contains.len() > MAX_PATTERNS || self.columns.len() > MAX_COLUMNS {
            return Err(format!(
                "a layout has at most {MAX_PATTERNS} patterns in `contains`, and {MAX_COLUMNS} columns"
            ));
        }
        if let Some(other) = self.parameters.keys().find(|name| !PARAMETERS.contains(&name.as_str())) {
            return Err(format!(
                "a layout cannot set the parameter {}; it can set {}",
                shown(other),
                one_of(&PARAMETERS)
            ));
        }
        super::check("file", &self.parameters, Origin::Finished)
            .map_err(|problems| inquisitor_manifest::ParameterProblem::list(&problems))?;
        for LayoutColumn { name, quantity, unit, .. } in &self.columns {
            if let Some(quantity) = quantity.as_deref().filter(|quantity| !QUANTITIES.contains(quantity)) {
                return Err(format!(
                    "the quantity {} of {} is not known; write {}",
                    shown(quantity),
                    shown(name),
                    one_of(&QUANTITIES)
                ));
            }
            if let Some(unit) = unit.as_deref().filter(|unit| ucum_of(unit).is_none()) {
                return Err(format!(
                    "the unit {} of {} is not understood; write °C, °F, %RH, or a UCUM code such as kPa",
                    shown(unit),
                    shown(name)
                ));
            }
        }
        // A layout becomes a part of a plan, where this would refer to a secret.
        if serde_json::json!(self).to_string().contains("${") {
            return Err("a layout cannot contain `${`; in a pattern, write `?{`".to_owned());
        }
        Ok(())
    }
}
