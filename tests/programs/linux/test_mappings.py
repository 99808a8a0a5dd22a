"""What a program stores through a mapping is as durable, and as liable to fail, as what it writes."""

from pathlib import Path

from tests.programs.linux.running import compile_c, needs_linux, on_node, output

pytestmark = needs_linux

MAP = """int fd = open("f", O_CREAT | O_RDWR, 0600);
    ftruncate(fd, SIZE);
    char *page = mmap(NULL, SIZE, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);"""


def build(statements: str, folder: Path, size: int = 4096) -> Path:
    return compile_c(f"#define SIZE {size}L\nint main() {{ {MAP} {statements}; }}", folder)


def test_msync_reports_a_failed_sync(tmp_path: Path) -> None:
    binary = build('sleep(1), *page = 1, show("msync", msync(page, 1, MS_SYNC))', tmp_path)
    fault = {"at": "500ms", "for": "1s", "disk": {"nodes": "n1", "failing-fsync": 1}}
    assert output(on_node([binary], faults=[fault])) == ["msync = EIO"]


def test_msync_finds_a_mapping_that_mremap_has_moved(tmp_path: Path) -> None:
    move = "page = mremap(page, SIZE, SIZE, MREMAP_MAYMOVE | MREMAP_FIXED, 1L << 40)"
    binary = build(f"{move}, puts(page), *page = 'A', msync(page, 1, MS_SYNC), pause()", tmp_path)
    crash = {"at": "1s", "for": "100ms", "crash": {"nodes": "n1", "disk": "lose-unsynced"}}
    assert output(on_node([binary], faults=[crash])) == ["", "A"]


def test_a_mapping_does_not_repair_bit_rot(tmp_path: Path) -> None:
    before = 'if (*(long *)page) exit(!printf("%d\\n", !memcmp(page, page + 1, SIZE - 1)));'
    binary = build(f"{before} memset(page, 1, SIZE), fsync(fd), sleep(1), fsync(fd), pause()", tmp_path)
    rot = {"at": "500ms", "for": "100ms", "disk": {"nodes": "n1", "bit-rot": 1}}
    crash = {"at": "2s", "for": "100ms", "crash": {"nodes": "n1", "disk": "lose-unsynced"}}
    assert [output(on_node([binary], faults=faults)) for faults in ([crash], [rot, crash])] == [["1"], ["0"]]


def test_a_store_beyond_the_limit_of_a_file_is_reported(tmp_path: Path) -> None:
    result = on_node([build("page[SIZE - 1] = 1, pread(fd, &fd, 1, SIZE - 1)", tmp_path, 1 << 40)])
    assert any("storing beyond 1 GiB in a file is not simulated" in note for note in result.notes)


def test_a_disk_can_fill_while_the_program_that_mapped_a_file_is_down(tmp_path: Path) -> None:
    binary = build("puts(page), *page = 'A', pause()", tmp_path)
    kill = {"at": "1s", "for": "1s", "crash": {"nodes": "n1", "disk": "keep"}}
    full = {"at": "1500ms", "for": "100ms", "disk": {"nodes": "n1", "full": "0B"}}
    assert output(on_node([binary], faults=[kill, full])) == ["", "A"]
