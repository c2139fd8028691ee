# Three members of etcd, read in two ways. Needs etcd and node.
#
#   stalemate run etcd.yaml
name: etcd-http
ports: [client, peer]
processes:
  e1: &member >
    etcd --name ${node} --data-dir ${dir}/data
    --listen-client-urls http://127.0.0.1:${client} --advertise-client-urls http://127.0.0.1:${client}
    --listen-peer-urls http://127.0.0.1:${peer} --initial-advertise-peer-urls http://127.0.0.1:${self.peer}
    --initial-cluster e1=http://127.0.0.1:${e1.peer},e2=http://127.0.0.1:${e2.peer},e3=http://127.0.0.1:${e3.peer}
  e2: *member
  e3: *member
role: client
client: node client.js ${address}
workload: cas
reads:
  linearizable: linearizable
  serializable: ordered-lag
faults: [isolate-leader, pause-node, kill-node]
rate: 200
time: 30s
