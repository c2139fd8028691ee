# An experiment: clients write to three nodes and read from them while faults are injected.
#
#   stalemate run experiment.yaml --try    do one write, and read it on every node
#   stalemate run experiment.yaml          run the experiment
#
# docs/reference/experiment-files.md describes all keys.

name: example

processes: NODES

# The nodes that accept writes (default: all).
writes: n1

# The leader, if it never changes. Remove this line if your nodes elect one.
leader: n1

# How to ask a node whether it leads: a request, or a command such as ./admin ${address} role.
# The answer is "leader" or "follower". It tells a deposed leader from a follower that lags.
role: GET /?role

# The client program. It is started several times for each node.
client: CLIENT

# The read paths, and what each promises: linearizable (always the newest value), or
# ordered-lag (values may be old, but never go back).
reads:
  get: ordered-lag

# The read paths that followers refuse.
leader-only: []

# What clients do: register (write and read), cas, set, counter, queue, list-append (transactions)
# or log (send and poll messages). docs/reference/experiment-files.md describes the requests of each.
workload: register

# The faults to inject: kill, pause, isolate, halves, bridge, cut-one-way, slow-link and more;
# see docs/reference/faults.md.
faults: [pause-node, isolate-node]
fault-for: 2s
time: 15s

# Operations per second of all clients together.
rate: 200
