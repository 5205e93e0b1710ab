"""The Debian package, installed in a fresh Debian that systemd has booted. `cargo xtask test install` runs this as root."""

import json
import os
import shutil
import subprocess
from pathlib import Path

import chart
import pytest
from node import until

PACKAGE = os.environ.get("INQUISITOR_TEST_PACKAGE")
pytestmark = [pytest.mark.long, pytest.mark.skipif(not PACKAGE, reason="INQUISITOR_TEST_PACKAGE names no package")]

DEBIAN = chart.REPOSITORY / os.environ.get("CARGO_TARGET_DIR", "target") / "images/debian-with-systemd"
SCRIPT = """
id: script
instruments:
  - type: python
    parameters: { script: "def observe(step): yield 'voltage', 5.25, 'V', 0.01" }
"""


class Machine:
    def __init__(self, init):
        self.init = init

    def run(self, script, check=True):
        command = ["nsenter", "--all", "--root", "--wd", "--target", self.init, "bash", "-euo", "pipefail", "-c", script]
        environment = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root"}
        done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=600, check=False)
        assert done.returncode == 0 or not check, done.stdout + done.stderr + self.run("journalctl -n 40", check=False)
        return done.stdout.strip()

    def ask(self, command):
        connection = "--server http://127.0.0.1:8000 --key-file /etc/inquisitor/api-key --output json"
        return json.loads(self.run(f"inquisitor {command} {connection}"))

    def address(self):
        [listening] = [line for line in self.run("cat /proc/net/tcp").splitlines() if ":1F40 00000000:0000 0A" in line]
        return {"0100007F": "loopback", "00000000": "all interfaces"}[listening.split()[1].split(":")[0]]

    def keys(self):
        return self.run("cat /etc/inquisitor/*-key")


def fresh_debian(root):
    if not DEBIAN.exists():
        options = ["--variant=minbase", "--include=systemd,ca-certificates"]
        subprocess.run(["debootstrap", *options, "bookworm", root], check=True, capture_output=True)
        DEBIAN.parent.mkdir(exist_ok=True)
        shutil.move(root, DEBIAN)
    subprocess.run(["cp", "-a", DEBIAN, root], check=True)


@pytest.fixture
def control_groups():
    """Control groups for the container. They would outlive it, so they are removed afterwards."""
    mounts = [line.split() for line in Path("/proc/mounts").read_text().splitlines()]
    hierarchies = [path for _, path, kind, options, *_ in mounts if kind == "cgroup2" or "name=systemd" in options]
    groups = [Path(hierarchy) / f"inquisitor-test-{os.getpid()}" for hierarchy in hierarchies]
    for group in groups:
        group.mkdir()
    yield groups
    subprocess.run(["find", *groups, "-depth", "-type", "d", "-exec", "rmdir", "{}", "+"], check=True)


@pytest.fixture
def machine(tmp_path, control_groups):
    root = tmp_path / "root"
    fresh_debian(root)
    shutil.copy(PACKAGE, root / "inquisitor.deb")
    (root / "script.yaml").write_text(SCRIPT)
    component = (chart.REPOSITORY / "plugins/built/thermal-probe.wasm").read_bytes()
    (root / "meter.wasm").write_bytes(component.replace(b"thermal-probe", b"bench-thermal"))
    options = ["--boot", "--private-network", "--register=no", "--keep-unit", "--link-journal=no", "--console=pipe"]
    join = "".join(f"echo $$ >{group}/cgroup.procs; " for group in control_groups)
    command = ["sh", "-ec", join + 'exec "$@"', "sh", "systemd-nspawn", "--directory", root, *options]
    with (tmp_path / "console.log").open("w") as log:
        container = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=log, stderr=log)
    try:
        children = Path(f"/proc/{container.pid}/task/{container.pid}/children")

        def init():
            return [pid for pid in children.read_text().split() if Path(f"/proc/{pid}/comm").read_text() == "systemd\n"]

        machine = Machine(until("systemd", init)[0])
        until("the boot", lambda: machine.run("systemctl is-system-running", check=False) in ("running", "degraded"))
        yield machine
    finally:
        container.terminate()
        container.wait()
        shutil.rmtree(root)


def test_the_package_runs_a_host_backs_it_up_and_leaves_its_data(machine):
    assert "/etc/inquisitor/api-key" in machine.run("dpkg --install /inquisitor.deb")
    assert machine.run("systemd-analyze verify /lib/systemd/system/inquisitor* --man=no 2>&1") == ""
    assert machine.run("systemctl is-enabled inquisitor inquisitor-backup.timer").split() == ["enabled"] * 2
    assert machine.run("systemctl is-active inquisitor inquisitor-backup.timer").split() == ["active"] * 2
    assert "dialout" in machine.run("id --groups --name inquisitor").split()
    assert set(machine.run("stat --format '%a %U %G' /etc/inquisitor/*-key").splitlines()) == {"640 root inquisitor"}

    inquiry = machine.ask("submit /script.yaml --wait")
    assert "5.25" in json.dumps(inquiry)
    assert machine.run("find /var/cache/inquisitor -name '*.cwasm'") == "", "the package's plugins are compiled"
    # An uploaded plugin needs the compiler, which is a child process under the unit's restrictions.
    machine.ask("plugin push /meter.wasm")

    machine.run("touch /var/backups/inquisitor/inquisitor-2020010{1..9}T020000Z.tar; systemctl start inquisitor-backup")
    backups = machine.run("ls /var/backups/inquisitor/*").split()
    assert len(backups) == 7
    machine.run(f"inquisitor backup verify {backups[-1]}")
    log = machine.run("journalctl --unit inquisitor")
    assert "INFO" in log and "WARN" not in log and "ERROR" not in log, log

    keys = machine.keys()
    process = machine.run("systemctl show --property MainPID inquisitor")
    machine.run("dpkg --install /inquisitor.deb")
    assert machine.run("systemctl show --property MainPID inquisitor") != process, "an upgrade restarts the host"
    assert machine.address() == "loopback"
    machine.run("rm /var/lib/misc/inquisitor-address-settled; dpkg --install /inquisitor.deb")
    assert machine.address() == "all interfaces", "the host of an earlier package keeps its address"

    machine.run("dpkg --purge inquisitor")
    assert machine.run("systemctl is-active inquisitor", check=False) == "inactive"
    machine.run("dpkg --install /inquisitor.deb")
    assert machine.keys() == keys
    assert machine.ask("inquiry show script")["id"] == inquiry["id"]

    restore = (chart.REPOSITORY / "docs/operate/debian.md").read_text().split("```sh restore\n")[1].split("```")[0]
    machine.run(restore.replace("sudo ", "").replace("BACKUP.tar", Path(backups[-1]).name))
    assert machine.ask("inquiry show script")["id"] == inquiry["id"]
