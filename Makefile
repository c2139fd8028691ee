# make help lists the targets of this file. The directory make has the rarer ones.
include make/settings.mk
.DEFAULT_GOAL := build

build: ## build the program into bin
	@test -e $(BIN) || echo "The first build takes a few minutes."
	@$(GO) list -deps ./cmd/stalemate >/dev/null 2>&1 || true # downloads modules without listing them; the build reports any error
	CGO_ENABLED=0 GOGC=400 $(GO) build -o $(BIN) ./cmd/stalemate

demo: zookeeper ## get what is needed, and show stale leaders and divergence
	$(BIN) demo

test: ## run the quick tests and a real ZooKeeper, which it gets; .ci/run tests more
	@$(if $(SLOW),STALEMATE_SCALE=$${STALEMATE_SCALE:-10}) $(TIERS) test $(if $(SLOW),slow servers)

test-long: ## run all that .ci/run leaves out, for hours; PART=race runs one part
	@$(TIERS) $(or $(PART),long)

unit: ## run the quick tests that need no server
	@$(TIERS) quick

lint: lint-go lint-scripts lint-workflows ## run the linters

bench: ## measure the speed of checks; BENCH="-only ^bank" measures some rows
	CGO_ENABLED=0 $(GO) run ./cmd/internal/dev/bench $(BENCH)
	$(if $(BENCH),,CGO_ENABLED=0 $(GO) test -run '^$$' -bench Epochs ./internal/forensics)

compare: zookeeper ## compare all real systems under the same faults: four minutes
	$(BIN) compare --on local || [ $$? -le 2 ] # some systems are expected to fail

picture: ## draw the pictures of the README and the manual again
	$(GO) test -count 1 -run DocumentsShowThePicture ./cmd/stalemate -rewrite

clean: ## remove bin and dist
	rm -rf bin dist

help: ## list these targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## /{printf "  %-11s%s\n", $$1, $$2}' Makefile
	@echo "The files in make explain the targets for images, results and releases."

include make/tests.mk make/servers.mk make/virtual-time.mk make/results.mk make/release.mk

# No target with an explanation is a file.
.PHONY: $(shell sed -n 's/^\([a-z-]*\):.* $(HELP_MARK) .*/\1/p' $(MAKEFILE_LIST))
