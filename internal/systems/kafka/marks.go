package kafka

import (
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/zookeeper"
)

// marks are the ports, environment variables, programs and image names by which a Kafka server is
// recognised among the services of a Compose file, before any of them runs.
var marks = systems.Marks{
	Ports: []int{9092},
	Variables: []string{
		// KAFKA_BROKER_ID is left out, since jobs that only create topics often set it too.
		"KAFKA_NODE_ID", "KAFKA_PROCESS_ROLES", "KAFKA_LISTENERS", "KAFKA_ADVERTISED_LISTENERS", "KAFKA_ADVERTISED_HOST_NAME",
		"KAFKA_CFG_BROKER_ID", "KAFKA_CFG_NODE_ID", "KAFKA_CFG_PROCESS_ROLES", "KAFKA_CFG_LISTENERS", "KAFKA_CFG_ADVERTISED_LISTENERS",
		"KAFKA_CFG_ZOOKEEPER_CONNECT",
	},
	Programs: []string{
		"kafka-server-start", "kafka-server-start.sh", "start-kafka.sh",
		// /etc/confluent/docker/run is left out, since every Confluent image starts with it.
		"/etc/kafka/docker/run", "/opt/bitnami/scripts/kafka/run.sh",
	},
	Names: []string{"kafka", "kafka-native", "cp-kafka", "cp-server", "confluent-local"},
	Tools: []string{
		"kafka-topics", "kafka-topics.sh", "kafka-configs", "kafka-configs.sh", "kafka-acls", "kafka-acls.sh",
		"kafka-console-producer", "kafka-console-producer.sh", "kafka-console-consumer", "kafka-console-consumer.sh",
		"kafka-consumer-groups", "kafka-consumer-groups.sh", "connect-distributed", "connect-distributed.sh",
	},
	DataSettings: []string{"KAFKA_LOG_DIRS", "KAFKA_CFG_LOG_DIRS"},
	Partners:     []systems.Marks{new(zookeeper.System).Marks()},
}

// Marks implements systems.SystemAbilities.Marks.
func (*Existing) Marks() systems.Marks { return marks }
