name: journal
processes:
  n1: python3 server.py ${port} ${dir}
client: {read: "GET /${key}", write: "PUT /${key}"}
reads: {get: linearizable}
rate: 10
clients: 2
