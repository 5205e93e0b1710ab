//! Tests of clusters whose members run in one process and talk over real connections. They cover how a
//! cluster forms, which faults it survives, and which requests it refuses.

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
mod older_copy;
