//! The matters of "Now" that concern sites and their links.

use inquisitor_access::gate::Principal;
use inquisitor_app::App;
use inquisitor_app::queries::board::Board;
use inquisitor_app::queries::sites;
use inquisitor_server::problem::Result;
use inquisitor_values::text::cut;

use super::{MAX_TEXT, Matter};
use crate::badge::Badge;
use crate::frame::{Frame, link};

pub(super) fn matters(app: &App, principal: &Principal, frame: &Frame, board: &Board) -> Result<Vec<Matter>> {
    let mut matters = Vec::from_iter(own_link(app));
    for status in sites::statuses(app, principal)? {
        let page = link("/sites", &[("tenant", &status.tenant)]);
        let of_tenant = board.watches.iter().filter(|watch| watch.tenant == status.tenant);
        // A role for some watches learns nothing of the other sites.
        if !status.value.is_in_contact(frame.now) && !principal.is_limited() {
            matters.push(Matter {
                badge: Badge::new("bad", "No contact"),
                title: format!("The site {}", status.name),
                watch: None,
                link: page,
                text: "does not report, so its values here are old".to_owned(),
                since: Some(status.value.contact),
                action: None,
            });
            continue;
        }
        for problem in &status.value.problems {
            let Some(watch) = of_tenant.clone().find(|watch| watch.manifest_id == problem.watch) else {
                continue;
            };
            matters.push(Matter {
                badge: Badge::new("bad", "Refused by its site"),
                title: status.name.clone(),
                watch: Some(watch.name.clone()),
                link: page.clone(),
                text: cut(&problem.message, MAX_TEXT),
                since: None,
                action: None,
            });
        }
    }
    Ok(matters)
}

/// Returns `None` unless this host is a site that cannot forward its readings.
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
