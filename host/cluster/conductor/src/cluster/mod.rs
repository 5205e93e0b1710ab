//! The code that makes a conductor a member of a cluster.
//!
//! - `config`, `peers`: a member's configuration; `node`: what the parts of a running member share.
//! - `identity`, `claims`: a member's identity; `forming`: how a new disk becomes a member; `members`:
//!   joining, becoming a voter, leaving; `rejoin`: coming back after a removal.
//! - `network`: requests to other members; `service`, `receiving`: handling their requests.
//! - `election`: when a member starts an election; `duties`: what the leader must do; `transfer`: handing
//!   leadership over.
//! - `commit`, `forward`, `propose`: commands, on any member and in batches; `reads`, `read_index`: linearizable reads.
//! - `switch`, `pending_switch`: switching to a later data format once all members read it.
//! - `compare`, `histories`: noticing a member that was started from an older copy.
//! - `fetch`, `transfers`: blobs between members.
//! - `clocks`: the offsets of the members' clocks; `present`: findings that the leader computes on request.
//! - `steps`, `worker`: running steps on other members for the leader.

pub(crate) mod claims;
pub(crate) mod clocks;
pub(crate) mod commit;
pub(crate) mod compare;
pub(crate) mod config;
pub(crate) mod duties;
pub(crate) mod election;
pub(crate) mod fetch;
pub(crate) mod forming;
pub(crate) mod forward;
pub(crate) mod histories;
pub(crate) mod identity;
pub(crate) mod members;
pub(crate) mod network;
pub(crate) mod node;
pub(crate) mod peers;
pub(crate) mod pending_switch;
pub(crate) mod present;
pub(crate) mod propose;
pub(crate) mod read_index;
pub(crate) mod reads;
pub(crate) mod receiving;
pub(crate) mod rejoin;
pub(crate) mod relief;
pub(crate) mod service;
pub(crate) mod steps;
pub(crate) mod switch;
pub(crate) mod transfer;
pub(crate) mod transfers;
pub(crate) mod worker;
