# yaml-language-server: $schema=../../docs/reference/experiment.schema.json
#
# Clients do transactions on a store that runs one at a time:
#
#   stalemate run transactions.yaml
#
# With a bug it runs them at once on snapshots, and stalemate finds write skew:
#
#   BUG=1 stalemate run transactions.yaml

name: transactions
processes:
  store: python3 store.py ${port}
client: python3 client.py ${address}
workload: list-append
reads:
  get: strict-serializable
time: 10s
rate: 300
