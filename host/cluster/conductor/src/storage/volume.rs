//! Free space on the data directory's volume.
//!
//! A member stops when its log cannot be written, so part of the volume is held in reserve. Once the free
//! space is less than the reserve, no new work is accepted. Work that was already accepted may use the first
//! half of the reserve. The third quarter is only for the readings of watches. The last quarter is for the operations
//! that free space, such as ending and removing inquiries.

use std::path::Path;

use serde::Serialize;

use crate::error::{ConductorError, Result};

/// The reserve is the volume's size divided by this number.
const KEPT_PART: u64 = 5;
/// The largest reserve, however large the volume is.
const KEPT_AT_MOST: u64 = 512 << 20;
/// People are warned at this much free space, or at three tenths of the volume if that is less.
const WARNED_AT_MOST: u64 = 2 << 30;

/// How much of the reserve a change may use.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SpaceNeed {
    /// None of it.
    NewWork,
    /// The part for the readings of watches.
    Readings,
    /// All of it.
    Any,
}

/// The size and free space of the volume that holds a folder.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize)]
pub struct Volume {
    /// Bytes that this process may still write.
    pub free: u64,
    /// The total size of the volume in bytes.
    pub size: u64,
}

impl Volume {
    /// Asks the operating system for the size and free space of the volume that holds `path`.
    ///
    /// # Errors
    /// When there is no such folder or file.
    pub fn of(path: &Path) -> Result<Self> {
        let space = inquisitor_os::disk::space_at(path)
            .map_err(ConductorError::io("see how much room there is for", path))?;
        Ok(Self { free: space.free, size: space.size })
    }

    fn kept(self) -> u64 {
        (self.size / KEPT_PART).min(KEPT_AT_MOST)
    }

    /// Returns whether work that was already accepted may write this many more bytes. Such work may use half
    /// of the reserved space.
    pub fn has_room_for_accepted(self, bytes: u64) -> bool {
        self.free >= (self.kept() / 2).saturating_add(bytes)
    }

    /// Returns whether the readings of watches may take this many more bytes.
    pub fn has_room_for_watches(self, bytes: u64) -> bool {
        self.free >= (self.kept() / 4).saturating_add(bytes)
    }

    /// Returns whether the free space has come so near to the reserve that people should make room.
    pub fn is_low(self) -> bool {
        self.free < (self.size / 10 * 3).min(WARNED_AT_MOST)
    }

    /// Returns the reason why a change is refused, or `None` if there is enough free space for it.
    pub(crate) fn refusal(self, need: SpaceNeed) -> Option<String> {
        match need {
            SpaceNeed::NewWork => self.obstacle(),
            SpaceNeed::Readings if !self.has_room_for_watches(0) => self.obstacle(),
            SpaceNeed::Readings | SpaceNeed::Any => None,
        }
    }

    /// Returns the reason why no new work is accepted, or `None` while there is enough free space.
    pub(crate) fn obstacle(self) -> Option<String> {
        let kept = self.kept();
        (self.free < kept).then(|| {
            format!(
                "the data directory's volume has {} of {} MiB left, and the last {} MiB are for what was accepted before; enlarge it \
                 or make room",
                self.free >> 20,
                self.size >> 20,
                kept >> 20
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_part_of_a_volume_is_for_what_was_accepted_before() {
        let obstacle = |free: u64, size: u64| Volume { free: free << 20, size: size << 20 }.obstacle();
        assert_eq!((obstacle(200, 1000), obstacle(512, 1 << 20), obstacle(0, 0)), (None, None, None));
        assert!(obstacle(511, 1 << 20).is_some());
        assert_eq!(
            obstacle(199, 1000).unwrap(),
            "the data directory's volume has 199 of 1000 MiB left, and the last 200 MiB are for what was accepted before; enlarge it \
             or make room"
        );
    }

    #[test]
    fn half_of_that_is_for_what_makes_room() {
        let has_room = |free: u64, bytes| Volume { free, size: 1000 }.has_room_for_accepted(bytes);
        assert!(has_room(199, 99) && !has_room(199, 100) && !has_room(99, 0));
    }

    #[test]
    fn the_volume_of_a_folder_is_found() {
        let volume = Volume::of(&std::env::temp_dir()).unwrap();
        assert!(volume.size > 0 && volume.free <= volume.size);
    }
}
