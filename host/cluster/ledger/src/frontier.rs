//! An append-only Merkle tree that keeps only the hashes along its right edge.

use crate::{Checkpoint, Hash, LedgerError, empty_root, leaf_hash, node_hash};

/// A complete subtree, with the hash over the leaves from `index · 2^level` to `(index + 1) · 2^level − 1`. A
/// complete subtree never changes, so its hash can be stored permanently.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Node {
    /// The height above the leaves. A leaf has level 0.
    pub level: u8,
    /// Position among the subtrees of this height, from 0.
    pub index: u64,
    /// The hash.
    pub hash: Hash,
}

/// The part of the tree that is needed to append leaves. It holds the hash of each complete subtree, largest
/// first. There is one such subtree for each 1 bit of the size, so there are at most 64 hashes.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Frontier {
    size: u64,
    peaks: Vec<Hash>,
}

impl Frontier {
    /// The tree without leaves.
    pub fn new() -> Self {
        Self::default()
    }

    /// Rebuilds a tree from its stored [`Frontier::size`] and [`Frontier::peaks`].
    ///
    /// # Errors
    /// Fails if the number of hashes is not the number of 1 bits in the size.
    pub fn from_parts(size: u64, peaks: Vec<Hash>) -> Result<Self, LedgerError> {
        let expected = size.count_ones() as usize;
        if peaks.len() != expected {
            return Err(LedgerError::BadFrontier { size, expected, found: peaks.len() });
        }
        Ok(Self { size, peaks })
    }

    /// Number of leaves.
    pub fn size(&self) -> u64 {
        self.size
    }

    /// Hashes of the complete subtrees, largest first.
    pub fn peaks(&self) -> &[Hash] {
        &self.peaks
    }

    /// Adds an entry's bytes as the next leaf. Returns the subtrees that the leaf completes, smallest first.
    /// The result always includes the leaf itself, and has two nodes on average. Store these nodes if you
    /// want to serve proofs.
    pub fn append(&mut self, entry: &[u8]) -> Vec<Node> {
        self.append_leaf(leaf_hash(entry))
    }

    /// Adds a leaf by its hash; see [`Frontier::append`].
    pub fn append_leaf(&mut self, leaf: Hash) -> Vec<Node> {
        let mut hash = leaf;
        let mut index = self.size;
        let mut completed = vec![Node { level: 0, index, hash }];
        // Each trailing 1 bit of the old size stands for a complete subtree. That subtree has the same height
        // as the subtree that the new leaf has just completed, so the two are joined.
        let joins = self.size.trailing_ones();
        for level in 1..=joins {
            let Some(left) = self.peaks.pop() else { break };
            hash = node_hash(&left, &hash);
            index >>= 1;
            completed.push(Node { level: level as u8, index, hash });
        }
        self.peaks.push(hash);
        self.size += 1;
        completed
    }

    /// Computes the root hash by combining the hashes of the complete subtrees, starting with the smallest.
    /// This follows RFC 6962, section 2.1, where a tree of n leaves splits at the largest power of two below
    /// n.
    pub fn root(&self) -> Hash {
        let mut peaks = self.peaks.iter().rev();
        match peaks.next() {
            None => empty_root(),
            Some(smallest) => peaks.fold(*smallest, |right, left| node_hash(left, &right)),
        }
    }

    /// Size and root.
    pub fn checkpoint(&self) -> Checkpoint {
        Checkpoint { size: self.size, root: self.root() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_append_hands_out_each_completed_subtree_once() {
        let mut tree = Frontier::new();
        let mut seen = std::collections::BTreeSet::new();
        for leaf in 0..1000_u64 {
            for node in tree.append(&leaf.to_be_bytes()) {
                assert!(seen.insert((node.level, node.index)));
                assert_eq!((node.index + 1) << node.level, leaf + 1);
            }
        }
        for level in 0..10_u8 {
            assert_eq!(seen.iter().filter(|(l, _)| *l == level).count(), 1000 >> level);
        }
        assert_eq!(tree.peaks().len(), 6);
    }

    #[test]
    fn parts_that_do_not_belong_together_are_refused() {
        let mut tree = Frontier::new();
        for leaf in 0..5_u8 {
            tree.append(&[leaf]);
        }
        let again = Frontier::from_parts(tree.size(), tree.peaks().to_vec()).unwrap();
        assert_eq!(again, tree);
        assert_eq!(
            Frontier::from_parts(5, vec![empty_root()]).unwrap_err(),
            LedgerError::BadFrontier { size: 5, expected: 2, found: 1 }
        );
    }
}
