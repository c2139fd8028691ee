name: concurrency-unsafe
store: etcd
setup: go build -o scheduler .
instances: 3
command: ./scheduler -etcd ${store} -unsafe
leads: became leader
resigns: lost leadership
works: ran a job
