"""The controller between a real API server and a real host, with the chart's definitions and roles. It needs no node."""

import json
import os
import secrets
import shutil
import socket
import subprocess
import urllib.request
from contextlib import ExitStack, contextmanager

import chart
import pytest
from node import until

pytestmark = pytest.mark.long

BINARY = chart.REPOSITORY / os.environ.get("CARGO_TARGET_DIR", "target") / "debug/inquisitor"
KEY = secrets.token_hex(32)
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))
NAMESPACES = {"north": "lab", "south": "lab", "east": "lab"}


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


class World:
    def __init__(self, folder, programs):
        self.folder, self.programs = folder, programs
        self.api, self.host = f"https://127.0.0.1:{free_port()}", f"http://127.0.0.1:{free_port()}"
        self.environment = os.environ | {"API_KEY": KEY, "INQUISITOR_KEY": KEY, "INQUISITOR_SERVER": self.host}

    def start(self, name, *command):
        with (self.folder / f"{name}.log").open("a") as log:
            process = subprocess.Popen(command, cwd=self.folder, env=self.environment, stdout=log, stderr=log)
        self.programs.callback(process.wait)
        self.programs.callback(process.kill)
        return process

    def run(self, *command, given=None, check=True):
        done = subprocess.run(
            command, cwd=self.folder, env=self.environment, input=given, capture_output=True, text=True, check=False
        )
        assert done.returncode == 0 or not check, done.stderr
        return done.stdout

    def kubectl(self, *arguments, **options):
        connection = ["--server", self.api, "--token", KEY, "--certificate-authority", "tls/apiserver.crt"]
        return self.run("kubectl", *connection, *arguments, **options)

    def start_kubernetes(self):
        etcd, peer = (f"http://127.0.0.1:{free_port()}" for _ in range(2))
        self.start("etcd", "etcd", "--listen-client-urls", etcd, "--advertise-client-urls", etcd, "--listen-peer-urls", peer)
        self.run("openssl", "genrsa", "-out", "accounts.key", "2048")
        (self.folder / "tokens.csv").write_text(f"{KEY},admin,admin,system:masters\n")
        options = f"""--etcd-servers={etcd} --bind-address=127.0.0.1 --advertise-address=127.0.0.1 --cert-dir=tls
            --secure-port={self.api.rsplit(":")[-1]} --endpoint-reconciler-type=none --authorization-mode=RBAC
            --token-auth-file=tokens.csv --service-account-issuer=tests --service-account-key-file=accounts.key
            --service-account-signing-key-file=accounts.key --service-cluster-ip-range=192.0.2.0/24"""
        self.start("api", "kube-apiserver", *options.split())
        until("the API server", lambda: self.kubectl("get", "--raw", "/readyz", check=False) == "ok")
        settings = {
            "current-context": "it",
            "contexts": [{"name": "it", "context": {"cluster": "it", "user": "it"}}],
            "clusters": [{"name": "it", "cluster": {"server": self.api, "certificate-authority": "tls/apiserver.crt"}}],
            "users": [{"name": "it", "user": {"token": KEY}}],
        }
        (self.folder / "kubeconfig").write_text(json.dumps(settings))
        options = "--kubeconfig=kubeconfig --leader-elect=false --secure-port=0 --controllers=namespace,clusterrole-aggregation"
        self.start("manager", "kube-controller-manager", *options.split())

    def install(self):
        for namespace in [chart.NAMESPACE, *NAMESPACES]:
            self.kubectl("create", "namespace", namespace)
        objects = chart.render({"controller": {"enabled": True, "namespaces": NAMESPACES}})
        self.kubectl("apply", "-f", "-", given=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))
        self.kubectl("wait", "--for=condition=Established", "crd", "--all")
        [pod] = [one["spec"]["template"]["spec"] for one in objects if one["kind"] == "Deployment"]
        self.arguments = pod["containers"][0]["args"]
        (self.folder / "token").write_text(self.kubectl("create", "token", pod["serviceAccountName"], "-n", chart.NAMESPACE))
        shutil.copy(self.folder / "tls/apiserver.crt", self.folder / "ca.crt")

    def serve(self, data: str) -> None:
        self.serving = self.start("host", BINARY, "serve", "--data-dir", data, "--http-listen", self.host.removeprefix("http://"))
        self.run(BINARY, "tenant", "list", "--retry-for", "5m")

    def restore(self, backup: str) -> None:
        self.serving.kill()
        self.serving.wait()
        self.run(BINARY, "backup", "restore", backup, "--data-dir", "restored", "--resume")
        self.serve("restored")

    def warns(self, words: str) -> None:
        until(words, lambda: words in (self.folder / "controller.log").read_text())

    def start_host(self):
        self.serve("data")
        self.run(BINARY, "tenant", "create", "lab", "--require-reasons", "true", "--allow-http", "127.0.0.1:*")
        self.key = self.run(BINARY, "key", "create", "controller", "--role", "operator", "--all-tenants").strip()

    @contextmanager
    def controller(self, key=None):
        """Runs the controller, and kills it afterwards."""
        options = ["--kubernetes-url", self.api, "--service-account", ".", "--interval", "100ms", "--key", key or self.key]
        process = self.start("controller", BINARY, "controller", *self.arguments, *options)
        yield
        process.kill()
        process.wait()

    def apply(self, name, spec, namespace="north", kind="InquiryManifest"):
        metadata = {"name": name, "namespace": namespace}
        resource = {"apiVersion": "apparatus.wadelabs.io/v1", "kind": kind, "metadata": metadata, "spec": spec}
        self.kubectl("apply", "-f", "-", given=json.dumps(resource))

    def reaches(self, name, reason, namespace="north", kind="InquiryManifest"):
        """Waits until the present generation has this reason, and returns the condition's message."""

        def look():
            found = json.loads(self.kubectl("get", kind, name, "-n", namespace, "-o", "json"))
            wanted = {"type": "Ready", "reason": reason, "observedGeneration": found["metadata"]["generation"]}
            return [one["message"] for one in found["status"].get("conditions", []) if wanted.items() <= one.items()]

        return until(f"{name} to be {reason}", look)[0]

    def status(self, name):
        return json.loads(self.kubectl("get", "inquiry", name, "-n", "north", "-o", "json"))["status"]

    def get(self, path):
        with DIRECT.open(urllib.request.Request(self.host + path, headers={"authorization": f"Bearer {KEY}"})) as answer:
            return json.load(answer)

    def inquiries(self, name):
        return [one["status"] for one in self.get(f"/v1/inquiries?tenant=lab&manifest={name}")["items"]]

    def forget_status(self, name):
        """Leaves the resource as if the controller had died just after its submission."""
        patch = json.dumps({"status": {"inquiry": None, "conditions": None}})
        self.kubectl("patch", "inquiry", name, "-n", "north", "--subresource=status", "--type=merge", "-p", patch)


