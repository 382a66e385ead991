.DEFAULT_GOAL := help
.PHONY: help demo run quick test reference e2e screenshots torture bench lint fuzz build plugins release release-test

FUZZTIME ?= 30s

help: ## List the targets
	@awk -F':.*## ' '/^[a-z0-9-]+:.*## /{printf "  make %-12s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

build: ## Build bin/edgerelay
	@go build -o bin/edgerelay ./cmd/edgerelay

demo: build ## Run the guided demo
	@bin/edgerelay demo

run: build ## Start a node on http://127.0.0.1:8080 with its data in ./data
	@bin/edgerelay serve

quick: ## Run the short tests of packages without I/O, in under a minute
	go test -short ./relay ./relay/access ./relay/canonical ./relay/catalogue ./relay/clock ./relay/destination ./relay/filter \
		./relay/intake ./relay/notice ./relay/placing ./relay/registry ./relay/retry ./relay/schema ./relay/state ./sdk/webhook

test: ## Run the tests that need only Go
	go vet ./...
	go test -vet=off -timeout 30m ./...

reference: ## Generate the manual's pages of commands and settings, the sample configuration, and the clients' types
	go test ./relay/api -vet=off -count=1 -run '^TestClientsMatchTheDocument$$' -rewrite
	go test ./cmd/edgerelay -vet=off -count=1 -run '^TestReference$$' -rewrite

plugins: ## Build the JavaScript engine and the plugins in testdata (needs Node.js and rustup; installs the rest with apt)
	plugins/javascript/engine/build
	testdata/plugins/install
	testdata/plugins/build

e2e: ## Run the end-to-end tests: guide, SDKs, plugins, admin UI in Chromium (needs Node.js, Python and apt)
	testdata/receivers/install
	testdata/schemathesis/install
	testdata/plugins/install
	testdata/browser/install
	sdk/typescript/install
	sdk/python/install
	go test -tags e2e -vet=off -count=1 -run 'ECMAScript|SchedulePreview' ./relay/canonical ./relay/ui
	go test -tags e2e -vet=off -count=1 -timeout 30m -run "Samples|GuideCurl|Schemathesis|Starters|Modules|TestClients$$|UI|Screenshots" ./cmd/edgerelay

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
	cluster/deploy/monitoring/test

screenshots: ## Take pictures of every page of the admin UI, into bin/screenshots
	testdata/browser/install
	go test -tags e2e -count=1 -run 'Screenshots|ClusterInTheUI' ./cmd/edgerelay

torture: export TEST_SEED = random
torture: ## Run the long tests: crashes, power cuts, bad networks, a million events (many hours; root on Linux)
	go test -count=1 -timeout 60m -run 'Crash|PowerCut' ./cluster ./relay/replica -crash.rounds 500
	go test -tags e2e -count=1 -timeout 60m -run Kill ./cmd/edgerelay -kill.rounds 50
	go test -race -short -timeout 60m ./cmd/edgerelay ./cluster/clustertest ./relay/deliver $(addprefix ./relay/,alerts replica peer metadata partition jobs retention reconcile)
	go test -tags e2e -count=5 -timeout 60m -run ClusterEpochs ./cmd/edgerelay
	go test -count=1 -timeout 60m -run Hostile ./cmd/edgerelay -hostile.requests 100000
	go test -count=1 -timeout 60m -run 'HeavyRestart|Idle|DeadReceivers|ReceiverComesBack' ./cmd/edgerelay -weight.events 1000000
	go test -C cluster/clustertest -count=1 -timeout 9h -run Simulation -sim.total 100000
	GOGC=800 go test -C relay/deliver -count=1 -timeout 9h -run Simulation -sim.faults 60 -sim.total 100000
	go test -tags e2e -count=1 ./cluster/nettest
	unshare -m go test -tags e2e -count=1 -v -timeout 60m -run 'TestTorture$$' ./cmd/edgerelay -torture.for 30m
	unshare -m go test -tags e2e -count=1 -v -timeout 60m -run 'TestTorture$$' ./cmd/edgerelay -torture.for 30m -torture.nodes 5
	go test -count=1 -timeout 60m -run RandomLife ./relay/state -life.runs 500
	go test -count=1 -timeout 60m -run 'TestLife|TestDay' ./relay/deliver -life.runs 500 -life.hours 96
	go test -count=1 -timeout 60m -run TestLimitsHoldThroughFaults ./relay/deliver/quota -quota.runs 500
	testdata/browser/install
	go test -tags e2e -count=1 -timeout 90m -run 'TasksInTheUI|LiveTailInTheUI|LongListInTheUI' ./cmd/edgerelay -parallel 1 -ui.pace -tail.minutes 60 -list.webhooks 100000

bench: build ## Measure throughput and latency on this machine
	@bin/edgerelay bench $(BENCHFLAGS)

lint: ## Run gofmt, vet, staticcheck, and check and test the scripts of the admin UI and the clients (needs Node.js, Python)
	@test -z "$$(gofmt -l . | tee /dev/stderr)"
	go vet -tags e2e ./...
	go run honnef.co/go/tools/cmd/staticcheck@v0.8.2 -checks all -tags e2e ./...
	relay/ui/install
	npm --prefix relay/ui run --silent lint
	npm --prefix relay/ui run --silent test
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
