//! The checksums and the parity of a file's pages, and the file that stores them.
//!
//! A stripe is 256 successive pages. Every eighth page of a stripe belongs to the same group, and a group's parity is the
//! XOR of its pages. So any one page of a group can be computed again, and with that any eight successive pages.
//!
//! The parity file begins with one page for [`Synced`]. Each stripe follows with a page of checksums and eight pages of
//! parity.
//!
//! This file is never synced, and a failed write is ignored. It may therefore be outdated or damaged. That is safe, because
//! a repaired page is used only if it matches its checksum.

use std::fs::File;
use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};

use inquisitor_os::file::{Positioned as _, is_deleted};

use crate::storage::files::open_or_create;

/// The size of redb's smallest page.
pub(super) const PAGE_BYTES: usize = 4096;
const STRIPE_PAGES: usize = 256;
const GROUPS: usize = 8;
pub(crate) const STRIPE_BYTES: u64 = position(STRIPE_PAGES);

pub(super) type Page = [u8; PAGE_BYTES];
type Checksum = [u8; 8];

pub(super) static ZEROS: Page = [0; PAGE_BYTES];

/// Returns the offset of a page in its file.
pub(super) const fn position(page: usize) -> u64 {
    page as u64 * PAGE_BYTES as u64
}

/// Returns the path of the parity file that belongs to a redb file.
pub(crate) fn parity_path(file: &Path) -> PathBuf {
    file.with_extension("parity")
}

/// A page of zeros has a checksum of zeros. So the unused part of a file costs no hashing, and no space for its parity.
fn checksum(bytes: &[u8]) -> Checksum {
    let mut sum = Checksum::default();
    if bytes != ZEROS {
        sum.copy_from_slice(&blake3::hash(bytes).as_bytes()[..size_of::<Checksum>()]);
    }
    sum
}

pub(super) fn xor(target: &mut Page, other: &Page) {
    if *other == ZEROS {
        return;
    }
    for (word, other) in target.as_chunks_mut().0.iter_mut().zip(other.as_chunks().0) {
        *word = (u128::from_ne_bytes(*word) ^ u128::from_ne_bytes(*other)).to_ne_bytes();
    }
}

/// The redb file as it was after its last sync.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Synced {
    pub(super) length: u64,
    /// The number of redb's last commit.
    pub(super) commit: u64,
}

pub(super) struct Parity {
    path: PathBuf,
    file: File,
    /// One checksum for each page.
    checksums: Vec<Checksum>,
}

fn checksums_offset(stripe: usize) -> u64 {
    position(1 + stripe * (1 + GROUPS))
}

fn parity_offset(page: usize) -> u64 {
    checksums_offset(page / STRIPE_PAGES) + position(1 + page % GROUPS)
}

/// Reads as much as the file gives. The rest of `bytes` stays as it is.
fn read_available(file: &File, offset: u64, bytes: &mut [u8]) {
    let _ = file.read_exact_at(bytes, offset);
}

impl Parity {
    pub(super) fn open(of: &Path) -> io::Result<Self> {
        let path = parity_path(of);
        Ok(Self { file: open_or_create(&path)?, path, checksums: Vec::new() })
    }

    /// Creates the parity file again if it was deleted.
    pub(super) fn ensure_file(&mut self) -> io::Result<()> {
        if is_deleted(&self.file)? {
            self.file = open_or_create(&self.path)?;
        }
        Ok(())
    }

    /// Returns `None` if the parity file is new, or its first page is damaged.
    pub(super) fn synced(&self) -> Option<Synced> {
        let mut fields = [[0; 8]; 3];
        read_available(&self.file, 0, fields.as_flattened_mut());
        let [length, commit, sum] = fields;
        if checksum([length, commit].as_flattened()) != sum {
            return None;
        }
        Some(Synced { length: u64::from_le_bytes(length), commit: u64::from_le_bytes(commit) })
    }

