//! The conventions by which the Windows API reports errors.

use std::io;

/// Checks the result of a function that returns zero when it fails.
pub(crate) fn check(succeeded: i32) -> io::Result<()> {
    if succeeded == 0 { Err(io::Error::last_os_error()) } else { Ok(()) }
}

/// Checks the result of a function that returns an error code.
pub(crate) fn check_code(code: u32) -> io::Result<()> {
    if code == 0 { Ok(()) } else { Err(io::Error::from_raw_os_error(code.cast_signed())) }
}

/// Returns the error's code in the type of the API's constants.
pub(crate) fn error_code(error: &io::Error) -> Option<u32> {
    error.raw_os_error().map(i32::cast_unsigned)
}
