//! A cache that is bounded by the bytes of its values.

use std::borrow::Borrow;
use std::hash::Hash;

use lru::LruCache;
use parking_lot::Mutex;

/// A cache in which the least recently used values make room for new ones.
pub struct SizedCache<K: Hash + Eq, V>(Mutex<Entries<K, V>>);

struct Entries<K: Hash + Eq, V> {
    /// Each value has its size in bytes.
    values: LruCache<K, (V, usize)>,
    bytes: usize,
    max_bytes: usize,
}

impl<K: Hash + Eq, V: Clone> SizedCache<K, V> {
    /// Creates an empty cache.
    pub fn new(max_bytes: usize) -> Self {
        Self(Mutex::new(Entries { values: LruCache::unbounded(), bytes: 0, max_bytes }))
    }

    /// Raises the bound to `max_bytes`, unless it is higher already.
    pub fn grow_to(&self, max_bytes: usize) {
        let mut entries = self.0.lock();
        entries.max_bytes = entries.max_bytes.max(max_bytes);
    }

    /// Returns a value, and marks it as used.
    pub fn get<Q: Hash + Eq + ?Sized>(&self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        self.0.lock().values.get(key).map(|(value, _)| value.clone())
    }

    /// Adds or replaces a value. `bytes` is the memory that the value and its key take.
    pub fn put(&self, key: K, value: V, bytes: usize) {
        let mut entries = self.0.lock();
        entries.bytes += bytes;
        if let Some((_, replaced)) = entries.values.put(key, (value, bytes)) {
            entries.bytes -= replaced;
        }
        while entries.bytes > entries.max_bytes
            && let Some((_, (_, dropped))) = entries.values.pop_lru()
        {
            entries.bytes -= dropped;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_least_recently_used_values_make_room() {
        let cache = SizedCache::new(30);
        for key in ['a', 'b', 'c', 'c'] {
            cache.put(key, (), 10);
        }
        cache.get(&'a');
        cache.put('d', (), 20);
        let kept = ['a', 'b', 'c', 'd'].map(|key| cache.get(&key).is_some());
        assert_eq!(kept, [true, false, false, true]);
    }

    #[test]
    fn the_bound_grows_and_never_shrinks() {
        let cache = SizedCache::new(10);
        cache.grow_to(20);
        cache.grow_to(5);
        cache.put('a', (), 20);
        assert!(cache.get(&'a').is_some());
    }
}
