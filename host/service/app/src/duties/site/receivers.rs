//! Keeps the receivers that a site has got from its centre.

use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::find_tenant;
use inquisitor_access::gate::policy::Address;
use inquisitor_access::obstacle::Obstacles;
use inquisitor_journal::Command;
use inquisitor_journal::saved::SavedKind;
use inquisitor_journal::sites::SiteProblem;
use inquisitor_notices::NamedReceiver;
use inquisitor_policy::default_tenant_name;
use inquisitor_site::protocol::GivenReceivers;

use crate::state::App;

/// Saves exactly these receivers as the centre's. Returns a problem for each that the site's policy does not allow, because a
/// centre cannot widen it. A receiver of the same name that was made at the site stays.
pub(super) async fn keep(app: &App, mut given: GivenReceivers) -> Result<Vec<SiteProblem>> {
    let tenant = default_tenant_name();
    for saved in app.conductor.all_saved::<NamedReceiver>(Some(tenant))? {
        if !saved.value.is_from_centre || given.get(&saved.name) == Some(&saved.value.receiver) {
            given.remove(&saved.name);
        } else if !given.contains_key(&saved.name) {
            app.gate.propose(Command::discard(SavedKind::Receiver, tenant, &saved.name)).await?;
        }
    }
    let policy = find_tenant(&app.conductor.registry(), tenant)?.policy.clone();
    let mut problems = Vec::new();
    for (name, receiver) in given {
        let addresses = Address::of_receiver(&receiver);
        let violations = Vec::from_iter(addresses.iter().flat_map(|address| address.violations(&policy)));
        if violations.is_empty() {
            let named = NamedReceiver { is_from_centre: true, ..NamedReceiver::new(receiver, None) };
            app.gate.propose(Command::save(tenant, &name, &named)).await?;
        } else {
            let detail = format!("the site may not reach the receiver `{name}`");
            let refusal = AppError::forbidden(detail, Obstacles::of(tenant, violations));
            problems.push(SiteProblem { watch: String::new(), message: refusal.detail_with_remedies() });
        }
    }
    Ok(problems)
}
