"""journal: a table of keys over TCP, one JSON line for each request. Put your own service here."""

import asyncio
import json
import os
from pathlib import Path

JOURNAL = Path("journal.jsonl")


async def main() -> None:
    table: dict[str, str] = {}
    if JOURNAL.exists():
        data = JOURNAL.read_bytes()
        complete = data[: data.rfind(b"\n") + 1]  # a power cut may have torn the last line
        os.truncate(JOURNAL, len(complete))
        table.update(map(json.loads, complete.splitlines()))
    journal = JOURNAL.open("a")
    os.fsync(journal.fileno())  # a killed process may have left lines in the page cache only

    async def talk(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        while line := await reader.readline():
            key, *value = json.loads(line)
            if value:
                journal.write(json.dumps([key, value[0]]) + "\n")
                journal.flush()
                table[key] = value[0]
            writer.write(json.dumps(table.get(key)).encode() + b"\n")
        writer.close()

    with journal:
        async with await asyncio.start_server(talk, port=7000) as server:
            await server.serve_forever()


class Client:
    """The simulator calls the methods that the scenario lists under `workload.mix`."""

    async def ask(self, *question: str) -> str | None:
        reader, writer = await asyncio.open_connection("n1", 7000)
        writer.write(json.dumps(question).encode() + b"\n")
        answer = json.loads(await reader.readline())
        writer.close()
        return answer

    async def get(self, key: str) -> str | None:
        return await self.ask(key)

    async def put(self, key: str, value: str) -> None:
        await self.ask(key, value)
