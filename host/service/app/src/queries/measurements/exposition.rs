//! Writes series in Prometheus' text format. The `prometheus` crate would first copy every label of every series into a
//! registry, which takes several times as long.

use std::fmt::Write as _;

use inquisitor_values::{TenantName, Timestamp};

/// A metric.
pub(super) struct Family {
    pub(super) name: &'static str,
    pub(super) help: &'static str,
}

impl Family {
    fn kind(&self) -> &'static str {
        if self.name.ends_with("_total") { "counter" } else { "gauge" }
    }
}

/// The response to one scrape. All series of a family must be written together.
pub(super) struct Exposition<'a> {
    text: String,
    tenant: &'a TenantName,
    last_family: &'static str,
    /// The labels of the series that is being written. The list is kept for its memory.
    labels: Vec<(&'a str, &'a str)>,
}

impl<'a> Exposition<'a> {
    pub(super) fn new(tenant: &'a TenantName) -> Self {
        Self { text: String::new(), tenant, last_family: "", labels: Vec::new() }
    }

    /// Writes one series, which also gets the label `tenant`.
    pub(super) fn add(
        &mut self,
        family: &Family,
        labels: impl IntoIterator<Item = (&'a str, &'a str)>,
        value: f64,
    ) {
        let Family { name, help } = family;
        if self.last_family != *name {
            self.last_family = name;
            self.text.extend(["# HELP ", name, " ", help, "\n# TYPE ", name, " ", family.kind(), "\n"]);
        }
        self.labels.clear();
        self.labels.extend(labels);
        self.labels.push(("tenant", self.tenant.as_str()));
        self.labels.sort_unstable_by_key(|(name, _)| *name);

        self.text.push_str(name);
        let mut separator = "{";
        for (name, value) in &self.labels {
            self.text.extend([separator, name, "=\""]);
            if value.bytes().any(|byte| matches!(byte, b'\\' | b'"' | b'\n')) {
                self.text.push_str(&value.replace('\\', r"\\").replace('"', "\\\"").replace('\n', r"\n"));
            } else {
                self.text.push_str(value);
            }
            separator = "\",";
        }
        // Writing to a string cannot fail.
        let _ = writeln!(self.text, "\"}} {value}");
    }

    pub(super) fn into_text(self) -> String {
        self.text
    }
}

pub(super) fn flag(is_true: bool) -> f64 {
    f64::from(u8::from(is_true))
}

/// Returns the Unix time, to the millisecond.
pub(super) fn seconds(time: Timestamp) -> f64 {
    time.as_millis() as f64 / 1e3
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_family_has_one_header_and_a_text_cannot_leave_its_label() {
        let tenant = TenantName::from("lab");
        let family = Family { name: "calls_total", help: "Calls." };
        let mut exposition = Exposition::new(&tenant);
        exposition.add(&family, [("unit", "m"), ("name", "a\"} 1\nb\\")], 0.5);
        exposition.add(&family, [], 2.0);
        let expected = r#"# HELP calls_total Calls.
# TYPE calls_total counter
calls_total{name="a\"} 1\nb\\",tenant="lab",unit="m"} 0.5
calls_total{tenant="lab"} 2
"#;
        assert_eq!(exposition.into_text(), expected);
    }
}
