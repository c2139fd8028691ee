# make demo   get what is needed, show when stale-leader reads occur
# make test   get what is needed, run the tests
# The other targets get nothing.

GO ?= go
BIN := bin/stalemate
GOTESTSUM := bin/gotestsum
# What go test reported to make test, and the tests that it skipped, each with its reason.
TEST_EVENTS := bin/test.json
SKIPPED := bin/skipped.txt
# Gets the missing software of real servers.
GET := $(BIN) doctor --get

# These have targets of their own. They build the seeded runtime, which compiles the standard library again.
IN_PROCESS := ./experiment/inprocess
TOOLS := ./cmd/internal/dev/...
# Tests start in the order of their packages. The slowest come first, so that no processor is idle while they end.
SLOWEST := ./cmd/stalemate ./systems/zookeeper ./experiment
# Only make test SLOW=1 tests these: other stores than ZooKeeper and Kafka, containers, disks and searches for bugs.
FURTHER := ./systems/etcd ./systems/own/... ./systems/postgres ./systems/redis ./systems/nats ./places/docker ./places/kubernetes \
  ./places/internal/disk ./places/internal/fleet ./internal/hunt ./toys/explore ./workloads/canary
TESTED = $(SLOWEST) $(if $(SLOW),$(FURTHER)) \
  $(filter-out $(shell $(GO) list $(IN_PROCESS) $(TOOLS) $(SLOWEST) $(FURTHER)),$(shell $(GO) list ./...))

# Platforms on which the program and its tests must compile: those of a release.
PLATFORMS := linux/amd64 linux/arm64 darwin/amd64 darwin/arm64 windows/amd64 windows/arm64

# How long each fuzz target runs, how many of their cases the checker's random tests try, in percent,
# and how often each property is tried.
FUZZTIME ?= 30s
FUZZ_SCALE ?= 2000
RAPID_CHECKS ?= 1000

# Property tests use a fixed seed, so they give the same result everywhere. make fuzz uses
# another seed each time.
export RAPID_SEED ?= 1

# A plain go test tries 2 % of the random cases and skips the slow tests. A target tries all, unless it says otherwise.
TARGET_SCALE = 100
export STALEMATE_SCALE ?= $(TARGET_SCALE)

STATICCHECK := honnef.co/go/tools/cmd/staticcheck@v0.8.2
ACTIONLINT := github.com/rhysd/actionlint/cmd/actionlint@v1.7.12
GORELEASER := github.com/goreleaser/goreleaser/v2@v2.17.0

.PHONY: images test-docker kafka test-kafka endurance build compare demo test test-browser unit cycles bench lint fuzz mutants guards clean help

build: $(BIN)

.PHONY: $(BIN)
$(BIN):
	CGO_ENABLED=0 $(GO) build -o $@ ./cmd/stalemate

demo: build
	$(GET) java,zookeeper
	$(BIN) demo --report html=store/troubles.html

# Compares all real systems under the same faults: under four minutes with Kafka.
compare: build
	$(GET) java,zookeeper
	$(BIN) compare --on local

# Random tests try 2 % of their cases. With SLOW=1, as in .ci/run, they try 10 %, and the slow tests and the packages of
# FURTHER run too. The longest tests and go vet are left to make test-long. Many tests wait for servers, so more of
# them run at once than there are processors. Tests of Redis and NATS are skipped on distributions without them.
test unit: TARGET_SCALE = $(if $(SLOW),10,2)
test-in-process test-tools: TARGET_SCALE = 10
test: servers $(GOTESTSUM)
	@$(GOTESTSUM) --format standard-quiet --hide-summary skipped --jsonfile $(TEST_EVENTS) --raw-command -- \
	  $(GO) test -json -vet=off -p 6 -parallel 8 -timeout 20m $(TESTED); \
	status=$$?; \
	$(GOTESTSUM) --format none --hide-summary failed,errors --raw-command -- cat $(TEST_EVENTS) >$(SKIPPED); \
	echo "$(SKIPPED) says why each test was skipped.$(if $(SLOW),, make test SLOW=1 adds the slow tests and the other stores.) make test-long runs the rest."; \
	exit $$status

