"""Stores values of 600 bytes in Redis, so that each spans two sectors."""

import redis
from redis.backoff import NoBackoff
from redis.retry import Retry


class Client:
    def __init__(self):
        self.redis = redis.Redis("n1", decode_responses=True, retry=Retry(NoBackoff(), 0))

    def put(self, key, value):
        self.redis.set(key, value.ljust(600))

    def get(self, key):
        value = self.redis.get(key)
        if value and (zeros := value.count("\0")):
            return f"{value.split()[0][:8]} with {zeros} zeros"
        return value and value.rstrip()

    def close(self):
        self.redis.close()
