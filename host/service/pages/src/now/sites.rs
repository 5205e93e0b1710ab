//! The matters of "Now" that concern sites and their links.

use inquisitor_access::gate::Principal;
use inquisitor_api_types::sites::SiteState;
use inquisitor_app::App;
use inquisitor_app::queries::board::Board;
use inquisitor_app::queries::{sites, tenants};
use inquisitor_server::problem::Result;
use inquisitor_values::text::cut;

use super::{MAX_TEXT, Matter};
use crate::badge::Badge;
use crate::frame::link;

pub(super) async fn matters(app: &App, principal: &Principal, board: &Board) -> Result<Vec<Matter>> {
    let mut matters = Vec::from_iter(own_link(app));
    let all = principal.sees().map_or_else(|| tenants::choices(app, principal), |own| vec![own.clone()]);
    for tenant in all {
        let page = link("/sites", &[("tenant", &tenant)]);
        for site in sites::seen(app, principal, &tenant).await? {
            if let Some(report) = site.report.as_ref().filter(|_| site.state != SiteState::Connected) {
                matters.push(Matter {
                    badge: Badge::new("bad", "No contact"),
                    title: format!("The site {}", site.name),
                    watch: None,
                    link: page.clone(),
                    text: "does not report, so its values here are old".to_owned(),
                    since: Some(report.contact.0),
                    action: None,
                });
                continue;
            }
            for problem in site.problems() {
                let watch =
                    board.watches.iter().find(|one| one.tenant == tenant && one.manifest_id == problem.watch);
                matters.push(Matter {
                    badge: Badge::new("bad", "Problem at its site"),
                    title: site.name.clone(),
                    watch: watch.map(|watch| watch.name.clone()),
                    link: page.clone(),
                    text: cut(&problem.message, MAX_TEXT),
                    since: None,
                    action: None,
                });
            }
        }
    }
    Ok(matters)
}

/// Returns `None` unless this host is a site that cannot send its readings.
fn own_link(app: &App) -> Option<Matter> {
    let own = sites::own_link(app)?;
    let failure = own.failure.or(own.delivery_failure)?;
    Some(Matter {
        badge: Badge::new("warn", "No link"),
        title: "This site".to_owned(),
        watch: None,
        link: "/sites".to_owned(),
        text: cut(&format!("keeps its readings, because {failure}"), MAX_TEXT),
        since: own.contact,
        action: None,
    })
}
