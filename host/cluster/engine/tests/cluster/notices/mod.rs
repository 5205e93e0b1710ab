//! The rules and the words of notices. Each test plays one story on a [`site::Site`], in simulated time.

mod alarms;
mod outages;
mod outside;
mod silences;
mod site;
mod troubles;
