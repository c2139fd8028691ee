# The variables that the targets share.

export GO ?= go
BIN := bin/stalemate
# Gets the missing software of real servers.
GET := $(BIN) doctor --get

# Runs tiers of tests, or their parts. ONLY is a regular expression that chooses tests by FOLDER.NAME.
TIERS = CGO_ENABLED=0 GOGC=400 $(GO) run ./cmd/internal/dev/tiers $(if $(STRICT),-strict) -only '$(ONLY)'
MAKEFLAGS += --no-print-directory

# Property tests use a fixed seed, so they give the same result everywhere. make fuzz uses
# another seed each time.
export RAPID_SEED ?= 1

# Go builds faster without DWARF, which only debuggers read. All targets leave it out, so that they share their compiled
# packages, and action.yml does the same. make build NO_DWARF= keeps it.
NO_DWARF = -gcflags=all=-dwarf=false -ldflags=-w
ifeq ($(origin GIVEN_GOFLAGS),undefined) # the tiers call make again
export GIVEN_GOFLAGS := $(shell $(GO) env GOFLAGS)
endif
export GOFLAGS = $(NO_DWARF) $(GIVEN_GOFLAGS)

# Without cgo, tests reuse the packages compiled for the program. The compiler is faster with less garbage collection.
test-as-mac: export CGO_ENABLED = 0
test-as-mac examples platforms lint-go: export GOGC = 400

GOLANGCI_LINT := github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.16.0
ACTIONLINT := github.com/rhysd/actionlint/cmd/actionlint@v1.7.12
GORELEASER := github.com/goreleaser/goreleaser/v2@v2.17.0
GOVULNCHECK := golang.org/x/vuln/cmd/govulncheck@v1.10.0

# What precedes the line of a target in make help.
HELP_MARK := \#\#

$(BIN): build
