"""A TCP proxy on the loopback interface whose connections a test can cut."""

import contextlib
import socket
import threading


class CuttingProxy:
    """Forward the connections of `url` to a local port."""

    def __init__(self, port):
        """Start listening."""
        self.port, self.sockets = port, set()
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.url = f"https://127.0.0.1:{self.listener.getsockname()[1]}"
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        """Accept connections until the listener is closed."""
        with contextlib.suppress(OSError):
            while True:
                near = self.listener.accept()[0]
                threading.Thread(target=self.forward, args=(near,), daemon=True).start()

    def forward(self, near):
        """Copy both directions of a connection until it ends."""
        with near, socket.socket() as far:
            if far.connect_ex(("127.0.0.1", self.port)) == 0:
                self.sockets.add(near)
                back = threading.Thread(target=copy, args=(far, near), daemon=True)
                back.start()
                copy(near, far)
                back.join()
                self.sockets.discard(near)

    def cut(self):
        """End all open connections."""
        shut_down(*self.sockets.copy())

    def close(self):
        """Stop listening, and end all connections."""
        shut_down(self.listener)
        self.listener.close()
        self.cut()


def copy(source, target):
    """Copy one direction of a connection, and then end both."""
    with contextlib.suppress(OSError):
        target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        while data := source.recv(1 << 18):
            target.sendall(data)
    shut_down(source, target)


def shut_down(*sockets):
    """Wake the threads that use some sockets."""
    for s in sockets:
        with contextlib.suppress(OSError):
            s.shutdown(socket.SHUT_RDWR)
