# Valkey in cluster mode: three primaries, each with a replica. Needs valkey-server and valkey-cli.
#
#   stalemate run valkey.yaml    # fails: a primary that is cut off acknowledges writes that are then lost
ports: 6379
processes:
  v1: &node >
    valkey-server --bind ${ip} --protected-mode no --dir "${dir}" --appendonly yes --appendfsync always
    --cluster-enabled yes --cluster-node-timeout 1000 --repl-diskless-sync-delay 0
  v2: *node
  v3: *node
  v4: *node
  v5: *node
  v6: *node
setup: valkey-cli --cluster create ${addresses} --cluster-replicas 1 --cluster-yes
ready: valkey-cli -h ${ip} cluster info | grep -q cluster_state:ok
client: redis
reads: {get: linearizable}
writes: leader
role: client
leader-only: get
faults: [isolate-leader]
