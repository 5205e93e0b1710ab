//! Warns about settings of `execution` and `validation` that have no effect in this manifest.

use super::Rules;
use crate::declare::Declared as _;
use crate::diagnostic::Code;
use crate::path::{Key, Path};
use crate::spec::{
    Concurrency, Manifest, PreflightCheck, ProtocolKind, RetryPolicy, Validation, WrittenExecution,
};
use crate::tree::At;

impl Rules<'_> {
    pub(super) fn execution(&mut self, body: At<'_>, path: &Path<'_>) {
        let manifest = self.manifest;
        let is_watch = manifest.instruments.iter().any(|instrument| instrument.probe_interval.is_some());
        if !is_watch {
            self.without_effect(
                body,
                path,
                &[Manifest::EXECUTION, WrittenExecution::HISTORY],
                "no instrument has a probeInterval, so every step is observed once",
                "leave it out, or give an instrument a probeInterval",
            );
        }
        if !is_watch
            && manifest.protocol.kind == ProtocolKind::Sequential
            && manifest.execution.max_workers > 1
        {
            self.without_effect(
                body,
                path,
                &[Manifest::EXECUTION, WrittenExecution::CONCURRENCY, Concurrency::MAX_WORKERS],
                "a `sequential` protocol runs one step at a time",
                "leave it out, or use the protocol type `hybrid`",
            );
        }
        // A cleanup is always retried.
        let has_cleanup = manifest.protocol.steps().any(|step| step.kind == "cleanup");
        if manifest.execution.max_attempts == 1 && !has_cleanup {
            self.without_effect(
                body,
                path,
                &[Manifest::EXECUTION, WrittenExecution::RETRY_POLICY, RetryPolicy::BACKOFF_FACTOR],
                "each step has only one attempt",
                "leave it out, or raise `max_attempts`",
            );
        }
        if manifest.sources().next().is_none() {
            self.check_without_source(body, path);
        }
    }

    fn check_without_source(&mut self, body: At<'_>, path: &Path<'_>) {
        let Some(checks) = body.at(&[Manifest::PREFLIGHT, Validation::PREFLIGHT_CHECKS]) else { return };
        let path = path.field(Manifest::PREFLIGHT);
        let path = path.field(Validation::PREFLIGHT_CHECKS);
        for (index, check) in checks.items().enumerate() {
            if PreflightCheck::read(check) == Some(PreflightCheck::SubstrateAccessibility) {
                let message = "this check has no effect: the manifest has no data source".to_owned();
                self.push(
                    check,
                    Code::IgnoredField,
                    &path.index(index),
                    message,
                    Some("leave it out".to_owned()),
                );
            }
        }
    }

    /// Warns about the field that `keys` lead to, if the manifest has it.
    fn without_effect(&mut self, owner: At<'_>, path: &Path<'_>, keys: &[Key], why: &str, help: &str) {
        let Some((&field, inner)) = keys.split_first() else { return };
        let Some(at) = owner.get(field) else { return };
        let path = path.field(field);
        if !inner.is_empty() {
            return self.without_effect(at, &path, inner, why, help);
        }
        self.push(
            at,
            Code::IgnoredField,
            &path,
            format!("`{field}` has no effect: {why}"),
            Some(help.to_owned()),
        );
    }
}
