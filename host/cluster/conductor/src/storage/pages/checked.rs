//! A file whose pages are compared with their checksums when they are read, and repaired if they differ.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{self, Seek as _};
use std::path::{Path, PathBuf};

use inquisitor_os::file::{Positioned as _, drop_from_cache, is_deleted, is_unreadable};
use parking_lot::RwLock;

use super::parity::{PAGE_BYTES, Page, Parity, STRIPE_BYTES, Synced, ZEROS, position, xor};
use crate::storage::files::{open_or_create, replace};

pub(crate) struct CheckedFile {
    path: PathBuf,
    file: File,
    known: RwLock<Known>,
}

/// What the file should contain.
struct Known {
    length: u64,
    /// The number of the commit in redb's header.
    commit: u64,
    parity: Parity,
    /// While redb verifies the file, all writes stay here, and nothing else is checked. So a failed attempt at opening
    /// leaves the file as it was.
    staged: Option<BTreeMap<usize, Page>>,
    repaired: u64,
    /// The damaged pages that could not be repaired.
    lost: BTreeSet<usize>,
}

impl Known {
    fn resize(&mut self, length: u64) {
        self.length = length;
        self.parity.resize(pages_in(length));
    }

    fn synced(&self) -> Synced {
        Synced { length: self.length, commit: self.commit }
    }
}

fn pages_in(length: u64) -> usize {
    length.div_ceil(PAGE_BYTES as u64) as usize
}

/// Reads the number of the current commit from redb's header, which redb's design document describes. A bit of byte 9
/// selects one of two slots.
fn commit_of(header: &Page) -> u64 {
    const NUMBER_IN_SLOT: [usize; 2] = [168, 296];
    let start = NUMBER_IN_SLOT[usize::from(header[9] & 1)];
    header[start..].first_chunk().map_or(0, |number| u64::from_le_bytes(*number))
}

/// Returns the page that begins at `offset`. redb reads and writes only from the start of a page.
fn page_at(offset: u64, bytes: usize, known: &Known) -> io::Result<usize> {
    if !offset.is_multiple_of(PAGE_BYTES as u64) || offset.saturating_add(bytes as u64) > known.length {
        return Err(io::Error::other(format!("the file has no page at byte {offset}")));
    }
    Ok(pages_in(offset))
}

impl CheckedFile {
    /// Opens or creates a file. Nothing is written to it before [`Self::accept`].
    pub(super) fn open(path: &Path) -> io::Result<Self> {
        let file = open_or_create(path)?;
        let known = Known {
            length: 0,
            commit: 0,
            parity: Parity::open(path)?,
            staged: Some(BTreeMap::new()),
            repaired: 0,
            lost: BTreeSet::new(),
        };
        Ok(Self { path: path.to_owned(), file, known: RwLock::new(known) })
    }

    /// Returns the handle through which the file must be locked. On Windows, a lock through any other handle would keep
    /// this one from reading and writing.
    pub(super) fn handle_for_locks(&self) -> io::Result<File> {
        self.file.try_clone()
    }

    /// Repairs the pages that differ from the last sync that the parity file knows.
    pub(super) fn stage_repairs(&self) -> io::Result<()> {
        let known = &mut *self.known.write();
        let Some(synced) = known.parity.synced() else { return Ok(()) };
        known.resize(synced.length);
        known.parity.load_checksums();
        let mut staged = BTreeMap::new();
        for page in 0..known.parity.pages() {
            if !known.parity.matches(page, &self.page(page)?)
                && let Some(content) = self.compute(known, page)?
            {
                staged.insert(page, content);
            }
        }
        known.repaired = staged.len() as u64;
        known.staged = Some(staged);
        Ok(())
    }

    /// Returns whether redb has gone back behind a commit that was synced. redb cannot tell a damaged last commit from
    /// an interrupted one. It ends its verification with a commit of its own, so the number must have grown.
    pub(super) fn has_lost_a_commit(&self) -> bool {
        let known = self.known.read();
        known.parity.synced().is_some_and(|synced| synced.commit > 0 && known.commit <= synced.commit)
    }

