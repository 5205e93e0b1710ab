//! Chooses a generator by its name, and presents its records as a table.

use std::sync::Arc;

use inquisitor_manifest::ParameterProblem;
use inquisitor_manifest::spec::Parameters;
use inquisitor_substrate::OpenError;
use inquisitor_substrate::batch::{ColumnInfo, ColumnType, Rows, Selection, Source, SourceError};
use inquisitor_substrate::parameters::{nearest, shown};
use inquisitor_substrate::reader::{Reader, Records};

use super::echo::Echo;
use super::gaussian::Gaussian;
use super::random::Seed;
use super::temperature::Temperature;
use super::walk::Walk;

const GENERATORS: &[&str] = &["echo", "gaussian", "temperature_simulator", "random_walk"];

#[derive(Debug, Clone, PartialEq)]
enum Generator {
    Echo(Echo),
    Gaussian(Gaussian),
    Temperature(Temperature),
    Walk(Walk),
}

impl Generator {
    fn read(generator: &str, parameters: &Parameters) -> Result<Self, Vec<ParameterProblem>> {
        match generator {
            "echo" => Echo::read(parameters).map(Self::Echo),
            "gaussian" => Gaussian::read(parameters).map(Self::Gaussian),
            "temperature_simulator" => Temperature::read(parameters).map(Self::Temperature),
            "random_walk" => Walk::read(parameters).map(Self::Walk),
            _ => {
                let hint = nearest(generator, GENERATORS).map_or_else(
                    || format!("there are {}", GENERATORS.join(", ")),
                    |near| format!("did you mean `{near}`?"),
                );
                let message = format!("there is no generator {}; {hint}", shown(generator));
                Err(vec![ParameterProblem { pointer: "/generator".to_owned(), message }])
            }
        }
    }
}

struct SyntheticSource {
    generator: Generator,
    seed: Seed,
    columns: Vec<ColumnInfo>,
}

pub(super) fn check(generator: &str, parameters: &Parameters) -> Result<(), Vec<ParameterProblem>> {
    Generator::read(generator, parameters).map(drop)
}

pub(crate) fn open(
    generator: &str,
    parameters: &Parameters,
    seed: [u8; 32],
) -> Result<Arc<dyn Source>, OpenError> {
    let generator = Generator::read(generator, parameters)
        .map_err(|problems| OpenError::Parameters(problems.into_iter().map(Into::into).collect()))?;
    let seed = Seed::of(parameters, seed);
    let columns = match &generator {
        Generator::Echo(_) => {
            vec![column("index", ColumnType::Integer, None), column("message", ColumnType::Text, None)]
        }
        Generator::Gaussian(gaussian) => vec![
            column("time", ColumnType::Timestamp, None),
            column("value", ColumnType::Number, gaussian.unit.as_deref()),
        ],
        Generator::Temperature(_) => vec![
            column("time", ColumnType::Timestamp, None),
            column("sensor", ColumnType::Text, None),
            column("temperature", ColumnType::Number, Some("Cel")),
            column("humidity", ColumnType::Number, Some("%")),
        ],
        Generator::Walk(walk) => vec![
            column("time", ColumnType::Timestamp, None),
            column("sensor", ColumnType::Text, None),
            column("value", ColumnType::Number, walk.unit.as_deref()),
        ],
    };
    Ok(Arc::new(SyntheticSource { generator, seed, columns }))
}

fn column(name: &str, kind: ColumnType, unit: Option<&str>) -> ColumnInfo {
    ColumnInfo { name: name.to_owned(), kind, unit: unit.map(str::to_owned) }
}

impl Source for SyntheticSource {
    fn columns(&self) -> Result<Vec<ColumnInfo>, SourceError> {
        Ok(self.columns.clone())
    }

    fn open(&self, selection: &Selection) -> Result<Box<dyn Rows>, SourceError> {
        match &self.generator {
            Generator::Echo(echo) => self.reader(selection, echo.records()),
            Generator::Gaussian(gaussian) => self.reader(selection, gaussian.records(&self.seed)),
            Generator::Temperature(temperature) => self.reader(selection, temperature.records(&self.seed)),
            Generator::Walk(walk) => self.reader(selection, walk.records(&self.seed)),
        }
    }

    fn may_block(&self) -> bool {
        false
    }
}

impl SyntheticSource {
    fn reader<R: Records + 'static>(
        &self,
        selection: &Selection,
        records: R,
    ) -> Result<Box<dyn Rows>, SourceError> {
        Ok(Box::new(Reader::new(self.columns.clone(), selection, records)?))
    }
}
