//! What one list has read from the agent, and which of those objects it has offered.

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_sdk::{Context, Error, Listing, Observation, log};

use crate::agent::Agent;
use crate::objects::Objects;
use crate::oid::{Oid, Pattern};

pub(super) struct Survey<'a> {
    agent: Agent,
    context: &'a Context,
    pub(super) listing: Listing<'a>,
    /// Only values in this subtree are offered. It is empty for the whole agent.
    pub(super) subtree: Oid,
    pub(super) objects: Objects,
    /// The subtrees that have been walked, and whether each walk came to its end.
    walked: BTreeMap<Oid, bool>,
    offered: BTreeSet<Oid>,
    /// The names, statuses and other neighbours of the offered values.
    neighbours: BTreeSet<Oid>,
    /// The first reason why the list is incomplete.
    pub(super) problem: Option<Error>,
}

impl<'a> Survey<'a> {
    pub(super) fn new(agent: Agent, listing: Listing<'a>, subtree: Oid, context: &'a Context) -> Self {
        Self {
            agent,
            context,
            listing,
            subtree,
            objects: Objects::default(),
            walked: BTreeMap::new(),
            offered: BTreeSet::new(),
            neighbours: BTreeSet::new(),
            problem: None,
        }
    }

    /// Reads those of the objects that have not been read yet.
    pub(super) fn get(&mut self, names: &[Oid]) -> Result<(), Error> {
        let mut unknown = names.to_vec();
        unknown.retain(|name| !self.objects.0.contains_key(name));
        self.objects.extend(self.agent.get(&unknown, self.context)?);
        Ok(())
    }

    /// Reads the object after `last`, and returns its identifier.
    pub(super) fn next(&mut self, last: &[u32]) -> Result<Option<Oid>, Error> {
        let Some(next) = self.agent.next(last, self.context)? else { return Ok(None) };
        self.objects.0.insert(next.name.clone(), next.value);
        Ok(Some(next.name))
    }

    /// Reads about `most` objects of a subtree, while the list has time. Returns whether those are all.
    pub(super) fn walk(&mut self, subtree: &[u32], most: usize) -> bool {
        for (walked, is_complete) in &self.walked {
            if walked == subtree || (*is_complete && subtree.starts_with(walked)) {
                return *is_complete;
            }
        }
        let walk = self.agent.walk(subtree, self.context, |count| count >= most || self.listing.is_full());
        let is_complete = walk.problem.is_none();
        self.walked.insert(subtree.to_vec(), is_complete);
        self.objects.extend(walk.objects);
        if let Some(problem) = walk.problem {
            self.note(problem);
        }
        is_complete
    }

    /// Reads the objects of a pattern.
    pub(super) fn load(&mut self, pattern: &Pattern) -> Result<(), Error> {
        if !pattern.has_rows() {
            return self.get(&[pattern.in_row(&[])]);
        }
        self.walk(&pattern.prefix, usize::MAX);
        Ok(())
    }

    /// Reads the objects of a pattern, and returns their rows.
    pub(super) fn rows(&mut self, pattern: &Pattern) -> Result<Vec<Oid>, Error> {
        self.load(pattern)?;
        Ok(self.objects.rows(pattern))
    }

    /// Whether a subtree has a part in common with the one that is listed.
    pub(super) fn overlaps(&self, subtree: &[u32]) -> bool {
        subtree.starts_with(&self.subtree) || self.subtree.starts_with(subtree)
    }

    /// Whether an object belongs in the list, and has not been offered yet.
    pub(super) fn wants(&self, oid: &[u32]) -> bool {
        oid.starts_with(&self.subtree) && !self.offered.contains(oid)
    }

    pub(super) fn is_neighbour(&self, oid: &[u32]) -> bool {
        self.neighbours.contains(oid)
    }

    pub(super) fn note_neighbour(&mut self, oid: Oid) {
        self.neighbours.insert(oid);
    }

    /// Notes that a value has been offered.
    pub(super) fn cover(&mut self, value: Oid, neighbours: Vec<Oid>) {
        self.offered.insert(value);
        self.neighbours.extend(neighbours);
    }

    /// Runs a part of the list, whose failure only cuts the list.
    pub(super) fn attempt(&mut self, part: impl FnOnce(&mut Self) -> Result<(), Error>) {
        if let Err(problem) = part(self) {
            self.note(problem);
        }
    }

    fn note(&mut self, problem: Error) {
        if self.problem.is_none() {
            log::warn!("{}", problem.message());
            self.problem = Some(problem);
        }
    }

    pub(super) fn finish(mut self) -> Result<Observation, Error> {
        if let Some(problem) = self.problem {
            if self.offered.is_empty() {
                return Err(problem);
            }
            self.listing.cut();
        }
        self.listing.finish()
    }
}
