//! A host with one plugin that accepts any parameters.

use std::sync::Arc;

use inquisitor_manifest::spec::Manifest;
use inquisitor_manifest::{
    Catalogue, ParameterOwner, ParameterProblem, PluginInfo, PluginReference, ResolveError, resolve_among,
};
use inquisitor_values::Digest;

pub(crate) struct OnePlugin(Arc<PluginInfo>);

impl Default for OnePlugin {
    fn default() -> Self {
        Self(Arc::new(PluginInfo {
            name: "echo".into(),
            version: "1.0.0".into(),
            digest: Digest::from_hex("00".repeat(32)),
            aliases: vec!["thermal".into()],
            parameters_schema: serde_json::json!({}).into(),
            step_parameters_schema: serde_json::json!({}).into(),
            quantities: Vec::new(),
            capabilities: Vec::new(),
            minimum_memory: 0,
        }))
    }
}

impl Catalogue for OnePlugin {
    fn resolve(&self, reference: &PluginReference) -> Result<Arc<PluginInfo>, ResolveError> {
        resolve_among(std::slice::from_ref(&self.0), reference)
    }

    fn check_unit(&self, code: &str) -> Result<(), String> {
        inquisitor_model::units::check_unit(code).map_err(|error| error.to_string())
    }

    fn check_expression(&self, text: &str) -> Result<(), String> {
        inquisitor_decision::check_expression(text).map_err(|error| error.to_string())
    }

    fn check_formula(&self, text: &str) -> Result<Vec<String>, String> {
        inquisitor_decision::check_formula(text).map_err(|error| error.to_string())
    }

    fn check_parameters(&self, _: &Manifest) -> Vec<(ParameterOwner, ParameterProblem)> {
        Vec::new()
    }
}
