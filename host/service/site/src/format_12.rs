//! Moves the backlog of a site of data format 12 into its log. That format kept it in an *outbox*, which was a file of its own.
//!
//! The centre may have a part of these rounds, and nothing tells which. So all get the number of a first round, whose rows the
//! centre looks up in its series.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;

use inquisitor_codec::format_12::ForwardedRow;
use inquisitor_conductor::Conductor;
use inquisitor_engine::RoundsInRecords;
use inquisitor_journal::log::Position;
use inquisitor_journal::site_log::{SiteEntry, SiteLogChange};
use inquisitor_journal::sites::Run;
use inquisitor_journal::{AttemptStore as _, Command};
use inquisitor_log::Round;
use inquisitor_manifest::plan::{Action, Plan};
use inquisitor_model::cause::Cause;
use inquisitor_model::loss::{Loss, Part};
use inquisitor_model::reading::{Observation, Observed};
use inquisitor_model::rows::map_rows;
use inquisitor_values::{Failure, InquiryId, TimeSpan, Timestamp};
use redb::{Database, ReadableDatabase as _, ReadableTable as _, TableDefinition};
use serde::Deserialize;

use crate::clock::{Clock, Stretch, tolerated};
use crate::error::LogError;
use crate::log::{SEGMENT_READINGS, add_entry, commit, save_stretch, store_segment};
use crate::membership::Membership;
use crate::protocol::unpack;
use crate::rounds;

const PARCELS: TableDefinition<'_, u64, &[u8]> = TableDefinition::new("parcels");
const SINGLE: TableDefinition<'_, &str, &[u8]> = TableDefinition::new("single");

#[derive(Deserialize)]
struct State {
    clock: OldClock,
    /// The last round of each step that the outbox has taken, by the site's inquiry and the position of the step.
    cursors: BTreeMap<InquiryId, BTreeMap<usize, u32>>,
    holes: Vec<Hole>,
    /// Set if the centre has not confirmed the stored delivery.
    pending: Option<serde::de::IgnoredAny>,
}

#[derive(Deserialize)]
struct OldClock {
    first: u32,
    stretches: Vec<OldStretch>,
}

#[derive(Deserialize)]
struct OldStretch {
    from: Timestamp,
    until: Timestamp,
    step: Option<i64>,
    offsets: Vec<(Timestamp, i64)>,
}

/// Parcels that the outbox has dropped.
#[derive(Deserialize)]
struct Hole {
    label: Label,
    cause: Cause,
}

#[derive(Deserialize)]
struct Label {
    from: Moment,
    until: Moment,
}

#[derive(Clone, Copy, Deserialize)]
struct Moment {
    stretch: u32,
    time: Timestamp,
}

#[derive(Deserialize)]
struct OldRound {
    watch: String,
    revision: InquiryId,
    step: String,
    started: Timestamp,
    reach: TimeSpan,
    #[serde(default)]
    readings: Observation,
    #[serde(default)]
    losses: Vec<Loss>,
    failure: Option<Failure>,
}

/// Its times are those of the centre.
#[derive(Default, Deserialize)]
struct OldDelivery {
    steps: Vec<DeliveredStep>,
    lost: Vec<Loss>,
}

#[derive(Deserialize)]
struct DeliveredStep {
    watch: String,
    revision: InquiryId,
    step: String,
    row: ForwardedRow,
}

/// The outbox as it was packed. It takes no more memory than its file.
struct Outbox {
    state: State,
    delivery: OldDelivery,
    parcels: Vec<Vec<u8>>,
}

/// Does nothing unless the data directory has an outbox. No watch may run meanwhile. If this is interrupted, it writes the same
/// entries again.
///
/// # Errors
/// If the journal or the file cannot be used now. A damaged file is moved aside.
pub async fn convert_outbox(conductor: &Conductor, data_dir: &Path) -> Result<(), LogError> {
    let path = Membership::folder(data_dir).join("outbox.redb");
    if !path.exists() {
        return Ok(());
    }
    let file = path.clone();
    let read = inquisitor_resources::blocking::spawn_blocking(move || read(&file))
        .await
        .map_err(io::Error::other)?;
    let converted = match read {
        Ok(outbox) => Box::pin(convert(conductor, outbox)).await,
        Err(error) => Err(io::Error::other(error).into()),
    };
    match converted {
        Ok(()) => {}
        Err(error @ LogError::Journal(_)) => return Err(error),
        // The site must go on watching.
        Err(error) => {
            let aside = path.with_extension("damaged");
            tracing::error!(%error, kept = %aside.display(), "the outbox of the former release cannot be read, so the centre will miss its readings");
            return Ok(std::fs::rename(&path, aside)?);
        }
    }
    std::fs::remove_file(&path)?;
    Ok(inquisitor_os::file::sync_dir(&Membership::folder(data_dir))?)
}

