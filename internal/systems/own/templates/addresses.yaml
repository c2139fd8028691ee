# The nodes, and the command that starts each of them. Enter your own commands here. Each node
# has its own IP address, so a server can use its usual ports.
#   ${ip}      the address on which the node listens
#   ${n2.ip}   the address of n2
#   ${dir}     an empty folder for the node's data
# This example is a small key-value database: n1 sends its writes to n2 and n3. Add --reorder
# to the command of n1 to see how a bug is found.
processes:
  n1: ${stalemate} lab store --host ${ip} --port 8080 --followers ${n2.ip}:8080,${n3.ip}:8080
  n2: ${stalemate} lab store --host ${ip} --port 8080
  n3: ${stalemate} lab store --host ${ip} --port 8080

# The port at which the nodes listen for clients.
ports: 8080
