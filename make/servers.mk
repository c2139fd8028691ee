##@ Real servers and containers

test-containers test-kafka-short test-migration test-broken-kafka bench-watch: export CGO_ENABLED = 0

zookeeper: build ## get Java and ZooKeeper
	$(GET) java,zookeeper

# Only Java and ZooKeeper are required. The others come from the distribution's packages, which doctor cannot get on every system.
servers: zookeeper ## get the servers that make test SLOW=1 uses
	@for name in etcd postgres redis nats libfaketime; do $(GET) $$name || echo "The tests that need $$name will be skipped."; done

kafka: build ## get Kafka with ZooKeeper and with KRaft
	$(GET) kafka

images: build ## build images of the servers but Kafka, for an engine without a registry
	$(GET) java,zookeeper,postgres,etcd,redis,nats
	scripts/zookeeper-image
	scripts/postgres-image
	scripts/etcd-image
	scripts/redis-image
	scripts/nats-image

kafka-images: kafka ## build those of Kafka
	scripts/kafka-images

test-kafka: kafka ## real Kafka
	STALEMATE_KAFKA=1 $(GO) test -race -timeout 20m ./systems/kafka
	STALEMATE_KAFKA=1 $(GO) test -count 1 -timeout 20m -run KafkaOnRealServers ./cmd/stalemate

# MIGRATION_TIME is how long each test for false alarms keeps its cluster busy.
MIGRATION_TIME ?= 1m
test-migration: kafka ## watch kafka beside a real migration to KRaft: a quarter of an hour; ONLY=Logins does a part
	STALEMATE_MIGRATION=1 STALEMATE_MIGRATION_TIME=$(MIGRATION_TIME) $(GO) test -vet=off -count 1 -timeout 90m -v -run '$(ONLY)' -skip Broken ./cmd/internal/migrationtest

test-broken-kafka: kafka ## watch kafka on real clusters that are broken on purpose, and its remedies: a quarter of an hour; ONLY=Quorum does a part
	STALEMATE_MIGRATION=1 $(GO) test -vet=off -count 1 -timeout 90m -v -run 'Broken$(ONLY)' ./cmd/internal/migrationtest

bench-watch: zookeeper ## watch kafka --once on 10,000 and 100,000 partitions, with a real ZooKeeper
	$(GO) test -vet=off -run '^$$' -bench WatchOnce -benchtime 1x ./internal/driving/kafkacompare

test-kafka-short: kafka ## one failover of real Kafka: half a minute
	STALEMATE_KAFKA=1 $(GO) test -vet=off -count 1 -run KafkaOnRealServersFailsOverOnce ./cmd/stalemate

test-versions: build ## the oldest and newest version of each server; it needs micromamba and Maven; ONLY=etcd does a part
	scripts/test-versions $(ONLY)

test-docker: build ## all nodes in containers, on your Docker engine
	STALEMATE_DOCKER=1 $(GO) test -count 1 -timeout 10m ./places/docker
	STALEMATE_DOCKER=1 $(GO) test -count 1 -p 1 -timeout 10m -run Contained ./systems/zookeeper ./systems/postgres ./systems/etcd ./systems/redis ./systems/nats
	STALEMATE_DOCKER=1 $(GO) test -count 1 -timeout 10m -run 'Contained|AnImage' ./systems/kafka
	STALEMATE_DOCKER=1 $(GO) test -count 1 -timeout 15m -run 'InContainers|Adopted' ./cmd/stalemate
	STALEMATE_DOCKER=1 $(GO) test -count 1 -timeout 10m -run PlaceOfTheUsersContainers ./experiment
	STALEMATE_DOCKER=1 $(GO) test -count 1 -timeout 10m -run ContainersBehave ./toys/scenarios

# It needs root or sudo, and installs Docker and Compose if they are missing.
test-containers: build $(GOTESTSUM) ## a short suite on a Docker engine of its own: three minutes
	$(GET) java,zookeeper,etcd
	GO=$(GO) scripts/test-containers

test-compose: kafka ## the Compose files of the corpus, on imitated images: twelve minutes; ONLY=no-ports does one
	$(GET) java,zookeeper,etcd,redis
	scripts/test-compose $(ONLY)

# It needs micromamba, and root or sudo.
test-kubernetes: build ## pods, on a Kubernetes of their own: 15 minutes; ONLY=Liveness does some
	$(GET) java,zookeeper,etcd,redis
	GO=$(GO) scripts/test-kubernetes "$(ONLY)"

scenarios: zookeeper ## every scenario as processes, compared with the simulator: eight minutes
	STALEMATE_SCENARIOS=1 $(GO) test -timeout 30m -run ProcessesBehave -v ./toys/scenarios

scenarios-docker: build ## the same in containers
	STALEMATE_SCENARIOS=1 STALEMATE_DOCKER=1 $(GO) test -count 1 -timeout 30m -run ContainersBehave -v ./toys/scenarios

cycles: ## a hundred starts and stops of a cluster, with a search for leftovers: four minutes
	STALEMATE_CYCLES=100 $(GO) test -timeout 30m -run LeavesNothing -v ./toys/processes

cycles-docker: build ## the same in containers: nine minutes
	STALEMATE_CYCLES=100 STALEMATE_DOCKER=1 $(GO) test -count 1 -timeout 30m -run ContainersLeavesNothing -v ./toys/processes

TIME ?= 10m
SEED ?= 1

# Nothing recorded may be lost, stalemate's memory must stay flat, and kraft must keep its promise. The runs are kept in store.
endurance: zookeeper ## push and kraft under all faults, for TIME each
	STALEMATE_ENDURANCE=$(TIME) STALEMATE_ENDURANCE_STORE="$(CURDIR)/store" $(GO) test -count=1 -timeout 90m -run TestEndurance -v ./experiment

# It fails if an alarm had no cause, or if a problem was not found in time. KAFKA=kafka-zk, kafka-kraft or upgrade does one
# cluster, and SEED chooses what happens. Logs and tables are kept in store.
endurance-watch: kafka ## stalemate watch kafka beside three real clusters, for TIME each; it needs libfaketime
	STALEMATE_WATCH_ENDURANCE=$(TIME) STALEMATE_SEED=$(SEED) STALEMATE_ENDURANCE_STORE="$(CURDIR)/store" $(GO) test -count=1 -timeout 24h -run 'TestWatchEndures/$(KAFKA)' -v ./systems/kafka
