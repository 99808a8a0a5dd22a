"""The messages of a Kubernetes-style GPU job orchestrator, whose store has the role of etcd.

An attempt is one run of a job. Fields named `at` hold the store's clock in ns.
"""

from models.veriflow.protocol.commands import Command, Reply
from models.veriflow.protocol.objects import Change, JobSpec, Object
from sim import Message, Request

HISTORY_GONE, BEHIND = "gone", "behind"
"""Reasons for a refusal: the requested history has been dropped (HISTORY_GONE), or the server's cache lags (BEHIND)."""


class Do(Request[Reply]):
    """Asks an API server to execute a store command."""

    command: Command


class DoFor(Request[Reply]):
    """Asks the store to execute a command on behalf of the tenant `by`."""

    by: str
    command: Command


class Forward(Message):
    """A command that an API server forwards to the store for the sender `by`. The reply carries the same token."""

    token: int
    by: str
    command: Command


class Forwarded(Message):
    """The store's reply to `Forward`."""

    token: int
    reply: Reply


# Watches


class Listed(Message):
    """All objects of some kinds as of a revision."""

    objects: tuple[Object, ...]
    revision: int
    at: int


class ListAll(Request[Listed]):
    """Lists the objects of these kinds. With `node`, only the attempts on that node are included.

    The list has revision `at_least` or later. With `fresh`, it has the store's current revision or later.
    """

    kinds: tuple[str, ...]
    node: str
    at_least: int
    fresh: bool = False


class GetReply(Message, tag="Got"):
    """The requested object, or None if it does not exist."""

    object: Object | None


class GetRequest(Request[GetReply], tag="GetAsk"):
    """Reads one object from an API server's cache."""

    kind: str
    name: str


class Watching(Message):
    """Confirms a watch, and gives the server's revision."""

    revision: int


class Watch(Request[Watching]):
    """Subscribes to the changes after a revision. It replaces the sender's previous watch."""

    id: int
    kinds: tuple[str, ...]
    node: str
    after: int


class Push(Message):
    """The watched changes between the revisions `before` and `revision`. A push without changes is a bookmark."""

    id: int
    before: int
    revision: int
    at: int
    changes: tuple[Change, ...]


class Ack(Message):
    """Acknowledges a bookmark, which keeps the watch open."""

    id: int


class Now(Message):
    """The store's revision."""

    revision: int


class NowAsk(Request[Now]):
    """Requests the store's current revision."""


# Tenants


class JobSeen(Message):
    """A job's status at a revision. `spec` is a digest."""

    name: str
    uid: int
    tenant: str
    key: str
    state: str
    revision: int
    spec: bytes


class SubmitJob(Request[JobSeen]):
    """Submits a job under an idempotency key. A different spec under the same key is refused."""

    tenant: str
    key: str
    spec: JobSpec
    session: str = ""
    serial: int = 0  # numbers the submits of a client's session, so that the store recognises late duplicates


class StatusAsk(Request[JobSeen]):
    """Requests a job's status at revision `at_least` or later."""

    tenant: str
    name: str
    at_least: int


class CancelAsk(Request[JobSeen]):
    """Cancels a job."""

    tenant: str
    name: str
    uid: int


class Jobs(Message):
    """A tenant's jobs."""

    jobs: tuple[JobSeen, ...]


class ListJobs(Request[Jobs], tag="JobsAsk"):
    """Lists the jobs of a tenant."""

    tenant: str


# GPU nodes. Each consists of an agent (its kubelet) and a runtime, whose epoch rises at each restart or reset.


class Process(Message):
    """The process of one gang member. Its exit `code` is None while it runs."""

    job: int
    attempt: int
    member: int
    devices: tuple[int, ...]
    code: int | None


class ProcessTable(Message, tag="Table"):
    """A runtime's processes and failed devices. `serial` orders the tables within an epoch."""

    epoch: int
    serial: int
    processes: tuple[Process, ...]
    missing: tuple[int, ...]


class TableAsk(Request[ProcessTable]):
    """Requests a runtime's process table."""


class StartProcess(Request[ProcessTable]):
    """Starts a gang member from checkpoint `step`. It is refused if a device is busy or the epoch differs."""

    job: int
    attempt: int
    member: int
    epoch: int
    devices: tuple[int, ...]
    step: int
    spec: JobSpec


class StartGangMember(StartProcess):
    """Starts a member that works with the others. `runtimes` names the runtime of each member, in order."""

    runtimes: tuple[str, ...]


class MemberProgress(Message):
    """The work that a member has completed, in ns, and whether it has exited with success."""

    step: int
    is_done: bool


class AskProgress(Request[MemberProgress]):
    """The first member of a gang asks another member how far it is, before it saves a checkpoint or the result."""

    job: int
    attempt: int
    member: int


class StopProcesses(Request[ProcessTable]):
    """Stops an attempt's processes, or every process if `job` is 0. Each gets `grace` ns for a last checkpoint."""

    job: int
    attempt: int
    grace: int


class Forget(Message):
    """Removes an attempt's exited processes from the table."""

    job: int
    attempt: int


class Reset(Request[ProcessTable]):
    """Kills all processes and begins an epoch higher than `above`."""

    above: int


class RuntimeStatus(Message, tag="Told"):
    """Notifies the agent that its runtime has started, a process has exited or a device has changed."""

    table: ProcessTable


class Unplug(Message):
    """Makes a device fail, or restores it if `back` is true."""

    device: int
    back: bool


# Checkpoints


class Newest(Message):
    """The newest checkpoint of a job, and whether its result was accepted."""

    step: int
    done: bool


class Fence(Request[Newest]):
    """Makes the checkpoint server refuse writes from the job's attempts with a number below `attempt`."""

    job: int
    attempt: int


class PutCheckpoint(Request[Newest]):
    """Saves a checkpoint after `step` ns of work."""

    job: int
    attempt: int
    step: int


class PutResult(Request[Newest]):
    """Saves the job's result."""

    job: int
    attempt: int


OK_CODE, ERROR_CODE, PERMANENT_ERROR_CODE, STOPPED_CODE, FENCED_CODE, DEVICE_CODE, VANISHED_CODE = range(7)
"""Exit codes. Every code but OK_CODE counts against the job's retries.

VANISHED_CODE means that the agent no longer finds a process that was running.
"""

NODE_CODES = (STOPPED_CODE, FENCED_CODE, VANISHED_CODE)
"""Exit codes for failures caused by the node rather than the job."""
