.DEFAULT_GOAL := help
.PHONY: help build install demo run quick test test-all race reference offered plugins e2e browser screenshots slow vet-systems \
	slow-load slow-upgrade slow-interop slow-kubernetes slow-seeds slow-grown slow-race slow-browser race-all \
	slow-receivers full-size vulncheck release release-test torture bench lint lint-go lint-scripts fuzz

FUZZTIME ?= 30s
# The commit of 0.6.0, from which make slow tests a rolling upgrade.
PREVIOUS_RELEASE ?= e8315246
# The commits of 0.1.0 to 0.5.0, whose data directories and backups make slow opens too.
OLDER_RELEASES ?= abf8cbc ef99a25 a520784 4e20d78 4c637e0e
# Tests of one package that run at once, while each core has a package. Each test may hold a cluster in memory.
PARALLEL ?= 4
VULNDB ?= https://vuln.go.dev

# Packages and images are built with make build too. With cgo, a node would manage its memory differently.
export CGO_ENABLED = 0
# With the same flags, builds and tests share their compiled packages, also between clones.
# Both drop the data for debuggers when they link, so the compiler need not write it.
shared-flags = -trimpath -gcflags=github.com/omnisales/edgerelay/...=-dwarf=false
export GOFLAGS := $(filter-out $(shared-flags),$(shell go env GOFLAGS)) $(shared-flags)
BUILDFLAGS = -ldflags='-s -w'
OUT = bin/edgerelay

# Runs tests without go test's part of vet, because make lint runs all of vet.
TEST = go test -vet=off -count=1 -timeout 30m

# $(call suite,TAG,Name) runs the tests TestName_..., in the packages to which the build tag adds test files.
test-files = go list -tags '$(1)' -f '{{.ImportPath}} {{.TestGoFiles}} {{.XTestGoFiles}}' ./...
tagged = $(sort $(shell { $(call test-files,); $(call test-files,$(1)); } | sort | uniq -u | cut -d' ' -f1))
suite = $(TEST) -tags $(1) -run '^Test$(2)_' $(call tagged,$(1))

# $(call with-tests,PATTERNS) has the packages that have tests.
with-tests = $(shell go list -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}' $(1))
# The tests of these packages start nodes: whole ones, or nodes without the API. They take most of the time.
whole-nodes = $(call with-tests,./relay/internal/api/routetest ./relay/server/nodetest \
	./cmd/edgerelay/internal/commandtest ./cmd/edgerelay)
raft-nodes = $(filter-out %/clock %/counts %/placement,$(call with-tests,./relay/internal/deliver \
	./relay/internal/replica/... ./relay/internal/api/stream ./cluster ./cluster/clustertest))
other-packages = $(filter-out $(whole-nodes) $(raft-nodes),$(call with-tests,./...))

# -cpu 1: if two timers of a synctest bubble fire in parallel, the race detector itself crashes (golang/go#78156). It
# finds races by missing synchronization, so it doesn't need goroutines to run in parallel.
# atexit_sleep_ms: by default, each process waits for a second before it ends.
RACE = CGO_ENABLED=1 GORACE=atexit_sleep_ms=100 $(TEST) -race -cpu 1 -tags pebblegozstd -gcflags=all=-dwarf=false
# The packages of a node and of the readers that use package sync, or whose tests do, and all that work with raft.
uses-sync = {{range .$(1)}}{{if eq . "sync" "sync/atomic"}}{{$$.ImportPath}} {{end}}{{end}}
concurrent = $(sort $(shell go list -f '$(foreach list,Imports TestImports XTestImports,$(call uses-sync,$(list)))' \
	./cluster/... ./plugins/... ./relay/... ./sdk/... ./cmd/edgerelay/internal/source; \
	go list ./relay/internal/replica/... ./relay/server/journeytest))

help: ## List the targets
	@awk -F':.*## ' '/^[a-z0-9-]+:.*## /{printf "  make %-12s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

build: ## Build bin/edgerelay, as for a release
	@go build $(BUILDFLAGS) -o '$(OUT)' ./cmd/edgerelay

install: ## Install the same program into Go's bin directory
	@go install $(BUILDFLAGS) ./cmd/edgerelay

demo: build ## Run the guided demo
	@bin/edgerelay demo

run: build ## Start a node on http://127.0.0.1:8080 with its data in ./data
	@bin/edgerelay serve

