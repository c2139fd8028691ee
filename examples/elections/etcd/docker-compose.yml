# scripts/scheduler-image etcd makes the image of the instances.
x-member: &member
  image: ${ETCD_IMAGE:-gcr.io/etcd-development/etcd:v3.5.21}
  entrypoint: etcd --listen-client-urls http://0.0.0.0:2379 --listen-peer-urls http://0.0.0.0:2380
    --initial-cluster e1=http://e1:2380,e2=http://e2:2380,e3=http://e3:2380
x-instance: &instance
  image: stalemate-scheduler:1
  command: scheduler -etcd e1:2379,e2:2379,e3:2379 -ttl 5 -unsafe=${UNSAFE:-false}
services:
  e1: {<<: *member, command: "--name e1 --advertise-client-urls http://e1:2379 --initial-advertise-peer-urls http://e1:2380"}
  e2: {<<: *member, command: "--name e2 --advertise-client-urls http://e2:2379 --initial-advertise-peer-urls http://e2:2380"}
  e3: {<<: *member, command: "--name e3 --advertise-client-urls http://e3:2379 --initial-advertise-peer-urls http://e3:2380"}
  a1: *instance
  a2: *instance
  a3: *instance
