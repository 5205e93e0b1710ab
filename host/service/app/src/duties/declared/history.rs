//! Remembers the last inquiry of each declared file, so that the conductor is asked for it only once.

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_conductor::{Conductor, ConductorError, InquiryFilter, Summary, SummaryStage};
use inquisitor_declared::{End, Last, Live, Wanted};
use inquisitor_policy::Origin;
use inquisitor_values::InquiryId;

/// The maximum number of inquiries that are searched, newest first, to find the last inquiry of each file's
/// current text. If the search ends before it reaches that inquiry, the text is submitted again. The
/// idempotency key then returns the existing inquiry.
const SEARCHED: usize = 10_000;
/// The number of inquiries that are requested in one page.
const PAGE: usize = 500;

/// The last inquiry of each file.
#[derive(Default)]
pub(super) struct History(BTreeMap<String, Latest>);

struct Latest {
    digest: String,
    /// `None` if no inquiry was found.
    inquiry: Option<(InquiryId, Option<End>)>,
}

/// Converts the summary of an unfinished inquiry to a [`Live`]. Returns `None` if the inquiry did not come
/// from a declared file.
pub(super) fn live(summary: &Summary) -> Option<Live> {
    let Origin::Declared { file } = &summary.origin else { return None };
    Some(Live {
        inquiry: summary.id.clone(),
        file: file.clone(),
        watch: summary.watch(),
        digest: summary.manifest_digest.clone(),
        continuous: summary.continuous,
        stopping: summary.cancel_requested.is_some(),
    })
}

fn end(summary: &Summary) -> Option<End> {
    match &summary.stage {
        SummaryStage::Running => None,
        SummaryStage::Concluded { .. } if summary.cancel_requested.is_some() => Some(End::Cancelled),
        SummaryStage::Concluded { .. } => Some(End::Concluded),
        SummaryStage::Aborted { .. } if summary.cancel_requested.is_some() => Some(End::Cancelled),
        SummaryStage::Aborted { reason, .. } if reason == "cancelled" => Some(End::Cancelled),
        SummaryStage::Aborted { .. } => Some(End::Failed),
    }
}

impl History {
    /// Updates the history. Returns each file whose inquiry has ended since the last update, with the way it
    /// ended.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub(super) async fn refresh(
        &mut self,
        conductor: &Conductor,
        files: &BTreeMap<String, Option<Wanted>>,
        live: &[Live],
    ) -> Result<Vec<(String, End)>, ConductorError> {
        self.0.retain(|file, _| files.contains_key(file));
        for live in live {
            if files.contains_key(&live.file) {
                let inquiry = Some((live.inquiry.clone(), None));
                self.0.insert(live.file.clone(), Latest { digest: live.digest.clone(), inquiry });
            }
        }
        let running: BTreeSet<&str> = live.iter().map(|live| live.inquiry.as_str()).collect();
        let mut ended = Vec::new();
        for (file, latest) in &mut self.0 {
            if let Some((inquiry, known @ None)) = &mut latest.inquiry
                && !running.contains(inquiry.as_str())
                && let Some(summary) = conductor.summary(inquiry).await?
                && let Some(end) = end(&summary)
            {
                *known = Some(end);
                ended.push((file.clone(), end));
            }
        }
        let mut sought: BTreeMap<String, String> = files
            .iter()
            .filter_map(|(file, wanted)| Some((file.clone(), wanted.as_ref()?.digest.clone())))
            .filter(|(file, digest)| self.0.get(file).is_none_or(|latest| latest.digest != *digest))
            .collect();
        self.search(conductor, &mut sought).await?;
        for (file, digest) in sought {
            self.0.insert(file, Latest { digest, inquiry: None });
        }
        Ok(ended)
    }

    /// Searches for the last inquiry of each file in `sought`, which maps file names to digests of their
    /// text. Removes the files that were found from `sought`.
    async fn search(
        &mut self,
        conductor: &Conductor,
        sought: &mut BTreeMap<String, String>,
    ) -> Result<(), ConductorError> {
        let mut before = None;
        let mut searched = 0;
        while !sought.is_empty() && searched < SEARCHED {
            let page = conductor.inquiries(&InquiryFilter::default(), before, PAGE).await?;
            for summary in &page.items {
                let Origin::Declared { file } = &summary.origin else { continue };
                if sought.get(file) == Some(&summary.manifest_digest) {
                    sought.remove(file);
                    let inquiry = Some((summary.id.clone(), end(summary)));
                    let latest = Latest { digest: summary.manifest_digest.clone(), inquiry };
                    self.0.insert(file.clone(), latest);
                }
            }
            searched += PAGE;
            match page.next {
                Some(next) => before = Some(next),
                None => break,
            }
        }
        Ok(())
    }

    /// Records the inquiry that a submission of this file returned, whether that inquiry is new or already
    /// existed.
    ///
    /// # Errors
    /// Fails if the state cannot be read.
    pub(super) async fn submitted(
        &mut self,
        conductor: &Conductor,
        file: &str,
        digest: &str,
        inquiry: InquiryId,
    ) -> Result<(), ConductorError> {
        let end = conductor.summary(&inquiry).await?.as_ref().and_then(end);
        let latest = Latest { digest: digest.to_owned(), inquiry: Some((inquiry, end)) };
        self.0.insert(file.to_owned(), latest);
        Ok(())
    }

    /// Returns the last inquiry of each file, for those files whose last inquiry has ended.
    pub(super) fn ended(&self) -> BTreeMap<String, Last> {
        let last = |latest: &Latest| {
            let (inquiry, end) = latest.inquiry.as_ref()?;
            Some(Last { digest: latest.digest.clone(), inquiry: inquiry.clone(), end: (*end)? })
        };
        self.0.iter().filter_map(|(file, latest)| Some((file.clone(), last(latest)?))).collect()
    }
}
