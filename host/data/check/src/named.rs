//! Named storage conditions and their standard limits.

use clap::ValueEnum;

use crate::allowance::Allowance;

/// A storage condition of the United States Pharmacopeia.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum NamedLimits {
    /// 2 to 8 °C.
    #[value(alias = "refrigerator", alias = "fridge")]
    Refrigerated,
    /// -25 to -10 °C.
    #[value(alias = "freezer")]
    Frozen,
    /// 20 to 25 °C, with a mean kinetic temperature of at most 25 °C. Excursions may reach 15 and 30 °C, and 40 °C for 24 h.
    #[value(alias = "crt")]
    ControlledRoomTemperature,
}

impl NamedLimits {
    /// The lowest and the highest temperature, and the highest mean kinetic temperature, in °C.
    pub fn range(self) -> (f64, f64, Option<f64>) {
        match self {
            Self::Refrigerated => (2.0, 8.0, None),
            Self::Frozen => (-25.0, -10.0, None),
            Self::ControlledRoomTemperature => (20.0, 25.0, Some(25.0)),
        }
    }

    pub(crate) fn allowances(self) -> Vec<Allowance> {
        match self {
            Self::Refrigerated | Self::Frozen => Vec::new(),
            Self::ControlledRoomTemperature => vec![
                Allowance { down_to: Some(15.0), up_to: Some(30.0), ..Allowance::default() },
                Allowance {
                    up_to: Some(40.0),
                    per_excursion: Some("24h".to_owned()),
                    ..Allowance::default()
                },
            ],
        }
    }

    /// Returns the citation of the standard, including all its limits.
    pub(crate) fn source(self) -> &'static str {
        match self {
            Self::Refrigerated => "USP <659>, refrigerator: 2 to 8 °C",
            Self::Frozen => "USP <659>, freezer: -25 to -10 °C",
            Self::ControlledRoomTemperature => {
                "USP <659>, controlled room temperature: 20 to 25 °C, with a mean kinetic temperature of at most 25 °C; \
                 excursions may reach 15 and 30 °C, and 40 °C for 24 h"
            }
        }
    }
}
