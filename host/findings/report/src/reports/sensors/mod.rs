//! The sections of a report about several sensors: a first page to sign, one table, charts, and one decision rule.

mod charts;
mod first_page;
mod table;

use std::collections::BTreeSet;

use inquisitor_model::finding::{RequirementFinding, SubjectFinding};
use inquisitor_model::subject::Instruments as _;

use super::Report;
use crate::changes::{self, Change};
use crate::document::Block;
use crate::sensors::{SensorRow, SensorTable};
use crate::wording::{self, answer, rule};

/// The most sensors that a heading or a line of the first page names.
const MAX_NAMED: usize = 2;

impl<'a> Report<'a, '_> {
    pub(super) fn sensor_table(&self) -> Option<SensorTable> {
        let plan = self.input.plan;
        let name_of = |subject: &str| plan.renamed(subject, |id| plan.name_of(id));
        SensorTable::of(self.finding, &plan.earlier, &name_of, self.reader())
    }

    /// Adds the first page and the table. A report to sign also gets signature lines and charts.
    pub(super) fn sensors(&mut self, table: &SensorTable, is_to_sign: bool) {
        let input = self.input;
        let all = changes::each(input.plan, input.edits, self.finding, self.numbers, input.steps, self.times);
        self.answer_of_sensors(table);
        self.facts_of_sensors(table);
        let later = self.first_changes(all);
        if is_to_sign {
            self.signatures();
        }
        let with_rows = self.with_rows(table);
        let (in_rows, others): (Vec<Change>, Vec<Change>) =
            later.into_iter().partition(|change| with_rows.contains(change.name.as_str()));
        self.table_of_sensors(table, &in_rows);
        self.list_changes(changes::in_lines(&others));
        self.other_loggers(table);
        self.advice_for_sensors();
        if is_to_sign || self.options.has_all_charts {
            self.charts_of_sensors(table);
        }
    }

    /// Returns the subjects that have a row, and their instruments.
    pub(super) fn with_rows<'t>(&self, table: &'t SensorTable) -> BTreeSet<&'t str> {
        table
            .rows()
            .flat_map(|row| [row.subject.as_str(), self.input.plan.instrument_of(&row.subject)])
            .collect()
    }

    fn requirement_of(&self, row: &SensorRow) -> Option<&'a RequirementFinding> {
        self.finding.requirements.iter().find(|asked| asked.id == row.requirement)
    }

    /// Returns the part of the finding that a row shows, or `None` if no instrument measured the row's quantity.
    pub(super) fn source_of(&self, row: &SensorRow) -> Option<(&'a RequirementFinding, &'a SubjectFinding)> {
        let asked = self.requirement_of(row)?;
        Some((asked, asked.subjects.iter().find(|one| one.subject.as_str() == row.subject)?))
    }

    /// Adds each piece of advice once, because an outage leaves many sensors undecided for the same reason.
    fn advice_for_sensors(&mut self) {
        let finding = self.finding;
        let plan = self.input.plan;
        let undecided = finding.requirements.iter().filter(|asked| !asked.advice_details.is_empty());
        let each =
            undecided.map(|asked| (plan.name_of(&asked.id), wording::advice(finding, asked, self.reader())));
        for (names, advice) in changes::grouped(each) {
            let names = answer::names(names.into_iter(), MAX_NAMED);
            self.blocks
                .extend([Block::Heading(3, format!("What would settle {names}")), Block::Advice(advice)]);
        }
    }

    /// Adds the rule that all rows share. A consensus or a formula needs more steps, so it gets a section of its own.
    pub(super) fn rule_of_sensors(&mut self) {
        let finding = self.finding;
        self.heading("Decision rule");
        self.blocks.push(Block::Note(rule::shared_steps(&finding.requirements).join(" ")));
        for asked in &finding.requirements {
            if asked.expression.is_some() || asked.combination.is_some() {
                self.heading(&format!("Decision rule: {}", asked.id));
                self.blocks.push(Block::Steps(rule::steps(asked)));
            }
        }
    }
}
