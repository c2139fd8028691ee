# Redis, a primary and two replicas. Needs redis-server, and for the client python3 with the
# package redis. "client: redis" needs neither Python nor the package.
#
#   stalemate run redis.yaml                         replicas lag
#   stalemate run redis.yaml --faults kill-leader    the primary forgets what it acknowledged
name: own-redis
processes:
  r1: redis-server --port ${port} --dir ${dir} --save ""
  r2: redis-server --port ${port} --dir ${dir} --save "" --replicaof 127.0.0.1 ${r1.port}
  r3: redis-server --port ${port} --dir ${dir} --save "" --replicaof 127.0.0.1 ${r1.port}
writes: r1
leader: r1
client: python3 client.py ${address}
reads:
  get: ordered-lag
faults: [pause-node, isolate-node, slow-link]
fault-for: 2s
rate: 200
time: 20s
