//! Hashes and checks passwords with Argon2id, and slows down repeated guesses.

use std::time::{Duration, Instant};

use argon2::Argon2;
use argon2::password_hash::phc::PasswordHash;
use argon2::password_hash::{PasswordHasher as _, PasswordVerifier as _};
use inquisitor_resources::blocking::spawn_blocking;
use inquisitor_values::Digest;
use lru::LruCache;
use parking_lot::Mutex;
use tokio::sync::Semaphore;

use crate::error::{AppError, Result};

/// The minimum number of characters in a password.
pub const MIN_PASSWORD: usize = 12;
/// The number of wrong passwords after which each further attempt must wait.
const FREE_ATTEMPTS: u32 = 5;
/// The longest wait. It is short enough that a stranger's guesses do not keep a person out for long.
const LONGEST_WAIT: Duration = Duration::from_secs(300);
/// The number of names whose failures are remembered. Trying this many names takes longer than [`LONGEST_WAIT`].
const NAMES: usize = 100_000;
/// How long an attempt waits for the attempts of others.
const PATIENCE: Duration = Duration::from_secs(10);

/// The attempts to sign in at this member.
pub(crate) struct Passwords {
    /// Lets one hash be computed at a time, because each takes 19 MiB and a processor.
    turn: Semaphore,
    /// The number of failures in sequence and the time of the last one, by the digest of the name.
    failures: Mutex<LruCache<Digest, (u32, Instant)>>,
}

impl Default for Passwords {
    fn default() -> Self {
        Self { turn: Semaphore::new(1), failures: Mutex::new(LruCache::unbounded()) }
    }
}

impl Passwords {
    /// Returns the hash to store for a new password.
    pub(crate) async fn hash(&self, password: &str) -> Result<String> {
        if password.chars().count() < MIN_PASSWORD {
            return Err(AppError::invalid(format!(
                "the password needs at least {MIN_PASSWORD} characters; a few words are easy to remember"
            )));
        }
        let password = password.to_owned();
        self.in_turn(move || hash(&password)).await?.map_err(|error| AppError::internal(&error))
    }

    /// Returns the position of the first hash that fits the password. `name` is the name that the person has typed.
    ///
    /// # Errors
    /// If this name has had too many wrong passwords, and must wait.
    pub(crate) async fn find(
        &self,
        name: &str,
        password: &str,
        hashes: Vec<String>,
    ) -> Result<Option<usize>> {
        let name = Digest::of(name.to_lowercase());
        let is_shared = hashes.len() > 1;
        let password = password.to_owned();
        let _turn = self.wait_for_turn().await?;
        self.check_wait(&name, Instant::now())?;
        let find = move || {
            if hashes.is_empty() {
                // An unknown name must take as long as a known one.
                let _ = hash(&password);
            }
            hashes.iter().position(|hash| fits(hash, &password))
        };
        let found = spawn_blocking(find).await.map_err(|error| AppError::internal(&error))?;
        match found {
            // People of different tenants can have the same name. One of them must not end the other's wait.
            Some(_) if is_shared => {}
            Some(_) => drop(self.failures.lock().pop(&name)),
            None => self.count_failure(name, Instant::now()),
        }
        Ok(found)
    }

    fn check_wait(&self, name: &Digest, now: Instant) -> Result<()> {
        let Some((failures, last)) = self.failures.lock().get(name).copied() else { return Ok(()) };
        let Some(doublings) = failures.checked_sub(FREE_ATTEMPTS) else { return Ok(()) };
        let wait = Duration::from_secs(5 << doublings.min(10)).min(LONGEST_WAIT);
        let Some(left) = wait.checked_sub(now - last) else { return Ok(()) };
        let seconds = left.as_secs() + 1;
        Err(AppError::limit_reached(
            format!("there were too many wrong passwords; wait {seconds} seconds"),
            seconds,
        ))
    }

    fn count_failure(&self, name: Digest, now: Instant) {
        let mut failures = self.failures.lock();
        let before = failures.get(&name).map_or(0, |(count, _)| *count);
        failures.put(name, (before.saturating_add(1), now));
        if failures.len() > NAMES {
            failures.pop_lru();
        }
    }

    async fn wait_for_turn(&self) -> Result<tokio::sync::SemaphorePermit<'_>> {
        let turn = tokio::time::timeout(PATIENCE, self.turn.acquire()).await;
        turn.ok()
            .and_then(Result::ok)
            .ok_or_else(|| AppError::limit_reached("many people are signing in; try again", 5))
    }

    async fn in_turn<T: Send + 'static>(&self, work: impl FnOnce() -> T + Send + 'static) -> Result<T> {
        let _turn = self.wait_for_turn().await?;
        spawn_blocking(work).await.map_err(|error| AppError::internal(&error))
    }
}

fn hash(password: &str) -> Result<String, argon2::password_hash::Error> {
    let salt: [u8; 16] = rand::random();
    Ok(Argon2::default().hash_password_with_salt(password.as_bytes(), &salt)?.to_string())
}

fn fits(hash: &str, password: &str) -> bool {
    PasswordHash::new(hash)
        .is_ok_and(|hash| Argon2::default().verify_password(password.as_bytes(), &hash).is_ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_wait_begins_after_five_failures_and_doubles_up_to_five_minutes() {
        let passwords = Passwords::default();
        let name = Digest::of("ada");
        let now = Instant::now();
        let mut waits = Vec::new();
        for _ in 0..13 {
            passwords.count_failure(name.clone(), now);
            let may_try = |seconds: &u64| {
                passwords.check_wait(&name, now + Duration::from_millis(seconds * 1000 + 1)).is_ok()
            };
            waits.push((0..1000).find(may_try).unwrap());
        }
        assert_eq!(waits, [0, 0, 0, 0, 5, 10, 20, 40, 80, 160, 300, 300, 300]);
        assert!(passwords.check_wait(&Digest::of("bob"), now).is_ok());
    }
}