$(GOTESTSUM):
	GOBIN=$(CURDIR)/bin CGO_ENABLED=0 $(GO) install gotest.tools/gotestsum@v1.13.0

# All that make test leaves out for its time.
.PHONY: test-long
test-long: servers
	$(GO) test -vet=all -tags browser -timeout 90m ./...
	$(MAKE) --no-print-directory examples platforms

# Without cgo, tests reuse the packages compiled for the program. Less garbage collection saves a
# fifth of the time.
test test-long test-browser test-tools examples platforms unit lint: export CGO_ENABLED = 0
test test-long test-in-process test-tools examples platforms: export GOGC = 400

.PHONY: servers
servers: build
	$(GET) java,zookeeper,etcd,postgres
	-$(GET) redis,nats,libfaketime

# The programs for development, and the stores with planted bugs.
.PHONY: test-tools
test-tools:
	$(GO) test -vet=off -timeout 40m $(TOOLS)

# The examples whose tools are installed. They mostly wait.
.PHONY: examples
examples: build
	scripts/test-examples

# All tests with the race detector, which needs a C compiler. The tests of these packages mostly compute, and
# are shortened. All others mostly wait for real servers.
COMPUTED := . ./cmd/stalemate ./cmd/internal/diff ./cmd/internal/notify ./cmd/internal/zkcompare ./experiment/internal/... \
  ./checker ./checker/internal/... ./checker/isolation ./internal/... ./reports/html ./workloads/leadership \
  ./toys ./toys/explore ./toys/kraft/... ./toys/push ./toys/scenarios ./toys/sim $(IN_PROCESS) $(TOOLS)
.PHONY: race
race: build
	$(GO) test -race -timeout 20m $(filter-out $(shell $(GO) list $(COMPUTED)),$(shell $(GO) list ./...))
	STALEMATE_SCALE=5 $(GO) test -race -short -timeout 30m $(COMPUTED)

# Checks that the program and all tests compile on all other platforms.
.PHONY: platforms
platforms:
	@$(GO) run ./cmd/internal/dev/platforms $(PLATFORMS)

# Tests the report in a real browser. make test-long does so too if there is one.
test-browser:
	scripts/ensure-chromium
	$(GO) test -vet=off -tags browser -run Browser ./reports/html ./reports/serve

# Images of ZooKeeper, PostgreSQL, etcd, Redis and NATS for a Docker engine without a registry, made
# from the packages of this machine.
images: build
	$(GET) java,zookeeper,postgres,etcd,redis,nats
	scripts/zookeeper-image
	scripts/postgres-image
	scripts/etcd-image
	scripts/redis-image
	scripts/nats-image

# The same for Kafka with ZooKeeper and with KRaft, from the jars that make kafka gets.
.PHONY: kafka-images
kafka-images: kafka
	scripts/kafka-images

# Tests of nodes in containers. They need a Docker engine.
test-docker: build
	STALEMATE_DOCKER=1 $(GO) test -count 1 -timeout 10m ./places/docker
	STALEMATE_DOCKER=1 $(GO) test -count 1 -p 1 -timeout 10m -run Contained ./systems/zookeeper ./systems/postgres ./systems/etcd ./systems/redis ./systems/nats
	STALEMATE_DOCKER=1 $(GO) test -count 1 -timeout 10m -run 'Contained|AnImage' ./systems/kafka
	STALEMATE_DOCKER=1 $(GO) test -count 1 -timeout 15m -run 'InContainers|Adopted' ./cmd/stalemate
	STALEMATE_DOCKER=1 $(GO) test -count 1 -timeout 10m -run PlaceOfTheUsersContainers ./experiment
	STALEMATE_DOCKER=1 $(GO) test -count 1 -timeout 10m -run ContainersBehave ./toys/scenarios

# The short suite in containers that .ci/run includes: about three minutes. It starts an engine of
# its own, for which it needs root or sudo, and installs Docker and Compose if they are missing.
.PHONY: test-containers
test-containers: export CGO_ENABLED = 0
test-containers: build $(GOTESTSUM)
	$(GET) java,zookeeper,etcd
	GO=$(GO) scripts/test-containers

