# Real servers and containers.

bench-watch: export CGO_ENABLED = 0

zookeeper: build ## get Java and ZooKeeper
	$(GET) java,zookeeper

servers: build ## get all servers but Kafka
	$(GET) java,zookeeper,etcd,postgres,redis,nats,libfaketime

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

bench-watch: zookeeper ## watch kafka --once on 10,000 and 100,000 partitions
	$(GO) test -vet=off -run '^$$' -bench WatchOnce -benchtime 1x ./internal/driving/kafkacompare

test-versions: build ## the oldest and newest version of each server; it needs micromamba and Maven; ONLY=etcd does a part
	scripts/test-versions $(ONLY)

test-compose: kafka ## the Compose files of the corpus, on imitated images: twelve minutes; ONLY=no-ports does one
	$(GET) java,zookeeper,etcd,redis
	scripts/test-compose $(ONLY)

TIME ?= 10m
SEED ?= 1

# Nothing recorded may be lost, stalemate's memory must stay flat, and kraft must keep its promise. The runs are kept in store.
endurance: zookeeper ## push and kraft under all faults, for TIME each
	STALEMATE_PROVIDED=Servers,Long STALEMATE_ENDURANCE=$(TIME) STALEMATE_ENDURANCE_STORE="$(CURDIR)/store" $(GO) test -count=1 -timeout 90m -run TestEndurance -v ./internal/experiment

# It fails if an alarm had no cause, or if a problem was not found in time. KAFKA=kafka-zk, kafka-kraft or upgrade does one
# cluster, and SEED chooses what happens. Logs and tables are kept in store.
endurance-watch: kafka ## stalemate watch kafka beside three real clusters, for TIME each; it needs libfaketime
	STALEMATE_PROVIDED=Kafka STALEMATE_WATCH_ENDURANCE=$(TIME) STALEMATE_SEED=$(SEED) STALEMATE_ENDURANCE_STORE="$(CURDIR)/store" $(GO) test -count=1 -timeout 24h -run 'TestWatchEndures/$(KAFKA)' -v ./internal/systems/kafka
