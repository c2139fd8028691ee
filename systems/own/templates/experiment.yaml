# An experiment: clients write to three nodes and read from them while faults are injected.
#
#   stalemate run experiment.yaml --try    do one write, and read it on every node
#   stalemate run experiment.yaml          run the experiment
#
# docs/own-system.md describes all keys.

name: example

processes: NODES

# The nodes that accept writes (default: all).
writes: n1

# The leader, or a command that prints its name. Needed only for faults of the leader.
leader: n1

# The client program. It is started several times for each node.
client: CLIENT

# The read paths, and what each promises: linearizable (always the newest value), or
# ordered-lag (values may be old, but never go back).
reads:
  get: ordered-lag

# What clients do: register (write and read), cas, set, counter, queue, list-append (transactions)
# or log (send and poll messages). docs/own-system.md describes the requests of each.
workload: register

# The faults to inject: kill, pause, isolate, halves, bridge, cut-one-way, slow-link and more;
# see docs/faults.md.
faults: [pause-node, isolate-node]
fault-for: 2s
time: 15s

# Operations per second of all clients together.
rate: 200
