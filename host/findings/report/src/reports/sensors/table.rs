//! The table of sensors. It has every number that the decision rule needs: above the rows that share the number, and in
//! the note of a row that differs.

use std::collections::BTreeMap;

use inquisitor_model::finding::{Decision, SubjectFinding};
use inquisitor_model::subject::Instruments as _;

use crate::changes::{self, Change};
use crate::document::{Block, Cell, StripRow, StripSection, StripTable};
use crate::key_figures::{self, KeyFigures};
use crate::reports::Report;
use crate::sensors::{SensorRow, SensorTable};
use crate::text::capitalized;
use crate::wording::Scale;
use crate::wording::rule::{self, Term};

const HEADER: [&str; 5] = ["Result", "Range", "Mean", "MKT", "Readings"];
/// With more groups of limits than this, their titles would take more room than the limits in each row.
const MAX_SECTIONS: usize = 8;

impl Report<'_, '_> {
    pub(super) fn table_of_sensors(&mut self, table: &SensorTable, changes: &[Change]) {
        let mut about = self.instrument_notes();
        for change in changes {
            let text = change.correction.as_ref().unwrap_or(&change.text);
            about.entry(change.name.clone()).or_default().push(text.clone());
        }
        let mut sections = Vec::new();
        if table.groups.len() > MAX_SECTIONS {
            sections.push(self.strip_section("All sensors", &Vec::from_iter(table.rows()), table, &about));
        } else {
            for group in &table.groups {
                sections.push(self.strip_section(&group.title, &Vec::from_iter(&group.rows), table, &about));
            }
        }

        let mut header = HEADER.to_vec();
        for column in (0..HEADER.len()).rev() {
            if sections.iter().flat_map(|one| &one.rows).all(|row| row.cells[column].text.is_empty()) {
                header.remove(column);
                for row in sections.iter_mut().flat_map(|one| &mut one.rows) {
                    row.cells.remove(column);
                }
            }
        }
        self.blocks.push(Block::Sensors(StripTable {
            header,
            sections,
            legend: Vec::from_iter(table.states()),
        }));

        let mut method = Vec::new();
        if table.period.is_some() {
            method.push("means are time-weighted".to_owned());
        }
        method.push("± is the expanded uncertainty (95 %)".to_owned());
        for note in
            self.finding.requirements.iter().flat_map(|asked| key_figures::about_means(asked, self.times))
        {
            if !method.contains(&note) {
                method.push(note);
            }
        }
        self.note(method);
    }

    /// `about` has the notes on each instrument.
    fn strip_section(
        &self,
        title: &str,
        rows: &[&SensorRow],
        table: &SensorTable,
        about: &BTreeMap<String, Vec<String>>,
    ) -> StripSection {
        let terms = Vec::from_iter(rows.iter().map(|row| self.terms_of(row, table)));
        let usual = usual_terms(&terms);
        let stated = usual.iter().filter(|term| !term.is_implied).map(|term| term.text.as_str());
        let mut section = StripSection {
            title: title.to_owned(),
            note: Vec::from_iter(stated).join("; "),
            rows: Vec::new(),
        };
        for (row, terms) in rows.iter().zip(&terms) {
            let mut notes = Vec::new();
            if let Some(asked) = self.requirement_of(row) {
                let limits = format!("{} {}", asked.quantity, row.limits);
                if capitalized(&limits) != title {
                    notes.push(limits);
                }
            }
            notes.extend(row.out_of_range.iter().map(|amount| format!("{amount} out of range")));
            notes.extend(row.unseen.iter().map(|time| format!("{time} not seen")));
            if row.range.is_none() {
                notes.push(row.summary.clone());
            }
            if !row.subject.is_empty() && row.subject != row.name {
                // The attachments and the remarks use this name.
                notes.push(format!("recorded as {}", row.subject));
            }
            notes.extend(terms.iter().filter(|term| !usual.contains(term)).map(|term| term.text.clone()));
            notes.extend(
                about.get(self.input.plan.instrument_of(&row.subject)).into_iter().flatten().cloned(),
            );
            section.rows.push(StripRow {
                name: row.label(),
                strip: row.strip.clone(),
                cells: self.cells_of(row),
                note: notes.join("; "),
            });
        }
        section
    }

    fn cells_of(&self, row: &SensorRow) -> Vec<Cell> {
        let mut figures = [row.range.clone(), None, None, None];
        if let Some((asked, subject)) = self.source_of(row) {
            // The range has the unit for all figures.
            let scale = self.scale_of(asked);
            let own = KeyFigures::of_subject(asked, subject, &scale);
            figures = [
                own.range(),
                own.mean(),
                own.kinetic_temperature(),
                subject.readings.map(|all| all.to_string()),
            ];
        }
        // Only an exception has a colour, so that it stands out.
        let result = match row.decision {
            Decision::Conforms => Cell::from(row.decision.name().to_owned()),
            exception => Cell::from(exception),
        };
        [result].into_iter().chain(figures.map(|figure| Cell::from(figure.unwrap_or_default()))).collect()
    }

    /// Returns the terms of a row. All rows with readings have the same kinds, in the same order.
    fn terms_of(&self, row: &SensorRow, table: &SensorTable) -> Vec<Term> {
        let Some((asked, subject)) = self.source_of(row) else { return Vec::new() };
        if subject.least.is_none() {
            return Vec::new();
        }
        let mut terms = vec![self.accuracy_term(subject, &Scale::of_limits(asked))];
        terms.extend(rule::terms(asked, subject));
        terms.push(match row.period {
            Some((from, until)) if row.period != table.period => {
                Term::stated(format!("judged {}", self.times.span(from, until)))
            }
            _ => Term::implied("judged over the whole period"),
        });
        terms
    }

    fn accuracy_term(&self, subject: &SubjectFinding, scale: &Scale) -> Term {
        let plan = self.input.plan;
        let id = plan.instrument_of(&subject.subject);
        let mut parts = Vec::new();
        if let Some(accuracy) =
            plan.instruments.get(id).and_then(|planned| self.accuracy_in(scale, id, planned))
        {
            parts.push(format!("accuracy {accuracy}"));
        }
        // A budget of one line needs no table.
        if let ([only], Some(greatest)) = (subject.budget.as_slice(), subject.greatest) {
            parts.push(format!("u = {}", rule::exactly(scale, greatest.value, only.standard_uncertainty)));
        } else if !subject.budget.is_empty() {
            parts.push("u as in the uncertainty budget".to_owned());
        }
        if parts.is_empty() {
            Term::implied("no accuracy of its own")
        } else {
            Term::stated(parts.join(", "))
        }
    }
}

/// Returns the most frequent term of each kind.
fn usual_terms(rows: &[Vec<Term>]) -> Vec<&Term> {
    let kinds = rows.iter().map(Vec::len).max().unwrap_or(0);
    let most_frequent = |kind: usize| {
        let counts = changes::grouped(rows.iter().filter_map(|terms| terms.get(kind)).enumerate());
        counts.into_iter().max_by_key(|(rows, term)| (rows.len(), term.is_implied)).map(|(_, term)| term)
    };
    (0..kinds).filter_map(most_frequent).collect()
}
