"""The agent's customers and its promises, for the simulator."""

import json
import time
from urllib.request import Request, urlopen


class Client:
    def draw_ask(self, unique):
        return {"order": unique.replace("/", "-")}

    def ask(self, order):
        body = json.dumps({"text": f"Please refund {order}"}).encode()
        request = Request(f"http://agent:8000/tickets/{order}", body, {"Content-Type": "application/json"})
        try:
            return json.load(urlopen(request, timeout=10))["answer"]
        except OSError:
            time.sleep(1)
            return json.load(urlopen(request, timeout=10))["answer"]

    def verify(self, history):
        answers = {op.arg["order"]: op.result for op in history.ok("ask")}
        answers |= {op.arg["order"]: self.ask(op.arg["order"]) for op in history.unknown("ask")}
        refunded = {request.fields["order"] for request in history.requests("bank") if request.was_carried_out}
        for order, answer in answers.items():
            assert answer.endswith("Goodbye."), "a cut answer was stored as complete"
            assert order in refunded, "the answer promises a refund that was never paid"
