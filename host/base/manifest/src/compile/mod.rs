//! Compiles a manifest to a plan. It resolves the instruments, checks the parameters, and expands and orders
//! the steps.
//!
//! Compiling continues after mistakes, including parse errors, so that the author sees all mistakes at once.
//! Only a manifest without mistakes produces a plan.

mod amounts;
mod broker;
mod certificates;
mod checks;
mod columns;
mod commands;
pub(crate) mod compiler;
mod formulas;
mod grants;
mod hooks;
mod inputs;
mod instruments;
mod lines;
mod misspelt;
mod names;
mod order;
mod parameters;
mod points;
mod questions;
mod simulation;
mod sources;
mod steps;
mod swept;
mod work;

use std::borrow::Cow;

use inquisitor_values::TenantName;

use self::compiler::{Compiler, PhasePoint};
use self::instruments::Resolved;
use crate::catalogue::Catalogue;
use crate::diagnostic::{Code, Diagnostics};
use crate::parsed::{Parsed, parse};
use crate::plan::{Plan, PlannedStep};
use crate::spec::{Manifest, Substrate};

/// Compiles a manifest. Returns the plan and the compiler's own diagnostics. The parser's diagnostics are in
/// [`Parsed::diagnostics`]. There is a plan only if neither set of diagnostics has errors.
pub fn compile(parsed: &Parsed, catalogue: &dyn Catalogue) -> (Option<Plan>, Diagnostics) {
    let Some(written) = &parsed.manifest else {
        return (None, Diagnostics::default());
    };
    let mut diagnostics = Diagnostics::of_edition(parsed.edition());
    let mut written = Cow::Borrowed(written);
    let mut inputs = Vec::new();
    if amounts::has_placeholders(parsed) || !written.inputs.is_empty() || !parsed.given_inputs().is_empty() {
        inputs = inputs::bind(written.to_mut(), parsed, catalogue, &mut diagnostics);
        amounts::Amounts { parsed, inputs: &inputs, diagnostics: &mut diagnostics }.fill(written.to_mut());
    }
    if parsed.certificate_files().next().is_some() {
        certificates::fill(written.to_mut(), parsed);
    }
    grants::fill(&mut written, parsed, catalogue, &mut diagnostics);
    let written = written.as_ref();
    let with_columns = columns::with_columns(written, catalogue, parsed.edition());
    let manifest = with_columns.as_deref().unwrap_or(written);
    let mut compiler = Compiler {
        parsed,
        manifest,
        catalogue,
        diagnostics,
        inputs,
        points: PhasePoint::all(manifest),
        named_steps: manifest.protocol.steps().map(|step| (step.name.as_str(), step)).collect(),
        terms: Default::default(),
        judged: 0,
        members: Vec::new(),
        copied: 0,
    };
    if with_columns.is_err() {
        let message = "the instruments name too many columns of a `push` or `stream` source".to_owned();
        let help =
            "write the source once, as `substrate`, and spell each column as its `types` does".to_owned();
        let at = compiler.field(&[Manifest::INSTRUMENTS]);
        compiler.complain(at, "instruments", Code::PlanTooLarge, message, Some(help));
    }
    let substrate = compiler.expand_sources();
    let resolved = compiler.instruments();
    compiler.check_parameters(&resolved);
    compiler.check_commands(&resolved);
    compiler.check_certificates(&resolved);
    compiler.ask_catalogue();
    compiler.check_quantities(&resolved);
    compiler.check_counters(&resolved);
    compiler.questions(&resolved);
    compiler.check_spelling_of_quantities();
    compiler.check_simulations(&resolved);
    compiler.check_names(&resolved);
    compiler.check_expectations(&resolved);
    let steps = compiler.steps();
    if compiler.diagnostics.has_errors() || parsed.diagnostics.has_errors() {
        compiler.diagnostics.sort();
        return (None, compiler.diagnostics);
    }
    let plan = steps.map(|steps| compiler.plan(&resolved, steps, substrate));
    if let Some(plan) = &plan {
        compiler.duplicates(plan);
        compiler.warn_of_missing_cleanup(plan);
        compiler.warn_of_slow_lines(plan);
    }
    compiler.diagnostics.sort();
    (plan, compiler.diagnostics)
}

