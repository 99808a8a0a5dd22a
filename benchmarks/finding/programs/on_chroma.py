"""Stores vectors in Chroma, and expects to find each that was acknowledged."""

import json
import zlib
from urllib.request import Request, urlopen

BASE = "http://store:8000/api/v2/tenants/default_tenant/databases/default_database/collections"
COLLECTION = {"name": "docs", "get_or_create": True, "configuration": {"hnsw": {"sync_threshold": 10}}}
"""Its index is written after every 10 vectors, instead of every 1,000."""


def post(path, body):
    request = Request(BASE + path, json.dumps(body).encode(), {"content-type": "application/json"})
    return json.load(urlopen(request, timeout=5))


class Client:
    _path = ""

    def _post(self, verb, body):
        self._path = self._path or "/" + post("", COLLECTION)["id"]
        return post(f"{self._path}/{verb}", body)

    def draw_store(self, unique):
        return {"name": unique}

    def store(self, name):
        vector = [byte / 255 for byte in zlib.crc32(name.encode()).to_bytes(4)]
        self._post("add", {"ids": [name], "embeddings": [vector]})

    def verify(self, history):
        stored = self._post("get", {"include": []})["ids"]
        lost = [op.arg["name"] for op in history.ok("store") if op.arg["name"] not in stored]
        assert not lost, "an acknowledged document is lost"
