# Virtual time.

test-linux port-go: export CGO_ENABLED = 0

test-linux: ## the simulated machine against the real kernel; run it after you change kernel, memnet or memdisk
	$(GO) test -count 1 -timeout 30m -v -run AsOnLinux ./experiment/inprocess/internal/virtual/kernel -programs 5000 -first $(or $(FIRST),1)
	scripts/go-tests-in-a-node

bin/dlv:
	GOBIN="$(CURDIR)/bin" $(GO) install github.com/go-delve/delve/cmd/dlv@v1.28.0

# Virtual time depends on Go's source and on the form of its stacks, which change. The go command gets this version.
export NEXT_GO ?= go1.27.3

# The overlay is kept in bin/_port.
port-go: ## list what a port to NEXT_GO has to mend or read again; RECORD=1 notes that you have read it
	mkdir -p bin/_port
	GOTOOLCHAIN=$(NEXT_GO) $(GO) test -vet=off -count 1 ./experiment/inprocess/internal/seeded -run TestPort -port "$(CURDIR)/bin/_port" $(if $(RECORD),-record)
