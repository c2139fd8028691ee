# yaml-language-server: $schema=https://raw.githubusercontent.com/stalemate-io/stalemate/main/systems/own/schema.json
#
# An experiment: clients write to three nodes and read from them while faults are injected.
#
#   stalemate run experiment.yaml --try    do one write, and read it on every node
#   stalemate run experiment.yaml          run the experiment
#
# docs/own-system.md describes all keys.

name: example

# The nodes, and the command that starts each of them. Enter your own commands here.
#   ${port}      the port on which the node listens
#   ${n2.port}   the port of n2, at 127.0.0.1; this connection can be cut
#   ${self.port} the port that the node announces to other nodes
#   ${dir}       an empty folder for the node's data
# This example is a small key-value store: n1 sends its writes to n2 and n3. Add --reorder
# to the command of n1 to see how a bug is found.
processes:
  n1: ${stalemate} lab store --port ${port} --followers 127.0.0.1:${n2.port},127.0.0.1:${n3.port}
  n2: ${stalemate} lab store --port ${port}
  n3: ${stalemate} lab store --port ${port}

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

# The faults to inject: kill, pause, isolate, halves, bridge, cut-one-way, slow-link or none.
faults: [pause-node, isolate-node]
fault-for: 2s
time: 15s

# Operations per second of all clients together.
rate: 200
