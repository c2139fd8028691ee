# The manuals of earlier releases name these targets. Each runs a part of a tier.

test-browser: ## the reports in Chromium
	@$(TIERS) browser more-browser
test-tools: ## the programs for development
	@$(TIERS) -only ^cmd/internal/dev/ quick slow servers
test-examples: ## all examples, and the commands of the guides
	@$(TIERS) examples/experiments examples/go-test
	@$(TIERS) -only GuidesOn more-docker kafka/servers
race: ## the race detector
	@$(TIERS) race

test-kafka: ## real Kafka
	@$(TIERS) -only '^(systems/kafka|cmd/stalemate)' kafka/servers
test-kafka-short: ## one failover of real Kafka
	@$(TIERS) -only KafkaOnRealServersFailsOverOnce kafka/servers
test-migration: ## the watch beside real clusters; MIGRATION_TIME is how long each test for false alarms lasts
	@STALEMATE_MIGRATION_TIME=$(or $(MIGRATION_TIME),1m) $(TIERS) -only 'migrationtest.*($(ONLY))' kafka/servers
test-broken-kafka: ## the watch on clusters that are broken on purpose
	@$(TIERS) -only 'migrationtest.TestBroken$(ONLY)' kafka/servers
kafka-wordings: ## the reader of Kafka's logs against Kafka's source
	@$(TIERS) kafka/wordings

test-docker scenarios-docker cycles-docker: export USE_MY_ENGINE = 1
test-containers: ## a short suite on a Docker engine of its own
	@$(TIERS) docker
test-docker: ## all tests in containers, on your Docker engine
	@STALEMATE_SCALE=10 $(TIERS) docker more-docker
test-kubernetes: ## pods, on a Kubernetes of their own
	@$(TIERS) pods
scenarios: ## every scenario as processes, compared with the simulator
	@$(TIERS) -only ProcessesBehave more-servers
scenarios-docker: ## the same in containers
	@$(TIERS) -only ContainersBehave more-docker
cycles: ## a hundred starts and stops of a cluster
	@$(TIERS) -only StoppingLeavesNothing more-servers
cycles-docker: ## the same in containers
	@$(TIERS) -only ContainersLeavesNothing more-docker

test-in-process: ## package inprocess and its small examples
	@$(TIERS) -only 'in-?process' quick slow examples/in-process
test-unchanged: ## unchanged etcd and nats-server in virtual time
	@$(TIERS) examples/etcd examples/nats
test-debugger: ## a finding under Delve
	@$(TIERS) virtual-time/debugger
test-next-go: ## virtual time on NEXT_GO
	@$(TIERS) next-go
