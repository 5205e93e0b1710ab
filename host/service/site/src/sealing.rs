//! Signs the readings of a window once they are all on their way to the centre.

use std::collections::{BTreeMap, BTreeSet};
use std::io;

use inquisitor_codec::archive::{Archive, Provenance};
use inquisitor_codec::seal::{self, ReadingHash, Windows};
use inquisitor_ledger::Signer;
use inquisitor_model::reading::Observed;
use inquisitor_values::Timestamp;

use crate::protocol::{Delivery, Seal};

/// The start of a window, and the id of its watch.
pub(crate) type WindowKey = (Timestamp, String);

/// Signs in the name of a site.
#[derive(Clone, Copy)]
pub struct Sealer<'a> {
    /// The name of the site.
    pub site: &'a str,
    /// The keys of the site's own ledger.
    pub signer: &'a Signer,
}

impl Sealer<'_> {
    pub(crate) fn seal(self, (from, watch): WindowKey, readings: &BTreeSet<ReadingHash>) -> Seal {
        let text = seal::statement(self.site, &watch, from, readings);
        // A note is the text, an empty line, and the signatures. The first is that of the current key.
        let note = self.signer.sign(&text);
        let signature = note.lines().nth(text.lines().count() + 1).unwrap_or_default().to_owned();
        Seal { watch, from, signature }
    }

    pub(crate) fn key(self) -> String {
        self.signer.verifier_keys().next().map(ToString::to_string).unwrap_or_default()
    }
}

/// Returns the readings of a delivery as the centre will store them.
pub(crate) fn hashes(delivery: &Delivery) -> io::Result<BTreeMap<WindowKey, BTreeSet<ReadingHash>>> {
    let mut watches: BTreeMap<&str, Windows> = BTreeMap::new();
    for delivered in &delivery.steps {
        let observation = delivered.row.readings().map_err(io::Error::other)?;
        let step = delivered.step.clone();
        let mut archive = Archive::default();
        let observed = Observed { instrument: "".into(), step, time: Timestamp::EPOCH, observation };
        archive.add_round(observed, Provenance::default(), false);
        seal::add(watches.entry(&delivered.watch).or_default(), &archive);
    }
    let mut all = BTreeMap::new();
    for (watch, windows) in watches {
        all.extend(windows.into_iter().map(|(from, readings)| ((from, watch.to_owned()), readings)));
    }
    Ok(all)
}
