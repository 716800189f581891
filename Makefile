# Every target works in .venv, with the versions in constraints.txt. `make help` lists the targets.
# ARGS is passed to the program that a target starts: make run ARGS="play gossip", make test ARGS="-k gossip".

VENV := .venv
PY := $(VENV)/bin/python
ARGS ?=
NAME :=
PARTS :=
export PIP_DISABLE_PIP_VERSION_CHECK := 1
# Without cached bytecode, collecting the tests takes twice as long.
unexport PYTHONDONTWRITEBYTECODE
# A marker that `test` and `test-integration` leave out, because its tests have already run.
WITHOUT :=
NOT_RUN_YET := $(if $(WITHOUT), and not $(WITHOUT))
NOT_LONG := not slow and not fidelity and not terminal

# The first of these that is Python 3.15 or newer creates .venv. Set PYTHON to put another one first.
CANDIDATES = $(PYTHON) python3 $(addprefix python3.,15 16 17 18 19 20) python
CHOSEN_PYTHON = $(shell for python in $(CANDIDATES); do \
	$$python -c 'import sys; sys.exit(sys.version_info < (3, 15))' 2>/dev/null && echo $$python && break; done)

.DEFAULT_GOAL := help
.PHONY: help setup run test test-integration test-external test-scenario test-all test-slow fidelity test-screens coverage mutants lint format types contracts check release-check bench docs manual pictures wheel clean

help: ## list the targets
	@grep -E '^[a-z-]+:.*##' Makefile | awk -F ':.*## ' '{ printf "make %-17s %s\n", $$1, $$2 }'

setup: $(VENV)/.dev ## create .venv with the development tools

run: $(VENV)/.run ## open Swarmscope; ARGS="play gossip" skips the menu
	@$(VENV)/bin/swarmscope $(ARGS)

# No test uses pytest's log capture, which takes 3% of the time of such short tests.
test: $(VENV)/.dev ## run the quick tests
	$(PY) -m pytest -n auto --dist worksteal --benchmark-disable --check-selection -p no:logging -m "quick$(NOT_RUN_YET)" $(ARGS)

test-integration: $(VENV)/.dev ## run the integration tests
	$(PY) -m pytest -n auto --dist worksteal --benchmark-disable --check-selection -m "integration and $(NOT_LONG)$(NOT_RUN_YET)" $(ARGS)

test-external: $(VENV)/.external ## test with real SDKs, servers and a browser; CONTRIBUTING.md lists the programs
	$(PY) -m pytest -n auto --dist worksteal --benchmark-disable tests/external $(ARGS)

test-scenario: $(VENV)/.dev ## run every quick and integration test that uses one scenario: NAME=raft
	$(PY) -m pytest -n auto --dist worksteal --benchmark-disable --scenario="$(NAME)" -m "$(NOT_LONG) and not codebase" $(ARGS)

test-all: $(VENV)/.dev ## run the quick, integration, slow, fidelity and terminal tests
	$(PY) -m pytest -n auto --dist worksteal --benchmark-disable -m "" $(ARGS)

test-slow: $(VENV)/.dev ## run the slow and fidelity tests
	$(PY) -m pytest -n auto --dist worksteal --benchmark-disable -m "slow or fidelity" $(ARGS)

fidelity: $(VENV)/.dev ## compare with published results and write docs/evidence/fidelity.md
	$(PY) -m pytest -q -n auto --dist worksteal --benchmark-disable -m fidelity --fidelity-page=docs/evidence/fidelity.md $(ARGS)

test-screens: $(VENV)/.dev ## compare the snapshots, and test the program in a pseudo-terminal
	$(PY) -m pytest -n auto --dist worksteal --benchmark-disable -m "snapshot or terminal" $(ARGS)

coverage: $(VENV)/.coverage ## measure the branch coverage of the quick and integration tests, and write htmlcov/
	$(PY) -m pytest -n auto --dist worksteal --benchmark-disable --cov --cov-report=term --cov-report=html $(ARGS)

mutants: $(VENV)/.mutants ## break each rule of a protocol, and list what its quick tests miss: NAME=pbft
	@$(PY) -m tests.mutants "$(NAME)" $(ARGS)

lint: $(VENV)/.dev ## check code rules and formatting with ruff
	$(PY) -m ruff check .
	$(PY) -m ruff format --check .