@pytest.fixture(scope="module")
def world(tmp_path_factory):
    with ExitStack() as programs:
        world = World(tmp_path_factory.mktemp("controller"), programs)
        world.start_host()
        world.start_kubernetes()
        world.install()
        yield world


def room(highest, **parameters):
    probe = {"id": "probe", "type": "thermal", "parameters": {"baseline": 20, "noise": 0, "accuracy": 0.1} | parameters}
    return {"instruments": [probe], "requirements": [{"quantity": "temperature", "unit": "Cel", "max": highest}]}


def watch(highest, **parameters):
    spec = room(highest, **parameters) | {"alarms": {}}
    spec["instruments"][0]["probeInterval"] = "200ms"
    return spec


def test_a_watch_is_applied_edited_broken_mended_and_deleted(world):
    with world.controller():
        world.apply("room", watch(25))
        world.reaches("room", "Running")
    world.forget_status("room")
    world.apply("room", watch(15))
    with world.controller():
        row = ["room", "Running", "alarm", "1"]
        until("the alarm", lambda: world.kubectl("get", "inquiry", "room", "-n", "north", "--no-headers").split()[:4] == row)
        assert world.get("/v1/inquiries/room")["predecessor"]["changes"] == ["requirements.temperature.max: 25 → 15"]

        world.apply("room", watch(15, baselin=1))
        assert world.reaches("room", "Invalid").startswith("spec.instruments[0].parameters.baselin: ")
        until("the event", lambda: "baselin" in world.kubectl("get", "events", "-n", "north", "--field-selector=type=Warning"))
        assert world.inquiries("room").count("running") == 1, "the last sound generation goes on"
    world.apply("room", watch(15))
    with world.controller():
        world.reaches("room", "Running")
        assert len(world.inquiries("room")) == 2, "the mended generation is the one that runs"

        world.run(BINARY, "inquiry", "cancel", "room", "--reason", "By mistake")
        until("the new start", lambda: world.inquiries("room") == ["running", "concluded", "concluded"])
    world.kubectl("delete", "inquiry", "room", "-n", "north", "--wait=false")
    with world.controller():
        world.kubectl("wait", "--for=delete", "inquiry/room", "-n", "north", "--timeout=120s")
    assert world.inquiries("room") == ["concluded"] * 3


