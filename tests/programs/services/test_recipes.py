"""What the recipes share: migrations, and other installations."""

import pytest

from models.servers.migrations import migration_files
from sim.scenario.errors import ScenarioErrors
from sim.world.crash_site import ModelCrash
from tests.programs.linux.running import needs_linux
from tests.programs.services.running import needs_servers


def write(folder, files):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)


@pytest.mark.parametrize(
    ("applied", "others"),
    [
        (["V1__z.sql", "V1_1__a.sql", "V2__9.sql", "V10__a.sql", "R__views.sql"], ["U2__9.sql", "README.md"]),
        (["2_a.up.sql", "10_countdown.sql"], ["2_a.down.sql"]),
        (["2024-02-01_a/up.sql", "2024-10-01_b/up.sql"], ["2024-02-01_a/down.sql"]),
    ],
)
def test_migrations_go_by_their_versions(tmp_path, applied, others):
    write(tmp_path, dict.fromkeys([*applied, *others], ""))
    assert migration_files(tmp_path) == [tmp_path / name for name in applied]


@pytest.mark.parametrize(
    ("model", "parameters", "message"),
    [
        ("mysql", {"migrations": "absent"}, "migrations: there is no folder 'absent'"),
        ("mysql", {"migrations": "no-sql"}, "expected files that end in .sql"),
        ("postgres", {"migrations": "goose"}, "would undo itself"),
        ("redis", {"installation": "absent"}, "installation: there is no installation 'absent'"),
        ("redis", {"installation": "./no-sql"}, "there is no bin/redis-server"),
        ("redis", {"installation": "./no-sql", "container": "./no-sql"}, "found both"),
        ("kafka", {"installation": "./no-sql"}, "libs/kafka_"),
        ("kafka", {"controllers": 3}, "fewer controllers"),
    ],
)
def test_a_mistake_is_named(project, model, parameters, message):
    write(project.folder, {"no-sql/README": "", "goose/1.sql": "-- +goose Up\n-- +goose Down\n"})
    with pytest.raises(ScenarioErrors, match=message):
        project.load(systems={"s": {"model": model, "parameters": parameters}})


@needs_linux
@needs_servers
def test_a_migration_sees_the_earlier_ones_and_its_error_names_its_line(project):
    first = "do $$ begin\ncreate table t (a int);\n\nend $$;"
    write(project.folder, {"schema/V2__t.sql": first, "schema/V10__again.sql": "\ncreate table t (a int);"})
    with pytest.raises(ModelCrash, match=r"V10__again.sql:2: .* already exists"):
        project.run(systems={"db": {"model": "postgres", "nodes": 1, "parameters": {"migrations": "schema"}}})
