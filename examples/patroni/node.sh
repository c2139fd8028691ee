# Starts a node of Patroni. Arguments: its name, its IP address, its folder, and the address of etcd.
set -e
cd "$3"
cat >patroni.yml <<END
scope: test
name: $1
restapi: {listen: "$2:8008", connect_address: "$2:8008"}
etcd3: {host: "$4"}
bootstrap:
  dcs: {ttl: 20, loop_wait: 2, retry_timeout: 3, postgresql: {use_pg_rewind: true}}
  initdb: [no-sync, wal-segsize: "1"]
postgresql:
  listen: $2:5432
  connect_address: $2:5432
  data_dir: $3/data
  pgpass: $3/pgpass
  authentication: {superuser: {username: postgres}, replication: {username: replicator}}
  parameters: {unix_socket_directories: ""}
  basebackup: {checkpoint: fast}
  pg_hba: [host all all all trust, host replication all all trust]
END
[ "$(id -u)" = 0 ] || exec patroni patroni.yml
# PostgreSQL refuses to run as root.
chown nobody .
exec setpriv --reuid nobody --regid "$(id -g nobody)" --clear-groups patroni patroni.yml
