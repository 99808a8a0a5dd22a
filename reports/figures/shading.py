"""Draws faults in the same way in all figures: a colour and hatch per kind, background shading, and a legend."""

from collections.abc import Sequence
from typing import TYPE_CHECKING

from sim.execution.result import FiredFault, Run
from sim.faults import FAULTS, Fault

if TYPE_CHECKING:
    from matplotlib.axes import Axes
    from matplotlib.patches import Patch


def fault_colour_and_hatch(kind: str) -> tuple[str, str]:
    """Return the colour and hatch of a kind of fault."""
    style = FAULTS.get(kind, Fault).figure_style
    return style.colour, style.hatch


def fault_end_ns(fault: FiredFault, run: Run) -> int:
    """Return when the fault healed (ns), or the end of the run if it never did."""
    return run.virtual_ns if fault.heal_ns is None or fault.is_permanent else fault.heal_ns


def active_faults(run: Run, begin_ns: int, end_ns: int) -> list[FiredFault]:
    """Return the faults that overlap a time window, by start time."""
    active = [fault for fault in run.fired if fault.inject_ns < end_ns and fault_end_ns(fault, run) >= begin_ns]
    return sorted(active, key=lambda fault: (fault.inject_ns, fault.id))


def shade_faults(
    ax: "Axes", run: Run, begin_ns: int, end_ns: int, ns_per_unit: float, *, except_kinds: Sequence[str] = ()
) -> list["Patch"]:
    """Shade the periods with active faults and return legend patches."""
    faults = active_faults(run, begin_ns, end_ns)
    for fault in (fault for fault in faults if fault.kind not in except_kinds):
        colour, hatch = fault_colour_and_hatch(fault.kind)
        left, right = max(fault.inject_ns, begin_ns) / ns_per_unit, min(fault_end_ns(fault, run), end_ns) / ns_per_unit
        ax.axvspan(left, right, facecolor=colour, alpha=0.10, hatch=hatch, edgecolor=colour, linewidth=0, zorder=0)
    mark_settle_phase(ax, run, begin_ns, end_ns, ns_per_unit)
    return fault_legend_patches([fault.kind for fault in faults])


def fault_legend_patches(kinds: Sequence[str]) -> list["Patch"]:
    from matplotlib.patches import Patch

    return [
        Patch(
            facecolor=f"{fault_colour_and_hatch(kind)[0]}30",
            edgecolor=fault_colour_and_hatch(kind)[0],
            hatch=fault_colour_and_hatch(kind)[1],
            linewidth=0.5,
            label=kind,
        )
        for kind in dict.fromkeys(kinds)
    ]


def mark_settle_phase(ax: "Axes", run: Run, begin_ns: int, end_ns: int, ns_per_unit: float) -> None:
    """Draw a line at the start of the settle phase, the final part of a run in which all faults are healed."""
    at = run.settle_start_ns
    if at is not None and begin_ns < at < min(end_ns, run.virtual_ns):
        ax.axvline(at / ns_per_unit, color="#222222", linewidth=0.9, linestyle=(0, (4, 3)), zorder=1)
        ax.annotate(
            "all healed",
            (at / ns_per_unit, 1),
            (0, 2),
            ("data", "axes fraction"),
            "offset points",
            ha="center",
            va="bottom",
            fontsize=7,
            color="#222222",
        )


def legend_on_right(ax: "Axes", handles: Sequence[object], title: str = "") -> None:
    if handles:
        ax.legend(handles=list(handles), title=title or None, loc="upper left", bbox_to_anchor=(1.005, 1.02))
