//! Decides whose log a report is about, and refuses a computer whose log does not continue the one that this host copies.

use inquisitor_access::error::{AppError, Result};
use inquisitor_journal::Command;
use inquisitor_journal::log::Position;
use inquisitor_journal::saved::{Saved, SavedKind};
use inquisitor_journal::sites::{Computer, Computers, Copied, MAX_RUNS, Run, SiteStatus, Twin};
use inquisitor_values::{TimeSpan, Timestamp};

use super::link::Link;
use crate::state::App;

/// A site remembers this many computers.
const MAX_COMPUTERS: usize = 4;

/// Returns the computer that has sent a report with these runs.
pub(super) async fn of_report(app: &App, link: &Link, runs: &[Run]) -> Result<Computer> {
    let runs = &runs[runs.len().saturating_sub(MAX_RUNS)..];
    let run = runs.last().ok_or_else(|| AppError::invalid("the report names no run"))?;
    let mut computers = app.conductor.saved::<Computers>(&link.tenant, &link.name)?.unwrap_or_default();
    let index = match computers.all.iter().position(|one| one.key.as_ref() == Some(&link.key)) {
        Some(index) if computers.all[index].runs.last() == Some(run) => {
            return Ok(computers.all.swap_remove(index));
        }
        Some(index)
            if computers.all[index].fork(runs, known_end(app, link, &computers, index)?).is_none() =>
        {
            index
        }
        Some(_) => return Err(refuse_twin(app, link, computers, run).await?),
        None => take_over(app, link, &mut computers, runs).await?,
    };
    computers.all[index].continue_with(runs);
    app.gate.propose(Command::save(&link.tenant, &link.name, &computers)).await?;
    Ok(computers.all.swap_remove(index))
}

/// Returns the computer that has sent a delivery in this run. Its report comes first.
pub(super) fn of_delivery(app: &App, link: &Link, run: u64) -> Result<Computer> {
    let computers = app.conductor.saved::<Computers>(&link.tenant, &link.name)?.unwrap_or_default();
    let is_sender = |one: &Computer| {
        one.key.as_ref() == Some(&link.key) && one.runs.last().is_some_and(|last| last.id == run)
    };
    computers
        .all
        .into_iter()
        .find(is_sender)
        .ok_or_else(|| AppError::unavailable("it has taken no report of this computer since its start", 5))
}

fn copies_of(app: &App, link: &Link, log: u64) -> Result<Vec<Saved<Copied>>> {
    let mut all = app.conductor.all_saved::<Copied>(Some(&link.tenant))?;
    all.retain(|one| Copied::is_of_log(&one.name, log));
    Ok(all)
}

/// Returns how far a computer's log is known to go.
fn known_end(app: &App, link: &Link, computers: &Computers, index: usize) -> Result<Position> {
    let computer = &computers.all[index];
    let mut end = Position(0);
    if index + 1 == computers.all.len() && !computer.runs.is_empty() {
        end = app.conductor.saved::<SiteStatus>(&link.tenant, &link.name)?.unwrap_or_default().end;
    }
    Ok(copies_of(app, link, computer.log)?.iter().map(|one| one.value.0.end()).fold(end, Position::max))
}

/// Notes the twin, and returns the error for it.
async fn refuse_twin(app: &App, link: &Link, mut computers: Computers, run: &Run) -> Result<AppError> {
    let now = Timestamp::now();
    let known = computers.twin.filter(|twin| now.since(twin.seen) < TimeSpan::HOUR);
    if !link.is_replaced() && known.is_none_or(|twin| now.since(twin.seen) >= TimeSpan::MINUTE) {
        tracing::warn!(
            tenant = link.tenant.as_str(),
            site = link.name,
            "a second computer uses the key of a site"
        );
        computers.twin = Some(Twin { run: run.id, since: known.map_or(now, |twin| twin.since), seen: now });
        app.gate.propose(Command::save(&link.tenant, &link.name, &computers)).await?;
    }
    Ok(AppError::conflict(format!(
        "this computer is a copy of the one that serves the site, or was restored from an older state; if it is the right one, \
         start it with a new line from `inquisitor site add {}`",
        link.name
    )))
}

/// Adds the computer that reports with a new key for the first time, and returns its index. It may have the former computer's
/// disk, or a copy of it. No position is then copied twice.
async fn take_over(app: &App, link: &Link, computers: &mut Computers, runs: &[Run]) -> Result<usize> {
    let mut new = Computer::new(Some(link.key.clone()), rand::random());
    let twin = computers.twin.take().filter(|twin| runs.iter().any(|run| run.id == twin.run));
    if let Some(index) = computers.all.len().checked_sub(1) {
        let end = known_end(app, link, computers, index)?;
        let former = &mut computers.all[index];
        let is_related = former.runs.iter().any(|run| runs.contains(run));
        let Some(fork) = (if is_related { former.fork(runs, end) } else { Some(Position(0)) }) else {
            former.key = new.key;
            former.serves.end = Timestamp::MAX;
            return Ok(index);
        };
        let last_contact = app
            .conductor
            .saved::<SiteStatus>(&link.tenant, &link.name)?
            .map_or(Timestamp::MIN, |status| status.contact);
        new.serves.start = last_contact.min(former.serves.end);
        new.inherited = fork;
        if let Some(twin) = twin {
            former.serves.end = former.serves.end.min(twin.since.max(last_contact));
        }
        share_positions(app, link, former.log, new.log, fork).await?;
    }
    computers.all.push(new);
    if computers.all.len() > MAX_COMPUTERS {
        for Saved { name, .. } in copies_of(app, link, computers.all.remove(0).log)? {
            for kind in [SavedKind::Copied, SavedKind::SealMark] {
                app.gate.propose(Command::discard(kind, &link.tenant, &name)).await?;
            }
        }
    }
    Ok(computers.all.len() - 1)
}

/// Two logs are the same before the `fork`. The new one sends what is lacking of that part, and the former one does not.
async fn share_positions(app: &App, link: &Link, former: u64, new: u64, fork: Position) -> Result<()> {
    if fork == Position(0) {
        return Ok(());
    }
    for Saved { name, value: Copied(mut positions), .. } in copies_of(app, link, former)? {
        let mut common = positions.clone();
        common.truncate(fork);
        app.gate.propose(Command::save(&link.tenant, &Copied::renamed(&name, new), &Copied(common))).await?;
        positions.insert(Position(0)..fork);
        app.gate.propose(Command::save(&link.tenant, &name, &Copied(positions))).await?;
    }
    Ok(())
}
