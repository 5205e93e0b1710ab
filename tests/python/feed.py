"""A WebSocket that sends levels to a client that has logged in and subscribed. Writes its port to feed.port."""

import itertools
import json
import time
from pathlib import Path

from websockets.sync.server import serve

SECOND = itertools.count(1)


def check(connection, request):
    if request.headers.get("Authorization") != "Bearer sesame":
        return connection.respond(401, "")
    return None


def feed(connection):
    if json.loads(connection.recv()) != {"symbol": "north"}:
        return connection.close(1008, "unknown symbol")
    connection.send(json.dumps({"event": "subscribed"}))
    connection.ping().wait()
    for level in (1, 2, 3):
        taken = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(1_771_221_600 + next(SECOND)))
        message = json.dumps({"time": taken, "place": "north", "level": level})
        connection.send(message.encode() if level == 2 else message)
    if connection.request.path == "/steady":
        for _ in connection:
            pass
    return None


with serve(feed, "127.0.0.1", 0, process_request=check) as server:
    Path("feed.port").write_text(f"{server.socket.getsockname()[1]}\n")
    server.serve_forever()