quick: ## Run the short tests of packages without I/O, in under a minute
	go test -short ./relay ./relay/events/... ./relay/webhooks/... ./sdk/webhook \
		$(addprefix ./relay/internal/,access api/openapi/... intake ratelimit replica/clock replica/placement \
		state/... systemevent)

# Compilers and simulations need less CPU with more memory.
test test-all: export GOGC ?= 300
test: ## Run the tests that need no node, and journeys through a cluster (needs only Go)
	@go test -vet=off -parallel $(PARALLEL) -timeout 30m $(other-packages)
	@echo 'Passed: the tests of $(words $(other-packages)) packages, with journeys through a cluster.' \
		'make test-all adds raft groups, deliveries, routes and commands.'

test-all: test ## Run make test, then all tests that start nodes (needs only Go)
	@go test -vet=off -parallel $(PARALLEL) -timeout 30m $(raft-nodes) $(whole-nodes)
	@echo 'Passed: all tests that need only Go.'

# clustertest has only simulations of package cluster, which make race-all runs.
race: ## Run the journeys and the short tests of concurrent packages with the race detector (needs a C compiler)
	$(RACE) -short $(filter-out %/clustertest $(whole-nodes),$(concurrent))

race-all: ## Run the long tests and those of the CLI with the race detector too (takes hours)
	$(RACE) -timeout 3h $(sort $(concurrent) $(shell go list ./cmd/edgerelay/internal/...))
	CGO_ENABLED=1 go test -race -short -timeout 60m ./cmd/edgerelay
	CGO_ENABLED=1 go test -race -short -timeout 60m -tags e2e ./cmd/edgerelay -run 'E2E_Cluster|E2E_Hostile'
	$(RACE) -timeout 3h -tags e2e,pebblegozstd ./relay/server/arrivaltest

reference: ## Generate the manual's pages of commands and settings, the sample configuration, the clients' types, and versions
	go generate ./relay/internal/api/openapi
	go generate ./cmd/edgerelay/internal/buildinfo ./cmd/edgerelay/internal/program

offered: ## Record the stored formats of a release, which later releases must read
	$(TEST) ./relay/internal/state/metastate ./relay/internal/state/partitionstate -run Offered -add-release

plugins: ## Build the JavaScript engine and the plugins in testdata (needs Node.js and rustup; installs the rest with apt)
	plugins/javascript/engine/build
	testdata/plugins/install
	testdata/plugins/build

# In a parallel run with tests, e2e waits for them, because both choose free ports.
e2e: $(filter test test-all,$(MAKECMDGOALS)) ## Run the end-to-end tests: clusters, receivers, brokers, SDKs, plugins, outbox, Helm chart, alerts (needs Linux with apt, Node.js, Python, rustup, Java, Maven)
	testdata/databases/install
	testdata/kafka/install
	testdata/rabbitmq/install
	testdata/receivers/install
	testdata/schemathesis/install
	testdata/plugins/install
	CHROMIUM=unused testdata/browser/install
	sdk/typescript/install
	sdk/python/install
	cluster/deploy/install
	cluster/deploy/monitoring/install
	$(call suite,e2e,E2E)
	$(TEST) ./relay/internal/api/routetest ./relay/server/nodetest -grown \
		-run 'List|Text|Stream|Dismiss|Preview|Reference|Concurrent|Login'

browser: ## Run the tests of the admin UI and the portal in Chromium (needs Node.js and apt)
	testdata/browser/install
	npm --prefix testdata/browser test

older = $(addprefix bin/edgerelay-,$(OLDER_RELEASES))

# The parts run one after the other, because some need an idle machine. A failure doesn't stop the next part.
slow: ## Run the checks that take long or need an idle machine; each part is also a target (needs Linux)
	$(MAKE) --keep-going --jobs=1 slow-upgrade slow-load slow-receivers slow-interop slow-kubernetes slow-seeds \
		slow-grown slow-race slow-browser full-size vet-systems vulncheck

slow-upgrade: bin/edgerelay-$(PREVIOUS_RELEASE) $(older)
	sdk/typescript/install
	TEST_PREVIOUS_COMMIT=$(PREVIOUS_RELEASE) TEST_PREVIOUS_RELEASE=$(abspath $<) \
		TEST_OLDER_RELEASES='$(abspath $(older))' $(call suite,slow,Upgrade)

