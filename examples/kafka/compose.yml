# Three Kafka nodes with KRaft in combined mode: each is a broker and a controller.
# Nothing in this file is specific to stalemate. docs/ci.md tests it.
#
# With UNCLEAN_ELECTIONS=true in the environment, this cluster can lose acknowledged messages.
# That needs Kafka 3.9 or later, which is Confluent's 7.9. An older KRaft ignores the setting.
x-settings: &settings
  CLUSTER_ID: bmV3Y29tZXItY2x1c3Rlcg
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka1:29093,2@kafka2:29093,3@kafka3:29093
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT,EXTERNAL:PLAINTEXT
  KAFKA_UNCLEAN_LEADER_ELECTION_ENABLE: ${UNCLEAN_ELECTIONS:-false}

services:
  kafka1:
    image: confluentinc/cp-kafka:7.9.6
    ports: ["127.0.0.1:19091:19091"]
    environment:
      <<: *settings
      KAFKA_NODE_ID: 1
      KAFKA_LISTENERS: INTERNAL://kafka1:29092,CONTROLLER://kafka1:29093,EXTERNAL://0.0.0.0:19091
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://kafka1:29092,EXTERNAL://localhost:19091
  kafka2:
    image: confluentinc/cp-kafka:7.9.6
    ports: ["127.0.0.1:19092:19092"]
    environment:
      <<: *settings
      KAFKA_NODE_ID: 2
      KAFKA_LISTENERS: INTERNAL://kafka2:29092,CONTROLLER://kafka2:29093,EXTERNAL://0.0.0.0:19092
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://kafka2:29092,EXTERNAL://localhost:19092
  kafka3:
    image: confluentinc/cp-kafka:7.9.6
    ports: ["127.0.0.1:19093:19093"]
    environment:
      <<: *settings
      KAFKA_NODE_ID: 3
      KAFKA_LISTENERS: INTERNAL://kafka3:29092,CONTROLLER://kafka3:29093,EXTERNAL://0.0.0.0:19093
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://kafka3:29092,EXTERNAL://localhost:19093
