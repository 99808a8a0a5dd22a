"""The paths that name protocol instances, such as `1/p-n3` for the promotion of n3 within instance 1."""


def split_path(instance: str) -> tuple[str, str]:
    """Return the path of an instance's parent, which is empty for a root, and the instance's own name.

    In a scenario with several systems, a party's name has a slash of its own, as in `1/p-abc/n3`.
    """
    parent, _, name = instance.rpartition("/")
    if "/" in parent and name[:1] == "n" and name[1:].isdecimal():
        parent, _, start = parent.rpartition("/")
        return parent, f"{start}/{name}"
    return parent, name