impl Compiler<'_> {
    fn plan(&self, resolved: &Resolved, steps: Vec<PlannedStep>, substrate: Option<Substrate>) -> Plan {
        // Destructure every field, so that a new field cannot be forgotten here.
        let Manifest {
            id,
            name,
            tenant,
            kind,
            site,
            labels,
            metadata,
            execution,
            preflight,
            falsification,
            arbitration,
            requirements,
            derived,
            belief,
            analysis,
            reporting,
            notify,
            monitoring,
            limits,
            capabilities,
            // The version is not needed, because all versions that the checker accepts have the same meaning.
            version: _,
            // The earlier stages have already converted these fields into this function's arguments.
            inputs: _,
            sites: _,
            protocol: _,
            substrate: _,
            instruments: _,
        } = self.manifest;
        let mut requirements = requirements.clone();
        for requirement in &mut requirements {
            self.expand_ids(&mut requirement.instruments);
        }
        self.note_offsets(&mut requirements);
        let mut analysis = analysis.clone();
        for test in &mut analysis.statistical {
            self.expand_ids(&mut test.groups);
        }
        Plan {
            names: self.names(),
            labels: labels.clone(),
            instrument_labels: self.by_member(|instrument| &instrument.labels),
            counters: self.by_member(|instrument| &instrument.counters),
            lacking_parameters: self.lacking_parameters(resolved),
            manifest_id: id.clone(),
            name: name.clone(),
            manifest_digest: self.parsed.digest.clone(),
            edition: self.parsed.edition(),
            tenant: tenant.as_deref().map(TenantName::from),
            author: Some(metadata.author.clone()).filter(|author| !author.is_empty()),
            kind: kind.clone(),
            site: site.clone(),
            tags: metadata.tags.clone(),
            inputs: self.inputs.clone(),
            points: self.points.iter().map(|one| one.point.clone()).collect(),
            instruments: self.planned(resolved).into(),
            steps: steps.into(),
            substrate,
            execution: execution.clone(),
            preflight: preflight.clone(),
            falsification: falsification.clone(),
            arbitration: arbitration.clone(),
            earlier: Default::default(),
            requirements,
            derived: derived.clone(),
            belief: belief.clone(),
            analysis,
            reporting: reporting.clone(),
            notify: notify.clone(),
            monitoring: monitoring.clone(),
            limits: limits.clone(),
            capabilities: capabilities.clone(),
        }
    }
}

/// A manifest that has been parsed and compiled.
#[derive(Debug, Clone)]
pub struct Validated {
    /// The text and the result of parsing it.
    pub parsed: Parsed,
    /// The plan; `None` if there are errors.
    pub plan: Option<Plan>,
    /// The diagnostics of both parsing and compiling, in the order of the text.
    pub diagnostics: Diagnostics,
}

impl Validated {
    /// Whether an instrument of the manifest names this plugin, in any version.
    pub fn names_plugin(&self, name: &str) -> bool {
        let mut instruments = self.parsed.manifest.iter().flat_map(|manifest| &manifest.instruments);
        instruments.any(|instrument| instrument.plugin_name() == name)
    }
}

/// Parses and compiles a manifest in one call.
pub fn validate(name: &str, text: &str, catalogue: &dyn Catalogue) -> Validated {
    validate_parsed(parse(name, text), catalogue)
}

/// Compile a parsed manifest, and merge the diagnostics of both stages.
pub fn validate_parsed(parsed: Parsed, catalogue: &dyn Catalogue) -> Validated {
    let (plan, found) = compile(&parsed, catalogue);
    let diagnostics = parsed.diagnostics.clone().merged(found);
    Validated { parsed, plan, diagnostics }
}
