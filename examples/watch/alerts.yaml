# Alerts for "stalemate watch kafka --listen :9404". Add this file to rule_files of Prometheus.
groups:
  - name: stalemate-kafka
    rules:
      - alert: KafkaBrokerStale
        expr: stalemate_kafka_broker_behind_seconds > 45
        labels: {severity: page}
        annotations:
          summary: Broker {{ $labels.broker }} has named old leaders for {{ $value | humanizeDuration }}
          description: Clients that ask this broker are sent to the wrong leaders. It may not reach the controller.

      - alert: KafkaBrokerWentBack
        expr: stalemate_kafka_broker_partitions{state="went_back"} > 0
        for: 10s
        labels: {severity: page}
        annotations:
          summary: Broker {{ $labels.broker }} went back to old leaders on {{ $value }} partitions
          description: An old update reached it late. Clients that ask it are sent to the wrong leaders.

      - alert: KafkaTwoLeaders
        expr: stalemate_kafka_partitions_two_leaders > 0
        labels: {severity: page}
        annotations:
          summary: Brokers name two leaders in the same epoch for {{ $value }} partitions
          description: Both may accept writes, and some of these writes will be lost.

      - alert: KafkaGhostTopic
        expr: stalemate_kafka_broker_partitions{state=~"ghost|missing"} > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: Broker {{ $labels.broker }} lists other topics than most brokers
          description: It missed that a topic was created or deleted.

      - alert: KafkaNodeHangs
        expr: stalemate_kafka_hung_nodes > 0
        labels: {severity: page}
        annotations:
          summary: A node of Kafka leaves a request unanswered, while it answers others
          description: The output of this watch names the node. Each new watch would block one more of its request handlers.

      # The next five need --all-metadata, --zookeeper or --controllers. The watch has already waited for --page-after.
      - alert: KafkaMetadataDiffers
        expr: stalemate_kafka_metadata_differences > 0
        labels: {severity: page}
        annotations:
          summary: The copies of Kafka's metadata differ on {{ $value }} items of the kind {{ $labels.field }}
          description: Run the same watch with --once to see the differences.

      - alert: KafkaClusterHazard
        expr: stalemate_kafka_cluster_hazard > 0
        labels: {severity: page}
        annotations:
          summary: A controller is missing, a node exists twice, or the store has gone back ({{ $labels.kind }})
          description: Run the same watch with --once to see the cause.

      - alert: KafkaStuck
        expr: stalemate_kafka_stuck{kind!="catching-up"} > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: Something in Kafka is stuck ({{ $labels.kind }})
          description: Run the same watch with --once to see its name.

      - alert: KafkaMigrationHazard
        expr: stalemate_kafka_migration_hazard > 0
        labels: {severity: ticket}
        annotations:
          summary: The migration to KRaft is unsafe ({{ $labels.kind }})
          description: Do not roll back yet. Run the same watch with --once to see what a rollback would lose or break.

      - alert: KafkaMetadataNotCompared
        expr: stalemate_kafka_metadata_comparison_complete == 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: stalemate cannot read ZooKeeper or the metadata log in full
          description: The output of the watch says why. Check the network and its permissions.

      - alert: KafkaWatchBlind
        expr: stalemate_kafka_topics_visible == 0 or sum by (cluster) (stalemate_kafka_broker_up) < 2
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: stalemate cannot tell whether the brokers agree
          description: It sees no topics, or fewer than two brokers answer. Check the network, and whether its user may describe topics.

      - alert: KafkaWatchDown
        expr: absent(stalemate_kafka_last_round_timestamp_seconds) or time() - stalemate_kafka_last_round_timestamp_seconds > 300
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: stalemate no longer watches Kafka
          description: Prometheus receives no new metrics from it. Check whether "stalemate watch kafka" runs.
