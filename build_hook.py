"""A Hatch build hook that rewrites imports for the wheel: `sim.world` becomes `seedstorm.sim.world`.

In the repository, `sim`, `models` and `reports` are top-level packages. `pyproject.toml` moves them under `seedstorm`
in the wheel, because users have packages with these names. The hook also compiles the C parts.
"""

import ast
import runpy
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from hatchling.builders.config import BuilderConfig
from hatchling.builders.hooks.plugin.interface import BuildHookInterface

PACKAGES = frozenset({"sim", "models", "reports"})
C_PARTS = "sim/programs/linux/x86_64"
PTH_CONTENT = "import seedstorm\n"
"""The content of `seedstorm.pth`. Python runs it at startup, which makes `sim` an alias of `seedstorm.sim`."""


class Hook(BuildHookInterface[BuilderConfig]):
    """Replaces the wheel's Python files with rewritten copies."""

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        """Write the copies to a temporary directory. Editable installs need none."""
        if version != "standard":
            return
        self._directory = tempfile.TemporaryDirectory()
        changed = {"seedstorm.pth": PTH_CONTENT.encode()}
        for file in self.build_config.builder.recurse_selected_project_files():
            if file.path.endswith(".py"):
                source = Path(file.path).read_bytes()
                if (new := below_seedstorm(source)) != source:
                    changed[file.distribution_path] = new
        for number, (path, content) in enumerate(changed.items()):
            copy = Path(self._directory.name, str(number))
            copy.write_bytes(content)
            build_data["force_include"][str(copy)] = path
        self._add_compiled_parts(build_data)

    def _add_compiled_parts(self, build_data: dict[str, Any]) -> None:
        """Compile what `command:` needs. Where that fails, the wheel stays pure, and only `command:` says why."""
        sys.path.insert(0, self.root)
        build, folder = runpy.run_path(str(Path(self.root, C_PARTS, "build.py"))), Path(self._directory.name, "built")
        try:
            build["compile_parts"](folder)
        except build["Unavailable"]:
            return
        build_data["force_include"][str(folder)] = f"seedstorm/{C_PARTS}/built"
        build_data |= {"pure_python": False, "tag": "py3-none-linux_x86_64"}

    def finalize(self, version: str, build_data: dict[str, Any], artifact_path: str) -> None:  # noqa: ARG002
        if version == "standard":
            self._directory.cleanup()


def below_seedstorm(source: bytes) -> bytes:
    """Add the prefix `seedstorm.` to all imports of PACKAGES. Line numbers do not change."""
    lines = source.splitlines(keepends=True)
    for line, column, old, new in sorted(_edits(ast.parse(source)), reverse=True):
        text = lines[line - 1]
        lines[line - 1] = text[:column] + text[column:].replace(old.encode(), new.encode(), 1)
    return b"".join(lines)


def _edits(tree: ast.Module) -> Iterator[tuple[int, int, str, str]]:
    """Yield (line, column, old text, new text) for each import to rewrite."""
    for node in ast.walk(tree):
        if isinstance(node, ast.ImportFrom) and node.module and not node.level and _is_relocated(node.module):
            yield node.lineno, node.col_offset, f"{node.module} ", f"seedstorm.{node.module} "
        elif isinstance(node, ast.Import):
            for name in node.names:
                if _is_relocated(name.name):
                    yield name.lineno, name.col_offset, name.name, _rewrite_target(name)


def _rewrite_target(name: ast.alias) -> str:
    """Rewrite the target of an `import` statement so that it still binds the same name."""
    if name.asname:
        return f"seedstorm.{name.name}"
    top = name.name.partition(".")[0]
    loaded = "" if top == name.name else f"seedstorm.{name.name}, "
    return f"{loaded}seedstorm.{top} as {top}"


def _is_relocated(module: str) -> bool:
    return module.partition(".")[0] in PACKAGES
