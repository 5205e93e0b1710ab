//! Limits on the number of host resources that a session may hold at once.

/// The maximum number of host resources (streams, sockets, files, pollables, readers) that a session may hold
/// at once. Typical programs use a few dozen. Each resource uses host memory and possibly a file descriptor.
pub(crate) const MAX_RESOURCES: usize = 128;

/// Sockets that a session may hold at once. Each is a file descriptor of the host.
pub(crate) const MAX_SOCKETS: usize = 32;
/// The socket limit for a session that is not allowed to connect to any address. Such a session can still
/// create sockets, so that the host can report the address to which the guest tried to connect.
pub(crate) const FEW_SOCKETS: usize = 2;