slow-load:
	testdata/databases/install
	testdata/kafka/install
	testdata/rabbitmq/install
	$(call suite,slow,Load) -p 1 -timeout 60m
	$(MAKE) bench BENCHFLAGS='--fanout 1,10 --deliveries 20000'

# These tests mostly wait, so all run at once. -v shows their figures.
slow-receivers:
	testdata/webserver/install
	$(call suite,slow,Receivers) -parallel 18 -v

slow-interop:
	testdata/databases/install
	testdata/kafka/install
	testdata/rabbitmq/install
	testdata/generated-clients/install
	testdata/services/install
	testdata/postfix/install
	testdata/signatures/install
	testdata/webserver/install
	$(call suite,slow,Interop) -p 1

slow-kubernetes:
	$(call suite,slow,Kubernetes)

slow-seeds:
	testdata/schemathesis/install
	$(TEST) ./cluster/clustertest -run Simulation -sim.time 2m
	$(TEST) ./relay/internal/deliver -run Simulation -sim.time 1m -parallel 1
	$(TEST) ./relay/server/nodetest -run Simulation -sim.time 1m
	$(TEST) -tags e2e ./relay/server/arrivaltest -run ArriveSoon -sim.time 2m
	$(TEST) -tags e2e ./cmd/edgerelay -run Schemathesis -schemathesis.time 45s
	$(TEST) -tags e2e ./relay/events/canonical -run ECMAScript -ecmascript.values 20000

slow-grown:
	$(TEST) ./relay/internal/api/routetest ./relay/server/nodetest -grown

# The packages that mostly simulate clusters take too long, so only make race-all has all their tests.
simulating = $(shell go list ./cluster/clustertest ./relay/internal/deliver ./relay/internal/replica/...)

slow-race: export GOGC ?= 300
slow-race:
	$(RACE) -timeout 1h $(filter-out %/cmd/edgerelay $(simulating),$(sort $(concurrent) $(whole-nodes)))
	$(RACE) ./relay/internal/deliver -run 'TestLife|TestSimulation' -life.runs 1

slow-browser: screenshots
	npm --prefix testdata/browser run slow

# The tests of which make test-all and make e2e run a smaller size.
full-size:
	testdata/databases/install
	testdata/schemathesis/install
	$(TEST) ./relay/internal/deliver -run 'TestLife|TestDay|TestOrderHoldsAfterRepartitioning' \
		-life.runs 7 -life.hours 24 -repartition.pause 20ms
	$(TEST) ./plugins -run 'TestScripts|FuzzScriptJSON' -json-events 12
	$(TEST) ./relay/server/nodetest -run 'TestWeek|TestEachNotice' -week.whole -responses.notices 10000
	$(TEST) -tags e2e ./cmd/edgerelay -run 'ClusterMembers|IsReplacedWithoutDowntime' -load.pause 0
	$(TEST) -tags e2e ./cmd/edgerelay -run 'OutboxSurvivesFaults|Schemathesis' -outbox.rounds 6 -schemathesis.full

vet-systems: ## Run vet for each system that a release has a program for
	GOOS=linux GOARCH=amd64 go vet ./...
	GOOS=linux GOARCH=arm64 go vet ./...
	GOOS=darwin GOARCH=amd64 go vet ./...
	GOOS=darwin GOARCH=arm64 go vet ./...
	GOOS=windows GOARCH=amd64 go vet ./...

# The program as it was at a commit.
bin/edgerelay-%:
	dir=$$(mktemp -d) && trap 'rm -rf "$$dir"' EXIT && git archive -o "$$dir/source.tar" $* && \
		tar -xf "$$dir/source.tar" -C "$$dir" && go build -C "$$dir" $(BUILDFLAGS) -o $(abspath $@) ./cmd/edgerelay

vulncheck: ## Look for known vulnerabilities in the dependencies, if VULNDB can be reached
	@if curl -fsS --max-time 20 -o /dev/null $(VULNDB)/index/modules.json; then \
		go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 -db $(VULNDB) ./...; \
	else \
		echo 'govulncheck was skipped, because $(VULNDB) cannot be reached'; \
	fi

release: ## Build archives, packages, SBOM and checksums of the last commit, into bin/release
	@rm -rf bin/release
	cluster/deploy/packages/build bin/release

