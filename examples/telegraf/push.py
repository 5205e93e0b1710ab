#!/usr/bin/env python3
"""Send the memory of this machine to a host every second, as Telegraf's input `mem` would. Needs Python 3 alone.

    INQUISITOR_SERVER=http://127.0.0.1:8000 INQUISITOR_KEY=inq_… python3 push.py [SECONDS]
"""

import ctypes
import os
import socket
import subprocess
import sys
import time
import urllib.error
import urllib.request

SERVER = os.environ.get("INQUISITOR_SERVER", "http://127.0.0.1:8000")
KEY = os.environ.get("INQUISITOR_KEY", "")
URL = f"{SERVER}/api/v2/write?org=default&bucket=machine-memory&precision=ns"
KEPT = 10_000  # Points that wait while the host cannot be reached; the oldest go first.


def memory_used() -> float:
    """Percent of the memory that is in use. Windows and macOS give a whole number."""
    if sys.platform == "win32":
        status = (ctypes.c_uint32 * 16)(64)  # MEMORYSTATUSEX begins with its size in bytes, and the percentage follows.
        ctypes.windll.kernel32.GlobalMemoryStatusEx(status)
        return status[1]
    if sys.platform == "darwin":
        return 100 - int(subprocess.check_output(["sysctl", "-n", "kern.memorystatus_level"]))
    with open("/proc/meminfo", encoding="ascii") as lines:
        sizes = {name: int(rest.split()[0]) for name, rest in (line.split(":") for line in lines)}
    return 100 * (sizes["MemTotal"] - sizes["MemAvailable"]) / sizes["MemTotal"]


def send(points: list[str]) -> float:
    """Seconds to wait before the next ones: none where these were taken, or never will be."""
    request = urllib.request.Request(URL, "\n".join(points).encode(), {"Authorization": f"Token {KEY}"})
    request.add_header("Content-Type", "text/plain; charset=utf-8")
    try:
        with urllib.request.urlopen(request, timeout=10):
            points.clear()
    except urllib.error.HTTPError as error:
        print(f"{error.code}: {error.read().decode(errors='replace')}", file=sys.stderr)
        if error.code in (429, 503):
            return float(error.headers.get("Retry-After", 1))
        sys.exit(1)
    except OSError as error:
        print(f"{SERVER}: {error}", file=sys.stderr)
        return 1
    return 0


def main() -> None:
    """Read and send until the time is over."""
    end = time.monotonic() + float(sys.argv[1]) if len(sys.argv) > 1 else float("inf")
    host = socket.gethostname().replace(" ", "\\ ")
    points: list[str] = []
    later = 0.0
    while time.monotonic() < end:
        points.append(f"mem,host={host} used_percent={memory_used():.3f} {time.time_ns()}")
        del points[:-KEPT]
        if time.monotonic() >= later:
            later = time.monotonic() + send(points)
        time.sleep(1)


if __name__ == "__main__":
    main()
