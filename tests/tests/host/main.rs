//! Tests with the real binary, as its users see it: commands, hosts and clusters.

#![allow(clippy::unwrap_used, reason = "a panic is how a test fails")]

mod alarms;
mod authors;
mod awkward;
mod backup;
mod check;
mod cli;
mod client;
mod cluster;
mod cold_room;
mod connections;
mod crash;
mod desk;
mod devices;
mod engine;
mod examples;
mod exports;
mod formats;
mod fridge;
mod held;
mod hook;
mod installed;
mod large;
mod manual;
mod metrics;
mod mqtt;
mod notices;
mod pages;
mod periods;
mod pods;
mod proof;
mod python;
mod relay;
mod reports;
mod rule;
mod run;
mod serial;
mod series;
mod sources;
mod state;
mod story;
mod traces;
mod tutorials;
mod walkthrough;
mod workers;
