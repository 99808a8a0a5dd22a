# Seedstorm: every target makes .venv first and needs only Python 3.11+, pip and make.
PYTHON ?= python3
VENV   := .venv
BIN    := $(VENV)/bin
PIP    := $(BIN)/python -m pip --disable-pip-version-check --quiet
PINS   := --constraint constraints.txt
JOBS   ?= auto
SEEDS  ?= 20000

.PHONY: docs demo images servers test slow-tests lint newest lock bench bench-rivals judge-go nightly wheel soak notebooks schema clean

$(VENV)/.ready: pyproject.toml constraints.txt
	$(PYTHON) -m venv $(VENV)
	$(PIP) install $(PINS) hatchling editables setuptools wheel
	$(PIP) install $(PINS) --no-build-isolation --editable .
	touch $@

$(VENV)/.tools: $(VENV)/.ready
	$(PIP) install $(PINS) --no-build-isolation --editable '.[dev]'
	touch $@

demo: $(VENV)/.ready  ## a five-node Raft store in a storm, then a planted bug that is caught
	$(BIN)/sim run scenarios/raft/partition.yaml
	@echo
	@echo "And now a follower that forgets its vote when it restarts (a planted bug; the scenario expects it to be found):"
	$(BIN)/sim run scenarios/known_bugs/forgets-vote.yaml

servers: .servers/.ready  ## unpack Debian's Redis, PostgreSQL, etcd and NATS into .servers; nothing is installed or started

# apt keeps its lists in .servers/apt, so this needs no root. It adds the libraries that this machine lacks.
APT := apt-get --quiet --quiet -o Dir::State::Lists=$(CURDIR)/.servers/apt/lists -o Dir::Cache=$(CURDIR)/.servers/apt \
	-o Debug::NoLocking=true -o APT::Sandbox::User=$(shell id -un)
.servers/.ready:
	rm -rf .servers
	mkdir -p .servers/apt/lists/partial .servers/apt/archives/partial
	$(APT) update
	$(APT) install --download-only --no-install-recommends --yes redis-server postgresql etcd-server nats-server
	find .servers/apt/archives -name '*.deb' -exec dpkg-deb --extract {} .servers ';'
	rm -rf .servers/apt
	touch $@

images: .images/index.json  ## build the container images of the tests in .images; it needs mmdebstrap, umoci and musl-tools

.images/index.json: $(wildcard tests/programs/containers/*.sh tests/programs/containers/hello.c scenarios/services/payments/*.py) | $(VENV)/.tools
	PYTHON=$(abspath $(BIN))/python tests/programs/containers/build_images.sh .images

include scenarios/servers/install/more-servers.mk $(wildcard scenarios/findings/*/build.mk)

# Hundreds of tests start a process, and each would compile the sources again where Python may write no bytecode.
unexport PYTHONDONTWRITEBYTECODE

test: $(VENV)/.tools  ## the quick tests; with CI=true, also the slow ones and a sample of the nightly ones
	$(BIN)/python -m pytest -n $(JOBS) -q $(ARGS)

nightly: $(VENV)/.tools  ## all tests, including every planted bug and the large servers
	SEEDSTORM_NIGHTLY=1 $(BIN)/python -m pytest -n $(JOBS) -q $(ARGS)

slow-tests: nightly  ## another name for it

lint: $(VENV)/.tools  ## style and types
	$(BIN)/ruff check .
	$(BIN)/ruff format --check .
	$(BIN)/mypy

docs: $(VENV)/.tools  ## build the site in site/; a broken link or anchor is an error
	NO_MKDOCS_2_WARNING=1 $(BIN)/mkdocs build --strict

wheel: $(VENV)/.tools  ## build the source archive, and from it a manylinux wheel, in dist/
	PYTHON=$(abspath $(BIN))/python .ci/wheel build dist

newest:  ## lint and test with the newest version of every dependency, in an environment of its own
	rm -rf .venv-newest
	$(MAKE) VENV=.venv-newest PINS= lint test

lock: $(VENV)/.tools  ## renew constraints.txt, the versions that the targets above install
	$(PIP) install --upgrade uv
	$(BIN)/uv pip compile pyproject.toml --extra dev --universal --upgrade --quiet \
		--custom-compile-command "make lock" --output-file constraints.txt

bench: $(VENV)/.tools  ## the quick benchmarks of the engine, the checkers and sweeps; benchmarks/README.md lists all
	$(BIN)/python -m benchmarks

bench-%: $(VENV)/.tools  ## one benchmark, such as: make bench-serving ARGS=policies
	$(BIN)/python -m benchmarks.$* $(ARGS)

bench-rivals: $(VENV)/.tools  ## installs other simulators into an environment of their own
	$(BIN)/python -m benchmarks rivals $(ARGS)

judge-go: $(VENV)/.ready  ## the tests of the installed Go's os, net, syscall and time, on a node; not as root
	$(BIN)/python -m benchmarks.judges $(ARGS)

soak: $(VENV)/.tools  ## long campaigns, hours: tests with all seeds and mutants, twenty seeds of each scenario, CPython's tests on a node, the engine's laws, false alarms (both go on where they were stopped), bugs found, checkers
	SEEDSTORM_SOAK=1 $(BIN)/python -m pytest -n $(JOBS) -q
	$(BIN)/python -m benchmarks.cpython
	$(BIN)/python -m benchmarks.laws --minutes 60
	$(BIN)/python -m benchmarks.soak --seeds $(SEEDS)
	$(BIN)/sim mutants --plain
	$(BIN)/python -m benchmarks.oracle

notebooks: $(VENV)/.tools  ## run every notebook and write its figures anew
	$(BIN)/python -m notebooks

schema: $(VENV)/.ready  ## write the JSON Schemas, docs/reference and the index of scenarios
	$(BIN)/sim schema > scenarios/schema.json
	$(BIN)/sim schema --output > docs/output.schema.json
	$(BIN)/python -m docs.generate
	$(BIN)/python -m docs.scenario_index

clean:
	rm -rf $(VENV) .venv-newest .servers .more-servers .images runs site dist build .pytest_cache .mypy_cache .ruff_cache .hypothesis
