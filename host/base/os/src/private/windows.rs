//! Privacy by access control lists.

#![allow(unsafe_code)]

use std::ffi::{CStr, CString, c_void};
use std::fs::File;
use std::io::{self, ErrorKind};
use std::os::windows::ffi::OsStrExt as _;
use std::os::windows::io::{AsRawHandle as _, FromRawHandle as _, OwnedHandle};
use std::path::Path;
use std::ptr::null_mut;

use windows_sys::Win32::Foundation::{GENERIC_READ, GENERIC_WRITE, INVALID_HANDLE_VALUE, LocalFree};
use windows_sys::Win32::Security::Authorization::{
    ConvertSidToStringSidA, ConvertStringSecurityDescriptorToSecurityDescriptorA, GetNamedSecurityInfoW,
    SDDL_REVISION_1, SE_FILE_OBJECT,
};
use windows_sys::Win32::Security::{
    ACCESS_ALLOWED_ACE, ACE_HEADER, ACL, DACL_SECURITY_INFORMATION, GetAce, GetTokenInformation,
    OWNER_SECURITY_INFORMATION, PSID, SECURITY_ATTRIBUTES, SetFileSecurityW, TOKEN_QUERY, TOKEN_USER,
    TokenUser,
};
use windows_sys::Win32::Storage::FileSystem::{
    CREATE_NEW, CreateDirectoryW, CreateFileW, FILE_ATTRIBUTE_NORMAL, FILE_SHARE_DELETE, FILE_SHARE_READ,
    FILE_SHARE_WRITE,
};
use windows_sys::Win32::System::Threading::{GetCurrentProcess, OpenProcessToken};

use crate::win32::{check, check_code};

/// The security identifiers (SIDs) of the system and of the administrators, and the two placeholders for a file's owner.
const TRUSTED: [&str; 4] = ["S-1-5-18", "S-1-5-32-544", "S-1-3-0", "S-1-3-4"];

/// The types of the entries that allow and deny access.
const ALLOWING_ENTRY: u8 = 0;
const DENYING_ENTRY: u8 = 1;

pub(super) fn create_folder(path: &Path) -> io::Result<()> {
    if path.as_os_str().is_empty() || path.is_dir() {
        return Ok(());
    }
    if let Some(parent) = path.parent() {
        create_folder(parent)?;
    }
    let descriptor = private_descriptor()?;
    // SAFETY: the path ends with a NUL, and the descriptor outlives the call.
    match check(unsafe { CreateDirectoryW(wide(path)?.as_ptr(), &attributes(&descriptor)) }) {
        // Another process has created the folder meanwhile.
        Err(_) if path.is_dir() => Ok(()),
        created => created,
    }
}

pub(super) fn create_file(path: &Path) -> io::Result<File> {
    let path = wide(path)?;
    let descriptor = private_descriptor()?;
    // SAFETY: the path ends with a NUL, and the descriptor outlives the call.
    let handle = unsafe {
        CreateFileW(
            path.as_ptr(),
            GENERIC_READ | GENERIC_WRITE,
            FILE_SHARE_READ | FILE_SHARE_WRITE | FILE_SHARE_DELETE,
            &attributes(&descriptor),
            CREATE_NEW,
            FILE_ATTRIBUTE_NORMAL,
            null_mut(),
        )
    };
    if handle == INVALID_HANDLE_VALUE {
        return Err(io::Error::last_os_error());
    }
    // SAFETY: the handle is open, and nothing else owns it.
    Ok(unsafe { File::from_raw_handle(handle) })
}

pub(super) fn close_folder(path: &Path) -> io::Result<()> {
    let path = wide(path)?;
    let descriptor = private_descriptor()?;
    // SAFETY: the path ends with a NUL, and the descriptor outlives the call.
    check(unsafe { SetFileSecurityW(path.as_ptr(), DACL_SECURITY_INFORMATION, descriptor.0) })
}

pub(super) fn is_own(path: &Path) -> io::Result<bool> {
    let security = Security::read(path)?;
    // A file system without access lists has no owners. The files of an elevated process belong to the administrators.
    // SAFETY: the owner lies in the descriptor, which `security` keeps.
    Ok(!security.owner.is_null() && is_trusted(&unsafe { sid_text(security.owner) }?)?)
}

pub(super) fn is_open_to_others(path: &Path) -> io::Result<bool> {
    let security = Security::read(path)?;
    // Without a list, everybody has access.
    if security.list.is_null() {
        return Ok(true);
    }
    // SAFETY: the list lies in the descriptor, which `security` keeps. Each entry begins with a header, whose type
    // tells the layout of the rest.
    unsafe {
        for index in 0..(*security.list).AceCount {
            let mut entry = null_mut();
            check(GetAce(security.list, index.into(), &mut entry))?;
            let admits_others = match (*entry.cast::<ACE_HEADER>()).AceType {
                ALLOWING_ENTRY => {
                    let sid = &raw mut (*entry.cast::<ACCESS_ALLOWED_ACE>()).SidStart;
                    !is_trusted(&sid_text(sid.cast())?)?
                }
                DENYING_ENTRY => false,
                // An entry with a condition may admit anybody.
                _ => true,
            };
            if admits_others {
                return Ok(true);
            }
        }
    }
    Ok(false)
}

