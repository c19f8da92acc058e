# The one interface to build, test and release cerberus. `make help` lists the
# targets; .ci/run calls them in the same way as a person does.

SHELL       := bash
.SHELLFLAGS := -euo pipefail -c
.ONESHELL:
.DELETE_ON_ERROR:
.DEFAULT_GOAL := help
MAKEFLAGS   += --warn-undefined-variables --no-builtin-rules --no-print-directory

# The product is pure Go and static; only `race` needs cgo, and says so.
export CGO_ENABLED := 0

# All targets use the same flags, so they share their compiled packages; docs/RATIONALE.md explains
# each flag. Guests and `make release` ignore them. For a debugger, use a plain `go build`.
FAST_BUILD := -trimpath -gcflags=all=-dwarf=false -ldflags=-s '-toolexec=env GOGC=off GOMEMLIMIT=2GiB' \
	'-gcflags=github.com/cerberus-host/cerberus/proto/gen/...connect=-dwarf=false -l'
export GOFLAGS := $(FAST_BUILD) $(shell go env GOFLAGS)

TOOLS      := bin/tools
TOOL_LIST  := .ci/tools.txt
TOOL_NAMES := $(shell awk '!/^\#/ && NF == 3 { print $$1 }' $(TOOL_LIST))
GENERATORS := $(shell awk '$$4 == "generate" { print $$1 }' $(TOOL_LIST))
RELEASERS  := $(shell awk '$$4 == "release" { print $$1 }' $(TOOL_LIST))
SDK        := ./sdk-wasm/go/...
FAULTS     := test/faults

# `make rust` installs a toolchain here if the machine's cannot build Brains.
RUST       := $(TOOLS)/rust
export PATH := $(CURDIR)/$(RUST)/bin:$(PATH)

# Packages whose results are goldens that must not depend on the machine. The engine for GPUs is
# linked dynamically, which an emulator of another machine cannot run.
GOLDEN_PACKAGES = $(shell go list ./fhe/... ./plugins/... | grep -v /fhe/cuda)

FUZZ_TIME ?= 30s

# What `make record-release` records.
RELEASE ?=

# The seeds that `make sim` plays, and the first of them, which is also the seed of the Python tests.
SEEDS ?= 200
START ?= 1

.PHONY: help
help: ## List the targets
	@awk -f tools/help.awk Makefile

VERBOSE ?=

.PHONY: try
try: ## Build the program, prove a Brain's answer, and score a table with a sealed model; VERBOSE=1 adds details
	@echo 'Building bin/cerberus, which takes a few minutes the first time.'
	go build -o bin/cerberus ./cmd/cerberus
	examples/try.sh $(if $(VERBOSE),--verbose)

.PHONY: deps
deps: $(addprefix $(TOOLS)/,$(TOOL_NAMES)) ## Download the modules and install the linter
	go mod download
	(cd $(FAULTS) && go mod download)

.PHONY: rust
rust: ## Install Rust's target for Brains, with rustup or from conda-forge
	[[ ! -d $$(rustc --print target-libdir --target wasm32-unknown-unknown 2>/dev/null) ]] || exit 0
	if command -v micromamba >/dev/null; then
		micromamba create -y -q -p $(CURDIR)/$(RUST) -c conda-forge rust=1.96.0 rust-std-wasm32-unknown-unknown=1.96.0
	elif command -v rustup >/dev/null; then
		rustup target add wasm32-unknown-unknown
	else
		echo 'rust: skipped: it needs micromamba or rustup'
	fi

.PHONY: install
install: ## Install cerberus into GOBIN (default: ~/go/bin)
	go install ./cmd/cerberus

