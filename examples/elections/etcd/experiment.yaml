name: concurrency
store: etcd
setup: go build -o scheduler .
instances: 3
command: ./scheduler -etcd ${store}
leads: became leader
resigns: lost leadership
works: ran a job with token (\d+)
