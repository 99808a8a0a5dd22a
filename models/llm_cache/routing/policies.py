"""The policies by which an LLM router picks an inference engine from a list of candidates.

The candidates are alive, have capacity and run the right model version. A view is what the router knows about one
engine. An engine's load is its number of queued and running requests.
"""

from collections.abc import Iterator, Sequence
from operator import attrgetter

from models.llm_cache.routing.context import RouterContext
from models.llm_cache.routing.view import EngineView
from models.llm_cache.scheduling.timing import prompt_token_ns

IMBALANCE_ABSOLUTE, IMBALANCE_PERCENT, MATCH_PERCENT = 64, 150, 30
"""The thresholds of SGLang's router."""
_by_wait = attrgetter("wait_ns")


class Policies:
    """Applies the policy that the setting `policy` names. It uses integer arithmetic only."""

    def __init__(self, router: RouterContext) -> None:
        self._router = router
        self._settings = router.settings
        self._round_robin_counter = 0
        cache_hit_weight = self._settings.w
        self._saving_per_block_ns = cache_hit_weight * self._settings.block_tokens * prompt_token_ns(self._settings.gpu)
        self._last_candidates: Sequence[EngineView] = ()
        self._by_bit: dict[int, EngineView] = {}

    def choose(self, candidates: Sequence[EngineView], session: str, keys: Sequence[int]) -> EngineView:
        """Pick from a non-empty list. `keys` are the hashes of the prompt's blocks."""
        match self._settings.policy:
            case "prefix_load":
                return self.prefix_load(candidates, keys)
            case "prefix":
                return self.prefix(candidates, keys)
            case "threshold":
                return self.threshold(candidates, keys)
            case "session":
                return self.sticky_engine(candidates, session) or min(candidates, key=_by_load)
            case "least_loaded":
                return min(candidates, key=_by_load)
            case "round_robin":
                self._round_robin_counter += 1
                return candidates[self._round_robin_counter % len(candidates)]

    def sticky_engine(self, candidates: Sequence[EngineView], session: str) -> EngineView | None:
        """Return the session's last engine, unless that engine is unavailable, is overloaded or has lost its cache."""
        last_served = self._router.sessions.last_engine(session)
        engine = next((view for view in candidates if last_served == (view.name, view.epoch)), None)
        return engine if engine is not None and self.is_within_load_bound(engine, candidates) else None

    def is_within_load_bound(self, view: EngineView, candidates: Sequence[EngineView]) -> bool:
        """Return whether the engine's load, minus one request, is below `bound` percent of the mean load.

        See Mirrokni and others, "Consistent Hashing with Bounded Loads".
        """
        total = sum([candidate.load for candidate in candidates])
        return (view.load - 1) * 100 * len(candidates) < self._settings.bound * total

    def prefix(self, candidates: Sequence[EngineView], keys: Sequence[int]) -> EngineView:
        """Pick the engine with the longest cached prefix. Ties go to the least loaded."""
        eligible = self.prefix_candidates(candidates)
        # Each match has a length and a bit mask of the engines that hold it. The longest match comes first.
        for _, mask in self._router.index.prefix_matches(keys):
            holding = [view for view in eligible if view.bit & mask]
            if holding:
                return min(holding, key=_by_load)
        return min(eligible, key=_by_load)

    def prefix_candidates(self, candidates: Sequence[EngineView]) -> Sequence[EngineView]:
        """Return the engines that the `prefix` policy considers. Mutation tests override this."""
        return candidates

    def prefix_load(self, candidates: Sequence[EngineView], keys: Sequence[int]) -> EngineView:
        """Pick the cheapest engine. The cost is its estimated wait, minus the weighted time that its cache saves."""
        matches = self._router.index.prefix_matches(keys)
        if candidates is not self._last_candidates:
            self._last_candidates, self._by_bit = candidates, {view.bit: view for view in candidates}
        shortest_wait = min(map(_by_wait, candidates))
        best_cost, cheapest = shortest_wait, list[EngineView]()
        for length, mask in matches:
            saving = length * self._saving_per_block_ns
            if shortest_wait - saving > best_cost:
                break  # Even the shortest wait cannot win with this match, and later matches are shorter.
            for view in self._engines_in(mask):
                cost = view.wait_ns - saving
                if cost < best_cost:
                    best_cost, cheapest = cost, [view]
                elif cost == best_cost:
                    cheapest.append(view)
        if best_cost == shortest_wait:
            cheapest += [view for view in candidates if view.wait_ns == shortest_wait]
        return min(cheapest, key=_by_load)

    def _engines_in(self, mask: int) -> Iterator[EngineView]:
        while mask:
            lowest_bit = mask & -mask
            mask ^= lowest_bit
            if view := self._by_bit.get(lowest_bit):
                yield view

    def threshold(self, candidates: Sequence[EngineView], keys: Sequence[int]) -> EngineView:
        """Choose as SGLang's router does.

        If the loads are far apart, pick the least loaded engine. Otherwise pick the longest prefix match, if it covers
        enough of the prompt. Failing that, pick the engine with the emptiest cache.
        """
        loads = [view.load for view in candidates]
        high, low = max(loads), min(loads)
        if high - low > IMBALANCE_ABSOLUTE and high * 100 > IMBALANCE_PERCENT * low:
            return min(candidates, key=_by_load)
        best = self.prefix(candidates, keys)
        matched = self._router.index.match_length(keys, best.bit)
        if matched * 100 > MATCH_PERCENT * len(keys):
            return best
        return min(candidates, key=lambda view: (view.usage.used, *_by_load(view)))


def _by_load(view: EngineView) -> tuple[int, int, str]:
    return view.load, -view.usage.free, view.name
