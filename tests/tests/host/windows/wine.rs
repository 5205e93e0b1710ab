//! One installation of Wine in the target folder, and a folder on its drive `C:` for each test.

use std::fs::{self, File};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Once;

use inquisitor_tests::server::ended;
use inquisitor_tests::{Ended, Need, repository, target};

pub(super) fn prefix() -> PathBuf {
    target().join("wine")
}

/// A Linux program with the settings for Wine, and none of the user's.
pub(super) fn with_wine(program: &str) -> Command {
    let mut command = Command::new(program);
    command
        .env_clear()
        .env("PATH", std::env::var_os("PATH").unwrap())
        .env("HOME", target().join("test-home"))
        .env("LC_ALL", "C.UTF-8")
        .env("WINEPREFIX", prefix())
        .env("WINEDEBUG", "-all")
        // Wine would offer to download .NET and a browser, and would add entries to the desktop's menu.
        .env("WINEDLLOVERRIDES", "mscoree,mshtml,winemenubuilder.exe=")
        .stdin(Stdio::null());
    command
}

fn boot() {
    fs::create_dir_all(prefix()).unwrap();
    let lock = File::create(prefix().join("boot.lock")).unwrap();
    lock.lock().unwrap();
    // Start Wine's services apart from any command, whose pipes they would keep open. They end after an idle minute.
    let start = |command: &mut Command| command.stdout(Stdio::null()).stderr(Stdio::null()).status().unwrap();
    let was_down = start(with_wine("wineserver").arg("--persistent=60")).success();
    if was_down {
        assert!(start(&mut with_wine("wineboot")).success(), "Wine does not start");
    }
    let library = prefix().join("drive_c/windows/system32/bcryptprimitives.dll");
    if !library.exists() {
        let source = repository().join("tests/tests/host/windows/bcryptprimitives.c");
        let built =
            ended(Command::new("x86_64-w64-mingw32-gcc").arg("-shared").arg(source).arg("-o").arg(library));
        assert_eq!(built.code, 0, "{}", built.stderr);
    }
}

static BOOT: Once = Once::new();

/// The command `inquisitor` for Windows. Until its folder is changed, it understands the paths of Linux too.
pub(super) fn windows() -> Command {
    BOOT.call_once(boot);
    let mut command = with_wine("wine");
    command.arg(Need::WindowsBinary.program());
    command
}

/// A working folder whose name has a space and an umlaut, as the names of users do.
pub(super) struct Folder(tempfile::TempDir);

impl Folder {
    pub(super) fn new() -> Self {
        BOOT.call_once(boot);
        Self(tempfile::TempDir::with_prefix_in("Jürgen M", prefix().join("drive_c")).unwrap())
    }

    /// The folder as Linux sees it.
    pub(super) fn path(&self) -> &Path {
        self.0.path()
    }

    /// The path of an entry as a manifest writes it on Windows.
    pub(super) fn on_drive(&self, name: &str) -> String {
        format!("C:/{}/{name}", self.path().file_name().unwrap().display())
    }

    pub(super) fn write(&self, name: &str, content: impl AsRef<[u8]>) {
        let path = self.path().join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, content).unwrap();
    }

    /// A command that runs in this folder. Spaces separate its arguments.
    pub(super) fn command(&self, arguments: &str) -> Command {
        let mut command = windows();
        command.current_dir(self.path()).args(arguments.split(' '));
        command
    }

    /// Runs a command, and checks its exit code.
    #[track_caller]
    pub(super) fn run(&self, arguments: &str, code: i32) -> Ended {
        let ended = ended(&mut self.command(arguments));
        assert_eq!(ended.code, code, "{arguments}\n{}{}", ended.stdout, ended.stderr);
        ended
    }
}

/// Wine stores an access list as a mode, in which the bits for others stand for "Everyone".
pub(super) fn is_private(path: &Path) -> bool {
    path.metadata().unwrap().permissions().mode() & 0o007 == 0
}
