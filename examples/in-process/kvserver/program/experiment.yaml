# The same server as real processes, to confirm a finding. Build it first: go build -o kvserver .
name: kvserver
ports: 8000
processes:
  n1: &node ./kvserver -host ${ip} -dir ${dir} ${n1.ip} ${n2.ip} ${n3.ip}
  n2: *node
  n3: *node
client:
  read: GET /${key}?read=${path}
  write: PUT /${key}
reads: {if-leader: linearizable}
writes: leader
leader-only: if-leader
