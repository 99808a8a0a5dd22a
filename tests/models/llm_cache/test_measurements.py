"""The figures and landmarks that a run reports describe what happened in it."""

from reports import frames
from tests.models.llm_cache.test_cluster import P, ran


def test_a_new_epoch_with_the_same_version_is_not_a_rollout() -> None:
    faults = (
        "faults=[{at: 1s, for: 2s, clock: {nodes: n3, jump: 1h}}, {at: 2s, for: 100ms, crash: {nodes: n3}},"
        " {at: 5s, for: 100ms, crash: {nodes: n3, disk: wipe}}]"
    )
    landmark = "checks=[{sometimes: version_rolled}]"
    wiped, upgraded = ran("wiped-engine", faults, landmark, "duration=61s", "settle=0s"), ran("rollout", landmark)
    assert len(frames.events(wiped, "VersionRolled")) > 0
    for result, reached in ((wiped, False), (upgraded, True)):
        (verdict,) = (verdict for verdict in result.checks if verdict.check == "sometimes version_rolled")
        assert (verdict.status == "pass") == reached


def test_without_a_feed_a_router_expects_hits_only_from_earlier_prompts() -> None:
    result = ran("calm", P + 'feed="off"', "duration=8s", "settle=0s")
    expected_blocks = list(frames.events(result, "Routed")["believed"])
    assert result.failed == ()
    assert expected_blocks[0] == 0
    assert max(expected_blocks) > 0


def test_the_queue_time_of_a_preempted_request_excludes_its_running_time() -> None:
    result = ran("decode-overflow")
    queued, admitted = (frames.events(result, kind).groupby("attempt")["t_s"].sum() for kind in ("Queued", "Admitted"))
    reported = frames.events(result, "Answered").set_index("attempt")["queued_ns"] / 1e9
    assert reported.index.isin(frames.events(result, "Preempted")["attempt"]).any()
    assert (admitted - queued - reported).abs().max() < 0.001