# The Compose files of ../shared/corpus/compose and containers-6, on imitations of their images and an
# engine of its own: about twelve minutes. ONLY="no-ports two-ports" does some.
.PHONY: test-compose
test-compose: kafka
	$(GET) java,zookeeper,etcd,redis
	scripts/test-compose $(ONLY)

# The tests of pods, on a Kubernetes of their own: about 15 minutes. They need micromamba, and root
# or sudo. ONLY=Liveness does some.
.PHONY: test-kubernetes
test-kubernetes: build
	$(GET) java,zookeeper,etcd,redis
	GO=$(GO) scripts/test-kubernetes "$(ONLY)"

# The jars of Kafka with ZooKeeper and with KRaft.
kafka: build
	$(GET) kafka

# The atlas, in docs/results: what each way to read and each
# setting shows under faults. It takes hundreds of runs of half a minute each. docs/results/atlas.jsonl
# keeps their results, and only missing runs are done. ATLAS="-only redis -for 50m" does a part.
# Distributions have an old NATS, whose conditional writes are broken.
NATS := github.com/nats-io/nats-server/v2@v2.15.3
.PHONY: atlas
atlas: build kafka
	$(GET) java,zookeeper,postgres,etcd,redis
	GOBIN=$(CURDIR)/bin/servers CGO_ENABLED=0 $(GO) install $(NATS)
	PATH=$(CURDIR)/bin/servers:$$PATH $(GO) run ./cmd/internal/dev/atlas $(ATLAS)

# Compares the answers with those of releases, which it builds from their commits: the last two on the
# corpus and 10,000 generated files, and the three before on the corpus. About half an hour on two slow cores.
.PHONY: test-answers
test-answers: export CGO_ENABLED = 0
test-answers:
	$(GO) run ./cmd/internal/dev/answers 14a66d66 d1c24cfc
	$(GO) run ./cmd/internal/dev/answers -files 0 f523b8e7 6310ccad 986379e9

# The light examples of virtual time as each release has them, against this source. It needs their commits.
.PHONY: test-released-examples
test-released-examples: export CGO_ENABLED = 0
test-released-examples:
	GO=$(GO) scripts/test-released-examples f523b8e7 d1c24cfc 14a66d66

# Compares the reader of Kafka's logs with the log statements in the source of each minor release.
.PHONY: kafka-wordings
kafka-wordings:
	scripts/kafka-sources bin/kafka-sources
	KAFKA_SOURCES=$(CURDIR)/bin/kafka-sources $(GO) test -count=1 -run Wording ./histories/kafkalogs

# The oldest and newest version of each server. It needs micromamba and Maven. ONLY=etcd does a part.
.PHONY: test-versions
test-versions: build
	scripts/test-versions $(ONLY)

# docs/results/track-record.md: published bugs, on a version that has each and on one that fixed it.
# RECORD="-only etcd" does a part.
.PHONY: track-record
track-record: build
	$(GET) java
	$(GO) run ./cmd/internal/dev/trackrecord $(RECORD)

# docs/results/detection.md: how often the default settings catch a stale leader. About 45 minutes.
# DETECTION="-only etcd" does a part, and DETECTION="-sample 3" only prints three runs of each.
.PHONY: detection
detection: build
	$(GET) java,zookeeper,etcd
	$(GO) run ./cmd/internal/dev/detection $(DETECTION)

# docs/results/troubles.md: each trouble on the models and on real Kafka. About 50 minutes. Only the runs
# that docs/results/troubles.jsonl lacks are done. TROUBLES="-only kafka-zk" does a part.
.PHONY: troubles
troubles: build kafka
	$(GET) java,zookeeper
	CGO_ENABLED=0 $(GO) run ./cmd/internal/dev/troubles $(TROUBLES)

# docs/results/hunt-bench.md: how soon a hunt finds planted bugs, and its false alarms. Up to six
# hours. Only missing tries are done. HUNT="-only ^given/ -seeds 1" does a part.
.PHONY: hunt-bench
hunt-bench: build
	$(GET) java,zookeeper,etcd
	$(GO) run ./cmd/internal/dev/huntbench $(HUNT)

