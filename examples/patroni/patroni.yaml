# Three nodes of Patroni, with one etcd. Needs patroni, etcd and PostgreSQL's programs in PATH, and python3 with psycopg2.
# As root, the nodes run as nobody, who must be able to reach Patroni and the temporary folder.
#
#   stalemate run patroni.yaml                          # fails: a primary that is cut off stops in time, but its last writes are lost
#   stalemate run patroni.yaml --faults pause-leader    # fails: it wakes up and answers as the primary
ports: 5432
processes:
  e: etcd --data-dir "${dir}/data" --listen-client-urls http://${ip}:5432 --advertise-client-urls http://${ip}:5432
  p1: &node exec sh node.sh ${node} ${ip} "${dir}" ${e.ip}:5432
  p2: *node
  p3: *node
roles: {store: e, broker: [p1, p2, p3]}
setup: until psql -h ${p1.ip},${p2.ip},${p3.ip} 'user=postgres target_session_attrs=primary' -c 'CREATE TABLE kv (k text PRIMARY KEY, v bigint)'; do sleep 1; done
client: python3 client.py ${ip}
writes: leader
role: client
reads: {primary: linearizable, any: ordered-lag}
leader-only: primary
faults: [isolate-leader]
depose-within: 45s
spare-clients: 1
rate: 100
time: 45s
settle: 90s
