name: isr
processes:
  b1: ./isr-server broker b1 ${port} ${dir} controller=${c.port} b2=${b2.port} b3=${b3.port}
  b2: ./isr-server broker b2 ${port} ${dir} controller=${c.port} b1=${b1.port} b3=${b3.port}
  b3: ./isr-server broker b3 ${port} ${dir} controller=${c.port} b1=${b1.port} b2=${b2.port}
  c: ./isr-server controller c ${port} ${dir} b1=${b1.port} b2=${b2.port} b3=${b3.port}
roles:
  controller: c
  broker: [b1, b2, b3]
writes: leader
workload: cas
client:
  read: GET /kv/${key}
  write: PUT /kv/${key}
  cas: PUT /kv/${key}?expected=${expected}
reads: {get: linearizable}
