//! The wording of estimates, derived quantities, exclusions, belief and statistical tests.
