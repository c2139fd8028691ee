# The nodes, and the command that starts each of them. Enter your own commands here.
# They share 127.0.0.1, since this machine has no network namespaces (see stalemate doctor).
#   ${port}      the port on which the node listens
#   ${n2.port}   the port of n2, at 127.0.0.1; this connection can be cut
#   ${self.port} the port that the node announces to other nodes
#   ${dir}       an empty folder for the node's data
# This example is a small key-value database: n1 sends its writes to n2 and n3. Add --reorder
# to the command of n1 to see how a bug is found.
processes:
  n1: ${stalemate} lab store --port ${port} --followers 127.0.0.1:${n2.port},127.0.0.1:${n3.port}
  n2: ${stalemate} lab store --port ${port}
  n3: ${stalemate} lab store --port ${port}
