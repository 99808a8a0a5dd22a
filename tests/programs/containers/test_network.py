"""What a container finds on Docker's network: a name server at 127.0.0.11, and answers to ping."""

import pytest

from sim import run
from tests.programs.containers.building import lines, scenario

LOOKUP = """import socket
asker = socket.socket(type=socket.SOCK_DGRAM)
asker.connect(("127.0.0.11", 53))
asker.send(b"id\\1\\0\\0\\1" + bytes(6) + b"\\2db\\0\\0\\1\\0\\1")
print(socket.inet_ntoa(asker.recv(99)[-4:]) == socket.gethostbyname("db"))
"""
PING = """import socket, time
ping = socket.socket(socket.AF_INET, socket.%s, socket.IPPROTO_ICMP)
ping.settimeout(0.5)
for _ in range(3):
    ping.sendto(b"\\10\\0\\0\\0id\\0\\7data", ("db", 0))
    try:
        data, (host, _) = ping.recvfrom(99)
        is_whole = int.from_bytes(data) %% 0xFFFF == 0
        print(len(data), data[-12], data[-5:], host == socket.gethostbyname("db"), is_whole)
    except TimeoutError:
        print("lost")
    time.sleep(1)
"""


def beside_a_server(folder, code, faults=(), **parameters):
    commands = {"db": "sleep 999", "app": ["python3", "-S", "-u", "-c", code]}
    systems = {
        name: {"model": "program", "parameters": {"container": "debian", "command": command, "supervisor": "never"}}
        for name, command in commands.items()
    }
    systems["app"]["parameters"] |= parameters
    return run(scenario(folder, systems=systems, faults=faults, duration="4s"))


def test_the_name_server_answers_at_dockers_address(debian, tmp_path):
    assert lines(beside_a_server(tmp_path, LOOKUP)) == ["True"]


@pytest.mark.parametrize(("kind", "user", "size"), [("SOCK_RAW", "0", 32), ("SOCK_DGRAM", "1000", 12)])
def test_ping_is_answered_unless_the_peer_is_down(debian, tmp_path, kind, user, size):
    result = beside_a_server(
        tmp_path, PING % kind, [{"at": "700ms", "for": "1s", "crash": {"nodes": "db/n1"}}], user=user
    )
    answer = f"{size} 0 b'\\x07data' True True"
    assert lines(result) == [answer, "lost", answer]


def test_another_raw_socket_is_a_reported_refusal(debian, tmp_path):
    result = beside_a_server(tmp_path, "import socket; socket.socket(type=socket.SOCK_RAW, proto=socket.IPPROTO_TCP)")
    assert any("a raw socket other than that of ping is not simulated" in note for note in result.notes)


def test_a_stub_answers_a_datagram_from_its_public_address(debian, tmp_path):
    code = """import socket
ping = socket.socket(socket.AF_INET, socket.SOCK_DGRAM, socket.IPPROTO_ICMP)
ping.sendto(b"\\10" + bytes(7), ("api.example.com", 0))
print(ping.recvfrom(99)[1][0], flush=True)"""
    parameters = {"container": "debian", "supervisor": "never"}
    systems = {
        "stub": {"model": "program", "https": "api.example.com", "parameters": parameters | {"command": "sleep 999"}},
        "app": {"model": "program", "parameters": parameters | {"command": ["python3", "-S", "-c", code]}},
    }
    assert lines(run(scenario(tmp_path, systems=systems, duration="2s"))) == ["11.0.0.1"]
