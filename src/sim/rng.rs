//! The simulation's seeded random number generator. Its values are the same on every machine and
//! with every version of the library.

use std::time::Duration;

use rand_chacha::{
    ChaCha8Rng,
    rand_core::{Rng, SeedableRng},
};

/// A seeded random number generator.
#[derive(Debug, Clone)]
pub struct SimRng(ChaCha8Rng);

impl SimRng {
    /// Creates a generator from a seed.
    #[must_use]
    pub fn seeded(seed: u64) -> Self {
        Self(ChaCha8Rng::seed_from_u64(seed))
    }

    /// Derives an independent generator, so that one component's use of random numbers does not
    /// affect another's.
    #[must_use]
    pub fn split(&mut self) -> Self {
        Self::seeded(self.0.next_u64())
    }

    /// Returns a random `u64`.
    pub fn number(&mut self) -> u64 {
        self.0.next_u64()
    }

    /// Returns a random number below `end`, or 0 if `end` is 0.
    pub fn below(&mut self, end: u64) -> u64 {
        // Multiply and shift; the bias of less than end/2^64 does not matter here.
        let product = u128::from(self.0.next_u64()) * u128::from(end);
        u64::try_from(product >> 64).unwrap_or(0)
    }

    /// Returns a random duration in `least..most`.
    pub fn between(&mut self, least: Duration, most: Duration) -> Duration {
        let span = most.saturating_sub(least).as_micros();
        least + Duration::from_micros(self.below(u64::try_from(span).unwrap_or(u64::MAX)))
    }

    /// Returns true with a probability of `chance` per thousand.
    pub fn permille(&mut self, chance: u64) -> bool {
        self.below(1000) < chance
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fixed_seed_produces_a_known_sequence() {
        let mut rng = SimRng::seeded(7);
        let drawn: Vec<u64> = (0..4).map(|_| rng.below(1000)).collect();
        assert_eq!(drawn, [157, 167, 704, 726]);
    }

    #[test]
    fn random_values_stay_within_the_requested_range() {
        let mut rng = SimRng::seeded(1);
        let least = Duration::from_millis(5);
        let most = Duration::from_millis(9);
        assert!((0..1000).all(|_| (least..most).contains(&rng.between(least, most))));
        assert_eq!(rng.below(0), 0);
    }
}
