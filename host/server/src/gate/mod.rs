//! Who may do what: keys, roles, policies and rates, and the decisions that go into the ledger.
//!
//! [`enter`] runs before every route that takes a key. It finds out whose key a request has, and attaches the [`Principal`].
//! So a handler that forgets to ask is still closed to strangers. A handler asks [`Principal::permit`] (or [`admit`] for an
//! inquiry) before it looks at anything; nothing else decides.
//!
//! The gate records refusals in the ledger itself. An allowed change is recorded together with the change, for which the
//! handler passes the [`Permit`] on.

mod action;
mod key;
mod policy;
mod rates;
mod refusals;

pub(crate) use action::Action;
pub(crate) use key::{NO_GOOD_KEY, draw_secret, has_key, hash_secret, still_good};
pub(crate) use policy::secret_entry;
pub(crate) use refusals::WINDOW;

use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use axum::extract::{FromRequestParts, Request, State};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};
use http::request::Parts;
use inquisitor_conductor::{Registry, Usage};
use inquisitor_engine::catalogue::{Installed, Source};
use inquisitor_engine::gating::{Access, Bounds, Origin, Role, Tenant};
use inquisitor_manifest::plan::{Plan, PlannedInstrument};

use crate::app::{App, now};
use crate::listen::{OpenConnection, RequestId};
use crate::metrics::Denied;
use crate::problem::{Kind, Problem, Result};
use crate::quota;
use crate::violation::{Obstacle, Obstacles};
use key::SecretHash;
use rates::RateLimits;
use refusals::Refusals;

/// How long a member accepts created keys after it last knew all that the cluster had decided. They may have been revoked since.
const TRUSTS_KEYS_FOR: Duration = Duration::from_secs(60);
/// How often a member asks whether it knows all.
pub(crate) const LEARNS_KEYS_EVERY: Duration = Duration::from_secs(15);

/// Bytes of a resource's name or of a reason in a decision; what is longer is cut.
const MAX_TEXT: usize = 512;

/// Keys, rates and refusals of this host.
pub(crate) struct Gate {
    /// Hash of `API_KEY`. `None`: nobody is asked for a key.
    bootstrap: Option<SecretHash>,
    rates: RateLimits,
    refusals: Refusals,
    /// When this member last knew all that the cluster had decided.
    knew_all: Mutex<Option<Instant>>,
}

/// Who sent a request: the holder of a good key, or any client of a host that asks for no key.
#[derive(Debug, Clone)]
pub(crate) struct Principal {
    /// Id of the key: `bootstrap` for `API_KEY`, `local` if the host asks for no key.
    pub(crate) key: String,
    pub(crate) role: Role,
    /// The key's tenant; `None` for a key above tenants.
    pub(crate) tenant: Option<String>,
    pub(crate) request: String,
}

/// Proof that an action was allowed. The log gets it together with the change.
#[derive(Debug)]
#[must_use = "a change is recorded together with the decision that allowed it"]
pub(crate) struct Permit {
    access: Access,
}

impl Permit {
    pub(crate) fn into_access(self) -> Access {
        self.access
    }
}

impl Gate {
    /// A gate with this `API_KEY`, or one that asks for no key.
    pub(crate) fn new(api_key: Option<&str>) -> Self {
        Self {
            bootstrap: api_key.map(SecretHash::of),
            rates: RateLimits::default(),
            refusals: Refusals::default(),
            knew_all: Mutex::default(),
        }
    }

    /// Wait until this member knows all that the cluster has decided by now. Without a leader it changes nothing.
    pub(crate) async fn learn_keys(&self, app: &App) {
        let asked = Instant::now();
        if app.conductor.linearize().await.is_ok() {
            *self.knew_all.lock().unwrap_or_else(PoisonError::into_inner) = Some(asked);
        }
    }

    /// Record the refusals that were only counted so far. To be called every [`WINDOW`] and before stopping.
    pub(crate) async fn flush(&self, app: &App) {
        self.rates.forget_all_but(&app.conductor.registry());
        for access in self.refusals.flush(now()) {
            refusals::record(app, access).await;
        }
    }
}