format: $(VENV)/.dev ## apply ruff's fixes and formatting
	$(PY) -m ruff check --fix .
	$(PY) -m ruff format .

types: $(VENV)/.dev ## check types with mypy
	$(PY) -m mypy

contracts: $(VENV)/.dev ## check the import layers and the other rules for the source
	$(VENV)/bin/lint-imports
	$(PY) -m pytest -q --benchmark-disable tests/project/test_codebase.py tests/project/test_annotations.py

check: lint types contracts test test-integration ## run the linters and the quick and integration tests

release-check: ## run all that CI leaves out; PARTS="slow fidelity pythons digests site manual windows" selects parts
	bash .ci/release $(PARTS)

bench: $(VENV)/.dev ## measure the main results in about ten minutes; ARGS="--all" runs every benchmark
	@$(PY) -m tests.benchmarks $(ARGS)

docs: $(VENV)/.dev ## regenerate the reference pages of the manual
	$(PY) docs/tools/make_commands.py
	$(PY) docs/tools/make_keys.py
	$(PY) docs/tools/make_reference.py

manual: $(VENV)/.manual ## build the manual as a web site with a search, in build/manual/
	$(PY) docs/tools/make_manual.py

pictures: $(VENV)/.dev ## retake the screenshots and the animation
	$(PY) docs/tools/make_pictures.py $(ARGS)
	$(PY) docs/tools/make_animation.py

wheel: $(VENV)/.dev ## build a wheel in dist/
	$(PY) -m build --wheel

clean: ## remove .venv, build output and caches
	rm -rf $(VENV) build dist .pytest_cache .mypy_cache .ruff_cache .hypothesis .import_linter_cache .benchmarks
	rm -rf .coverage .coverage.* htmlcov
	find . -name __pycache__ -type d -prune -exec rm -rf {} +

# .run marks an environment that can run the program, .dev one that can also test it.
$(VENV)/.run: pyproject.toml constraints.txt | $(VENV)/bin/python
	@echo "Installing Swarmscope into $(VENV)"
	@$(call install,.)
	@touch $@

$(VENV)/.dev: pyproject.toml constraints.txt | $(VENV)/bin/python
	@echo "Installing Swarmscope and the development tools into $(VENV)"
	@$(call install,.[dev])
	@touch $(VENV)/.run $@

$(VENV)/.external: $(VENV)/.dev
	@echo "Installing the packages of the external tests into $(VENV)"
	@$(call install,.[test-external])
	@touch $@

$(VENV)/.coverage: $(VENV)/.dev
	@echo "Installing the coverage tools into $(VENV)"
	@$(call install,.[coverage])
	@touch $@

$(VENV)/.mutants: $(VENV)/.dev
	@echo "Installing the mutation tools into $(VENV)"
	@$(call install,.[mutants])
	@touch $@

$(VENV)/.manual: $(VENV)/.run
	@echo "Installing the tools for the manual into $(VENV)"
	@$(call install,.[manual])
	@touch $@

# pip names each package as it goes. Python compiles only the modules that are used, when it first imports them.
install = $(PY) -m pip install --no-compile -c constraints.txt -e '$(1)' >&2 || { echo "$(INSTALL_FAILED)" >&2; exit 1; }
INSTALL_FAILED = Swarmscope: the packages above could not be installed. Fix the cause and run make again. \
	If $(VENV) has a Python before 3.15, run make clean first.

$(VENV)/bin/python:
	@test -n "$(CHOSEN_PYTHON)" || { echo "Swarmscope needs Python 3.15 or newer, and found none; \
	install one, or give its path: make setup PYTHON=/path/to/python3" >&2; exit 1; }
	@test "$(or $(PYTHON),$(CHOSEN_PYTHON))" = "$(CHOSEN_PYTHON)" || \
	echo "$(PYTHON) is not Python 3.15 or newer, so Swarmscope uses $(CHOSEN_PYTHON)" >&2
	@$(CHOSEN_PYTHON) -c 'import ensurepip, venv' 2>/dev/null || { echo "Swarmscope needs Python's venv module, \
	which $(CHOSEN_PYTHON) lacks; on Debian and Ubuntu: apt install python3-venv" >&2; exit 1; }
	@echo "Creating $(VENV)"
	@$(CHOSEN_PYTHON) -m venv --clear $(VENV) || { rm -rf $(VENV); exit 1; }
