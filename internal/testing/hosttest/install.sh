#!/bin/bash
# Installs and starts a server on a host of scripts/with-hosts, as root: install.sh zookeeper|kafka|patroni|bystander|nothing
# "nothing" removes them all. Each server also gets the script /var/lib/NAME/start, for a start without systemd.
# That script exits instead if it finds the file exit-once beside it.
set -eu
id=$(hostname | tr -d h)
java='java -Xmx256m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UseContainerSupport'

# start_unit NAME COMMAND SETTING...
start_unit() {
	printf '%s\n' '#!/bin/sh' "if rm /var/lib/$1/exit-once 2>/dev/null; then sleep 1; exit 1; fi" "exec $2" >"/var/lib/$1/start"
	chmod +x "/var/lib/$1/start"
	chown -R server "/var/lib/$1"
	printf '%s\n' '[Unit]' DefaultDependencies=no "${@:3}" '[Service]' User=server "ExecStart=/var/lib/$1/start" Restart=on-failure >"/run/units/$1.service"
	systemctl daemon-reload
	systemctl start "$1"
}

[ "$1" = nothing ] || mkdir -p "/var/lib/$1/data"
case $1 in
zookeeper)
	echo "$id" >/var/lib/zookeeper/data/myid
	printf '%s\n' tickTime=2000 initLimit=10 syncLimit=5 dataDir=/var/lib/zookeeper/data clientPort=2181 admin.enableServer=false \
		'4lw.commands.whitelist=*' server.{1=h1,2=h2,3=h3}.internal:2888:3888 |
		sed "s/h$id.internal/0.0.0.0/" >/var/lib/zookeeper/zoo.cfg
	start_unit zookeeper "$java -cp '/opt/cache/zookeeper-3.9.5/lib/*' org.apache.zookeeper.server.quorum.QuorumPeerMain /var/lib/zookeeper/zoo.cfg"
	;;
kafka)
	printf '%s\n' "broker.id=$id" listeners=PLAINTEXT://:9092 "advertised.listeners=PLAINTEXT://h$id.internal:9092" log.dirs=/var/lib/kafka/data \
		zookeeper.connect=h1.internal,h2.internal,h3.internal zookeeper.session.timeout.ms=6000 zookeeper.connection.timeout.ms=60000 \
		replica.lag.time.max.ms=10000 >/var/lib/kafka/server.properties
	printf 'log4j.%s\n' rootLogger=INFO,file appender.file=org.apache.log4j.FileAppender appender.file.File=/var/lib/kafka/server.log \
		appender.file.layout=org.apache.log4j.PatternLayout 'appender.file.layout.ConversionPattern=[%d] %p %m (%c)%n' \
		>/var/lib/kafka/log4j.properties
	start_unit kafka "$java -Dlog4j.configuration=file:/var/lib/kafka/log4j.properties -cp '/opt/cache/kafka-3.9.2/libs/*' kafka.Kafka /var/lib/kafka/server.properties" \
		Requires=zookeeper.service After=zookeeper.service
	;;
patroni) # with ZooKeeper as its store, and a unit like that of Debian
	chmod 700 /var/lib/patroni/data
	cat >/var/lib/patroni/patroni.yml <<-END
		scope: test
		name: h$id
		restapi: {listen: "0.0.0.0:8008", connect_address: "h$id.internal:8008"}
		zookeeper: {hosts: ["h1.internal:2181", "h2.internal:2181", "h3.internal:2181"]}
		bootstrap:
		  dcs: {ttl: 20, loop_wait: 2, retry_timeout: 5, postgresql: {use_pg_rewind: true}}
		  initdb: [no-sync, wal-segsize: "1"]
		postgresql:
		  listen: 0.0.0.0:5432
		  connect_address: h$id.internal:5432
		  bin_dir: $(printf '%s\n' /usr/lib/postgresql/*/bin | tail -n 1)
		  data_dir: /var/lib/patroni/data
		  pgpass: /var/lib/patroni/pgpass
		  use_unix_socket: $([ "$id" = 1 ] && echo false || echo true)
		  authentication: {superuser: {username: postgres}, replication: {username: replicator}}
		  parameters: {unix_socket_directories: /var/lib/patroni, wal_keep_size: 64MB}
		  basebackup: {checkpoint: fast}
		  pg_hba: [local all all trust, host all all all trust, host replication all all trust]
		watchdog: {mode: "off"}
	END
	start_unit patroni "/usr/bin/patroni /var/lib/patroni/patroni.yml" '[Service]' KillMode=process
	;;
bystander) # another service of the host, which needs ZooKeeper's unit
	start_unit bystander "/usr/bin/python3 -m http.server --directory /var/lib/bystander 8000" Requires=zookeeper.service
	;;
nothing)
	pkill -KILL -u server || true
	for name in bystander patroni kafka zookeeper; do
		systemctl stop "$name" 2>/dev/null || true
		rm -rf "/var/lib/$name" "/run/units/$name.service"{,.d}
	done
	pkill -KILL -u server || true
	;;
esac
