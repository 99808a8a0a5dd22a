"""A service that keeps a document and its entry in an index. A second passes between the two writes.

STORE chooses where they are kept. With BROKEN, the entry can exist without its document.
"""

import dbm.dumb
import os
import secrets
import sqlite3
import time
from contextlib import closing, nullcontext
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

STORE = os.environ["STORE"]
IS_BROKEN = "BROKEN" in os.environ


def execute(statement, *values):
    with closing(sqlite3.connect("index.db", isolation_level=None)) as database:
        database.execute("pragma synchronous = extra")
        database.execute(statement, values)


def add_entry(name):
    execute("insert into entries values ('report', ?)", name)


def add_file(name):
    Path("uploads").mkdir(exist_ok=True)
    Path("uploads/new.tmp").write_text("text")
    Path("uploads/new.tmp").replace(f"uploads/{name}.txt")
    os.sync()


def add_object(name):
    import botocore.session

    keys = {"aws_access_key_id": "app", "aws_secret_access_key": "sesame"}
    client = botocore.session.Session().create_client("s3", "us-east-1", endpoint_url=os.environ["ENDPOINT"], **keys)
    if not client.list_buckets()["Buckets"]:
        client.create_bucket(Bucket="uploads")
    client.put_object(Bucket="uploads", Key=f"{name}.txt", Body=b"text")


def add_to_mongodb(name):
    import pymongo

    with (
        pymongo.MongoClient("db", directConnection=True) as client,
        client.start_session() as session,
        nullcontext() if IS_BROKEN else session.start_transaction(),
    ):
        client.app.entries.insert_one({"name": name}, session=session)
        time.sleep(1)
        client.app.documents.insert_one({"body": {"text": "text", "written": time.time()}}, session=session)


def write_files_that_do_not_matter():
    with open("audit.txt", "a") as file:
        file.write("uploaded\n")
    with dbm.dumb.open("counts") as counts:
        counts["uploads"] = "1"
    Path("cache").mkdir(exist_ok=True)
    Path("cache/listing.html").write_text("report")
    Path("worker.pid").write_text("7")
    Handler.progress.write(b"done")


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response_only(204)
        self.end_headers()

    def do_POST(self):
        name = secrets.token_urlsafe(9)
        if STORE == "mongodb":
            add_to_mongodb(name)
        else:
            add_document = add_file if STORE == "files" else add_object
            first, second = (add_entry, add_document) if IS_BROKEN else (add_document, add_entry)
            first(name)
            time.sleep(1)
            second(name)
        if STORE == "files":
            time.sleep(1)
            write_files_that_do_not_matter()
        self.do_GET()


def main():
    execute("create table if not exists entries (title, name)")
    with open("progress", "wb", buffering=0) as Handler.progress:
        HTTPServer(("0.0.0.0", 8000), Handler).serve_forever(3600)


if __name__ == "__main__":
    main()
