"""Free ports and a Redis server on the loopback interface, for the reproductions in this folder."""

import socket
import subprocess
import time
from contextlib import ExitStack


def free_ports(count: int) -> list[int]:
    with ExitStack() as stack:
        listeners = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(count)]
        return [listener.getsockname()[1] for listener in listeners]


def start_redis(port: int, folder: str) -> subprocess.Popen[bytes]:
    """Start the `redis-server` on the PATH so that it syncs every write, and wait until it answers."""
    options = ["--bind", "127.0.0.1", "--port", str(port), "--appendonly", "yes", "--appendfsync", "always"]
    server = subprocess.Popen(["redis-server", *options], cwd=folder, stdout=subprocess.DEVNULL)
    for _ in range(300):
        time.sleep(0.1)
        if _answers_ping(port):
            return server
    kill(server)
    raise RuntimeError("Redis did not answer within 30 s")


def kill(server: subprocess.Popen[bytes]) -> None:
    server.kill()
    server.wait()


def _answers_ping(port: int) -> bool:
    try:
        with socket.create_connection(("127.0.0.1", port)) as probe:
            probe.sendall(b"PING\r\n")
            return probe.recv(5) == b"+PONG"
    except OSError:
        return False
