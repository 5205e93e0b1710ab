//! Turns what a server said about a variable and its neighbours into a reading.

use std::collections::BTreeMap;

use inquisitor_sdk::{DeviceUnit, DeviceValue, Held, Raw, Reading};
use opcua_types::Variant;

use crate::nodes::Node;
use crate::reader::{Sample, Wanted};
use crate::values::{self, Clock};

/// An entry of the parameter `values`.
pub(crate) struct Variable {
    pub(crate) node: Node,
    pub(crate) index: Option<usize>,
    pub(crate) clock: Clock,
    pub(crate) value: DeviceValue,
    /// The node at each address of a neighbour.
    pub(crate) neighbours: BTreeMap<String, Node>,
}

/// A place in an array, and in the arrays that are parallel to it.
#[derive(Clone, Copy)]
struct Element {
    index: usize,
    array_length: usize,
}

impl Variable {
    pub(crate) fn name(&self) -> String {
        match self.index {
            Some(index) => self.value.name(format!("{}[{index}]", self.node)),
            None => self.value.name(&self.node),
        }
    }

    pub(crate) fn nodes(&self) -> impl Iterator<Item = &Node> {
        self.neighbours.values().chain([&self.node])
    }

    /// Returns `None` if the server lacks the namespace of the variable or of a neighbour.
    pub(crate) fn wanted(&self, namespaces: &[String]) -> Option<Wanted> {
        let mut wanted = Wanted::new(self.node.id_in(namespaces)?);
        for (address, node) in &self.neighbours {
            wanted.neighbours.insert(address.clone(), node.id_in(namespaces)?);
        }
        Some(wanted)
    }

    /// The reading, with the server's time stamp if it has one. The error continues a sentence about the variable.
    pub(crate) fn reading(&self, sample: &Sample) -> Result<Reading, String> {
        let (raw, element) = match values::overload(&sample.data) {
            Some(overload) => (overload, None),
            None => self.number(sample)?,
        };
        let unit = match self.value.unit_at() {
            Some(_) => DeviceUnit::Unstated,
            None => values::unit(&sample.unit, self.value.meaning().unit.is_some())?,
        };
        let mut reading = self.value.reading(raw, &unit, |address| neighbour(sample, address, element))?;
        reading.time = self.clock.time_of(&sample.data);
        Ok(reading)
    }

    /// The variable's number, and its place if it is in an array.
    fn number(&self, sample: &Sample) -> Result<(Raw, Option<Element>), String> {
        let mut content = values::content(&sample.data)?;
        let mut element = None;
        if let Variant::Array(array) = content {
            let found = self.element(array.values.len(), sample)?;
            content = &array.values[found.index];
            element = Some(found);
        } else if self.index.is_some() {
            return Err("holds no array; leave `index` out".to_owned());
        }
        Ok((values::number(content).ok_or("holds no single number")?, element))
    }

    fn element(&self, array_length: usize, sample: &Sample) -> Result<Element, String> {
        if array_length == 0 {
            return Err("holds an empty array".to_owned());
        }
        let at = |index| Element { index, array_length };
        match self.index {
            Some(index) if index < array_length => Ok(at(index)),
            Some(_) => Err(format!("does not exist: the array's last index is {}", array_length - 1)),
            None if self.value.id_addresses().next().is_none() => {
                Err("holds an array; choose an element with `index` or `where`".to_owned())
            }
            None => {
                // `select` would report ids that cannot be read as a missing probe.
                for address in self.value.id_addresses() {
                    neighbour(sample, address, Some(at(0)))
                        .map_err(|why| format!("has no id: `{address}` {why}"))?;
                }
                let elements = (0..array_length).map(at);
                self.value.select(elements, |element, address| neighbour(sample, address, Some(*element)))
            }
        }
    }
}

/// What a neighbour holds for an element. A single value applies to all elements.
fn neighbour(sample: &Sample, address: &str, element: Option<Element>) -> Result<Held, String> {
    let data = sample.neighbours.get(address).ok_or("was not read")?;
    match (values::content(data)?, element) {
        (Variant::Array(array), Some(element)) if array.values.len() == element.array_length => {
            values::held(&array.values[element.index])
        }
        (Variant::Array(_), _) => Err("holds an array that does not have the value's length".to_owned()),
        (single, _) => values::held(single),
    }
}