fn read(path: &Path) -> Result<Outbox, Box<dyn std::error::Error + Send + Sync>> {
    let database = Database::open(path)?;
    let transaction = database.begin_read()?;
    let single = transaction.open_table(SINGLE)?;
    let state: State = unpack(single.get("state")?.ok_or("it has no state")?.value())?;
    let mut delivery = OldDelivery::default();
    if state.pending.is_some() {
        delivery = unpack(single.get("delivery")?.ok_or("it lacks its delivery")?.value())?;
    }
    let mut parcels = Vec::new();
    for row in transaction.open_table(PARCELS)?.iter()? {
        parcels.push(row?.1.value().to_vec());
    }
    Ok(Outbox { state, delivery, parcels })
}

async fn convert(conductor: &Conductor, Outbox { state, delivery, parcels }: Outbox) -> Result<(), LogError> {
    let mut writer = Writer::new(conductor, &state).await?;

    // The first stretch has the rounds that are dated already, and the losses.
    let mut lost = delivery.lost;
    for Hole { label, cause } in &state.holes {
        let [from, until] = [label.from, label.until].map(|moment| writer.at_centre(moment));
        lost.push(Loss::new(Part::Window, from, until, cause.clone()));
    }
    writer.add_losses(&lost).await?;
    for DeliveredStep { watch, revision, step, row } in delivery.steps {
        let mut readings = Observation::default();
        row.add_readings_to(&mut readings).map_err(io::Error::other)?;
        let mut round = writer.round(&watch, step, Timestamp::EPOCH, readings);
        round.started =
            round.observed.times().chain(row.losses.iter().map(|loss| loss.until)).max().unwrap_or_default();
        writer.add(0, (watch, revision), Round { ended: round.started, losses: row.losses, ..round }).await?;
    }

    for parcel in parcels {
        let Ok(mut rounds) = unpack::<Vec<(u32, OldRound)>>(&parcel) else {
            tracing::error!(
                "a part of the outbox of the former release is damaged, so the centre will miss its readings"
            );
            continue;
        };
        rounds.sort_by_key(|(stretch, round)| (*stretch, round.started));
        for (stretch, OldRound { watch, revision, step, started, reach, readings, losses, failure }) in rounds
        {
            let mut round = writer.round(&watch, step, started, readings);
            round.previous_due = started - reach / 2;
            round.losses = losses;
            round.failure = failure.map(|failure| failure.to_string());
            writer.add(writer.index_of(stretch), (watch, revision), round).await?;
        }
    }
    Box::pin(add_recorded_rounds(&mut writer, &state)).await?;
    writer.finish().await
}

/// Adds the rounds that the host had recorded since it last saved its outbox.
async fn add_recorded_rounds(writer: &mut Writer<'_>, state: &State) -> Result<(), LogError> {
    let conductor = writer.conductor;
    let last_stretch = writer.stretches.len() - 1;
    for id in writer.inquiries.clone() {
        let Some(inquiry) = conductor.definition(&id).await? else { continue };
        let Some(revision) = inquiry.plan.tags.last() else { continue };
        let watch = (inquiry.plan.manifest_id.clone(), InquiryId::new(revision));
        for (position, _) in inquiry.plan.steps.iter().enumerate().filter(|(_, step)| counts(&step.action)) {
            let taken = state.cursors.get(&id).and_then(|steps| steps.get(&position)).copied();
            let mut rounds = RoundsInRecords::new(&inquiry, position);
            while let Some(mut round) = rounds.next(conductor).await? {
                if Some(round.number) <= taken {
                    continue;
                }
                if round.is_backlog && taken.is_some() {
                    let since =
                        |_, date: Timestamp, _| if date < inquiry.submitted { None } else { Some(date) };
                    round.observed.observation = map_rows(&round.observed.observation, since);
                }
                writer.add(last_stretch, watch.clone(), round).await?;
            }
        }
    }
    Ok(())
}

fn counts(action: &Action) -> bool {
    matches!(action, Action::Observe { counts: true, .. })
}

/// Writes segments. Each stretch of the calendar gets positions of its own.
struct Writer<'a> {
    conductor: &'a Conductor,
    inquiries: Vec<InquiryId>,
    /// The latest plan of each watch.
    plans: BTreeMap<String, Plan>,
    /// The old number of the second stretch.
    first: u32,
    stretches: Vec<Stretch>,
    /// The next position of each stretch.
    ends: Vec<Position>,
    /// The rounds that wait, and their width, by stretch and watch.
    waiting: BTreeMap<(usize, String), Waiting>,
}

struct Waiting {
    revision: InquiryId,
    rounds: Vec<Round>,
    width: u64,
}

impl<'a> Writer<'a> {
    /// No stretch has more readings than this.
    const POSITIONS_OF_STRETCH: u64 = 1 << 32;