    /// Takes the content as sound, after redb has verified it. Computes all checksums, and writes the staged pages.
    pub(super) fn accept(&self) -> io::Result<()> {
        let known = &mut *self.known.write();
        let staged = known.staged.clone().unwrap_or_default();
        self.file.set_len(known.length)?;
        for (page, content) in &staged {
            self.file.write_all_at(content, position(*page))?;
        }
        self.file.sync_data()?;
        let mut contents = Vec::new();
        for stripe in 0..known.parity.stripes() {
            let pages = known.parity.pages_of(stripe);
            contents.resize(pages.len(), ZEROS);
            self.file.read_exact_at(contents.as_flattened_mut(), position(pages.start))?;
            for (page, content) in pages.zip(&contents) {
                known.parity.set_checksum(page, content);
            }
            known.parity.renew(stripe, &contents);
        }
        known.parity.trim();
        known.parity.save(known.synced());
        known.staged = None;
        Ok(())
    }

    /// Reads a page without checking it. A page that is cut off or unreadable comes back as zeros.
    fn page(&self, page: usize) -> io::Result<Page> {
        let mut content = ZEROS;
        match self.file.read_exact_at(&mut content, position(page)) {
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof || is_unreadable(&error) => Ok(ZEROS),
            read => read.map(|()| content),
        }
    }

    /// Computes a page from its group. Returns `None` if the group has more damage.
    fn compute(&self, known: &Known, page: usize) -> io::Result<Option<Page>> {
        let mut content = known.parity.of_group(page);
        for other in known.parity.others(page) {
            if !known.parity.is_zeros(other) {
                xor(&mut content, &self.page(other)?);
            }
        }
        if known.parity.matches(page, &content) { Ok(Some(content)) } else { Ok(None) }
    }

    /// Returns a page as it was written, and repairs the file if necessary. Returns `None` if the page is lost.
    fn sound_page(&self, known: &mut Known, page: usize) -> io::Result<Option<Page>> {
        if let Some(staged) = &known.staged {
            return staged.get(&page).copied().map_or_else(|| self.page(page), Ok).map(Some);
        }
        if known.parity.is_zeros(page) {
            return Ok(Some(ZEROS));
        }
        let mut content = self.page(page)?;
        if !known.parity.matches(page, &content) {
            let Some(computed) = self.compute(known, page)? else {
                known.lost.insert(page);
                return Ok(None);
            };
            content = computed;
            self.file.write_all_at(&content, position(page))?;
            known.repaired += 1;
            tracing::warn!(file = %self.path.display(), page, "a damaged page was repaired; check the disk");
        }
        known.lost.remove(&page);
        Ok(Some(content))
    }

    /// Reads whole pages, and returns whether they all are sound. Several threads can do this at once.
    fn read_if_sound(&self, known: &Known, first: usize, out: &mut [u8]) -> bool {
        if self.file.read_exact_at(out, position(first)).is_err() {
            return false;
        }
        let (contents, rest) = out.as_chunks();
        let is_sound = |(page, content)| match &known.staged {
            Some(staged) => !staged.contains_key(&page),
            None => known.parity.matches(page, content),
        };
        rest.is_empty() && (first..).zip(contents).all(is_sound)
    }

