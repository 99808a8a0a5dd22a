"""The provider's rate limits. Each is a bucket that holds one minute's allowance and refills steadily."""

import math
import time

from sim.programs.provider.errors import Api

_MINUTE_S = 60


class _Bucket:
    def __init__(self, per_minute: int) -> None:
        self.size, self._level, self._updated_s = per_minute, float(per_minute), time.monotonic()

    @property
    def level(self) -> float:
        now = time.monotonic()
        self._level = min(self.size, self._level + (now - self._updated_s) * self.size / _MINUTE_S)
        self._updated_s = now
        return self._level

    def seconds_until(self, level: float) -> float:
        return max(0.0, level - self.level) * _MINUTE_S / self.size

    def take(self, amount: int) -> None:
        self._level = self.level - amount


class RateLimits:
    """The limits of one server, for all of its callers together."""

    def __init__(self, requests_per_minute: int, tokens_per_minute: int) -> None:
        self._buckets = {"requests": _Bucket(requests_per_minute), "tokens": _Bucket(tokens_per_minute)}

    def admit(self, tokens: int) -> tuple[str, int] | None:
        """Charge for a request. If it must wait, return the exhausted limit and the wait in ns instead."""
        needs = {"requests": 1, "tokens": min(tokens, self._buckets["tokens"].size)}
        wait_s, name = max((bucket.seconds_until(needs[name]), name) for name, bucket in self._buckets.items())
        if wait_s:
            return name, math.ceil(wait_s * 1e9)
        for name, bucket in self._buckets.items():
            bucket.take(needs[name])
        return None

    def charge_output(self, tokens: int) -> None:
        self._buckets["tokens"].take(tokens)

    def headers(self, api: Api) -> dict[str, str]:
        headers: dict[str, str] = {}
        for name, bucket in self._buckets.items():
            full_in_s = bucket.seconds_until(bucket.size)
            values = {"limit": str(bucket.size), "remaining": str(max(0, int(bucket.level)))}
            if api == "anthropic":
                values["reset"] = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(math.ceil(time.time() + full_in_s)))
                headers |= {f"anthropic-ratelimit-{name}-{key}": value for key, value in values.items()}
            else:
                values["reset"] = f"{math.ceil(full_in_s * 1000)}ms" if full_in_s < 1 else f"{full_in_s:.3f}s"
                headers |= {f"x-ratelimit-{key}-{name}": value for key, value in values.items()}
        return headers
