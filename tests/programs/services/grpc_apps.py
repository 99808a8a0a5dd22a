"""A server and a caller on grpcio: `serve`, or `call SECONDS:METHOD:BYTES ...`. All calls share one connection."""

import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import grpc


def launch(request, context):
    print("handled", dict(context.invocation_metadata())["call"], flush=True)
    return request


def follow(request, context):
    launch(request, context)
    for _ in range(5):
        yield request
        time.sleep(0.01)


def serve():
    methods = {
        "Launch": grpc.unary_unary_rpc_method_handler(launch),
        "Follow": grpc.unary_stream_rpc_method_handler(follow),
    }
    methods["Talk"] = grpc.stream_stream_rpc_method_handler(lambda requests, _: requests)
    server = grpc.server(ThreadPoolExecutor(2), [grpc.method_handlers_generic_handler("cluster.Jobs", methods)])
    server.add_insecure_port("0.0.0.0:50051")
    server.start()
    threading.Event().wait()


def call(*calls):
    channel = grpc.insecure_channel("cluster:50051")
    start = time.monotonic()
    for at, method, size in (written.split(":") for written in calls):
        time.sleep(max(0, start + float(at) - time.monotonic()))
        request, count, code = b"x" * int(size), 0, "OK"
        try:
            for reply in channel.unary_stream(f"/cluster.Jobs/{method}")(request, timeout=0.4, metadata=[("call", at)]):
                count += reply == request
        except grpc.RpcError as error:
            code = error.code().name
        print("got", code, count, flush=True)


def talk(*messages):
    """Open a stream, and send each message some time later."""

    def slowly():
        for message in messages:
            time.sleep(0.2)
            yield message.encode()

    try:
        print("got", *grpc.insecure_channel("cluster:50051").stream_stream("/cluster.Jobs/Talk")(slowly()), flush=True)
    except grpc.RpcError as error:
        print("got", error.code().name, flush=True)


if __name__ == "__main__":
    globals()[sys.argv[1]](*sys.argv[2:])
