//! The versions of the protocol that a member speaks.

/// The inclusive range of protocol versions that a member speaks. Two members use the newest version that
/// both support, so that a cluster can be upgraded one member at a time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Protocol {
    pub(crate) oldest: u16,
    pub(crate) newest: u16,
}

impl Protocol {
    /// Creates a version range. The two bounds may be given in either order.
    pub fn new(oldest: u16, newest: u16) -> Self {
        Self { oldest: oldest.min(newest), newest: newest.max(oldest) }
    }

    pub(crate) fn common(self, other: Self) -> Option<u16> {
        let newest = self.newest.min(other.newest);
        (newest >= self.oldest.max(other.oldest)).then_some(newest)
    }
}

impl std::fmt::Display for Protocol {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.oldest == self.newest {
            true => write!(formatter, "{}", self.newest),
            false => write!(formatter, "{} to {}", self.oldest, self.newest),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn members_speak_the_newest_version_that_both_know() {
        assert_eq!(Protocol::new(1, 3).common(Protocol::new(2, 5)), Some(3));
        assert_eq!(Protocol::new(2, 5).common(Protocol::new(1, 3)), Some(3));
        assert_eq!(Protocol::new(1, 1).common(Protocol::new(2, 2)), None);
    }
}
