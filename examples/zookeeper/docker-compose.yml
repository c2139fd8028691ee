# Three ZooKeeper servers. Nothing in this file is specific to stalemate.
#
#   stalemate run zookeeper --compose docker-compose.yml
#
# Without a registry, scripts/zookeeper-image builds an image. Then set ZOOKEEPER_IMAGE=stalemate-zookeeper.
x-settings: &settings
  ZOO_SERVERS: server.1=zoo1:2888:3888;2181 server.2=zoo2:2888:3888;2181 server.3=zoo3:2888:3888;2181
  ZOO_SYNC_LIMIT: 2

services:
  zoo1:
    image: ${ZOOKEEPER_IMAGE:-zookeeper:3.9}
    environment: {<<: *settings, ZOO_MY_ID: 1}
    ports: ["127.0.0.1:2181:2181"]
  zoo2:
    image: ${ZOOKEEPER_IMAGE:-zookeeper:3.9}
    environment: {<<: *settings, ZOO_MY_ID: 2}
    ports: ["127.0.0.1:2182:2181"]
  zoo3:
    image: ${ZOOKEEPER_IMAGE:-zookeeper:3.9}
    environment: {<<: *settings, ZOO_MY_ID: 3}
    ports: ["127.0.0.1:2183:2181"]
