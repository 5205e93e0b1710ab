//! Keeps sessions open between the rounds of a continuous inquiry, and between the steps of a procedure. The host then
//! connects to a meter once instead of every second, and creates no sandbox for each poll.
//!
//! An idle session holds its [`Room`], but no slot for a call. If the next round is very late or runs on another
//! host, the session is closed and the instrument is opened again. A session also ends when another step
//! takes its turn at the same device. For an instrument that listens to its device, that is a loss.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::{Arc, Weak};
use std::time::Duration;

use inquisitor_runtime::Session;
use inquisitor_runtime::request::Limits;
use inquisitor_values::{InquiryId, InstrumentId, TenantName};
use parking_lot::Mutex;
use tokio::task::JoinHandle;
use tokio::time::Instant;

use super::closer::Closer;
use super::procedure::LastStep;
use super::room::Room;
use crate::attempt::Attempt;
use crate::devices::Device;
use crate::request::{Prepared, Setup};
use crate::turns::User;

/// How often the sessions are searched for those whose time is over.
const SWEEP_INTERVAL: Duration = Duration::from_secs(1);

pub(super) struct IdleSessions {
    state: Mutex<State>,
    closer: Closer,
}

#[derive(Default)]
struct State {
    sessions: HashMap<Owner, Idle>,
    /// The sessions that may have to make way for a call at each device. Without it, each poll would look at all sessions.
    at_devices: BTreeMap<Device, BTreeSet<Owner>>,
    has_sweeper: bool,
}

/// What a session belongs to.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Owner {
    /// The step with this name.
    Step(InquiryId, String),
    /// An instrument of a procedure.
    Instrument(InquiryId, InstrumentId),
}

/// A session that waits for its next round.
pub(super) struct Idle {
    pub(super) session: Session,
    pub(super) user: User,
    pub(super) importance: Importance,
    /// What the step's next round can reuse. `None` if the session was opened for another step or inquiry.
    pub(super) opened_with: Option<OpenedWith>,
    /// `None` unless the session belongs to a procedure.
    pub(super) last_step: Option<LastStep>,
    pub(super) room: Room,
    /// The deadline for the next round. The session is closed after this time.
    pub(super) until: Instant,
}

/// What is lost if a session is closed. A session displaces less important sessions of its tenant.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Importance {
    /// The session holds no connection, so the next round only takes longer.
    Unconnected,
    /// The next round has to connect again.
    Connected,
    /// The session listens to its device, and would lose readings. Or it belongs to a procedure, and would reset its device.
    Essential,
}

/// The setup and the limits of a step's latest round.
pub(super) struct OpenedWith {
    pub(super) setup: Arc<Setup>,
    pub(super) limits: Limits,
}

impl Owner {
    pub(super) fn inquiry(&self) -> &InquiryId {
        match self {
            Self::Step(inquiry, _) | Self::Instrument(inquiry, _) => inquiry,
        }
    }
}

impl Idle {
    /// Returns the devices at which the session may be in the way of a call that has no exclusive device.
    fn claimed_devices(&self) -> Vec<&Device> {
        match &self.last_step {
            Some(last) => last.devices.iter().map(|(device, _)| device).collect(),
            None => self.user.claimed_devices().collect(),
        }
    }

    /// Returns whether the session should make room for a new one, because its secrets or limits are no longer those of
    /// the step. A connection is worth more, so a session that holds one keeps them.
    pub(super) fn is_outdated(&self, prepared: &Prepared) -> bool {
        let is_current = self.opened_with.as_ref().is_some_and(|opened| {
            Arc::ptr_eq(&opened.setup, &prepared.setup) && opened.limits == prepared.request.limits
        });
        self.importance == Importance::Unconnected && !is_current
    }

    fn is_in_the_way_of(&self, user: &User) -> bool {
        match &self.last_step {
            Some(last) => user.may_use(&last.devices),
            None => user.displaces(&self.user, self.importance == Importance::Essential),
        }
    }
}

impl IdleSessions {
    pub(super) fn new(closer: Closer) -> Arc<Self> {
        Arc::new(Self { state: Mutex::default(), closer })
    }

    /// Removes and returns the session that the previous round left open.
    pub(super) fn take(&self, owner: &Owner) -> Option<Idle> {
        self.state.lock().remove(owner)
    }

    /// Removes and returns the sessions that `is_wanted` selects.
    pub(super) fn take_all(&self, is_wanted: impl Fn(&Owner, &Idle) -> bool) -> Vec<Idle> {
        self.state.lock().remove_all(is_wanted)
    }

    /// Removes and returns the least important session of this tenant, if it is less important than `importance`.
    pub(super) fn take_below(&self, tenant: &TenantName, importance: Importance) -> Option<Idle> {
        if importance == Importance::Unconnected {
            return None;
        }
        let mut state = self.state.lock();
        let below = state
            .sessions
            .iter()
            .filter(|(_, idle)| idle.importance < importance && idle.user.tenant() == tenant);
        let (owner, _) = below.min_by_key(|(_, idle)| idle.importance)?;
        let owner = owner.clone();
        state.remove(&owner)
    }