def test_a_one_time_inquiry_runs_once_for_each_generation(world):
    with world.controller():
        world.apply("gate", room(25))
        world.kubectl("wait", "--for=condition=Verified", "inquiry/gate", "-n", "north", "--timeout=120s")
    world.forget_status("gate")
    world.kubectl("label", "inquiry", "gate", "-n", "north", "site=a")
    with world.controller():
        world.reaches("gate", "Concluded")
        assert world.inquiries("gate") == ["concluded"]
    world.run(BINARY, "inquiry", "rm", world.get("/v1/inquiries/gate")["id"])
    with world.controller():
        world.apply("other", room(25))
        world.reaches("other", "Concluded")
        assert world.inquiries("gate") == [], "a removed inquiry does not run again"

        world.apply("gate", room(15))
        world.kubectl("wait", "--for=condition=Verified=false", "inquiry/gate", "-n", "north", "--timeout=120s")
        assert world.inquiries("gate") == ["concluded"]


def test_a_resource_takes_neither_another_tenant_nor_a_name_that_is_in_use(world):
    with world.controller():
        world.apply("stray", watch(25) | {"tenant": "default"})
        assert world.reaches("stray", "Invalid").startswith("spec.tenant: ")
        world.apply("twin", watch(25), "south")
        world.reaches("twin", "Running", "south")
        world.apply("twin", watch(30))
        assert "south/twin" in world.reaches("twin", "Duplicate")
    assert (world.inquiries("stray"), world.inquiries("twin")) == ([], ["running"])


def test_only_a_resource_of_the_same_namespace_and_name_adopts_a_running_watch(world):
    with world.controller():
        world.apply("restored", watch(25))
        world.reaches("restored", "Running")
    first = world.status("restored")["inquiry"]["id"]
    # The old cluster is lost, so no finalizer runs.
    patch = json.dumps({"metadata": {"finalizers": None}})
    world.kubectl("patch", "inquiry", "restored", "-n", "north", "--type=merge", "-p", patch)
    world.kubectl("delete", "inquiry", "restored", "-n", "north")
    with world.controller():
        world.warns("north/restored is missing, and its inquiry goes on")
        world.apply("restored", watch(25), "south")
        assert first in world.reaches("restored", "Duplicate", "south")
        world.apply("restored", watch(25))
        assert first in world.reaches("restored", "Running")
    assert world.inquiries("restored") == ["running"]


def test_a_watch_that_an_earlier_release_tagged_with_a_uid_is_adopted_by_its_text(world: World) -> None:
    spec = watch(25) | {"tenant": "lab", "metadata": {"tags": ["kubernetes:lost-uid"]}}
    released = {"apiVersion": "apparatus.wadelabs.io/v1", "kind": "InquiryManifest", "metadata": {"name": "old"}, "spec": spec}
    world.run(BINARY, "submit", "-", given=json.dumps(released, sort_keys=True, separators=(",", ":")))
    first = world.get("/v1/inquiries/old")["id"]
    with world.controller():
        world.apply("old", watch(30), "south")
        assert first in world.reaches("old", "Duplicate", "south")
        world.apply("old", watch(25))
        world.reaches("old", "Running")
    assert first in world.get("/v1/inquiries/old")["predecessor"].values()


def test_a_refusal_ends_nothing_and_a_deleted_namespace_ends_its_watches(world: World) -> None:
    binding = ["clusterrolebinding", f"{chart.NAMESPACE}:inquisitor-controller"]
    subjects = json.loads(world.kubectl("get", *binding, "-o", "json"))["subjects"]
    with world.controller():
        world.apply("depot", watch(25), "east")
        world.reaches("depot", "Running", "east")
        world.kubectl("patch", *binding, "-p", json.dumps({"subjects": []}))
        world.warns("east/inquirymanifests: 403")
        world.kubectl("patch", *binding, "-p", json.dumps({"subjects": subjects}))
        assert world.inquiries("depot") == ["running"]
        assert not world.get("/v1/inquiries/depot")["cancel_requested"]

        world.kubectl("delete", "namespace", "east", "--timeout=300s")
    assert world.inquiries("depot") == ["concluded"]


