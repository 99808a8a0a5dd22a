"""Gives a process the same addresses on every host, after the real execve.

Usually the launcher has turned address randomisation off, and the layout is only verified. The seccomp profiles of
Docker, podman and containerd deny that. The stack and the heap are then moved to where they would have been, and
`Tracee.map` chooses the place of even the smallest mapping. Programs cannot tell the two ways apart.
"""

import os
from contextlib import suppress
from mmap import MAP_ANONYMOUS, MAP_PRIVATE, MAP_SHARED, PROT_EXEC, PROT_READ, PROT_WRITE

from sim.programs.abi.structure import ULONG
from sim.programs.host import Unavailable
from sim.programs.linux.calls import Errno
from sim.programs.linux.x86_64.abi import PAGE
from sim.programs.linux.x86_64.tracee import (
    _SCRATCH,
    _SCRATCH_BYTES,
    CLOCK_PAGE,
    MAP_FIXED,
    MAPPINGS_END,
    PLACE_MEMORY,
    Tracee,
    _addresses,
)

_STACK_END = 0x7FFF_FFFF_F000
_REAL_MAPPINGS_END = 0x7FFF_F7FF_F000
_MAP_GROWSDOWN = 0x100
_ARCH_SET_CPUID = 0x1012
_PR_SET_MM, _PR_SET_MM_MAP = 35, 14
_KEEP_EXECUTABLE = 0xFFFF_FFFF << 32  # the last word of struct prctl_mm_map: no auxiliary vector, and an exe_fd of -1
_FIXED_PRIVATE = MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED


def prepare(real: Tracee, clock_fd: int) -> None:
    """Add our vDSO and clock to the loader's stub. Raise Unavailable rather than go on with random addresses."""
    stub = real.register("rip") // PAGE * PAGE
    real.map_support_pages(real.register("rip"))
    real.map_file(clock_fd, CLOCK_PAGE, PAGE, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED, 0)
    if real.places_memory:
        try:
            _move_stack_and_heap(real, stub)
        except Errno as error:
            raise Unavailable(
                "address randomisation cannot be turned off here, and this kernel does not let the stack and the heap "
                f"be moved ({os.strerror(error.code)}; it needs CONFIG_CHECKPOINT_RESTORE); in Docker add "
                "--security-opt seccomp=unconfined"
            ) from None
    spans = (_addresses(span) for span, *_ in real.mappings())
    above = [span for span in spans if _SCRATCH + _SCRATCH_BYTES <= span.start < _STACK_END]
    if above[0].start <= MAPPINGS_END or above[-1].stop != _STACK_END or real.call("brk", 0) != stub + PAGE:
        raise Unavailable(f"the addresses of programs are random here, so no run would repeat; set {PLACE_MEMORY}=1")
    # The real vDSO varies in size, so the addresses below it are filled up.
    real.call("mmap", MAPPINGS_END, min(above[0].start, _REAL_MAPPINGS_END) - MAPPINGS_END, 0, _FIXED_PRIVATE, -1, 0)
    with suppress(Errno):  # not every processor can trap cpuid
        real.call("arch_prctl", _ARCH_SET_CPUID, 0)


def _move_stack_and_heap(real: Tracee, stub: int) -> None:
    """Also remove the real vDSO. Linux learns the new bounds, which brk and /proc/PID use."""
    span, permissions = next(fields[:2] for fields in real.mappings() if fields[-1] == "[stack]")
    stack, old_top = _addresses(span), real.register("rsp")
    shift = _STACK_END - stack.stop
    content = real.memory.read(old_top, stack.stop - old_top)
    count, first_string = ULONG.unpack_array(content[: 2 * ULONG.size])
    words = list(ULONG.unpack_array(content[: (first_string - old_top) // ULONG.size * ULONG.size]))
    pointers = [word and word + shift for word in words[1 : words.index(0, count + 2)]]  # argv, a null, and envp
    table = ULONG.pack_array([count, *pointers])
    top = old_top + shift
    strings_end = top + content.index(0, max(pointers) - top) + 1
    environment = [*pointers[count + 1 :], strings_end][0]

    real.call("munmap", _SCRATCH + _SCRATCH_BYTES, _STACK_END - _SCRATCH - _SCRATCH_BYTES)
    protection = PROT_READ | PROT_WRITE | (PROT_EXEC if "x" in permissions else 0)
    real.call("mmap", stack.start + shift, len(stack), protection, _FIXED_PRIVATE | _MAP_GROWSDOWN, -1, 0)
    real.memory.write(top, table + content[len(table) :])
    real.jump(real.register("rip"), top)

    heap = stub + PAGE
    code, data, strings = (stub, heap), (stub, heap), (pointers[0], environment, environment, strings_end)
    bounds = ULONG.pack_array([*code, *data, heap, heap, top, *strings, 0, _KEEP_EXECUTABLE])
    real.call("prctl", _PR_SET_MM, _PR_SET_MM_MAP, _SCRATCH, real.memory.write(_SCRATCH, bounds))