/// Middleware before every route that takes a key: lets a request in if its key is good and its tenant is within its rate.
pub(crate) async fn enter(State(app): State<Arc<App>>, mut request: Request, next: Next) -> Response {
    match admit_request(&app, &request) {
        Ok((principal, slot)) => {
            if let Some(holder) = request.extensions().get::<Arc<OpenConnection>>() {
                holder.has_good_key();
            }
            let seen = principal.clone();
            request.extensions_mut().insert(principal);
            let mut response = next.run(request).await;
            // The access log is outside of this middleware and needs the principal too.
            response.extensions_mut().insert(seen);
            drop(slot);
            response
        }
        Err(problem) => problem.into_response(),
    }
}

fn admit_request(app: &App, request: &Request) -> Result<(Principal, rates::Slot)> {
    let request_id = RequestId::of(request.extensions());
    let registry = app.conductor.registry();
    let gate = &app.gate;
    let principal = match key::authenticate(request, gate.bootstrap.as_ref(), &registry, now(), request_id) {
        Ok(principal) => principal,
        Err(error) => {
            if matches!(error, key::AuthError::NoGoodKey) {
                app.metrics.denied(Denied::Unauthenticated);
                gate.refusals.count_anonymous();
            }
            return Err(error.into());
        }
    };
    if registry.key(&principal.key).is_some() && !knows_keys(app) {
        return Err(Problem::new(Kind::Unavailable, CUT_OFF).retry_after(1));
    }
    let slot = match principal.tenant.as_deref().and_then(|tenant| registry.tenant(tenant)) {
        Some(tenant) => gate.rates.request(tenant).inspect_err(|_| app.metrics.denied(Denied::Rate))?,
        None => rates::Slot::default(),
    };
    Ok((principal, slot))
}

const CUT_OFF: &str = "this member has not learned for a minute what its cluster decided, and cannot know whether the key was revoked; ask \
                       another one, or use API_KEY";

/// Whether this member heard its leader lately, and so knows which keys are revoked.
fn knows_keys(app: &App) -> bool {
    let knew_all = *app.gate.knew_all.lock().unwrap_or_else(PoisonError::into_inner);
    app.conductor.is_alone() || knew_all.is_some_and(|at| at.elapsed() <= TRUSTS_KEYS_FOR)
}

/// Extracts the host and the principal of a request.
pub(crate) struct Caller(pub(crate) Arc<App>, pub(crate) Principal);

impl FromRequestParts<Arc<App>> for Caller {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &Arc<App>) -> Result<Self> {
        // Only a route outside of `enter` has no principal.
        let principal = parts.extensions.get().cloned();
        let nobody = || Problem::new(Kind::Unauthorized, key::NO_GOOD_KEY);
        Ok(Self(app.clone(), principal.ok_or_else(nobody)?))
    }
}

impl Principal {
    /// The tenant that this principal sees; `None`: all tenants.
    pub(crate) fn sees(&self) -> Option<&str> {
        self.tenant.as_deref()
    }

    /// Whether this principal sees things of this tenant. If not, the answer must be 404.
    pub(crate) fn sees_tenant(&self, tenant: &str) -> bool {
        self.sees_of(Some(tenant))
    }

    /// Whether this principal sees what belongs to this tenant, or to none.
    pub(crate) fn sees_of(&self, tenant: Option<&str>) -> bool {
        self.tenant.is_none() || self.tenant.as_deref() == tenant
    }