    pub(super) fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        let known = self.known.read();
        let first = page_at(offset, out.len(), &known)?;
        if self.read_if_sound(&known, first, out) {
            return Ok(());
        }
        drop(known);
        let known = &mut *self.known.write();
        for (page, part) in (first..).zip(out.chunks_mut(PAGE_BYTES)) {
            let Some(content) = self.sound_page(known, page)? else {
                return Err(io::Error::other(format!("page {page} is damaged beyond repair")));
            };
            part.copy_from_slice(&content[..part.len()]);
        }
        Ok(())
    }

    pub(super) fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        let known = &mut *self.known.write();
        let first = page_at(offset, data.len(), known)?;
        let mut contents = Vec::with_capacity(data.len().div_ceil(PAGE_BYTES));
        for (page, part) in (first..).zip(data.chunks(PAGE_BYTES)) {
            // If the old page is lost, its group has a wrong parity until the next check.
            let old = self.sound_page(known, page)?.unwrap_or(ZEROS);
            let mut new = old;
            new[..part.len()].copy_from_slice(part);
            contents.push((old, new));
        }
        if known.staged.is_none() {
            self.file.write_all_at(data, offset)?;
        }
        for (page, (old, new)) in (first..).zip(&contents) {
            if page == 0 {
                known.commit = commit_of(new);
            }
            known.lost.remove(&page);
            if let Some(staged) = &mut known.staged {
                staged.insert(page, *new);
            } else {
                known.parity.replace(page, old, new);
            }
        }
        Ok(())
    }

    /// Returns the length that the file should have. It is first measured here, when redb has locked the file. Before that,
    /// a host that is just stopping could still change it.
    pub(super) fn length(&self) -> io::Result<u64> {
        let mut known = self.known.write();
        if known.length == 0 {
            known.resize(self.file.metadata()?.len());
        }
        Ok(known.length)
    }

    pub(super) fn set_length(&self, length: u64) -> io::Result<()> {
        let known = &mut *self.known.write();
        if known.staged.is_some() {
            known.resize(length);
            return Ok(());
        }
        // If the file shrinks, take the dropped pages out of the last stripe's parity.
        let pages = pages_in(length);
        for page in known.parity.rest_of_stripe(pages) {
            let old = self.sound_page(known, page)?.unwrap_or(ZEROS);
            known.parity.replace(page, &old, &ZEROS);
        }
        self.file.set_len(length)?;
        known.resize(length);
        known.lost.retain(|page| *page < pages);
        known.parity.trim();
        // redb shrinks a file after the sync of a commit. Until the next sync, the stored length would be wrong.
        let commit = known.parity.synced().unwrap_or_default().commit;
        known.parity.save(Synced { length, commit });
        Ok(())
    }

    pub(super) fn sync(&self) -> io::Result<()> {
        if self.known.read().staged.is_some() {
            return Ok(());
        }
        let synced = self.known.read().synced();
        self.file.sync_data()?;
        self.known.read().parity.save(synced);
        Ok(())
    }

    /// Reads one stripe from the disk, and repairs its pages and its parity. Returns `false` after the last stripe.
    pub(crate) fn check_stripe(&self, stripe: usize) -> io::Result<bool> {
        // Wait for the disk before taking the lock. Whatever fails here is read again below.
        let offset = stripe as u64 * STRIPE_BYTES;
        let mut contents = vec![ZEROS; pages_in(STRIPE_BYTES)];
        drop_from_cache(&self.file, offset, STRIPE_BYTES);
        let _ = self.file.read_exact_at(contents.as_flattened_mut(), offset);

        let known = &mut *self.known.write();
        if stripe >= known.parity.stripes() {
            return Ok(false);
        }
        if self.file.metadata()?.len() != known.length {
            self.file.set_len(known.length)?;
        }
        known.parity.ensure_file()?;
        let pages = known.parity.pages_of(stripe);
        contents.clear();
        for page in pages.clone() {
            contents.extend(self.sound_page(known, page)?);
        }
        if contents.len() == pages.len() {
            known.parity.renew(stripe, &contents);
        }
        Ok(true)
    }

    /// Returns how many pages were repaired since the file was opened.
    pub(crate) fn repaired_pages(&self) -> u64 {
        self.known.read().repaired
    }

    /// Returns how many pages are known to be damaged beyond repair. They may be pages that redb no longer uses.
    pub(crate) fn lost_pages(&self) -> u64 {
        self.known.read().lost.len() as u64
    }

    pub(crate) fn is_deleted(&self) -> bool {
        is_deleted(&self.file).unwrap_or(false)
    }

    /// Writes a deleted file back to its path. The content of an open file outlasts its name.
    pub(crate) fn write_back(&self) -> io::Result<()> {
        (&self.file).rewind()?;
        replace(&self.path, &self.file)
    }
}
