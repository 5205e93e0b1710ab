//! Clusters of members over real connections, in one process: how they form, what they survive, what they refuse.

mod backup;
mod blobs;
mod disks;
mod faults;
mod formats;
mod forming;
mod harness;
mod kills;
mod members;
mod net;