# Tests in virtual time, and their example, which is a module of its own. Hunts that must find nothing have a fixed
# seed. Those for a deposed leader try one seed after another.
.PHONY: test-in-process
test-in-process: export CGO_ENABLED = 0
test-in-process:
	$(GO) test -vet=off -timeout 40m $(IN_PROCESS)
	$(GO) test -C examples/in-process -vet=off -count 1 -p 1 -v -skip ADeposedLeaderServes ./etcdraft ./hashicorp ./kvserver/... -stalemate.seed=1
	$(GO) test -C examples/in-process -vet=off -count 1 -p 1 -v -run ADeposedLeaderServes ./etcdraft ./hashicorp

# Compares the simulated machine with the real kernel: 10,000 drawn programs, and Go's own tests of net and os.
.PHONY: test-linux
test-linux:
	$(GO) test -count 1 -timeout 30m -v -run AsOnLinux ./experiment/internal/place/virtual/kernel -programs 5000 -first $(or $(FIRST),1)
	scripts/go-tests-in-a-node

# Unchanged etcd and nats-server in virtual time. Compiling them takes some minutes.
.PHONY: test-unchanged
test-unchanged: export CGO_ENABLED = 0
test-unchanged:
	$(GO) test -C examples/in-process/etcd -timeout 30m -p 1 -v ./...
	$(GO) test -C examples/in-process/nats -timeout 30m -p 1 -v ./...

# The command that plays a finding under Delve, with a breakpoint in a node.
.PHONY: test-debugger
test-debugger: export CGO_ENABLED = 0
test-debugger:
	GOBIN=$(CURDIR)/bin $(GO) install github.com/go-delve/delve/cmd/dlv@v1.28.0
	PATH="$(CURDIR)/bin:$$PATH" STALEMATE_DELVE=1 $(GO) test -count 1 -v -run ABreakpoint ./experiment/inprocess

# Virtual time depends on Go's source and on the form of its stacks, which change. The go command gets this version.
NEXT_GO ?= go1.27.3
.PHONY: test-next-go
test-next-go: export CGO_ENABLED = 0
test-next-go: TARGET_SCALE = 10
test-next-go:
	GOTOOLCHAIN=$(NEXT_GO) $(GO) test -vet=off -timeout 40m -skip 'IsShrunk|APlayLeaves|AProgramThat|CCode|InCIs|NoProcess|Graceful|Supervisor|BothKinds|EachStartOf' ./experiment/inprocess

# Lists what a port of the seeded runtime to NEXT_GO has to mend or read again, and keeps the overlay in bin/_port.
# RECORD=1 notes that you have read it.
.PHONY: port-go
port-go: export CGO_ENABLED = 0
port-go:
	mkdir -p bin/_port
	GOTOOLCHAIN=$(NEXT_GO) $(GO) test -vet=off -count 1 ./experiment/internal/seeded -run TestPort -port $(CURDIR)/bin/_port $(if $(RECORD),-record)

# Builds its seeded runtime in advance.
.PHONY: next-go
next-go: export CGO_ENABLED = 0
next-go:
	GOTOOLCHAIN=$(NEXT_GO) GOGC=400 $(GO) test -vet=off -timeout 40m -run TestANodeMayEnd $(IN_PROCESS)

# The libraries of docs/results/track-record.md, for TIME each. ONLY=etcd-3.1.0 does one.
.PHONY: hunt-libraries
hunt-libraries:
	scripts/hunt-libraries $(TIME) $(or $(ONLY),kvserver etcd-cluster-3.7.5 etcd-cluster-3.5.2 etcd-single-3.7.5 etcd-single-3.5.5 etcd-single-3.5.2 \
	  nats-2.15.3 nats-2.10.23 nats-2.10.22 hashicorp hashicorp-monotonic hashicorp-with-gaps etcd-3.7.0 etcd-3.6.0 etcd-3.1.11 etcd-3.1.0)

# One failover of real Kafka: about half a minute.
.PHONY: test-kafka-short
test-kafka-short: export CGO_ENABLED = 0
test-kafka-short: kafka
	STALEMATE_KAFKA=1 $(GO) test -vet=off -count 1 -run KafkaOnRealServersFailsOverOnce ./cmd/stalemate