    async fn new(conductor: &'a Conductor, state: &State) -> Result<Self, LogError> {
        let mut inquiries = Vec::from_iter(state.cursors.keys().cloned());
        inquiries.extend(conductor.declared().await?.into_iter().map(|declared| declared.id));
        inquiries.sort();
        inquiries.dedup();
        let mut plans = BTreeMap::new();
        for id in &inquiries {
            plans.extend(
                conductor
                    .definition(id)
                    .await?
                    .map(|inquiry| (inquiry.plan.manifest_id.clone(), inquiry.plan)),
            );
        }

        let dated = OldStretch {
            from: Timestamp::EPOCH,
            until: Timestamp::EPOCH,
            step: None,
            offsets: vec![(Timestamp::EPOCH, 0)],
        };
        let mut stretches = Vec::new();
        for (number, old) in (0..).zip([&dated].into_iter().chain(&state.clock.stretches)) {
            let start = Position(number * Self::POSITIONS_OF_STRETCH);
            // The outbox has a measurement for each ten minutes. The first and the last show the drift.
            let ends = old.offsets.first().into_iter().chain(old.offsets.last());
            let offsets = ends.map(|(time, offset)| (*time, tolerated(*offset))).collect();
            let run = Run { id: rand::random(), from: start };
            stretches.push(Stretch {
                run,
                began: start..start,
                from: old.from,
                until: old.until,
                step: old.step,
                offsets,
            });
        }
        let ends = stretches.iter().map(|stretch| stretch.began.start).collect();
        Ok(Self {
            conductor,
            inquiries,
            plans,
            first: state.clock.first,
            stretches,
            ends,
            waiting: BTreeMap::new(),
        })
    }

    fn index_of(&self, stretch: u32) -> usize {
        (1 + stretch.saturating_sub(self.first) as usize).min(self.stretches.len() - 1)
    }

    fn at_centre(&self, Moment { stretch, time }: Moment) -> Timestamp {
        Clock::of(0, self.stretches.clone()).at_centre(self.ends[self.index_of(stretch)], time)
    }

    fn round(&self, watch: &str, step: String, started: Timestamp, observation: Observation) -> Round {
        let planned =
            self.plans.get(watch).and_then(|plan| plan.steps.iter().find(|planned| planned.name == step));
        let instrument = planned.and_then(|planned| planned.action.instrument()).unwrap_or(&step).into();
        Round::of(Observed { instrument, step, time: started, observation })
    }

    /// Gives these losses to each step of each watch.
    async fn add_losses(&mut self, lost: &[Loss]) -> Result<(), LogError> {
        let Some(until) = lost.iter().map(|loss| loss.until.min(Timestamp::now())).max() else {
            return Ok(());
        };
        for (watch, plan) in self.plans.clone() {
            let Some(revision) = plan.tags.last() else { continue };
            for step in plan.steps.iter().filter(|step| counts(&step.action)) {
                let round = self.round(&watch, step.name.clone(), until, Observation::default());
                let round = Round { delivery: None, losses: lost.to_vec(), ..round };
                self.add(0, (watch.clone(), InquiryId::new(revision)), round).await?;
            }
        }
        Ok(())
    }

    async fn add(
        &mut self,
        stretch: usize,
        (watch, revision): (String, InquiryId),
        round: Round,
    ) -> Result<(), LogError> {
        let key = (stretch, watch);
        if self
            .waiting
            .get(&key)
            .is_some_and(|one| one.revision != revision || one.width + round.width() > SEGMENT_READINGS)
        {
            self.write(key.clone()).await?;
        }
        let until = &mut self.stretches[stretch].until;
        *until = round.ended.max(*until);
        let waiting = self.waiting.entry(key).or_insert(Waiting { revision, rounds: Vec::new(), width: 0 });
        waiting.width += round.width();
        waiting.rounds.push(Round { number: 0, ..round });
        Ok(())
    }

    async fn write(&mut self, key: (usize, String)) -> Result<(), LogError> {
        let Some(((stretch, watch), Waiting { revision, mut rounds, .. })) = self.waiting.remove_entry(&key)
        else {
            return Ok(());
        };
        rounds.sort_by_key(|round| round.ended);
        if let Some((outline, content)) =
            store_segment(self.conductor, rounds::place(self.ends[stretch], rounds)).await?
        {
            self.ends[stretch] = outline.positions.end;
            add_entry(self.conductor, &outline, SiteEntry { watch, revision, content }).await?;
        }
        Ok(())
    }

    async fn finish(mut self) -> Result<(), LogError> {
        for key in Vec::from_iter(self.waiting.keys().cloned()) {
            self.write(key).await?;
        }
        for (number, stretch) in (0..).zip(&self.stretches) {
            save_stretch(self.conductor, number, stretch).await?;
        }
        let end = Position(self.stretches.len() as u64 * Self::POSITIONS_OF_STRETCH);
        let change = SiteLogChange::Keep(end);
        commit(self.conductor, Command::SiteLog { change }).await
    }
}
