# The pages of docs/results.

# If a page is made from a file .jsonl, only the runs that are missing there are done.

troubles: zookeeper kafka ## each trouble on the toys and on Kafka: 35 minutes; TROUBLES="-only kafka-zk" does a part
	CGO_ENABLED=0 $(GO) run ./cmd/internal/dev/troubles $(TROUBLES)

# Distributions have an old NATS, whose conditional writes are broken.
NATS := github.com/nats-io/nats-server/v2@v2.15.3
atlas: build kafka ## what each system does under each fault: hours; ATLAS="-only redis -for 50m" does a part
	$(GET) java,zookeeper,postgres,etcd,redis
	GOBIN="$(CURDIR)/bin/servers" CGO_ENABLED=0 $(GO) install $(NATS)
	PATH="$(CURDIR)/bin/servers:$$PATH" $(GO) run ./cmd/internal/dev/atlas $(ATLAS)

# DETECTION="-sample 3" only prints three runs of each.
detection: build ## how often a stale leader is caught; DETECTION="-only etcd" does a part
	$(GET) java,zookeeper,etcd
	$(GO) run ./cmd/internal/dev/detection $(DETECTION)

elections: build ## the elections of three libraries, against their own logs
	$(GET) java,zookeeper,etcd
	$(GO) mod download -C examples/elections/client-go
	scripts/measure-elections store/elections curator etcd
	scripts/with-kubernetes scripts/measure-elections store/elections client-go

track-record: build ## published bugs, before and after their fixes; RECORD="-only etcd" does a part
	$(GET) java
	$(GO) run ./cmd/internal/dev/trackrecord $(RECORD)

# Run it after you change the hunt.
hunt-bench: build ## how soon a hunt finds planted bugs: up to six hours; HUNT="-only ^given/ -seeds 1" does a part
	$(GET) java,zookeeper,etcd
	$(GO) run ./cmd/internal/dev/huntbench $(HUNT)

hunt-libraries: ## Go libraries in virtual time, for TIME each; ONLY=etcd-3.1.0 does one
	scripts/hunt-libraries $(TIME) $(or $(ONLY),kvserver etcd-cluster-3.7.5 etcd-cluster-3.5.2 etcd-single-3.7.5 etcd-single-3.5.5 etcd-single-3.5.2 \
	  nats-2.15.3 nats-2.10.23 nats-2.10.22 hashicorp hashicorp-monotonic hashicorp-with-gaps etcd-3.7.0 etcd-3.6.0 etcd-3.1.11 etcd-3.1.0)

SEEDS ?= 10
guards: ## what each guard of the models prevents; SEEDS=10000 runs everything
	$(GO) run ./internal/toys/guards -seeds $(SEEDS)
