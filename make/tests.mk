##@ Longer tests and checks

test-long test-browser test-tools test-answers test-answers-sample examples platforms lint-go lint-workflows: export CGO_ENABLED = 0

test-long: servers ## all that make test skips; run it after you change a check, and before a release
	$(GO) test -vet=all -tags browser -timeout 90m ./...
	$(MAKE) --no-print-directory examples platforms

test-browser: ## the reports in Chromium
	scripts/ensure-chromium
	$(GO) test -vet=off -tags browser -run Browser ./reports/html ./reports/serve

test-tools: ## the programs for development, and that the pages of results are up to date
	$(GO) test -vet=off -timeout 40m $(TOOLS)

# These build the releases from their commits. cmd/internal/dev/answers has the list of releases, and the intended changes.
ANSWERS_ARGS = $(if $(CASES),-only '$(CASES)') $(if $(SAME_AS),-whole $(SAME_AS))

test-answers: ## that exit codes and JSON fields are the same as in releases; run it after you change a reader or a check: 30 minutes
	$(GO) run ./cmd/internal/dev/answers $(ANSWERS_ARGS)

test-answers-sample: ## the same for a fixed sample and the latest release: one minute. In both, SAME_AS=main compares whole verdicts with a commit
	$(GO) run ./cmd/internal/dev/answers -sample $(ANSWERS_ARGS)

examples: build ## the experiments in examples whose tools are installed
	scripts/test-examples

test-examples: build ## all examples and the commands of the guides, after installing what they need
	scripts/test-examples --install

# The tests of these packages mostly compute, and are shortened. All others mostly wait for real servers.
COMPUTED := . ./cmd/stalemate ./cmd/internal/diff ./cmd/internal/notify ./cmd/internal/zkcompare ./experiment/internal/... \
  ./checker ./checker/internal/... ./checker/isolation ./internal/... ./reports/html ./workloads/leadership \
  ./toys ./toys/explore ./toys/kraft/... ./toys/push ./toys/scenarios ./toys/sim $(IN_PROCESS) $(TOOLS)
race: build ## all tests with the race detector, which needs a C compiler
	$(GO) test -race -timeout 20m $(filter-out $(shell $(GO) list $(COMPUTED)),$(shell $(GO) list ./...))
	STALEMATE_SCALE=5 $(GO) test -race -short -timeout 30m $(COMPUTED)

# Those of a release.
PLATFORMS := linux/amd64 linux/arm64 darwin/amd64 darwin/arm64 windows/amd64 windows/arm64
platforms: ## that the program and its tests compile on all other platforms
	@$(GO) run ./cmd/internal/dev/platforms $(PLATFORMS)

test-as-mac: $(if $(ONLY),,servers) ## the quick tests on Linux, with the code for macOS and a long TMPDIR; ONLY=./places/... does a part
	@$(GO) run ./cmd/internal/dev/imitatemac $(or $(ONLY),$(TESTED)) -- $(QUICK_TEST_FLAGS)

# It needs Linux, and root or sudo.
test-first-run: ## make demo and make test for a new user without root, caches, apt or Maven; TARGETS=build makes others
	scripts/test-first-run $(TARGETS)

# How long each fuzz target runs, how many of their cases the checker's random tests try, in percent,
# and how often each property is tried.
FUZZTIME ?= 30s
FUZZ_SCALE ?= 2000
RAPID_CHECKS ?= 1000
fuzz: export RAPID_SEED = 0
fuzz: ## the random tests with new seeds, and each fuzz target for FUZZTIME
	$(GO) test -timeout 30m $$(grep -rl --include=*_test.go pgregory.net/rapid . | xargs -n 1 dirname | sort -u) -rapid.checks $(RAPID_CHECKS)
	STALEMATE_SCALE=$(FUZZ_SCALE) $(GO) test -timeout 2h ./checker/...
	@for package in $$($(GO) list ./...); do \
	  for target in $$($(GO) test -list '^Fuzz' $$package | grep '^Fuzz'); do \
	    echo "$$package $$target"; \
	    $(GO) test -run '^$$' -fuzz "^$$target$$" -fuzztime $(FUZZTIME) $$package || exit 1; \
	  done; \
	done

PART ?= 1/1
mutants: ## the tests of the checks; FILES=checker/logs or PART=2/8 does a part
	$(GO) run ./cmd/internal/dev/mutants -part $(PART) $(FILES)

# Add each new minor release of Kafka to scripts/kafka-sources.
kafka-wordings: ## the reader of Kafka's logs against Kafka's source; it needs Maven
	scripts/kafka-sources bin/kafka-sources
	KAFKA_SOURCES="$(CURDIR)/bin/kafka-sources" $(GO) test -count=1 -run Wording ./histories/kafkalogs

MODULES = . $(dir $(shell find examples -name go.mod))
# gofmt also reads the files of other platforms and of the seeded runtime, which golangci-lint does not load.
lint-go: ## gofmt, golangci-lint, and our rules on style and imports
	@unformatted=$$(gofmt -l *.go cmd checker examples experiment fromfile fromporcupine histories internal nemesis places policy reports runs systems toys workloads); \
	if [ -n "$$unformatted" ]; then echo "gofmt would change:"; echo "$$unformatted"; exit 1; fi
	@status=0; for module in $(MODULES); do \
	  echo "golangci-lint in $$module"; \
	  $(GO) run -C $$module $(GOLANGCI_LINT) run || status=1; \
	done; exit $$status
	$(GO) run ./cmd/internal/dev/compat style
	$(GO) run ./cmd/internal/dev/compat layers

lint-workflows: ## actionlint on the workflows, and on those in examples
	$(GO) run $(ACTIONLINT)
	$(GO) run $(ACTIONLINT) examples/hunt/github.yml examples/kubernetes/github.yml
	sed -n '/^name: consistency/,/^```/p' examples/pipelines/README.md | sed '$$d' | $(GO) run $(ACTIONLINT) -
	sed -n '/^name: troubles/,/^```/p' examples/pipelines/README.md | sed '$$d' | $(GO) run $(ACTIONLINT) -

vulnerabilities: ## look for known vulnerabilities in what the code calls; it needs the internet
	$(GO) run $(GOVULNCHECK) ./...