test-kafka: kafka
	STALEMATE_KAFKA=1 $(GO) test -race -timeout 20m ./systems/kafka
	STALEMATE_KAFKA=1 $(GO) test -count 1 -run KafkaOnRealServers ./cmd/stalemate

# Runs the examples of experiment files, and installs what they need. make examples runs those
# whose tools are installed.
# The table of docs/results/elections.md, in about 45 minutes.
.PHONY: elections
elections: build
	$(GET) java,zookeeper,etcd
	$(GO) mod download -C examples/elections/client-go
	scripts/measure-elections store/elections curator etcd
	scripts/with-kubernetes scripts/measure-elections store/elections client-go

.PHONY: test-examples
test-examples: build
	scripts/test-examples --install

# All tests that need no server.
unit:
	$(GO) test -vet=off -short -timeout 10m ./...

# Runs every scenario with processes and compares it with the simulator: about eight minutes.
.PHONY: scenarios
scenarios: build
	$(GET) java,zookeeper
	STALEMATE_SCENARIOS=1 $(GO) test -timeout 30m -run ProcessesBehave -v ./toys/scenarios

# The same in containers: eight minutes.
.PHONY: scenarios-docker
scenarios-docker: build
	STALEMATE_SCENARIOS=1 STALEMATE_DOCKER=1 $(GO) test -count 1 -timeout 30m -run ContainersBehave -v ./toys/scenarios

# A hundred clusters of processes, started and stopped: about four minutes.
cycles:
	STALEMATE_CYCLES=100 $(GO) test -timeout 30m -run LeavesNothing -v ./toys/processes

# The same in containers: nine minutes.
.PHONY: cycles-docker
cycles-docker: build
	STALEMATE_CYCLES=100 STALEMATE_DOCKER=1 $(GO) test -count 1 -timeout 30m -run ContainersLeavesNothing -v ./toys/processes

# push and kraft under all faults, one every 2.5 s, for TIME each: nothing recorded is
# lost, the tool's memory stays flat, and kraft keeps its promise. The runs are kept in
# store, to be looked at with stalemate check.
TIME ?= 10m
endurance: build
	$(GET) java,zookeeper
	STALEMATE_ENDURANCE=$(TIME) STALEMATE_ENDURANCE_STORE=$(CURDIR)/store $(GO) test -count=1 -timeout 90m -run TestEndurance -v ./experiment

# stalemate watch kafka beside real clusters, one of each generation and one that is upgraded, for
# TIME each. KAFKA=kafka-zk, kafka-kraft or upgrade does one of them, and SEED chooses what happens.
# Logs and tables are kept in store.
SEED ?= 1
.PHONY: endurance-watch
endurance-watch: kafka
	STALEMATE_WATCH_ENDURANCE=$(TIME) STALEMATE_SEED=$(SEED) STALEMATE_ENDURANCE_STORE=$(CURDIR)/store $(GO) test -count=1 -timeout 24h -run 'TestWatchEndures/$(KAFKA)' -v ./systems/kafka

# The tables of docs/results/performance.md. BENCH="-only 'model bank'" measures some rows.
bench:
	CGO_ENABLED=0 $(GO) run ./cmd/internal/dev/bench $(BENCH)
	$(if $(BENCH),,CGO_ENABLED=0 $(GO) test -run '^$$' -bench Epochs ./checker/forensics)

lint:
	@unformatted=$$(gofmt -l *.go cmd checker experiment fromfile fromporcupine histories internal nemesis places policy reports runs systems toys workloads); \
	if [ -n "$$unformatted" ]; then echo "gofmt would change:"; echo "$$unformatted"; exit 1; fi
	$(GO) vet -tags browser ./...
	$(GO) run $(STATICCHECK) -tags browser ./...
	$(GO) run ./cmd/internal/dev/compat style
	$(GO) run ./cmd/internal/dev/compat layers
	$(GO) run $(ACTIONLINT)
	$(GO) run $(ACTIONLINT) examples/hunt/github.yml examples/kubernetes/github.yml
	sed -n '/^name: consistency/,/^```/p' examples/pipelines/README.md | sed '$$d' | $(GO) run $(ACTIONLINT) -