    /// The tenant of this name. If the principal does not see it, the error is the same as for a missing one.
    pub(crate) fn tenant<'r>(&self, registry: &'r Registry, name: &str) -> Result<&'r Tenant> {
        find_tenant(registry, name).ok().filter(|_| self.sees_tenant(name)).ok_or_else(|| no_tenant(name))
    }

    /// Whether the key still works. Long answers check this while they are sent.
    pub(crate) fn still_holds(&self, app: &App) -> bool {
        let registry = app.conductor.registry();
        key::still_holds(&self.key, &registry, now())
            && (registry.key(&self.key).is_none() || knows_keys(app))
    }

    /// As [`Principal::still_holds`], with a problem if not.
    pub(crate) fn check_holds(&self, app: &App) -> Result<()> {
        if self.still_holds(app) { Ok(()) } else { Err(Problem::new(Kind::Unauthorized, NO_GOOD_KEY)) }
    }

    /// How long until the key expires; `None` if it never does.
    pub(crate) fn expires_in(&self, app: &App) -> Option<Duration> {
        let expires = app.conductor.registry().key(&self.key)?.expires?;
        Some(Duration::from_nanos(u64::try_from(expires.saturating_sub(now())).unwrap_or(0)))
    }

    /// Decide whether the principal may do `action` to `resource` of `tenant` (`None`: what is above tenants). Uploads count
    /// against the tenant's rate.
    ///
    /// A refusal is recorded in the ledger and is a 403. So the caller must have answered 404 for another tenant's things
    /// before.
    pub(crate) async fn permit(
        &self,
        app: &App,
        action: Action,
        resource: &str,
        tenant: Option<&str>,
    ) -> Result<Permit> {
        if let Err(reason) = self.allowed(action, tenant) {
            // Of these roles, the last one may do the least besides this action.
            let role = action.roles().last().map_or(Role::Admin.as_str(), |role| role.as_str());
            let tenant_of_key = tenant.filter(|_| !action.above_tenants());
            let obstacles = Obstacles::of_key(action.name(), &reason, role, tenant_of_key);
            return Err(self.refuse(app, action, resource, tenant, reason, obstacles).await);
        }
        if action == Action::PluginUpload {
            self.within_rate(app, tenant, RateLimits::upload)?;
        }
        Ok(self.permitted(action, resource, tenant))
    }

    /// Whether role and tenant allow it. The error says why not.
    pub(crate) fn allowed(&self, action: Action, tenant: Option<&str>) -> Result<(), String> {
        if !action.roles().contains(&self.role) {
            return Err(format!(
                "{} takes a key of the role {}, and this one's is {}",
                action.name(),
                action.roles().iter().map(|role| role.as_str()).collect::<Vec<_>>().join(", "),
                self.role.as_str()
            ));
        }
        let Some(own) = self.tenant.as_deref() else { return Ok(()) };
        if action.above_tenants() {
            return Err(format!("{} takes a key above tenants, and this one is of `{own}`", action.name()));
        }
        match tenant {
            Some(tenant) if tenant != own => {
                Err(format!("this key is of `{own}` and does nothing for other tenants"))
            }
            None if action.changes() => Err(format!(
                "what belongs to everybody takes a key above tenants, and this one is of `{own}`"
            )),
            _ => Ok(()),
        }
    }

    fn permitted(&self, action: Action, resource: &str, tenant: Option<&str>) -> Permit {
        Permit { access: self.decision(action, resource, tenant, None) }
    }

    fn decision(&self, action: Action, resource: &str, tenant: Option<&str>, reason: Option<&str>) -> Access {
        Access {
            action: action.name().to_owned(),
            resource: cut(resource),
            tenant: tenant.map(cut),
            key: Some(self.key.clone()),
            role: Some(self.role),
            request: self.request.clone(),
            allowed: reason.is_none(),
            reason: reason.map(cut),
            count: 1,
            at: now(),
        }
    }

    async fn refuse(
        &self,
        app: &App,
        action: Action,
        resource: &str,
        tenant: Option<&str>,
        reason: String,
        obstacles: Obstacles,
    ) -> Problem {
        app.metrics.denied(if obstacles.is_of_key() { Denied::Role } else { Denied::Policy });
        let access = self.decision(action, resource, tenant, Some(&reason));
        if let Some(access) = app.gate.refusals.refused(access) {
            refusals::record(app, access).await;
        }
        Problem::forbidden(reason, obstacles)
    }

    fn within_rate(
        &self,
        app: &App,
        tenant: Option<&str>,
        check: impl Fn(&RateLimits, &Tenant) -> Result<()>,
    ) -> Result<()> {
        let registry = app.conductor.registry();
        let Some(tenant) = tenant.and_then(|tenant| registry.tenant(tenant)) else { return Ok(()) };
        check(&app.gate.rates, tenant).inspect_err(|_| app.metrics.denied(Denied::Rate))
    }
}

/// Decide whether an inquiry may be submitted for `tenant`. Checks the role, then the tenant's policy (kind, plugins,
/// capabilities, files, secrets, limits, steps), its quota and what the operator allows at all, then the rate of
/// submissions. The problem lists all that is not allowed in `errors`, and the commands that would allow it in `remedies`.
///
/// `base_dir` is the folder that file substrates are read from, if the host has one. `bytes` is the size of the submission,
/// which counts as stored.
pub(crate) async fn admit(
    app: &App,
    principal: &Principal,
    tenant: &str,
    plan: &Plan,
    base_dir: Option<&Path>,
    bytes: usize,
) -> Result<(Permit, Bounds)> {
    let action = Action::InquirySubmit;
    let permit = principal.permit(app, action, &plan.manifest_id, Some(tenant)).await?;
    let registry = app.conductor.registry();
    let found = find_tenant(&registry, tenant)?;
    quota::measure_if_full(app, found).await;
    let obstacles = obstacles(app, found, plan, base_dir, bytes as u64);
    if !obstacles.violations.is_empty() {
        let reasons: Vec<String> = obstacles.violations.iter().map(ToString::to_string).collect();
        let detail = format!("not allowed by {}: {}", obstacles.who(tenant), reasons.join("; "));
        let resource = &plan.manifest_id;
        return Err(principal.refuse(app, action, resource, Some(tenant), detail, obstacles).await);
    }
    principal.within_rate(app, Some(tenant), RateLimits::submission)?;
    app.stored.add(tenant, 1, bytes as u64);
    Ok((permit, policy::bounds(tenant, &found.policy)))
}

