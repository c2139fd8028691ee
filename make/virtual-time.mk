##@ Virtual time

test-in-process test-unchanged test-debugger test-released-examples test-next-go next-go port-go: export CGO_ENABLED = 0

# Hunts that must find nothing have a fixed seed. Those for a deposed leader try one seed after another.
test-in-process: ## package inprocess and its small examples; run it after you change virtual time or the hunt
	$(GO) test -vet=off -timeout 40m $(IN_PROCESS)
	$(GO) test -C examples/in-process -vet=off -count 1 -p 1 -v -skip ADeposedLeaderServes ./etcdraft ./hashicorp ./kvserver/... -stalemate.seed=1
	$(GO) test -C examples/in-process -vet=off -count 1 -p 1 -v -run ADeposedLeaderServes ./etcdraft ./hashicorp

test-linux: ## the simulated machine against the real kernel; run it after you change kernel, memnet or memdisk
	$(GO) test -count 1 -timeout 30m -v -run AsOnLinux ./experiment/inprocess/internal/virtual/kernel -programs 5000 -first $(or $(FIRST),1)
	scripts/go-tests-in-a-node

test-unchanged: ## unchanged etcd and nats-server, which take minutes to compile
	$(GO) test -C examples/in-process/etcd -timeout 30m -p 1 -v ./...
	$(GO) test -C examples/in-process/nats -timeout 30m -p 1 -v ./...

test-debugger: ## a finding under Delve
	GOBIN="$(CURDIR)/bin" $(GO) install github.com/go-delve/delve/cmd/dlv@v1.28.0
	PATH="$(CURDIR)/bin:$$PATH" STALEMATE_DELVE=1 $(GO) test -count 1 -v -run ABreakpoint ./experiment/inprocess

test-released-examples: ## each release's light examples against this source; it needs their commits
	GO=$(GO) scripts/test-released-examples f523b8e7 d1c24cfc 14a66d66 bb4cd254 37067a0e 11fbbf38

# Virtual time depends on Go's source and on the form of its stacks, which change. The go command gets this version.
NEXT_GO ?= go1.27.3

test-next-go: ## virtual time on NEXT_GO, the next version of Go
	GOTOOLCHAIN=$(NEXT_GO) $(GO) test -vet=off -timeout 40m -skip 'IsShrunk|APlayLeaves|AProgramThat|CCode|InCIs|NoProcess|Graceful|Supervisor|BothKinds|EachStartOf' ./experiment/inprocess

next-go: ## build the seeded runtime of NEXT_GO in advance
	GOTOOLCHAIN=$(NEXT_GO) GOGC=400 $(GO) test -vet=off -timeout 40m -run TestANodeMayEnd $(IN_PROCESS)

# The overlay is kept in bin/_port.
port-go: ## list what a port to NEXT_GO has to mend or read again; RECORD=1 notes that you have read it
	mkdir -p bin/_port
	GOTOOLCHAIN=$(NEXT_GO) $(GO) test -vet=off -count 1 ./experiment/inprocess/internal/seeded -run TestPort -port "$(CURDIR)/bin/_port" $(if $(RECORD),-record)
