"""Checks that only released versions of the language model generate answers.

The registry of releases is a bucket of the object store. A rollout writes one key there to register a release, and
another to withdraw it.
"""

from collections.abc import Sequence

from models import llm_cache, veristore
from models.stack.protocol.workflows.rollouts import REGISTRY_BUCKET, registered_key, rolled_back_release, withdrawn_key
from sim import Emitted, RunRecord, format_ns
from sim.invariants import Invariant, node_and_time, sees

INITIAL_VERSION = 1


class AnswerReleased(Invariant):
    """Every token comes from the initial version, a registered release, or a version that rolls such a release back.

    Inference engines change version one at a time, so a withdrawn release may go on serving for a while. That
    release must stop serving once the `needed` servers have been free of faults for `time_limit` ns.
    """

    name = "answer-released"
    claim = "every token came from a version that was registered and not withdrawn"
    not_judged_reason = "the serving layer delivered no tokens"

    def __init__(self, time_limit: int, needed: Sequence[str] = ()) -> None:
        self._needed = needed
        self._time_limit = time_limit
        self._registry: dict[str, Emitted] = {}
        self._last_output: dict[int, Emitted] = {}

    @sees(veristore.ObjectCommitted)
    def on_committed(self, emitted: Emitted[veristore.ObjectCommitted]) -> None:
        """Remember the first write of each registry key."""
        if emitted.event.bucket == REGISTRY_BUCKET:
            self._registry.setdefault(emitted.event.key, emitted)

    @sees(llm_cache.Delivered)
    def on_tokens(self, emitted: Emitted[llm_cache.Delivered]) -> None:
        version = emitted.event.version
        if version not in self._last_output and not self._may_serve(version):
            sentence = f"{node_and_time(emitted)} received tokens of version {version}, which is not registered"
            self.report_violation(emitted, sentence, variant="unregistered")
        self.judged = True
        self._last_output[version] = emitted

    def _may_serve(self, version: int) -> bool:
        """Return whether the version is the initial one, a registered release, or the rollback of such a release."""
        releases = version, rolled_back_release(version)
        return version == INITIAL_VERSION or any(registered_key(release) in self._registry for release in releases)

    def at_end(self, record: RunRecord) -> None:
        faults = record.disturbances.among(self._needed or record.servers).exceeding(self._time_limit // 100)
        for version, output in self._last_output.items():
            withdrawn = self._registry.get(withdrawn_key(version))
            if withdrawn is None or output.t_ns - withdrawn.t_ns <= self._time_limit:
                continue
            if not self.excused(faults.longest_quiet_ns(withdrawn.t_ns, output.t_ns) <= self._time_limit):
                start = f"{node_and_time(output)} received tokens of version {version}"
                sentence = f"{start}, which was withdrawn at {format_ns(withdrawn.t_ns)}"
                self.report_violation(output, sentence, withdrawn, variant="withdrawn")
