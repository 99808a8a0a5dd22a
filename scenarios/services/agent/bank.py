"""The stub of the bank. It needs no state, because the simulator records its requests."""


def app(environ, start_response):
    environ["wsgi.input"].read(int(environ["CONTENT_LENGTH"]))
    start_response("201 Created", [("Content-Type", "text/plain")])
    return [b"refunded"]
