"""races.py NAME [fixed]: three threads serve 40 requests each, 0 to 20 ms apart. Prints BUG if a promise breaks."""

import os
import random
import sys
import threading
import time

IS_FIXED = len(sys.argv) > 2
lock = threading.Lock()
stock = {}


def bug(what: str) -> None:
    print("BUG", what, flush=True)
    os._exit(1)


def oversell(item: int) -> None:
    """The stock is checked under the lock, and taken under the lock, but not in one step."""
    with lock:
        is_there = stock.setdefault(item, 1) > 0
    with lock:
        if stock[item] > 0 if IS_FIXED else is_there:
            stock[item] -= 1
        if stock[item] < 0:
            bug("an item is sold twice")


def make_folder(number: int) -> None:
    """The folder is created if it was missing a moment ago."""
    try:
        if not os.path.exists(f"day.{number}"):
            os.makedirs(f"day.{number}", exist_ok=IS_FIXED)
    except FileExistsError:
        bug("a request fails")


def work() -> None:
    serve = {"oversell": oversell, "make-folder": make_folder}[sys.argv[1]]
    for number in range(40):
        time.sleep(random.uniform(0, 0.02))
        serve(number)


threads = [threading.Thread(target=work) for _ in range(3)]
for thread in threads:
    thread.start()
for thread in threads:
    thread.join()
print("done")
