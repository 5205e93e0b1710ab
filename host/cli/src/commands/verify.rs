//! `inquisitor verify`: checks a bundle, and says what was proved.

use std::fs::File;
use std::io::BufReader;
use std::process::ExitCode;

use anyhow::Context as _;
use inquisitor_ledger::VerifierKey;
use inquisitor_proof::{Bundle, Outcome, Subject, Verification, verify};
use inquisitor_report::printable;

use crate::args::Global;
use crate::args::proof::Verify;
use crate::settings::Settings;
use crate::table::time;
use crate::{exit, host, print};

pub(crate) async fn run(global: &Global, settings: &Settings, args: &Verify) -> anyhow::Result<ExitCode> {
    let bundle = match read(args) {
        Ok(bundle) => bundle,
        Err(error) => {
            print::note(&printable(&format!("error: {error:#}")));
            print::error_document(global.output, &error, None);
            return Ok(ExitCode::from(exit::USAGE));
        }
    };
    let runtime = host::runtime(args.cache_dir.as_deref(), settings)?;
    let patience = "note: still at work; a large plugin takes a minute or two to compile, once";
    let verification = host::noting_if_slow(patience, verify(bundle, args.signer.as_ref(), &runtime)).await;
    print::result(global.output, &verification, || Ok(text(&verification, args.signer.as_ref())))?;
    Ok(match verification.outcome {
        Outcome::Agrees => ExitCode::SUCCESS,
        Outcome::Differs => ExitCode::from(exit::ERROR),
        Outcome::Incomplete => ExitCode::from(exit::UNDECIDED),
    })
}

fn read(args: &Verify) -> anyhow::Result<Bundle> {
    let name = args.file.display();
    let file = File::open(&args.file).with_context(|| format!("cannot read {name}"))?;
    Bundle::read(BufReader::new(file))
        .with_context(|| format!("{name} is not a bundle, as `inquisitor export` or `--bundle` writes one"))
}

fn text(verification: &Verification, given: Option<&VerifierKey>) -> String {
    let Verification { outcome, subject, signer, differences, gaps, proved, not_proved } = verification;
    let mut lines = vec![
        match outcome {
            Outcome::Agrees => "AGREES: everything in the bundle was checked, and agrees.",
            Outcome::Incomplete => "INCOMPLETE: nothing differs, but not everything could be checked.",
            Outcome::Differs => "DIFFERS: do not rely on this bundle.",
        }
        .to_owned(),
        String::new(),
    ];
    if let Some(Subject { inquiry, name, period, verdict, reason, recorded }) = subject {
        let claimed = if *outcome == Outcome::Differs { "claims " } else { "" };
        lines.push(format!("  inquiry  {name} ({inquiry})"));
        lines.extend(period.iter().map(|period| format!("  period   {period}")));
        lines.push(format!("  finding  {claimed}{verdict}, recorded {}", time(recorded)));
        lines.extend(reason.iter().flat_map(|reason| wrapped("          ", reason, print::width())));
    }
    let whose = if given.map(ToString::to_string) == *signer {
        "the key that you gave"
    } else {
        "the bundle's own key"
    };
    lines.extend(signer.iter().map(|signer| format!("  signer   {signer} ({whose})")));
    let differences: Vec<String> =
        differences.iter().map(|one| format!("{}: {}", one.member, one.message)).collect();
    let sections = [
        ("Differences", &differences),
        ("Not checked", gaps),
        ("Proved", proved),
        ("Not proved", not_proved),
    ];
    for (title, items) in sections.into_iter().filter(|(_, items)| !items.is_empty()) {
        lines.extend([String::new(), title.to_owned()]);
        lines.extend(items.iter().flat_map(|item| wrapped("  -", item, print::width())));
    }
    lines.iter().map(|line| printable(line) + "\n").collect()
}

/// The lines of a text that follows `lead`. A word that is wider than a line stays whole, so that it can be copied.
fn wrapped(lead: &str, text: &str, width: usize) -> Vec<String> {
    let mut lines = vec![lead.to_owned()];
    for word in text.split(' ') {
        match lines.last_mut() {
            Some(line) if line == lead || line.chars().count() + word.chars().count() < width => {
                line.extend([" ", word]);
            }
            _ => lines.push(format!("{} {word}", " ".repeat(lead.len()))),
        }
    }
    lines
}
