"""An MQTT broker between the gateway and the host."""

import json
import socket
import subprocess
import time

from simulation import TIMEOUT


class Broker:
    def __init__(self, host):
        with socket.socket() as free:
            free.bind(("127.0.0.1", 0))
            self.port = free.getsockname()[1]
        config = host.folder / "mosquitto.conf"
        # Delayed packets would take real time, during which the simulated time runs on.
        config.write_text(f"listener {self.port} 127.0.0.1\nallow_anonymous true\nset_tcp_nodelay true\nlog_dest none\n")
        self.process = subprocess.Popen(["/usr/sbin/mosquitto", "-c", config])
        host.peers.append(self.process)

    def __enter__(self):
        deadline = time.monotonic() + TIMEOUT
        while True:
            try:
                self.gateway = socket.create_connection(("127.0.0.1", self.port), TIMEOUT)
                break
            except ConnectionRefusedError:
                assert self.process.poll() is None and time.monotonic() < deadline, "the broker does not start"
                time.sleep(0.05)
        # CONNECT of MQTT 3.1.1, with a clean session and no keep-alive.
        self._exchange(0x10, _text("MQTT") + bytes([4, 2, 0, 0]) + _text("gateway"))
        return self

    def __exit__(self, *_):
        self.gateway.close()
        self.process.kill()
        self.process.wait()

    def publish(self, body):
        # PUBLISH with QoS 1 and the packet id 1.
        self._exchange(0x32, _text(f"lab/{body['device']}") + bytes([0, 1]) + json.dumps(body).encode())

    def _exchange(self, kind, content):
        """Sends a packet, and waits for its acknowledgement."""
        high, low = divmod(len(content), 128)
        length = [low | 128, high] if high else [low]
        self.gateway.sendall(bytes([kind, *length]) + content)
        assert len(self.gateway.recv(4, socket.MSG_WAITALL)) == 4


def _text(text):
    return len(text).to_bytes(2) + text.encode()
