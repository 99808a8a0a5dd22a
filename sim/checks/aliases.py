"""Keeps the old names of class members working, also in users' subclasses of checks and specifications."""

from collections.abc import Mapping
from typing import Any

from sim.deprecation import RenamedAttribute, adopt_old_overrides

OLD_SPEC_MEMBERS = {
    "begin": "setup_ops",
    "exits": "dead_end_finder",
    "fitted": "for_history",
    "guess": "guess_order",
    "monitor": "decide_without_search",
    "plain": "ignores_client_and_time",
    "prepared": "for_part",
    "refuse": "expected_if_malformed",
    "refuse_false": "expected_if_write_is_false",
    "removable": "removable_groups",
    "replay": "find_order_flaw",
    "sanity": "find_obvious_violation",
    "say": "format_state",
    "silent": "blind_writes",
    "sweep": "decide_all_keys",
    "tells": "has_checkable_result",
    "verify": "find_certificate_flaw",
}
"""Old name -> current name, for the members of a sequential specification."""


class RenamedClassAttribute(RenamedAttribute):
    """An old name that can also be read from the class, as in ``Base.old_method(self)``.

    Reading the name from an instance gives a warning. Reading it from the class does not, because introspection reads
    every name of a class.
    """

    def __get__(self, instance: object, owner: type) -> Any:
        return getattr(owner, self._new, self) if instance is None else super().__get__(instance, owner)


def add_old_members(cls: type, new_names: Mapping[str, str]) -> None:
    """Give a class an alias for each old name."""
    for old, new in new_names.items():
        alias = RenamedClassAttribute(new)
        alias.__set_name__(cls, old)
        setattr(cls, old, alias)


def adopt_old_members(cls: type, new_names: Mapping[str, str]) -> None:
    """Let a subclass, or a mixin of it, override members under their old names. Call this in `__init_subclass__`."""
    for old, new in new_names.items():
        nearest = next(vars(base) for base in cls.__mro__ if old in vars(base) or new in vars(base))
        if new not in nearest and not isinstance(nearest[old], RenamedAttribute):
            setattr(cls, old, nearest[old])
    adopt_old_overrides(cls, **new_names)
    add_old_members(cls, {old: new for old, new in new_names.items() if new in vars(cls)})
