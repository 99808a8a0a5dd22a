"""Servers and a caller for the tests of the gateway. The caller prints one line for each request."""

import asyncio
import http.client
import os
import ssl
import sys
import time

EVENTS = [f"data: {number}\n\n".encode() for number in range(5)]


async def asgi(scope, receive, send):
    if scope["type"] != "http":
        return
    while (await receive()).get("more_body"):
        pass
    print("handled", scope["method"], scope["path"], flush=True)
    if scope["path"] == "/slow":
        await asyncio.sleep(0.5)
    if scope["path"] == "/stream":
        await send({"type": "http.response.start", "status": 200, "headers": [(b"content-type", b"text/event-stream")]})
        for event in EVENTS:
            await send({"type": "http.response.body", "body": event, "more_body": True})
            await asyncio.sleep(0.05)
        await send({"type": "http.response.body"})
    else:
        await send({"type": "http.response.start", "status": 200, "headers": [(b"content-length", b"8")]})
        await send({"type": "http.response.body", "body": b"12345678"})


def wsgi(environ, start_response):
    """Its streams end with their connections."""
    environ["wsgi.input"].read(int(environ.get("CONTENT_LENGTH") or 0))
    print("handled", environ["REQUEST_METHOD"], environ["PATH_INFO"], flush=True)
    if environ["PATH_INFO"] not in ("/stream", "/burst"):
        start_response("200 OK", [("content-length", "8")])
        yield b"12345678"
        return
    start_response("200 OK", [("content-type", "text/event-stream")])
    for event in EVENTS:
        yield event
        print("wrote", flush=True)
        if environ["PATH_INFO"] == "/stream":
            time.sleep(0.05)


def call():
    """Each argument is `SECOND METHOD PATH [HEADER]`. All requests share a connection for as long as it stays open."""
    host, timeout = os.environ.get("HOST"), float(os.environ.get("TIMEOUT", 9))
    if host:
        connection = http.client.HTTPSConnection(host, timeout=timeout, context=ssl.create_default_context())
    else:
        connection = http.client.HTTPConnection("web", 8000, timeout=timeout)
    start = time.monotonic()
    for request in sys.argv[1:]:
        second, method, path, *headers = request.split()
        time.sleep(max(0, start + float(second) - time.monotonic()))
        outcome, body, response = [], b"", None
        try:
            connection.request(method, path, b"{}", dict(header.split(":") for header in headers))
            response = connection.getresponse()
            outcome += [response.status, *filter(None, [response.getheader("retry-after")])]
            while piece := response.read1():
                body += piece
            if response.length:
                outcome.append("short")
                connection.close()
        except (OSError, http.client.HTTPException) as error:
            outcome.append(type(error).__name__)
            connection.close()
        if response is not None:
            response.close()
        print("got", *outcome, body.decode().replace("data: ", "").replace("\n", ""), flush=True)
    time.sleep(99)
