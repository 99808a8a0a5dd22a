"""Tests what Kinto's API documents: durable writes, batches, polling with `_since`, and `If-Match`."""

import json
from http import HTTPStatus
from typing import Any
from urllib.error import HTTPError
from urllib.request import Request, urlopen

SERVER, BUCKET = "http://web:8888/v1", "/buckets/b"
NOTES, COUNTER = f"{BUCKET}/collections/notes/records", f"{BUCKET}/collections/counters/records/one"


class Conflict(Exception):
    """Kinto has answered that a precondition does not hold."""


def send(method: str, path: str, body: object = None, headers: dict[str, str] | None = None) -> Any:
    data = None if body is None else json.dumps(body).encode()
    usual = {"Authorization": "Basic YTpi", "Content-Type": "application/json"}
    try:
        return urlopen(Request(SERVER + path, data, usual | (headers or {}), method=method), timeout=5)
    except HTTPError as error:
        raise Conflict if error.code == HTTPStatus.PRECONDITION_FAILED else error from None


def call(method: str, path: str, data: object = None, headers: dict[str, str] | None = None) -> tuple[Any, int]:
    """Return the data and the ETag of the response."""
    with send(method, path, None if data is None else {"data": data}, headers) as response:
        return json.load(response)["data"], int(response.headers["ETag"].strip('"'))


class Client:
    """`prepare` runs once, before the other operations."""

    refused = (Conflict,)

    def __init__(self) -> None:
        self.since = 0
        self.created: list[str] = []

    def prepare(self) -> None:
        for path in ("", "/collections/notes", "/collections/counters"):
            call("PUT", BUCKET + path, {})
        call("PUT", COUNTER, {"count": 0})

    def draw_create(self, unique: str) -> dict[str, str]:
        return {"name": unique.replace("/", "-").replace(".", "-")}

    def create(self, name: str) -> None:
        call("PUT", f"{NOTES}/{name}", {}, {"If-None-Match": "*"})
        self.created.append(name)

    def draw_batch(self, unique: str) -> dict[str, list[str]]:
        return {"names": [self.draw_create(unique)["name"] + half for half in "ab"]}

    def batch(self, names: list[str]) -> dict[str, int]:
        requests = [{"method": "PUT", "path": f"{NOTES}/{name}"} for name in names]
        with send("POST", "/batch", {"requests": requests}) as response:
            return {name: one["status"] for name, one in zip(names, json.load(response)["responses"], strict=True)}

    def draw_delete(self) -> dict[str, str | None]:
        return {"name": self.created.pop() if self.created else None}

    def delete(self, name: str | None) -> None:
        if name is not None:
            send("DELETE", f"{NOTES}/{name}").close()

    def increment(self) -> Any:
        counter, etag = call("GET", COUNTER)
        return call("PUT", COUNTER, {"count": counter["count"] + 1}, {"If-Match": f'"{etag}"'})[0]["count"]

    def poll(self) -> dict[str, object]:
        since = self.since
        changes, self.since = call("GET", f"{NOTES}?_since={since}")
        return {"since": since, "etag": self.since, "names": [note["id"] for note in changes]}

    def verify(self, history: Any) -> None:
        """Test the promises in this order, so that those that fail most often hide no other."""
        changes = call("GET", f"{NOTES}?_since=0")[0]  # with the tombstones
        stamps = {note["id"]: note["last_modified"] for note in changes}
        live = {note["id"] for note in changes if not note.get("deleted")}
        deleted = {op.arg["name"] for op in history.of("delete")}
        for op in history.ok("create"):
            assert op.arg["name"] in live | deleted, "an acknowledged record is lost"
        for op in history.ok("delete"):
            assert op.arg["name"] not in live, "a deleted record is back"
        for op in history.ok("batch"):
            created = {name for name, status in op.result.items() if status == HTTPStatus.CREATED}
            assert created <= live, "a record that a batch has acknowledged is lost"
        for op in history.ok("poll"):
            passed = {name for name, stamp in stamps.items() if op.result["since"] < stamp <= op.result["etag"]}
            assert not passed - set(op.result["names"]), "a poll has skipped a change for good"
        counts = [op.result for op in history.ok("increment")]
        assert len(set(counts)) == len(counts), "two updates with the same If-Match were both accepted"