.PHONY: build
build: ## Build bin/cerberus, bin/cerberus-gpu and the Brains that ship, in bin/brains
	go build -o bin/cerberus ./cmd/cerberus
	go build -o bin/cerberus-gpu ./cmd/cerberus-gpu
	rm -rf bin/brains
	mkdir -p bin/brains
	for manifest in plugins/*/manifest.json; do
		bin/cerberus brain build "$${manifest%/manifest.json}" --out bin/brains
	done

.PHONY: demo
demo: build ## Start a node, ask the Brains real questions under encryption, stop
	examples/quickstart.sh

.PHONY: demo-chat
demo-chat: build ## Download SmolLM2-135M, chat with it on a node that cannot read the prompt (270 MB)
	examples/chat.sh

.PHONY: demo-transformer
demo-transformer: build ## Train a classifier on BERT-tiny, and run all of it on an encrypted text (minutes)
	examples/transformer.sh

.PHONY: demo-library
demo-library: build ## Start three nodes, search Go's documentation privately, check their disks for the query
	examples/library.sh

.PHONY: demo-sealed
demo-sealed: build ## Sell the answers of a hidden model in four commands, screen against a hidden list, search the disks
	examples/sealed.sh

.PHONY: demo-audit
demo-audit: ## Audit recorded quotes, of an honest vendor and of one that leaves out a tree
	go build -o bin/ ./cmd/cerberus ./tools/impostor
	examples/audit.sh

.PHONY: demo-quote
demo-quote: ## Price applicants over HTTP from a secret model, with reasons and without keys
	go build -o bin/cerberus ./cmd/cerberus
	examples/quote.sh

.PHONY: demo-study
demo-study: build ## Start three nodes, run an exact and a private study of three hospitals, ask their models encrypted
	examples/study.sh

.PHONY: demo-network
demo-network: build ## Start three nodes, pay one question on its proof while the leader dies, refund another
	examples/network.sh

.PHONY: demo-mine
demo-mine: build ## Start three nodes and three bonded workers, of which one cheats and one is killed
	examples/mine.sh

.PHONY: demo-agent
demo-agent: build ## Let an MCP client find a Brain and pay for proven answers until its allowance is used up
	examples/agent.sh

.PHONY: demo-cluster
demo-cluster: build ## Make a setup with three parties, start three nodes, kill their leader
	examples/cluster.sh

# The build tag `next` makes a program of the next level, with the next version of whatever has
# versions, to test what an upgrade will do. These packages have files of their own for it; those
# that would compile most others once more are left to `make test-next`.
NEXT_PACKAGES = $(shell grep -rl --include='*.go' '^//go:build next$$' . | xargs -r dirname | sort -u | \
	grep -vxE './(client|fhe/squeeze|host|host/(miner/worker|validator)|proofs/(bundle|identity))')
TEST_NEXT     = go test -vet=off -tags next -run 'Compilers|Golden|Later|Level|Next|Version'

# Tests of clusters wait much of their time, so more packages run at once than there are cores, and
# the longest of them start first.
PARALLEL      = $(shell echo $$((2 * $$(getconf _NPROCESSORS_ONLN) + 1)))
LONGEST      := ./cmd/cerberus ./host ./client
longest-first = $(filter $(1),$(LONGEST)) $(filter-out $(LONGEST),$(1))

# Less garbage collection saves CPU time, and costs memory that `test-slow` and `race` cannot spare.
# A test that depends on the collector sets its own value.
quick stress test test-heavy test-next: export GOGC ?= 400

# The targets test, test-heavy, test-slow and race take the packages that match ONLY and not EXCEPT.
# $(call choose,FLAGS) lists their directories, as the go command sees them with those flags.
ONLY       ?= ./...
EXCEPT     ?=
directories = $(patsubst $(shell go list -m)/%,./%,$(shell go list -e -find $(1)))
choose      = $(filter-out $(if $(EXCEPT),$(call directories,$(1) $(EXCEPT))),$(call directories,$(1) $(ONLY)))
CHOSEN      = $(or $(call choose,),$(error ONLY and EXCEPT leave no package))

# The revision that `make quick` compares the working tree with.
BASE ?= HEAD

.PHONY: quick
quick: $(TOOLS)/golangci-lint ## Test and lint the packages that changed since BASE (HEAD)
	tools/quick.sh $(BASE)

.PHONY: list-skipped
list-skipped:
	@[[ -d ../shared/data ]] ||
		echo 'skipped: the tests that retrain the shipped Brains (no data sets in ../shared/data)'
	[[ -n $${CERBERUS_MODELS-} ]] ||
		echo 'skipped: the tests that import a directory of trained models (CERBERUS_MODELS)'
	[[ -n $${CERBERUS_PYTHON-} ]] ||
		echo "skipped: the test with OpenAI's Python package (make test-openai)"
	[[ -d $$(rustc --print target-libdir --target wasm32-unknown-unknown 2>/dev/null) ]] ||
		echo 'skipped: the SDK for Rust (make rust)'
	{ command -v clang && command -v wasm-ld; } >/dev/null ||
		echo 'skipped: the SDK for C (clang and lld)'

# The timeout catches hanging tests; a busy machine can exceed the default of 10 minutes. The
# linters run vet, with more checks than `go test` does.
GO_TEST := go test -json -vet=off -p $(PARALLEL) -timeout 40m

# With CLUSTER=1, `make test` includes the tests that call slowtest.Heavy.
CLUSTER ?=

# The packages of `make test`. `make check` runs the tests of the repository's linter.
TESTED = $(call longest-first,$(filter-out ./tools/internal/lint,$(CHOSEN)))

# The run with the tag next skips nothing, because `make test-heavy` does not set that tag.
.PHONY: test
test: list-skipped ## Run the tests, except most of those that start nodes or take long (minutes)
	@go build -o bin/testreport ./tools/testreport
	next='$(filter $(call choose,-tags next),$(NEXT_PACKAGES))'
	export CERBERUS_QUICK=$(if $(CLUSTER),,1) CERBERUS_QUICK_KEEP=TestMainJobs
	{
		status=0
		$(GO_TEST) $(TESTED) || status=$$?
		[[ -z $$next ]] || CERBERUS_QUICK= $(TEST_NEXT) -json $$next || status=$$?
		exit $$status
	} 2>&1 | tee bin/test.json | bin/testreport

# A selection of packages may have no heavy test. If the whole module has none, the first pass is broken.
.PHONY: test-heavy
test-heavy: ## Run the tests that the last `make test` skipped as heavy
	@[[ -f bin/test.json ]] || { echo 'test-heavy: run `make test` first' >&2; exit 2; }
	bin/testreport -heavy $(if $(filter-out ./...,$(ONLY))$(EXCEPT),-allow-none) <bin/test.json >bin/heavy.txt
	packages=$$(awk -v chosen=' $(CHOSEN) ' 'index(chosen, " " $$1 " ") { print $$1 }' bin/heavy.txt)
	if [[ -z $$packages ]]; then
		echo 'test-heavy: the last `make test` skipped no heavy test in these packages'
		exit 0
	fi
	first=$$(grep -xF $(addprefix -e ,$(LONGEST)) <<<"$$packages") || true
	CERBERUS_QUICK= $(GO_TEST) -count=1 -exec '"$(CURDIR)/tools/run-listed.sh" "$(CURDIR)/bin/heavy.txt"' \
		$$first $$packages 2>&1 | tee bin/test-heavy.json | bin/testreport

.PHONY: test-cluster
test-cluster: ## Run the tests of `make test` and `make test-heavy` in one pass
	$(MAKE) test CLUSTER=1

.PHONY: test-next
test-next: ## Run the tests of levels and versions with the build tag next
	$(TEST_NEXT) ./proofs/... ./fhe/squeeze ./raftstore/... ./client ./host/...

# `make test-slow` and `make race` test only those chosen packages that have a file which matches the
# pattern $(1). `make test CLUSTER=1` covers the others as well as they could.
selected = $(filter $(shell grep -rlE --include='*.go' '$(1)' . | xargs dirname),$(CHOSEN))

# Files that read the tag slow, and files that run goroutines, or nodes which do.
SLOW_FILES       := slowtest\.(Only|Or|Asked|Late)\b|go:build.*slow|/fhe/fhetest"
CONCURRENT_FILES := ^\s*go \w|\.Go\b|"sync(/atomic)?"|/(hosttest|raftstoretest)"|slowtest\.Heavy

.PHONY: test-slow
test-slow: list-skipped test-next test-upgrade test-service test-survey test-tariffs $(TOOLS)/goreleaser $(TOOLS)/grpcurl ## Run the slow tests: full parameter sets, every crash point, upgrades
	@go test -vet=off -tags slow -timeout 120m $(call selected,$(SLOW_FILES))

# PKG is the package that `make stress` tests, RUN a pattern for its tests, and COUNT their runs.
PKG   ?=
RUN   ?= .
COUNT ?= 20

.PHONY: stress
stress: ## Run the tests RUN of the package PKG 20 times beside two busy loops
	[[ -n '$(PKG)' ]] || { echo 'stress: name a package, as in make stress PKG=./host RUN=TestStaleReads' >&2; exit 2; }
	go test -vet=off -run '^$$' '$(PKG)' >/dev/null
	trap 'kill $$(jobs -p)' EXIT
	for _ in 1 2; do while :; do :; done & done
	go test -vet=off -count=$(COUNT) -failfast -timeout 0 -run '$(RUN)' '$(PKG)'

# PART is the part of `make test-release` to run, and SKIP names targets to leave out, separated by
# spaces. With RESUME=1 it continues the last run, and does not repeat the targets that passed.
PART   ?=
SKIP   ?=
RESUME ?=

.PHONY: test-release
test-release: ## Run every test target that CI omits (hours), or only PART=N; list the skipped ones
	PART='$(PART)' SKIP='$(SKIP)' RESUME='$(RESUME)' PYTHON='$(PYTHON)' exec tools/test-release.sh

.PHONY: test-s3
test-s3: $(TOOLS)/versitygw ## Build an S3 server and test host/internal/bucket against it
	go test -count=1 -v ./host/internal/bucket

.PHONY: test-web
test-web: ## Use the page of `cerberus web` in Chromium, beside a node of its own (needs npm)
	go build -o bin/cerberus ./cmd/cerberus &
	cd cmd/internal/frontend/webui/browser
	npm ci --silent
	wait $$!
	npm run --silent check &
	CERBERUS_BINARY=$(CURDIR)/bin/cerberus npm test --silent
	wait $$!

.PHONY: test-web-poll
test-web-poll: ## Take part in a whole poll from the page, in Chromium (needs npm, 2 minutes)
	go build -o bin/cerberus ./cmd/cerberus
	cd cmd/internal/frontend/webui/browser
	npm ci --silent
	CERBERUS_BINARY=$(CURDIR)/bin/cerberus node --test-reporter=spec poll.js

.PHONY: test-web-written
test-web-written: ## Ask written Brains from the page, on one node and on three, in Chromium (needs npm, minutes)
	go build -o bin/cerberus ./cmd/cerberus
	cd cmd/internal/frontend/webui/browser
	npm ci --silent
	CERBERUS_BINARY=$(CURDIR)/bin/cerberus node --test-reporter=spec written.js
	CERBERUS_BINARY=$(CURDIR)/bin/cerberus node --test-reporter=spec cluster.js

.PHONY: web-pictures
web-pictures: ## Put screenshots of every page of `cerberus web` into bin/pictures (needs npm and Chromium)
	go build -o bin/cerberus ./cmd/cerberus
	cd cmd/internal/frontend/webui/browser
	npm ci --silent
	CERBERUS_BINARY=$(CURDIR)/bin/cerberus node pictures.js $(CURDIR)/bin/pictures

.PHONY: test-web-client
test-web-client: ## Ask with package client from a web page in Chromium (builds for js/wasm, minutes)
	go build -o bin/cerberus ./cmd/cerberus
	GOOS=js GOARCH=wasm go build -ldflags='-s -w' -o bin/ask.wasm ./cmd/cerberus-wasm
	cp "$$(go env GOROOT)/lib/wasm/wasm_exec.js" bin
	cd cmd/internal/frontend/webui/browser
	npm ci --silent
	CERBERUS_BINARY=$(CURDIR)/bin/cerberus CERBERUS_WASM=$(CURDIR)/bin node --test-reporter=spec origin.js

# Empty values run all steps from the oldest release, 0.7.0 and the latest; FROM is a commit, `latest`
# or `all`. A shallow clone lacks the releases' commits.
STEPS ?=
FROM  ?=

.PHONY: test-upgrade
test-upgrade: ## Upgrade a cluster from the oldest release, 0.7.0 and the latest (or FROM)
	go run ./test/upgrade $(if $(STEPS),-steps $(STEPS)) $(if $(FROM),-from $(FROM))

define need-namespaces
	if [[ $$(id -u) != 0 || ! -w /dev/fuse || ! -w /dev/net/tun ]] || ! unshare -fmnp --mount-proc true; then
		echo '$@: skipped: it needs root, namespaces, /dev/fuse and /dev/net/tun'
		exit 0
	fi
endef

# Nodes are processes of their own there, on disks and in networks that fail.
.PHONY: test-faults
test-faults: build ## Break disks, network and processes under real nodes (needs root, /dev/fuse)
	$(need-namespaces)
	command -v promtool >/dev/null || echo 'test-faults: skipped: the alert rules (promtool)'
	cd $(FAULTS)
	CERBERUS_BINARY=$(CURDIR)/bin/cerberus go test -count=1 -p 1 -timeout 60m -v ./...

.PHONY: test-links
test-links: ## Run a short seeded part of test-faults: a blocked port, and clients that lose their links
	$(need-namespaces)
	go build -o bin/cerberus ./cmd/cerberus
	cd $(FAULTS)
	CERBERUS_BINARY=$(CURDIR)/bin/cerberus go test -count=1 -vet=off -short \
		-run 'TestLinksBetweenNodes|TestClientLinkDuringQuestion' .

.PHONY: test-alerts
test-alerts: ## Check the alert rules, and that each fault fires one (needs promtool)
	promtool check rules deploy/prometheus/alerts.yml deploy/prometheus/serve.yml
	promtool test rules deploy/prometheus/alerts_test.yml deploy/prometheus/serve_test.yml
	go test -count=1 -tags slow -run '^TestDoctor|^TestMonitoring' ./cmd/cerberus

.PHONY: test-constant-time
test-constant-time: ## Check with Valgrind that no branch or address depends on a row, a label or a key
	@if [[ $$(go env GOOS GOARCH | xargs) != 'linux amd64' ]]; then
		echo '$@: skipped: it needs linux/amd64'
		exit 0
	fi
	command -v valgrind >/dev/null || { echo "$@: install Valgrind, such as Debian's valgrind" >&2; exit 2; }
	CERBERUS_VALGRIND=valgrind go test -count=1 -vet=off -run '^TestConstantTime$$' \
		./fhe/lattigo ./internal/seal/garble

# GUARDS has names or patterns of patches in test/guards. Empty means all.
GUARDS ?=

.PHONY: test-guards
test-guards: ## Remove each security check of test/guards in turn, and require that its test fails (needs valgrind and redis-server)
	CERBERUS_VALGRIND=valgrind go run ./tools/guards $(foreach pattern,$(GUARDS),'$(pattern)')

# ESTIMATOR is your checkout of github.com/malb/lattice-estimator.
ESTIMATOR     ?=
ESTIMATOR_ENV := bin/estimator-env

$(ESTIMATOR_ENV)/installed: tools/lattice/requirements.txt
	python3 -m venv $(ESTIMATOR_ENV)
	$(ESTIMATOR_ENV)/bin/python -m pip install --quiet --no-compile --only-binary :all: -r $<
	touch $@

.PHONY: estimate-security
estimate-security: ## Run the lattice estimator in ESTIMATOR=PATH on every parameter set (minutes; installs passagemath)
	@if [[ ! -f '$(ESTIMATOR)/estimator/lwe.py' ]]; then
		echo '$@: clone github.com/malb/lattice-estimator, and pass its path as ESTIMATOR=PATH' >&2
		exit 2
	fi
	$(MAKE) --silent $(ESTIMATOR_ENV)/installed
	go run ./tools/lattice | $(ESTIMATOR_ENV)/bin/python -B tools/lattice/estimate.py '$(ESTIMATOR)'

.PHONY: sim
sim: ## Simulate clusters with faults: SEEDS (200) seeds from START (1)
	go run ./test/simulate -seeds $(SEEDS) -start $(START)

.PHONY: check
check: $(addprefix $(TOOLS)/,$(TOOL_NAMES)) ## Formatting, linters, generated code, schemas, module files, house rules
	before=$$(git status --porcelain)
	go mod tidy -diff
	(cd $(FAULTS) && go mod tidy -diff)
	(cd examples/go && go mod tidy -diff)
	tools/lint.sh
	# With the flags that Brains are built with, so that the tests find the standard library compiled.
	GOFLAGS=-trimpath GOOS=wasip1 GOARCH=wasm go vet $(SDK)
	go test -count=1 -vet=off ./tools/internal/lint/...
	if [[ "$$(git status --porcelain)" != "$$before" ]]; then
		echo 'check: the checks themselves changed files:' >&2
		git status --porcelain >&2
		exit 1
	fi

.PHONY: check-scripts
check-scripts: $(TOOLS)/actionlint ## Lint the shell scripts and the GitHub workflow (needs shellcheck)
	shellcheck -x -P SCRIPTDIR .ci/run examples/*.sh tools/*.sh deploy/systemd/*.sh fhe/cuda/*.sh test/*/*.sh
	$(TOOLS)/actionlint .github/workflows/*.yml

PYTHON_TOOLS := $(TOOLS)/python

$(PYTHON_TOOLS)/installed: .ci/python-tools.txt
	@echo "install" $$(grep -v '^#' $<)
	python3 -m venv $(PYTHON_TOOLS)
	$(PYTHON_TOOLS)/bin/python -m pip install --quiet --no-compile -r $<
	touch $@

.PHONY: check-python
check-python: $(PYTHON_TOOLS)/installed ## Lint all Python, and check the package's types (installs ruff and mypy)
	$(PYTHON_TOOLS)/bin/ruff format --no-cache --diff --quiet python examples test/mcp tools/lattice tools/site $(PEERS) \
		tools/tables
	$(PYTHON_TOOLS)/bin/ruff check --no-cache .
	$(PYTHON_TOOLS)/bin/mypy --config-file python/pyproject.toml --cache-dir bin/mypy-cache \
		python/cerberus_host python/hatch_build.py examples/tumour test/mcp $(PEERS) \
		tools/site/build.py tools/site/python_api.py tools/lattice/estimate.py tools/tables
	$(PYTHON_TOOLS)/bin/mypy --config-file python/pyproject.toml --cache-dir bin/mypy-cache examples/quote

SITE_TOOLS := $(TOOLS)/site

# The directory that `make docs` writes.
SITE ?= bin/site

$(SITE_TOOLS)/installed: tools/site/requirements.txt
	python3 -m venv --clear $(SITE_TOOLS)
	$(SITE_TOOLS)/bin/python -m pip install --quiet --no-compile -r $<
	(cd $(SITE_TOOLS) && tar -xzf "$$(npm pack --silent iframe-worker@1.0.4)")
	touch $@

.PHONY: docs
docs: $(SITE_TOOLS)/installed ## Build the manual as a site in bin/site, and check its links (needs Python and npm)
	@$(SITE_TOOLS)/bin/python -B -m unittest discover --quiet --start-directory tools/site
	$(SITE_TOOLS)/bin/python -B tools/site/build.py $(SITE) $(SITE_TOOLS)/package
	echo 'Open $(SITE)/index.html in a browser.'

# What passes here is recorded beside the generated code, by digest. So `make check` notices every
# schema that did not pass, without the minutes that it takes to build buf.
.PHONY: generate
generate: $(addprefix $(TOOLS)/,$(GENERATORS)) ## Check the schemas, regenerate the code and record its digests
	$(TOOLS)/buf lint
	$(TOOLS)/buf format --path proto/cerberus --diff --exit-code
	$(TOOLS)/buf breaking --against proto/image.binpb
	rm -rf proto/gen
	$(TOOLS)/buf generate
	go generate ./...
	go test -count=1 -run '^TestGeneratedCode$$' ./tools/internal/lint -update

.PHONY: record-release
record-release: $(TOOLS)/buf ## Record the documented programs and the schemas of a release: RELEASE=COMMIT
	tools/record-programs.sh '$(RELEASE)' >'test/released/testdata/$(RELEASE).txtar'
	# The guest of recipes stays in the program from then on.
	sed -i 's/^sha256:[0-9a-f]*$$/& $(RELEASE)/' internal/recipe/pack/guests/list.txt
	$(TOOLS)/buf build --exclude-source-info -o proto/image.binpb
	$(MAKE) generate

# One package at a time, because several write to the same page.
.PHONY: golden
golden: ## Regenerate all golden files; review the diff before you commit it
	list=$$(go list -f '{{.ImportPath}} {{.TestImports}} {{.XTestImports}}' ./... |
		awk '/internal\/goldentest/ { print $$1 }')
	go test -p 1 $$list -update
	python3 tools/site/python_api.py >docs/reference/python-api.md

# Also after a rebase that meets another such change: take either file, and run this.
.PHONY: brains
brains: ## Rebuild the Brains that are embedded in the binary
	go test -count=1 -run '^Test(Shipped|Guest)$$' ./cmd/internal/author/toolchain -update
	go test -count=1 -run '^TestGuest$$' ./cmd/internal/language/convert ./cmd/internal/bert/oneround -update

KERNELS    := fhe/cuda/driver/internal/kernels
CUDA_TOOLS := bin/cuda-tools

.PHONY: cuda
cuda: ## Compile the kernels for GPUs to PTX (needs clang-19)
	go test -count=1 -run '^TestPTX$$' ./$(KERNELS) -update

# ptxas is not free, so nothing of it is committed or shipped; the driver has its own.
$(CUDA_TOOLS)/ptxas:
	@tools/fetch-ptxas.sh $(CUDA_TOOLS)

.PHONY: cuda-tools
cuda-tools: $(CUDA_TOOLS)/ptxas ## Fetch NVIDIA's assembler and put the kernels through it (needs apt-get)
	gunzip -c $(KERNELS)/kernels.ptx.gz >$(CUDA_TOOLS)/kernels.ptx
	for architecture in sm_75 sm_80 sm_90; do
		$(CUDA_TOOLS)/ptxas -v -arch=$$architecture -o $(CUDA_TOOLS)/$$architecture.cubin \
			$(CUDA_TOOLS)/kernels.ptx
	done

SHORT ?=

.PHONY: gpu-check
gpu-check: ## Pack the check of a GPU into bin/gpu-check.tar.xz, and run it if there is one; SHORT=1 uses only small rings
	@tools/gpu-check.sh $(if $(SHORT),-short)

.PHONY: bench
bench: build ## Measure the engine and the compiler
	bin/cerberus bench

PEERS     := tools/peers
PEERS_ENV := bin/peers-env

# No version of Python loads both wheels on every supported system, so each has its own environment.
$(PEERS_ENV)/openfhe/installed: PEER_PYTHON := 3.10
$(PEERS_ENV)/seal/installed: PEER_PYTHON := 3.12
$(PEERS_ENV)/%/installed: $(PEERS)/%.txt
	rm -rf $(@D)
	if command -v micromamba >/dev/null; then
		micromamba create -y -q -p $(CURDIR)/$(@D) -c conda-forge python=$(PEER_PYTHON) pip
	else
		python$(PEER_PYTHON) -m venv $(@D)
	fi
	$(@D)/bin/python -m pip install --quiet --no-compile --only-binary :all: -r $<
	touch $@

.PHONY: bench-peers
bench-peers: $(PEERS_ENV)/openfhe/installed $(PEERS_ENV)/seal/installed ## Compare with OpenFHE, SEAL and Lattigo; write docs/benchmarks/peers.* (needs micromamba, or Python 3.10 and 3.12)
	go run ./$(PEERS) -environments $(PEERS_ENV) -record docs/benchmarks

.PHONY: bench-peers-bootstrap
bench-peers-bootstrap: $(PEERS_ENV)/openfhe/installed ## Compare and record only bootstrapping
	go run ./$(PEERS) -environments $(PEERS_ENV) -record docs/benchmarks -params ''

bench-%: build ## Measure one area, such as fhe or import
	bin/cerberus bench $*

.PHONY: eval
eval: build ## Score the Brains on their held-out data, plain and encrypted
	go run ./tools/eval

# The race detector makes the inner loops of these packages many times slower, so `race` instruments
# them only in the tests that share an engine or an encoder among goroutines. Do not add a package
# that instantiates the generic types behind sync.Map (`go tool nm` shows them): the linker may
# choose its copies for the whole program, which causes false reports.
UNINSTRUMENTED := tuneinsight/lattigo/v5/ring decred/dcrd/dcrec/secp256k1/v4 \
	$(addprefix tetratelabs/wazero/internal/engine/wazevo/,backend/... frontend ssa) \
	$(addprefix consensys/gnark-crypto/ecc/,bn254 bn254/fp bn254/fr bn254/fr/fft bn254/internal/...) \
	$(addprefix cerberus-host/cerberus/fhe/,encode native/kernel rns)

.PHONY: race
race: ## Run the short tests under the race detector (an hour or more; needs a C compiler)
	export CGO_ENABLED=1
	go test -race -vet=off -run TestConcurrent ./fhe/lattigo ./fhe/encode
	go test -race -vet=off -short -timeout 3h \
		$(foreach p,$(UNINSTRUMENTED),'-gcflags=github.com/$(p)=-dwarf=false -race=false') \
		$(call selected,$(CONCURRENT_FILES))

.PHONY: cross cross-build cross-golden
cross: cross-build cross-golden ## Build for every other target; compare the golden digests on other machines

cross-build:
	GOOS=linux GOARCH=arm64 go build ./...
	# Nothing reuses or runs these two builds, so they are not optimised.
	GOOS=darwin GOARCH=arm64 go build '-gcflags=all=-N -l -dwarf=false' ./...
	GOOS=windows GOARCH=amd64 go build '-gcflags=all=-N -l -dwarf=false' ./...
	GOOS=js GOARCH=wasm go build ./client/...
	GOOS=wasip1 GOARCH=wasm go build ./abi/... $(SDK)

cross-golden:
	for level in v1 v3; do
		GOAMD64=$$level go test -count=1 -run Golden $(GOLDEN_PACKAGES)
	done
	if ! command -v qemu-aarch64-static >/dev/null; then
		echo 'cross: the arm64 goldens run under qemu: install qemu-user-static' >&2
		apt-get -qq update && apt-get -qq install -y qemu-user-static
	fi
	GOARCH=arm64 go test -count=1 -exec qemu-aarch64-static -run Golden $(GOLDEN_PACKAGES)

NEON_PACKAGES := ./fhe/native/kernel ./internal/language/mask ./internal/language/executor

.PHONY: test-arm64
test-arm64: ## Test the arm64 kernels and sandbox under qemu-user; SLOW=1 adds the engines, the wheels and mixed questions
	@SLOW='$(SLOW)' tools/test-arm64.sh $(NEON_PACKAGES)

.PHONY: bench-arm64
bench-arm64: ## Estimate the cycles of the arm64 kernels (needs qemu-user and llvm-19)
	go run ./tools/cycles ./fhe/native $(NEON_PACKAGES)

.PHONY: fuzz
fuzz: ## Run every fuzz target for FUZZ_TIME (30s)
	list=$$(go test -list '^Fuzz' ./...)
	awk '/^Fuzz/ { names[++n] = $$1 }
		/^ok/ { for (i = 1; i <= n; i++) print $$2, names[i]; n = 0 }' <<<"$$list" |
	while read -r package target; do
		echo "fuzz: $$package $$target"
		go test -run '^$$' -fuzz "^$$target\$$" -fuzztime $(FUZZ_TIME) -fuzzminimizetime 1x "$$package" </dev/null
	done

# The interpreter that has the packages which `make test-python` and `make test-openai` need.
PYTHON_ENV := bin/python-env
PYTHON     ?= $(firstword $(wildcard $(CURDIR)/$(PYTHON_ENV)/bin/python) python3)

# How many random pipelines the Python tests import, from the seed START. Empty is one of each kind.
PIPELINES ?=

.PHONY: python-env
python-env: ## Install the packages of `make test-python` into bin/python-env (Python 3.12, several GB)
	$(PYTHON) -m venv $(PYTHON_ENV)
	$(PYTHON_ENV)/bin/python -m pip install -r python/requirements.txt

.PHONY: test-python
test-python: ## Import models from Python, and PIPELINES random ones from START (needs `make python-env`)
	@PYTHON='$(PYTHON)' PIPELINES='$(PIPELINES)' START='$(START)' tools/test-python.sh

MCP_ENV := bin/mcp-env

$(MCP_ENV)/installed: test/mcp/requirements.txt
	python3 -m venv $(MCP_ENV)
	$(MCP_ENV)/bin/python -m pip install --quiet --no-compile -r $<
	touch $@

.PHONY: test-mcp
test-mcp: build $(MCP_ENV)/installed ## Run docs/score/agents.md and test `cerberus mcp` with the official Python client
	$(MCP_ENV)/bin/python -B -m unittest discover --start-directory test/mcp

.PHONY: test-serve
test-serve: build ## Call `cerberus serve` with curl, grpcurl and Java, and compare it with MLflow
	PATH="$(CURDIR)/bin:$$(dirname "$$(command -v $(PYTHON))"):$$PATH" PYTHONPATH=python \
		$(PYTHON) -B -W ignore -m unittest discover --start-directory python/tests/serve

# The directory with spambase-train.csv. docs/benchmarks/service.md has the test's other variables.
DATA ?= ../shared/data

.PHONY: test-service
test-service: ## Kill and freeze nodes, replicas of `cerberus serve`, Redis and nginx, and overload them, for MINUTES (20)
	@PYTHON='$(PYTHON)' DATA='$(DATA)' START='$(START)' tools/test-service.sh

.PHONY: test-survey
test-survey: ## Import 22 default models, and check that they get long blocks (30 minutes, 12 GB)
	@PYTHON='$(PYTHON)' DATA='$(DATA)' tools/test-survey.sh

TARIFFS ?=

.PHONY: test-tariffs
test-tariffs: ## Compare TARIFFS random tariffs from START with statsmodels, pypmml and JPMML, and follow their guide (an hour)
	@PYTHON='$(PYTHON)' DATA='$(DATA)' START='$(START)' TARIFFS='$(TARIFFS)' tools/test-tariffs.sh

.PHONY: test-openai
test-openai: ## Call `cerberus chat --serve` from Python; PYTHON has openai
	CERBERUS_PYTHON=$$(command -v $(PYTHON)) go test -count=1 -v -run '^TestServeWithOpenAIPackage$$' ./cmd/cerberus

# The release's OS/ARCH pairs, separated by commas, and its version. Empty values mean all targets
# and the version of the sources. VULNDB is govulncheck's database: a URL, file:///DIRECTORY or off.
TARGETS ?=
VERSION ?=
VULNDB  ?= https://vuln.go.dev

.PHONY: release
release: $(addprefix $(TOOLS)/,$(RELEASERS)) ## Write reproducible archives, packages, images, SBOMs and checksums to dist
	go run ./tools/release -out dist -targets '$(TARGETS)' -version '$(VERSION)' -vulndb '$(VULNDB)' \
		-python '$(PYTHON)'

.PHONY: wheel
wheel: ## Write the Python wheels of TARGETS, with the program inside, to dist
	rm -f dist/cerberus_*.whl
	go run ./tools/release -only wheel -out dist -targets '$(TARGETS)' -version '$(VERSION)' -python '$(PYTHON)'

NODE_TOOLS := js/node_modules/.package-lock.json
NODE_TEST  := bin/node-test

$(NODE_TOOLS): js/package-lock.json
	cd js && npm ci --silent --include=dev

.PHONY: npm
npm: $(NODE_TOOLS) ## Write the npm packages, one with the program for each of TARGETS, to dist
	rm -f dist/cerberus-host-*.tgz
	go run ./tools/release -only npm -out dist -targets '$(TARGETS)' -version '$(VERSION)'

NODE_EXAMPLE       := examples/typescript
NODE_EXAMPLE_TOOLS := $(NODE_EXAMPLE)/node_modules/.package-lock.json

$(NODE_EXAMPLE_TOOLS): $(NODE_EXAMPLE)/package-lock.json
	cd $(NODE_EXAMPLE) && npm ci --silent --include=dev

.PHONY: check-node
check-node: $(NODE_TOOLS) $(NODE_EXAMPLE_TOOLS) ## Lint the Node package, its tests and the TypeScript example, and check their types (needs npm)
	cd js
	node_modules/.bin/biome ci --error-on-warnings .
	node_modules/.bin/tsc -p test --noEmit
	cd $(CURDIR)/$(NODE_EXAMPLE)
	$(CURDIR)/js/node_modules/.bin/biome ci --error-on-warnings .
	npm run --silent build

# The directory with the packages that `make test-node` installs, such as dist after `make npm`. By
# default it packs a script that executes bin/cerberus, since npm takes 10 s to compress a program.
PACKAGES ?=

# With SLOW=1 the node proves its results, and the examples of docs/score/javascript.md run (about a minute).
SLOW ?=

.PHONY: test-node
test-node: $(NODE_TOOLS) ## Install the npm packages, and test them; SLOW=1 also runs their guide (Linux)
	rm -rf $(NODE_TEST)
	js/node_modules/.bin/tsc -p js/test --noCheck --outDir $(NODE_TEST)
	if [[ -z '$(PACKAGES)' ]]; then
		go build -o bin/cerberus ./cmd/cerberus &
		printf '#!/bin/sh\nexec "%s" "$$@"\n' '$(CURDIR)/bin/cerberus' >$(NODE_TEST)/launcher
		go run ./tools/release -only npm -out $(NODE_TEST) -program $(NODE_TEST)/launcher \
			-targets linux/$$(go env GOARCH) >/dev/null
		wait $$!
	fi
	node --test-reporter=spec $(NODE_TEST)/test/all.js '$(or $(PACKAGES),$(NODE_TEST))' $(if $(SLOW),slow)

# Packs bin/cerberus, which shares its compiled packages with the tests, and installs the wheel
# into the environment $(1).
define install-wheels
	go build -o bin/cerberus ./cmd/cerberus
	rm -rf bin/wheels
	go run ./tools/release -only wheel -out bin/wheels -program bin/cerberus -targets host \
		-python $(CURDIR)/$(PYTHON_TOOLS)/bin/python
	$(PYTHON_TOOLS)/bin/python -m pip --python $(1) install --quiet --no-compile --no-index \
		--force-reinstall --find-links bin/wheels cerberus-host
endef

# Runs the tests in python/tests/$(2) with the interpreter $(1).
python-tests = OMP_NUM_THREADS=1 PYTHONPATH=$(CURDIR)/python/tests/client:$(CURDIR)/python/tests \
	$(1) -m unittest discover --start-directory python/tests/$(2)

# How many random Parquet files `make test-wheel` reads. Empty is one for each writer and codec.
TABLES ?=

.PHONY: test-wheel
test-wheel: $(PYTHON_TOOLS)/installed ## Install the wheel into an empty environment; test the client, tables and models
	python3 -m venv --clear --without-pip bin/wheel-env
	$(call install-wheels,bin/wheel-env)
	$(call python-tests,bin/wheel-env/bin/python -W error,client)
	$(PYTHON_TOOLS)/bin/python -m pip --python bin/wheel-env install --quiet --no-compile \
		"$$(echo bin/wheels/cerberus_host-*.whl)[export]" -r python/tests/models/requirements.txt
	go build -o bin/wheel-env/tools/ ./test/answers
	PATH=$(CURDIR)/bin/wheel-env/tools:$$PATH START=$(START) PIPELINES=$(PIPELINES) TABLES=$(TABLES) \
		$(call python-tests,bin/wheel-env/bin/python,models)

.PHONY: test-peers
test-peers: ## Run test-wheel with 360 random Parquet files and 140 random pipelines
	$(MAKE) test-wheel TABLES=360 PIPELINES=140

.PHONY: test-pip
test-pip: ## Install the last commit with pip, from a clone and a git URL, and compare with `make wheel`
	PYTHONPATH=python:python/tests/client $(PYTHON) -B -m unittest discover --start-directory python/tests/install

GUIDE_ENV := bin/python-guide-env

$(GUIDE_ENV)/installed: python/tests/guide/requirements.txt
	$(PYTHON) -m venv --clear $(GUIDE_ENV)
	$(GUIDE_ENV)/bin/python -m pip install --quiet --no-compile -r $<
	touch $@

SCALE_ENV := bin/python-scale-env

$(SCALE_ENV)/installed: python/tests/scale/requirements.txt
	$(PYTHON) -m venv --clear $(SCALE_ENV)
	$(SCALE_ENV)/bin/python -m pip install --quiet --no-compile -r $<
	touch $@

.PHONY: test-scale
test-scale: $(PYTHON_TOOLS)/installed $(SCALE_ENV)/installed ## Score tables from Spark and Dask, and kill clients and members in 50 runs (needs Java 17)
	$(call install-wheels,$(SCALE_ENV))
	START=$(START) $(call python-tests,$(SCALE_ENV)/bin/python,scale)

.PHONY: test-python-guide
test-python-guide: $(PYTHON_TOOLS)/installed $(GUIDE_ENV)/installed ## Run the Python guide of today and of each release, the notebook and the retrievers (PYTHON is 3.12)
	$(call install-wheels,$(GUIDE_ENV))
	$(call python-tests,$(GUIDE_ENV)/bin/python,guide)

KUBERNETES := $(TOOLS)/kubernetes

$(KUBERNETES):
	micromamba create -y -q -p $@ -c conda-forge kubernetes-helm=4.2.0 kubernetes-server=1.34.3 \
		kubernetes-client=1.34.3 etcd docker-compose=5.5.1

# The scripts in test/packages to run. Empty means all.
PARTS ?=

.PHONY: test-packages
test-packages: $(addprefix $(TOOLS)/,$(RELEASERS)) $(KUBERNETES) ## Install and run the packages, the image, the chart and the compose file (needs root)
	go test -count=1 -tags slow -run '^TestVulnerabilities$$' ./tools/release
	rm -rf bin/packages
	go run ./tools/release -out bin/packages -targets linux/$$(go env GOARCH) -once -vulndb off
	PATH=$(CURDIR)/$(KUBERNETES)/bin:$$PATH test/packages/run.sh bin/packages $(PARTS)

.PHONY: FORCE
$(TOOLS)/%: FORCE
	@tools/install-tool.sh $*
