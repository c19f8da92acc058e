"""A TCP proxy on loopback that limits the rate in each direction, and adds no other delay."""

import select
import socket
import socketserver
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress

CHUNK_BYTES = 64 << 10


class Direction:
    """One direction of a link, which all connections share."""

    def __init__(self, bits_per_second: float) -> None:
        self.bytes = 0
        self.bits_per_second = bits_per_second
        self._busy_until = 0.0
        self._lock = threading.Lock()

    def forward(self, source: socket.socket, target: socket.socket) -> None:
        """Copy a stream, and deliver each chunk when its last bit would arrive."""
        with suppress(OSError):
            target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            queued = False
            while chunk := source.recv(CHUNK_BYTES):
                delay = self._reserve(len(chunk), queued)
                queued = bool(select.select([source], [], [], 0)[0])
                time.sleep(delay)
                target.sendall(chunk)

        with suppress(OSError):
            target.shutdown(socket.SHUT_WR)

    def _reserve(self, size: int, queued: bool) -> float:
        """Return the time until some further bytes have passed.

        Bytes that were already queued follow without a gap, even if this thread has woken late.
        """
        with self._lock:
            now = time.monotonic()
            if not queued:
                self._busy_until = max(self._busy_until, now)

            self._busy_until += size * 8 / self.bits_per_second
            self.bytes += size
            return max(0, self._busy_until - now)


class Link(socketserver.ThreadingTCPServer):
    """Forwards the connections to a free port to a target port."""

    daemon_threads = True

    def __init__(self, target: int, bits_per_second: float) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.target = target
        self.up = Direction(bits_per_second)
        self.down = Direction(bits_per_second)


class Handler(socketserver.BaseRequestHandler):
    """Forwards one connection."""

    server: Link

    def handle(self) -> None:
        """Copy both directions until they end."""
        link = self.server
        with socket.create_connection(("127.0.0.1", link.target)) as far:
            upload = threading.Thread(target=link.up.forward, args=(self.request, far), daemon=True)
            upload.start()
            link.down.forward(far, self.request)
            upload.join()


@contextmanager
def throttle(target: int, bits_per_second: float) -> Iterator[Link]:
    """Run a link to a port."""
    with Link(target, bits_per_second) as link:
        threading.Thread(target=link.serve_forever).start()
        try:
            yield link
        finally:
            link.shutdown()
