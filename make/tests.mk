# Longer tests and checks.

fuzz fuzz-targets test-answers test-answers-sample examples platforms lint-go lint-workflows: export CGO_ENABLED = 0

test-ci: ## what .ci/run does after make test
	@$(TIERS) $(or $(PART),ci)

# These build the commit SAME_AS. CASES is a pattern that chooses cases, such as 'run push *'.
ANSWERS_ARGS = $(if $(CASES),-only '$(CASES)') $(SAME_AS)

test-answers: ## that whole verdicts are the same as those of a commit, such as SAME_AS=main
	$(GO) run ./cmd/internal/dev/answers $(ANSWERS_ARGS)

test-answers-sample: ## the same for a fixed sample: one minute
	$(GO) run ./cmd/internal/dev/answers -sample $(ANSWERS_ARGS)

examples: build ## the experiments in examples whose tools are installed
	scripts/test-examples

# Those of a release.
PLATFORMS := linux/amd64 linux/arm64 darwin/amd64 darwin/arm64 windows/amd64 windows/arm64
platforms: ## that the program and its tests compile on all other platforms
	@$(GO) run ./cmd/internal/dev/platforms $(PLATFORMS)

test-as-mac: zookeeper ## the tests on Linux, with the code for macOS and a long TMPDIR; ONLY=./internal/places/... does a part
	@STALEMATE_PROVIDED=ZooKeeper,Servers $(GO) run ./cmd/internal/dev/imitatemac $(or $(ONLY),./...) -- -vet=off -p 3 -parallel 4 -timeout 20m

# It needs Linux, and root or sudo.
test-first-run: ## make demo and make test for a new user without root, caches, apt or Maven; TARGETS=build makes others
	scripts/test-first-run $(TARGETS)

# How long each fuzz target runs, how many of their cases the checker's random tests try, in percent,
# and how often each property is tried.
FUZZTIME ?= 30s
FUZZ_SCALE ?= 2000
RAPID_CHECKS ?= 1000
fuzz: export RAPID_SEED = 0
fuzz: export STALEMATE_PROVIDED = Slow,Long
fuzz: fuzz-targets ## the random tests with new seeds, and each fuzz target for FUZZTIME
	$(GO) test -timeout 30m $$(grep -rl --include=*_test.go pgregory.net/rapid . | xargs -n 1 dirname | sort -u) -rapid.checks $(RAPID_CHECKS)
	STALEMATE_SCALE=$(FUZZ_SCALE) $(GO) test -timeout 2h ./checker/...

fuzz-targets: ## each fuzz target for FUZZTIME
	@git grep -o '^func Fuzz[A-Za-z0-9_]*' -- '*_test.go' | sed 's,[^/]*:func,,' | while read -r folder target; do \
	  echo "$$folder $$target"; \
	  $(GO) test -vet=off -run '^$$' -fuzz "^$$target$$" -fuzztime $(FUZZTIME) ./$$folder || exit 1; \
	done

mutants: ## the tests of the checks; FILES=checker/internal/logs or PART=2/8 does a part
	$(GO) run ./cmd/internal/dev/mutants -part $(or $(PART),1/1) $(FILES)

MODULES = . $(dir $(shell find examples -name go.mod))
# gofmt also reads the files of other platforms and of the seeded runtime, which golangci-lint does not load.
lint-go: ## gofmt, golangci-lint, and our rules on style and imports
	@unformatted=$$(gofmt -l *.go cmd checker examples experiment fromporcupine histories internal nemesis workloads); \
	if [ -n "$$unformatted" ]; then echo "gofmt would change:"; echo "$$unformatted"; exit 1; fi
	@status=0; for module in $(MODULES); do \
	  echo "golangci-lint in $$module"; \
	  $(GO) run -C $$module $(GOLANGCI_LINT) run || status=1; \
	done; exit $$status
	$(GO) run ./cmd/internal/dev/lint style
	$(GO) run ./cmd/internal/dev/lint layers

lint-scripts: ## ShellCheck
	@scripts/install-test-tools shellcheck
	shellcheck --external-sources --source-path scripts $$(grep -L '^#!.*python' .ci/run scripts/*)

lint-workflows: ## actionlint on the workflows, and on those in examples
	$(GO) run $(ACTIONLINT)
	$(GO) run $(ACTIONLINT) examples/hunt/github.yml examples/kubernetes/github.yml
	sed -n '/^name: consistency/,/^```/p' examples/pipelines/README.md | sed '$$d' | $(GO) run $(ACTIONLINT) -
	sed -n '/^name: troubles/,/^```/p' examples/pipelines/README.md | sed '$$d' | $(GO) run $(ACTIONLINT) -

vulnerabilities: ## look for known vulnerabilities in what the code calls; it needs the internet
	$(GO) run $(GOVULNCHECK) ./...
