"""Templates for `sim new --program`: a key-value service with a journal, its client, and a scenario."""

PROGRAM_TEMPLATE = '''"""NAME: a table of keys over TCP, one JSON line for each request. Put your own service here."""

import asyncio
import json
import os
from pathlib import Path

JOURNAL = Path("NAME.jsonl")


async def main() -> None:
    table: dict[str, str] = {}
    if JOURNAL.exists():
        data = JOURNAL.read_bytes()
        complete = data[: data.rfind(b"\\n") + 1]  # a power cut may have torn the last line
        os.truncate(JOURNAL, len(complete))
        table.update(map(json.loads, complete.splitlines()))
    journal = JOURNAL.open("a")
    os.fsync(journal.fileno())  # a killed process may have left lines in the page cache only

    async def talk(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        while line := await reader.readline():
            key, *value = json.loads(line)
            if value:
                journal.write(json.dumps([key, value[0]]) + "\\n")
                journal.flush()
                os.fsync(journal.fileno())  # without it, a power cut loses acknowledged writes: try it
                table[key] = value[0]
            writer.write(json.dumps(table.get(key)).encode() + b"\\n")
        writer.close()

    with journal:
        async with await asyncio.start_server(talk, port=7000) as server:
            await server.serve_forever()


class Client:
    """The simulator calls the methods that the scenario lists under `workload.mix`."""

    async def ask(self, *question: str) -> str | None:
        reader, writer = await asyncio.open_connection("n1", 7000)
        writer.write(json.dumps(question).encode() + b"\\n")
        answer = json.loads(await reader.readline())
        writer.close()
        return answer

    async def get(self, key: str) -> str | None:
        return await self.ask(key)

    async def put(self, key: str, value: str) -> None:
        await self.ask(key, value)
'''

PROGRAM_SCENARIO = """version: 3
name: NAME
date: TOMORROW # when the nodes boot, so that a certificate made today is valid
about: A service under random faults. Every answer must be explained by one order of all requests.
duration: 20s
settle: 5s
systems:
  main: {model: program, parameters: {main: "NAME:main", client: "NAME:Client"}}
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
  http2: decoded # random `http` faults also hit gRPC
workload: {clients: 3, rate: 20/s, keys: 2, mix: {get: 1, put: 1}}
nemesis: auto
checks: [linearizable]
"""
