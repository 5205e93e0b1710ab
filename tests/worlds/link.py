"""The link between a site and its centre: a TCP proxy that the test can break."""

import select
import socket
from contextlib import suppress

PAGE = b"HTTP/1.1 200 OK\r\nContent-Type: text/html\r\nContent-Length: 14\r\nConnection: close\r\n\r\n<p>Blocked</p>"


class Link:
    """`state` is `up`, `refusing`, `silent` (everything is dropped), `deaf` (deliveries arrive, but their answers do not),
    `portal` (a page answers in the centre's place) or `blocking` (that page answers only the deliveries).
    """

    def __init__(self, centre):
        self.centre = centre
        self.state = "up"
        self.lost_answers = 0
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self._listener.getsockname()[1]}"
        self._events = select.epoll()
        self._events.register(self._listener, select.EPOLLIN)
        # Each socket with its other end, by its file descriptor.
        self._pairs = {}
        self._unanswered = set()
        centre.servers.append(self)

    def set(self, state):
        self.state = state
        for descriptor in list(self._pairs):
            self._close(descriptor)

    def fileno(self):
        return self._events.fileno()

    def handle_request(self):
        for descriptor, _ in self._events.poll(0):
            if descriptor == self._listener.fileno():
                self._accept()
            elif descriptor in self._pairs:
                self._pass_on(descriptor)

    def close(self):
        self.set("refusing")
        self._listener.close()
        self._events.close()

    def _accept(self):
        near, _ = self._listener.accept()
        name, port = self.centre.address.split(":")
        if self.state == "refusing" or not self.centre.waker:
            near.close()
            return
        far = socket.create_connection((name, port))
        for own, other in (near, far), (far, near):
            own.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self._pairs[own.fileno()] = (own, other)
            self._events.register(own, select.EPOLLIN)

    def _pass_on(self, descriptor):
        own, other = self._pairs[descriptor]
        data = b""
        with suppress(OSError):
            data = own.recv(1 << 16)
        if data and descriptor in self._unanswered:
            self.lost_answers += 1
            data = b""
        if not data:
            self._close(descriptor)
        elif self.state == "portal" or (self.state == "blocking" and b"/deliveries " in data):
            with suppress(OSError):
                own.sendall(PAGE)
            self._close(descriptor)
        elif self.state != "silent":
            if self.state == "deaf" and b"/deliveries " in data:
                self._unanswered.add(other.fileno())
            with suppress(OSError):
                other.sendall(data)

    def _close(self, descriptor):
        for end in self._pairs.get(descriptor, ()):
            del self._pairs[end.fileno()]
            self._unanswered.discard(end.fileno())
            self._events.unregister(end)
            end.close()
