//! Reads the manifest of a watch, and submits its next version.

use std::sync::Arc;

use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::Principal;
use inquisitor_app::App;
use inquisitor_app::admission::{Draft, Edited, Replaces, Validation, forms};
use inquisitor_app::queries::{inquiries, watches};
use inquisitor_conductor::Summary;
use inquisitor_policy::Origin;
use inquisitor_values::{InquiryId, TenantName, WatchId};

use super::document::Document;

/// The newest inquiry of a watch, with its manifest.
pub(crate) struct Watch {
    pub(crate) inquiry: Summary,
    pub(crate) text: String,
}

impl Watch {
    pub(crate) async fn find(app: &App, principal: &Principal, id: &str) -> Result<Self> {
        Self::of(app, principal, watches::newest(app, principal, &InquiryId::new(id)).await?).await
    }

    pub(crate) async fn running(app: &App, principal: &Principal, id: &WatchId) -> Result<Option<Self>> {
        match watches::with_id(app, principal, id).await? {
            Some(inquiry) => Ok(Some(Self::of(app, principal, inquiry).await?)),
            None => Ok(None),
        }
    }

    async fn of(app: &App, principal: &Principal, inquiry: Summary) -> Result<Self> {
        let manifest = inquiries::manifest(app, principal, &inquiry.id).await?;
        Ok(Self { inquiry, text: String::from_utf8_lossy(&manifest).into_owned() })
    }

    pub(crate) fn check_editable(&self) -> Result<()> {
        match &self.inquiry.origin {
            Origin::Declared { file } => Err(AppError::conflict(format!(
                "this manifest is declared in `{file}`, so it is read-only here; change that file"
            ))),
            _ if !watches::is_watching(&self.inquiry) => Err(AppError::conflict("this watch has ended")),
            _ => Ok(()),
        }
    }

    pub(crate) fn document(&self) -> Result<Document> {
        self.check_editable()?;
        Document::parse(&self.text).map_err(|why| {
            AppError::conflict(format!(
                "the manifest of “{}” is edited as text, because {why}",
                self.inquiry.name
            ))
        })
    }
}

/// Validates a manifest for `tenant`, whether or not the manifest names a tenant. If the manifest is an edit of
/// `before`, it keeps what that watch has taken from elsewhere, such as the versions of its plugins.
pub(crate) async fn validate(
    app: &Arc<App>,
    principal: &Principal,
    tenant: &TenantName,
    text: String,
    before: Option<&Watch>,
) -> Result<Validation> {
    let mut draft = Draft::new(text.into());
    if let Some(before) = before {
        draft.edits = Some(Edited::Inquiry(before.inquiry.id.clone()));
        // A form cannot send a certificate, so it also keeps those of an unchanged text.
        draft.certificates = inquisitor_app::queries::plan::certificates(app, &before.inquiry.id).await?;
    }
    forms::validate(app, principal, tenant, draft).await
}

/// Submits a manifest that replaces `before`. If `grants` is true, the manifest's addresses are added to the
/// tenant's policy where they are missing.
pub(crate) async fn submit(
    app: &App,
    principal: &Principal,
    validation: Validation,
    before: Option<&Watch>,
    grants: bool,
) -> Result<InquiryId> {
    if let Some((before, plan)) = before.zip(validation.validated.plan.as_ref()) {
        before.check_editable()?;
        if before.text == validation.validated.parsed.text() {
            return Ok(before.inquiry.id.clone());
        }
        if plan.manifest_id != before.inquiry.manifest_id || !plan.is_continuous() {
            return Err(AppError::conflict(format!(
                "an edit must keep `id: {}`, and an instrument with a `probeInterval`",
                before.inquiry.manifest_id
            )));
        }
    }
    let replaces = before.map_or(Replaces::Nothing, |before| Replaces::Inquiry(before.inquiry.id.clone()));
    forms::submit(app, principal, validation, replaces, grants).await
}

/// Validates and submits a manifest that a form has generated.
pub(crate) async fn save(
    app: &Arc<App>,
    principal: &Principal,
    tenant: &TenantName,
    document: &Document,
    before: Option<&Watch>,
) -> Result<InquiryId> {
    submit(app, principal, validate(app, principal, tenant, document.text(), before).await?, before, false)
        .await
}
