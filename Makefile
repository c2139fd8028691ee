# make help lists all targets. Those that are not for daily work are in the directory make.
include make/settings.mk
.DEFAULT_GOAL := build

##@ Daily work

build: ## build the program into bin
	@test -e $(BIN) || echo "The first build takes a few minutes."
	@$(GO) list -deps ./cmd/stalemate >/dev/null 2>&1 || true # downloads modules without listing them; the build reports any error
	CGO_ENABLED=0 GOGC=400 $(GO) build -o $(BIN) ./cmd/stalemate

demo: zookeeper ## get what is needed, and show stale leaders and divergence
	$(BIN) demo

test: $(if $(SLOW),servers,zookeeper) $(GOTESTSUM) ## get what is needed, and run the quick tests of the core; SLOW=1 tests all packages
	$(run-tests)

unit: ## run the tests that need no server
	$(GO) test -vet=off -short -timeout 10m ./...

lint: lint-go lint-workflows ## run the linters that every pull request must pass

compat: ## check that nothing released is broken
	$(GO) run ./cmd/internal/dev/compat api
	$(GO) test -vet=off -run ReleasedCommandsAndFlags ./cmd/stalemate

bench: ## measure the speed of checks; BENCH="-only 'model bank'" measures some rows
	CGO_ENABLED=0 $(GO) run ./cmd/internal/dev/bench $(BENCH)
	$(if $(BENCH),,CGO_ENABLED=0 $(GO) test -run '^$$' -bench Epochs ./checker/forensics)

compare: zookeeper ## compare all real systems under the same faults: four minutes
	$(BIN) compare --on local

picture: ## draw the pictures of the README and the manual again
	$(GO) test -count 1 -run DocumentsShowThePicture ./cmd/stalemate -rewrite

clean: ## remove bin and dist
	rm -rf bin dist

help: ## list the targets
	@awk -F ':.*## ' '/^##@ /{print "\n" substr($$0, 5)} /^[a-z-]+:.*## /{printf "  %-24s%s\n", $$1, $$2}' $(MAKEFILE_LIST)

include make/tests.mk make/servers.mk make/virtual-time.mk make/results.mk make/release.mk

# No target that make help lists is a file.
.PHONY: $(shell sed -n 's/^\([a-z-]*\):.* $(HELP_MARK) .*/\1/p' $(MAKEFILE_LIST))