    pub(super) fn load_checksums(&mut self) {
        for stripe in 0..self.stripes() {
            let pages = self.pages_of(stripe);
            read_available(&self.file, checksums_offset(stripe), self.checksums[pages].as_flattened_mut());
        }
    }

    pub(super) fn pages(&self) -> usize {
        self.checksums.len()
    }

    pub(super) fn stripes(&self) -> usize {
        self.pages().div_ceil(STRIPE_PAGES)
    }

    pub(super) fn pages_of(&self, stripe: usize) -> Range<usize> {
        let first = stripe * STRIPE_PAGES;
        first.min(self.pages())..(first + STRIPE_PAGES).min(self.pages())
    }

    /// Returns the pages from `page` to the end of its stripe.
    pub(super) fn rest_of_stripe(&self, page: usize) -> Range<usize> {
        page..self.pages_of(page / STRIPE_PAGES).end
    }

    /// Returns the other pages of this page's group.
    pub(super) fn others(&self, page: usize) -> impl Iterator<Item = usize> {
        let group = self.pages_of(page / STRIPE_PAGES).skip(page % GROUPS).step_by(GROUPS);
        group.filter(move |other| *other != page)
    }

    /// Sets the number of pages. New pages are zeros.
    pub(super) fn resize(&mut self, pages: usize) {
        self.checksums.resize(pages, Checksum::default());
    }

    /// Drops the stripes that no longer have pages.
    pub(super) fn trim(&self) {
        let _ = self.file.set_len(checksums_offset(self.stripes()));
    }

    pub(super) fn matches(&self, page: usize, content: &Page) -> bool {
        self.checksums.get(page) == Some(&checksum(content))
    }

    pub(super) fn is_zeros(&self, page: usize) -> bool {
        self.checksums.get(page) == Some(&Checksum::default())
    }

    /// Returns the parity of this page's group.
    pub(super) fn of_group(&self, page: usize) -> Page {
        let mut parity = ZEROS;
        read_available(&self.file, parity_offset(page), &mut parity);
        parity
    }

    pub(super) fn set_checksum(&mut self, page: usize, content: &Page) {
        self.checksums[page] = checksum(content);
    }

    /// Notes that a page was overwritten. This cannot wait for the next sync, because a killed host would then leave a
    /// wrong parity for the whole group.
    pub(super) fn replace(&mut self, page: usize, old: &Page, new: &Page) {
        if old != new {
            let mut parity = self.of_group(page);
            xor(&mut parity, old);
            xor(&mut parity, new);
            self.write(parity_offset(page), &parity);
        }
        self.set_checksum(page, new);
        let in_stripe = page % STRIPE_PAGES * size_of::<Checksum>();
        self.write(checksums_offset(page / STRIPE_PAGES) + in_stripe as u64, &self.checksums[page]);
    }

    /// Computes the parity of a stripe from its sound pages. Writes only what differs, to spare flash memory.
    pub(super) fn renew(&self, stripe: usize, contents: &[Page]) {
        let mut wanted = vec![ZEROS; 1 + GROUPS];
        let checksums = self.checksums[self.pages_of(stripe)].as_flattened();
        wanted[0][..checksums.len()].copy_from_slice(checksums);
        for (number, content) in contents.iter().enumerate() {
            xor(&mut wanted[1 + number % GROUPS], content);
        }
        let mut stored = vec![ZEROS; 1 + GROUPS];
        read_available(&self.file, checksums_offset(stripe), stored.as_flattened_mut());
        if stored != wanted {
            self.write(checksums_offset(stripe), wanted.as_flattened());
        }
    }

    pub(super) fn save(&self, synced: Synced) {
        let length = synced.length.to_le_bytes();
        let commit = synced.commit.to_le_bytes();
        self.write(0, [length, commit, checksum([length, commit].as_flattened())].as_flattened());
    }

    fn write(&self, offset: u64, bytes: &[u8]) {
        if let Err(error) = self.file.write_all_at(bytes, offset) {
            tracing::debug!(file = %self.path.display(), %error, "parity was not written; the next check writes it");
        }
    }
}