pub(super) fn command_to_close(file: &Path) -> String {
    let user = crate::user::name().unwrap_or_else(|| "USER".to_owned());
    format!("icacls \"{}\" /inheritance:r /grant:r \"{user}:F\"", file.display())
}

pub(super) fn check_roots_alone(_file: &Path) -> Result<(), &'static str> {
    Err("on Windows, the host does not check who may write to it")
}

/// Memory that the system has allocated for this process.
struct Allocation(*mut c_void);

impl Drop for Allocation {
    fn drop(&mut self) {
        // SAFETY: the pointer is null, or comes from a function whose result must be freed in this way.
        unsafe { LocalFree(self.0) };
    }
}

/// The owner and the access list of a file. Each is null or points into the descriptor.
struct Security {
    owner: PSID,
    list: *mut ACL,
    descriptor: Allocation,
}

impl Security {
    fn read(path: &Path) -> io::Result<Self> {
        let path = wide(path)?;
        let mut found = Self { owner: null_mut(), list: null_mut(), descriptor: Allocation(null_mut()) };
        // SAFETY: the path ends with a NUL, and the parts that are not asked for may be null.
        check_code(unsafe {
            GetNamedSecurityInfoW(
                path.as_ptr(),
                SE_FILE_OBJECT,
                OWNER_SECURITY_INFORMATION | DACL_SECURITY_INFORMATION,
                &mut found.owner,
                null_mut(),
                &mut found.list,
                null_mut(),
                &mut found.descriptor.0,
            )
        })?;
        Ok(found)
    }
}

/// Returns a security descriptor that admits only this user and the system.
fn private_descriptor() -> io::Result<Allocation> {
    let user = user_sid()?;
    // `P` inherits nothing from the parent, `OICI` passes an entry on to a folder's content, and `FA` is full access.
    let text = CString::new(format!("O:{user}D:P(A;OICI;FA;;;{user})(A;OICI;FA;;;SY)"))?;
    let mut descriptor = Allocation(null_mut());
    // SAFETY: the text ends with a NUL, and the size may be null.
    check(unsafe {
        ConvertStringSecurityDescriptorToSecurityDescriptorA(
            text.as_ptr().cast(),
            SDDL_REVISION_1,
            &mut descriptor.0,
            null_mut(),
        )
    })?;
    Ok(descriptor)
}

fn attributes(descriptor: &Allocation) -> SECURITY_ATTRIBUTES {
    SECURITY_ATTRIBUTES {
        nLength: size_of::<SECURITY_ATTRIBUTES>() as u32,
        lpSecurityDescriptor: descriptor.0,
        bInheritHandle: 0,
    }
}

fn is_trusted(sid: &str) -> io::Result<bool> {
    Ok(TRUSTED.contains(&sid) || sid == user_sid()?)
}

/// Returns the security identifier of this process's user.
fn user_sid() -> io::Result<String> {
    // The answer is a `TOKEN_USER`, followed by an identifier of at most 68 bytes. Words align it.
    let mut answer = [0_u64; 16];
    let mut length = size_of_val(&answer) as u32;
    let answer = answer.as_mut_ptr();
    let mut token = null_mut();
    // SAFETY: nothing else owns the new token. The buffer has `length` bytes, and is read only after it was filled.
    unsafe {
        check(OpenProcessToken(GetCurrentProcess(), TOKEN_QUERY, &mut token))?;
        let token = OwnedHandle::from_raw_handle(token);
        check(GetTokenInformation(token.as_raw_handle(), TokenUser, answer.cast(), length, &mut length))?;
        sid_text((*answer.cast::<TOKEN_USER>()).User.Sid)
    }
}

/// # Safety
/// `sid` must point to a security identifier.
unsafe fn sid_text(sid: PSID) -> io::Result<String> {
    let mut text = null_mut();
    // SAFETY: the caller vouches for `sid`, and the text ends with a NUL.
    unsafe {
        check(ConvertSidToStringSidA(sid, &mut text))?;
        let text = Allocation(text.cast());
        Ok(CStr::from_ptr(text.0.cast()).to_string_lossy().into_owned())
    }
}

/// Converts a path to UTF-16 that ends with a NUL.
fn wide(path: &Path) -> io::Result<Vec<u16>> {
    let mut units: Vec<u16> = path.as_os_str().encode_wide().collect();
    if units.contains(&0) {
        return Err(ErrorKind::InvalidFilename.into());
    }
    units.push(0);
    Ok(units)
}
