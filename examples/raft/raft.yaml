# A store on hashicorp/raft. Only its leader serves, and reads in three ways: see main.go.
#
#   go build
#   stalemate run raft.yaml                    # fails: a deposed leader's local reads are stale
#   stalemate run raft.yaml --read verified    # passes
ports: [http, raft]
processes:
  n1: &node ./raftstore -id ${node} -dir "${dir}" -http ${http} -raft ${raft} -advertise ${self.raft}
  n2: *node
  n3: *node
setup: curl -fsS -X POST "${n1}/bootstrap?n1=127.0.0.1:${n1.raft}&n2=127.0.0.1:${n2.raft}&n3=127.0.0.1:${n3.raft}"
ready: curl -fsS ${address}/ready
writes: leader
client:
  read: GET /kv/${key}?read=${path}
  write: PUT /kv/${key}
  version: header Index
reads:
  verified: linearizable
  local: linearizable
  state: linearizable
leader-only: [verified, local, state]
faults: [isolate-leader, pause-leader]
