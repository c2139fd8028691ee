# The variables that the targets share.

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
# make test tests only the core: the checks, faults and workloads, ZooKeeper, and the two toys. The tests of the command
# reach most other packages. Each further package costs a second or more to compile and link, so SLOW=1 adds those.
CORE := . ./checker/... ./histories ./internal/judging/... ./internal/metadata/... ./nemesis ./places/local \
  ./policy ./reports ./toys/kraft ./toys/push ./toys/sim ./workloads ./workloads/leadership ./workloads/register
ALL_BUT_SLOWEST = $(filter-out $(shell $(GO) list $(IN_PROCESS) $(TOOLS) $(SLOWEST)),$(shell $(GO) list ./...))
TESTED = $(SLOWEST) $(if $(SLOW),$(ALL_BUT_SLOWEST),$(CORE))

# Property tests use a fixed seed, so they give the same result everywhere. make fuzz uses
# another seed each time.
export RAPID_SEED ?= 1

# A plain go test tries 2 % of the random cases and skips the slow tests. A target tries all, unless it says otherwise.
TARGET_SCALE = 100
export STALEMATE_SCALE ?= $(TARGET_SCALE)

test unit test-as-mac: TARGET_SCALE = $(if $(SLOW),10,2)
test-in-process test-tools test-next-go: TARGET_SCALE = 10

# Go builds faster without DWARF, which only debuggers read. All targets leave it out, so that they share their compiled
# packages, and action.yml does the same. make build NO_DWARF= keeps it.
NO_DWARF = -gcflags=all=-dwarf=false -ldflags=-w
GIVEN_GOFLAGS := $(shell $(GO) env GOFLAGS)
export GOFLAGS = $(NO_DWARF) $(GIVEN_GOFLAGS)
test-debugger: NO_DWARF =

# Without cgo, tests reuse the packages compiled for the program. The compiler is faster with less garbage collection.
test unit test-as-mac compat: export CGO_ENABLED = 0
test test-as-mac test-long test-in-process test-tools examples platforms lint-go: export GOGC = 400
compat: export GOGC = 200

GOLANGCI_LINT := github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.16.0
ACTIONLINT := github.com/rhysd/actionlint/cmd/actionlint@v1.7.12
GORELEASER := github.com/goreleaser/goreleaser/v2@v2.17.0
GOVULNCHECK := golang.org/x/vuln/cmd/govulncheck@v1.10.0

# What precedes the line of a target in make help.
HELP_MARK := \#\#

# Many tests wait for servers, so more of them run at once than there are processors.
QUICK_TEST_FLAGS := -vet=off -p 6 -parallel 8 -timeout 20m

# The recipe of make test.
define run-tests
@$(GOTESTSUM) --format standard-quiet --hide-summary skipped --jsonfile $(TEST_EVENTS) --raw-command -- \
  $(GO) test -json $(QUICK_TEST_FLAGS) $(TESTED); \
status=$$?; \
$(GOTESTSUM) --format none --hide-summary failed,errors --raw-command -- cat $(TEST_EVENTS) >$(SKIPPED); \
echo "$(SKIPPED) says why each test was skipped.$(if $(SLOW),, make test SLOW=1 adds the slow tests and the other packages.) make test-long runs the rest."; \
exit $$status
endef

$(BIN): build

$(GOTESTSUM):
	GOBIN="$(CURDIR)/bin" CGO_ENABLED=0 $(GO) install gotest.tools/gotestsum@v1.13.0
