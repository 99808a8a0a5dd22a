"""S3: the key, size and ETag of each object, listed through the S3 API so that any server works.

An image's name tells neither whether it serves S3 nor on which port. So a server is recognised by the signed requests
that it gets. They name the access key and the region, and the secret key is looked for in the systems' variables.
"""

import re
import warnings
from collections.abc import Iterator, Mapping, Sequence
from contextlib import closing, suppress
from functools import cache
from os.path import commonprefix
from typing import Any, Final
from urllib.parse import parse_qsl

from sim.stores import READER_AGENT
from sim.stores.contents import Contents, File
from sim.stores.files import TEXT_BYTES_MAX, digest_of, is_disposable
from sim.stores.store import TIMEOUT_S, Login, Server
from sim.wire.http import HttpRequest

_CREDENTIAL = re.compile(r"(?P<key>[^/\s]+)/\d{8}/(?P<region>[\w-]*)/s3/aws4_request")
"""The scope of a Signature Version 4."""
_SECRET_NAME = re.compile(r"(?i)secret|password")
_SECRET_KEY_NAME = re.compile(r"(?i)secret_?access_?key|(s3|minio).*secret")
_DOCUMENTS = (".json", ".yaml", ".yml", ".xml")
_SECRETS_MAX = 3
_ANY_SECRET = "unknown"
"""A mock such as moto does not verify signatures."""


def logins_from_request(
    address: Login, request: HttpRequest, variables: Sequence[Mapping[str, str]]
) -> Iterator[Login]:
    in_header = request.headers.get("authorization", "").partition("AWS4-HMAC-SHA256 Credential=")[2]
    presigned = dict(parse_qsl(request.target.partition("?")[2])).get("X-Amz-Credential", "")
    if scope := _CREDENTIAL.match(in_header or presigned):
        for secret in (*_secrets_for(scope["key"], variables), _ANY_SECRET):
            yield address._replace(user=scope["key"], password=secret, target=f"/?region={scope['region']}")


def _secrets_for(access_key: str, variables: Sequence[Mapping[str, str]]) -> list[str]:
    """The likeliest secret is in a variable whose name begins like that of a variable with the access key."""
    likeness: dict[str, int] = {}
    for environment in variables:
        key_names = [name for name, value in environment.items() if value == access_key]
        for name, value in environment.items():
            if _SECRET_KEY_NAME.search(name) or (key_names and _SECRET_NAME.search(name)):
                lengths = [len(commonprefix([name, key_name])) for key_name in key_names]  # noqa: RUF071
                likeness[value] = max([likeness.get(value, 0), *lengths])
    return sorted(likeness, key=likeness.__getitem__, reverse=True)[:_SECRETS_MAX]


def read(sessions: Any, login: Login) -> Contents:
    """Read the buckets that the login's path names, or else all."""
    named = login.target.partition("?")[0].strip("/")
    with closing(_client(sessions, login)) as client, warnings.catch_warnings():
        warnings.filterwarnings("ignore", "Unverified HTTPS request")
        buckets = named.split(",") if named else [bucket["Name"] for bucket in client.list_buckets()["Buckets"]]
        return Contents(files={bucket: _objects_in(client, bucket) for bucket in sorted(buckets)})


@cache
def _client(sessions: Any, login: Login) -> Any:
    """Creating a client takes much longer than a listing. Closing it only closes its connections."""
    from botocore import UNSIGNED  # type: ignore[import-untyped]
    from botocore.config import Config  # type: ignore[import-untyped]

    query = dict(parse_qsl(login.target.partition("?")[2]))
    config = Config(
        signature_version="s3v4" if login.user else UNSIGNED,
        s3={"addressing_style": "path"},
        connect_timeout=TIMEOUT_S,
        read_timeout=TIMEOUT_S,
        retries={"total_max_attempts": 1},
        user_agent=READER_AGENT,
    )
    return sessions.Session().create_client(
        "s3",
        region_name=query.get("region", "us-east-1"),
        endpoint_url=f"{'https' if login.uses_tls or login.port == 443 else 'http'}://{login.host}:{login.port}",
        verify=False,  # the server is a simulated node, and may have a self-signed certificate
        aws_access_key_id=login.user,
        aws_secret_access_key=login.password,
        config=config,
    )


def _objects_in(client: Any, bucket: str) -> list[File]:
    pages = client.get_paginator("list_objects_v2").paginate(Bucket=bucket)
    try:
        objects = [entry for page in pages for entry in page.get("Contents", ())]
    except client.exceptions.NoSuchBucket:  # a later request may create it
        return []
    return [
        File(entry["Key"], entry["Size"], _digest_in(client, bucket, entry), is_disposable(entry["Key"]))
        for entry in objects
        if not entry["Key"].endswith("/")  # a marker for a folder
    ]


def _digest_in(client: Any, bucket: str, entry: Mapping[str, Any]) -> str:
    """A small document may hold a time or a count of retries, so it is read like a file."""
    if entry["Key"].endswith(_DOCUMENTS) and entry["Size"] <= TEXT_BYTES_MAX:
        with suppress(client.exceptions.ClientError):  # the key may only be allowed to list
            return digest_of(client.get_object(Bucket=bucket, Key=entry["Key"])["Body"].read())
    return str(entry.get("ETag", "")).strip('"')


SERVER: Final = Server(
    name="S3",
    pattern="^s3$",
    role_images=("minio",),
    port=9000,
    library="botocore.session",
    read=read,
    example_url="s3://ACCESS_KEY:SECRET_KEY@{address}/BUCKET",
    logins_from_request=logins_from_request,
)
