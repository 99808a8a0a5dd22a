"""Helpers that all figures share: styled axes, captions, time windows and reproducible files."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, Literal

from sim.execution.result import Run
from sim.world.quantities import DURATION
from sim.world.units import SECOND

if TYPE_CHECKING:
    from matplotlib.axes import Axes

STYLE = Path(__file__).with_name("paper.mplstyle")

COLOURS = ("#0072B2", "#D55E00", "#009E73", "#CC79A7", "#E69F00", "#56B4E9", "#555555")
"""Okabe and Ito's colour-blind-safe palette."""
Dashes = Literal["-", "--", "-.", ":"] | tuple[int, tuple[int, ...]]
DASHES: tuple[Dashes, ...] = ("-", "--", "-.", ":", (0, (5, 1, 1, 1, 1, 1)), (0, (7, 2)), (0, (1, 1)))
MARKERS = ("o", "s", "^", "D", "v", "P", "X")
NEAR_BLACK = "#222222"
GREY = "#888888"

WindowBound = str | int | None
"""A time such as `5s`, a number of nanoseconds, or None for the start or end of the run."""


@contextmanager
def styled_axes(ax: "Axes | None", height: float = 3.0) -> Iterator["Axes"]:
    """Apply the project's style, and yield `ax` or new axes of the given height (inches)."""
    import matplotlib
    import matplotlib.pyplot as plt

    with plt.style.context(STYLE):
        if ax is None:
            _, ax = plt.subplots(figsize=(7.0, height))
        # A notebook's backend turns interactive mode on. Leaving the style context turns it off, so restore it.
        interactive = plt.isinteractive()
        yield ax
    matplotlib.interactive(interactive)


def panels(rows: int = 1, columns: int = 1, height: float = 2.6, *, share_y: bool = False) -> "list[Axes]":
    """Return a grid of styled axes in row order, to pass to figures as `ax`. `height` is in inches per row."""
    import matplotlib
    import matplotlib.pyplot as plt

    with plt.style.context(STYLE):
        _, grid = plt.subplots(rows, columns, figsize=(7.0, height * rows), sharey=share_y, squeeze=False)
        interactive = plt.isinteractive()
    matplotlib.interactive(interactive)
    return [ax for row in grid for ax in row]


def lanes_height(lanes: int, per_lane: float) -> float:
    """Return the inches for this many lanes. Beyond a dozen, a lane is only as high as its label."""
    return max(min(lanes, 12) * per_lane, lanes * 0.17)


def note_if_empty(ax: "Axes", is_empty: bool, text: str) -> None:
    if is_empty:
        box = {"facecolor": "white", "edgecolor": "none"}
        ax.text(0.5, 0.5, text, transform=ax.transAxes, ha="center", va="center", color=GREY, bbox=box, zorder=7)


def add_caption(ax: "Axes", text: str) -> None:
    from textwrap import fill

    label_length = max((len(label.get_text()) for label in ax.get_yticklabels()), default=0)
    shift = 4 * label_length if label_length > 12 else 0  # begin below long labels, to leave the axes their width
    ax.annotate(
        fill(text, 100),
        (0, 0),
        (-shift, -33),
        "axes fraction",
        "offset points",
        va="top",
        fontsize=7.5,
        color="#555555",
    )


def time_window_ns(run: Run, start: WindowBound, end: WindowBound) -> tuple[int, int]:
    """Return the start and end in ns. Raise ValueError if the window is empty."""
    begin_ns = 0 if start is None else start if isinstance(start, int) else DURATION.parse(start)
    end_ns = run.virtual_ns if end is None else end if isinstance(end, int) else DURATION.parse(end)
    if not begin_ns < end_ns:
        raise ValueError(f"the window from {start} to {end} is empty")
    return begin_ns, end_ns


def set_time_axis(ax: "Axes", begin_ns: int, end_ns: int) -> float:
    """Label the x axis in seconds or milliseconds of virtual time. Return the nanoseconds per axis unit."""
    ns_per_unit, name = (SECOND, "s") if end_ns - begin_ns >= 2 * SECOND else (SECOND // 1000, "ms")
    ax.set_xlabel(f"virtual time ({name})")
    ax.set_xlim(begin_ns / ns_per_unit, end_ns / ns_per_unit)
    return float(ns_per_unit)


def set_log_scale(ax: "Axes", which: Literal["x", "y"]) -> None:
    """Make an axis logarithmic, with plain tick labels: 10, 100, 1,000."""
    from matplotlib.ticker import FuncFormatter

    (ax.set_xscale if which == "x" else ax.set_yscale)("log")
    axis = ax.xaxis if which == "x" else ax.yaxis
    axis.set_major_formatter(FuncFormatter(lambda value, _: f"{value:,.10g}"))

    def format_minor(value: float, _: object) -> str:
        """Label the ticks between the powers of ten only if the axis would otherwise have hardly any labels."""
        low, high = sorted(axis.get_view_interval())
        first_digit = f"{value:e}"[0]
        return f"{value:,.10g}" if high < 4 * low or (high < 50 * low and first_digit in "25") else ""

    axis.set_minor_formatter(FuncFormatter(format_minor))


def add_lanes(ax: "Axes", names: tuple[str, ...], labels: Sequence[str] = ()) -> dict[str, int]:
    """Create a horizontal lane per name, from the top down. Return the y position of each."""
    ax.set_ylim(len(names) - 0.4, -0.6)
    ax.set_yticks(range(len(names)), labels or names)
    ax.grid(visible=False, axis="y")
    ax.tick_params(axis="y", length=0)
    return {name: index for index, name in enumerate(names)}


def save(ax: "Axes", path: str | Path) -> Path:
    """Save the figure of `ax` and return the path. Equal figures give byte-identical SVG and PNG files."""
    import matplotlib.pyplot as plt

    file = Path(path)
    metadata = {"Date": None} if file.suffix == ".svg" else {"Software": None} if file.suffix == ".png" else None
    with plt.style.context(STYLE):
        ax.get_figure(root=True).savefig(file, metadata=metadata)  # type: ignore[union-attr] # axes have a figure
    return file