# Fails on an incompatible change of the Go API, on a removed command or flag, on an import that points up, and on what gofmt,
# staticcheck and the rules of style find in files added since 148db75. It reuses what make test has compiled.
.PHONY: compat
compat: export CGO_ENABLED = 0
compat: export GOGC = 200
compat:
	$(GO) run ./cmd/internal/dev/compat api
	$(GO) test -vet=off -run ReleasedCommandsAndFlags ./cmd/stalemate
	$(GO) run ./cmd/internal/dev/compat style
	$(GO) run ./cmd/internal/dev/compat layers
	$(GO) run ./cmd/internal/dev/compat lint $(GO) run $(STATICCHECK)
	$(GO) run $(STATICCHECK) -tags browser ./reports/...

fuzz: export RAPID_SEED = 0
fuzz:
	$(GO) test -timeout 30m $$(grep -rl --include=*_test.go pgregory.net/rapid . | xargs -n 1 dirname | sort -u) -rapid.checks $(RAPID_CHECKS)
	STALEMATE_SCALE=$(FUZZ_SCALE) $(GO) test -timeout 2h ./checker/...
	@for package in $$($(GO) list ./...); do \
	  for target in $$($(GO) test -list '^Fuzz' $$package | grep '^Fuzz'); do \
	    echo "$$package $$target"; \
	    $(GO) test -run '^$$' -fuzz "^$$target$$" -fuzztime $(FUZZTIME) $$package || exit 1; \
	  done; \
	done

# Tests the tests of the checks. PART=2/8 tries the second of eight parts, and FILES only some
# files or folders, such as FILES=checker/logs. FILES=-all adds the files that only describe a result.
PART ?= 1/1
mutants:
	$(GO) run ./cmd/internal/dev/mutants -part $(PART) $(FILES)

# The picture of the README, from a stored run of real Kafka.
.PHONY: picture
picture:
	$(GO) test -count 1 -run DocumentsShowThePicture ./cmd/stalemate -rewrite

# Shows what each protection of push and kraft prevents. SEEDS=10000 runs everything.
SEEDS ?= 10
guards:
	$(GO) run ./toys/guards -seeds $(SEEDS)

# Builds archives, packages, checksums and SBOMs for all platforms in dist. Publishes nothing.
.PHONY: release
release: TAG = $(shell git describe --tags --exact-match 2>/dev/null)
release: completions
	$(GO) run $(GORELEASER) release --clean --skip docker $(if $(TAG),--skip publish,--snapshot)

# Installs and runs each package from make release on an empty root.
.PHONY: release-check
release-check:
	scripts/release-check

# What the workflow does for a tag: builds the same and the container image, and publishes them.
# The notes are the tag's section of CHANGELOG.md.
.PHONY: publish
publish: TAG = $(shell git describe --tags --exact-match)
publish: completions
	awk -v from='## [$(TAG:v%=%)]' '/^## /{on = index($$0, from) == 1; next} on' CHANGELOG.md >bin/notes.md
	@grep -q . bin/notes.md || { echo "CHANGELOG.md has no section [$(TAG:v%=%)]"; exit 1; }
	$(GO) run $(GORELEASER) release --clean --release-notes bin/notes.md

.PHONY: completions
completions: build
	mkdir -p bin/completions
	for shell in bash zsh fish; do $(BIN) completion $$shell >bin/completions/stalemate.$$shell || exit 1; done

clean:
	rm -rf bin dist

help:
	@sed -n '1,3s/^# //p' Makefile
	@echo "make build, atlas, compare, test-long, race, examples, test-examples, platforms, scenarios, scenarios-docker, unit, test-browser, images, kafka-images, test-containers, test-compose, test-kubernetes, test-docker, kafka, test-kafka, test-kafka-short, test-answers, test-released-examples, kafka-wordings, test-versions, track-record, detection, troubles, elections, hunt-bench, hunt-libraries, test-in-process, test-tools, cycles, cycles-docker, endurance, endurance-watch, bench, lint, compat, fuzz, mutants, guards, picture, release, release-check, clean"
