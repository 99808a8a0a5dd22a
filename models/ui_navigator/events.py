"""The events that the web server, the browser and the planner emit for the checks. `task` and `token` are task ids."""

from sim import Event


class Created(Event):
    """The server created its entity number `serial`."""

    kind: str
    title: str
    token: str
    owner: str
    serial: int


class ActAccepted(Event):
    """A page accepted an action of `task`."""

    task: str
    opener: str  # the task that opened the page's session
    named: int  # the page's render number when the action was planned
    epoch: int  # the page's render number now
    origin: str  # the web site that the action addresses
    verb: str
    element: str
    page: str = ""  # the page's location now
    modal: bool = False  # whether a modal dialog is open now


class Submitted(Event):
    """The browser submitted a form, which is irreversible."""

    task: str


class ActRefused(Event):
    """A page rejected an action."""

    task: str
    why: str


class Hindered(Event):
    """A task's session expired, or a modal dialog appeared."""

    task: str
    why: str


class Planned(Event):
    """The planner chose an action. If `erred` is true, the choice was a random mistake."""

    task: str
    erred: bool


class FormIssued(Event):
    """The server rendered a form with this nonce, at the time `at` on its clock."""

    nonce: int
    at: int


class SaveAccepted(Event):
    """The server creates an entity for the form with this nonce, at the time `at` on its clock."""

    nonce: int
    at: int


class SaveDropped(Event):
    """A submission will never take effect, because it came too late or was cancelled."""

    token: str


class Silence(Event):
    """The server created an entity, but sent an error or no reply."""

    token: str