release-test: build release ## Test what installs edgerelay (needs root on Linux, systemd and apt)
	cluster/deploy/packages/test bin/release
	cluster/deploy/systemd/test bin/edgerelay
	cluster/deploy/install
	cluster/deploy/image/install
	cluster/deploy/image/build
	go test -tags e2e -count=1 -timeout 30m ./cluster/deploy

screenshots: ## Take pictures of every page of the admin UI, into bin/screenshots
	testdata/browser/install
	@rm -rf bin/screenshots
	npm --prefix testdata/browser run screenshots
	test $$(ls bin/screenshots | wc -l) -ge 30

torture: export TEST_SEED = random
torture: ## Run the long tests: crashes, power cuts, bad networks, a million events (many hours; root on Linux)
	go test -count=1 -timeout 60m -run 'Crash|PowerCut' ./cluster ./relay/internal/replica -crash.rounds 500
	go test -tags e2e -count=1 -timeout 60m -run Kill ./cmd/edgerelay -kill.rounds 50
	testdata/databases/install
	go test -tags e2e -count=1 -timeout 60m -run OutboxSurvivesFaults ./cmd/edgerelay -outbox.rounds 160
	$(MAKE) race-all
	go test -tags slow -count=5 -timeout 60m -run RepartitionUnderLoad ./cmd/edgerelay
	go test -tags e2e,slow -count=1 -timeout 2h -run 'Hostile|MalformedRequests' ./cmd/edgerelay -hostile.requests 100000
	go test -tags slow -count=1 -timeout 60m -run 'HeavyRestart|Idle|DeadReceivers|ReceiverComesBack' ./cmd/edgerelay -weight.events 1000000
	go test -C cluster/clustertest -count=1 -timeout 9h -run Simulation -sim.total 100000
	GOGC=800 go test -C relay/internal/deliver -count=1 -timeout 9h -run Simulation -sim.faults 60 -sim.total 100000
	go test -C relay/server/arrivaltest -tags e2e -count=1 -timeout 60m -run ArriveSoon -sim.time 30m
	go test -tags e2e -count=1 ./cluster/nettest
	unshare -m go test -tags e2e -count=1 -v -timeout 60m -run 'TestTorture_Cluster$$' ./cmd/edgerelay -torture.for 30m
	unshare -m go test -tags e2e -count=1 -v -timeout 60m -run 'TestTorture_Cluster$$' ./cmd/edgerelay -torture.for 30m -torture.nodes 5
	go test -count=1 -timeout 60m -run RandomLife ./relay/internal/state/partitionstate -life.runs 500
	go test -count=1 -timeout 60m -run 'TestLife|TestDay' ./relay/internal/deliver -life.runs 500 -life.hours 96
	go test -count=1 -timeout 60m -run TestLimitsHoldThroughFaults ./relay/internal/deliver/quota -quota.runs 500
	testdata/browser/install
	TAIL_MINUTES=60 LIST_WEBHOOKS=100000 npm --prefix testdata/browser run slow

bench: build ## Measure throughput and latency on this machine
	@bin/edgerelay bench $(BENCHFLAGS)

lint: lint-go lint-scripts ## Run gofmt, vet, staticcheck, actionlint, and check and test the admin UI's scripts and the clients (needs Node.js, Python)

lint-go:
	@test -z "$$(gofmt -l . | tee /dev/stderr)"
	go vet -tags e2e,slow ./...
	go run honnef.co/go/tools/cmd/staticcheck@v0.8.2 -checks all -tags e2e,slow ./...

lint-scripts:
	go run github.com/rhysd/actionlint/cmd/actionlint@v1.7.12
	relay/ui/install
	npm --prefix relay/ui run --silent lint
	npm --prefix relay/ui run --silent test
	CHROMIUM=unused testdata/browser/install
	npm --prefix testdata/browser run --silent lint
	sdk/typescript/install
	npm --prefix sdk/typescript run --silent lint
	npm --prefix sdk/typescript run --silent test
	sdk/python/install
	sdk/python/check

fuzz: ## Run each fuzz target for FUZZTIME (30s)
	@grep -rl --include='*_test.go' '^func Fuzz' . | while read -r file; do \
		for target in $$(sed -n 's/^func \(Fuzz[A-Za-z0-9]*\).*/\1/p' $$file); do \
			go test -run '^$$' -fuzz "^$$target$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 20x ./$$(dirname $$file) || exit 1; \
		done; \
	done
