"""What a host writes to, when it has stopped reading."""

import os
import socket
from contextlib import suppress


class StuckReaders:
    """A log whose pipe is full, and a collector of traces that never answers."""

    def __init__(self):
        self._unread, self.log = os.pipe()
        os.set_blocking(self.log, False)
        with suppress(BlockingIOError):
            while True:
                os.write(self.log, bytes(4096))
        os.set_blocking(self.log, True)
        self._collector = socket.create_server(("127.0.0.1", 0))
        self.options = [f"--otlp-endpoint=http://127.0.0.1:{self._collector.getsockname()[1]}"]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._collector.close()
        os.close(self._unread)
        os.close(self.log)
