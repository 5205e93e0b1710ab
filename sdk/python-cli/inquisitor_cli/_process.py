"""Runs the command, and never kills it, because it may have to switch a device off first."""

import codecs
import contextlib
import signal
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path
from time import monotonic
from typing import BinaryIO

# Between two waits, progress is passed on. On Windows, Python also notices Ctrl-C only then.
POLL_SECONDS = 0.05

if sys.platform == "win32":
    # Ctrl-Break is the only request to stop that Windows delivers to a single group of processes.
    CREATION_FLAGS = subprocess.CREATE_NEW_PROCESS_GROUP
    STOP_SIGNAL = signal.CTRL_BREAK_EVENT
else:
    CREATION_FLAGS = 0
    STOP_SIGNAL = signal.SIGTERM


@dataclass(frozen=True)
class Completed:
    exit_code: int
    stdout: str
    stderr: str
    timed_out: bool


class Progress:
    """Copies the command's standard error to Python's while it grows, so that an operator sees the questions."""

    def __init__(self, file: BinaryIO) -> None:
        self.text = ""
        self._file = file
        self._decoder = codecs.getincrementaldecoder("utf-8")("replace")

    def forward(self) -> None:
        new = self._decoder.decode(self._file.read())
        if new:
            self.text += new
            # A stream that is closed, or that lacks a character, must not end the run.
            with contextlib.suppress(OSError, ValueError):
                print(new, end="", file=sys.stderr, flush=True)


def execute(command: list[str], folder: Path, timeout: float | None) -> Completed:
    """Runs the command to its end. Its output goes to files in `folder`, because a full pipe would block it."""
    stdout_path = folder / "stdout"
    stderr_path = folder / "stderr"
    deadline = None if timeout is None else monotonic() + timeout
    with stdout_path.open("wb") as stdout, stderr_path.open("wb") as stderr, stderr_path.open("rb") as written:
        progress = Progress(written)
        process = subprocess.Popen(command, stdout=stdout, stderr=stderr, creationflags=CREATION_FLAGS)
        try:
            timed_out = not _wait(process, progress, deadline)
            if timed_out:
                _ask_to_stop(process)
                _wait(process, progress, None)
        except BaseException as interruption:
            shown_before = len(progress.text)
            _stop(process, progress)
            progress.forward()
            # After Ctrl-C, pytest shows the exception but not the captured output, which may say that a device is on.
            interruption.add_note(progress.text[shown_before:].strip())
            raise
    return Completed(process.returncode, stdout_path.read_text("utf-8", "replace"), progress.text, timed_out)


def _wait(process: subprocess.Popen[bytes], progress: Progress, deadline: float | None) -> bool:
    """Returns whether the process has ended before the deadline."""
    while process.returncode is None:
        if deadline is not None and monotonic() >= deadline:
            return False
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(POLL_SECONDS)
        progress.forward()
    return True


def _ask_to_stop(process: subprocess.Popen[bytes]) -> None:
    # Without a console, Windows cannot deliver the request. The run then goes on to its regular end.
    with contextlib.suppress(OSError):
        process.send_signal(STOP_SIGNAL)


def _stop(process: subprocess.Popen[bytes], progress: Progress) -> None:
    """Waits for the cleanup, however often the user presses Ctrl-C."""
    while process.returncode is None:
        with contextlib.suppress(KeyboardInterrupt):
            _ask_to_stop(process)
            _wait(process, progress, None)