    /// Returns the setup of the round that has left the owner's session open.
    pub(super) fn setup(&self, owner: &Owner) -> Option<Arc<Setup>> {
        let state = self.state.lock();
        Some(state.sessions.get(owner)?.opened_with.as_ref()?.setup.clone())
    }

    /// Removes and returns the owner's session, if this attempt cannot go on with it.
    pub(super) fn take_if_unfit(&self, owner: &Owner, attempt: &Attempt<'_>, plugin: &str) -> Option<Idle> {
        let mut state = self.state.lock();
        let Idle { session, last_step, .. } = state.sessions.get(owner)?;
        let follows = match last_step {
            Some(last) => last.leads_to(attempt, session),
            // An older session would lack the state that the attempts in between saved.
            None => !session.is_resumable() || session.attempt().saturating_add(1) == attempt.number,
        };
        if follows && session.plugin_digest() == plugin {
            return None;
        }
        state.remove(owner)
    }

    /// Removes and returns the sessions of other steps that would block this step's access to its devices.
    pub(super) fn make_way(&self, owner: &Owner, user: &User) -> Vec<Idle> {
        let mut state = self.state.lock();
        // An exclusive device conflicts with every session that is granted it.
        if user.granted().has_exclusive() {
            return state.remove_all(|other, idle| other != owner && idle.is_in_the_way_of(user));
        }
        let mut in_the_way = Vec::new();
        for (device, _) in user.granted().iter() {
            for other in state.at_devices.get(device).into_iter().flatten() {
                if other != owner && state.sessions[other].is_in_the_way_of(user) {
                    in_the_way.push(other.clone());
                }
            }
        }
        in_the_way.iter().filter_map(|other| state.remove(other)).collect()
    }

    /// The size of the linear memories of the owner's session, if it has one.
    pub(super) fn linear_memory(&self, owner: &Owner) -> Option<u64> {
        self.state.lock().sessions.get(owner).map(|idle| idle.session.linear_memory())
    }

    /// Keeps a session until its deadline, `idle.until`.
    pub(super) fn keep(self: &Arc<Self>, owner: Owner, idle: Idle) {
        self.insert(&mut self.state.lock(), owner, idle);
    }

    /// Gives a session to another step. It stays in the set throughout, so that [`Self::make_way`] cannot miss it.
    pub(super) fn pass_on(self: &Arc<Self>, former: &Owner, owner: Owner) {
        let mut state = self.state.lock();
        if let Some(mut idle) = state.remove(former) {
            idle.session.forget_attempts();
            idle.opened_with = None;
            self.insert(&mut state, owner, idle);
        }
    }

    /// Frees the room of a session, and begins to close it. See [`Closer::close`].
    pub(super) fn close(&self, idle: Idle) -> JoinHandle<()> {
        self.closer.close(idle.user.tenant(), idle.session)
    }

    fn insert(self: &Arc<Self>, state: &mut State, owner: Owner, idle: Idle) {
        if let Some(replaced) = state.remove(&owner) {
            self.close(replaced);
        }
        for device in idle.claimed_devices() {
            state.at_devices.entry(device.clone()).or_default().insert(owner.clone());
        }
        state.sessions.insert(owner, idle);
        if !state.has_sweeper {
            state.has_sweeper = true;
            tokio::spawn(sweep(Arc::downgrade(self)));
        }
    }
}

impl State {
    fn remove(&mut self, owner: &Owner) -> Option<Idle> {
        let idle = self.sessions.remove(owner)?;
        for device in idle.claimed_devices() {
            let Some(owners) = self.at_devices.get_mut(device) else { continue };
            owners.remove(owner);
            if owners.is_empty() {
                self.at_devices.remove(device);
            }
        }
        Some(idle)
    }

    fn remove_all(&mut self, is_wanted: impl Fn(&Owner, &Idle) -> bool) -> Vec<Idle> {
        let mut owners = Vec::new();
        for (owner, idle) in &self.sessions {
            if is_wanted(owner, idle) {
                owners.push(owner.clone());
            }
        }
        owners.iter().filter_map(|owner| self.remove(owner)).collect()
    }
}

/// Closes the sessions whose time is over, until none is left.
async fn sweep(sessions: Weak<IdleSessions>) {
    loop {
        tokio::time::sleep(SWEEP_INTERVAL).await;
        let Some(sessions) = sessions.upgrade() else { return };
        let mut state = sessions.state.lock();
        let now = Instant::now();
        for idle in state.remove_all(|_, idle| idle.until <= now) {
            sessions.close(idle);
        }
        if state.sessions.is_empty() {
            state.has_sweeper = false;
            return;
        }
    }
}
