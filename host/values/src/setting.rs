//! A parameter with a value that a user could write.
