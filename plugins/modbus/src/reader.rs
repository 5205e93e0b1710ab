//! Reads places in as few requests as their device takes.
//!
//! With `read_gaps`, a request also reads the gaps between its places. If the device refuses a request, the reader splits it until the registers
//! that cause that are left out, or are alone. Some devices do not answer such a request at all, and then get none with gaps.

use std::collections::BTreeSet;

use inquisitor_sdk::{Context, Error, log};

use crate::blocks::{self, Block, Group};
use crate::memory::Memory;
use crate::parameters::Parameters;
use crate::place::Place;
use crate::protocol::{Device, Exception};

/// The nanoseconds after which split requests are tried whole again. Their cause may have been noise or a loose probe.
const REMEMBERED: u64 = 24 * 3600 * 1_000_000_000;

pub(crate) struct Answer {
    pub(crate) group: Group,
    /// The content of the block, or the device's exception.
    pub(crate) data: Result<Vec<u8>, Error>,
    pub(crate) time: i64,
}

pub(crate) struct Reader<'a> {
    parameters: &'a Parameters,
    context: &'a Context,
    /// `None` after a request has failed. A late answer is dropped with its connection.
    pub(crate) device: Option<Device>,
    /// The requests that the device has answered.
    answered: BTreeSet<Block>,
    /// Whether places that were read apart stay apart.
    keeps_splits: bool,
    pub(crate) reads_gaps: bool,
    /// Whether the device has answered a request of this reader.
    has_answered: bool,
    /// After this time, the reader no longer searches for the cause of a refusal, so that the poll ends in time.
    searches_until: Option<i64>,
    /// The number of requests that were split.
    pub(crate) splits: usize,
}

impl<'a> Reader<'a> {
    pub(crate) fn new(device: Device, parameters: &'a Parameters, context: &'a Context) -> Self {
        Self {
            parameters,
            context,
            device: Some(device),
            answered: BTreeSet::new(),
            keeps_splits: true,
            has_answered: false,
            reads_gaps: parameters.read_gaps,
            searches_until: context.facts().deadline.map(|deadline| deadline.midpoint(context.now())),
            splits: 0,
        }
    }

    /// Begins with what earlier polls have learned.
    pub(crate) fn recall(&mut self) {
        let memory = Memory::load(self.context);
        self.keeps_splits = self.context.now().abs_diff(memory.learned) < REMEMBERED;
        self.answered = memory.blocks;
    }

    /// Notes the requests that have read all places.
    pub(crate) fn note_answered(&mut self, blocks: BTreeSet<Block>) {
        self.answered = blocks;
        self.keeps_splits = true;
    }

    /// Keeps those requests for the next poll. The host stores each change of the state, so most polls leave it alone.
    pub(crate) fn remember(&self, places: Vec<Place>) {
        let memory = Memory::load(self.context);
        let now = self.context.now();
        let plain = blocks::of(places, self.parameters.max_registers, |block, place| {
            self.parameters.read_gaps || block.touches(place)
        });
        let is_plain = plain.iter().all(|group| !group.has_gaps() && self.answered.contains(&group.block));
        let blocks = if is_plain { BTreeSet::new() } else { self.answered.clone() };
        if blocks != memory.blocks || (!is_plain && now.abs_diff(memory.learned) >= REMEMBERED) {
            Memory { learned: now, blocks, ..memory }.store(self.context);
        }
    }

    /// Returns the requests to try for these places.
    pub(crate) fn groups(&self, places: Vec<Place>) -> Vec<Group> {
        let starts = BTreeSet::from_iter(self.answered.iter().map(|block| (block.table, block.first)));
        blocks::of(places, self.parameters.max_registers, |block, place| {
            let was_apart = if place.at == block.first {
                self.answered.contains(block)
            } else {
                starts.contains(&(place.table, place.at))
            };
            (self.reads_gaps || block.touches(place)) && !(self.keeps_splits && was_apart)
        })
    }

    /// Reads the groups, or the parts into which they must be split. After an error, `answers` has those from before it.
    pub(crate) fn read(&mut self, groups: &[&Group], answers: &mut Vec<Answer>) -> Result<(), Error> {
        let mut left = Vec::from_iter(groups.iter().rev().map(|group| (*group).clone()));
        while let Some(group) = left.pop() {
            let is_untried = group.has_gaps() && !self.answered.contains(&group.block);
            let parts = if is_untried && !self.reads_gaps {
                group.without_gaps()
            } else {
                let answer = self.ask(&group.block);
                match self.parts_after(&group, is_untried, &answer) {
                    Some(parts) => parts,
                    None => {
                        let data = answer?.map_err(|exception| exception.error);
                        answers.push(Answer { group, data, time: self.context.now() });
                        continue;
                    }
                }
            };
            self.splits += 1;
            left.extend(parts.into_iter().rev());
        }
        Ok(())
    }

    fn ask(&mut self, block: &Block) -> Result<Result<Vec<u8>, Exception>, Error> {
        let mut device = match self.device.take() {
            Some(device) => device,
            None => Device::connect(self.parameters, self.context)?,
        };
        let answer = match device.read(block, self.context) {
            Err(Error::Unavailable { message, .. }) if self.has_answered => {
                return Err(Error::unavailable(format!(
                    "the request for {block} has failed after others had succeeded, so check that the device has those: {message}"
                )));
            }
            answer => answer?,
        };
        self.has_answered = true;
        self.device = Some(device);
        Ok(answer)
    }

    /// Returns the requests to try in place of one that has failed, or `None` if the answer is final.
    fn parts_after(
        &mut self,
        group: &Group,
        is_untried: bool,
        answer: &Result<Result<Vec<u8>, Exception>, Error>,
    ) -> Option<Vec<Group>> {
        let has_time = self.searches_until.is_none_or(|until| self.context.now() < until);
        let why = match answer {
            Ok(Err(exception)) if exception.may_be_of_one_register() && has_time => return group.halves(),
            Ok(Err(exception)) if exception.may_be_of_one_register() && group.has_gaps() => &exception.error,
            Ok(Err(exception)) if exception.is_busy() => return None,
            Ok(Err(Exception { error, .. })) | Err(error) if is_untried => error,
            _ => return None,
        };
        log::info!("a request with gaps has failed, so the next ones have none: {}", why.message());
        self.reads_gaps = false;
        Some(group.without_gaps())
    }
}