def test_the_administrator_of_a_namespace_manages_its_resources_but_not_their_status(world: World) -> None:
    def may(*request: str) -> bool:
        return world.kubectl("auth", "can-i", "--as=ada", *request, check=False).strip() == "yes"

    world.kubectl("create", "rolebinding", "ada", "--clusterrole=admin", "--user=ada", "-n", "north")
    until("the role", lambda: may("create", "inquirymanifests", "-n", "north"))
    assert may("create", "instrumentplugins", "-n", "north")
    assert not may("create", "inquirymanifests", "-n", "south")
    assert not may("patch", "inquirymanifests", "--subresource=status", "-n", "north")


def test_a_status_shows_nothing_that_no_longer_holds(world):
    def claims(name):
        status = world.status(name)
        true = [one["type"] for one in status["conditions"] if one["status"] == "True"]
        return true, status.get("verdict"), status["inquiry"].get("state"), status.get("openAlarms")

    with world.controller():
        world.apply("once", room(25))
        world.apply("always", watch(25))
        until("the verdict", lambda: claims("once") == (["Ready", "Verified"], "VERIFIED", None, 0))
        until("the state", lambda: claims("always") == (["Ready"], None, "ok", 0))
    with world.controller(key="0" * 64):
        world.reaches("always", "HostUnavailable")
        assert claims("always") == ([], None, None, None)
        world.apply("once", room(15) | {"inputs": {"serial": {"type": "string"}}})
        world.reaches("once", "HostUnavailable")
        assert claims("once") == ([], None, None, None)
    with world.controller():
        assert "spec.inputs.serial: " in world.reaches("once", "Invalid")
        assert claims("once") == ([], None, None, 0)

        world.reaches("always", "Running")
        by_hand = json.dumps(watch(30) | {"id": "always", "tenant": "lab"})
        world.run(BINARY, "submit", "-", "--replace", "--reason", "By hand", given=by_hand)
        assert "inquisitor inquiry cancel" in world.reaches("always", "Duplicate")
        assert claims("always") == ([], None, None, 0), "the verdict of a displaced watch passes no pipeline"


@pytest.mark.skipif(not shutil.which("docker-registry"), reason="docker-registry is not installed")
def test_a_plugin_is_installed_once_its_registry_has_it_reverted_and_installed_again_after_a_restore(world):
    world.run(BINARY, "backup", "create", "before.tar")
    registry = f"127.0.0.1:{free_port()}"
    reference = f"oci://{registry}/meter:1"
    (world.folder / "registry.yaml").write_text(f"version: 0.1\nstorage: {{ inmemory: {{}} }}\nhttp: {{ addr: '{registry}' }}")
    component = (chart.REPOSITORY / "plugins/built/thermal-probe.wasm").read_bytes()
    (world.folder / "meter.wasm").write_bytes(component.replace(b"thermal-probe", b"bench-thermal"))
    with world.controller():
        world.apply("meter", {"reference": reference}, kind="InstrumentPlugin")
        assert registry in world.reaches("meter", "NotInstalled", kind="InstrumentPlugin")
        world.start("registry", "docker-registry", "serve", "registry.yaml")
        until("the upload", lambda: world.run(BINARY, "plugin", "publish", "meter.wasm", reference, check=False))
        world.reaches("meter", "Installed", kind="InstrumentPlugin")
    assert "bench-thermal@0.1.0" in world.kubectl("get", "instrumentplugins", "-n", "north")
    assert [one["tenant"] for one in world.get("/v1/plugins?name=bench-thermal")["items"]] == ["lab"]

    newer = f"oci://{registry}/meter:2"
    (world.folder / "newer.wasm").write_bytes((world.folder / "meter.wasm").read_bytes().replace(b"0.1.0", b"0.1.1"))
    world.run(BINARY, "plugin", "publish", "newer.wasm", newer)

    def change(to, version):
        world.apply("meter", {"reference": to}, kind="InstrumentPlugin")
        until(version, lambda: f"bench-thermal@{version}" in world.kubectl("get", "instrumentplugins", "-n", "north"))

    with world.controller():
        change(newer, "0.1.1")
        world.apply("bench", {"instruments": [{"id": "a", "type": "bench-thermal", "probeInterval": "1s"}]})
        world.reaches("bench", "Running")
        change(reference, "0.1.0")

        def details():
            return str(world.get(f"/v1/inquiries/{world.status('bench')['inquiry']['id']}"))

        until("the move", lambda: "version: 0.1.1 → 0.1.0" in details())

        world.restore("before.tar")
        until("the plugin and its watch", lambda: world.inquiries("bench") == ["running"])
    assert [one["version"] for one in world.get("/v1/plugins?name=bench-thermal")["items"]] == ["0.1.0"]