/// Count `bytes` as stored by a tenant, or refuse if it has reached its quota.
pub(crate) async fn admit_bytes(
    app: &App,
    principal: &Principal,
    action: Action,
    tenant: &str,
    bytes: usize,
) -> Result<()> {
    let registry = app.conductor.registry();
    let found = find_tenant(&registry, tenant)?;
    quota::measure_if_full(app, found).await;
    let obstacles = quota::obstacles(app.stored.of(tenant), found);
    let Some(first) = obstacles.first() else {
        app.stored.add(tenant, 0, bytes as u64);
        return Ok(());
    };
    let detail = first.message.clone();
    let obstacles = Obstacles::of(tenant, obstacles);
    Err(principal.refuse(app, action, "", Some(tenant), detail, obstacles).await)
}

/// What [`admit`] would refuse in a plan, for clients that ask before they submit.
pub(crate) async fn review(
    app: &App,
    tenant: &str,
    plan: &Plan,
    base_dir: Option<&Path>,
    bytes: usize,
) -> Result<Obstacles> {
    let registry = app.conductor.registry();
    let found = find_tenant(&registry, tenant)?;
    quota::measure_if_full(app, found).await;
    Ok(obstacles(app, found, plan, base_dir, bytes as u64))
}

/// What the tenant's policy and the operator of this host do not allow.
fn obstacles(app: &App, tenant: &Tenant, plan: &Plan, base_dir: Option<&Path>, bytes: u64) -> Obstacles {
    let mut found = policy::violations(plan, &tenant.policy);
    let stored = app.stored.of(&tenant.name);
    found.extend(quota::obstacles(Usage { bytes: stored.bytes + bytes, ..stored }, tenant));
    if tenant.policy.plugins.is_some() || !tenant.policy.plugin_secrets.is_empty() {
        let installed = app.catalogue.installed();
        let is_borrowed = |instrument: &PlannedInstrument| is_borrowed(&installed, instrument);
        found.extend(policy::borrowed_names(plan, &tenant.policy, is_borrowed));
    }
    let engine = &app.engine;
    found.extend(policy::beyond_the_host(
        plan,
        |secret| engine.allows_secret(secret),
        |host| engine.allows_host(host),
    ));
    // With this origin, the engine takes `base_dir` as it is. It is the right folder for every plan.
    let origin = Origin::Declared { file: String::new() };
    let bounds = policy::bounds(&tenant.name, &tenant.policy);
    found.extend(engine.check_files(plan, &origin, &bounds, base_dir).into_iter().map(Obstacle::from));
    Obstacles::of(&tenant.name, found)
}

/// Whether an instrument uses a tenant's own plugin under a name or alias of one that all tenants have.
fn is_borrowed(installed: &[Installed], instrument: &PlannedInstrument) -> bool {
    let of_all = |one: &&Installed| !matches!(one.source, Source::Uploaded { tenant: Some(_), .. });
    let mut by_name = false;
    for one in installed.iter().filter(of_all) {
        if one.plugin.digest() == instrument.digest {
            return false;
        }
        by_name |= one.info.name == instrument.plugin || one.info.aliases.contains(&instrument.plugin);
    }
    by_name
}

/// The tenant, or 404.
pub(crate) fn find_tenant<'a>(registry: &'a Registry, tenant: &str) -> Result<&'a Tenant> {
    registry.tenant(tenant).ok_or_else(|| no_tenant(tenant))
}

pub(crate) fn no_tenant(name: &str) -> Problem {
    Problem::not_found(format!("there is no tenant `{}`", cut(name)))
}

/// At most [`MAX_TEXT`] bytes of a text, on a character's boundary.
fn cut(text: &str) -> String {
    text[..text.floor_char_boundary(MAX_TEXT)].to_owned()
}
