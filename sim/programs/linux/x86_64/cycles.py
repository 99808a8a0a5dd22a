"""Proves by single steps that a thread goes round in a circle, and stops it at one fixed place of that circle.

If two rounds have the same registers and read the same values, the second changes nothing, and so will every further
one. The fixed place follows from the circle alone, so it does not matter when the thread was interrupted.
"""

import re
from collections.abc import Callable, Sequence
from contextlib import suppress
from typing import Final, NamedTuple

from sim.programs.linux.calls import Errno
from sim.programs.linux.x86_64.instructions import LENGTH_MAX, MemoryOperand, memory_operand
from sim.programs.linux.x86_64.tracee import Tracee

STEPS_MAX: Final = 8192
_ROUNDS_OF_COUNTING = 32  # within so many, the flags show whether a branch depends on the counter
_NOT_STEPPED = re.compile(
    rb"[\x26\x2e\x36\x3e\x40-\x4f\x64-\x67\xf2\xf3]*(?:\x0f[\x05\x34]|[\x9c\x9d\xcc\xcf]|\xcd[\x03\x80])"
)
"""A stepped call would reach the real kernel, pushf would reveal the trap flag, and int3 looks like a step.

After popf and iret, Linux takes the trap flag of the next step for the program's own, and leaves it set.
"""


class State(NamedTuple):
    """What a thread is about to do: the address of an instruction, and its inputs."""

    address: int
    inputs: bytes


Observe = Callable[[Tracee, bytes], bytes]
"""Returns the inputs of the instruction that begins with these bytes."""


def _all_inputs(real: Tracee, code: bytes) -> bytes:
    operand = memory_operand(code)
    value = b""
    if operand is not None:
        with suppress(Errno):  # a prefetch may name anything
            value = real.memory.read_some(_address(real, operand), 8)
    return real.general_registers() + real.float_registers() + value


def operand_address(real: Tracee) -> int:
    """Return the address of the memory that the thread's next instruction names, or 0. Raise Errno."""
    operand = memory_operand(real.memory.read_some(real.register("rip"), LENGTH_MAX))
    return 0 if operand is None else _address(real, operand)


def _address(real: Tracee, operand: MemoryOperand) -> int:
    segment, base, index = (
        real.register(name) if name else 0 for name in (operand.segment, operand.base, operand.scaled)
    )
    return (segment + base + index * operand.scale + operand.displacement) % (1 << 64)


def _inputs_of_branches(real: Tracee, code: bytes) -> bytes:
    is_branch = code[0] >> 4 == 7 or (code[0] == 0x0F and code[1] >> 4 == 8)
    return real.float_registers() + (real.flags().to_bytes(2) if is_branch else b"")


def _state(real: Tracee, observe: Observe) -> State | None:
    """Return None before an instruction that must not be stepped."""
    address = real.register("rip")
    try:
        code = real.memory.read_some(address, LENGTH_MAX)
    except Errno:
        return None
    return None if _NOT_STEPPED.match(code) else State(address, observe(real, code))


class Cycle(NamedTuple):
    """One round of a loop, from its fixed place on."""

    states: Sequence[State]
    observe: Observe

    def repeats(self, real: Tracee) -> bool:
        """Step through one more round, and return whether it was the same. If not, the thread stops on the way."""
        rounds = 1 if self.observe is _all_inputs else 2  # a value read in one round may reach its branch in the next
        followed = all(_state(real, self.observe) == state and real.step() for state in [*self.states] * rounds)
        return followed and _state(real, self.observe) == self.states[0]

    def move_on(self, real: Tracee, steps: int) -> "Cycle":
        """Take fewer steps than a round has, and return the round from the new place on."""
        for _ in range(steps):
            real.step()
        return Cycle([*self.states[steps:], *self.states[:steps]], self.observe)


def find_cycle(real: Tracee, steps_max: int) -> Cycle | None:
    """Find a loop that changes nothing."""
    return _find(real, _all_inputs, steps_max, rounds=2)


def find_counting_cycle(real: Tracee) -> Cycle | None:
    """Find a loop that may count its rounds, but does not seem to look at the count."""
    return _find(real, _inputs_of_branches, STEPS_MAX, rounds=_ROUNDS_OF_COUNTING)


def _find(real: Tracee, observe: Observe, steps_max: int, rounds: int) -> Cycle | None:
    states: list[State] = []
    visits: dict[State, list[int]] = {}
    while len(states) < steps_max and (state := _state(real, observe)) is not None:
        now = len(states)
        states.append(state)
        for earlier in reversed(visits.setdefault(state, [])):
            period = now - earlier
            if rounds * period > now:
                break
            if all(states[now - back] == states[earlier - back] for back in range((rounds - 1) * period + 1)):
                return _from_fixed_place(real, states[earlier:now], observe)
        visits[state].append(now)
        if not real.step():
            break
    return None


def _from_fixed_place(real: Tracee, states: list[State], observe: Observe) -> Cycle:
    """Step from the first of `states` to the place from which they sort lowest."""
    lowest = min(states)
    starts = [index for index, state in enumerate(states) if state == lowest]
    start = min(starts, key=lambda index: states[index:] + states[:index])
    return Cycle(states, observe).move_on(real, start)
